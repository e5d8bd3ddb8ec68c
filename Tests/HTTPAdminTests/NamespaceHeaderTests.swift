import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import HTTPAdmin
@testable import HTTPServer

@Suite("The X-Regdns-Namespace header")
struct NamespaceHeaderTests {
    /// The token `operator` is the operator token, and every other token is a namespace name.
    private struct TestAuthenticator: Authenticator {
        /// Whether the verdict arrives asynchronously, as it does for passwords.
        let isDeferred: Bool

        func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
            guard case .token(let token) = credentials else { return .now(.missing) }
            let verdict: AuthenticationVerdict =
                token == "operator" ? .accepted(.operator) : .namespace(Namespace(token))
            return isDeferred ? .later { verdict } : .now(verdict)
        }
    }

    private static func headers(token: String?, namespaces: [String]) -> HTTPFields {
        var headers = HTTPFields()
        if let token { headers.append(.authorization, "Bearer \(token)") }
        for namespace in namespaces { headers.append(NamespaceHeader.name, namespace) }
        return headers
    }

    private func register(_ fixture: APIFixture, token: String?, namespaces: [String]) async -> HTTPResponse {
        await fixture.sendRequest(
            .post, "/api/v1/instances", APIFixture.body("web", "a:1"),
            headers: Self.headers(token: token, namespaces: namespaces))
    }

    @Test(
        "An operator selects any namespace, and a tenant only its own",
        arguments: [
            ("operator", [], 201, "default"), ("operator", ["team"], 201, "team"), ("operator", ["ä,b"], 201, "ä,b"),
            ("operator", [""], 400, nil), ("operator", ["a\tb"], 400, nil), ("operator", ["a", "b"], 400, nil),
            ("operator", [String(repeating: "x", count: 2_000)], 400, nil), ("team", [], 201, "team"),
            ("team", ["team"], 201, "team"), ("team", ["Team"], 403, nil), ("team", ["default"], 403, nil),
            (nil, ["team"], 401, nil),
        ] as [(String?, [String], Int, String?)])
    func selection(token: String?, namespaces: [String], status: Int, written: String?) async throws {
        for isDeferred in [false, true] {
            let fixture = try APIFixture(authenticator: TestAuthenticator(isDeferred: isDeferred))
            let response = await register(fixture, token: token, namespaces: namespaces)
            #expect(response.status.code == status, "\(response.text)")
            #expect(fixture.registry.namespaces().map(\.tenant) == (written.map { [$0] } ?? []))
        }
    }

    @Test("Without authentication only the default namespace can be named")
    func withoutAuthentication() async throws {
        let fixture = try APIFixture()
        let rejected = await register(fixture, token: nil, namespaces: ["team"])
        #expect(rejected.status == .forbidden && rejected.error == "Namespace not allowed")
        #expect(await register(fixture, token: nil, namespaces: ["default"]).status == .created)
    }

    @Test("An operator does not use up a tenant's request quota")
    func quota() async throws {
        var rules = RequestRules()
        rules.quota = RequestQuota(perSecond: 1, now: { 0 })
        let fixture = try APIFixture(authenticator: TestAuthenticator(isDeferred: false), rules: rules)
        for _ in 0..<3 { #expect(await register(fixture, token: "operator", namespaces: ["team"]).status == .created) }
        #expect(await register(fixture, token: "team", namespaces: []).status == .created)
    }
}
