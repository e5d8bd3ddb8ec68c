import DNSClient
import DNSWire
import NIOCore
import Testing

/// The `NameServer` client.
@Suite(.timeLimit(.minutes(1))) struct NameServerTests {
    private static func question() throws -> Question { Question(name: try DomainName("www.example.org"), type: .a) }

    private static let evil = record("www.example.org", .a, "6.6.6.6")

    private static func foreign(_ saw: ReceivedQuery) -> [UInt8] {
        saw.message.reply([evil], id: saw.message.id ^ 1)
    }

    private static func cut(_ saw: ReceivedQuery) -> [UInt8] {
        saw.message.reply([evil], flags: [.response, .truncated])
    }

    @Test func mismatchedDatagramsAreIgnored() async throws {
        try await ScriptedUpstream.run {
            [[1, 2, 3], Self.foreign($0), $0.message.address()]
        } _: { server in
            let reply = try await NameServer(server.address).query(Self.question())
            #expect(reply.message.answers.map(\.rdata) == [[192, 0, 2, 1]] && reply.transport == .udp)
        }
    }

    @Test func truncatedResponsesAreRetriedOverTCP() async throws {
        try await ScriptedUpstream.run {
            [$0.transport == .udp ? Self.cut($0) : $0.message.address()]
        } _: { server in
            let reply = try await NameServer(server.address).query(Self.question())
            #expect(reply.message.answers.map(\.rdata) == [[192, 0, 2, 1]] && reply.transport == .tcp)
            #expect(server.seen.map(\.transport) == [.udp, .tcp])
        }
    }

    @Test func timeoutsAreRetried() async throws {
        try await ScriptedUpstream.run {
            $0.ordinal < 2 ? [] : [$0.message.address()]
        } _: { server in
            var client = NameServer(server.address)
            client.attemptTimeout = .milliseconds(100)
            client.attempts = 20
            _ = try await client.query(Self.question())
            #expect(server.count >= 3)
        }
    }

    @Test(
        arguments: [
            ([], "did not respond over TCP"), ([0, 0, 1], "sent a malformed response"),
            (nil, "sent a response that does not match the query"),
        ] as [([UInt8]?, String)])
    func failuresOverTCP(message: [UInt8]?, why: String) async throws {
        try await ScriptedUpstream.run { saw in
            if saw.transport == .udp { return [Self.cut(saw)] }
            guard let message else { return [Self.foreign(saw)] }
            return message.isEmpty ? [] : [message]
        } _: { server in
            var client = NameServer(server.address)
            // The short timeout applies only to the exchange that must reach it.
            let isSilent = message?.isEmpty == true
            client.attemptTimeout = isSilent ? .milliseconds(500) : .seconds(30)
            let question = try Self.question()
            let error = await #expect(throws: NameServer.Failure.self) {
                try await isSilent ? client.query(question, over: .tcp) : client.query(question)
            }
            #expect(error?.description.hasPrefix(why) == true && error?.transport == .tcp)
        }
    }

    @Test func closedPortsAreReportedImmediately() async throws {
        let client = NameServer(try await closedPort())
        let error = await #expect(throws: NameServer.Failure.self) { try await client.query(Self.question()) }
        #expect(error?.description == "cannot be reached over UDP")
    }
}
