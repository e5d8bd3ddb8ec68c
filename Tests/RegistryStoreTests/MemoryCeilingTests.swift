import RegdnsTestKit
import Testing

@testable import RegistryStore

@Suite("Memory ceilings")
struct MemoryCeilingTests {
    private static let ceilings = MemoryCeilings(dividing: 40_000)

    private static var limits: RegistryLimits {
        var limits = RegistryLimits()
        limits.ceilings = ceilings
        return limits
    }

    /// Writes small keys until one is rejected, and returns the error.
    @discardableResult
    private func fill(_ store: Fixture) -> RegistryError? {
        refusal { for number in 0..<1_000 { try store.put(Array("/fill/\(number)".utf8), "") } }
    }

    @Test("A full store rejects new entries and leases with the remedy, until something is deleted")
    func full() throws {
        let store = try Fixture(limits: Self.limits)
        #expect(fill(store)?.memoryLimitText?.contains("--memory-limit") == true)
        #expect((29_000...30_000).contains(store.registry.counts().usedBytes))
        let error = refusal { for _ in 0..<10 { _ = try store.registry.grantLease(id: nil, milliseconds: 1_000) } }
        #expect(error?.memoryLimitText != nil)
        try store.put(Array("/fill/0".utf8), "")
        for number in 0..<3 { try store.delete(Array("/fill/\(number)".utf8)) }
        try store.register("web", "a")
    }

    @Test("Health changes, status changes and the records of deletes use the reserve, which has a limit too")
    func reserve() throws {
        let store = try Fixture(limits: Self.limits)
        try store.register(.checked())
        try store.register("db", "a")
        fill(store)
        try store.report(.critical, output: String(repeating: "x", count: 1_000))
        try store.register("db", "a", status: "OUT_OF_SERVICE")
        let log = Intent.put(namespace: .default.with(.updateLog), key: [1], value: .bytes([]), lease: .permanent)
        #expect(refusal { try store.registry.apply([log]) }?.memoryLimitText != nil)
        try store.registry.apply([log, .delete(namespace: .default, key: Array("/fill/0".utf8))])
        let error = refusal { try store.report(.passing, output: String(repeating: "x", count: 20_000)) }
        #expect(error?.memoryLimitText != nil)
    }

    @Test("One tenant leaves room for the others")
    func tenants() throws {
        var limits = Self.limits
        limits.hasTenants = true
        let store = try Fixture(limits: limits)
        #expect(fill(store)?.memoryLimitText?.hasPrefix("the namespace is full") == true)
        try store.register("web", "a", namespace: Namespace("other"))
    }

    @Test("Instances share the cost of their tags' names, and deletes return all of it")
    func tags() throws {
        let store = try Fixture(limits: Self.limits)
        func growth(_ id: String, _ tags: [String]) throws -> Int {
            let before = store.registry.counts().usedBytes
            try store.register("web", id, tags: tags)
            return store.registry.counts().usedBytes - before
        }
        _ = try growth("a", ["t1", "t2"])
        #expect(try growth("b", ["t1", "t2"]) + 700 == growth("c", ["t3", "t4"]))
        #expect(store.registry.counts().usedBytes > store.registry.counts().entryBytes + 2_000)
        for id in ["a", "b", "c"] { try store.delete(store.layout.primaryKey(service: "web", id: id)) }
        #expect(store.registry.counts().usedBytes == 0)
    }

    @Test("A node recovers when the entries that fill it were deleted and their tombstones are gone")
    func staleEntries() throws {
        var forgetful = RegistryLimits()
        forgetful.tombstoneBytes = 0
        let clock = VirtualClock()
        let a = try Fixture(limits: forgetful, node: "a", origin: 0xa1, clock: clock)
        let b = try Fixture(limits: Self.limits, node: "b", origin: 0xb2, clock: clock)
        for fixture in [a, b] { fixture.registry.startReplicating() }
        let value = String(repeating: "x", count: 34_000)
        try a.put([1], value)
        #expect(try SyncPair.sync(a.registry, to: b.registry).isComplete)
        try a.delete([1])
        try a.put([2], value)
        #expect(try SyncPair.sync(a.registry, to: b.registry).state == .refused(1))
        #expect(try SyncPair.sync(a.registry, to: b.registry).isComplete)
        #expect(a.registry.summary() == b.registry.summary() && b.inconsistency == nil)
    }

    @Test("A mirror reports the lack of room only for values that could fit later")
    func mirror() throws {
        let registry = Registry(
            layout: try Fixture().layout, node: "n", origin: 1, limits: Self.limits, clock: .system, isMirror: true)
        func put(key: [UInt8], size: Int) -> MirrorReceipt {
            let value = MirroredValue(
                key: key, value: [UInt8](repeating: 0, count: size), lease: nil, createRevision: 1, modRevision: 1,
                putCount: 1)
            return registry.mirror([.put(value)], revision: 1)
        }
        let longKey = put(key: [UInt8](repeating: 65, count: 600), size: 1)
        #expect(longKey.refused == 1 && !longKey.lacksRoom)
        #expect(put(key: [1], size: 34_000).refused == 0)
        #expect(put(key: [2], size: 2_000).lacksRoom)
    }

    @Test("The journal overflows instead of retaining replaced values beyond its share")
    func journal() throws {
        var limits = RegistryLimits()
        limits.journalBytes = 10_000
        let store = try Fixture(limits: limits)
        store.registry.startJournal(maxCount: 100, isFullSnapshot: false)
        for number in 0..<3 { try store.put([1], String(repeating: "\(number)", count: 4_000)) }
        #expect(store.registry.journalCount == 3)
        try store.put([1], "")
        #expect(store.registry.journalCount == 100)
        _ = store.registry.takeCommitGroup()
        try store.put([1], "x")
        #expect(store.registry.journalCount == 1)
    }
}
