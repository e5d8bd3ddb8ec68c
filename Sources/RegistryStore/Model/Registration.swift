/// One service instance, in the common form that every API converts to and from.
///
/// All properties except `instance` are SkyDNS's service value and determine the DNS answers. `instance` holds the
/// additional attributes from Amalgam8, Eureka, Consul and discovery sources; a plain SkyDNS value has none. A
/// registration's lifetime is set by the lease on its `Entry`. `ttl` is only the DNS TTL.
package struct Registration: Hashable, Sendable {
    package var host: ServiceHost
    /// The SRV port as stored. It is sent modulo 65,536, as SkyDNS does.
    package var port: Int
    /// SRV priority and MX preference as stored; 0 means the configured default. See `srvPriority`.
    package var priority: Int
    /// SRV weight as stored; 0 counts as 100. See `srvWeight`.
    package var weight: Int
    /// The content of the TXT record, or empty for none.
    package var text: String
    /// Whether the registration also answers MX queries.
    package var mail: Bool
    /// The DNS TTL in seconds, or 0 if not set.
    package var ttl: UInt32
    /// The number of labels to remove from the left of an SRV or MX target.
    package var targetStrip: Int
    /// SkyDNS's group name, which limits the instances that are returned together in one response. Empty for none.
    package var group: String
    /// The registry attributes; nil for a plain SkyDNS value.
    package var instance: InstanceAttributes?
    /// Set while a value that an etcd client wrote is drained.
    var overlay: DrainOverlay?

    package init(
        host: ServiceHost, port: Int = 0, priority: Int = 0, weight: Int = 0, text: String = "", mail: Bool = false,
        ttl: UInt32 = 0, targetStrip: Int = 0, group: String = "", instance: InstanceAttributes? = nil
    ) {
        self.host = host
        self.port = port
        self.priority = priority
        self.weight = weight
        self.text = text
        self.mail = mail
        self.ttl = ttl
        self.targetStrip = targetStrip
        self.group = group
        self.instance = instance
    }

    /// Whether the registration produces any DNS records.
    package var isAnswered: Bool {
        (host != .none || !text.isEmpty) && instance?.isAnswering != false && overlay == nil
    }
}
