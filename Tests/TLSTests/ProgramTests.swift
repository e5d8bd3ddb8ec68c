import Foundation
import NIOCore
import NIOPosix
import RegdnsTestKit
import Testing

@testable import TLS

/// Interoperability with `openssl` and `curl`.
@Suite("TLS with other programs", .timeLimit(.minutes(1)))
struct ProgramTests {
    /// Sends an HTTP/1.1 response that describes the negotiated parameters, then closes.
    private final class Answerer: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let agreement = TLSHandshakeResult.of(context.channel)
            let text = """
                \(agreement?.version ?? "-") \(agreement?.applicationProtocol ?? "-") \(agreement?.serverName ?? "-") \
                \(agreement?.peer?.commonName ?? "-") \(agreement?.isResumed == true ? "resumed" : "fresh")\n
                """
            let answer = "HTTP/1.1 200 OK\r\nContent-Length: \(text.utf8.count)\r\nConnection: close\r\n\r\n\(text)"
            context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: answer)), promise: nil)
            context.close(promise: nil)
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {}
    }

    private func run(_ command: String) async throws -> ChildProcess.Outcome {
        try await ChildProcess("/bin/sh", ["-c", command], environment: ["PATH": "/usr/bin:/bin"]).end()
    }

    private func client(_ port: Int, _ files: TestCertificates, _ flags: String) -> String {
        """
        openssl s_client -connect 127.0.0.1:\(port) -servername server.test -CAfile \(files.authority.certificate) \
        -verify_return_error \(flags)
        """
    }

    @Test("openssl s_client negotiates ALPN and resumes its session", arguments: ["1.2", "1.3"])
    func resumption(version: String) async throws {
        let files = try await TestCertificates.shared
        let server = try files.serverTLS(protocols: ["h2"], clients: .optional)
        let listener = try await TestListener(server) { Answerer() }
        let session = files.authority.path("session-\(version)")
        let flags = """
            -tls\(version.replacing(".", with: "_")) -alpn http/1.1,h2 -ign_eof -cert \(files.client.certificate) \
            -key \(files.client.key)
            """
        let first = try await run("echo | " + client(listener.port, files, "\(flags) -sess_out \(session)"))
        #expect(first.output.contains("\nTLSv\(version) h2 server.test client fresh\n"), "\(first)")
        #expect(first.status == 0 && first.output.contains("Verify return code: 0 (ok)"))
        let second = try await run("echo | " + client(listener.port, files, "\(flags) -sess_in \(session)"))
        #expect(second.output.contains("\nTLSv\(version) h2 server.test client resumed\n"), "\(second)")
        // Renewing the certificates invalidates earlier tickets.
        try server.renew(files.parts(files.server))
        let third = try await run("echo | " + client(listener.port, files, "\(flags) -sess_in \(session)"))
        #expect(third.output.contains("\nTLSv\(version) h2 server.test client fresh\n"), "\(third)")
        try await listener.channel.close()
    }

    @Test("openssl s_client cannot renegotiate or use a version older than TLS 1.2")
    func refusals() async throws {
        let files = try await TestCertificates.shared
        let listener = try await TestListener(files.serverTLS()) { Answerer() }
        let again = try await run("echo R | " + client(listener.port, files, "-tls1_2"))
        #expect(again.errors.contains("RENEGOTIATING") && again.errors.contains("no renegotiation"), "\(again)")
        let old = try await run("echo | " + client(listener.port, files, "-tls1_1 -cipher DEFAULT@SECLEVEL=0"))
        #expect(old.status != 0 && old.errors.contains("alert protocol version"), "\(old)")
        try await listener.channel.close()
    }

    @Test("curl connects with a client certificate and gets an alert without one")
    func curl() async throws {
        let files = try await TestCertificates.shared
        let tls = try files.serverTLS(protocols: ["http/1.1"], clients: .required)
        let listener = try await TestListener(tls) { Answerer() }
        let url = "--resolve server.test:\(listener.port):127.0.0.1 https://server.test:\(listener.port)/"
        let trusting = "curl --silent --show-error --cacert \(files.authority.certificate)"
        let good = try await run("\(trusting) --cert \(files.client.certificate) --key \(files.client.key) \(url)")
        #expect(good.status == 0 && good.output == "TLSv1.3 http/1.1 server.test client fresh\n", "\(good)")
        // With TLS 1.3, curl sends its request before it receives the alert.
        for _ in 0..<10 {
            let anonymous = try await run("\(trusting) \(url)")
            #expect(anonymous.status != 0 && anonymous.errors.contains("certificate required"), "\(anonymous)")
        }
        try await listener.channel.close()
    }

    @Test("The client exchanges data with openssl s_server and closes cleanly", arguments: ["tls1_2", "tls1_3"])
    func server(version: String) async throws {
        let files = try await TestCertificates.shared
        let server = try await ChildProcess(
            "/usr/bin/openssl",
            [
                "s_server", "-accept", "127.0.0.1:0", "-rev", "-\(version)", "-alpn", "h2",
                "-cert", files.server.certificate, "-key", files.server.key,
                "-CAfile", files.authority.certificate, "-Verify", "1", "-verify_return_error",
            ], environment: ["PATH": "/usr/bin:/bin"])
        defer { server.signal(SIGKILL) }
        let line = try await server.output.line(beginning: "ACCEPT 127.0.0.1:", within: server.timeLimit)
        let port = try #require(Int(line.dropFirst("ACCEPT 127.0.0.1:".count)))
        let text = MultiThreadedEventLoopGroup.singleton.any().makePromise(of: ByteBuffer.self)
        let client = try await files.clientTLS(files.client, protocols: ["h2"]).connect(to: port) { Collector(text) }
        try await client.writeAndFlush(ByteBuffer(string: "olleh\nCLOSE\n"))
        #expect(try await text.futureResult.get() == ByteBuffer(string: "hello\n"))
        try await client.closeFuture.get()
    }
}
