import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import Replication

/// A node with a skewed clock stops writing while the others continue.
struct ClockSkewMonitorTests {
    private static func moment(_ milliseconds: Int64) -> Moment {
        Moment(monotonic: milliseconds, unix: 1_700_000_000_000 + milliseconds)
    }

    private static func watch(_ offsets: [Int64], allowsSkew: Bool = false, at time: Int64 = 0) -> ClockSkewMonitor {
        var watch = ClockSkewMonitor(allowsSkew: allowsSkew)
        for sent in [moment(time - 1_000), moment(time)] {
            for (peer, offset) in offsets.enumerated() {
                watch.recordSample(from: "p\(peer)", sentUnix: sent.unix + offset, now: sent)
            }
        }
        return watch
    }

    @Test(
        "Only a delay that affects every message is discounted",
        arguments: [
            ([7_000, 7_000, 7_000], 0, 0), ([1, 1, 1], 7_000, 0), ([1_000, 1_000, 1_000], 0, -6_000),
            ([0, 0, 9_000], 0, -7_000),
        ] as [([Int64], Int64, Int64)])
    func delays(roundTrips: [Int64], queueDelay: Int64, offset: Int64) {
        var watch = ClockSkewMonitor(allowsSkew: false)
        watch.queueDelay = queueDelay
        for (second, roundTrip) in roundTrips.enumerated() {
            let now = Self.moment(1_000 * Int64(second))
            watch.roundTrips["p"] = roundTrip
            watch.recordSample(from: "p", sentUnix: now.unix - 7_000, now: now)
        }
        #expect(watch.offset(now: Self.moment(3_000)) == offset)
    }

    @Test(
        "The median of the peers' offsets decides the verdict",
        arguments: [
            ([], ClockSkewMonitor.Verdict.fine), ([500], .fine), ([-500], .fine), ([501], .warn(offset: 501)),
            ([5000], .warn(offset: 5000)), ([5001], .fence(WriteFence(offsetMilliseconds: 5001))),
            ([-90_000], .fence(WriteFence(offsetMilliseconds: -90_000))), ([0, 90_000], .fine),
            ([90_000, 90_001, 0], .fence(WriteFence(offsetMilliseconds: 90_000))), ([90_000, 10, -10], .fine),
            ([.max], .fence(WriteFence(offsetMilliseconds: .max - 1_700_000_000_000))),
        ] as [([Int64], ClockSkewMonitor.Verdict)])
    func median(offsets: [Int64], verdict: ClockSkewMonitor.Verdict) {
        guard offsets != [.max] else {
            var watch = ClockSkewMonitor(allowsSkew: false)
            watch.recordSample(from: "p", sentUnix: .max, now: Self.moment(0))
            #expect(watch.verdict(now: Self.moment(0)) == verdict)
            watch.recordSample(from: "q", sentUnix: .min, now: Self.moment(0))
            #expect(watch.offset(now: Self.moment(0)) == Int64.max - 1_700_000_000_000)
            return
        }
        var watch = Self.watch(offsets)
        #expect(watch.verdict(now: Self.moment(0)) == verdict)
    }

    @Test("Allowing skew turns a fence into a warning")
    func allowed() {
        var watch = Self.watch([90_000], allowsSkew: true)
        #expect(watch.verdict(now: Self.moment(0)) == .warn(offset: 90_000))
    }

    @Test("A fence has hysteresis and is lifted when the samples expire")
    func hysteresis() {
        var watch = Self.watch([5001])
        #expect(watch.verdict(now: Self.moment(0)) == .fence(WriteFence(offsetMilliseconds: 5001)))
        watch = {
            var copy = watch
            for time in stride(from: Int64(60_000), to: 61_000, by: 100) {
                copy.recordSample(from: "p0", sentUnix: Self.moment(time).unix + 4600, now: Self.moment(time))
            }
            return copy
        }()
        #expect(watch.verdict(now: Self.moment(61_000)) == .fence(WriteFence(offsetMilliseconds: 4600)))
        #expect(watch.verdict(now: Self.moment(130_000)) == .fine)
    }

    @Test("Samples stay valid when the local wall clock is stepped")
    func ownStep() {
        for step in [-3_600_000, -90_000, 90_000, 3_600_000] as [Int64] {
            var watch = Self.watch([0, 10])
            var set = Self.moment(1000)
            set.unix += step
            #expect(watch.verdict(now: Self.moment(1000)) == .fine)
            #expect(watch.verdict(now: set) == .fence(WriteFence(offsetMilliseconds: step < 0 ? -step : 10 - step)))
            #expect(watch.verdict(now: Self.moment(2000)) == .fine)
        }
    }

    @Test(
        "Clocks that step together agree again with the next sample", arguments: [-3_600_000, -30_000, -6_000, 30_000])
    func commonStep(step: Int64) {
        var watch = Self.watch([0, 10])
        var stepped = Self.moment(10_000)
        stepped.unix += step
        let steps = [Self.moment(0), Self.moment(9_000), stepped, stepped].map { watch.noticeStep(now: $0) }
        #expect(steps == [false, false, true, false])
        #expect((watch.verdict(now: stepped) == .fine) == (step < 0))
        for peer in ["p0", "p1"] { watch.recordSample(from: peer, sentUnix: stepped.unix - 3, now: stepped) }
        #expect(watch.verdict(now: stepped) == .fine)
    }

    @Test("The fence is lifted when a peer that was ahead is corrected")
    func correctedPeer() {
        var watch = Self.watch([30_000])
        #expect(watch.verdict(now: Self.moment(0)) == .fence(WriteFence(offsetMilliseconds: 30_000)))
        watch.recordSample(from: "p0", sentUnix: Self.moment(1_000).unix, now: Self.moment(1_000))
        #expect(watch.verdict(now: Self.moment(1_000)) == .fine)
    }

    @Test("A send timestamp is converted using the sender's known offset")
    func ownTime() {
        for offset in [-3_600_000, 90_000] as [Int64] {
            let watch = Self.watch([offset])
            let sent = Self.moment(500).unix + offset
            let known = watch.ownTime(of: sent, from: "p0", now: Self.moment(700))
            #expect(known == max(sent, Self.moment(500).unix))
            #expect(watch.ownTime(of: sent, from: "q", now: Self.moment(700)) == sent)
        }
    }

    @Test("Transit delay does not count as clock skew")
    func delay() {
        var watch = ClockSkewMonitor(allowsSkew: false)
        for delay in [9000, 40, 7000] as [Int64] {
            watch.recordSample(from: "p", sentUnix: Self.moment(0).unix - delay, now: Self.moment(0))
        }
        #expect(watch.offset(now: Self.moment(0)) == -40)
    }

    @Test("Digests that waited during a pause do not fence the node", arguments: [1, 4])
    func backlog(peers: Int) {
        var watch = ClockSkewMonitor(allowsSkew: false)
        for resumed in [70_000, 200_000] as [Int64] {
            for number in 0..<Int64(20) {
                let sent = Self.moment(resumed - 65_000 + number * 250).unix
                watch.recordSample(
                    from: "p\(number % Int64(peers))", sentUnix: sent, now: Self.moment(resumed + number))
            }
            #expect(watch.verdict(now: Self.moment(resumed + 5_000)) == .fine)
            let fresh = Self.moment(resumed + 6_000)
            watch.recordSample(from: "p0", sentUnix: fresh.unix, now: fresh)
            #expect(watch.verdict(now: fresh) == .fine)
        }
    }

    @Test("A node that starts ahead is fenced by a later digest from any peer")
    func startsAhead() {
        var watch = ClockSkewMonitor(allowsSkew: false)
        for (peer, time) in [("p0", 0), ("p1", 1_000)] as [(String, Int64)] {
            watch.recordSample(from: peer, sentUnix: Self.moment(time).unix - 90_000, now: Self.moment(time))
        }
        #expect(watch.verdict(now: Self.moment(1_000)) == .fence(WriteFence(offsetMilliseconds: -90_000)))
        let sent = Self.moment(1_000).unix
        #expect(watch.ownTime(of: sent - 90_000, from: "p0", now: Self.moment(1_000)) == sent)
    }

    @Test("A fenced node rejects writes but still renews, expires, merges and reads")
    func fence() throws {
        let clock = VirtualClock()
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        let registry = Registry(layout: layout, node: "a", origin: 7, clock: clock.registryClock)
        let key = layout.primaryKey(service: "s", id: "i")
        let instance = InstanceAttributes(service: "s", id: "i", endpointType: "tcp", endpoint: "e")
        func put(_ host: UInt32) -> Intent {
            .put(
                namespace: .default, key: key,
                value: .registration(Registration(host: .ipv4(host), instance: instance)),
                lease: .own(milliseconds: 1000))
        }
        try registry.apply([put(1)])
        registry.setFence(WriteFence(offsetMilliseconds: -90_000))
        let expected = RegistryError.unavailable(
            reason: "this node's clock is 90 s ahead of the cluster's; writes are refused until it is corrected",
            retryAfterSeconds: 5)
        #expect(throws: expected) { try registry.apply([put(2)]) }
        #expect(throws: expected) { try registry.apply([.delete(namespace: .default, key: key)]) }
        #expect(throws: expected) { try registry.transact([.intent(put(2))]) }
        #expect(throws: expected) { try registry.grantLease(id: nil, milliseconds: 1000) }
        try registry.renew(namespace: .default, id: "i")
        // An identical put, which is how SkyDNS clients send heartbeats.
        try registry.apply([put(1)])
        try registry.apply([.renew(namespace: .default, key: key)])
        _ = try registry.transact([.range(namespace: .default, lower: [], upper: nil, limit: 1)])
        let foreign = RemoteOperation(
            namespace: .default, key: [1], version: Version(hlc: 1, kind: .write, origin: 1, sequence: 1),
            value: .bytes([1]),
            lease: RemoteOperation.RemoteLease(
                id: LeaseID(5), milliseconds: 1000, isShared: false, isSuspended: false, ownerNode: "b"))
        #expect(registry.merge([foreign]).changes.count == 1)
        #expect(throws: expected) { try registry.keepAlive(LeaseID(5)) }
        clock.advance(milliseconds: 1001)
        #expect(registry.expireDue()?.changes.map(\.kind) == [.expiry])
        registry.setFence(nil)
        try registry.apply([put(2)])
    }
}
