package import DNSClient
package import DNSWire

/// The order in which upstreams are tried. Servers that are down always come last.
package enum ForwardPolicy: String, CaseIterable, Sendable {
    /// By latency. The next server is also queried if the first takes longer than usual.
    case fastest
    /// A new random order for every query.
    case random
    /// Each query starts at the next server.
    case rotate
    /// Always in the order given.
    case sequential
}

/// The upstream servers and how to query them. They can be replaced while a forwarder is running.
package struct Upstreams: Hashable, Sendable {
    /// The default servers. If empty, queries outside `zones` that miss the cache get SERVFAIL.
    package var servers: [UpstreamAddress]
    /// The servers of each forward zone, by apex. The closest zone that contains a name overrides `servers`.
    package var zones: [OwnerName: [UpstreamAddress]]
    /// The order in which the servers are tried.
    package var policy: ForwardPolicy
    /// The longest time before the next attempt starts. Earlier attempts stay open until `totalTimeout`.
    package var queryTimeout: Duration = .seconds(2)
    /// How many times each server is tried. Nil means once each, plus one extra attempt in total.
    package var attempts: Int?
    /// The time limit for all attempts of one query. Attempts start at most an equal share of what remains apart, so
    /// that every server is tried. The default is below the five seconds that stub resolvers wait.
    package var totalTimeout: Duration = .milliseconds(4500)

    package init(servers: [UpstreamAddress], zones: [OwnerName: [UpstreamAddress]] = [:], policy: ForwardPolicy) {
        self.servers = servers
        self.zones = zones
        self.policy = policy
    }
}
