import Glibc

/// An immutable set of names, each with a number and a list of cached responses. It holds a zone file's names or the
/// apexes of all zones, and uses the same slots and hashes as `NameTable`.
/// SAFETY:
/// - The zero-padded nodes (`NameNode`) are contiguous in one block, 16-byte aligned. The block grows only while it is
///   being built, and the slots get addresses once it no longer moves.
/// - `usedBytes` is the used size of the block, so walking from node to node ends exactly there.
/// - Readers reach the blocks through a `ZoneTable` that the epochs keep alive, so `deinit` runs when no reader is
///   left.
@safe
package final class FixedNames: @unchecked Sendable {
    /// The hash slots, in the format of `NameTable`.
    let slots: RawBlock
    private let nodes: RawBlock
    private let usedBytes: Int
    let count: Int
    private let answers: AnswerMemory

    fileprivate init(slots: RawBlock, nodes: RawBlock, usedBytes: Int, count: Int, answers: AnswerMemory) {
        self.answers = answers
        unsafe self.slots = slots
        unsafe self.nodes = nodes
        self.usedBytes = usedBytes
        self.count = count
    }

    deinit {
        forEach { $0.freeAnswers(answers) }
        unsafe slots.free()
        unsafe nodes.free()
    }

    /// Finds a lowercased name, using the hash function of `table`.
    package func find(_ name: [UInt8], _ table: NameTable) -> NameNode? { unsafe table.find(name, in: slots) }

    /// Calls `body` for each name in insertion order.
    package func forEach(_ body: (NameNode) -> Void) {
        var offset = 0
        while let (node, next) = name(at: offset) {
            body(node)
            offset = next
        }
    }

    /// Returns the node at `offset` and the offset of the next one, or nil at the end. Start at 0.
    func name(at offset: Int) -> (name: NameNode, next: Int)? {
        guard offset < usedBytes else { return nil }
        let node = unsafe NameNode(address: nodes.address &+ UInt(offset))
        assert(offset.isMultiple(of: 16) && offset + Self.size(node.nameLength) <= usedBytes)
        return (node, offset + Self.size(node.nameLength))
    }

    /// Returns the aligned size of a node whose name has `length` bytes.
    fileprivate static func size(_ length: Int) -> Int { (NameNode.size(length) + 15) & ~15 }

    /// Builds a `FixedNames`, merging duplicates.
    /// SAFETY: while building, a slot holds a node's offset in units of 16 bytes, plus one so that 0 means empty.
    @safe
    struct Builder: ~Copyable {
        private let table: NameTable
        private var nodes: RawBlock
        private var capacity: Int
        private var usedBytes = 0
        private var slots: [UInt32]
        private(set) var count = 0
        /// A padded buffer for the name being added.
        private let name = unsafe RawBlock.allocate(512)

        /// - Parameter expected: The estimated number of names.
        init(table: NameTable, expected: Int) {
            self.table = table
            // Start with an estimated 64 bytes per node.
            capacity = max(expected, 1) * 64
            unsafe nodes = .allocate(capacity + NameNode.slack)
            slots = Array(repeating: 0, count: Self.slotCount(expected))
        }

        deinit {
            unsafe nodes.free()
            unsafe name.free()
        }

        /// Returns a power of two that keeps the load factor at or below 60%.
        private static func slotCount(_ names: Int) -> Int {
            var count = 8
            while count * 6 < (names + 1) * 10 { count *= 2 }
            return count
        }

        private func node(_ offset: Int) -> NameNode {
            unsafe NameNode(address: nodes.address &+ UInt(offset))
        }

        /// Adds a wire-format name of at most 255 bytes, and returns its number and whether it is new. Numbers are
        /// sequential from 0 unless `number` is given.
        mutating func add(_ wire: ArraySlice<UInt8>, number: UInt32? = nil) -> (number: UInt32, isNew: Bool) {
            unsafe name.copy(wire, at: 0)
            for position in 0..<16 { unsafe name.store(UInt8(0), at: wire.count + position) }
            let text = unsafe UnsafeRawPointer(name.pointer(at: 0, count: wire.count + NameNode.slack))
            let hash = unsafe table.hash(text, wire.count)
            var slot = Int(truncatingIfNeeded: hash) & (slots.count - 1)
            while slots[slot] != 0 {
                let known = node((Int(slots[slot]) - 1) * 16)
                if known.hash == hash, known.nameLength == wire.count,
                    unsafe NameHash.same(text, known.ownBytes, wire.count)
                {
                    return (known.number, false)
                }
                slot = (slot + 1) & (slots.count - 1)
            }
            let number = number ?? UInt32(truncatingIfNeeded: count)
            let offset = append(hash: hash, number: number, length: wire.count)
            slots[slot] = UInt32(offset / 16 + 1)
            count += 1
            if count * 10 > slots.count * 6 { growSlots() }
            return (number, true)
        }

        /// Appends a node for the name in the `name` buffer, and returns its offset.
        private mutating func append(hash: UInt64, number: UInt32, length: Int) -> Int {
            let size = FixedNames.size(length)
            if usedBytes + size > capacity {
                let larger = unsafe RawBlock.allocate(capacity * 2 + 512 + NameNode.slack)
                // SAFETY: both blocks have at least `usedBytes` bytes.
                unsafe larger.pointer(at: 0, count: usedBytes).copyMemory(
                    from: nodes.pointer(at: 0, count: usedBytes), byteCount: usedBytes)
                unsafe nodes.free()
                unsafe nodes = larger
                capacity = capacity * 2 + 512
            }
            let offset = usedBytes
            usedBytes += size
            let node = unsafe NameNode(block: nodes.slice(at: offset, count: size))
            node.fill(hash: hash, number: number, length: length)
            // SAFETY: `size` has room for the name, and `name` holds it.
            unsafe node.block.pointer(at: NameNode.Offset.name, count: length).copyMemory(
                from: name.pointer(at: 0, count: length), byteCount: length)
            return offset
        }

        private mutating func growSlots() {
            var larger = [UInt32](repeating: 0, count: slots.count * 2)
            for position in slots where position != 0 {
                var slot = Int(truncatingIfNeeded: node((Int(position) - 1) * 16).hash) & (larger.count - 1)
                while larger[slot] != 0 { slot = (slot + 1) & (larger.count - 1) }
                larger[slot] = position
            }
            slots = larger
        }

        /// Returns the finished, immutable set.
        consuming func finish() -> FixedNames {
            let array = unsafe NameTable.makeArray(slots: slots.count)
            for position in slots where position != 0 {
                let node = node((Int(position) - 1) * 16)
                unsafe NameTable.addSlot(node, node.hash, in: array)
            }
            let names = unsafe FixedNames(
                slots: array, nodes: nodes, usedBytes: usedBytes, count: count, answers: table.answers)
            // `names` now owns the block. Leave a dummy for `deinit` to free.
            unsafe nodes = .allocate(1)
            return names
        }
    }
}
