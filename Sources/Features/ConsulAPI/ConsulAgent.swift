package import RegistryStore

/// This server's identity in the Consul API: an agent that is also a server of its datacenter.
package struct ConsulAgent: Sendable {
    /// This node's name. Services registered at this agent belong to this node.
    package let node: String
    /// The node's address, used for services that have no address of their own.
    package let address: String
    package let datacenter: String
    /// The version of regdns.
    package let version: String
    /// The server's default DNS TTL in seconds. Checks only ever shorten it.
    package let dnsTTL: UInt32
    /// The agents of the datacenter. Copies of this value share the list.
    package let members: ConsulMembers
    package var environment = AgentEnvironment()

    /// The Consul version whose API regdns reports. Nomad places jobs only on nodes with Consul 1.8.0 or later.
    static let consulVersion = "1.8.0"
    static let revision = "regdns"

    package init(
        node: String, address: String, locality: Locality? = nil, datacenter: String = "dc1", version: String,
        dnsTTL: UInt32 = 3_600
    ) {
        self.node = node
        self.address = address
        self.datacenter = datacenter
        self.version = version
        self.dnsTTL = dnsTTL
        var local = ConsulMember(name: node, address: address)
        local.locality = locality
        members = ConsulMembers(local: local)
    }
}
