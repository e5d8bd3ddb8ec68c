import Foundation
import RegdnsTestKit
import SQLite
import Synchronization
import Testing

@testable import Persistence
@testable import RegistryStore

@Suite("Restoring the registry after a restart")
struct RestartTests {
    @Test("Entries of every kind and namespace survive a restart")
    func everything() async throws {
        let directory = try TemporaryDirectory()
        let before: DurableContent
        do {
            let persisted = try PersistedRegistry(directory)
            let writer = persisted.writer
            let other = Namespace("tenant/é")
            try await writer.apply([
                .put(
                    namespace: other, key: key("web/1"), value: .registration(registration("web", "1")),
                    lease: .own(milliseconds: 30_000)),
                .put(
                    namespace: .default, key: key("web/2"), value: .registration(registration("web", "2")),
                    lease: .suspended(milliseconds: 5_000)),
                .put(namespace: .default, key: [0, 255, 0], value: .bytes([0, 1, 0]), lease: .permanent),
                .put(
                    namespace: .default, key: key("x"), value: .bytes(Array("{\"host\":\"a.b\"}".utf8)),
                    lease: .permanent),
                .put(namespace: .default, key: key("empty"), value: .bytes([]), lease: .permanent),
            ])
            let lease = try await writer.grantLease(id: LeaseID(77), milliseconds: 60_000)
            _ = try await writer.grantLease(id: LeaseID(78), milliseconds: 60_000)
            _ = try await writer.grantLease(id: LeaseID(79), milliseconds: 60_000)
            try await writer.revokeLease(LeaseID(79))
            for name in ["l1", "l2"] {
                try await writer.apply([
                    .put(namespace: .default, key: key(name), value: .bytes([1]), lease: .shared(lease.id))
                ])
            }
            try await writer.apply([.delete(namespace: .default, key: key("x"))])
            before = persisted.content
        }
        #expect(before.entries.count == 6 && before.tombstones.count == 1 && before.leases.count == 2)
        let again = try PersistedRegistry(try directory.copy())
        #expect(again.content == before)
        #expect(again.registry.inconsistency == nil)
        #expect(again.start.entries == 6 && again.start.tombstones == 1 && again.start.damage == nil)
        #expect(again.registry.keys(of: LeaseID(77)).map(\.key) == [key("l1"), key("l2")])
    }

    @Test("A large table is read from both ends", arguments: [0, 1])
    func many(turned: Int) throws {
        let directory = try TemporaryDirectory()
        let before: DurableContent
        do {
            let persisted = try PersistedRegistry(directory)
            let all = 0..<(Int(SQLiteDatabase.minEntriesForParallelRead) + 501)
            for start in stride(from: 0, to: all.count, by: 1000) {
                _ = try persisted.registry.apply(
                    all[start...].prefix(1000).map { number in
                        let isText = number.isMultiple(of: 3)
                        let text = #"{"host":"10.0.0.\#(number % 250)"}"#
                        return .put(
                            namespace: .default, key: key("s\(number % 100)/i\(number)"),
                            value: isText
                                ? .bytes(Array(text.utf8))
                                : .registration(registration("s\(number % 100)", "\(number)")),
                            lease: isText ? .permanent : .own(milliseconds: 60_000))
                    })
            }
            _ = try persisted.registry.apply((0..<5).map { .delete(namespace: .default, key: key("s\($0)/i\($0)")) })
            persisted.persister.close()
            before = persisted.content
        }
        if turned > 0 {
            let url = URL(fileURLWithPath: directory.file)
            var data = try Data(contentsOf: url)
            data[try #require(data.firstRange(of: Data("10.0.0.1:80".utf8))).lowerBound] ^= 1
            try data.write(to: url)
        }
        let again = try PersistedRegistry(directory)
        #expect(again.registry.inconsistency == nil)
        #expect(again.start.entries == before.entries.count - turned && (again.start.damage != nil) == (turned > 0))
        #expect(again.content.tombstones == before.tombstones)
        #expect(Set(again.content.entries).isSubset(of: before.entries))
    }

    @Test("Leases keep their namespace across a restart, even without keys")
    func leasesOfTenants() async throws {
        let directory = try TemporaryDirectory()
        let team = Namespace("team")
        do {
            let persisted = try PersistedRegistry(directory)
            for (id, namespace) in [(5, team), (6, .default), (7, team), (8, team)] as [(Int64, Namespace)] {
                _ = try await persisted.writer.grantLease(id: LeaseID(id), milliseconds: 60_000, in: namespace)
            }
            try await persisted.writer.revokeLease(LeaseID(8), in: team)
            _ = try await persisted.writer.grantLease(id: LeaseID(8), milliseconds: 60_000)
            try await persisted.writer.apply([
                .put(namespace: team, key: [1], value: .bytes([1]), lease: .shared(LeaseID(7)))
            ])
        }
        let copy = try directory.copy()
        let again = try PersistedRegistry(copy)
        #expect(again.registry.leases(in: team) == [LeaseID(5), LeaseID(7)])
        #expect(again.registry.leases(in: .default) == [LeaseID(6), LeaseID(8)])

        // Simulate an older version, which updates `leases` but not `lease_tenants`.
        let older = try directory.copy()
        do {
            let database = try SQLiteDatabase(path: older.file, creating: false)
            var lease = DurableLease(
                id: LeaseID(5), milliseconds: 9_000, isShared: true, isSuspended: false, ownerNode: nil)
            lease.namespace = .default
            try database.execute(
                "UPDATE leases SET length = 9000, checksum = \(RegistryFile.checksum(of: lease)) WHERE id = 5")
        }
        let upgraded = try PersistedRegistry(older)
        #expect(upgraded.start.damage == nil)
        #expect(upgraded.registry.leases(in: team) == [LeaseID(7)])
        #expect(upgraded.registry.lease(LeaseID(5), in: .default)?.lengthMilliseconds == 9_000)
    }

    @Test("New writes win over restored ones even if the wall clock went back")
    func clockGoesBack() async throws {
        let directory = try TemporaryDirectory()
        let clock = VirtualClock()
        do {
            let persisted = try PersistedRegistry(directory, origin: 5, clock: clock)
            try await persisted.writer.apply([
                .put(namespace: .default, key: key("a"), value: .bytes([1]), lease: .permanent)
            ])
        }
        clock.shiftWallClock(milliseconds: -3_600_000)
        let again = try PersistedRegistry(try directory.copy(), origin: 6, clock: clock)
        let old = try #require(again.registry.entry(namespace: .default, key: key("a"))).version
        try await again.writer.apply([
            // Write the new key first, because overwriting the old one would advance the clock.
            .put(namespace: .default, key: key("b"), value: .bytes([2]), lease: .permanent),
            .put(namespace: .default, key: key("a"), value: .bytes([2]), lease: .permanent),
        ])
        for name in ["a", "b"] {
            #expect(try #require(again.registry.entry(namespace: .default, key: key(name))).version > old)
        }
        #expect(again.registry.context().contains(origin: 5, sequence: 1))
        #expect(!again.registry.context().contains(origin: 5, sequence: 2))
    }

    @Test("A restored lease gets its full duration and expires unless it is renewed")
    func leases() async throws {
        let directory = try TemporaryDirectory()
        let clock = VirtualClock()
        do {
            let persisted = try PersistedRegistry(directory, clock: clock)
            try await persisted.writer.apply([
                .put(
                    namespace: .default, key: key("web/1"), value: .registration(registration("web", "1")),
                    lease: .own(milliseconds: 30_000))
            ])
            clock.advance(milliseconds: 29_000)
        }
        clock.advance(milliseconds: 86_400_000)
        let second = try directory.copy()
        let again = try PersistedRegistry(second, clock: clock)
        let entry = try #require(again.registry.entry(namespace: .default, key: key("web/1")))
        #expect(again.registry.leaseInfo(of: entry)?.remainingMilliseconds == 30_000)
        clock.advance(milliseconds: 29_900)
        #expect(again.registry.expireDue() == nil)
        clock.advance(milliseconds: 200)
        #expect(again.registry.expireDue() != nil)
        try await again.persister.settle()
        let last = try PersistedRegistry(try second.copy(), clock: clock)
        #expect(last.content.entries.isEmpty && last.content.tombstones.count == 1)
    }

    @Test("Unchanged-value puts use up revisions, and more are reserved")
    func equalPuts() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory) {
            $0.reservedAhead = 10
            $0.reservedLeft = 5
        }
        for _ in 0..<100 {
            _ = try persisted.registry.apply([
                .put(namespace: .default, key: key("a"), value: .bytes([1]), lease: .permanent)
            ])
        }
        try await persisted.persister.settle()
        let again = try PersistedRegistry(try directory.copy())
        #expect(again.start.metadata.reserved > persisted.registry.revision)
        #expect(again.start.metadata.node == "a" && again.start.metadata.layout == PersistedRegistry.layout)
    }

    @Test("A renamed node takes ownership of its old leases with versions that lose to a client's later write")
    func renamed() async throws {
        let directory = try TemporaryDirectory()
        let old: Version
        do {
            let persisted = try PersistedRegistry(directory, node: "a")
            try await persisted.writer.apply([
                .put(namespace: .default, key: key("l"), value: .bytes([1]), lease: .own(milliseconds: 10_000)),
                .put(namespace: .default, key: key("p"), value: .bytes([1]), lease: .permanent),
            ])
            old = try #require(persisted.registry.entry(namespace: .default, key: key("l"))).version
        }
        let second = try directory.copy()
        let clock = VirtualClock()
        clock.advance(milliseconds: 60_000)
        let again = try PersistedRegistry(second, node: "b", clock: clock)
        let entry = try #require(again.registry.entry(namespace: .default, key: key("l")))
        #expect(entry.version > old && entry.version.isSameClientWrite(as: old))
        #expect(again.registry.leaseInfo(of: entry)?.ownerNode == "b")
        try await again.persister.settle()
        #expect(try PersistedRegistry(try second.copy(), node: "b").content == again.content)

        // In a cluster, the lease may have expired since the copy was made, and any new version would undo that.
        let third = try directory.copy()
        let clone = try PersistedRegistry(third, node: "b") { $0.isGossipNode = true }
        let copied = try #require(clone.registry.entry(namespace: .default, key: key("l")))
        #expect(copied.version == old && clone.registry.leaseInfo(of: copied)?.ownerNode == "a")
        try await clone.persister.settle()
        #expect(try PersistedRegistry(try third.copy(), node: "b").content == clone.content)
    }

    @Test("Replicated operations, their leases and the causal context survive a restart")
    func merged() async throws {
        let directory = try TemporaryDirectory()
        let clock = VirtualClock()
        let persisted = try PersistedRegistry(directory, clock: clock)
        let hlc = UInt64(clock.registryClock.now.unix) << 16
        func version(_ sequence: UInt64, _ kind: OperationKind = .write) -> Version {
            Version(hlc: hlc + sequence, kind: kind, origin: 9, sequence: sequence)
        }
        persisted.registry.merge([
            RemoteOperation(
                namespace: .default, key: key("r1"), version: version(1), value: .bytes([1]),
                lease: .init(id: LeaseID(500), milliseconds: 9_000, isShared: false, isSuspended: false, ownerNode: "z")
            ),
            RemoteOperation(
                namespace: .default, key: key("r2"), version: version(4), value: .bytes([1]),
                lease: .init(
                    id: LeaseID(501), milliseconds: 8_000, isShared: true, isSuspended: false, ownerNode: "z")),
            RemoteOperation(namespace: .default, key: key("gone"), version: version(6, .delete), value: nil),
        ])
        try await persisted.persister.settle()
        let again = try PersistedRegistry(try directory.copy(), clock: clock)
        #expect(again.content == persisted.content)
        #expect(again.registry.context().origins[9] == persisted.registry.context().origins[9])
        #expect(again.registry.lease(LeaseID(500))?.ownerNode == "z")
        #expect(again.registry.lease(LeaseID(501))?.ownerNode == "z")
        #expect(again.content.tombstones.map(\.key) == [key("gone")])
    }

    @Test("Tombstones expire across a restart, and their floor is preserved")
    func tombstones() async throws {
        let directory = try TemporaryDirectory()
        let clock = VirtualClock()
        var limits = RegistryLimits()
        limits.permanentTombstoneMilliseconds = 10_000
        let persisted = try PersistedRegistry(directory, origin: 3, clock: clock, limits: limits)
        try await persisted.writer.apply([
            .put(namespace: .default, key: key("a"), value: .bytes([1]), lease: .permanent)
        ])
        try await persisted.writer.apply([.delete(namespace: .default, key: key("a"))])
        clock.advance(milliseconds: 6_000)
        let middle = try PersistedRegistry(try directory.copy(), clock: clock, limits: limits)
        #expect(middle.content.tombstones.count == 1)
        // The tombstone's age includes the time before the restart.
        clock.advance(milliseconds: 5_000)
        _ = middle.registry.expireDue()
        #expect(middle.content.tombstones.isEmpty)
        _ = persisted.registry.expireDue()
        try await persisted.persister.settle()
        let last = try PersistedRegistry(try directory.copy(), clock: clock, limits: limits)
        #expect(last.content.tombstones.isEmpty)
        #expect(last.registry.state.withLock { $0.core.tombstones.floors } == [3: 2])
    }

    @Test("Entries that are discarded without a tombstone are gone after a restart")
    func withoutTrace() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        let version = Version(hlc: 1 << 40, kind: .write, origin: 9, sequence: 1)
        func operation(_ name: String, _ sequence: UInt64) -> RemoteOperation {
            var version = version
            version.sequence = sequence
            return RemoteOperation(
                namespace: .default, key: key(name), version: version, value: .bytes([1]),
                lease: .init(
                    id: LeaseID(500 + Int64(sequence)), milliseconds: 9_000, isShared: false, isSuspended: false,
                    ownerNode: "z"))
        }
        persisted.registry.merge([operation("a", 1), operation("b", 2)])
        try await persisted.persister.settle()
        // A reset session from a peer that has seen both and has only the second.
        persisted.registry.startReplicating()
        let rows = [SyncOrigin(origin: 9, head: 2, gaps: [], floor: 0)]
        var page = SyncPage(number: 0)
        (page.opening, page.live, page.end) = (.reset(rows), [DotRange(origin: 9, sequences: 2...2)], .complete(rows))
        var session = persisted.registry.beginSession()
        try persisted.registry.receive(page, in: &session)
        try await persisted.persister.settle()
        let again = try PersistedRegistry(try directory.copy(), clock: persisted.clock)
        #expect(again.content == persisted.content)
        #expect(again.content.entries.map(\.key) == [key("b")] && again.content.tombstones.isEmpty)
    }

    @Test("A node isolated for longer than the tombstone retention detects it after a restart")
    func aloneTooLong() async throws {
        let directory = try TemporaryDirectory()
        let clock = VirtualClock()
        let persisted = try PersistedRegistry(directory, clock: clock)
        _ = persisted.registry.agrees(with: persisted.registry.summary())
        try await persisted.persister.settle()
        #expect(persisted.registry.takeIsolation() == nil)
        let soon = try PersistedRegistry(try directory.copy(), clock: clock)
        #expect(soon.registry.takeIsolation() == nil)
        clock.advance(milliseconds: RegistryLimits().tombstoneMilliseconds + 1)
        #expect(try PersistedRegistry(try directory.copy(), clock: clock).registry.takeIsolation() != nil)
    }

    @Test("An ID claimed by two keys keeps its holder across a restart")
    func claimedIDs() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        let value = Array(#"{"host":"10.0.0.1","port":1,"service":"web","id":"same"}"#.utf8)
        try await persisted.writer.apply([
            .put(namespace: .default, key: key("web/one"), value: .bytes(value), lease: .permanent)
        ])
        try await persisted.writer.apply([
            .put(namespace: .default, key: key("web/two"), value: .bytes(value), lease: .permanent)
        ])
        let again = try PersistedRegistry(try directory.copy())
        #expect(again.content == persisted.content)
        #expect(again.registry.entry(namespace: .default, id: "same")?.key == key("web/two"))
        #expect(again.registry.inconsistency == nil)
    }

    @Test("An ID that passed to another key stays with it across a restart")
    func idGoesOn() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        let value = Array(#"{"host":"10.0.0.1","port":1,"service":"web","id":"same"}"#.utf8)
        for name in ["web/two", "web/one"] {
            try await persisted.writer.apply([
                .put(namespace: .default, key: key(name), value: .bytes(value), lease: .permanent)
            ])
        }
        try await persisted.writer.apply([.delete(namespace: .default, key: key("web/one"))])
        let before = try #require(persisted.registry.entry(namespace: .default, key: key("web/two")))
        let again = try PersistedRegistry(try directory.copy())
        #expect(again.content == persisted.content)
        let after = try #require(again.registry.entry(namespace: .default, key: key("web/two")))
        #expect(again.registry.identity(of: after)?.id == "same")
        #expect(persisted.registry.identity(of: before)?.id == "same")
        #expect(again.registry.inconsistency == nil)
    }
}
