import DNSWire
import RegdnsTestKit
import Testing

@testable import RegistryStore

/// The registry as a mirror of an external store.
struct MirrorTests {
    private let clock = VirtualClock()
    private let layout: KeyLayout

    init() throws { layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")) }

    private func make(_ limits: RegistryLimits = .init()) -> Registry {
        Registry(
            layout: layout, node: "n", origin: 1, limits: limits, clock: clock.registryClock, isMirror: true)
    }

    private func key(_ path: String) -> [UInt8] { Array("/skydns/local/skydns/\(path)".utf8) }

    private func put(_ path: String, _ value: String, at revision: Int64, lease: Int64 = 0, version: Int64 = 1)
        -> MirrorChange
    {
        .put(
            MirroredValue(
                key: key(path), value: Array(value.utf8), lease: lease == 0 ? nil : LeaseID(lease),
                createRevision: revision &- version &+ 1, modRevision: revision, putCount: version))
    }

    private func bound(_ registry: Registry, _ path: String) -> Int64? {
        registry.entry(namespace: .default, key: key(path)).map {
            registry.deadlines.answerMilliseconds($0.deadlineSlot, now: clock.now)
        }
    }

    @Test("Entries and batches carry the external store's revisions")
    func numbers() throws {
        let registry = make()
        registry.mirror([put("a", #"{"host":"10.0.0.1"}"#, at: 40, version: 3)], revision: 41, restarts: true)
        let entry = try #require(registry.entry(namespace: .default, key: key("a")))
        #expect((entry.createRevision, entry.modRevision, entry.putCount) == (38, 40, 3))
        #expect(registry.revision == 41)
        registry.mirror([.delete(key: key("a")), .delete(key: key("none"))], revision: 50)
        #expect(registry.revision == 50)
        #expect(try registry.changes(after: 41).map(\.revision) == [50])
        #expect(throws: RegistryError.compacted(oldest: 42)) { _ = try registry.changes(after: 40) }
        // A repair at the same revision gets a revision of its own.
        let repair = registry.mirror([put("b", "x", at: 45)], revision: 50)
        #expect(repair.receipt.revision == 51)
        #expect(registry.inconsistency == nil)
    }

    @Test(
        "Absurd revisions from the external store do not break the mirror", arguments: [Int64.max, .max - 1, .min, -1])
    func absurdRevisions(revision: Int64) throws {
        let registry = make()
        registry.mirror([put("a", "1", at: 1)], revision: 1, restarts: true)
        registry.mirror([put("b", "1", at: revision)], revision: revision)
        registry.mirror([put("b", "2", at: revision)], revision: revision)
        registry.mirror([put("c", "1", at: 5)], revision: 5)
        let plan = try registry.plan([
            .put(namespace: .default, key: key("d"), value: .bytes([1]), lease: .permanent)
        ])
        #expect(plan.count == 1)
        registry.mirror([put("a", "1", at: revision)], revision: revision, restarts: true)
        registry.mirror([.delete(key: key("a"))], revision: revision)
        #expect(throws: RegistryError.self) { _ = try registry.changes(after: .min) }
        _ = try? registry.changes(after: registry.revision)
        try? registry.compact(through: registry.revision)
        #expect(registry.entry(namespace: .default, key: key("a")) == nil)
        #expect(registry.inconsistency == nil)
        // The next relist from a healthy store restores sane revisions.
        registry.mirror([put("a", "1", at: 7)], revision: 7, restarts: true)
        #expect(registry.revision == 7)
    }

    @Test("A history restart can lower the revision, and resumes all waiters")
    func restart() async throws {
        let registry = make()
        registry.mirror([put("a", "1", at: 90)], revision: 100, restarts: true)
        let waiter = Task { try await registry.waitForChange(after: 200) }
        while registry.counts().waiters == 0 { await Task.yield() }
        let observer = RecordingObserver()
        registry.addObserver(observer)
        registry.mirror([.delete(key: key("a")), put("b", "2", at: 4)], revision: 5, restarts: true)
        #expect(try await waiter.value == 5)
        #expect(registry.revision == 5)
        #expect(observer.batches.last?.revision == 5)
        #expect(throws: RegistryError.futureRevision(current: 5)) { _ = try registry.changes(after: 100) }
        #expect(throws: RegistryError.compacted(oldest: 6)) { _ = try registry.changes(after: 4) }
        #expect(try registry.changes(after: 5).isEmpty)
        registry.mirror([], revision: 7)
        #expect(registry.revision == 7)
        #expect(registry.inconsistency == nil)
    }

    @Test("A registration's lease has the length in its ID at once, and another client's does not")
    func ownLeaseLength() throws {
        let registry = make()
        let registration = Registration(
            host: ServiceHost(text: "10.0.0.1"), port: 80,
            instance: InstanceAttributes(service: "web", id: "a", endpointType: "tcp", endpoint: "10.0.0.1:80"))
        let values = [("web/a", SkyDNSMessage.encode(registration)), ("web/b", Array(#"{"host":"10.0.0.2"}"#.utf8))]
        for (number, (path, bytes)) in zip(Int64(1)..., values) {
            var value = MirroredValue(
                key: key(path), value: bytes, lease: LeaseID(number), createRevision: number, modRevision: number,
                putCount: 1)
            value.ownLeaseMilliseconds = 30_000
            registry.mirror([.put(value)], revision: number)
        }
        #expect([bound(registry, "web/a"), bound(registry, "web/b")] == [15_000, 1_000])
        #expect(registry.lease(LeaseID(1))?.lengthMilliseconds == 30_000)
        #expect(registry.knownDeadline(of: LeaseID(1)) == 0)
    }

    @Test("A registration's lease has its length even if an alias was listed first")
    func ownLeaseLengthAfterAlias() {
        let registry = make()
        let registration = Registration(
            host: ServiceHost(text: "10.0.0.1"), port: 80,
            instance: InstanceAttributes(service: "web", id: "z", endpointType: "tcp", endpoint: "10.0.0.1:80"))
        let changes: [MirrorChange] = ["web/blue/z", "web/z"].map { path in
            var value = MirroredValue(
                key: key(path), value: SkyDNSMessage.encode(registration), lease: LeaseID(1), createRevision: 1,
                modRevision: 1, putCount: 1)
            value.ownLeaseMilliseconds = 30_000
            return .put(value)
        }
        registry.mirror(changes, revision: 1, restarts: true)
        #expect(bound(registry, "web/z") == 15_000)
        #expect(registry.knownDeadline(of: LeaseID(1)) == 0)
    }

    @Test("Mirrored leases limit TTLs, never expire locally and are released with their last key")
    func leases() throws {
        let registry = make()
        let first = registry.mirror(
            [put("a", "x", at: 2, lease: 9), put("b", "x", at: 3, lease: 9)], revision: 3, restarts: true)
        #expect(first.newLeases == [LeaseID(9)])
        #expect(bound(registry, "a") == 1_000, "the lease's duration is unknown")
        #expect(registry.lease(LeaseID(9)) == nil)
        #expect(registry.setMirroredLease(LeaseID(9), lengthMilliseconds: 20_000, remainingMilliseconds: 8_000))
        #expect(bound(registry, "a") == 8_000)
        #expect(registry.lease(LeaseID(9))?.remainingMilliseconds == 8_000)
        clock.advance(milliseconds: 9_000)
        #expect(registry.expireDue() == nil)
        #expect(registry.counts().entries == 2)
        #expect(bound(registry, "a") == 10_000, "a lease renewed remotely counts as half its duration")
        #expect(registry.setMirroredLease(LeaseID(9), lengthMilliseconds: 20_000, remainingMilliseconds: 20_000))
        #expect(bound(registry, "b") == 20_000)
        registry.mirror([.delete(key: key("a"))], revision: 4)
        #expect(registry.hasLease(LeaseID(9)))
        let moved = registry.mirror([put("b", "x", at: 5, lease: 10, version: 2)], revision: 5)
        #expect(moved.newLeases == [LeaseID(10)])
        #expect(!registry.hasLease(LeaseID(9)))
        #expect(!registry.setMirroredLease(LeaseID(9), lengthMilliseconds: 1, remainingMilliseconds: 1))
        #expect(bound(registry, "b") == 1_000, "the new lease's duration is unknown")
        registry.mirror([put("b", "x", at: 6, version: 3)], revision: 6)
        #expect(registry.counts().leases == 0)
        #expect(registry.inconsistency == nil)
    }

    @Test(
        "A lease that loses all its keys has expired, unless there is evidence against that",
        arguments: [
            (at: Int64(9_000), keys: ["a", "b"], cause: RemovalCause.unknown, isExpiry: false),
            (10_000, ["a", "b"], .unknown, true), (600_000, ["a", "b"], .unknown, true),
            (10_000, ["a"], .unknown, false), (10_000, ["a", "b"], .deleted, false),
            (10_000, ["a", "b"], .missed, false),
        ])
    func expiries(at time: Int64, keys: [String], cause: RemovalCause, isExpiry: Bool) throws {
        let registry = make()
        registry.mirror(
            [put("a", "x", at: 2, lease: 9), put("b", "y", at: 3, lease: 9), put("c", "z", at: 4)],
            revision: 4, restarts: true)
        registry.setMirroredLease(LeaseID(9), lengthMilliseconds: 20_000, remainingMilliseconds: 10_000)
        clock.advance(milliseconds: time)
        _ = registry.expireDue()
        let removals: [MirrorChange] = (keys + ["c"]).map { .delete(key: key($0), cause: cause) }
        let taken = registry.mirror(removals, revision: 5).receipt.changes
        #expect(taken.map(\.kind) == keys.map { _ in isExpiry ? .expiry : .delete } + [.delete])
        if isExpiry {
            let slot = try #require(taken.first?.previous?.deadlineSlot)
            #expect(registry.deadlines.deadline(slot) == clock.now)
        }
        #expect(registry.inconsistency == nil)
    }

    @Test("A lease that moves to another key, or whose key this node deletes, has not expired")
    func otherEvidence() throws {
        let registry = make()
        registry.mirror((1...3).map { put("k\($0)", "x", at: $0, lease: $0) }, revision: 3)
        _ = try registry.plan([.delete(namespace: .default, key: key("k2"))])
        let changes = (1...3).map { MirrorChange.delete(key: key("k\($0)")) } + [put("new", "x", at: 4, lease: 1)]
        #expect(
            registry.mirror(changes, revision: 4).receipt.changes.map(\.kind) == [.delete, .delete, .expiry, .write])
    }

    @Test("A change belongs to a request only while that waits for it")
    func expectedWrites() throws {
        let registry = make()
        let changes = registry.mirror([put("a", "x", at: 1), put("b", "x", at: 2)], revision: 2).receipt.changes
        let (entries, author) = (changes.compactMap(\.current), WriteAuthor(api: "http", client: nil))
        var expected = ExpectedWrites(maxCount: 1)
        for entry in entries { expected.add(.delete(entry), by: author, now: 0) }
        #expect(expected.droppedCount == 1)
        var late = expected
        let found = [false, true, true].map { expected.take(for: entries[0], isRemoval: $0, now: 0) != nil }
        #expect(found == [false, true, false])
        author.finish()
        #expect(late.take(for: entries[0], isRemoval: true, now: 0) == nil)
    }

    @Test("Changes to two namespaces form one batch in the given order")
    func namespaces() throws {
        let registry = make()
        let observer = RecordingObserver()
        registry.addObserver(observer)
        let other = Namespace("other")
        registry.mirror(
            spaces: [.init(.default, [put("a", "1", at: 3)]), .init(other, [put("a", "2", at: 3)])], revision: 3)
        #expect(registry.counts().entries == 2)
        registry.mirror(
            spaces: [.init(other, [.delete(key: key("a"))]), .init(.default, [put("a", "3", at: 4)])], revision: 4)
        let last = try #require(observer.batches.last)
        #expect(last.revision == 4 && last.changes.map(\.namespace) == [other, .default])
        #expect(registry.entry(namespace: other, key: key("a")) == nil)
        #expect(registry.inconsistency == nil)
    }

    @Test("A mirrored HTTP registration is stored as it would be in the built-in store")
    func registrations() throws {
        let registration = Registration(
            host: ServiceHost(text: "10.0.0.1"), port: 80,
            instance: InstanceAttributes(
                service: "web", id: "i-1", tags: ["t"], endpointType: "tcp", endpoint: "10.0.0.1:80"))
        let value = String(decoding: SkyDNSMessage.encode(registration), as: UTF8.self)
        let registry = make()
        registry.mirror(
            [put("web/i-1", value, at: 2), put("else/i-2", value, at: 3), put("plain/x", #"{"host":"a.b"}"#, at: 4)],
            revision: 5, restarts: true)
        let own = try #require(registry.entry(namespace: .default, key: key("web/i-1")))
        #expect(own.storedValue == nil)
        #expect(registry.value(of: own) == Array(value.utf8))
        // The key that was put last gets the ID, regardless of arrival order.
        #expect(registry.entry(namespace: .default, id: "i-1")?.key == key("else/i-2"))
        let other = make()
        other.mirror(
            [put("else/i-2", value, at: 3), put("web/i-1", value, at: 2)], revision: 5, restarts: true)
        #expect(other.entry(namespace: .default, id: "i-1")?.key == key("else/i-2"))
        #expect(registry.inconsistency == nil)
        #expect(other.inconsistency == nil)
    }

    @Test("A put over a limit is counted, and neither its new nor its old value is served")
    func noRoom() throws {
        var limits = RegistryLimits()
        limits.maxEntries = 2
        limits.maxValueBytes = 4
        let registry = make(limits)
        let many = registry.mirror(
            [put("a", "x", at: 2, lease: 1), put("b", "x", at: 3, lease: 2), put("c", "x", at: 4, lease: 3)],
            revision: 4, restarts: true)
        #expect(many.refused == 1)
        #expect(many.newLeases == [LeaseID(1), LeaseID(2)])
        let long = registry.mirror([put("a", "too long", at: 5, version: 2)], revision: 5)
        #expect(long.refused == 1)
        #expect(registry.entry(namespace: .default, key: key("a")) == nil)
        #expect(registry.counts().leases == 1)
        #expect(registry.inconsistency == nil)
    }

    @Test("A mirror rejects direct writes, and planning changes nothing")
    func plans() throws {
        let registry = make()
        registry.mirror(
            [put("a", "x", at: 2, lease: 9), put("b", #"{"host":"10.0.0.1"}"#, at: 3)], revision: 3, restarts: true)
        registry.setMirroredLease(LeaseID(9), lengthMilliseconds: 5000, remainingMilliseconds: 5000)
        let intents: [Intent] = [
            .put(namespace: .default, key: key("a"), value: .bytes([1]), lease: .own(milliseconds: 1000)),
            .put(namespace: .default, key: key("new"), value: .bytes([2]), lease: .shared(LeaseID(77))),
            .put(namespace: .default, key: key("a"), value: nil, lease: .keep),
            .renew(namespace: .default, key: key("a")),
            .delete(namespace: .default, key: key("b"), preconditions: [.exists]),
            .deleteRange(namespace: .default, lower: [], upper: nil),
        ]
        let before = registry.contents()
        let plan = try registry.plan(intents)
        #expect(plan.count == 6)
        #expect(registry.contents() == before)
        #expect(bound(registry, "a") == 5000)
        #expect(registry.inconsistency == nil)
        #expect(throws: RegistryError.self) { try registry.apply(intents) }
        #expect(throws: RegistryError.self) { _ = try registry.grantLease(id: nil, milliseconds: 1000) }
        #expect(throws: RegistryError.self) {
            _ = try registry.plan([.delete(namespace: .default, key: key("a"), preconditions: [.absent])])
        }
        #expect(registry.inconsistency == nil)
    }

    @Test(
        "Random batches, plans and clock advances leave the mirror consistent", arguments: 0..<10 * SeededRandom.effort)
    func soak(round: Int) {
        var random = SeededRandom(seed: UInt64(round))
        var limits = RegistryLimits()
        limits.maxEntries = 30
        limits.maxLeases = 12
        limits.feedEvents = 20
        let registry = make(limits)
        var revision: Int64 = 1
        for step in 0..<400 {
            revision += Int64(1 + random.below(3))
            let changes = (0..<random.below(5)).map { _ -> MirrorChange in
                let path = "s\(random.below(4))/\(random.below(12))"
                if random.oneIn(3) { return .delete(key: key(path)) }
                let value = [#"{"host":"10.0.0.1"}"#, #"{"host":"h","service":"s","id":"i"}"#, "opaque"][
                    random.below(3)]
                return put(path, value, at: revision, lease: Int64(random.below(14)))
            }
            let isRestart = random.oneIn(20)
            if isRestart { revision = Int64(1 + random.below(50)) }
            registry.mirror(changes, revision: revision, restarts: isRestart)
            if random.oneIn(2) {
                registry.setMirroredLease(
                    LeaseID(Int64(1 + random.below(14))), lengthMilliseconds: Int64(random.below(5000)),
                    remainingMilliseconds: Int64(random.below(6000)) - 500)
            }
            if random.oneIn(3) {
                let path = "s\(random.below(4))/\(random.below(12))"
                _ = try? registry.plan([
                    .put(namespace: .default, key: key(path), value: .bytes([1]), lease: .own(milliseconds: 10)),
                    .renew(namespace: .default, key: key(path)),
                    .deleteRange(namespace: .default, lower: key("s1"), upper: key("s3")),
                ])
            }
            clock.advance(milliseconds: Int64(random.below(900)))
            #expect(registry.expireDue() == nil)
            if let problem = registry.inconsistency {
                Issue.record("seed \(round), step \(step): \(problem)")
                return
            }
        }
    }
}
