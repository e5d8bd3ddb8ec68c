/// An instance to write to a remote registry.
package struct PublishedService: Hashable, Sendable {
    /// Identifies the instance in the remote registry.
    package struct Key: Hashable, Comparable, Sendable {
        package let service: String
        package let id: String

        package init(service: String, id: String) {
            self.service = service
            self.id = id
        }

        package static func < (a: Key, b: Key) -> Bool { (a.service, a.id) < (b.service, b.id) }
    }

    /// An external node in Consul's catalog: a machine or device without an agent.
    package struct Node: Hashable, Sendable {
        package let name: String
        package let address: String
        /// Empty selects the server's datacenter.
        package let datacenter: String

        package init(name: String, address: String, datacenter: String = "") {
            self.name = name
            self.address = address
            self.datacenter = datacenter
        }
    }

    package var key: Key
    /// A name or an IP address, without brackets.
    package var address: String
    package var port: Int
    package var tags: [String]
    /// The instance's metadata.
    package var attributes: [String: String]
    /// `tcp` or `udp`.
    package var transport = "tcp"
    /// Whether the instance is registered but must not be used. The Consul, etcd and SkyDNS targets cannot represent
    /// this.
    package var isOutOfService = false
    package var check: ServiceCheck?
    /// The lease in seconds; nil uses the registry's default, which may be permanent.
    package var lease: Int?
    /// The Consul catalog node; nil registers the service at the agent. Other targets ignore it.
    package var node: Node?

    package init(
        service: String, id: String, address: String, port: Int, tags: [String] = [], attributes: [String: String] = [:]
    ) {
        key = Key(service: service, id: id)
        self.address = address
        self.port = port
        self.tags = tags
        self.attributes = attributes
    }
}
