import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Expired leases that are preserved instead of removed.
struct PreservedLeaseTests {
    private static func preserved(_ fixture: Fixture, _ id: String) -> Bool {
        fixture.entry(id: id).map { fixture.registry.deadlines.isPreserved($0.deadlineSlot) } ?? false
    }

    /// Returns a store with three expired leases, of which the first and third are preserved.
    private static func fixture() throws -> (Fixture, [LeaseID]) {
        let fixture = try Fixture()
        for index in 0..<3 { try fixture.register("s", "i\(index)", lease: .own(milliseconds: 1000)) }
        fixture.clock.advance(milliseconds: 1100)
        let due = fixture.registry.dueLeases(limit: 10).map(\.id)
        fixture.registry.preserve([due[0], due[2], LeaseID(9)], ownedBy: fixture.registry.node)
        return (fixture, due)
    }

    @Test("A preserved lease is marked in its slot, has no time left, and is reported again every second")
    func marks() throws {
        let (fixture, due) = try Self.fixture()
        let registry = fixture.registry
        #expect(registry.deadlines.preservedCount == 2)
        #expect(registry.ownLeases().counted == 3)
        #expect(registry.ownLeases().preserved == 2)
        #expect((0..<3).map { Self.preserved(fixture, "i\($0)") } == [true, false, true])
        let slot = try #require(fixture.entry(id: "i0")).deadlineSlot
        #expect(registry.deadlines.answerMilliseconds(slot, now: fixture.clock.now) == 5000)
        #expect(registry.lease(due[0])?.remainingMilliseconds == 0)
        for _ in 0..<3 {
            fixture.clock.advance(milliseconds: 1100)
            let again = registry.dueLeases(limit: 10)
            #expect(again.filter(\.isPreserved).map(\.id).sorted() == [due[0], due[2]].sorted())
            #expect(again.count == 3)
        }
        #expect(fixture.inconsistency == nil)
    }

    @Test("A running lease cannot be preserved, nor can one on behalf of the wrong owner")
    func running() throws {
        let fixture = try Fixture()
        try fixture.register("s", "i", lease: .own(milliseconds: 1000))
        let lease = try #require(fixture.entry(id: "i")?.lease)
        fixture.registry.preserve([lease], ownedBy: fixture.registry.node)
        #expect(fixture.registry.deadlines.preservedCount == 0)
        fixture.clock.advance(milliseconds: 2000)
        fixture.registry.preserve([lease], ownedBy: "another")
        #expect(fixture.registry.deadlines.preservedCount == 0)
    }

    enum Way: CaseIterable {
        case heartbeat, equalPut, otherPut, permanentPut, forwarded, pause, expiry, delete
    }

    @Test("Every way of renewing or ending a lease clears the preserved mark", arguments: Way.allCases)
    func ends(way: Way) throws {
        let (fixture, due) = try Self.fixture()
        let registry = fixture.registry
        let unix = fixture.clock.registryClock.now.unix
        switch way {
        case .heartbeat: try registry.renew(namespace: .default, id: "i0")
        case .equalPut: try fixture.register("s", "i0", lease: .own(milliseconds: 1000))
        case .otherPut: try fixture.register("s", "i0", lease: .own(milliseconds: 7000))
        case .permanentPut: try fixture.register("s", "i0", lease: .permanent)
        case .forwarded: #expect(registry.renewForwarded([(id: due[0], age: 10)], sentUnix: unix).isEmpty)
        case .pause: #expect(registry.extendLeases(afterPause: 600))
        case .expiry: #expect(registry.expire([due[0]], ownedBy: registry.node).changes.count == 1)
        case .delete: try registry.apply([.delete(namespace: .default, key: fixture.registryKey("i0"))])
        }
        #expect(!Self.preserved(fixture, "i0"))
        #expect(registry.deadlines.preservedCount == (way == .pause ? 0 : 1))
        #expect(registry.ownLeases().preserved == (way == .pause ? 0 : 1))
        #expect(registry.ownLeases().counted == ([.expiry, .delete, .permanentPut].contains(way) ? 2 : 3))
        // A reused slot starts without the mark.
        try fixture.register("s", "new", lease: .own(milliseconds: 1000))
        #expect(!Self.preserved(fixture, "new"))
        #expect(fixture.inconsistency == nil)
    }

    @Test("A rolled-back batch leaves the lease preserved and due again")
    func rollBack() throws {
        let (fixture, due) = try Self.fixture()
        #expect(throws: RegistryError.self) {
            try fixture.registry.apply([
                .renew(namespace: .default, key: fixture.registryKey("i0")),
                .put(namespace: .default, key: [], value: .bytes([]), lease: .permanent),
            ])
        }
        #expect(Self.preserved(fixture, "i0"))
        #expect(fixture.registry.ownLeases().preserved == 2)
        fixture.clock.advance(milliseconds: 1100)
        #expect(fixture.registry.dueLeases(limit: 10).contains { $0.id == due[0] && $0.isPreserved })
        #expect(fixture.inconsistency == nil)
    }

    @Test("A successor's preserved mark is cleared when the owner returns, writes, or is replaced")
    func successor() throws {
        let pair = try SyncPair()
        for id in ["x", "y", "z"] { try pair.a.register("s", id, lease: .own(milliseconds: 10_001)) }
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        let registry = pair.b.registry
        let leases = ["x", "y", "z"].compactMap { pair.b.entry(id: $0)?.lease }
        func answered(_ id: String) -> Int64? {
            pair.b.entry(id: id).map { registry.deadlines.answerMilliseconds($0.deadlineSlot, now: pair.clock.now) }
        }
        // An odd duration must not be mistaken for the preserved mark.
        #expect(registry.deadlines.preservedCount == 0 && !Self.preserved(pair.b, "x"))
        registry.preserve(leases, ownedBy: "a")
        #expect(registry.deadlines.preservedCount == 3)
        #expect(registry.ownLeases().counted == 0)
        #expect(answered("x") == 5000)
        #expect(registry.describe(leases, ownedBy: "a").map(\.isPreserved) == [true, true, true])
        try registry.adopt(leases[0])
        try pair.a.register("s", "y", lease: .own(milliseconds: 60_000))
        try SyncPair.sync(pair.a.registry, to: registry)
        #expect(["x", "y", "z"].map { Self.preserved(pair.b, $0) } == [false, false, true])
        registry.endPreserving(ownedBy: "c")
        #expect(registry.deadlines.preservedCount == 1)
        registry.endPreserving(ownedBy: "a")
        #expect(registry.deadlines.preservedCount == 0)
        #expect(answered("z") == 5000, "half its duration, as for any lease that another node owns")
        #expect(answered("y") == 30_000)
        #expect(pair.b.inconsistency == nil)
    }
}

extension Fixture {
    fileprivate func registryKey(_ id: String) -> [UInt8] { layout.primaryKey(service: "s", id: id) }
}
