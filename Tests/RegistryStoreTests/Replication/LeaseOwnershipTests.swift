import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Lease ownership, as far as the store decides it.
struct LeaseOwnershipTests {
    /// Returns two nodes, where `a` owns a registration that has been synced to `b`, and `b` forwards heartbeats.
    private static func pair(forwards: Bool = true, maxHeartbeats: Int = 10) throws -> (SyncPair, LeaseID) {
        let pair = try SyncPair()
        if forwards { pair.b.registry.startForwarding(maxHeartbeats: maxHeartbeats) }
        try pair.a.register("s", "i", lease: .own(milliseconds: 10_000))
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        return (pair, try #require(pair.a.entry(id: "i")?.lease))
    }

    @Test("Heartbeats from every API are queued for forwarding, one per lease, and publish nothing")
    func forwarding() throws {
        let (pair, lease) = try Self.pair()
        let revision = pair.b.registry.revision
        let key = pair.b.layout.primaryKey(service: "s", id: "i")
        try pair.b.registry.renew(namespace: .default, id: "i")
        pair.clock.advance(milliseconds: 5)
        try pair.b.registry.apply([.renew(namespace: .default, key: key)])
        #expect(try pair.b.registry.keepAlive(lease).ownerNode == "a")
        #expect(pair.b.registry.revision == revision)
        #expect(
            pair.b.registry.takeHeartbeats() == [ForwardedHeartbeat(id: lease, ownerNode: "a", at: pair.clock.now)])
        #expect(pair.b.registry.takeHeartbeats().isEmpty)
    }

    @Test("After a pause of over half the lease, a node accepts no heartbeat until it has synced")
    func heartbeatsAfterPause() throws {
        let (pair, lease) = try Self.pair()
        try pair.a.register("s", "i", lease: .own(milliseconds: 10_000))
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        for node in [pair.a, pair.b] { node.registry.setHasPeers(true) }
        let (owner, key) = (pair.a.registry, pair.a.layout.primaryKey(service: "s", id: "i"))
        let heartbeats: [() throws -> Void] =
            [owner, pair.b.registry].flatMap { registry -> [() throws -> Void] in
                [
                    { try registry.renew(namespace: .default, id: "i") }, { _ = try registry.keepAlive(lease) },
                    { try registry.apply([.renew(namespace: .default, key: key)]) },
                ]
            } + [{ try pair.a.register("s", "i", lease: .own(milliseconds: 10_000)) }]
        func expect(isAccepted: Bool) throws {
            #expect(heartbeats.map { (try? $0()) != nil } == heartbeats.map { _ in isAccepted })
            #expect(try owner.tryRenew(namespace: .default, id: "i") == isAccepted)
            let sent = pair.clock.registryClock.unixMilliseconds()
            #expect(owner.renewForwarded([(lease, 0)], sentUnix: sent).isEmpty == isAccepted)
        }
        func markCurrent(unsyncedPause: Int64 = 0) {
            for registry in [owner, pair.b.registry] {
                registry.markCurrent(at: pair.clock.now, unsyncedPause: unsyncedPause)
            }
        }
        markCurrent()
        pair.clock.advance(milliseconds: 5_000)
        try expect(isAccepted: true)
        pair.clock.advance(milliseconds: 1)
        try expect(isAccepted: false)
        markCurrent(unsyncedPause: 5_001)
        try expect(isAccepted: false)
        markCurrent()
        try expect(isAccepted: true)
        // The time that the node waits for its peers is not part of the pause.
        markCurrent(unsyncedPause: 4_000)
        pair.clock.advance(milliseconds: 2_000)
        try expect(isAccepted: true)
    }

    @Test("A node without peers accepts heartbeats after a pause")
    func heartbeatsAfterPauseAlone() throws {
        let (pair, _) = try Self.pair()
        pair.a.registry.markCurrent(at: pair.clock.now)
        pair.clock.advance(milliseconds: 60_000)
        #expect(try pair.a.registry.tryRenew(namespace: .default, id: "i"))
    }

    @Test("An equal put is forwarded as a heartbeat, and a changing put takes ownership of the lease")
    func repeatedPut() throws {
        let (pair, lease) = try Self.pair()
        // Only the first repeat gets a new version.
        try pair.b.register("s", "i", lease: .own(milliseconds: 10_000))
        let version = try #require(pair.b.entry(id: "i")?.version)
        try pair.b.register("s", "i", lease: .own(milliseconds: 10_000))
        #expect(pair.b.entry(id: "i")?.version == version)
        #expect(pair.b.registry.lease(lease)?.ownerNode == "a")
        #expect(pair.b.registry.takeHeartbeats().map(\.id) == [lease])
        try pair.b.register("s", "i", endpoint: "10.0.0.2:80", lease: .own(milliseconds: 10_000))
        #expect(pair.b.registry.lease(lease)?.ownerNode == "b")
        #expect(pair.b.registry.takeHeartbeats().isEmpty)
        #expect(pair.b.inconsistency == nil)
    }

    @Test("Another node's granted lease is released with its last key", arguments: [true, false])
    func foreignGranted(isExpiry: Bool) throws {
        let pair = try SyncPair()
        pair.b.registry.startForwarding()
        let lease = try pair.a.registry.grantLease(id: nil, milliseconds: 10_000).id
        let keys: [[UInt8]] = [[1], [2]]
        try pair.a.registry.apply(
            keys.map { .put(namespace: .default, key: $0, value: .bytes([1]), lease: .shared(lease)) })
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        #expect(try pair.b.registry.keepAlive(lease).ownerNode == "a")
        try pair.a.registry.apply([.delete(namespace: .default, key: [1])])
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        #expect(pair.b.registry.lease(lease) != nil)
        if isExpiry {
            pair.clock.advance(milliseconds: 10_001)
            pair.a.registry.expireDue()
        } else {
            try pair.a.registry.apply([.delete(namespace: .default, key: [2])])
        }
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        #expect(throws: RegistryError.unknownLease(lease)) { try pair.b.registry.keepAlive(lease) }
        #expect(pair.b.registry.counts().leases == 0)
        #expect(pair.b.inconsistency == nil)
    }

    @Test("A node takes ownership of a lease when its heartbeat queue is full")
    func noRoom() throws {
        let (pair, lease) = try Self.pair(maxHeartbeats: 0)
        try pair.b.registry.renew(namespace: .default, id: "i")
        #expect(pair.b.registry.lease(lease)?.ownerNode == "b")
    }

    @Test(
        "Peers know a granted lease only while they have one of its keys, however the keys are removed",
        arguments: ["revoked", "deleted at home", "deleted elsewhere", "run out", "moved to another lease"])
    func grantedElsewhere(how: String) throws {
        let pair = try SyncPair()
        let (a, b) = (pair.a, pair.b)
        let lease = try a.registry.grantLease(id: LeaseID(77), milliseconds: 10_000).id
        let keys = (0..<3).map { a.key("k\($0)") }
        for key in keys { try a.put(key, "1", lease: .shared(lease)) }
        try SyncPair.sync(a.registry, to: b.registry)
        #expect(b.registry.lease(lease)?.ownerNode == "a")
        // The lease remains while some keys are left.
        try a.delete(keys[0])
        try SyncPair.sync(a.registry, to: b.registry)
        #expect(b.registry.keys(of: lease).count == 2)
        switch how {
        case "revoked": try a.registry.revokeLease(lease)
        case "deleted at home": for key in keys { try a.delete(key) }
        case "deleted elsewhere": for key in keys { try b.delete(key) }
        case "run out":
            pair.clock.advance(milliseconds: 10_000)
            _ = a.registry.expireDue()
        default: for key in keys.dropFirst() { try a.put(key, "1", lease: .permanent) }
        }
        try SyncPair.sync(a.registry, to: b.registry)
        #expect(b.registry.lease(lease) == nil)
        #expect(b.registry.leases(includingOwn: true).isEmpty && b.registry.counts().leases == 0)
        #expect(throws: RegistryError.unknownLease(lease)) { try b.registry.keepAlive(lease) }
        // The ID is now free on `b`, and the owner has the lease until it ends.
        #expect(try b.registry.grantLease(id: lease, milliseconds: 5000).ownerNode == "b")
        #expect((a.registry.lease(lease) != nil) == !["revoked", "run out"].contains(how))
        #expect(a.inconsistency == nil && b.inconsistency == nil)
    }

    @Test("A granted lease survives losing its last key and gaining another in one batch")
    func goneAndBack() throws {
        let pair = try SyncPair()
        let lease = try pair.a.registry.grantLease(id: LeaseID(77), milliseconds: 10_000).id
        try pair.a.put(pair.a.key("k0"), "1", lease: .shared(lease))
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        try pair.a.delete(pair.a.key("k0"))
        try pair.a.put(pair.a.key("k1"), "1", lease: .shared(lease))
        let operations = ["k0", "k1"].compactMap {
            pair.a.registry.operation(namespace: .default, key: pair.a.key($0))
        }
        pair.b.registry.merge(operations)
        #expect(pair.b.registry.keys(of: lease).map(\.key) == [pair.a.key("k1")])
        #expect(pair.b.inconsistency == nil)
    }

    @Test("A heartbeat still counts after its node learns of an earlier takeover", arguments: [true, false])
    func heartbeatBeforeNewsOfTakeover(isRenewed: Bool) throws {
        let (pair, lease) = try Self.pair()
        pair.clock.advance(milliseconds: 1000)
        try pair.b.registry.adopt(lease)
        pair.clock.advance(milliseconds: 7000)
        if isRenewed { _ = try pair.a.registry.keepAlive(lease) }
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        #expect(pair.a.registry.lease(lease)?.ownerNode == "b")
        pair.clock.advance(milliseconds: 3000)
        pair.b.registry.expireDue()
        try #require(pair.b.entry(id: "i") == nil)
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        #expect(pair.a.registry.lease(lease)?.remainingMilliseconds == (isRenewed ? 7000 : nil))
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        #expect([pair.a, pair.b].allSatisfy { ($0.entry(id: "i") != nil) == isRenewed && $0.inconsistency == nil })
    }

    @Test("A successor does not expire a lease within one duration of a heartbeat that it acknowledged")
    func heartbeatBeforeSuccessorExpires() throws {
        let (pair, lease) = try Self.pair()
        _ = try pair.b.registry.keepAlive(lease)
        pair.clock.advance(milliseconds: 9999)
        #expect(pair.b.registry.expire([lease], ownedBy: "a").changes.isEmpty)
        pair.clock.advance(milliseconds: 1)
        #expect(pair.b.registry.expire([lease], ownedBy: "a").changes.count == 1)
    }

    @Test("A rejected batch forwards no heartbeat")
    func rolledBack() throws {
        let (pair, _) = try Self.pair()
        let key = pair.b.layout.primaryKey(service: "s", id: "i")
        #expect(throws: RegistryError.self) {
            try pair.b.registry.apply([
                .renew(namespace: .default, key: key), .renew(namespace: .default, key: [1]),
            ])
        }
        #expect(pair.b.registry.takeHeartbeats().isEmpty)
    }

    @Test("A forwarded heartbeat counts from its receipt, never shortens a lease, and is rejected if too old")
    func forwarded() throws {
        let (pair, lease) = try Self.pair()
        let registry = pair.a.registry
        let unix = { pair.clock.registryClock.now.unix }
        pair.clock.advance(milliseconds: 6000)
        #expect(registry.renewForwarded([(id: lease, age: 1000)], sentUnix: unix()).isEmpty)
        #expect(registry.lease(lease)?.remainingMilliseconds == 9000)
        #expect(registry.renewForwarded([(id: lease, age: 5000)], sentUnix: unix()).isEmpty)
        #expect(registry.lease(lease)?.remainingMilliseconds == 9000)
        #expect(registry.renewForwarded([(id: lease, age: .min)], sentUnix: unix() - 20_000).isEmpty)
        #expect(registry.lease(lease)?.remainingMilliseconds == 10_000)
        pair.clock.advance(milliseconds: 1)
        #expect(registry.renewForwarded([(id: lease, age: 0)], sentUnix: unix() - 20_001) == [lease])
        #expect(registry.renewForwarded([(id: LeaseID(3), age: 0)], sentUnix: unix()) == [LeaseID(3)])
        #expect(pair.b.registry.renewForwarded([(id: lease, age: 0)], sentUnix: unix()) == [lease])
    }

    @Test("A successor expires the failed owner's leases by version, but not those that changed owner")
    func successor() throws {
        let (pair, lease) = try Self.pair()
        #expect(pair.b.registry.ownerNodes() == ["a"])
        #expect(pair.b.registry.leases(ownedBy: "a").map(\.id) == [lease])
        let due = pair.b.registry.describe([lease, LeaseID(9)], ownedBy: "a")
        #expect(due == [DueLease(id: lease, namespace: .default, service: "s", serviceCount: 1)])
        #expect(pair.b.registry.expire([lease], ownedBy: "c").changes.isEmpty)
        let version = try #require(pair.b.entry(id: "i")?.version)
        let change = try #require(pair.b.registry.expire([lease], ownedBy: "a").changes.first)
        #expect(change.kind == .expiry)
        #expect(change.version.hlc == version.hlc)
        // The lease is still running at its owner, which overrides the expiry with a write.
        try SyncPair.sync(pair.b.registry, to: pair.a.registry)
        #expect(pair.a.entry(id: "i") != nil)
        try SyncPair.sync(pair.a.registry, to: pair.b.registry)
        try pair.b.registry.adopt(lease)
        #expect(pair.b.registry.ownerNodes() == ["b"])
        #expect(pair.b.registry.expire([lease], ownedBy: "a").changes.isEmpty)
        #expect(pair.b.registry.expire([lease], ownedBy: "b").changes.isEmpty, "the adopted lease is not due yet")
        #expect(throws: RegistryError.unknownLease(LeaseID(9))) { try pair.b.registry.adopt(LeaseID(9)) }
    }

    @Test("Overdue leases are returned again every second until they are expired or renewed")
    func due() throws {
        let fixture = try Fixture()
        for index in 0..<3 { try fixture.register("s", "i\(index)", lease: .own(milliseconds: 1000)) }
        #expect(fixture.registry.dueLeases(limit: 10).isEmpty)
        fixture.clock.advance(milliseconds: 1100)
        let due = fixture.registry.dueLeases(limit: 10)
        #expect(due.map(\.serviceCount) == [3, 3, 3])
        #expect(fixture.registry.dueLeases(limit: 10).isEmpty)
        #expect(fixture.keys().count == 3)
        try fixture.registry.renew(namespace: .default, id: "i1")
        fixture.registry.expire([due[0].id], ownedBy: fixture.registry.node)
        fixture.clock.advance(milliseconds: 1100)
        #expect(Set(fixture.registry.dueLeases(limit: 10).map(\.id)) == Set([due[1].id, due[2].id]))
        #expect(fixture.inconsistency == nil)
    }

    @Test("A pause longer than half the shortest lease restarts every lease with its full duration")
    func pause() throws {
        let fixture = try Fixture()
        try fixture.register("s", "short", lease: .own(milliseconds: 4000))
        try fixture.register("s", "long", lease: .own(milliseconds: 60_000))
        try fixture.register("s", "suspended", lease: .suspended(milliseconds: 10))
        fixture.clock.advance(milliseconds: 50_000)
        #expect(!fixture.registry.extendLeases(afterPause: 2000))
        #expect(fixture.registry.extendLeases(afterPause: 2001))
        #expect(fixture.registry.expireDue() == nil)
        fixture.clock.advance(milliseconds: 4100)
        #expect(fixture.registry.expireDue()?.changes.count == 1)
        fixture.clock.advance(milliseconds: 60_000)
        #expect(fixture.registry.expireDue()?.changes.count == 1)
        #expect(fixture.entry(id: "suspended") != nil)
    }

    @Test("The write with the greatest version sets a granted lease's owner, in any order")
    func sharedHome() throws {
        let operations = [("k1", 5, "n1"), ("k2", 9, "n2"), ("k3", 7, "n3")].map { name, hlc, ownerNode in
            var operation = MergeTests.operation(
                name, Version(hlc: UInt64(hlc) << 16, kind: .write, origin: 1, sequence: UInt64(hlc)))
            operation.lease = RemoteOperation.RemoteLease(
                id: LeaseID(5), milliseconds: 1000, isShared: true, isSuspended: false, ownerNode: ownerNode)
            return operation
        }
        for order in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
            let fixture = try Fixture()
            for index in order { fixture.registry.merge([operations[index]]) }
            #expect(fixture.registry.lease(LeaseID(5))?.ownerNode == "n2")
            #expect(fixture.registry.keys(of: LeaseID(5)).count == 3)
        }
    }

    @Test("Owner numbers are reused once no lease has them, and names are compared by bytes")
    func homeNumbers() {
        var names = OwnerNodeNames(node: "here", capacity: 4)
        #expect(names.number(of: "here") == 0)
        #expect(["é", "e\u{301}", "c"].map { names.add($0, inUse: []) } == [1, 2, 3])
        #expect(names.isFull)
        #expect(names.number(of: "e\u{301}") == 2)
        #expect(names.add("d", inUse: [true, true, false, true]) == 2)
        #expect(names.number(of: "e\u{301}") == nil)
        #expect(names.number(of: "d") == 2)
        // No number is free, so the new name shares the last one and no name loses its number.
        #expect(names.add("f", inUse: [false, true, true, true]) == 3)
        #expect(names.number(of: "f") == nil)
        #expect(names.number(of: "c") == 3)
    }
}
