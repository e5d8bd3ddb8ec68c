import APISupport
import DNSWire
import HTTPAdmin
import HTTPServer
import Logging
import RegistryStore
import Testing

/// Tests that no route keeps waiting or streaming for credentials that were revoked after they had been accepted.
@Suite("Revocation on all routes", .timeLimit(.minutes(1)))
struct RevokedRoutesTests {
    @Test("Every wait fails, and every stream is aborted")
    func allRoutes() async throws {
        let registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n", origin: 1)
        let table = try AllRoutes.table(registry, .system)
        let requests = OpenRequests(now: { 0 }, validity: { $0 == .token("mine") ? .revoked : nil })
        var rules = RequestRules(operators: Operators { $0 == "mine" })
        rules.openRequests = requests
        let router = Router(
            routes: table, dialect: Amalgam8Dialect(), authenticator: TrustingAuthenticator(), rules: rules,
            counters: HTTPCounters(), warnings: WarningLimiter(now: { 0 }),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        var finished: Set<String> = []
        for (method, pattern, operation) in table.routes {
            let path = pattern.replacing("/v2/{path...}", with: "/v2/keys/k").replacing(/\{[^}]*\}/, with: "mine")
            // The query makes the Consul and etcd routes wait.
            let query =
                path.hasPrefix("/v1/") ? "?index=9000000000000000000" : path.hasPrefix("/v2/") ? "?wait=true" : ""
            let call = HTTPCall(
                method: method ?? .get, target: path + query,
                headers: [.authorization: "Bearer mine", HeaderName("Cookie"): "regdns_token=mine"])
            let before = requests.counts.ended
            let response: HTTPResponse
            var mayWait = false
            switch router.plan(call).response(to: call) {
            case .now(let immediate): response = immediate
            case .later(let wait): (response, mayWait) = (await wait(), call.method == .get)
            case .longPoll(let wait), .cancelOnDisconnect(let wait): (response, mayWait) = (await wait(), true)
            }
            if case .stream(let produce) = response.body {
                await #expect(throws: StreamAbortedError.self, "\(pattern)") { try await produce { _ in } }
            } else if mayWait, operation.access == .tenant || operation.isForOperators {
                // Consul rejects a token with 403.
                #expect([401, 403].contains(response.status.code), "\(pattern): \(response.status.code)")
            }
            if requests.counts.ended > before { finished.insert(pattern) }
        }
        let known = ["/api/v1/events", "/api/v1/cluster/events", "/ui/events", "/v1/kv/{key...}", "/v2/{path...}"]
        #expect(finished.isSuperset(of: known))
        #expect(requests.counts.open == 0)
    }
}
