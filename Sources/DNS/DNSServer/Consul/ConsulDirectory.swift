package import RegistryStore

/// The parts of Consul's data model that registrations do not show. Methods run on DNS threads and must be fast.
package protocol ConsulDirectory: Sendable {
    /// Looks up a node by its case-insensitive name.
    func node(named name: String) -> ConsulDomain.Node?

    /// Whether some node's name ends with a dot and the lowercase `suffix`.
    func hasNodes(below suffix: String) -> Bool

    /// Returns the name of a node that has this address.
    func nodeName(at address: ServiceHost) -> String?

    /// The healthy instances of the `consul` service, which are not registrations.
    var servers: [(node: String, port: Int)] { get }

    /// Returns nil for an instance that was not registered through the Consul API.
    func details(of entry: Entry) -> ConsulDomain.InstanceDetails?

    /// Returns an instance's current SRV weight, if that depends on the checks of the instance and its node. Unlike the
    /// weight of a registration, it can be 0.
    func healthDependentWeight(of entry: Entry) -> Int?
}

extension ConsulDomain {
    /// The data of a Consul node that the DNS serves.
    package struct Node: Sendable {
        let host: ServiceHost
        /// The `lan_ipv4` and `lan_ipv6` addresses. Each replaces `host` in queries for its address family.
        let taggedHosts: [ServiceHost]
        /// The node's metadata as `name=value` strings.
        let texts: [String]

        package init(host: ServiceHost, taggedHosts: [ServiceHost] = [], texts: [String] = []) {
            self.host = host
            self.taggedHosts = taggedHosts
            self.texts = texts
        }
    }

    /// The Consul fields of an instance.
    package struct InstanceDetails: Sendable {
        /// The node whose addresses the instance uses, if it was registered without its own.
        let addressNode: String?
        /// The `lan_ipv4` and `lan_ipv6` addresses.
        let taggedHosts: [ServiceHost]

        package init(addressNode: String?, taggedHosts: [ServiceHost] = []) {
            self.addressNode = addressNode
            self.taggedHosts = taggedHosts
        }
    }
}
