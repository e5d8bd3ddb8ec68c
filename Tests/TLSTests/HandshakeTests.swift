import NIOCore
import NIOEmbedded
import RegdnsTestKit
import Testing

@testable import TLS

/// Handshakes between `ClientTLS` and `ServerTLS`, without sockets.
@Suite("TLS handshakes")
struct HandshakeTests {
    @Test("The handshake succeeds however the bytes are split", arguments: [1, 2, 7, 1_000, .max])
    func pieces(count: Int) async throws {
        let files = try await TestCertificates.shared
        let pair = try TLSPair(files.clientTLS(protocols: ["h2"]), files.serverTLS(protocols: ["h2"]))
        // Data written during the handshake is sent after it.
        pair.client.channel.writeAndFlush(ByteBuffer(string: "early"), promise: nil)
        pair.server.channel.writeAndFlush(ByteBuffer(string: "hello"), promise: nil)
        try pair.move(pieces: count)
        #expect(pair.server.end.text == ByteBuffer(string: "early"))
        #expect(pair.client.end.text == ByteBuffer(string: "hello"))
        for side in [pair.client, pair.server] {
            let agreement = try #require(side.end.agreements.first)
            #expect(side.end.agreements.count == 1 && side.end.faults.isEmpty)
            #expect(agreement.version == "TLSv1.3" && agreement.applicationProtocol == "h2" && !agreement.isResumed)
            #expect(agreement.serverName == TestCertificates.host)
            #expect(TLSHandshakeResult.of(side.channel) == agreement)
        }
        #expect(pair.server.end.agreements[0].peer == nil)
        #expect(pair.client.end.agreements[0].peer?.commonName == "server")
    }

    @Test(
        "ALPN selects the server's most preferred protocol that the client offers",
        arguments: [
            (["h2", "http/1.1"], ["http/1.1", "h2"], "http/1.1"), (["http/1.1"], ["h2", "http/1.1"], "http/1.1"),
            ([], ["h2"], nil), (["h2"], [], nil),
        ] as [([String], [String], String?)])
    func protocols(client: [String], server: [String], agreed: String?) async throws {
        let files = try await TestCertificates.shared
        let pair = try TLSPair(files.clientTLS(protocols: client), files.serverTLS(protocols: server))
        try pair.move()
        #expect(pair.client.end.agreements.map(\.applicationProtocol) == [agreed])
        #expect(pair.server.end.agreements.map(\.applicationProtocol) == [agreed])
    }

    @Test("Without a common ALPN protocol, both sides report an error")
    func noProtocol() async throws {
        let files = try await TestCertificates.shared
        let pair = try TLSPair(files.clientTLS(protocols: ["dot"]), files.serverTLS(protocols: ["h2"]))
        try pair.move()
        #expect(pair.client.end.faults == ["the server offers no supported application protocol (ALPN)"])
        #expect(pair.server.end.faults == ["the client offers no supported application protocol (ALPN)"])
        #expect(!pair.client.channel.isActive && !pair.server.channel.isActive)
    }

    @Test(
        "The server's certificate must match the requested host",
        arguments: [
            ("server.test", true, "server.test"), ("SERVER.test.", true, "SERVER.test"), ("127.0.0.1", true, nil),
            ("::1", true, nil), ("a.wild.test", true, "a.wild.test"), ("a.b.wild.test", false, nil),
            ("wild.test", false, nil), ("other.test", false, nil), ("127.0.0.2", false, nil), ("::2%lo", false, nil),
            ("server", false, nil),
        ] as [(String, Bool, String?)])
    func hosts(host: String, isGood: Bool, serverName: String?) async throws {
        let files = try await TestCertificates.shared
        let pair = try TLSPair(files.clientTLS(), host: host, files.serverTLS())
        try pair.move()
        let names = "common_name=server, alternative_names=server.test,*.wild.test,127.0.0.1,::1"
        #expect(
            pair.client.end.faults
                == (isGood ? [] : ["its certificate is not valid for \(host); it is valid for \(names)"]))
        if isGood { #expect(pair.server.end.agreements.map(\.serverName) == [serverName]) }
    }

    @Test(
        "A host that is not a valid certificate name is rejected",
        arguments: ["", ".", ".test", "a\u{0}b", String(repeating: "a", count: 300)])
    func impossibleHosts(host: String) async throws {
        let files = try await TestCertificates.shared
        let error = #expect(throws: TLSError.self) { try TLSPair(files.clientTLS(), host: host, nil) }
        #expect(error?.description == "\(host) is not a valid name for a certificate")
    }

    @Test("Expired and untrusted server certificates are rejected")
    func badServers() async throws {
        let files = try await TestCertificates.shared
        let expired = try TLSPair(files.clientTLS(), ServerTLS(files.parts(files.expiredServer), protocols: []))
        try expired.move()
        #expect(expired.client.end.faults.count == 1)
        #expect(expired.client.end.faults[0].hasPrefix("its certificate expired at 20"))
        #expect(expired.server.end.faults == ["the client rejected our certificate as expired or not yet valid"])
        let strange = try TLSPair(
            ClientTLS(files.parts(nil, trusting: files.stranger), protocols: []), files.serverTLS())
        try strange.move()
        #expect(strange.client.end.faults[0].hasPrefix("its certificate is not trusted: it was not issued by a CA"))
        #expect(strange.server.end.faults == ["the client does not trust the CA of our certificate"])
    }

    @Test("An intermediate CA is a trust anchor on both sides, and its siblings are not")
    func intermediateAuthority() async throws {
        let files = try await TestCertificates.shared
        let own = try await TestCA("Cluster", issuer: files.authority)
        let sibling = try await TestCA("Sibling", issuer: files.authority)
        let good = try files.parts(try await own.issue("good", names: "DNS:server.test"), trusting: own)
        let other = try files.parts(try await sibling.issue("other", names: "DNS:server.test"), trusting: own)
        func failures(client: TLSMaterial, server: TLSMaterial) throws -> [String] {
            let pair = try TLSPair(
                ClientTLS(client, protocols: []), ServerTLS(server, protocols: [], clients: .required))
            try pair.move()
            return pair.client.end.faults + pair.server.end.faults
        }
        #expect(try failures(client: good, server: good) == [])
        #expect(try failures(client: good, server: other).contains { $0.contains("not trusted") })
        #expect(try failures(client: other, server: good).contains { $0.contains("not trusted") })
    }

    private enum Shown: String, CaseIterable {
        case none, good, strange, expired
    }

    @Test(
        "Client certificates are checked according to the server's policy",
        arguments: [ServerTLS.ClientCertificates.none, .optional, .required])
    func clientCertificates(wanted: ServerTLS.ClientCertificates) async throws {
        let files = try await TestCertificates.shared
        for shown in Shown.allCases {
            let identity: TestCA.Identity? =
                switch shown {
                case .none: nil
                case .good: files.client
                case .strange: files.strangeClient
                case .expired: files.expiredClient
                }
            let pair = try TLSPair(files.clientTLS(identity), files.serverTLS(clients: wanted))
            try pair.move()
            let fault: (client: String, server: String)? =
                switch (shown, wanted) {
                case (_, .none), (.none, .optional), (.good, _): nil
                case (.none, .required):
                    (
                        "the server requires a client certificate",
                        "the client did not present the required certificate"
                    )
                case (.strange, _):
                    (
                        "the server does not trust the CA of our client certificate",
                        "its certificate is not trusted: "
                    )
                case (.expired, _):
                    (
                        "the server rejected our client certificate as expired or not yet valid",
                        "its certificate expired at 20"
                    )
                }
            #expect(pair.client.end.faults == (fault.map { [$0.client] } ?? []), "\(shown)")
            #expect(pair.server.end.faults.count == (fault == nil ? 0 : 1), "\(shown)")
            #expect(pair.server.end.faults.first?.hasPrefix(fault?.server ?? "") != false, "\(pair.server.end.faults)")
            guard fault == nil else { continue }
            let names = CertificateNames(commonName: "client", dnsNames: ["client.test"], addresses: ["10.0.0.1"])
            #expect(pair.server.end.agreements.map(\.peer) == [wanted != .none && shown == .good ? names : nil])
        }
    }

    @Test("A peer that does not use TLS is reported")
    func plainText() async throws {
        let files = try await TestCertificates.shared
        let http2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
        for text in ["GET / HTTP/1.1\r\n\r\n", http2, String(repeating: "\u{0}", count: 100)] {
            let pair = try TLSPair(nil, files.serverTLS())
            pair.client.channel.writeAndFlush(ByteBuffer(string: text), promise: nil)
            try pair.move()
            #expect(pair.server.end.faults == ["the client does not use TLS"], "\(text)")
            #expect(!pair.server.channel.isActive)
        }
        let pair = try TLSPair(files.clientTLS(), nil)
        pair.server.channel.writeAndFlush(ByteBuffer(string: "HTTP/1.1 400 Bad Request\r\n\r\n"), promise: nil)
        try pair.move()
        #expect(pair.client.end.faults == ["the server does not use TLS"])
    }

    @Test("A reset during the handshake is reported once, as a closed connection")
    func reset() async throws {
        let files = try await TestCertificates.shared
        let pair = try TLSPair(files.clientTLS(protocols: []), files.serverTLS(protocols: []))
        for side in [pair.client, pair.server] {
            side.channel.pipeline.fireErrorCaught(IOError(errnoCode: 104, reason: "read"))
            side.channel.embeddedEventLoop.run()
            #expect(!side.channel.isActive)
        }
        #expect(
            pair.client.end.faults == ["the server closed the connection during the TLS handshake; does it use TLS?"])
        #expect(
            pair.server.end.faults == ["the client closed the connection during the TLS handshake; does it use TLS?"])
    }

    @Test("A close at any step of the handshake is reported")
    func cut() async throws {
        let files = try await TestCertificates.shared
        for steps in 0..<2 {
            let pair = try TLSPair(files.clientTLS(), files.serverTLS())
            let early = pair.client.write(ByteBuffer(string: "early"))
            if steps > 0 { try pair.move(from: pair.client, to: pair.server) }
            pair.client.channel.pipeline.fireChannelInactive()
            pair.server.channel.pipeline.fireChannelInactive()
            #expect(
                pair.client.end.faults == [
                    "the server closed the connection during the TLS handshake; does it use TLS?"
                ])
            #expect(
                pair.server.end.faults == [
                    "the client closed the connection during the TLS handshake; does it use TLS?"
                ])
            #expect(early.error is TLSError)
        }
    }

    @Test("The server's handshake has a timeout, and data queued during a handshake is limited")
    func bounds() async throws {
        let files = try await TestCertificates.shared
        let pair = try TLSPair(files.clientTLS(), files.serverTLS())
        pair.advance(.milliseconds(9_999))
        #expect(pair.server.end.faults.isEmpty && pair.server.channel.isActive)
        pair.advance(.milliseconds(1))
        #expect(pair.server.end.faults == ["no TLS handshake within 10000 ms"] && !pair.server.channel.isActive)
        let half = ByteBuffer(repeating: 0, count: TLSHandler.maxPendingBytes / 2)
        for _ in 0..<2 { pair.client.channel.write(half, promise: nil) }
        #expect(pair.client.end.faults.isEmpty)
        #expect(pair.client.write(half).error is TLSError)
        #expect(pair.client.end.faults == ["more than 1048576 bytes were queued before the TLS handshake completed"])
        // After a completed handshake, the timeout no longer applies.
        let other = try TLSPair(files.clientTLS(), files.serverTLS())
        try other.move()
        other.advance(.hours(1))
        #expect(other.server.end.faults.isEmpty && other.server.channel.isActive)
    }

    @Test("Renewed certificates apply to new connections, and invalid ones change nothing")
    func renewal() async throws {
        let files = try await TestCertificates.shared
        let (client, server) = (try files.clientTLS(), try files.serverTLS())
        let old = try TLSPair(client, server)
        #expect(throws: TLSMaterialError.self) { try server.renew(TLSMaterial(certificate: [1])) }
        #expect(throws: TLSMaterialError.self) { try client.renew(TLSMaterial(authorities: [1])) }
        try server.renew(files.parts(files.expiredServer))
        let new = try TLSPair(client, server)
        for pair in [old, new] { try pair.move() }
        #expect(old.client.end.faults.isEmpty && new.client.end.faults.count == 1)
    }

    @Test("A server requires a certificate, and a CA bundle to verify clients")
    func parts() async throws {
        let files = try await TestCertificates.shared
        func failure(_ parts: TLSMaterial, _ clients: ServerTLS.ClientCertificates) -> TLSMaterialError.Part? {
            do throws(TLSMaterialError) {
                _ = try ServerTLS(parts, protocols: [], clients: clients)
                return nil
            } catch {
                return error.part
            }
        }
        var parts = try files.parts(files.server)
        #expect(failure(parts, .required) == nil)
        parts.authorities = nil
        #expect(failure(parts, .none) == nil && failure(parts, .optional) == .authorities)
        #expect(failure(TLSMaterial(), .none) == .certificate)
    }
}
