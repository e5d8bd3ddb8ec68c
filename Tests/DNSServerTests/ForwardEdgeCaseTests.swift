import DNSClient
import DNSWire
import NIOCore
import RegdnsTestKit
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Defective responses, slow servers, and changes that affect responses that are already cached.
@Suite struct ForwardEdgeCaseTests {
    private static let client = ClientQuery("www.example.org")

    @Test(arguments: [(RRType.a, "192.0.2.1"), (.txt, "text")])
    func announcedOPTRecordMayBeMissing(_ type: RRType, _ text: String) async throws {
        let expected = record("a.example.org", type, text)
        try await ScriptedUpstream.run {
            [$0.message.reply([expected]).dropLast(OPTRecord.fixedLength)]
        } _: { upstream in
            let answer = try await forwarder(to: [upstream.address]).sendQuery(ClientQuery("a.example.org", type))
            #expect(answer.answers == [expected])
        }
    }

    @Test func lastErrorDistinguishesMalformedResponsesFromSilence() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address().dropLast(3)]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address]) { $0.upstreams.totalTimeout = .milliseconds(600) }
            _ = await forwarder.forward(try Self.client.request)
            #expect(forwarder.upstreamStatistics.first?.lastError == .onlyMismatches)
        }
    }

    /// All three attempts are overdue when one of them is answered.
    @Test(arguments: 0..<3) func onlyAttemptsBeforeTheAnsweredOneTimeOut(_ answered: Int) throws {
        let addresses = try (1...3).map {
            UpstreamAddress.plain(try SocketAddress(ipAddress: "192.0.2.\($0)", port: 53))
        }
        var round = UpstreamRound(
            UpstreamOrder(addresses.map(UpstreamServer.init)),
            limits: .init(Upstreams(servers: addresses, policy: .sequential)), isTCPClient: false,
            now: .uptimeNanoseconds(0))
        for milliseconds: UInt64 in [0, 1200, 2400, 3600] {
            _ = round.next(now: .uptimeNanoseconds(milliseconds * 1_000_000))
        }
        let request = try Self.client.request
        let query = UpstreamQuery(request, id: 1, edns: .plain)
        let packet = try Message(reading: query.bytes).address()
        let reply = try #require(query.validate(packet, for: request, ttlLimits: .init(), preservesAA: false))
        round.handle(reply, attempt: answered)
        _ = round.next(now: .uptimeNanoseconds(3_700_000_000))
        #expect(round.counters.timeouts == answered)
    }

    @Test func flushRemovesTheAliasesThatLeadToAName() async throws {
        let chain = [
            record("www.example.org", .cname, "a.CDN.example."), record("a.cdn.example", .cname, "edge.example."),
            record("edge.example", .a, "192.0.2.1"),
        ]
        try await ScriptedUpstream.run {
            [$0.message.reply(chain)]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address])
            for (name, count) in [("cdn.example", 1), ("edge.example", 1), ("x.edge.example", 0)] {
                try await forwarder.expectAddress(Self.client)
                #expect(forwarder.flush(name: try OwnerName(name)) == count, "\(name)")
            }
            #expect(upstream.count == 3)
        }
    }

    @Test func staleResponsesAreCountedOnceForEachClient() async throws {
        try await ScriptedUpstream.run {
            [$0.ordinal == 0 ? $0.message.address(ttl: 10) : $0.message.reply(rcode: .servFail)]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock) {
                $0.staleResponseTimeout = .milliseconds(20)
            }
            try await forwarder.expectAddress(Self.client)
            clock.advance(milliseconds: 10_000)
            upstream.hold()
            for _ in 0..<3 { forwarder.forward(try Self.client.request) { _ in } }
            try await forwarder.expectTTLs(Self.client, [30])
            upstream.open()
            await eventually("the upstream query has failed") { forwarder.counters.inFlight == 0 }
            #expect(forwarder.counters.cacheStale == 4)
        }
    }

    @Test func reloadedLimitsApplyToCachedResponses() async throws {
        try await ScriptedUpstream.run {
            [$0.ordinal < 2 ? $0.message.address(ttl: 300) : $0.message.reply(rcode: .servFail)]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock)
            try await forwarder.expectTTLs(Self.client, [300])
            var configuration = ForwarderConfiguration(upstreams: [upstream.address])
            configuration.cacheMaxTTL = .seconds(5)
            forwarder.use(configuration)
            try await forwarder.expectTTLs(Self.client, [5])
            clock.advance(milliseconds: 5000)
            try await forwarder.expectTTLs(Self.client, [30])
            configuration.serveStale = .zero
            forwarder.use(configuration)
            #expect(await forwarder.forward(try Self.client.request) == .failure(.servFail, nil))
        }
    }
}
