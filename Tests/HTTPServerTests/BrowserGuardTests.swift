import Basics
import NIOCore
import Testing

@testable import HTTPServer

/// The Origin and Host checks. Every request is parsed both as HTTP/1.1 and as HTTP/2.
struct BrowserGuardTests {
    /// Responds like etcd: with a CORS wildcard, also on errors.
    private struct Responder: HTTPResponder {
        private let headers: HTTPFields = [HeaderName("Access-Control-Allow-Origin"): "*"]

        func plan(_ head: HTTPCall) -> HTTPPlan {
            .read { _ in .now(HTTPResponse(status: .accepted, headers: headers)) }
        }

        func errorResponse(to fault: RequestRejection, of call: HTTPCall?) -> HTTPResponse? {
            HTTPResponse(status: TestDialect.status(of: fault), headers: headers)
        }
    }

    private let setup: ConnectionSetup

    init() throws {
        let browserGuard = BrowserGuard(
            cors: CORSPolicy(allowing: [.origin(try #require(WebOrigin("HTTPS://App.example:443")))]),
            hosts: AllowedHosts(["proxy.example", "*.corp.example"]),
            verify: { credentials in
                guard case .password(_, let password) = credentials else { return .now(credentials == .token("good")) }
                return .later { password == "good" }
            })
        setup = ConnectionSetup(
            responder: Responder(), limits: HTTPLimits(), counters: HTTPCounters(), budget: MemoryBudget(limit: 1),
            hangReport: HangReport(), connections: ConnectionSet(limit: 1), tls: nil, http2: nil,
            browserGuard: browserGuard, submit: { _ in })
    }

    /// - Parameter headers: `name: value` lines with lower-case names.
    private func send(
        _ method: String = "GET", host: String = "localhost:8080", _ headers: [String] = [], peer: String = "127.0.0.1"
    ) async throws -> HTTPResponse {
        var reader = RequestReader(limits: setup.limits)
        let lines = ["\(method) / HTTP/1.1", "Host: \(host)"] + headers + ["", ""]
        reader.append(ByteBuffer(string: lines.joined(separator: "\r\n")))
        let head1 = try #require(try reader.nextHead())
        let fields = headers.map { $0.split(separator: ": ") }.map { (name: String($0[0]), value: String($0[1])) }
        let head2 = try HTTP2HeadReader(limits: setup.limits).read(
            HTTP2Head(method: method, scheme: "http", authority: host, path: "/", fields: fields, isWhole: true))
        let first = try await response(to: head1, peer: peer)
        let second = try await response(to: head2, peer: peer)
        #expect(first.status == second.status && first.headers == second.headers)
        return first
    }

    private func response(to head: RequestHead, peer: String) async throws -> HTTPResponse {
        switch setup.plan(head, from: HTTPCall.Origin(peer: peer)) {
        case .refused(let fault, let call): return try #require(setup.response(to: fault, of: call))
        case .accepted(_, .respond(let response)): return response
        case .accepted(let call, .read(let handle)):
            switch handle(call) {
            case .now(let response): return response
            case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait): return await wait()
            }
        }
    }

    @Test(arguments: [
        ("POST", ["origin: http://page.example"]), ("GET", ["origin: http://page.example"]),
        ("POST", ["origin: null"]), ("POST", ["origin: http://localhost:3000"]),
        ("POST", ["origin: http://app.example"]), ("POST", ["origin: https://app.example.evil.test"]),
        ("POST", ["origin: http://localhost:8080", "sec-fetch-site: cross-site"]),
        ("OPTIONS", ["origin: http://page.example", "access-control-request-method: PUT"]),
        ("GET", ["sec-fetch-site: cross-site", "sec-fetch-mode: no-cors"]), ("GET", ["sec-fetch-site: same-site"]),
        ("POST", ["sec-fetch-site: cross-site", "sec-fetch-mode: navigate"]),
        ("GET", ["sec-fetch-site: cross-site", "sec-fetch-mode: navigate", "sec-fetch-dest: iframe"]),
        ("POST", ["origin: http://page.example", "authorization: Bearer good"]),
    ])
    func crossOriginRequestsAreRejected(method: String, headers: [String]) async throws {
        for peer in ["127.0.0.1", "10.0.0.1"] {
            let response = try await send(method, headers, peer: peer)
            #expect(response.status == .forbidden && response.headers.all.isEmpty)
        }
    }

    @Test(
        arguments: [
            ("POST", []), ("POST", ["origin: http://LocalHost:8080"]), ("GET", ["sec-fetch-site: none"]),
            ("POST", ["origin: https://public.example", "sec-fetch-site: same-origin"]),
            ("POST", ["origin: https://public.example", "x-forwarded-host: public.example"]),
            ("GET", ["sec-fetch-site: cross-site", "sec-fetch-mode: navigate", "sec-fetch-dest: document"]),
        ] as [(String, [String])])
    func otherRequestsAreUnchanged(method: String, headers: [String]) async throws {
        let response = try await send(method, headers)
        #expect(response.status == .accepted && response.headers.all.map(\.value) == ["*"])
    }

    @Test func allowedOriginGetsCORSHeaders() async throws {
        let page = ["origin: https://app.example", "sec-fetch-site: cross-site"]
        let allowOrigin = HeaderName("Access-Control-Allow-Origin")
        let response = try await send("PUT", page)
        #expect(response.status == .accepted && response.headers[allowOrigin] == "https://app.example")
        #expect(response.headers[.vary] == "Origin")
        let preflight = try await send(
            "OPTIONS", page + ["access-control-request-method: PUT", "access-control-request-headers: x-consul-token"])
        #expect(preflight.status == .ok && preflight.headers[allowOrigin] == "https://app.example")
        #expect(preflight.headers[HeaderName("Access-Control-Allow-Headers")] == "x-consul-token")
        #expect(preflight.headers[HeaderName("Access-Control-Allow-Methods")]?.contains("PUT") == true)
        #expect(try await send("PUT", host: "page.example", page).status == .forbidden)
    }

    @Test(arguments: [
        "127.0.0.1:8080", "10.1.2.3", "[::1]:8080", "localhost", "regdns:80", "localhost.", "a.localhost", "a.b.LOCAL",
        "host.docker.internal:8080", "Proxy.Example.:443", "a.b.corp.example",
    ])
    func knownHostsAreAccepted(host: String) async throws { #expect(try await send(host: host).status == .accepted) }

    @Test(arguments: [
        "page.example", "page.example.:80", "127.0.0.1.page.example", "localhost.page.example", "page.notlocal",
        "a.proxy.example", "corp.example", "xcorp.example", "page%2eexample", "1.2.3.a",
    ])
    func foreignHostsAreRejectedOnLoopback(host: String) async throws {
        for peer in ["127.0.0.1", "::1", "::ffff:127.0.0.1"] {
            #expect(try await send(host: host, peer: peer).status == .forbidden)
        }
        #expect(try await send(host: host, peer: "10.0.0.1").status == .accepted)
    }

    /// The Basic credentials are `u:good` and `u:bad`.
    @Test(arguments: [
        ("Bearer good", true), ("good", true), ("Basic dTpnb29k", true), ("Bearer bad", false),
        ("Basic dTpiYWQ=", false),
    ])
    func validCredentialsSkipTheHostCheck(authorization: String, isAccepted: Bool) async throws {
        let response = try await send(host: "page.example", ["authorization: \(authorization)"])
        #expect(response.status == (isAccepted ? .accepted : .forbidden))
    }
}
