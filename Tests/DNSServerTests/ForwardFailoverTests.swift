import DNSClient
import DNSWire
import NIOCore
import RegdnsTestKit
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Failover between upstreams, and the error that the client finally gets.
@Suite struct ForwardFailoverTests {
    /// The timeout for unresponsive servers. It is long enough for working ones on a busy machine.
    private static let timeLimit = Duration.milliseconds(400)

    @Test func servFailIsRetriedOnceAndPassedOn() async throws {
        let error = EDNS.Option(code: .extendedError, data: [0, 6])
        try await ScriptedUpstream.run { saw in
            [saw.message.reply(rcode: .servFail, edns: EDNS(options: [error]))]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address])
            let outcome = await forwarder.forward(try ClientQuery("broken.example.org").request)
            #expect(outcome == .failure(.servFail, ExtendedErrorCode(rawValue: 6)))
            #expect(upstream.count == 2)
            #expect(forwarder.counters.retries == 1)
        }
    }

    @Test func retryAfterServFailCanSucceed() async throws {
        try await ScriptedUpstream.run { saw in
            [saw.ordinal == 0 ? saw.message.reply(rcode: .servFail) : saw.message.address()]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address])
            try await forwarder.expectAddress(ClientQuery("a.example.org"))
        }
    }

    /// Kinds of upstream failure that cause failover to the next server.
    enum Fault: String, CaseIterable, Sendable {
        case servFail, refused, notAuth, referral, otherName, silence

        func reply(to query: Message) -> [[UInt8]] {
            switch self {
            case .servFail: [query.reply(rcode: .servFail)]
            case .refused: [query.reply(rcode: .refused)]
            case .notAuth: [query.reply(rcode: .notAuth)]
            case .referral: [query.reply(authorities: [record("org", .ns, "a0.org.afilias-nst.info.")])]
            case .otherName: [query.reply([record("victim.example.org", .a, "6.6.6.6")])]
            case .silence: []
            }
        }

        /// The number of queries that such a server gets before the next one is tried.
        var tries: Int { self == .servFail ? 2 : 1 }

        /// The client's result if all servers fail this way.
        var verdict: ForwardOutcome {
            switch self {
            case .servFail: .failure(.servFail, nil)
            case .refused: .failure(.refused, nil)
            case .notAuth: .failure(.notAuth, nil)
            case .referral, .otherName, .silence: .failure(.servFail, .noReachableAuthority)
            }
        }
    }

    @Test(arguments: Fault.allCases) func nextServerIsTriedAfterAFailure(_ fault: Fault) async throws {
        try await ScriptedUpstream.run {
            fault.reply(to: $0.message)
        } _: { bad in
            try await ScriptedUpstream.run {
                [$0.message.address()]
            } _: { good in
                let timeLimit = fault == .silence ? Self.timeLimit : .seconds(20)
                let forwarder = forwarder(to: [bad.address, good.address], timeLimit: timeLimit)
                try await forwarder.expectAddress(ClientQuery("a.example.org"))
                #expect(bad.count == fault.tries)
                #expect(good.count == 1)
            }
        }
    }

    @Test(arguments: Fault.allCases) func lastErrorIsPassedOn(_ fault: Fault) async throws {
        try await ScriptedUpstream.run {
            fault.reply(to: $0.message)
        } _: { upstream in
            let timeLimit = fault == .silence ? Self.timeLimit : .seconds(20)
            let forwarder = forwarder(to: [upstream.address], timeLimit: timeLimit)
            let outcome = await forwarder.forward(try ClientQuery("a.example.org").request)
            #expect(outcome == fault.verdict)
            #expect(forwarder.counters.failures == 1)
        }
    }

    @Test func onlyGarbageEndsInFailure() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address().dropLast(3)]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address], timeLimit: Self.timeLimit)
            let outcome = await forwarder.forward(try ClientQuery("badrd.example.org").request)
            #expect(outcome == .failure(.servFail, .noReachableAuthority))
            #expect(upstream.count == 2, "one try more than there are servers")
            #expect(forwarder.counters.timeouts == 2)
        }
    }

    @Test(arguments: [DNSTransport.udp, .tcp])
    func closedPortIsANetworkError(_ transport: DNSTransport) async throws {
        let forwarder = forwarder(to: [try await closedPort()])
        let outcome = await forwarder.forward(
            try ClientQuery("a.example.org").with { $0.transport = transport }.request)
        #expect(outcome == .failure(.servFail, .networkError))
        #expect(forwarder.counters.networkErrors == 2)
        #expect(forwarder.counters.timeouts == 0)
    }

    @Test func closedPortFailsOverImmediately() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address()]
        } _: { upstream in
            let forwarder = forwarder(to: [try await closedPort(), upstream.address])
            try await forwarder.expectAddress(ClientQuery("a.example.org"))
            #expect(upstream.count == 1)
        }
    }

    @Test func slowServerStillAnswersAfterLaterAttemptsHaveStarted() async throws {
        try await ScriptedUpstream.run(isOpen: false) {
            $0.ordinal == 0 ? [$0.message.address()] : []
        } _: { slow in
            let forwarder = forwarder(to: [slow.address]) { $0.upstreams.queryTimeout = .milliseconds(10) }
            async let answer = forwarder.sendQuery(ClientQuery("a.example.org"))
            await eventually("the second attempt has started") { slow.count == 2 }
            slow.open()
            let addresses = try await answer.addresses
            #expect(addresses == ["192.0.2.1"])
            #expect(forwarder.unresponsiveUpstreams == [])
        }
    }

    @Test func overdueAttemptGivesUpItsSocketAtTheLimit() async throws {
        try await ScriptedUpstream.run {
            $0.ordinal == 0 ? [] : [$0.message.address()]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address]) {
                $0.upstreams.queryTimeout = .milliseconds(10)
                $0.maxInFlight = 1
            }
            try await forwarder.expectAddress(ClientQuery("a.example.org"))
            #expect(forwarder.counters.abandonedAttempts == 1)
        }
    }

    @Test func silentServerGetsOnlyProbes() async throws {
        try await ScriptedUpstream.run { _ in
            []
        } _: { silent in
            try await ScriptedUpstream.run {
                [$0.message.address()]
            } _: { good in
                let clock = VirtualClock()
                let forwarder = forwarder(to: [silent.address, good.address], clock: clock, timeLimit: Self.timeLimit)
                _ = try await forwarder.sendQuery(ClientQuery("a.example.org"))
                #expect(silent.count == 1)
                #expect(forwarder.unresponsiveUpstreams == [.plain(silent.address)])
                _ = try await forwarder.sendQuery(ClientQuery("b.example.org"))
                #expect(silent.count == 1, "the silent upstream is not queried again")
                clock.advance(milliseconds: 60_000)
                for name in ["c", "d"] { try await forwarder.expectAddress(ClientQuery("\(name).example.org")) }
                await eventually("the probe has timed out") { forwarder.counters.inFlight == 0 }
                #expect(Set(silent.seen.map(\.message.name)) == ["a.example.org.", "c.example.org."])
                #expect(forwarder.counters.probes == 1 && forwarder.upstreamStatistics.map(\.queries) == [1, 4])
                #expect(
                    forwarder.unresponsiveUpstreams == [.plain(silent.address)],
                    "the upstream stays marked until it responds")
            }
        }
    }

    @Test func recoveredServerIsNoLongerMarkedSilent() async throws {
        try await ScriptedUpstream.run {
            $0.ordinal == 0 ? [] : [$0.message.address()]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address], timeLimit: Self.timeLimit)
            try await forwarder.expectAddress(ClientQuery("a.example.org"))
            #expect(forwarder.unresponsiveUpstreams == [])
        }
    }

    @Test(arguments: ["expyuzz4wqqyqhjn.ONION", "a.b.alt", "x.Invalid"])
    func specialUseNamesAreNotForwarded(_ name: String) async throws {
        try await ScriptedUpstream.run {
            [$0.message.address()]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address])
            let outcome = await forwarder.forward(try ClientQuery(name).request)
            #expect(outcome == .failure(.nxDomain, .blocked))
            #expect(upstream.count == 0)
        }
    }

    @Test func withoutServersEverythingFails() async throws {
        let forwarder = forwarder(to: [])
        let outcome = await forwarder.forward(try ClientQuery("a.example.org").request)
        #expect(outcome == .failure(.servFail, .noReachableAuthority))
    }

    @Test func rawMessageThatIsNoQueryFails() async {
        let forwarder = forwarder(to: [])
        #expect(
            await forwarder.forward(query: [1, 2, 3], transport: .udp, clientLimit: 512) == .failure(.formErr, nil))
    }
}
