import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Deletes of keys that the node has not received yet.
struct UnseenDeleteTests {
    @Test("A delete beats an earlier write that it has not seen, but not a later one")
    func key() throws {
        let pair = try SyncPair()
        let (earlier, later) = (pair.a.key("earlier"), pair.a.key("later"))
        try pair.a.put(earlier, "v")
        pair.tick()
        for key in [earlier, later] { #expect(try pair.b.delete(key).changes.isEmpty) }
        #expect(pair.b.registry.revision == 0)
        #expect(pair.b.registry.takeSilentOperations().operations.map(\.key.key) == [earlier, later])
        pair.tick()
        try pair.a.put(later, "v")
        try pair.converge()
        #expect(pair.a.keys() == [text(later)])
    }

    @Test(
        "A range delete removes the earlier writes in its range",
        arguments: [
            (KeyRange(prefix: Array("b".utf8)), ["a", "b3", "c"]),
            (KeyRange(lower: Array("a".utf8), upper: Array("b2".utf8)), ["b2", "b3", "c"]),
            (KeyRange(lower: Array("b2".utf8), upper: nil), ["a", "b1", "b3"]), (KeyRange.all, ["b3"]),
        ])
    func range(range: KeyRange, remaining: [String]) throws {
        let pair = try SyncPair()
        for key in ["a", "b1", "b2", "c"] { try pair.a.put(Array(key.utf8), "v") }
        try pair.a.put(Array("b1".utf8), "v", namespace: Namespace("other"))
        pair.tick()
        try pair.b.registry.apply([.deleteRange(namespace: .default, lower: range.lower, upper: range.upper)])
        pair.tick()
        try pair.a.put(Array("b3".utf8), "v")
        try pair.converge()
        #expect(pair.a.keys() == remaining)
        #expect(pair.b.keys(namespace: Namespace("other")) == ["b1"])
    }

    @Test("A put survives deletes of its key earlier in the same batch")
    func deleteThenPut() throws {
        let pair = try SyncPair()
        try pair.a.registry.apply([
            .deleteRange(namespace: .default, lower: [], upper: nil), .delete(namespace: .default, key: [0x6b]),
            .put(namespace: .default, key: [0x6b], value: .bytes([1]), lease: .permanent),
        ])
        pair.b.registry.merge(
            pair.a.registry.takeSilentOperations().operations.compactMap {
                pair.a.registry.operation(namespace: $0.key.namespace, key: $0.key.key)
            })
        try pair.converge()
        #expect(pair.b.keys() == ["k"])
    }

    @Test("Each namespace has its own limit, on peers too, and tombstones of real entries do not count")
    func limit() throws {
        var limits = RegistryLimits()
        (limits.unseenTombstonesPerNamespace, limits.rangeTombstonesPerNamespace) = (3, 2)
        let pair = try SyncPair(limits: limits)
        try pair.a.put([0xff], "v")
        for _ in 0..<2 { try pair.a.delete([0xff]) }
        try pair.a.delete([1], namespace: Namespace("other"))
        for byte in UInt8(1)...10 {
            try pair.a.delete([byte])
            try pair.a.registry.apply([.deleteRange(namespace: .default, lower: [byte], upper: [byte + 1])])
            try pair.converge()
        }
        for node in [pair.a, pair.b] {
            let counts = node.registry.counts()
            #expect(counts.tombstones == 7 && counts.unseenTombstones == 6 && counts.unseenTombstonesEvicted == 15)
            #expect(node.registry.operation(namespace: Namespace("other"), key: [1]) != nil)
            #expect(node.registry.operation(namespace: .default, key: [10]) != nil)
        }
    }

    @Test("No tombstone is left outside a cluster, by a rejected batch, or for a key that peers would reject")
    func none() throws {
        let alone = try Fixture()
        try alone.delete([1])
        let pair = try SyncPair()
        try pair.a.delete([UInt8](repeating: 1, count: 513))
        _ = refusal {
            try pair.a.registry.apply([
                .delete(namespace: .default, key: [1]),
                .delete(namespace: .default, key: [2], preconditions: [.exists]),
            ])
        }
        #expect(alone.registry.counts().tombstones == 0 && pair.a.registry.counts().tombstones == 0)
    }
}
