import RegdnsTestKit
import Testing

@testable import RegistryStore

extension SyncPair {
    /// Syncs in both directions until the nodes agree.
    func converge(sourceLocation: SourceLocation = #_sourceLocation) throws {
        for _ in 0..<2 {
            try Self.sync(a.registry, to: b.registry)
            try Self.sync(b.registry, to: a.registry)
        }
        #expect(a.registry.summary() == b.registry.summary(), sourceLocation: sourceLocation)
        #expect(a.inconsistency == nil && b.inconsistency == nil, sourceLocation: sourceLocation)
    }

    /// Makes whatever happens next later than everything before.
    func tick() { clock.advance(milliseconds: 10) }
}

/// Writes that equal the local value, in a cluster.
struct EqualWriteTests {
    private static let lease = LeaseRequest.own(milliseconds: 30_000)

    @Test(
        "An equal write beats an earlier delete or change on another node",
        arguments: [LeaseRequest.permanent, .own(milliseconds: 30_000)], [0, 3])
    func laterEqualWriteWins(lease: LeaseRequest, repeats: Int) throws {
        for isDelete in [false, true] { try checkEqualWrite(lease: lease, repeats: repeats, isDelete: isDelete) }
    }

    private func checkEqualWrite(lease: LeaseRequest, repeats: Int, isDelete: Bool) throws {
        let pair = try SyncPair()
        try pair.a.register("s", "i", lease: lease)
        try pair.converge()
        for _ in 0..<repeats {
            pair.tick()
            try pair.b.register("s", "i", lease: lease)
            try pair.converge()
        }
        pair.tick()
        if isDelete {
            try pair.a.delete(pair.a.layout.primaryKey(service: "s", id: "i"))
        } else {
            try pair.a.register("s", "i", status: "OUT_OF_SERVICE", lease: lease)
        }
        pair.tick()
        try pair.b.register("s", "i", lease: lease)
        try pair.converge()
        #expect(pair.a.entry(id: "i")?.instance?.status == "UP")
    }

    @Test("A delete or an expiry beats the equal writes before it", arguments: [false, true])
    func laterRemovalWins(isExpiry: Bool) throws {
        let pair = try SyncPair()
        pair.b.registry.startForwarding()
        try pair.a.register("s", "i", lease: Self.lease)
        for _ in 0..<3 {
            try pair.converge()
            pair.tick()
            try pair.b.register("s", "i", lease: Self.lease)
        }
        if isExpiry {
            pair.clock.advance(milliseconds: 31_000)
            pair.a.registry.expireDue()
        } else {
            pair.tick()
            try pair.a.delete(pair.a.layout.primaryKey(service: "s", id: "i"))
        }
        try pair.converge()
        #expect(pair.b.entry(id: "i") == nil)
        #expect(pair.b.registry.counts().repeatedWrites == 0)
    }

    @Test("Peers adopt an equal write without a revision or an event")
    func silentOnPeers() throws {
        let pair = try SyncPair()
        let key = pair.a.key("k")
        try pair.a.put(key, "v")
        try pair.converge()
        let (revision, before) = (pair.b.registry.revision, try #require(pair.b.entry(key)))
        let observer = RecordingObserver()
        pair.b.registry.addObserver(observer)
        pair.tick()
        #expect(try pair.a.put(key, "v").changes.map(\.contentChanged) == [false])
        try pair.converge()
        let after = try #require(pair.b.entry(key))
        #expect(after.version > before.version)
        #expect(EntryRevisions(after) == EntryRevisions(before))
        #expect(pair.b.registry.revision == revision && observer.batches.count == 1)
    }

    @Test("Periodic re-registration of a leased instance makes at most one operation per node")
    func periodicWritesAreLocal() throws {
        let pair = try SyncPair()
        for node in [pair.a, pair.b] { node.registry.startForwarding() }
        for round in 0..<100 {
            try (round.isMultiple(of: 2) ? pair.a : pair.b).register("s", "i", lease: Self.lease)
            try pair.converge()
            pair.clock.advance(milliseconds: 10_000)
        }
        let context = pair.a.registry.context()
        #expect(context.completeHead(origin: 0xa1) == 1 && context.completeHead(origin: 0xb2) == 1)
    }

    @Test("A source that lists the same instance again makes no operation")
    func sourcesAreSilent() throws {
        let pair = try SyncPair()
        let instance = InstanceAttributes(
            service: "s", id: "i", endpointType: "tcp", endpoint: "10.0.0.1:80",
            origin: SourceOrigin(source: "docker", witnesses: ["a"]).text)
        let value = PutValue.registration(Registration(host: .ipv4(0x0a00_0001), port: 80, instance: instance))
        for value in [value, value, nil] {
            pair.tick()
            try pair.a.registry.apply([.put(namespace: .default, key: [1], value: value, lease: Self.lease)])
        }
        #expect(pair.a.registry.context().completeHead(origin: 0xa1) == 1)
    }

    @Test("Writes of two nodes within one millisecond are ordered by their microseconds")
    func sameMillisecond() {
        var (first, second) = (HybridClock(origin: 2), HybridClock(origin: 1))
        let delete = first.next(.delete, over: nil, now: Moment(monotonic: 0, unix: 1000, microseconds: 100))
        let write = second.next(.write, over: nil, now: Moment(monotonic: 0, unix: 1000, microseconds: 400))
        #expect(delete < write)
    }
}
