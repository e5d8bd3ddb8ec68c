import RegdnsTestKit
import Synchronization
import Testing

@testable import RegistryStore

/// Long-term behaviour of a cluster node: idle origins are discarded, and long isolation is detected.
struct ClusterLifeTests {
    private static let hour: Int64 = 3_600_000

    /// Advances the clock hour by hour, running the periodic expiry each time.
    private static func pass(_ hours: Int, _ pair: SyncPair) {
        for _ in 0..<hours {
            pair.clock.advance(milliseconds: hour)
            for fixture in [pair.a, pair.b] { fixture.registry.expireDue() }
        }
    }

    @Test("All nodes discard an idle origin a day after the tombstone retention time")
    func idleOrigins() throws {
        let pair = try SyncPair()
        let third = try Fixture(node: "c", origin: 0xc3, clock: pair.clock)
        try third.register("s", "i", lease: .own(milliseconds: 1000))
        let key = third.layout.primaryKey(service: "s", id: "i")
        let write = try #require(third.registry.operation(namespace: .default, key: key))
        try third.delete(key)
        let delete = try #require(third.registry.operation(namespace: .default, key: key))
        pair.a.registry.merge([write, delete])
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        #expect(pair.b.registry.context().completeHead(origin: 0xc3) == 2)
        Self.pass(47, pair)
        #expect(pair.a.registry.context().origins[0xc3] != nil)
        Self.pass(3, pair)
        // The nodes learned of the origin at different times. A late session must not revive it for another 48 h.
        let isKnown = [pair.a, pair.b].map { $0.registry.context().origins[0xc3] != nil }
        if isKnown.contains(true) {
            try SyncPair.sync(pair.a.registry, to: pair.b.registry)
            try SyncPair.sync(pair.b.registry, to: pair.a.registry)
            Self.pass(26, pair)
        }
        for fixture in [pair.a, pair.b] {
            #expect(fixture.registry.context().origins[0xc3] == nil)
            let floors = fixture.registry.state.withLock { $0.core.tombstones.floors }
            #expect(floors[0xc3] == nil)
            #expect(fixture.registry.counts().origins == 0)
        }
    }

    @Test("An idle origin received from a peer retains its idle time")
    func idleAge() throws {
        let pair = try SyncPair()
        let row = SyncOrigin(origin: 9, head: 4, gaps: [], floor: 4, idleMilliseconds: 47 * Self.hour)
        var page = SyncPage(number: 0)
        page.opening = .delta
        page.end = .complete([row])
        var session = pair.a.registry.beginSession()
        try pair.a.registry.receive(page, in: &session)
        #expect(pair.a.registry.context().completeHead(origin: 9) == 4)
        Self.pass(2, pair)
        #expect(pair.a.registry.context().origins[9] == nil)
    }

    @Test("Nodes that sweep at different times and sync all the time still discard an idle origin")
    func idleOriginInBusyCluster() throws {
        let pair = try SyncPair()
        let row = SyncOrigin(origin: 9, head: 4, gaps: [], floor: 4, idleMilliseconds: 47 * Self.hour + Self.hour / 2)
        var page = SyncPage(number: 0)
        page.opening = .delta
        page.end = .complete([row])
        var session = pair.a.registry.beginSession()
        try pair.a.registry.receive(page, in: &session)
        for halfMinute in 0..<120 {
            pair.clock.advance(milliseconds: 30_000)
            let (node, peer) = halfMinute.isMultiple(of: 2) ? (pair.a, pair.b) : (pair.b, pair.a)
            node.registry.forgetOld()
            try SyncPair.sync(peer.registry, to: node.registry)
            if halfMinute == 30 { #expect(pair.b.registry.context().completeHead(origin: 9) == 4) }
        }
        for node in [pair.a, pair.b] {
            #expect(node.registry.counts().origins == 0)
            #expect(node.registry.state.withLock { $0.core.tombstones.floors.isEmpty })
        }
    }

    @Test("An origin with an entry is never discarded")
    func liveOrigin() throws {
        let pair = try SyncPair()
        try pair.a.put(pair.a.key("k"), "v")
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        Self.pass(24 * 5, pair)
        #expect(pair.b.registry.context().completeHead(origin: 0xa1) == 1)
    }

    @Test("A long isolation is reported once and removes nothing")
    func isolation() throws {
        let pair = try SyncPair()
        try pair.a.register("s", "foreign", lease: .own(milliseconds: 1000))
        try pair.a.put(pair.a.key("permanent"), "v")
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        pair.clock.advance(milliseconds: 24 * Self.hour)
        #expect(pair.b.registry.takeIsolation() == nil)
        pair.clock.advance(milliseconds: 1)
        #expect(pair.b.registry.takeIsolation() == 24 * Self.hour + 1)
        #expect(pair.b.registry.takeIsolation() == nil)
        #expect(pair.b.keys().count == 2)
    }

    @Test("A matching summary or digest resets the isolation timer")
    func agreement() throws {
        let pair = try SyncPair()
        try pair.a.put(pair.a.key("permanent"), "v")
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        pair.clock.advance(milliseconds: 25 * Self.hour)
        #expect(pair.b.registry.agrees(with: pair.a.registry.summary()))
        #expect(pair.b.registry.takeIsolation() == nil)
        pair.clock.advance(milliseconds: 25 * Self.hour)
        #expect(pair.b.registry.compare(with: pair.a.registry.digest()) == .covered)
        #expect(pair.b.registry.takeIsolation() == nil)
    }

    @Test("Comparing digests shows which node is behind, and detects divergence")
    func verdicts() throws {
        let pair = try SyncPair()
        #expect(pair.b.registry.compare(with: pair.a.registry.digest()) == .covered)
        try pair.a.put(pair.a.key("a"), "1")
        #expect(pair.b.registry.compare(with: pair.a.registry.digest()) == .lacking)
        #expect(pair.a.registry.compare(with: pair.b.registry.digest()) == .covered)
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        try pair.b.put(pair.b.key("b"), "1")
        #expect(pair.b.registry.compare(with: pair.a.registry.digest()) == .covered)
        #expect(pair.a.registry.compare(with: pair.b.registry.digest()) == .lacking)
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        // Mark an operation as applied without applying it: a bug that only the hashes reveal.
        try pair.a.put(pair.a.key("c"), "1")
        pair.b.registry.state.withLock { $0.core.context.setAll(origin: 0xa1, through: 2) }
        #expect(pair.b.registry.compare(with: pair.a.registry.digest()) == .diverged)
        #expect(pair.a.registry.compare(with: pair.b.registry.digest()) == .diverged)
    }

    @Test("A remote operation with this process's own origin is ignored")
    func forgedOrigin() throws {
        let pair = try SyncPair()
        let forged = RemoteOperation(
            namespace: .default, key: pair.a.key("x"),
            version: Version(hlc: .max, kind: .write, origin: 0xa1, sequence: .max), value: .bytes([1]))
        #expect(pair.a.registry.merge([forged]).changes.isEmpty)
        try pair.a.put(pair.a.key("x"), "1")
        #expect(pair.a.registry.context().completeHead(origin: 0xa1) == 1)
    }
}
