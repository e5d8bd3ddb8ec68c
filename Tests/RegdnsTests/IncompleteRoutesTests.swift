import APISupport
import DNSWire
import EtcdAPI
import GRPC
import HTTPAdmin
import HTTPServer
import Logging
import NIOCore
import NIOPosix
import RegdnsTestKit
import RegistryStore
import Testing

/// Sends the requests of `TenantRoutesTests`, which cover every route, to a node that may lack data.
@Suite("An incomplete node on all routes")
struct IncompleteRoutesTests {
    private struct Tokens: Authenticator {
        func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> { .now(.namespace(.default)) }
    }

    /// The requests whose responses do not depend on the registry's content.
    private static let aboutTheNode: Set = [
        "/version", "/v2", "/v2/members", "/v2/stats/store", "/api/v1/lookup?name=web.skydns.local", "/ui/cluster",
        "/ui/sources", "/v1/agent/members",
    ]
    /// Consul's routes that describe the cluster, which work once the node has loaded.
    private static let aboutTheCluster: Set = [
        "/v1/agent/self", "/v1/status/leader", "/v1/status/peers", "/v1/operator/raft/configuration",
        "/v1/catalog/datacenters",
    ]
    private static let snapshots = ["/api/v1/backup", "/api/v1/export", "/api/v1/prometheus/targets"]

    private let clock = VirtualClock().registryClock
    private let registry: Registry
    private let router: Router
    private let routes: [(method: RequestMethod?, pattern: String, target: APISupport.Operation)]

    init() throws {
        registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n", origin: 1,
            clock: clock)
        var table = try AllRoutes.table(registry, clock)
        routes = table.routes
        table.add(.get, "/new", Operation("New", access: .tenant) { _ in .now(.success(HTTPResponse(status: .ok))) })
        var rules = RequestRules(operators: Operators { $0 == "operator" })
        rules.completeness = registry.completeness
        router = Router(
            routes: table, dialect: Amalgam8Dialect(clock: clock), authenticator: Tokens(), rules: rules,
            counters: HTTPCounters(), warnings: WarningLimiter(now: { 0 }),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func status(
        _ method: RequestMethod, _ path: String, _ body: String? = nil, type: String = "application/json",
        allowing gap: String? = nil
    ) async -> Int {
        var headers: HTTPFields = [
            .authorization: "Bearer t", .cookie: "regdns_token=t; regdns_form=mark", .contentType: type, .host: "h",
        ]
        headers[IncompleteHeader.allow] = gap
        let call = HTTPCall(method: method, target: path, headers: headers, body: Array((body ?? "").utf8))
        return Int(await router.respond(to: call).status.code)
    }

    /// Returns the status of every request, sent in an order in which nothing is read or deleted after a write.
    private func statuses() async throws -> [(method: RequestMethod, path: String, status: Int)] {
        var results: [(RequestMethod, String, Int)] = []
        for wanted in [RequestMethod.get, .delete, .put, .post] {
            for (method, pattern, operation) in routes where operation.access == .tenant && !operation.isForOperators {
                let route = "\(method?.text ?? "*") \(pattern)"
                guard method ?? .get == wanted else { continue }
                for request in try #require(TenantRoutesTests.requests[route], "\(route)") {
                    let status = await status(wanted, request.path, request.body, type: request.type)
                    results.append((wanted, request.path, status))
                }
            }
        }
        return results
    }

    @Test("While it is loading, every route that needs the registry responds with 503")
    func loading() async throws {
        registry.completeness.set(.loading, to: true)
        for (method, path, status) in try await statuses() where !Self.aboutTheNode.contains(path) {
            #expect(status == 503, "\(method) \(path)")
        }
        #expect(await status(.get, "/new") == 503)
    }

    @Test("After it has refused entries, no route returns a list or claims that something is missing")
    func refusedEntries() async throws {
        registry.completeness.set(.refusedEntries, to: true)
        for (method, path, status) in try await statuses() where !Self.aboutTheNode.contains(path) {
            #expect(status != 404 && status != 410, "\(method) \(path)")
            if method == .get, !Self.aboutTheCluster.contains(path) { #expect(status == 503, "\(path)") }
        }
        #expect(await status(.get, "/new") == 503)
    }

    @Test("After it has refused entries, it still serves and deletes those that it has")
    func presentEntries() async throws {
        let instance = #"{"service_name":"web","instance_id":"a","endpoint":{"type":"tcp","value":"10.0.0.1:80"}}"#
        try #require(await status(.post, "/api/v1/instances", instance) == 201)
        try #require(await status(.put, "/v1/kv/a", "1") == 200)
        registry.completeness.set(.refusedEntries, to: true)
        for (method, path) in [
            (RequestMethod.get, "/api/v1/instances/a"), (.put, "/api/v1/instances/a/heartbeat"), (.get, "/v1/kv/a"),
            (.delete, "/api/v1/instances/a"), (.delete, "/v1/kv/a"),
        ] {
            #expect(await status(method, path) == 200, "\(method) \(path)")
        }
        #expect(await status(.post, "/api/v1/heartbeats", #"{"ids":["a"]}"#) == 503)
    }

    /// The reads that clients make before they write, and those whose empty response denies nothing.
    private static let unrestrictedReads = [
        "/ui/", "/v1/agent/", "/v1/status/", "/v1/operator/", "/v1/catalog/datacenters", "/v1/catalog/nodes",
        "/v1/coordinate/", "/api/v1/policies/", "/api/v1/definitions/", "/api/v1/down-services", "/api/v1/history",
        "/api/v1/events", "/api/v1/traffic", "/api/v1/services/web/clients", "/api/v1/skipped", "/v1/health/state/any",
        "/v1/session/info/", "/health",
    ]

    @Test(
        "Before it has synced, an empty node accepts writes and denies nothing",
        arguments: [Completeness.Gap.neverSynced, .unconfirmed])
    func unconfirmed(gap: Completeness.Gap) async throws {
        let expected = try await Self().statuses()
        registry.completeness.set(gap, to: true)
        for ((method, path, status), usual) in zip(try await statuses(), expected) {
            let isBackup = path.hasPrefix("/api/v1/backup") || path.hasPrefix("/api/v1/export")
            if method != .get || Self.aboutTheNode.contains(path) || isBackup && gap == .unconfirmed {
                #expect(status == usual.status, "\(method) \(path)")
            } else if Self.unrestrictedReads.contains(where: path.hasPrefix) || path.contains("/delta") {
                #expect(status == usual.status || status == 503, "\(path)")
            } else {
                #expect(status == 503, "\(path)")
            }
        }
        for path in ["/api/v1/services/-", "/api/v1/policies/none", "/api/v1/definitions/none"] {
            #expect(await status(.get, path) == 404, "\(path)")
        }
    }

    @Test(
        "A client can accept an incomplete backup or export",
        arguments: [Completeness.Gap.refusedEntries, .loading, .neverSynced], snapshots)
    func allowed(gap: Completeness.Gap, path: String) async {
        registry.completeness.set(gap, to: true)
        #expect(await status(.get, path) == 503)
        #expect(await status(.get, path, allowing: "true") == 200)
        #expect(await status(.get, path, allowing: "never-synced") == (gap == .neverSynced ? 200 : 503))
    }

    @Test("No etcd v3 method lists keys or leases", arguments: [Completeness.Gap.loading, .refusedEntries])
    func etcdMethods(gap: Completeness.Gap) async {
        let handler = EtcdHTTPHandler(keyspace: Keyspace(registry: registry, clock: clock))
        registry.completeness.set(gap, to: true)
        let aboutTheNode = ["Cluster/", "Auth/", "Maintenance/Status", "Maintenance/Alarm", "Health/Check"]
        let oneEntry = ["/Put", "/DeleteRange", "/LeaseGrant", "/LeaseKeepAlive", "/Unlock", "/Resign"]
        let exempt = aboutTheNode + (gap == .loading ? [] : oneEntry)
        // A request for the key "a", or for a lease that does not exist.
        let (key, lease) = (ByteBuffer(bytes: [0x0A, 1, 0x61]), ByteBuffer(bytes: [0x08, 1]))
        for (path, method) in handler.routes.methods where !exempt.contains(where: { path.contains($0) }) {
            let (call, request) = (GRPCCall(path: path, metadata: []), path.contains("Lease") ? lease : key)
            let error = await #expect(throws: GRPCStatus.self, "\(path)") {
                switch method {
                case .immediate(let handle): _ = try handle(request, call)
                case .immediateOrLater(let handle): _ = try await handle(request, call).bytes()
                case .unary(let handle): _ = try await handle(request, call)
                case .streaming(let open): _ = try open(UnusedStream(), call)
                }
            }
            #expect(error?.code == .unavailable, "\(path)")
        }
    }

    private final class UnusedStream: GRPCServerStream {
        var eventLoop: any EventLoop { MultiThreadedEventLoopGroup.singleton.any() }
        var isWritable: Bool { false }

        func send(_ message: ByteBuffer) {}
        func send(_ messages: [ByteBuffer]) {}
        func flush() {}
        func finish(_ status: GRPCStatus) {}
    }
}
