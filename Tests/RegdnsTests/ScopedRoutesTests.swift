import APISupport
import DNSWire
import HTTPAdmin
import HTTPServer
import Logging
import RegdnsTestKit
import RegistryStore
import Testing

/// Sends the requests of `TenantRoutesTests`, which cover every route, with a token that names none of their targets.
@Suite("Scoped tokens on all routes")
struct ScopedRoutesTests {
    private struct Tokens: Authenticator {
        func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
            guard credentials != .token("full") else { return .now(.namespace(.default)) }
            let scope = TokenScope(services: ["other*"], keyPrefixes: ["/other/"], isReadOnly: false)
            return .now(.accepted(Identity(in: .default, scope: credentials == .token("site") ? .sitePeer : scope)))
        }
    }

    private let registry: Registry
    private let router: Router
    private let routes: [(method: RequestMethod?, pattern: String, target: APISupport.Operation)]

    init() throws {
        let clock = VirtualClock().registryClock
        let registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n", origin: 1,
            clock: clock)
        var table = try AllRoutes.table(registry, clock)
        routes = table.routes
        table.add(.get, "/new", Operation("New", access: .tenant) { _ in .now(.success(HTTPResponse(status: .ok))) })
        var rules = RequestRules(operators: Operators { $0 == "operator" })
        rules.scopedAccess = { ScopedAccess($0, in: $1, of: registry) }
        self.registry = registry
        router = Router(
            routes: table, dialect: Amalgam8Dialect(clock: clock), authenticator: Tokens(), rules: rules,
            counters: HTTPCounters(), warnings: WarningLimiter(now: { 0 }),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func send(
        _ method: RequestMethod, _ path: String, _ body: String? = nil, type: String = "application/json", token: String
    ) async -> HTTPResponse {
        let headers: HTTPFields = [
            .authorization: "Bearer \(token)", .cookie: "regdns_token=\(token); regdns_form=mark", .contentType: type,
            .host: "h",
        ]
        return await router.respond(
            to: HTTPCall(method: method, target: path, headers: headers, body: Array((body ?? "").utf8)))
    }

    @Test("No route changes another service or reveals its credentials or keys")
    func allRoutes() async throws {
        let instance = #"""
            {"service_name":"web","instance_id":"ID","endpoint":{"type":"tcp","value":"10.0.0.1:80"},"checks":[
            {"id":"ttl","type":"ttl","ttl":"1h"},{"type":"http","path":"/?s3cret","headers":{"X-Key":"s3cret"}}]}
            """#
        let service =
            #"{"Name":"web","ID":"ID","Checks":[{"CheckID":"ID","TTL":"1h"},{"CheckID":"service:ID","TTL":"1h"}]}"#
        for (method, path, body) in [
            (RequestMethod.post, "/api/v1/instances", instance), (.put, "/v1/agent/service/register", service),
            (.put, "/v1/kv/a", "s3cret"), (.put, "/api/v1/definitions/web", "{}"), (.put, "/api/v1/policies/web", "{}"),
            (.put, "/api/v1/hosts/10.0.0.2/drain", "{}"),
        ] {
            try #require(await send(method, path, body, token: "full").status.code < 300, "\(path)")
        }
        let revision = registry.revision
        var denials = 0
        for (method, pattern, operation) in routes where operation.access == .tenant && !operation.isForOperators {
            let route = "\(method?.text ?? "*") \(pattern)"
            for request in try #require(TenantRoutesTests.requests[route], "\(route)") {
                for method in method.map({ [$0] }) ?? [.get, .put, .post, .delete] {
                    let response = await send(method, request.path, request.body, type: request.type, token: "scoped")
                    let text = String(decoding: response.bytes, as: UTF8.self)
                    #expect(!text.contains("s3cret") && !text.contains("czNjcmV0"), "\(method) \(request.path)")
                    try #require(registry.revision == revision, "\(method) \(request.path)")
                    if response.status == .forbidden { denials += 1 }
                }
            }
        }
        #expect(denials > 50)
    }

    @Test("Only the reviewed operations admit scoped tokens")
    func reviewedOperations() {
        let native = """
            Register Update Deregister Renew RenewMany GetInstance ListInstances ListServices ListServiceInstances
            Events ListSkipped Lookup ListRecords ReportCheck DrainInstance UndrainInstance ListDrains ListDefinitions
            GetDefinition Define Undefine ListPolicies GetPolicy SetPolicy DeletePolicy Export Import Backup Restore
            Dashboard ListPrometheusTargets Patch DeleteService ListDownServices ListHistory Undo
            BeginHistoryEntry ListServiceClients GetTraffic
            """
        let consul = """
            AgentServices AgentChecks AgentService AgentRegister AgentDeregister AgentMaintenance AgentRegisterCheck
            AgentDeregisterCheck AgentCheck AgentHealth AgentSelf AgentMembers CatalogRegister CatalogDeregister
            ListServices ListNodes GetService GetNode GetHealth GetChecks GetNodeChecks GetState ListDatacenters GetKey
            PutKey DeleteKey CreateSession RenewSession DestroySession GetSession ListSessions Leader Peers
            RaftConfiguration Coordinates
            """
        let eureka = """
            Register Renew Deregister SetStatus RemoveStatus SetMetadata ListApplications GetApplication GetInstance
            FindInstance ListVIP ListSecureVIP ListChanges
            """
        let reviewed = [("", native), ("Consul", consul), ("Eureka", eureka)].flatMap { prefix, names in
            names.split(whereSeparator: \.isWhitespace).map { prefix + $0 }
        }
        for (_, pattern, operation) in routes where operation.access == .tenant {
            let checksWrites = ["Etcd", "ConsulTransaction", "Apply"].contains(operation.name)
            let otherwise: APISupport.Operation.ScopedTokens = operation.name == "FollowSite" ? .sitePeers : .rejected
            let expected: APISupport.Operation.ScopedTokens =
                checksWrites ? .admittedWithAnyMethod : reviewed.contains(operation.name) ? .admitted : otherwise
            #expect(operation.scopedTokens == expected, "\(operation.name) at \(pattern)")
        }
        #expect(Set(reviewed).subtracting(routes.map(\.target.name)).isEmpty)
    }

    @Test("Another site's token can read only the exports")
    func sitePeerToken() async throws {
        for (method, pattern, operation) in routes where operation.access == .tenant && !operation.isForOperators {
            let route = "\(method?.text ?? "*") \(pattern)"
            for request in try #require(TenantRoutesTests.requests[route], "\(route)") {
                let path = request.path.replacing("/mine/", with: "/site/")
                let response = await send(method ?? .get, path, request.body, type: request.type, token: "site")
                #expect(response.status == (operation.name == "FollowSite" ? .ok : .forbidden), "\(route)")
            }
        }
    }

    @Test("A route that was added later is closed")
    func newRoute() async {
        #expect(await send(.get, "/new", token: "full").status == .ok)
        #expect(await send(.get, "/new", token: "scoped").status == .forbidden)
    }
}
