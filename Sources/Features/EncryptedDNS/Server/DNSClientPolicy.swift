import APISupport
import DNSServer
import DNSWire
import Metrics
import ServerRuntime
import Settings
import Synchronization

/// The reloadable rules for DNS clients on connections: who is a proxy, and how many connections a client may open.
final class DNSClientPolicy: Sendable {
    static let defaultConnectionLimit = 256

    struct Rules: Sendable {
        private static let loopback = ["127.0.0.0/8", "::1"].compactMap(IPNetwork.parse)

        let proxies: [IPNetwork]
        let connectionLimit: Int
        /// The networks that the connection limit does not apply to.
        let exempt: [IPNetwork]
        let allowsQueriesOnHTTPPort: Bool

        init(_ values: SettingValues) {
            let listed = values.list(HTTPSettings.trustedProxies)
            let limit = values.value(EncryptedDNSSettings.clientConnections)
            proxies = listed.isEmpty ? Self.loopback : listed
            connectionLimit = limit ?? DNSClientPolicy.defaultConnectionLimit
            exempt = listed + (limit == nil ? Self.loopback : [])
            allowsQueriesOnHTTPPort = values.value(EncryptedDNSSettings.queriesOnHTTPPort) ?? true
        }
    }

    private let rules: Mutex<Rules>
    private let limit: ClientConnectionLimit

    init(_ rules: Rules, limit: ClientConnectionLimit) {
        self.rules = Mutex(rules)
        self.limit = limit
        use(rules)
    }

    /// The networks whose forwarding headers are trusted.
    var proxies: [IPNetwork] { rules.withLock { $0.proxies } }
    var allowsQueriesOnHTTPPort: Bool { rules.withLock { $0.allowsQueriesOnHTTPPort } }

    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        let isChanged = change.concerns(
            HTTPSettings.trustedProxies.spec, EncryptedDNSSettings.clientConnections.spec,
            EncryptedDNSSettings.queriesOnHTTPPort.spec)
        guard isChanged else { return nil }
        return { self.use(Rules(change.values)) }
    }

    private func use(_ rules: Rules) {
        self.rules.withLock { $0 = rules }
        limit.use(limit: rules.connectionLimit, exempt: rules.exempt)
    }

    func metrics() -> [MetricFamily] {
        let counts = limit.counts
        return [
            .gauge(
                "regdns_dns_connected_clients",
                "Clients (IPv4 addresses and IPv6 /64 networks) with an open DNS connection.", counts.clients),
            .counter(
                "regdns_dns_client_connections_refused_total",
                "DNS connections rejected because the client had reached --dns-client-connections.", counts.refused),
        ]
    }
}
