import APISupport
import DNSWire
import ServerRuntime
import Settings
import Synchronization

/// The reloadable rules for DNS over HTTPS: who is a proxy, and whether the HTTP port accepts queries.
final class DNSClientPolicy: Sendable {
    struct Rules: Sendable {
        let proxies: [IPNetwork]
        let allowsQueriesOnHTTPPort: Bool

        init(_ values: SettingValues) {
            let listed = values.list(HTTPSettings.trustedProxies)
            proxies = listed.isEmpty ? IPNetwork.loopback : listed
            allowsQueriesOnHTTPPort = values.value(EncryptedDNSSettings.queriesOnHTTPPort) ?? true
        }
    }

    private let rules: Mutex<Rules>

    init(_ rules: Rules) { self.rules = Mutex(rules) }

    /// The networks whose forwarding headers are trusted.
    var proxies: [IPNetwork] { rules.withLock { $0.proxies } }
    var allowsQueriesOnHTTPPort: Bool { rules.withLock { $0.allowsQueriesOnHTTPPort } }

    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard change.concerns(HTTPSettings.trustedProxies.spec, EncryptedDNSSettings.queriesOnHTTPPort.spec) else {
            return nil
        }
        return { self.rules.withLock { $0 = Rules(change.values) } }
    }
}
