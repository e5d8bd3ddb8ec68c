import APISupport
import ConsulAPI
import DNSWire
import Dashboard
import EtcdAPI
import EurekaAPI
import Foundation
import HTTPAdmin
import HTTPServer
import JSON
import Logging
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import regdns

/// Tests that no route lets one tenant read, count or change another tenant's data.
///
/// The tenant `mine` sends each request twice: once with registrations owned by `theirs`, and once with the same
/// registrations owned by a third tenant. Both responses must be equal, and the data of `theirs` must be unchanged.
@Suite("Tenant isolation on all routes")
struct TenantRoutesTests {
    /// A request to a route. `ID` is a placeholder for the ID of another tenant's instance.
    struct RouteRequest {
        var path: String
        var body: String?
        var type = "application/json"
    }

    /// The requests for every tenant route. A new route must be added here.
    static let requests: [String: [RouteRequest]] = [
        "POST /api/v1/instances": [RouteRequest(path: "/api/v1/instances", body: registration)],
        "GET /api/v1/instances": [
            RouteRequest(path: "/api/v1/instances"), RouteRequest(path: "/api/v1/instances?id=ID"),
            RouteRequest(path: "/api/v1/instances?service_name=web&status=ALL&tags=blue"),
        ],
        "GET /api/v1/instances/{id}": [RouteRequest(path: "/api/v1/instances/ID")],
        "PUT /api/v1/instances/{id}": [RouteRequest(path: "/api/v1/instances/ID", body: registration)],
        "PATCH /api/v1/instances/{id}": [RouteRequest(path: "/api/v1/instances/ID", body: #"{"weight":0}"#)],
        "DELETE /api/v1/instances/{id}": [RouteRequest(path: "/api/v1/instances/ID")],
        "PUT /api/v1/instances/{id}/heartbeat": [RouteRequest(path: "/api/v1/instances/ID/heartbeat")],
        "PUT /api/v1/instances/{id}/checks/{check}": [RouteRequest(path: "/api/v1/instances/ID/checks/ttl")],
        "PUT /api/v1/instances/{id}/drain": [RouteRequest(path: "/api/v1/instances/ID/drain")],
        "DELETE /api/v1/instances/{id}/drain": [RouteRequest(path: "/api/v1/instances/ID/drain")],
        "PUT /api/v1/hosts/{address}/drain": [RouteRequest(path: "/api/v1/hosts/10.0.0.1/drain")],
        "DELETE /api/v1/hosts/{address}/drain": [RouteRequest(path: "/api/v1/hosts/10.0.0.2/drain")],
        "GET /api/v1/drains": [RouteRequest(path: "/api/v1/drains")],
        "GET /api/v1/records": [RouteRequest(path: "/api/v1/records")],
        "GET /api/v1/policies": [RouteRequest(path: "/api/v1/policies")],
        "GET /api/v1/policies/{service}": [RouteRequest(path: "/api/v1/policies/web")],
        "PUT /api/v1/policies/{service}": [RouteRequest(path: "/api/v1/policies/web", body: "{}")],
        "DELETE /api/v1/policies/{service}": [RouteRequest(path: "/api/v1/policies/web")],
        "POST /api/v1/heartbeats": [RouteRequest(path: "/api/v1/heartbeats", body: #"{"ids":["ID"]}"#)],
        "GET /api/v1/services": [RouteRequest(path: "/api/v1/services")],
        "GET /api/v1/services/{name}": [RouteRequest(path: "/api/v1/services/web")],
        "DELETE /api/v1/services/{name}": [RouteRequest(path: "/api/v1/services/web")],
        "GET /api/v1/services/{name}/clients": [RouteRequest(path: "/api/v1/services/web/clients")],
        "GET /api/v1/traffic": [RouteRequest(path: "/api/v1/traffic")],
        "GET /api/v1/down-services": [RouteRequest(path: "/api/v1/down-services")],
        "GET /api/v1/history": ["", "?service_name=web"].map { RouteRequest(path: "/api/v1/history" + $0) },
        "POST /api/v1/history": [RouteRequest(path: "/api/v1/history", body: #"{"service_name":"web"}"#)],
        "POST /api/v1/history/{id}/undo": [RouteRequest(path: "/api/v1/history/ENTRY/undo")],
        "GET /api/v1/site/exports": [RouteRequest(path: "/api/v1/site/exports")],
        "GET /api/v1/events": [RouteRequest(path: "/api/v1/events")],
        "GET /api/v1/prometheus/targets": [
            RouteRequest(path: "/api/v1/prometheus/targets"),
            RouteRequest(path: "/api/v1/prometheus/targets?service=web"),
        ],
        "GET /api/v1/skipped": [RouteRequest(path: "/api/v1/skipped")],
        "GET /api/v1/lookup": [RouteRequest(path: "/api/v1/lookup?name=web.skydns.local")],
        "GET /api/v1/export": [RouteRequest(path: "/api/v1/export?sources=true")],
        "POST /api/v1/import": [
            RouteRequest(path: "/api/v1/import", body: #"{"instance":\#(registration)}"#),
            RouteRequest(path: "/api/v1/import", body: #"{"key":"/skydns/local/skydns/web/x","value":"x"}"#),
        ],
        "POST /api/v1/apply": [
            #"{"instances":[{"service_name":"web","instance_id":"ID","endpoint":"10.9.9.9:80"}]}"#,
            #"{"policies":[{"service":"web","weighted":true,"max_answers":7}]}"#,
        ].map { RouteRequest(path: "/api/v1/apply?managed_by=mine&take_over=true", body: $0) },
        "GET /api/v1/backup": [RouteRequest(path: "/api/v1/backup?ns=theirs")],
        "POST /api/v1/restore": [
            RouteRequest(path: "/api/v1/restore", body: pruneDefinition),
            RouteRequest(path: "/api/v1/restore?ns=theirs", body: pruneDefinition),
        ],
        "GET /api/v1/definitions": [RouteRequest(path: "/api/v1/definitions")],
        "GET /api/v1/definitions/{service}": [RouteRequest(path: "/api/v1/definitions/web")],
        "PUT /api/v1/definitions/{service}": [RouteRequest(path: "/api/v1/definitions/web", body: "{}")],
        "DELETE /api/v1/definitions/{service}": [RouteRequest(path: "/api/v1/definitions/web")],
        "* /v2": [RouteRequest(path: "/v2")],
        "* /v2/{path...}": [
            RouteRequest(path: "/v2/keys/?recursive=true"), RouteRequest(path: "/v2/keys/skydns/local/skydns/web/ID"),
            RouteRequest(path: "/v2/stats/store"), RouteRequest(path: "/v2/members"),
        ],
        "* /version": [RouteRequest(path: "/version")],
        "* /health": [RouteRequest(path: "/health")],
    ].merging(eurekaRequests) { $1 }.merging(consulRequests) { $1 }.merging(dashboardRequests) { $1 }

    private static let pruneDefinition = #"{"operations":[{"delete":{"kind":"definition","name":"d2Vi"}}]}"#

    /// The dashboard authenticates with a cookie and takes changes as forms.
    private static let dashboardRequests: [String: [RouteRequest]] = {
        func form(_ path: String, _ fields: String) -> RouteRequest {
            RouteRequest(path: path, body: "form=mark&" + fields, type: "application/x-www-form-urlencoded")
        }
        return [
            "GET /ui/": [RouteRequest(path: "/ui/"), RouteRequest(path: "/ui/?ns=theirs&q=10.0.0")],
            "GET /ui/service": [RouteRequest(path: "/ui/service?name=web&ns=theirs")],
            "GET /ui/instance": [RouteRequest(path: "/ui/instance?id=ID&ns=theirs")],
            "GET /ui/instances": [RouteRequest(path: "/ui/instances?ns=theirs")],
            "GET /ui/hosts": [RouteRequest(path: "/ui/hosts?ns=theirs")],
            "GET /ui/host": [RouteRequest(path: "/ui/host?address=10.0.0.1&ns=theirs")],
            "GET /ui/drains": [RouteRequest(path: "/ui/drains?ns=theirs")],
            "GET /ui/drain": [RouteRequest(path: "/ui/drain?host=10.0.0.1&ns=theirs")],
            "POST /ui/drain": [form("/ui/drain?ns=theirs", "host=10.0.0.1")],
            "GET /ui/undrain": [RouteRequest(path: "/ui/undrain?host=10.0.0.2&ns=theirs")],
            "POST /ui/undrain": ["host=10.0.0.2", "instance=ID"].map { form("/ui/undrain?ns=theirs", $0) },
            "GET /ui/traffic": [RouteRequest(path: "/ui/traffic?ns=theirs")],
            "GET /ui/records": [RouteRequest(path: "/ui/records?ns=theirs")],
            "GET /ui/keys": [RouteRequest(path: "/ui/keys?ns=theirs&prefix=/skydns/local/skydns/web/")],
            "GET /ui/key": [RouteRequest(path: "/ui/key?ns=theirs&key=/skydns/local/skydns/web/ID")],
            "GET /ui/changes": [RouteRequest(path: "/ui/changes")],
            "GET /ui/undo": [RouteRequest(path: "/ui/undo?id=ENTRY&ns=theirs")],
            "POST /ui/undo": [form("/ui/undo?ns=theirs", "id=ENTRY")],
            "GET /ui/cluster": [RouteRequest(path: "/ui/cluster")],
            "GET /ui/sources": [RouteRequest(path: "/ui/sources")],
            "GET /ui/resolve": [RouteRequest(path: "/ui/resolve?name=web.skydns.local&ns=theirs")],
            "GET /ui/events": [RouteRequest(path: "/ui/events")],
            "GET /ui/register": [RouteRequest(path: "/ui/register")],
            "POST /ui/register": [form("/ui/register?ns=theirs", "service=web&type=tcp&endpoint=10.9.9.9:80&id=ID")],
            "GET /ui/change": [RouteRequest(path: "/ui/change?id=ID&to=gone&ns=theirs")],
            "POST /ui/change": ["gone", "drain"].map { form("/ui/change?ns=theirs", "id=ID&to=\($0)") },
        ]
    }()

    private static let consulRequests: [String: [RouteRequest]] = {
        let service = #"{"Name":"web","Address":"10.9.9.9","Check":{"TTL":"10s"}}"#
        let node = #"{"Node":"10.0.0.1","Address":"10.9.9.9"}"#
        var requests: [String: [RouteRequest]] = [
            "PUT /v1/agent/service/register": [RouteRequest(path: "/v1/agent/service/register", body: service)],
            "PUT /v1/agent/check/register": [
                RouteRequest(path: "/v1/agent/check/register", body: #"{"Name":"c","TTL":"10s","ServiceID":"ID"}"#)
            ],
            "PUT /v1/agent/service/maintenance/{id...}": [
                RouteRequest(path: "/v1/agent/service/maintenance/ID?enable=true")
            ],
            "PUT /v1/agent/maintenance": [RouteRequest(path: "/v1/agent/maintenance?enable=true")],
            "PUT /v1/agent/check/update/{id...}": [
                RouteRequest(path: "/v1/agent/check/update/service:ID", body: #"{"Status":"passing"}"#)
            ],
            "PUT /v1/catalog/register": [RouteRequest(path: "/v1/catalog/register", body: node)],
            "PUT /v1/catalog/deregister": [RouteRequest(path: "/v1/catalog/deregister", body: node)],
            "GET /v1/kv/{key...}": [RouteRequest(path: "/v1/kv/?recurse"), RouteRequest(path: "/v1/kv/a")],
            "PUT /v1/kv/{key...}": [RouteRequest(path: "/v1/kv/a", body: "1")],
            "DELETE /v1/kv/{key...}": [RouteRequest(path: "/v1/kv/?recurse"), RouteRequest(path: "/v1/kv/a")],
            "PUT /v1/txn": [#"{"Verb":"get","Key":"a"}"#, #"{"Verb":"delete-tree"}"#].map {
                RouteRequest(path: "/v1/txn", body: #"[{"KV":\#($0)}]"#)
            },
            // Use a rejected TTL, because a created session would have a random ID and the responses would differ.
            "PUT /v1/session/create": [RouteRequest(path: "/v1/session/create", body: #"{"TTL":"1s"}"#)],
        ]
        let plain = [
            "GET /v1/agent/services", "GET /v1/agent/checks", "GET /v1/agent/self", "GET /v1/agent/members",
            "GET /v1/status/leader", "GET /v1/status/peers", "GET /v1/catalog/services", "GET /v1/catalog/nodes",
            "GET /v1/operator/raft/configuration", "GET /v1/coordinate/nodes", "GET /v1/coordinate/datacenters",
            "PUT /v1/coordinate/update",
            "GET /v1/catalog/datacenters", "GET /v1/session/list",
        ]
        let named = [
            "GET /v1/agent/service/{id...}", "PUT /v1/agent/service/deregister/{id...}",
            "PUT /v1/agent/check/deregister/{id...}", "PUT /v1/agent/check/pass/{id...}",
            "PUT /v1/agent/check/warn/{id...}", "PUT /v1/agent/check/fail/{id...}",
            "GET /v1/agent/health/service/id/{id...}", "GET /v1/agent/health/service/name/{name...}",
            "GET /v1/catalog/service/{name...}", "GET /v1/catalog/node/{name...}",
            "GET /v1/catalog/node-services/{name...}", "GET /v1/health/service/{name...}",
            "GET /v1/health/checks/{name...}", "GET /v1/health/node/{name...}", "GET /v1/health/state/{name...}",
            "PUT /v1/session/renew/{id...}", "PUT /v1/session/destroy/{id...}", "GET /v1/session/info/{id...}",
            "GET /v1/session/node/{node...}", "GET /v1/coordinate/node/{node...}",
        ]
        for route in plain { requests[route] = [RouteRequest(path: String(route.dropFirst(4)))] }
        for route in named {
            let start = route.dropFirst(4).prefix { $0 != "{" }
            requests[route] = ["ID", "web", "10.0.0.1", "any"].map { RouteRequest(path: start + $0) }
        }
        return requests
    }()

    /// Eureka's routes exist under several prefixes, for its two dialects.
    private static var eurekaRequests: [String: [RouteRequest]] {
        let common: [(route: String, path: String, body: String?)] = [
            ("POST /apps/{app}", "/apps/web", eurekaInstance), ("GET /apps", "/apps", nil),
            ("GET /apps/{app}", "/apps/web", nil), ("GET /apps/{app}/{id}", "/apps/web/ID", nil),
            ("PUT /apps/{app}/{id}", "/apps/web/ID", nil), ("DELETE /apps/{app}/{id}", "/apps/web/ID", nil),
            ("PUT /apps/{app}/{id}/status", "/apps/web/ID/status?value=DOWN", nil),
            ("GET /instances/{id}", "/instances/ID", nil), ("GET /vips/{vip}", "/vips/web", nil),
        ]
        let netflix: [(route: String, path: String, body: String?)] = [
            ("GET /apps/delta", "/apps/delta", nil), ("GET /svips/{vip}", "/svips/web", nil),
            ("DELETE /apps/{app}/{id}/status", "/apps/web/ID/status", nil),
            ("PUT /apps/{app}/{id}/metadata", "/apps/web/ID/metadata?a=b", nil),
        ]
        var requests: [String: [RouteRequest]] = [:]
        for prefix in ["/eureka", "/eureka/v2", "/api/eureka/{token}/v2", "/api/eureka//v2"] {
            for (route, path, body) in prefix.hasPrefix("/api") ? common : common + netflix {
                let location = prefix.replacing("{token}", with: "mine")
                let pattern = route.replacing(" ", with: " \(prefix)")
                requests[pattern] = [RouteRequest(path: location + path, body: body)]
                guard !prefix.hasPrefix("/api") || path == "/apps" else { continue }
                let slashed = path.contains("?") ? path.replacing("?", with: "/?") : path + "/"
                requests[pattern + "/"] = [RouteRequest(path: location + slashed, body: body)]
            }
        }
        return requests
    }

    private static let eurekaInstance: String? = #"""
        {"instance": {"instanceId": "x", "app": "web", "hostName": "h", "ipAddr": "10.9.9.9", "vipAddress": "web",
        "port": {"$": 80, "@enabled": "true"}, "dataCenterInfo": {"name": "MyOwn"}}}
        """#

    private static let registration =
        #"{"service_name":"web","endpoint":{"type":"tcp","value":"10.9.9.9:80"},"ttl":60}"#

    /// A router and registry in which a tenant other than `mine` has registrations.
    private struct TenantFixture {
        let registry: Registry
        let router: Router
        let routes: [(method: RequestMethod?, pattern: String, target: APISupport.Operation)]
        let id: String
        /// The revision before the other tenant's first write.
        let start: Int64
        let others: String

        init(others: String, clock: VirtualClock) async throws {
            self.others = others
            let registry = Registry(
                layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n", origin: 1,
                limits: RegistryLimits(), clock: clock.registryClock)
            self.registry = registry
            let table = try AllRoutes.table(registry, clock.registryClock)
            routes = table.routes
            router = Router(
                routes: table, dialect: Amalgam8Dialect(clock: clock.registryClock),
                authenticator: TrustingAuthenticator(), rules: RequestRules(operators: Operators { $0 == "operator" }),
                counters: HTTPCounters(), warnings: WarningLimiter(now: { 0 }),
                logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })

            func body(_ address: String) -> String {
                #"{"service_name":"web","endpoint":{"type":"tcp","value":"\#(address)"},"tags":["blue"],"ttl":60}"#
            }
            _ = await Self.sendRequest(router, .post, "/api/v1/instances", body("10.1.1.1:80"), token: "mine")
            start = registry.revision
            let answer = await Self.sendRequest(router, .post, "/api/v1/instances", body("10.0.0.1:80"), token: others)
            id = try #require(JSONValue.parse(answer.bytes).member("id")?.stringValue)
            let definition = #"{"content_hash":"of 10.0.0.1"}"#
            _ = await Self.sendRequest(router, .put, "/api/v1/definitions/web", definition, token: others)
            _ = await Self.sendRequest(
                router, .put, "/api/v1/hosts/10.0.0.2/drain", #"{"reason":"broken"}"#, token: others)
            _ = await Self.sendRequest(router, .put, "/api/v1/policies/web", #"{"weighted":true}"#, token: others)
            let record = try DynamicRecord(
                owner: OwnerName("laptop.skydns.local"), type: .a, ttl: 60, rdata: [10, 0, 0, 1], keyName: "dhcp",
                updatedAt: 0)
            try registry.apply([record.put(in: Namespace(others))])
            // An invalid service value, so that the list of skipped values is not empty.
            try registry.apply([
                .put(
                    namespace: Namespace(others), key: registry.layout.primaryKey(service: "web", id: "broken"),
                    value: .bytes(Array("{".utf8)), lease: .permanent)
            ])
        }

        static func sendRequest(
            _ router: Router, _ method: RequestMethod, _ path: String, _ body: String?, token: String,
            type: String = "application/json", after revision: Int64 = 0
        ) async -> HTTPResponse {
            await router.respond(
                to: HTTPCall(
                    method: method, target: path,
                    headers: [
                        .authorization: "Bearer \(token)", .cookie: "regdns_token=\(token); regdns_form=mark",
                        .contentType: type, .host: "h",
                        HeaderName("Last-Event-ID"): "\(revision)",
                    ], body: Array((body ?? "").utf8)))
        }

        /// Returns a response's status and body. A stream is read until it delivers a new registration of `mine`.
        func answer(to request: RouteRequest, _ method: RequestMethod) async throws -> String {
            let history = await Self.sendRequest(router, .get, "/api/v1/history", nil, token: others)
            let entry = try #require(JSONValue.parse(history.bytes).elements("entries").last).text("id")
            let path = request.path.replacing("ID", with: id).replacing("ENTRY", with: entry)
            let body = request.body?.replacing("id=ID", with: "id=\(id)").replacing("\"ID\"", with: "\"\(id)\"")
                .replacing("ENTRY", with: entry)
            let answer = await Self.sendRequest(
                router, method, path, body, token: "mine", type: request.type, after: start)
            guard case .stream(let send) = answer.body else {
                return "\(answer.status) \(String(decoding: answer.bytes, as: UTF8.self))"
            }
            let heard = Mutex("")
            // An export is a snapshot from the time of the request, and closes automatically.
            if path.hasPrefix("/api/v1/export") {
                try await send { piece in heard.withLock { $0 += String(decoding: piece, as: UTF8.self) } }
                #expect(heard.withLock { $0.contains("10.1.1.1") })
                return heard.withLock { $0 }
            }
            _ = await Self.sendRequest(
                router, .post, "/api/v1/instances", TenantRoutesTests.registration, token: "mine")
            struct Enough: Error {}
            await #expect(throws: Enough.self) {
                try await send { piece in
                    let text = heard.withLock { heard in
                        heard += String(decoding: piece, as: UTF8.self)
                        return heard
                    }
                    if text.contains("10.9.9.9") || text.contains("heartbeat") { throw Enough() }
                }
            }
            let text = heard.withLock { $0 }
            #expect(text.contains("10.9.9.9"), "\(text)")
            return text
        }

        /// Returns all entries of a tenant, with their revisions and remaining leases.
        func content(of name: String) -> [String] {
            Namespace.Kind.allCases.flatMap { kind in
                registry.range(namespace: Namespace(name, kind), lower: [], upper: nil).entries.map { entry in
                    let lease = entry.lease.flatMap { registry.lease($0) }
                    return "\(entry.key) \(entry.modRevision) \(lease?.remainingMilliseconds ?? -1)"
                }
            }
        }
    }

    @Test("Nothing of another tenant is read, counted or changed")
    func isolation() async throws {
        let clock = VirtualClock()
        let probe = try await TenantFixture(others: "theirs", clock: clock)
        var visited: Set<String> = []
        for (method, pattern, operation) in probe.routes
        where operation.access == .tenant && !operation.isForOperators {
            let route = "\(method?.text ?? "*") \(pattern)"
            visited.insert(route)
            let requests = try #require(Self.requests[route], "\(route) acts for a tenant and has no row here")
            let methods = method.map { [$0] } ?? [.get, .put, .post, .delete]
            for request in requests {
                for method in methods {
                    let theirs = try await TenantFixture(others: "theirs", clock: clock)
                    let third = try await TenantFixture(others: "third", clock: clock)
                    clock.advance(milliseconds: 5_000)
                    let before = theirs.content(of: "theirs")
                    #expect(before.count == 6)
                    let answer = try await theirs.answer(to: request, method)
                    #expect(answer == (try await third.answer(to: request, method)), "\(method) \(request.path)")
                    // Error responses may echo an address that the request itself contains.
                    let isNamed = request.path.contains("10.0.0.1")
                    #expect((isNamed || !answer.contains("10.0.0.1")) && !answer.contains("broken"), "\(answer)")
                    #expect(theirs.content(of: "theirs") == before, "\(method) \(request.path)")
                }
            }
        }
        #expect(Set(Self.requests.keys) == visited, "rows without a route")
    }

    @Test("Operator routes reject tenants and anonymous clients")
    func operators() async throws {
        let world = try await TenantFixture(others: "theirs", clock: VirtualClock())
        for (method, pattern, operation) in world.routes where operation.isForOperators {
            let path = pattern.replacing("{node}", with: "n")
            let answer = await TenantFixture.sendRequest(world.router, method ?? .get, path, "{}", token: "mine")
            #expect(answer.status == .forbidden, "\(path)")
            let missing = await world.router.respond(to: HTTPCall(method: method ?? .get, target: path))
            // Consul responds to a missing token with 403.
            #expect(missing.status == (path.hasPrefix("/v1/") ? .forbidden : .unauthorized), "\(path)")
        }
        // etcd tools send the operator token as the password of `root`. It is not valid for other users.
        for (pair, status) in [("cm9vdDpvcGVyYXRvcg==", HTTPStatus.ok), ("dXNlcjpvcGVyYXRvcg==", .forbidden)] {
            let answer = await world.router.respond(
                to: HTTPCall(method: .get, target: "/v2/stats/store", headers: [.authorization: "Basic " + pair]))
            #expect(answer.status == status)
        }
        let open = world.routes.filter { $0.target.access == .open && !$0.target.isForOperators }.map(\.pattern)
        #expect(
            Set(open) == [
                "/", "/uptime", "/healthz", "/readyz", "/openapi.json", "/v1/{path...}", "/ui", "/ui/assets/{name}",
                "//v1/{path...}",
                "/ui/sign-in",
                "/ui/sign-out", "/api/v1/cluster/ca", "/api/v1/cluster/admissions",
            ])
    }

    @Test(
        "A tenant cannot reach an operator path by spelling it differently",
        arguments: [
            "/v2/stats/self", "/v2/%73tats/self", "/v2/stats%2Fstore", "/v2/keys/../stats/self", "/v2/auth/roles",
            "/v2/%61uth/users", "http://h/v2/%73tats/self",
        ])
    func operatorPathSpellings(path: String) async throws {
        let world = try await TenantFixture(others: "theirs", clock: VirtualClock())
        #expect(await TenantFixture.sendRequest(world.router, .get, path, nil, token: "mine").status == .forbidden)
        #expect(await TenantFixture.sendRequest(world.router, .get, path, nil, token: "operator").status.code < 400)
    }

    @Test("Only operational routes skip the router's check of the initial load")
    func operationalRoutes() async throws {
        let world = try await TenantFixture(others: "theirs", clock: VirtualClock())
        let exempt = world.routes.filter { $0.target.access == .tenant && !$0.target.needsState }.map(\.pattern)
        #expect(
            Set(exempt.filter { !$0.hasPrefix("/api/v1/cluster/") }) == [
                "/api/v1/status", "/api/v1/sources", "/api/v1/lookup", "/api/v1/cache", "/ui/cluster", "/ui/sources",
                "/api/v1/webhooks/test", "/v1/agent/members", "/v1/agent/join/{address...}", "/v1/agent/leave",
                // The etcd handler makes the check itself.
                "/v2", "/v2/{path...}", "/version", "/health",
            ])
    }

    /// Ensures that the isolation test omits no API.
    @Test("AllRoutes includes every source file that adds routes")
    func allRoutesIsComplete() throws {
        let sources = TestFiles.tests.deletingLastPathComponent().appending(path: "Sources")
        let walk = try #require(FileManager.default.enumerator(at: sources, includingPropertiesForKeys: nil))
        var sourceFiles: Set<String> = []
        for case let file as URL in walk where file.pathExtension == "swift" {
            if try String(contentsOf: file, encoding: .utf8).contains("func addRoutes(to ") {
                sourceFiles.insert(file.lastPathComponent)
            }
        }
        #expect(sourceFiles == AllRoutes.sourceFiles, "add its routes to AllRoutes")
    }
}
