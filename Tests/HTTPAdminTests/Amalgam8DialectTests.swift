import JSON
import Logging
import Metrics
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import HTTPAdmin
@testable import HTTPServer

/// Builds routers with a few test operations and no store.
enum TestRouter {
    static let clock = RegistryClock(monotonicMilliseconds: { 5_000 }, unixMilliseconds: { 1_700_000_000_000 })

    static func make(counters: HTTPCounters = HTTPCounters()) -> Router {
        var routes = RouteTable<APISupport.Operation>()
        routes.add(.get, "/open", Operation("Open", access: .open) { _ in HTTPResponse(status: .ok) })
        routes.add(
            .post, "/echo/{x}",
            Operation("Echo", access: .tenant) { invocation in
                HTTPResponse(status: .created, body: .bytes(invocation.call.body))
            })
        return make(routes, counters: counters, clock: clock)
    }

    static func make(
        _ routes: RouteTable<APISupport.Operation>, counters: HTTPCounters, clock: RegistryClock,
        authenticator: any Authenticator = OpenAuthenticator(), rules: RequestRules = RequestRules()
    ) -> Router {
        Router(
            routes: routes, dialect: Amalgam8Dialect(clock: clock), authenticator: authenticator, rules: rules,
            counters: counters, warnings: WarningLimiter(now: { 0 }),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }
}

extension HTTPResponse {
    var text: String { String(decoding: bytes, as: UTF8.self) }
    /// The `Error` field of an error response.
    var error: String? { member("Error") }
    /// The `detail` field of an error response.
    var detail: String? { member("detail") }

    private func member(_ name: String) -> String? { (try? JSONValue.parse(bytes))?.member(name)?.stringValue }
}

/// Behavior shared by all responses of the HTTP API.
struct Amalgam8DialectTests {
    private func echo(_ headers: HTTPFields = [:], body: String = "{}") -> HTTPCall {
        var headers = headers
        if headers[.contentType] == nil { headers[.contentType] = "application/json" }
        return HTTPCall(method: .post, target: "/echo/1", headers: headers, body: Array(body.utf8))
    }

    @Test func everyResponseHasTheCommonHeaders() async {
        let router = TestRouter.make()
        let paths = [("/open", 200), ("/none", 404), ("/echo/%zz", 400), ("/echo/1", 405)]
        for (path, status) in paths {
            let answer = await router.respond(to: HTTPCall(method: .get, target: path))
            #expect(answer.status.code == status)
            #expect(answer.headers[.contentType] == "application/json; charset=utf-8")
            #expect(answer.headers[.vary] == "Accept-Encoding")
            let id = answer.headers[.requestID] ?? ""
            #expect(id.wholeMatch(of: /[A-Za-z]{10}_1700000000000000000_[0-9]+/) != nil)
            #expect(answer.headers[.legacyRequestID] == id)
        }
    }

    @Test func requestIDsDiffer() async {
        let router = TestRouter.make()
        let first = await router.respond(to: HTTPCall(method: .get, target: "/open")).headers[.requestID]
        let second = await router.respond(to: HTTPCall(method: .get, target: "/open")).headers[.requestID]
        #expect(first != second)
        #expect(first?.prefix(10) == second?.prefix(10))
    }

    @Test func wrongMethodNamesTheRightOnes() async {
        let answer = await TestRouter.make().respond(to: HTTPCall(method: .get, target: "/echo/1"))
        #expect(answer.error == "Method not allowed")
        #expect(answer.headers[.allow] == "POST")
    }

    @Test(
        arguments: [
            (nil, 201, nil), ("Bearer default", 201, nil), ("bearer default", 201, nil),
            ("Bearer other", 401, "Authorization failure, invalid token"),
            ("Basic x", 401, "Malformed request Authorization header, expecting Bearer Token"),
        ] as [(String?, Int, String?)])
    func tokens(field: String?, status: Int, error: String?) async {
        var headers = HTTPFields()
        if let field { headers[.authorization] = field }
        let answer = await TestRouter.make().respond(to: echo(headers, body: ""))
        #expect(answer.status.code == status)
        #expect(answer.error == error)
    }

    @Test func compressesOnRequest() async throws {
        let router = TestRouter.make()
        let answer = await router.respond(to: echo([.acceptEncoding: "gzip"], body: #"{"a":1}"#))
        #expect(answer.headers[.contentEncoding] == "gzip")
        #expect(answer.bytes == Gzip.compress(Array(#"{"a":1}"#.utf8)))
        let empty = await router.respond(
            to: HTTPCall(method: .get, target: "/open", headers: [.acceptEncoding: "gzip"]))
        #expect(empty.headers[.contentEncoding] == nil)
    }

    @Test(arguments: ["/v2/keys", "/v2x", "/v3/kv", "/versions"])
    func unknownPathsReturn404(path: String) async {
        let answer = await TestRouter.make().respond(to: HTTPCall(method: .get, target: path))
        #expect(answer.status == .notFound)
        #expect(answer.error == "Resource not found")
    }

    @Test func answersAreCountedByOperation() async {
        let counters = HTTPCounters()
        let router = TestRouter.make(counters: counters)
        _ = await router.respond(to: HTTPCall(method: .get, target: "/open"))
        _ = await router.respond(to: HTTPCall(method: .get, target: "/secret-token"))
        let text = String(decoding: MetricText.render(counters.families()), as: UTF8.self)
        #expect(text.contains(#"regdns_http_requests_total{operation="Open",code="200"} 1"#))
        #expect(text.contains(#"regdns_http_requests_total{operation="NotFound",code="404"} 1"#))
        #expect(text.contains("regdns_http_request_seconds_count 2"))
        #expect(!text.contains("secret-token"))
    }
}
