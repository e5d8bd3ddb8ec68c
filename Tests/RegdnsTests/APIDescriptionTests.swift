import APISupport
import DNSWire
import HTTPAdmin
import HTTPServer
import JSON
import Logging
import RegistryStore
import Testing

@testable import regdns

@Suite("OpenAPI description")
struct APIDescriptionTests {
    private let table: RouteTable<APISupport.Operation>
    private let router: Router

    init() throws {
        let registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n", origin: 1)
        table = try AllRoutes.table(registry, .system)
        router = Router(
            routes: table, dialect: Amalgam8Dialect(), authenticator: OpenAuthenticator(), counters: HTTPCounters(),
            warnings: WarningLimiter(now: { 0 }), logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func sendRequest(_ headers: HTTPFields = [:]) async -> HTTPResponse {
        await router.respond(to: HTTPCall(method: .get, target: "/openapi.json", headers: headers))
    }

    @Test("The described paths, methods and operation IDs match the server's routes and metric names")
    func routes() async throws {
        // The compatible APIs have their own descriptions, and `/` and `/ui` are web pages.
        let others = ["/ui", "/ui/", "/api/eureka/", "/eureka/", "/v1/", "//v1/", "/v2/", "/v2", "/version", "/health"]
        var served: [String: String] = [:]
        for (method, pattern, operation) in table.routes where pattern != "/" {
            let isOther = others.contains { $0.hasSuffix("/") ? pattern.hasPrefix($0) : pattern == $0 }
            let name = method == .head ? operation.name + "Head" : operation.name
            if !isOther { served["\(method?.text ?? "*") \(pattern)"] = name }
        }
        guard case .object(let paths)? = try JSONValue.parse(await sendRequest().bytes).member("paths") else {
            Issue.record("the description has no paths")
            return
        }
        var described: [String: String] = [:]
        for (path, item) in paths {
            guard case .object(let operations) = item else { continue }
            for (method, operation) in operations
            where ["get", "head", "put", "post", "patch", "delete"].contains(method) {
                described["\(method.uppercased()) \(path)"] = operation.member("operationId")?.stringValue
            }
        }
        #expect(served == described)
    }

    @Test("A request with a matching ETag returns 304")
    func copies() async throws {
        let tag = try #require(await sendRequest().headers[HeaderName("ETag")])
        for (known, status) in [(tag, 304), ("\"x\", \(tag)", 304), ("*", 304), ("\"x\"", 200), ("", 200)] {
            #expect(await sendRequest([HeaderName("If-None-Match"): known]).status.code == status, "\(known)")
        }
    }
}
