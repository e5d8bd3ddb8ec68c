import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import HTTPAdmin
@testable import HTTPServer

/// Authentication, operator access, the HTTPS requirement and rate limits.
struct AccessTests {
    /// Asynchronously recognizes tokens that start with `k-`.
    private struct SlowAuthenticator: Authenticator {
        func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
            .later {
                guard case .token(let token) = credentials else { return .missing }
                return token.hasPrefix("k-") ? .namespace(Namespace("slow")) : .notRecognised
            }
        }
    }

    enum Chain: String, CaseIterable, Sendable {
        case none, trusted, noneThenTrusted, slowThenTrusted, slow

        fileprivate var authenticator: any Authenticator {
            switch self {
            case .none: OpenAuthenticator()
            case .trusted: TrustingAuthenticator()
            case .noneThenTrusted: AuthenticatorChain([OpenAuthenticator(), TrustingAuthenticator()])
            case .slowThenTrusted: AuthenticatorChain([SlowAuthenticator(), TrustingAuthenticator()])
            case .slow: AuthenticatorChain([SlowAuthenticator()])
            }
        }
    }

    private static let missing = "Missing request Authorization header"
    private static let refused = "Authorization failure, invalid token"
    private static let malformed = "Malformed request Authorization header, expecting Bearer Token"

    /// `expected` is the request's namespace, or Amalgam8's error message.
    @Test(
        "Credentials select a namespace or are rejected",
        arguments: [
            (Chain.none, nil, "default"), (.none, "Bearer default", "default"), (.none, "Bearer x", refused),
            (.none, "Basic eDp5", malformed), (.trusted, nil, missing), (.trusted, "Bearer team", "team"),
            (.trusted, "bearer  a b ", "a b"), (.trusted, "Bearer", malformed), (.trusted, "Token team", malformed),
            (.trusted, "Bearer default", "default"), (.noneThenTrusted, nil, "default"),
            (.noneThenTrusted, "Bearer team", "team"), (.slowThenTrusted, "Bearer k-1", "slow"),
            (.slowThenTrusted, "Bearer team", "team"), (.slowThenTrusted, nil, missing), (.slow, "Bearer x", refused),
        ] as [(Chain, String?, String)])
    func chains(chain: Chain, field: String?, expected: String) async throws {
        let fixture = try APIFixture(authenticator: chain.authenticator)
        for name in ["default", "team", "slow", "a b"] {
            try fixture.registry.apply([
                .put(
                    namespace: Namespace(name), key: fixture.registry.layout.primaryKey(service: name, id: "1"),
                    value: .bytes(Array(#"{"host":"10.0.0.1","service":"\#(name)","id":"1"}"#.utf8)), lease: .permanent)
            ])
        }
        let answer = await fixture.sendRequest(
            .get, "/api/v1/services", headers: field.map { [.authorization: $0] } ?? [:])
        if answer.status == .ok {
            #expect(answer.text.hasPrefix(#"{"services":["\#(expected)"]"#), "\(answer.text)")
        } else {
            #expect(answer.status == .unauthorized && answer.error == expected, "\(answer.text)")
        }
    }

    // MARK: Operators

    private static let operatorPaths: [(RequestMethod, String)] = [
        (.get, "/metrics"), (.head, "/metrics"), (.get, "/api/v1/status"), (.get, "/api/v1/cluster/members"),
        (.post, "/api/v1/cluster/keys/rotate"),
    ]

    @Test("Server-wide routes require the operator token, or a local client if there is no token")
    func operators() async throws {
        let withToken = try APIFixture(
            authenticator: TrustingAuthenticator(), rules: RequestRules(operators: Operators { $0 == "secret" }))
        let without = try APIFixture(
            authenticator: TrustingAuthenticator(), rules: RequestRules(operators: Operators(isOperatorToken: nil)))
        let here = HTTPCall.Origin(peer: "::ffff:127.0.0.1")
        for (method, path) in Self.operatorPaths {
            // Without gossip, the cluster routes return 409.
            func isAnswered(_ answer: HTTPResponse) -> Bool { answer.status == .ok || answer.status == .conflict }
            #expect(
                isAnswered(await withToken.sendRequest(method, path, headers: [.authorization: "Bearer secret"])),
                "\(path)")
            #expect(await withToken.sendRequest(method, path, from: here).status == .unauthorized)
            #expect(
                await withToken.sendRequest(method, path, headers: [.authorization: "Bearer x"]).status == .forbidden)
            #expect(isAnswered(await without.sendRequest(method, path, from: here)), "\(path)")
            for peer in ["10.0.0.1", "::2", "1127.0.0.1"] {
                #expect(await without.sendRequest(method, path, from: .init(peer: peer)).status == .forbidden)
            }
            #expect(await without.sendRequest(method, path).status == .forbidden)
            for field in ["X-Forwarded-For", "Via", "Forwarded", "X-Forwarded-Proto"] {
                let answer = await without.sendRequest(method, path, headers: [HeaderName(field): "x"], from: here)
                #expect(answer.status == .forbidden)
            }
        }
        for path in ["/", "/uptime", "/healthz", "/readyz"] {
            #expect(await withToken.sendRequest(.get, path).status == .ok)
        }
        // On a single-tenant server everyone is an operator, whatever token a scraper sends.
        let alone = try APIFixture()
        #expect(await alone.sendRequest(.get, "/metrics", headers: [.authorization: "Bearer x"]).status == .ok)
        #expect(await alone.sendRequest(.get, "/api/v1/status").status == .ok)
    }

    // MARK: HTTPS

    @Test(
        "Authenticated routes redirect to HTTPS when it is required",
        arguments: [
            ("/api/v1/services?a=%20b", [:], "10.0.0.1", 301), ("/api/v1/instances", [:], nil, 301),
            ("/", [:], nil, 200),
            ("/uptime", [:], nil, 200), ("/metrics", [:], nil, 200), ("/nothing", [:], nil, 404),
            ("/api/v1/services", ["X-Forwarded-Proto": "https"], "127.0.0.1", 200),
            ("/api/v1/services", ["$WSSC": "https"], "::1", 200),
            ("/api/v1/services", ["X-Forwarded-Proto": "https"], "10.0.0.1", 301),
            ("/api/v1/services", ["X-Forwarded-Proto": "https"], nil, 301),
            ("/api/v1/services", ["X-Forwarded-Proto": "HTTPS"], "127.0.0.1", 301),
            ("/api/v1/services", ["X-Forwarded-Proto": "http"], "127.0.0.1", 301),
        ] as [(String, [String: String], String?, Int)])
    func redirection(path: String, fields: [String: String], peer: String?, status: Int) async throws {
        var rules = RequestRules()
        rules.requiresHTTPS = true
        let fixture = try APIFixture(rules: rules)
        var headers: HTTPFields = [.authorization: "Bearer foreign"]
        if status == 200 { headers = [:] }
        for (name, value) in fields { headers.append(HeaderName(name), value) }
        let answer = await fixture.sendRequest(.get, path, headers: headers, from: .init(peer: peer))
        #expect(answer.status.code == status)
        #expect(answer.headers[.location] == (status == 301 ? "https://regdns:8080" + path : nil))
        if status == 301 { #expect(answer.bytes.isEmpty) }
        let secure = await fixture.sendRequest(.get, path, from: .init(peer: "10.0.0.1", isTLS: true))
        #expect(secure.status == (status == 404 ? .notFound : .ok))
    }

    // MARK: Quotas

    @Test("A namespace over its rate limit gets 429 with Retry-After, and others are unaffected")
    func quota() async throws {
        let clock = VirtualClock()
        var rules = RequestRules()
        rules.quota = RequestQuota(perSecond: 3, now: clock.registryClock.monotonicMilliseconds)
        let fixture = try APIFixture(authenticator: TrustingAuthenticator(), rules: rules)
        func statuses(_ name: String, _ count: Int) async -> [Int] {
            var codes: [Int] = []
            for _ in 0..<count {
                let answer = await fixture.sendRequest(
                    .get, "/api/v1/services", headers: [.authorization: "Bearer \(name)"])
                codes.append(answer.status.code)
                #expect(answer.headers[.retryAfter] == (answer.status == .tooManyRequests ? "1" : nil))
            }
            return codes
        }
        #expect(await statuses("a", 5) == [200, 200, 200, 429, 429])
        #expect(await statuses("b", 3) == [200, 200, 200])
        clock.advance(milliseconds: 334)
        #expect(await statuses("a", 2) == [200, 429])
        clock.advance(milliseconds: 60_000)
        #expect(await statuses("a", 4) == [200, 200, 200, 429])
        #expect(rules.quota?.counts.refused == 4)
        #expect(await fixture.sendRequest(.get, "/healthz").status == .ok)
    }

    @Test("A full quota table evicts idle tenants, and otherwise uses a shared overflow bucket")
    func quotaTable() {
        let clock = VirtualClock()
        let quota = RequestQuota(perSecond: 2, maxBuckets: 3, now: clock.registryClock.monotonicMilliseconds)
        for name in ["a", "b", "c", "d", "e"] { #expect(quota.admits(Namespace(name))) }
        #expect(quota.counts.tenants == 3 && quota.counts.shared == 2)
        #expect(!quota.admits(Namespace("f")))
        #expect(quota.admits(Namespace("a")) && !quota.admits(Namespace("a")))
        clock.advance(milliseconds: 1_000)
        #expect(quota.admits(Namespace("f")))
        #expect(quota.counts.tenants == 1 && quota.counts.shared == 3 && quota.counts.refused == 2)
        quota.use(perSecond: 0)
        for _ in 0..<10 { #expect(quota.admits(Namespace("a"))) }
        quota.use(perSecond: 1)
        #expect(quota.admits(Namespace("a")) && !quota.admits(Namespace("a")))
    }
}
