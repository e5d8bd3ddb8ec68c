import DNSClient
import DNSWire
import Logging
import RegdnsTestKit
import Settings
import Synchronization
import Testing

@testable import DNSForwarder
@testable import DNSServer

@Suite("Limits of forwarding", .timeLimit(.minutes(1)))
struct ForwardLimitTests {
    @Test("The cache evicts the oldest responses at its size limit")
    func cacheBytes() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address()]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address]) { $0.maxCacheBytes = 10_000 }
            for number in 0..<100 { _ = try await forwarder.sendQuery(ClientQuery("n\(number).example.org")) }
            let counters = forwarder.counters
            #expect((2..<100).contains(counters.cacheEntries) && counters.cacheEvictions == 100 - counters.cacheEntries)
            _ = try await forwarder.sendQuery(ClientQuery("n99.example.org"))
            #expect(upstream.count == 100)
            _ = try await forwarder.sendQuery(ClientQuery("n0.example.org"))
            #expect(upstream.count == 101)
        }
    }

    @Test("A prefetch waits for a later hit while half of the allowed queries are in flight")
    func prefetches() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address(ttl: 100)]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock) {
                ($0.prefetches, $0.maxInFlight) = (true, 2)
            }
            let (popular, slow) = (ClientQuery("www.example.org"), try ClientQuery("slow.example.org").request)
            try await forwarder.expectTTLs(popular, [100])
            clock.advance(milliseconds: 90_000)
            try await forwarder.expectTTLs(popular, [10])
            let request = try popular.request
            upstream.hold()
            forwarder.forward(slow) { _ in }
            _ = forwarder.cachedAnswer(request)
            #expect(forwarder.counters.prefetches == 0)
            upstream.open()
            await eventually("the slow query has its response") { forwarder.counters.inFlight == 0 }
            _ = forwarder.cachedAnswer(request)
            #expect(forwarder.counters.prefetches == 1)
        }
    }

    @Test("One check probes 16 zones each of 8 upstreams, and a later check probes the other upstreams")
    func loopProbes() async throws {
        let probed = Mutex<[UpstreamAddress: Int]>([:])
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let detector = LoopDetector(probes: LoopProbes(), logger: logger) { _, upstream in
            probed.withLock { $0[upstream, default: 0] += 1 }
        }
        var upstreams = try (1...10).map { UpstreamStatistics(address: try UpstreamAddress(parsing: "192.0.2.\($0)")) }
        for index in upstreams.indices { upstreams[index].zones = try (1...20).map { try OwnerName("zone\($0)") } }
        // Timeouts become a symptom one check after they occur.
        for expected in [0, 8, 8, 10] {
            for index in upstreams.indices {
                upstreams[index].errors[.timeout, default: 0] += LoopSymptoms.timeoutThreshold
            }
            _ = await detector.check(upstreams, coalesced: 0)
            #expect(probed.withLock { Array($0.values) } == Array(repeating: 16, count: expected))
        }
    }
}
