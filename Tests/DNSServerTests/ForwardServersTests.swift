import DNSWire
import NIOCore
import RegdnsTestKit
import Testing

@testable import DNSClient
@testable import DNSForwarder
@testable import DNSServer

/// Replacing upstreams, resolv.conf options, and upstreams that are slower than the client's timeout.
@Suite struct ForwardServersTests {
    private static let client = ClientQuery("www.example.org").with { $0.edns = EDNS() }

    @Test func failureOfOldServersIsForgotten() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address()]
        } _: { upstream in
            let forwarder = forwarder(to: [try await closedPort()])
            #expect(await forwarder.forward(try Self.client.request) == .failure(.servFail, .networkError))
            #expect(forwarder.unresponsiveUpstreams.count == 1)
            forwarder.use(Upstreams(servers: [.plain(upstream.address)], policy: .sequential))
            #expect(forwarder.unresponsiveUpstreams == [])
            try await forwarder.expectAddress(Self.client)
        }
    }

    @Test func newQueriesDoNotWaitForReplacedServers() async throws {
        try await ScriptedUpstream.run(isOpen: false) {
            [$0.message.address()]
        } _: { old in
            try await ScriptedUpstream.run {
                [$0.message.address()]
            } _: { new in
                let forwarder = forwarder(to: [old.address])
                async let first = forwarder.sendQuery(Self.client)
                await eventually("the old upstream is queried") { old.count == 1 }
                forwarder.use(Upstreams(servers: [.plain(new.address)], policy: .sequential))
                try await forwarder.expectAddress(Self.client)
                #expect(new.count == 1)
                old.open()
                #expect(try await first.addresses == ["192.0.2.1"])
            }
        }
    }

    @Test func cacheIsServedWithoutUpstreams() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address(ttl: 100)]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock)
            try await forwarder.expectAddress(Self.client)
            forwarder.use(Upstreams(servers: [], policy: .sequential))
            clock.advance(milliseconds: 99_000)
            try await forwarder.expectTTLs(Self.client, [1])
            clock.advance(milliseconds: 1_000)
            try await forwarder.expectTTLs(Self.client, [30])
            #expect(upstream.count == 1)
        }
    }

    @Test func slowResponseRefreshesTheCacheAfterAStaleOneWasServed() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address(ttl: 100)]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock) {
                $0.staleResponseTimeout = .milliseconds(20)
            }
            try await forwarder.expectAddress(Self.client)
            clock.advance(milliseconds: 100_000)
            upstream.hold()
            for _ in 0..<3 { try await forwarder.expectTTLs(Self.client, [30]) }
            await eventually("the query is in flight") { upstream.count == 2 }
            #expect(forwarder.counters.inFlight == 1)
            upstream.open()
            await eventually("the response has arrived") { forwarder.counters.inFlight == 0 }
            try await forwarder.expectTTLs(Self.client, [100])
            #expect(upstream.count == 2)
        }
    }

    /// The number of queries sent to a server that always returns the same RCODE.
    @Test(arguments: [
        (Int?.none, RCODE.servFail, 2), (1, .servFail, 1), (3, .servFail, 3), (3, .refused, 1), (3, .noError, 1),
    ])
    func attemptsAreConfigurable(_ attempts: Int?, _ rcode: RCODE, _ queryCount: Int) async throws {
        try await ScriptedUpstream.run {
            [$0.message.reply(authorities: [soa("example.org")], rcode: rcode)]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address]) { $0.upstreams.attempts = attempts }
            _ = await forwarder.forward(try Self.client.request)
            #expect(upstream.count == queryCount)
        }
    }

    @Test(arguments: [
        ("", ForwardPolicy.sequential, 2, Int?.none, 4_500), ("options rotate", .rotate, 2, nil, 4_500),
        ("options edns0 timeout:1 attempts:3\noptions rotate", .rotate, 1, 3, 6_000),
        ("options timeout:0", .sequential, 1, nil, 3_000),
        ("options timeout:99 attempts:100000", .sequential, 30, 5, 30_000),
        ("options attempts:2\noptions attempts:1", .sequential, 2, 1, 4_000),
    ])
    func resolvConfOptionsApply(
        _ options: String, _ policy: ForwardPolicy, _ seconds: Int, _ attempts: Int?, _ total: Int
    ) throws {
        let conf = ResolvConf.parse("nameserver 192.0.2.1\n\(options)\nnameserver 192.0.2.2\n")
        var expected = Upstreams(
            servers: try ["192.0.2.1", "192.0.2.2"].map { .plain(try SocketAddress(ipAddress: $0, port: 53)) },
            policy: policy)
        expected.queryTimeout = .seconds(seconds)
        expected.attempts = attempts
        expected.totalTimeout = .milliseconds(total)
        #expect(conf.ignored == [])
        #expect(conf.upstreams(policy: nil) == expected)
        #expect(conf.upstreams(policy: .random).policy == .random)
    }

    @Test(arguments: ["options timeout:x", "options attempts", "options timeout:-1"])
    func optionWithoutANumberIsReported(_ line: String) {
        let reason = "option '\(line.dropFirst(8))' needs a number"
        #expect(ResolvConf.parse(line).ignored == [ResolvConf.IgnoredLine(line: 1, reason: reason)])
    }

    @Test(arguments: ["", "search example.org\n", "nameserver nonsense\n"])
    func fileWithoutServersMeansThisMachine(_ text: String) throws {
        let own = try SocketAddress(ipAddress: "127.0.0.1", port: 53)
        #expect(ResolvConf.parse(text).upstreams(policy: nil).servers == [.plain(own)])
    }

    /// The default maximum is seven days (RFC 8767 §4).
    @Test func longTTLsOfStubServersAreCapped() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address(ttl: 0x7fff_ffff)]
        } _: { upstream in
            let zones = StubZones([try OwnerName("example.org"): [upstream.address]])
            let zone = try #require(zones.match(try OwnerName("example.org")))
            let answer = try await forwarder(to: []).forward(try Self.client.request, to: zone).message()
            #expect(answer.ttls == [604_800])
        }
    }
}
