import RegdnsTestKit
import Synchronization
import Testing

@testable import RegistryStore

/// Tombstones keep removed entries from being resurrected.
struct TombstoneTests {
    private func write(_ fixture: Fixture, _ name: String, hlc: UInt64, sequence: UInt64 = 1) -> RemoteOperation {
        RemoteOperation(
            namespace: .default, key: fixture.key(name),
            version: Version(hlc: hlc, kind: .write, origin: 1, sequence: sequence), value: .bytes([1]))
    }

    @Test("An older write does not resurrect a deleted entry, but a newer one does")
    func noResurrection() throws {
        let fixture = try Fixture()
        try fixture.put(fixture.key("a"), "v")
        let deletion = try fixture.delete(fixture.key("a")).changes[0].version
        #expect(fixture.registry.counts().tombstones == 1)
        #expect(fixture.registry.merge([write(fixture, "a", hlc: deletion.hlc)]).changes.isEmpty)
        #expect(fixture.entry(fixture.key("a")) == nil)
        #expect(fixture.registry.merge([write(fixture, "a", hlc: deletion.hlc + 1, sequence: 2)]).changes.count == 1)
        #expect(fixture.entry(fixture.key("a")) != nil)
        #expect(fixture.registry.counts().tombstones == 0)
    }

    @Test("A delete that arrives before its write leaves a tombstone")
    func removalFirst() throws {
        let fixture = try Fixture()
        var removal = write(fixture, "a", hlc: 9 << 16, sequence: 2)
        removal.version.kind = .delete
        removal.value = nil
        #expect(fixture.registry.merge([removal]).changes.isEmpty)
        #expect(fixture.registry.counts().tombstones == 1)
        #expect(fixture.registry.merge([write(fixture, "a", hlc: 9 << 16)]).changes.isEmpty)
    }

    @Test("A put over a tombstone is newer than the delete, even if the wall clock went back")
    func wallClockGoesBack() throws {
        let fixture = try Fixture()
        try fixture.put(fixture.key("a"), "v")
        let removal = try fixture.delete(fixture.key("a")).changes[0].version
        fixture.clock.shiftWallClock(milliseconds: -3_600_000)
        let version = try fixture.put(fixture.key("a"), "v").changes[0].version
        #expect(version > removal)
    }

    @Test("Tombstones are retained for a day, or for 30 days if the entry had no lease")
    func retention() throws {
        let fixture = try Fixture()
        try fixture.put(fixture.key("leased"), "v", lease: .own(milliseconds: 1000))
        try fixture.put(fixture.key("permanent"), "v")
        try fixture.delete(fixture.key("leased"))
        try fixture.delete(fixture.key("permanent"))
        let day = Int64(24 * 3_600_000)
        fixture.clock.advance(milliseconds: day - 1)
        fixture.registry.expireDue()
        #expect(fixture.registry.counts().tombstones == 2)
        fixture.clock.advance(milliseconds: 1)
        fixture.registry.expireDue()
        #expect(fixture.registry.counts().tombstones == 1)
        #expect(fixture.registry.state.withLock { $0.core.tombstones.floors } == [7: 3])
        fixture.clock.advance(milliseconds: 29 * day)
        fixture.registry.expireDue()
        #expect(fixture.registry.counts().tombstones == 0)
        #expect(fixture.registry.counts().tombstoneBytes == 0)
    }

    @Test("An already applied operation is ignored even after its tombstone is discarded")
    func knownOperation() throws {
        let fixture = try Fixture()
        let old = write(fixture, "a", hlc: 9 << 16)
        #expect(fixture.registry.merge([old]).changes.count == 1)
        try fixture.delete(fixture.key("a"))
        fixture.clock.advance(milliseconds: 40 * 24 * 3_600_000)
        fixture.registry.expireDue()
        #expect(fixture.registry.counts().tombstones == 0)
        #expect(fixture.registry.merge([old]).changes.isEmpty)
        #expect(fixture.entry(fixture.key("a")) == nil)
    }

    @Test("At the memory limit, the oldest tombstones are evicted and counted")
    func memoryBound() throws {
        var limits = RegistryLimits()
        limits.tombstoneBytes = 20_000
        let fixture = try Fixture(limits: limits)
        for index in 0..<500 {
            try fixture.put(
                fixture.key("k\(index)"), "v", lease: index % 2 == 0 ? .permanent : .own(milliseconds: 9000))
            try fixture.delete(fixture.key("k\(index)"))
            fixture.clock.advance(milliseconds: 1)
        }
        let counts = fixture.registry.counts()
        #expect(counts.tombstoneBytes <= 20_000)
        #expect(counts.tombstones + counts.tombstonesEvicted == 500)
        #expect(counts.tombstones > 50)
        let retained = fixture.registry.state.withLock { $0.core.tombstones.all().map { text($0.key) } }
        #expect(retained.contains(text(fixture.key("k499"))))
        #expect(!retained.contains(text(fixture.key("k0"))))
        #expect(fixture.registry.state.withLock { $0.core.tombstones.floors[7] } ?? 0 > 100)
    }

    @Test("Keys that share templates are found and listed in order", arguments: 0..<10 * SeededRandom.effort)
    func sharedKeys(round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        func part(_ lengths: [Int]) -> [UInt8] {
            let (length, filler) = (lengths[random.below(lengths.count)], UInt8(random.below(2)))
            return (0..<length).map { _ in random.oneIn(40) ? UInt8(random.below(256)) : filler }
        }
        var table = TombstoneTable(limits: RegistryLimits())
        var expected: [EntryKey: Version] = [:]
        let (starts, ends) = ((0..<4).map { _ in part([1, 30, 300]) }, (0..<3).map { _ in part([0, 20, 270]) })
        for sequence in UInt64(1)...600 {
            let key = EntryKey(
                Namespace(["a", "ab", "default"][random.below(3)]),
                starts[random.below(4)] + part([0, 1, 6, 7, 38, 54, 100, 246, 247]) + ends[random.below(3)])
            #expect(table.find(key.namespace, key.key)?.version == expected[key])
            let version = Version(hlc: sequence, kind: .delete, origin: 1, sequence: sequence)
            table.insert(key.namespace, key.key, version, at: 0, wasLeased: false)
            expected[key] = version
        }
        #expect(table.all().map { EntryKey($0.namespace, $0.key) } == expected.keys.sorted())
        for (key, version) in expected {
            #expect(table.find(key.namespace, key.key)?.version == version)
            table.supersede(key.namespace, key.key)
        }
        let (count, bytes) = (table.count, table.bytes)
        #expect(count == 0 && bytes == 0)
    }

    @Test("The tombstones of a deployment store little more than the IDs", arguments: [false, true])
    func deployments(isOneBatch: Bool) throws {
        var random = SeededRandom(seed: 1)
        let fixture = try Fixture()
        let keys = (0..<2_000).map { number in
            let id = String((0..<36).map { _ in Array("0123456789abcdef")[random.below(16)] })
            let (service, node) = ("app-\(number % 10)", "node-\(random.below(200))")
            return fixture.key("\(service)/\(node)%2F_nomad-task-\(id)-server-\(service)-http")
        }
        for key in keys { try fixture.put(key, "v") }
        if isOneBatch {
            try fixture.registry.apply([.deleteRange(namespace: .default, lower: [0], upper: [255])])
        } else {
            for key in keys { try fixture.delete(key) }
        }
        let counts = fixture.registry.counts()
        // An object and an array with the whole key would take 216 bytes besides the key.
        let wholeKeys: Int = keys.reduce(0) { $0 + 216 + $1.count }
        #expect(counts.tombstones == 2_000)
        #expect(counts.tombstoneBytes < wholeKeys * 4 / 5)
        #expect(Set(fixture.registry.state.withLock { $0.core.tombstones.all().map(\.key) }) == Set(keys))
    }

    @Test("A restart with a lower memory limit retains the newest tombstones", arguments: [false, true])
    func restored(isInKeyOrder: Bool) throws {
        var limits = RegistryLimits()
        limits.tombstoneBytes = 20_000
        let fixture = try Fixture(limits: limits)
        let now = fixture.clock.registryClock.now
        var content = DurableContent()
        content.tombstones = (0..<500).map { age in
            DurableTombstone(
                namespace: .default, key: fixture.key("k\(age * 7 % 500)"),
                version: Version(hlc: 1, kind: .delete, origin: 1, sequence: UInt64(500 - age)),
                removedAt: now.unix - Int64(age), wasLeased: age % 2 == 0)
        }
        if isInKeyOrder { content.tombstones.sort { $0.precedes($1) } }
        #expect(fixture.registry.restore(content, isRenamed: false) == 0)

        let counts = fixture.registry.counts()
        #expect(counts.tombstones > 50 && counts.tombstoneBytes <= 20_000)
        #expect(counts.tombstones + counts.tombstonesEvicted == 500)
        for age in 0..<500 {
            let key = fixture.key("k\(age * 7 % 500)")
            let removedAt = fixture.registry.state.withLock { $0.core.tombstones.find(.default, key)?.removedAt }
            #expect(removedAt == (age < counts.tombstones ? now.monotonic - Int64(age) : nil))
        }
    }

    @Test("A key that is repeatedly written and deleted leaves one tombstone")
    func flapping() throws {
        let fixture = try Fixture()
        for index in 0..<3000 {
            try fixture.put(fixture.key("a"), "v", lease: index % 2 == 0 ? .permanent : .own(milliseconds: 9000))
            try fixture.delete(fixture.key("a"))
        }
        let counts = fixture.registry.counts()
        #expect(counts.tombstones == 1)
        let tombstone = fixture.registry.state.withLock { $0.core.tombstones.all()[0] }
        #expect(counts.tombstoneBytes == tombstone.cost + tombstone.template.cost)
    }

    @Test(
        "Tombstones expire in creation order, even when keys are rewritten in between",
        arguments: 0..<20 * SeededRandom.effort)
    func order(round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        let fixture = try Fixture()
        var removedAt: [String: Int64] = [:]
        for _ in 0..<300 {
            let key = fixture.key("k\(random.below(60))")
            fixture.clock.advance(milliseconds: Int64(random.below(500)))
            try fixture.put(key, "v", lease: .own(milliseconds: 1_000_000))
            removedAt[text(key)] = nil
            if random.below(3) > 0 {
                try fixture.delete(key)
                removedAt[text(key)] = fixture.clock.now
            }
        }
        let day = Int64(24 * 3_600_000)
        fixture.clock.advance(milliseconds: day - 40_000)
        for _ in 0..<80 {
            fixture.clock.advance(milliseconds: 1000)
            fixture.registry.expireDue()
            let retained = fixture.registry.state.withLock { $0.core.tombstones.all() }
            let expected = removedAt.filter { $0.value + day > fixture.clock.now }
            // Entries that expired in the meantime have their own tombstones, so ignore those.
            let old = retained.filter { expected[text($0.key)] == $0.removedAt }
            #expect(old.count == expected.count, "seed \(random.seed)")
        }
    }
}
