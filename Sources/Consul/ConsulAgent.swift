/// What this server is to Consul's clients: an agent, and at once the one server of its datacenter.
package struct ConsulAgent: Sendable {
    /// The name of this node, under which it keeps the services that are registered here.
    package let node: String
    /// Where services are that name no address.
    package let address: String
    package let datacenter: String
    /// The version of regdns.
    package let version: String
    /// The server's default DNS TTL in seconds. Checks only ever shorten it.
    package let dnsTTL: UInt32

    /// The Consul version whose API regdns reports. Nomad places jobs only on nodes with Consul 1.8.0 or later.
    static let consulVersion = "1.8.0"
    static let revision = "regdns"

    package init(node: String, address: String, datacenter: String = "dc1", version: String, dnsTTL: UInt32 = 3_600) {
        self.node = node
        self.address = address
        self.datacenter = datacenter
        self.version = version
        self.dnsTTL = dnsTTL
    }
}
