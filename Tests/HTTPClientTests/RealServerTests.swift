import Foundation
import HTTPServer
import NIOCore
import NIOHTTP1
import RegdnsTestKit
import TLS
import Testing

@testable import HTTPClient

@Suite("HTTP client against real servers", .timeLimit(.minutes(1)))
struct RealServerTests {
    private static func read(_ path: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(filePath: path))) }

    /// Runs nginx in a temporary folder with plain, TLS (with client certificates) and Unix socket listeners.
    private func withNginx(
        _ body: (_ plain: HTTPOrigin, _ secure: HTTPOrigin, _ socket: HTTPOrigin, TestCA) async throws -> Void
    ) async throws {
        let authority = try await TestCA()
        let server = try await authority.issue("server", names: "DNS:server.test")
        let ports = try await FreePorts.take(2)
        try Data(repeating: 0x78, count: 3 << 20).write(to: URL(filePath: authority.path("long")))
        let folder = authority.path("")
        let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map { "\($0)_temp_path \(folder)\($0);" }
        let configuration = """
            daemon off; master_process off; pid \(folder)pid; error_log stderr notice;
            events {}
            http {
                access_log off; root \(folder); \(temporary.joined(separator: " "))
                server {
                    listen 127.0.0.1:\(ports[0]); listen 127.0.0.1:\(ports[1]) ssl; listen unix:\(folder)socket;
                    ssl_certificate \(server.certificate); ssl_certificate_key \(server.key);
                    ssl_client_certificate \(authority.certificate); ssl_verify_client optional;
                    location /who { return 200 "$ssl_client_s_dn $ssl_server_name $http_host"; }
                    location /moved { return 301 /who; }
                }
            }
            """
        try Data(configuration.utf8).write(to: URL(filePath: "\(folder)conf"))
        let nginx = try await ChildProcess(
            "/usr/sbin/nginx", ["-e", "stderr", "-p", folder, "-c", "\(folder)conf"], environment: [:])
        defer { nginx.signal(SIGKILL) }
        _ = try await nginx.errors.line(containing: "epoll", within: nginx.timeLimit)
        try await body(
            HTTPOrigin(host: "127.0.0.1", port: ports[0]),
            HTTPOrigin(host: "127.0.0.1", port: ports[1], isSecure: true), HTTPOrigin(socket: "\(folder)socket"),
            authority)
    }

    private func text(_ reply: HTTPReply) -> String { String(decoding: reply.body, as: UTF8.self) }

    @Test("The client talks to nginx over plain HTTP, mutual TLS and a Unix socket")
    func nginx() async throws {
        try await withNginx { plain, secure, socket, authority in
            for origin in [plain, socket] {
                let agent = HTTPAgent(origin, settings: .init(maxRedirects: 1))
                #expect(text(try await agent.send(HTTPRequest(.GET, "/moved"))) == "  \(origin.authority)")
                let long = try await agent.send(HTTPRequest(.GET, "/long"))
                #expect(long.body == [UInt8](repeating: 0x78, count: 3 << 20))
                try await agent.settle(pooled: 1)
                #expect(agent.counts.connections == 2 && agent.counts.reuses == 1)
            }
            let client = try await authority.issue("client", names: "DNS:client.test")
            let parts = TLSMaterial(
                authorities: try Self.read(authority.certificate), certificate: try Self.read(client.certificate),
                key: try Self.read(client.key))
            let tls = try ClientTLS(parts, protocols: ["http/1.1"])
            let agent = HTTPAgent(secure, tls: tls, serverName: "server.test")
            for _ in 0..<2 {
                let reply = try await agent.send(HTTPRequest(.GET, "/who"))
                #expect(text(reply) == "CN=client server.test \(secure.authority)")
                try await agent.settle(pooled: 1)
            }
            #expect(agent.counts.connections == 1)
            #expect(try await agent.send(HTTPRequest(.GET, "/long")).body.count == 3 << 20)
            try await refusals(plain, secure, tls)
        }
    }

    /// Checks that each kind of connection failure reports its reason.
    private func refusals(_ plain: HTTPOrigin, _ secure: HTTPOrigin, _ tls: ClientTLS) async throws {
        let wrong = HTTPOrigin(host: "127.0.0.1", port: plainPort(plain), isSecure: true)
        let closed = HTTPOrigin(host: "127.0.0.1", port: try await FreePorts.take(1)[0])
        let cases: [(HTTPAgent, String)] = [
            (HTTPAgent(secure, tls: tls), "its certificate is not valid for 127.0.0.1"),
            (HTTPAgent(secure, tls: try ClientTLS(TLSMaterial(), protocols: [])), "not trusted"),
            (HTTPAgent(secure), "TLS, which is not configured"), (HTTPAgent(wrong, tls: tls), "does not use TLS"),
            (HTTPAgent(closed), "refused the connection"), (HTTPAgent(HTTPOrigin(socket: "/none")), "no such socket"),
            (HTTPAgent(HTTPOrigin(host: "no.such.host.invalid", port: 80)), "cannot be resolved"),
        ]
        for (agent, why) in cases {
            let error = await #expect(throws: HTTPRequestError.self) { try await agent.send(HTTPRequest(.GET, "/")) }
            #expect(error?.why.contains(why) == true, "\(String(describing: error))")
        }
    }

    private func plainPort(_ origin: HTTPOrigin) -> Int {
        if case .network(_, let port) = origin.address { port } else { 0 }
    }

    /// Streams 100 numbered lines for GET, and otherwise echoes the body.
    private struct Responder: HTTPResponder {
        func plan(_ head: HTTPCall) -> HTTPPlan {
            .read { call in
                guard call.method == .get else { return .now(HTTPResponse(status: .created, body: .bytes(call.body))) }
                return .now(
                    HTTPResponse(
                        status: .ok,
                        body: .stream { send in
                            for number in 0..<100 { try await send(Array("\(number)\n".utf8)) }
                        }))
            }
        }

        func errorResponse(to fault: RequestRejection, of call: HTTPCall?) -> HTTPResponse? { nil }
    }

    @Test("The client exchanges buffered and streamed bodies with the regdns HTTP server")
    func own() async throws {
        let listener = try await HTTPListener.bind(
            [ListenAddress(host: "127.0.0.1", port: 0)], responder: Responder(), counters: HTTPCounters())
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await listener.run() }
            let agent = HTTPAgent(HTTPOrigin(host: "127.0.0.1", port: listener.addresses[0].port))
            let body = [UInt8](repeating: 0x61, count: 100_000)
            let echoed = try await agent.send(HTTPRequest(.PUT, "/", body: body))
            #expect(echoed.status == 201 && echoed.body == body)
            let lines = try await agent.stream(HTTPRequest(.GET, "/")) { _, body in
                var text = ""
                while let piece = try await body.next() { text += String(buffer: piece) }
                return text.split(separator: "\n").compactMap { Int($0) }
            }
            #expect(lines == Array(0..<100))
            group.cancelAll()
        }
    }
}
