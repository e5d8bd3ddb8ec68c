import DNSClient
import DNSWire
import NIOCore
import RegdnsTestKit
import Settings
import Synchronization
import Testing

@testable import DNSForwarder
@testable import DNSServer

@Suite("Forwarding while an upstream is down", .timeLimit(.minutes(2)))
struct ForwardOutageTests {
    private static func route() throws -> UpstreamRoute {
        let server = UpstreamServer(try UpstreamAddress(parsing: "192.0.2.1"))
        return UpstreamRoute(zone: nil, servers: [server], cacheSource: [], policy: .sequential)
    }

    /// Starts queries on a route until it gets no more slots, and ends those that they displace.
    private static func fill(_ route: UpstreamRoute, _ slots: inout UpstreamSlots) {
        while let grant = slots.acquire(for: route) {
            if case .taken(let other) = grant { slots.release(other) }
        }
    }

    @Test("Busy routes get equal shares, and one that is down gets an eighth of that")
    func shares() throws {
        var slots = UpstreamSlots(limit: 90, maxWaiters: 0)
        let routes = try (0..<2).map { _ in try Self.route() }
        Self.fill(routes[0], &slots)
        #expect(routes.map(\.share.count) == [90, 0])
        Self.fill(routes[1], &slots)
        #expect(routes.map(\.share.count) == [45, 45])
        routes[0].servers[0].recordNoResponse(.timeout, since: .now(), now: 0)
        for route in routes.reversed() { Self.fill(route, &slots) }
        #expect(routes.map(\.share.count) == [10, 80])
    }

    @Test("Many routes that are down take no more from a healthy one than a single one does")
    func manyDownRoutes() throws {
        var slots = UpstreamSlots(limit: 90, maxWaiters: 0)
        let (healthy, dead) = (try Self.route(), try (0..<200).map { _ in try Self.route() })
        for route in dead { route.servers[0].recordNoResponse(.timeout, since: .now(), now: 0) }
        for route in dead + [healthy] + dead { Self.fill(route, &slots) }
        #expect(healthy.share.count >= 78)
    }

    @Test("A dead zone that fills all slots and its part of the waiters fails no other name", arguments: [false, true])
    func deadZone(isStub: Bool) async throws {
        try await ScriptedUpstream.run(script: { _ in [] }) { dead in
            try await ScriptedUpstream.run(isOpen: false, script: { [$0.message.address()] }) { good in
                let apex = try OwnerName("corp.test")
                let stub = isStub ? StubZones([apex: [dead.address]]).match(apex) : nil
                let forwarder = forwarder(to: [good.address]) {
                    ($0.maxInFlight, $0.maxWaiters) = (8, 8)
                    if !isStub { $0.upstreams.zones = [apex: [.plain(dead.address)]] }
                }
                for number in 0..<1000 {
                    forwarder.forward(try ClientQuery("n\(number % 100).corp.test").request, to: stub) { _ in }
                }
                #expect(forwarder.counters.inFlight == 8 && forwarder.counters.coalesced == 4)
                let answered = Mutex(0)
                for name in ["a", "b", "c", "d", "a"] {
                    forwarder.forward(try ClientQuery("\(name).example.org").request) { outcome in
                        if case .message = outcome { answered.withLock { $0 += 1 } }
                    }
                }
                await eventually("the other names are forwarded") { good.count == 4 }
                good.open()
                await eventually("all of them resolve") { answered.withLock { $0 } == 5 }
                #expect(forwarder.counters.dropped == 1000 - 12 + 4 && forwarder.lastDroppedZone == apex)
            }
        }
    }

    @Test("By default, not even the first lookups wait for the timeout of an upstream that has just died")
    func deadUpstream() async throws {
        try await ScriptedUpstream.run(script: { _ in [] }) { dead in
            try await ScriptedUpstream.run(script: { [$0.message.address()] }) { good in
                let forwarder = forwarder(to: [dead.address, good.address]) { $0.upstreams.policy = .fastest }
                for number in 0..<200 { try await forwarder.expectAddress(ClientQuery("n\(number).example.org")) }
                #expect(forwarder.counters.timeouts == 0)
                await eventually("a probe has detected the dead upstream") {
                    forwarder.unresponsiveUpstreams == [.plain(dead.address)]
                }
            }
        }
    }

    @Test("An upstream is failing only if it fails a probe too, and a probe finds that it has recovered")
    func failingUpstream() async throws {
        let isBroken = Mutex(false)
        try await ScriptedUpstream.run { saw in
            let fails = saw.message.name.hasSuffix(".bad.test.") || isBroken.withLock { $0 }
            return [saw.message.reply(authorities: [soa(".")], rcode: fails ? .servFail : .nxDomain)]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock)
            func health(afterFailures names: [String]) async throws -> UpstreamStatistics.Health? {
                for name in names { _ = await forwarder.forward(try ClientQuery("\(name).bad.test").request) }
                clock.advance(milliseconds: 5000)
                forwarder.probeUpstreams()
                await eventually("the probe has finished") { forwarder.counters.inFlight == 0 }
                return forwarder.upstreamStatistics.first?.health
            }
            let afterOneBrokenDomain = try await health(afterFailures: ["a", "b"])
            #expect(afterOneBrokenDomain == .healthy)
            isBroken.withLock { $0 = true }
            #expect(try await health(afterFailures: ["c", "d"]) == .failing)
            isBroken.withLock { $0 = false }
            for _ in 0..<2 { #expect(try await health(afterFailures: []) == .healthy) }
            #expect(forwarder.counters.probes == 3, "a healthy upstream is not probed")
        }
    }

    @Test("A lower limit for negative responses drops the cached ones, and spares the others")
    func negativeTTL() async throws {
        try await ScriptedUpstream.run { saw in
            let denial = saw.message.reply(authorities: [soa("example.org", minimum: 900)], rcode: .nxDomain)
            return [saw.message.name == "www.example.org." ? saw.message.address() : denial]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address])
            let (present, missing) = (ClientQuery("www.example.org"), ClientQuery("new.example.org"))
            try await forwarder.expectTTLs(present, [300])
            try await forwarder.expectTTLs(missing, [900])
            var configuration = ForwarderConfiguration(upstreams: [])
            configuration.cacheMaxNegativeTTL = .seconds(30)
            forwarder.use(configuration)
            try await forwarder.expectTTLs(present, [300])
            try await forwarder.expectTTLs(missing, [30])
            #expect(upstream.count == 3)
        }
    }
}
