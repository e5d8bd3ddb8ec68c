import APISupport
package import DNSServer
import DNSWire
package import Metrics
package import ServerRuntime
package import Settings

/// Configures the limit on the connections of one DNS client, which the TCP, TLS and HTTPS listeners share.
package struct DNSClientLimit: ServerPart {
    package static let setting: Setting<Int> = Setting(
        "dns-client-connections", "N", .integer(0...1_000_000),
        note: "\(defaultLimit), and no limit for loopback", reloadable: true,
        help: "Maximum TCP, TLS and HTTPS connections per DNS client (IPv4 address or IPv6 /64); 0 means no limit. "
            + "A value that you set applies to loopback too. Networks listed in --trusted-proxies are exempt.")

    private static let defaultLimit: Int = 256

    /// The values of the settings.
    package struct Rules: Sendable {
        let limit: Int
        /// The networks that the limit does not apply to.
        let exempt: [IPNetwork]

        init(_ values: SettingValues) {
            let configured: Int? = values.value(setting)
            limit = configured ?? defaultLimit
            exempt = values.list(HTTPSettings.trustedProxies) + (configured == nil ? IPNetwork.loopback : [])
        }
    }

    private let connections: ClientConnectionLimit

    package init(_ rules: Rules, connections: ClientConnectionLimit) {
        self.connections = connections
        use(rules)
    }

    package func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard change.concerns(HTTPSettings.trustedProxies.spec, Self.setting.spec) else { return nil }
        return { use(Rules(change.values)) }
    }

    package func metrics() -> [MetricFamily] {
        let counts = connections.counts
        return [
            .gauge(
                "regdns_dns_connected_clients",
                "Clients (IPv4 addresses and IPv6 /64 networks) with an open DNS connection.", counts.clients),
            .counter(
                "regdns_dns_client_connections_refused_total",
                "DNS connections rejected because the client had reached --dns-client-connections.", counts.refused),
        ]
    }

    private func use(_ rules: Rules) { connections.use(limit: rules.limit, exempt: rules.exempt) }
}
