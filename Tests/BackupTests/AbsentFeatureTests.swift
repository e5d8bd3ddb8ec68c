import APISupport
import DNSWire
import HTTPServer
import HealthChecks
import Logging
import RegistryStore
import Synchronization
import Testing

@testable import BackupAPI

/// The routes have no `BackupSection` here, as in a build without the Consul and Eureka traits.
@Suite("Backups in a build without Consul and Eureka")
struct AbsentFeatureTests {
    private struct Tokens: Authenticator {
        func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
            guard credentials == .token("scoped") else { return .now(.namespace(.default)) }
            return .now(
                .accepted(
                    Identity(in: .default, scope: TokenScope(services: ["web"], keyPrefixes: [], isReadOnly: false))))
        }
    }

    private static let consulWrites: [Intent] = [
        .put(namespace: .default, key: Array("/consul/kv/a".utf8), value: .bytes([0x31]), lease: .permanent),
        .put(
            namespace: Namespace.default.with(.consul), key: Array("node/n1".utf8),
            value: .bytes(Array(#"{"Node":"n1"}"#.utf8)), lease: .permanent),
        service(lease: .permanent),
    ]
    private static let consulLines: [String] = [
        #"{"consul_node":{"Node":"n1"}}"#, #"{"key":"/consul/kv/a","value":"1"}"#, instance(origin: "consul"),
    ]

    private let registry: Registry
    private let router: Router

    init() throws {
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        let registry = Registry(layout: layout, node: "n", origin: 1, clock: .system)
        let writer = ScopedWriter(registry)
        var routes = RouteTable<APISupport.Operation>()
        BackupAPI(
            registry: registry, writer: writer,
            health: HealthService(registry: registry, writer: writer, clock: .system),
            leases: LeasePolicy(), clock: .system, isOpen: false
        ).addRoutes(to: &routes)
        var rules = RequestRules(operators: Operators { $0 == "operator" })
        rules.scopedAccess = { ScopedAccess($0, in: $1, of: registry) }
        self.registry = registry
        router = Router(
            routes: routes, dialect: Amalgam8Dialect(clock: .system), authenticator: Tokens(), rules: rules,
            counters: HTTPCounters(), warnings: WarningLimiter(now: { 0 }),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private static func instance(origin: String) -> String {
        #"{"instance":{"service_name":"web","instance_id":"n1:web","endpoint":{"type":"tcp","value":"10.0.0.1:80"},"#
            + #""status":"UP","lease":"never"},"details":{"origin":"\#(origin)","extra":{"vipAddress":"db"}}}"#
    }

    private static func service(lease: LeaseRequest) -> Intent {
        let instance = InstanceAttributes(
            service: "web", id: "n1:web", endpointType: "tcp", endpoint: "10.0.0.1:80", origin: "consul")
        return .put(
            namespace: .default, key: Array("/skydns/local/skydns/web/n1-web".utf8),
            value: .registration(Registration(host: .none, instance: instance)), lease: lease)
    }

    private func send(
        _ target: String, _ body: [UInt8]? = nil, token: String = "full"
    ) async throws -> (status: HTTPStatus, text: String) {
        let headers: HTTPFields = [.authorization: "Bearer \(token)", .contentType: "application/json"]
        let response = await router.respond(
            to: HTTPCall(method: body == nil ? .get : .post, target: target, headers: headers, body: body ?? []))
        let bytes = Mutex<[UInt8]>(response.bytes)
        if case .stream(let stream) = response.body { try await stream { chunk in bytes.withLock { $0 += chunk } } }
        return (response.status, String(decoding: bytes.withLock { $0 }, as: UTF8.self))
    }

    private func restore(_ operation: RestoreOperation, token: String = "full") async throws -> RestoreResult {
        let response = try await send(BackupAPI.restorePath, RestoreOperation.encode([operation]), token: token)
        return try #require(RestoreResult.decode(Array(response.text.utf8), count: 1)?.first)
    }

    @Test("A backup or an export that would lack Consul data is refused", arguments: consulWrites.indices)
    func reading(index: Int) async throws {
        try await ScopedWriter(registry).apply([Self.consulWrites[index]])
        for (path, token) in [
            (BackupAPI.backupPath, "full"), (BackupAPI.backupPath, "operator"), (BackupAPI.exportPath, "full"),
        ] {
            let response = try await send(path, token: token)
            #expect(response.status == .notImplemented && response.text.contains("the trait Consul"))
        }
        #expect(try await send(BackupAPI.backupPath + "?ns=other", token: "operator").status == .ok)
    }

    @Test("A leased Consul service prevents only an export, because no backup has it")
    func leasedService() async throws {
        try await ScopedWriter(registry).apply([Self.service(lease: .own(milliseconds: 600_000))])
        #expect(try await send(BackupAPI.backupPath).status == .ok)
        #expect(try await send(BackupAPI.exportPath).status == .notImplemented)
    }

    @Test("Consul data is neither restored nor imported", arguments: consulLines)
    func writing(line: String) async throws {
        let revision: Int64 = registry.revision
        let result = try await restore(.put(line: Array(line.utf8)))
        #expect(result.status == .failed && result.reason?.contains("the trait Consul") == true)
        #expect(try await send(BackupAPI.importPath, Array(line.utf8)).status == .notImplemented)
        #expect(registry.revision == revision)
    }

    @Test(
        "Consul data is not pruned",
        arguments: [
            EntryID(.key, "/consul/kv/a"), EntryID(.consulNode, "n1"), EntryID(.instance, "web", instance: "n1:web"),
        ])
    func pruning(id: EntryID) async throws {
        try await ScopedWriter(registry).apply(Self.consulWrites)
        let revision: Int64 = registry.revision
        let result = try await restore(.delete(id))
        #expect(result.status == .failed && result.reason?.contains("the trait Consul") == true)
        #expect(registry.revision == revision)
    }

    @Test("Eureka instances and dynamic records need no section")
    func roundTrip() async throws {
        let record =
            #"{"record":{"name":"a.skydns.local.","type":"A","ttl":60,"data":"192.0.2.1","key_name":"k","#
            + #""updated_at":"2026-01-02T03:04:05Z"}}"#
        for line in [record, Self.instance(origin: "eureka")] {
            #expect(try await restore(.put(line: Array(line.utf8))) == RestoreResult(.ok))
            let expected = String(decoding: try SavedEntry(line: Array(line.utf8)).line, as: UTF8.self)
            for path in [BackupAPI.backupPath, BackupAPI.exportPath] {
                #expect(try await send(path).text.contains(expected))
            }
        }
    }

    @Test("A scoped token cannot load an instance whose VIP address nothing would check")
    func scopedToken() async throws {
        let response = try await send(
            BackupAPI.importPath, Array(Self.instance(origin: "eureka").utf8), token: "scoped")
        #expect(response.status == .notImplemented && response.text.contains("the trait Eureka"))
    }
}
