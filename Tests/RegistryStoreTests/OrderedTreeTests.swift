import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Checks `OrderedTree` against a sorted array.
struct OrderedTreeTests {
    private final class Item: Sendable {
        let head: String?
        let tail: [UInt8]?
        init(_ head: String?, _ tail: [UInt8]?) {
            self.head = head
            self.tail = tail
        }

        var bytes: [UInt8] { ItemOrder.sortBytes(of: self).joined }
    }

    private enum ItemOrder: TreeOrder {
        static func sortBytes(of element: Item) -> SortBytes {
            switch (element.head, element.tail) {
            case (let head?, let tail?): return SortBytes(head, then: tail)
            case (let head?, nil): return SortBytes(head)
            case (nil, let tail?): return SortBytes(tail)
            case (nil, nil): return SortBytes("")
            }
        }
    }

    /// Returns an item with one of several key shapes: short and often colliding, long common prefix, head and tail,
    /// hex number, or random bytes.
    private static func item(_ shape: Int, _ random: inout SeededRandom) -> Item {
        switch shape {
        case 0: return Item(nil, (0..<random.below(4)).map { _ in UInt8(random.below(3)) })
        case 1: return Item(nil, Array("/skydns/local/skydns/service/\(random.below(500))".utf8))
        case 2: return Item("s\(random.below(5))", Array("/k\(random.below(200))".utf8))
        case 3: return Item(String(random.next() % 1000, radix: 16), nil)
        default: return Item(nil, random.bytes(random.below(12)))
        }
    }

    @Test("Random inserts and removals agree with a sorted array", arguments: 0..<5)
    func againstArray(shape: Int) throws {
        var random = SeededRandom.fromEnvironment()
        let seed = random.seed
        var tree = OrderedTree<ItemOrder>()
        var oracle: [[UInt8]: Item] = [:]
        for step in 0..<6000 {
            let item = Self.item(shape, &random)
            // Mostly insert at first, and mostly remove later.
            if random.below(6000) > step / 2 + 1000 {
                let replaced = tree.insert(item)
                #expect(replaced === oracle.updateValue(item, forKey: item.bytes), "seed \(seed)")
            } else {
                let removed = tree.remove(item.bytes)
                #expect(removed === oracle.removeValue(forKey: item.bytes), "seed \(seed)")
            }
            if step % 97 == 0 {
                let problem = tree.checkInvariants()
                #expect(problem == nil, "seed \(seed), step \(step)")
            }
            if step % 199 == 0 { compare(tree, oracle, probe: Self.item(shape, &random).bytes, seed) }
        }
        for bytes in oracle.keys.shuffled(using: &random) {
            let removed = tree.remove(bytes)
            #expect(removed != nil, "seed \(seed)")
        }
        let count = tree.count
        let problem = tree.checkInvariants()
        #expect(count == 0)
        #expect(problem == nil, "seed \(seed)")
    }

    private func compare(
        _ tree: borrowing OrderedTree<ItemOrder>, _ oracle: [[UInt8]: Item], probe: [UInt8], _ seed: UInt64
    ) {
        let sorted = oracle.keys.sorted { $0.lexicographicallyPrecedes($1) }
        var walked: [[UInt8]] = []
        tree.forEach { item in
            walked.append(item.bytes)
            return true
        }
        #expect(walked == sorted, "seed \(seed)")
        let before = sorted.prefix { $0.lexicographicallyPrecedes(probe) }
        let count = tree.count
        let rank = tree.rank(probe)
        let last = tree.last(before: probe)?.bytes
        let first = tree.first(atOrAfter: probe)?.bytes
        let found = tree.find(probe)
        #expect(count == sorted.count, "seed \(seed)")
        #expect(rank == before.count, "seed \(seed)")
        #expect(last == before.last, "seed \(seed)")
        #expect(first == sorted.dropFirst(before.count).first, "seed \(seed)")
        #expect(found === oracle[probe], "seed \(seed)")
    }

    @Test("Ascending inserts leave nodes nearly full", arguments: [false, true])
    func sequential(isDescending: Bool) {
        var tree = OrderedTree<ItemOrder>()
        for index in 0..<5000 {
            let number = isDescending ? 4999 - index : index
            tree.insert(Item(nil, [UInt8(number >> 8), UInt8(number & 255)]))
        }
        let count = tree.count
        let problem = tree.checkInvariants()
        let leaves = tree.root.content.children.reduce(0) { $0 + max(1, $1.content.children.count) }
        #expect(count == 5000)
        #expect(problem == nil)
        if !isDescending { #expect(leaves <= 5000 / 50) }
    }

    @Test("Iteration starts at the probe and stops on request")
    func walk() {
        var tree = OrderedTree<ItemOrder>()
        for number in stride(from: 0, to: 1000, by: 2) {
            tree.insert(Item(nil, [UInt8(number >> 8), UInt8(number & 255)]))
        }
        for start in 0..<1001 {
            var seen: [[UInt8]] = []
            tree.forEach(from: [UInt8(start >> 8), UInt8(start & 255)]) { item in
                seen.append(item.bytes)
                return seen.count < 3
            }
            let first = start + start % 2
            let expected = stride(from: first, to: min(first + 6, 1000), by: 2).map {
                [UInt8($0 >> 8), UInt8($0 & 255)]
            }
            #expect(seen == expected)
        }
    }

    @Test("A tree and its copies change independently", arguments: 0..<5)
    func copies(shape: Int) {
        var random = SeededRandom.fromEnvironment()
        var tree = OrderedTree<ItemOrder>()
        var copies: [(tree: OrderedTree<ItemOrder>, bytes: [[UInt8]])] = []
        for step in 0..<4000 {
            let item = Self.item(shape, &random)
            if random.below(3) > 0 { tree.insert(item) } else { tree.remove(item.bytes) }
            if step % 250 == 0 { copies.append((tree, tree.elements.map(\.bytes))) }
            if step % 333 == 0, !copies.isEmpty {
                // Changing one copy must not affect the others.
                let position = random.below(copies.count)
                copies[position].tree.insert(item)
                copies[position].bytes = copies[position].tree.elements.map(\.bytes)
            }
        }
        for copy in copies {
            #expect(copy.tree.elements.map(\.bytes) == copy.bytes, "seed \(random.seed)")
            #expect(copy.tree.checkInvariants() == nil, "seed \(random.seed)")
        }
    }

    @Test("Bulk inserts and removals match individual ones", arguments: 0..<5)
    func runs(shape: Int) {
        var random = SeededRandom.fromEnvironment()
        let seed = random.seed
        var tree = OrderedTree<ItemOrder>()
        var oracle: [[UInt8]: Item] = [:]
        for step in 0..<200 {
            let copy = tree
            let before = copy.elements
            if random.below(5) < 3 {
                var run: [[UInt8]: Item] = [:]
                for _ in 0..<random.below(600) {
                    let item = Self.item(shape, &random)
                    run[item.bytes] = item
                }
                let items = ItemOrder.sorted(run.values.shuffled(using: &random))
                let replaced = tree.insert(all: items)
                let expected = items.compactMap { oracle.updateValue($0, forKey: $0.bytes) }
                #expect(replaced.elementsEqual(expected, by: ===), "seed \(seed), step \(step)")
            } else {
                let start = random.below(before.count + 1)
                let end = random.below(4) == 0 ? before.count : start + random.below(before.count - start + 1)
                // Remove either a whole range or a random subset of it.
                let every = 1 + random.below(6)
                let run = before[start..<end].filter { _ in random.below(every) == 0 }
                if random.below(3) == 0 {
                    tree.remove(scattered: run.shuffled(using: &random))
                } else {
                    tree.remove(all: run)
                }
                for item in run { oracle[item.bytes] = nil }
            }
            #expect(tree.checkInvariants() == nil, "seed \(seed), step \(step)")
            let sorted = oracle.values.sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) }
            #expect(tree.elements.elementsEqual(sorted, by: ===), "seed \(seed), step \(step)")
            #expect(copy.elements.elementsEqual(before, by: ===), "seed \(seed), step \(step)")
        }
    }
}
