import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdStore

/// Tests how lists and events are applied to the mirror, without a cluster.
struct TableTests {
    private let table: ClusterMirror

    init() throws {
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        table = ClusterMirror(
            registry: Registry(layout: layout, node: "n", origin: 1, isMirror: true),
            keys: ClusterKeyMapping(range: KeyRange(prefix: Array("/p/".utf8))))
    }

    private func value(_ key: String, _ revision: Int64, _ text: String = "v", lease: Int64 = 0) -> MirroredValue {
        MirroredValue(
            key: Array("/p/\(key)".utf8), value: Array(text.utf8), lease: lease == 0 ? nil : LeaseID(lease),
            createRevision: 1, modRevision: revision, putCount: 1)
    }

    private func delete(_ key: String) -> MirrorChange { .delete(key: Array("/p/\(key)".utf8)) }

    private var content: [String] {
        table.registry.range(namespace: .default, lower: [], upper: nil).entries.map {
            "\(String(decoding: $0.key.dropFirst(3), as: UTF8.self))@\($0.modRevision)"
        }
    }

    @Test("A list is applied as its differences, in one batch")
    func replace() {
        _ = table.replace([value("a", 1), value("b", 2), value("c", 3)], revision: 3, restarts: true)
        let observer = Batches()
        table.registry.addObserver(observer)
        let outcome = table.replace(
            [value("a", 1), value("b", 5), value("b2", 4), value("d", 6)], revision: 6, restarts: false)
        #expect(outcome.changed == 4)
        #expect(observer.sizes == [3, 4])
        #expect(content == ["a@1", "b@5", "b2@4", "d@6"])
        #expect(table.replace([], revision: 7, restarts: false).changed == 4)
        #expect(content.isEmpty)
    }

    @Test("The time that a new leader adds to a lease does not change its length")
    func extendedLease() {
        _ = table.replace([value("a", 2, lease: 9)], revision: 2, restarts: true)
        table.registry.setMirroredLease(LeaseID(9), seconds: 34, of: 30, age: 0)
        #expect(table.registry.lease(LeaseID(9))?.lengthMilliseconds == 30_000)
    }

    @Test("Duplicate events are dropped")
    func repetitions() {
        _ = table.replace([value("a", 5)], revision: 5, restarts: true)
        #expect(table.apply(.init(revision: 4, changes: [delete("a")])).changed == 0)
        #expect(table.apply(.init(revision: 5, changes: [.put(value("a", 5))])).changed == 0)
        #expect(table.apply(.init(revision: 6, changes: [delete("x"), .put(value("b", 6))])).changed == 1)
        #expect(content == ["a@5", "b@6"])
        #expect(table.apply(.init(revision: 7, changes: [delete("a")])).changed == 1)
    }

    @Test("A repair applies missed changes and preserves those newer than the list")
    func repair() {
        _ = table.replace(
            [value("gone", 2), value("same", 3), value("old", 4), value("deleted", 5)], revision: 10, restarts: true)
        // After the list at revision 12, `new` was created, `newer` changed and `deleted` was deleted.
        _ = table.apply(.init(revision: 13, changes: [.put(value("new", 13))]))
        _ = table.apply(.init(revision: 14, changes: [.put(value("newer", 14))]))
        _ = table.apply(.init(revision: 15, changes: [delete("deleted")]))
        let list = [
            value("deleted", 5), value("missed", 11), value("newer", 9), value("old", 12), value("same", 3),
        ]
        let outcome = table.repair(list, revision: 12, deletedSince: [Array("/p/deleted".utf8): 15])
        #expect(content == ["missed@11", "new@13", "newer@14", "old@12", "same@3"])
        #expect(outcome.changed == 3)
        #expect(table.repair(list, revision: 12, deletedSince: [Array("/p/deleted".utf8): 15]).changed == 0)
    }

    @Test("A repair takes a key back to an earlier value if the cluster was restored")
    func repairAfterRestore() {
        _ = table.replace([value("changed", 8), value("created", 9)], revision: 10, restarts: true)
        #expect(table.repair([value("changed", 3), value("deleted", 4)], revision: 12, deletedSince: [:]).changed == 3)
        #expect(content == ["changed@3", "deleted@4"])
        #expect(table.registry.inconsistency == nil)
    }

    @Test("Any random list replaces any earlier content", arguments: 0..<20)
    func random(round: Int) {
        var random = SeededRandom(seed: UInt64(round))
        var revision: Int64 = 1
        for step in 0..<40 {
            revision += 10
            let keys = Set((0..<random.below(20)).map { _ in "k\(random.below(25))" }).sorted()
            let values = keys.map {
                value($0, revision - Int64(random.below(10)), "v\(random.below(2))", lease: Int64(random.below(4)))
            }
            _ = table.replace(values, revision: revision, restarts: random.oneIn(5))
            let found = table.registry.range(namespace: .default, lower: [], upper: nil).entries
            #expect(found.map(\.key) == values.map(\.key), "seed \(round), step \(step)")
            #expect(found.map(\.modRevision) == values.map(\.modRevision))
            #expect(found.map(\.lease) == values.map(\.lease))
            #expect(found.map { table.registry.value(of: $0) } == values.map(\.value))
            #expect(table.registry.inconsistency == nil)
        }
    }
}
