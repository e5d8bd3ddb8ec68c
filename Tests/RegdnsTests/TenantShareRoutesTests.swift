import APISupport
import DNSWire
import FeatureAPI
import HTTPAdmin
import HTTPServer
import Logging
import RegdnsTestKit
import RegistryStore
import Settings
import Testing

@testable import regdns

/// Tests that no route lets the tenant `a` use up the space or the threads that the tenant `b` needs.
@Suite("Tenant shares on all routes", .timeLimit(.minutes(5)))
struct TenantShareRoutesTests {
    /// A request in which `#` stands for a number and `PAD` for 1,000 bytes.
    private struct Request {
        let method: RequestMethod
        let path: String
        let body: String

        init(_ method: RequestMethod, _ path: String, _ body: String = "") {
            (self.method, self.path, self.body) = (method, path, body)
        }
    }

    private static let ceilings = MemoryCeilings(dividing: 200_000)
    private static let count = 20

    private static func instance(_ fields: String) -> String {
        #"{"service_name":"web","instance_id":"i#","endpoint":{"type":"tcp","value":"10.0.0.#:80"},\#(fields)}"#
    }

    private static let checked = Request(.post, "/api/v1/instances", instance(#""checks":[{"type":"ttl","ttl":"1h"}]"#))
    private static let service = Request(
        .put, "/v1/agent/service/register", #"{"Name":"web","ID":"i#","Address":"10.0.0.1","Check":{"TTL":"1h"}}"#)
    private static let node = Request(.put, "/v1/catalog/register", #"{"Node":"n#","Address":"10.0.0.1"}"#)

    private static func eureka(_ fields: String) -> Request {
        Request(
            .post, "/eureka/apps/web",
            #"{"instance":{"instanceId":"i#","app":"web","hostName":"h","ipAddr":"10.0.0.1",\#(fields)"#
                + #""dataCenterInfo":{"name":"MyOwn"}}}"#)
    }

    /// For each route that stores data: a request that creates an item, and one that makes it or the tenant grow.
    private static let growing: [String: (create: Request, grow: Request)] = {
        let down = instance(#""status":"OUT_OF_SERVICE","metadata":{"a":"PAD"},"checks":[{"type":"ttl","ttl":"1h"}]"#)
        let (reason, note) = (#"{"reason":"PAD"}"#, "?enable=true&reason=PAD&note=PADPAD")
        var rows: [String: (create: Request, grow: Request)] = [
            "POST /api/v1/instances": (checked, Request(.post, "/api/v1/instances", down)),
            "PATCH /api/v1/instances/{id}": (checked, Request(.patch, "/api/v1/instances/i#", #"{"tags":["PAD"]}"#)),
            "PUT /api/v1/instances/{id}": (checked, Request(.put, "/api/v1/instances/i#", down)),
            "PUT /api/v1/instances/{id}/checks/{check}": (
                checked, Request(.put, "/api/v1/instances/i#/checks/ttl", #"{"output":"PAD"}"#)
            ),
            "PUT /api/v1/instances/{id}/drain": (checked, Request(.put, "/api/v1/instances/i#/drain", reason)),
            "PUT /api/v1/hosts/{address}/drain": (checked, Request(.put, "/api/v1/hosts/10.0.0.#/drain", reason)),
            "PUT /api/v1/policies/{service}": (checked, Request(.put, "/api/v1/policies/s#", #"{"weighted":true}"#)),
            "PUT /api/v1/definitions/{service}": (checked, Request(.put, "/api/v1/definitions/s#", reason)),
            "POST /api/v1/import": (checked, Request(.post, "/api/v1/import", #"{"instance":\#(down)}"#)),
            "POST /api/v1/apply": (
                checked,
                Request(.post, "/api/v1/apply", #"{"instances":[{"service_name":"s#","endpoint":"10.9.9.9:80"}]}"#)
            ),
            "POST /ui/register": (
                checked, Request(.post, "/ui/register", "form=mark&service=s#&type=tcp&endpoint=10.9.9.9:80")
            ),
            "POST /ui/change": (checked, Request(.post, "/ui/change", "form=mark&id=i#&to=drain&reason=PAD")),
            "POST /ui/drain": (checked, Request(.post, "/ui/drain", "form=mark&host=10.0.0.#&reason=PAD")),
            "* /v2/{path...}": (checked, Request(.put, "/v2/keys/d#/e/f/g", "dir=true")),
            "POST /apps/{app}": (eureka(""), eureka(#""status":"DOWN","metadata":{"a":"PADPADPAD"},"#)),
            "PUT /apps/{app}/{id}/status": (eureka(""), Request(.put, "/eureka/apps/web/i#/status?value=DOWN")),
            "PUT /apps/{app}/{id}/metadata": (eureka(""), Request(.put, "/eureka/apps/web/i#/metadata?a=PADPAD")),
            "PUT /v1/agent/service/register": (
                service, Request(.put, service.path, #"{"Name":"web","ID":"i#","Check":{"TTL":"1h","Notes":"PADPAD"}}"#)
            ),
            "PUT /v1/agent/check/register": (
                service, Request(.put, "/v1/agent/check/register", #"{"Name":"c#","TTL":"1h","Notes":"PADPAD"}"#)
            ),
            "PUT /v1/agent/service/maintenance/{id...}": (
                service, Request(.put, "/v1/agent/service/maintenance/i#" + note)
            ),
            "PUT /v1/agent/maintenance": (service, Request(.put, "/v1/agent/maintenance" + note)),
            "PUT /v1/agent/check/update/{id...}": (
                service, Request(.put, "/v1/agent/check/update/service:i#", #"{"Status":"passing","Output":"PADPAD"}"#)
            ),
            "PUT /v1/catalog/register": (
                node,
                Request(.put, node.path, #"{"Node":"n#","Address":"10.0.0.1","Check":{"Name":"c","Output":"PADPAD"}}"#)
            ),
            "PUT /v1/kv/{key...}": (node, Request(.put, "/v1/kv/k#", "PADPAD")),
            "PUT /v1/txn": (node, Request(.put, "/v1/txn", #"[{"KV":{"Verb":"set","Key":"k#","Value":"PADPAD"}}]"#)),
            "PUT /v1/session/create": (node, Request(.put, "/v1/session/create", #"{"Name":"PADPAD","TTL":"1h"}"#)),
        ]
        for word in ["pass", "warn", "fail"] {
            let path = "/v1/agent/check/\(word)/"
            rows["PUT \(path){id...}"] = (service, Request(.put, path + "service:i#" + note))
        }
        return rows
    }()

    /// Besides GET and DELETE, these routes only renew, remove or read. A restore applies the entries of an import,
    /// and an undo repeats an earlier write (changes/test_undo.py).
    private static let notGrowing: Set<String> = [
        "PUT /api/v1/instances/{id}/heartbeat", "POST /api/v1/heartbeats", "PUT /apps/{app}/{id}",
        "PUT /v1/agent/service/deregister/{id...}", "PUT /v1/agent/check/deregister/{id...}",
        "PUT /v1/catalog/deregister", "PUT /v1/session/renew/{id...}", "PUT /v1/session/destroy/{id...}",
        "PUT /v1/coordinate/update", "* /v2", "* /version", "* /health", "POST /api/v1/restore", "POST /ui/undrain",
        "POST /api/v1/history", "POST /api/v1/history/{id}/undo", "POST /ui/undo",
    ]

    private struct Fixture: Sendable {
        let registry: Registry
        let table: RouteTable<APISupport.Operation>
        private let router: Router

        init() throws {
            var limits = RegistryLimits()
            (limits.ceilings, limits.hasTenants) = (ceilings, true)
            let settings = try ServeSettings(SettingValues(.server, flags: [:], environment: [:]), hostName: "n")
            limits.apis = settings.plan.apiProfiles
            let clock = VirtualClock().registryClock
            let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
            registry = Registry(layout: layout, node: "n", origin: 1, limits: limits, clock: clock)
            table = try AllRoutes.table(registry, clock)
            router = Router(
                routes: table, dialect: Amalgam8Dialect(clock: clock), authenticator: TrustingAuthenticator(),
                counters: HTTPCounters(), warnings: WarningLimiter(now: { 0 }),
                logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        }

        @discardableResult
        func send(_ request: Request, _ number: Int = 0, as tenant: String = "a") async -> HTTPResponse {
            func filled(_ text: String) -> String {
                text.replacing("#", with: "\(number)").replacing("PAD", with: String(repeating: "x", count: 1_000))
            }
            let isForm = request.path.hasPrefix("/ui/") || request.path.hasPrefix("/v2/")
            return await router.respond(
                to: HTTPCall(
                    method: request.method, target: filled(request.path),
                    headers: [
                        .authorization: "Bearer \(tenant)", .cookie: "regdns_token=\(tenant); regdns_form=mark",
                        .contentType: isForm ? "application/x-www-form-urlencoded" : "application/json", .host: "h",
                    ], body: Array(filled(request.body).utf8)))
        }
    }

    @Test("Every writing route has a row")
    func rows() throws {
        var found: Set<String> = []
        for (method, pattern, operation) in try Fixture().table.routes
        where operation.access == .tenant && !operation.isForOperators && method != .get && method != .delete {
            // Eureka's handlers have several prefixes, and an optional final slash.
            let path = pattern.firstRange(of: "/apps/").map { pattern[$0.lowerBound...] } ?? pattern[...]
            found.insert("\(method?.text ?? "*") \(path.hasSuffix("/") ? path.dropLast() : path)")
        }
        #expect(found.symmetricDifference(Self.notGrowing.union(Self.growing.keys)) == [])
    }

    @Test("A full tenant leaves room for another's registrations, reports and drains", arguments: growing.keys.sorted())
    func space(route: String) async throws {
        let (server, row) = (try Fixture(), try #require(Self.growing[route]))
        for number in 0...Self.count { #expect(await server.send(row.create, number).status.code < 300) }
        // `usedBytes` includes the unused capacity of arrays, which varies more than some of these requests add.
        let before = server.registry.counts().entryBytes
        let response = await server.send(row.grow)
        try #require(server.registry.counts().entryBytes > before, "\(String(decoding: response.bytes, as: UTF8.self))")
        for number in 0..<500 where await server.send(Request(.put, "/v1/kv/fill#", "PAD"), number).status != .ok {
            break
        }
        for number in 1...Self.count { await server.send(row.grow, number) }

        #expect(server.registry.counts().usedBytes <= Self.ceilings.clientBytes / 16 * 15 + 1_000)
        let report = Request(.put, "/api/v1/instances/i#/checks/ttl")
        for request in [Self.checked, report, Request(.put, "/api/v1/instances/i#/drain")] {
            #expect(await server.send(request, as: "b").status.code < 300, "\(request.path)")
        }
    }

    @Test("Every route that evaluates a filter waits for a thread of its own tenant only")
    func filters() async throws {
        let (server, tenant) = (try Fixture(), "filtering")
        for name in [tenant, "b"] { await server.send(Self.service, as: name) }
        var requests: [Request] = []
        for (method, pattern, _) in server.table.routes where method == .get && pattern.hasPrefix("/v1/") {
            let name = pattern.contains("/state/") ? "any" : pattern.contains("/node") ? "n" : "web"
            let request = Request(
                .get, pattern.prefix { $0 != "{" } + (pattern.contains("{") ? name : "") + "?filter=(")
            if await server.send(request, as: tenant).status == .internalServerError { requests.append(request) }
        }
        #expect(requests.count >= 12)
        await withTaskGroup(of: Void.self) { group in
            // More than a tenant's threads on any machine.
            for _ in 0..<5 {
                group.addTask {
                    await LargeListLimiter.shared.run(for: Namespace(tenant)) {
                        _ = try? await Task.sleep(for: .seconds(300))
                    }
                }
            }
            while LargeListLimiter.shared.waitingCount == 0 { await Task.yield() }
            for request in requests {
                #expect(await server.send(request, as: "b").status == .internalServerError, "\(request.path)")
                let queued = Task { await server.send(request, as: tenant).status }
                queued.cancel()
                #expect(await queued.value == .serviceUnavailable, "\(request.path)")
            }
            group.cancelAll()
        }
    }
}
