import CDatagram
import Synchronization

/// A concurrent hash table from owner name (exact wire form) to `NameNode`: one writer, readers without locks.
///
/// Open addressing with linear probing over atomic words: 0 empty, 1 removed, else 16 bits of hash and 48 bits of
/// address. A removed slot is not reused, so a name's new node always follows its old one and no reader misses both.
/// SAFETY: growing publishes a new slot array and retires the old one through the epochs; nodes are retired likewise.
/// User-space addresses fit in 48 bits on the platforms regdns supports (x86-64 and AArch64 Linux without LVA hints).
@safe
package final class NameTable: @unchecked Sendable {
    /// The address of the slot array. Its first word is the number of slots, which follow.
    private let array: Atomic<UInt>
    package let seed: UInt64
    /// The memory accounting for responses in this table and in the zones that share its hashes.
    let answers: AnswerMemory
    // Used only by the writer.
    private var used = 0
    private var removed = 0

    private static var countOffset: Int { 0 }
    private static var slotsOffset: Int { 8 }
    private static var slotSize: Int { 8 }

    private static let empty: UInt64 = 0
    private static let tombstone: UInt64 = 1
    private static let addressMask: UInt64 = 0x0000_ffff_ffff_ffff

    init(seed: UInt64, answers: AnswerMemory = AnswerMemory()) {
        self.seed = seed
        self.answers = answers
        array = unsafe Atomic(Self.makeArray(slots: 1024).address)
    }

    deinit { unsafe current.free() }

    /// The slot array that is published now.
    @inline(__always)
    private var current: RawBlock { unsafe RawBlock(allocatedAt: array.load(ordering: .acquiring)) }

    /// Allocates an empty array of fewer than 2^32 slots.
    static func makeArray(slots: Int) -> RawBlock {
        let block = unsafe RawBlock.allocate(slotsOffset + slots * slotSize)
        unsafe block.store(UInt64(slots), at: countOffset)
        return unsafe block
    }

    @inline(__always)
    private static func slot(_ array: RawBlock, _ index: UInt64) -> UnsafeMutablePointer<Atomic<UInt64>> {
        unsafe assert(index < count(array))
        // SAFETY: indexes come from `home` and `next`, which stay within the array; zeroed words are valid atomics.
        let offset = slotsOffset &+ slotSize &* Int(truncatingIfNeeded: index)
        return unsafe array.pointer(at: offset, count: slotSize).assumingMemoryBound(to: Atomic<UInt64>.self)
    }

    @inline(__always)
    private static func count(_ array: RawBlock) -> UInt64 { unsafe array.load(countOffset, as: UInt64.self) }

    /// Returns the first slot to probe: the low half of the hash, scaled to the size of the array.
    @inline(__always)
    private static func home(_ hash: UInt64, in array: RawBlock) -> UInt64 {
        unsafe ((hash & 0xffff_ffff) &* count(array)) >> 32
    }

    @inline(__always)
    private static func next(_ index: UInt64, in array: RawBlock) -> UInt64 {
        unsafe index &+ 1 == count(array) ? 0 : index &+ 1
    }

    /// Hash of a name in exact wire form.
    func hash(_ name: [UInt8]) -> UInt64 { unsafe Self.withSlack(name) { unsafe hash($0, name.count) } }

    /// Calls `body` with a copy of the name that has the zero padding needed for hashing and comparing.
    private static func withSlack<Value>(_ name: [UInt8], _ body: (UnsafeRawPointer) -> Value) -> Value {
        unsafe withUnsafeTemporaryAllocation(byteCount: name.count + NameNode.slack, alignment: 16) { copy in
            unsafe copy.copyBytes(from: name)
            // SAFETY: the allocation has just the name and the slack, which starts where the name ends.
            let end = unsafe copy.baseAddress.unsafelyUnwrapped + name.count
            unsafe end.initializeMemory(as: UInt8.self, repeating: 0, count: NameNode.slack)
            return unsafe body(UnsafeRawPointer(copy.baseAddress.unsafelyUnwrapped))
        }
    }

    /// Hashes the `count` bytes at `name`, which must be followed by 16 zeros.
    @inline(__always)
    func hash(_ name: UnsafeRawPointer, _ count: Int) -> UInt64 { unsafe NameHash.hash(name, count, seed) }

    /// Writes a lowercased, zero-padded copy of a name and returns its hash. See `NameHash`.
    @inline(__always)
    func fold(_ name: UnsafeRawPointer, _ count: Int, to target: UnsafeMutableRawPointer) -> UInt64 {
        unsafe NameHash.fold(name, count, to: target, seed)
    }

    /// Finds the node for `name`, which must be followed by 16 zeros. Readers must be inside an epoch.
    @inline(__always)
    func find(_ name: UnsafeRawPointer, _ count: Int, _ hash: UInt64) -> NameNode? {
        unsafe Self.find(name, count, hash, in: current)
    }

    /// Finds a name in the given slot array.
    @inline(__always)
    static func find(_ name: UnsafeRawPointer, _ count: Int, _ hash: UInt64, in array: RawBlock) -> NameNode? {
        unsafe find(hash, in: array) { unsafe $0.nameLength == count && $0.hasName(name) }
    }

    /// Finds a node by its hash alone, in a table whose nodes have no names.
    func find(hash: UInt64) -> NameNode? { unsafe Self.find(hash, in: current) { $0.hash == hash } }

    @inline(__always)
    private static func find(_ hash: UInt64, in array: RawBlock, where matches: (NameNode) -> Bool) -> NameNode? {
        var index: UInt64 = unsafe home(hash, in: array)
        while true {
            let word = unsafe slot(array, index).pointee.load(ordering: .acquiring)
            if word <= tombstone {
                if word == empty { return nil }
            } else if word >> 48 == hash >> 48 {
                let node = unsafe NameNode(address: UInt(word & addressMask))
                if matches(node) { return node }
            }
            index = unsafe next(index, in: array)
        }
    }

    /// Finds the existing node for a name, if any.
    func find(_ name: NewName) -> NameNode? {
        assert(name.bytes.count >= (name.length + 15) & ~15)
        // SAFETY: `NewName` includes the zero padding.
        return unsafe name.bytes.withUnsafeBytes { bytes in
            unsafe find(bytes.baseAddress.unsafelyUnwrapped, name.length, name.hash)
        }
    }

    /// Returns the hash of a node's full name.
    private func hash(of node: NameNode) -> UInt64 {
        guard node.isShort else { return node.hash }
        let count = node.nameLength + NameNode.slack
        return unsafe withUnsafeTemporaryAllocation(byteCount: count, alignment: 16) { bytes in
            // SAFETY: the allocation has room for exactly the name and its padding.
            let name = unsafe bytes.baseAddress.unsafelyUnwrapped
            unsafe node.write(to: name)
            return unsafe hash(UnsafeRawPointer(name), node.nameLength)
        }
    }

    package func find(_ name: [UInt8]) -> NameNode? { unsafe find(name, in: current) }

    /// Finds a name in a slot array that was built with this table's hashes.
    func find(_ name: [UInt8], in array: RawBlock) -> NameNode? {
        unsafe Self.withSlack(name) { unsafe Self.find($0, name.count, hash($0, name.count), in: array) }
    }

    /// Returns the address of a hash's first slot, for prefetching.
    @inline(__always)
    func prefetchAddress(_ hash: UInt64) -> UnsafeRawPointer {
        let array = unsafe current
        return unsafe UnsafeRawPointer(Self.slot(array, Self.home(hash, in: array)))
    }

    /// Returns the node address in a hash's first slot, or 0 if it has none. This is the second prefetching step.
    @inline(__always)
    func firstCandidate(_ hash: UInt64) -> UInt {
        let array = unsafe current
        let word = unsafe Self.slot(array, Self.home(hash, in: array)).pointee.load(ordering: .relaxed)
        return word > Self.tombstone ? UInt(word & Self.addressMask) : 0
    }

    /// Calls `body` for each name. The table must not change meanwhile.
    func forEach(_ body: (NameNode) -> Void) {
        let block = unsafe current
        let count: UInt64 = unsafe Self.count(block)
        for index in 0..<count {
            // The nodes are scattered in memory.
            let later: UInt64 = unsafe Self.slot(block, min(index + 8, count - 1)).pointee.load(ordering: .relaxed)
            unsafe cdatagram_prefetch(UnsafeRawPointer(bitPattern: UInt(later & Self.addressMask)))
            let word = unsafe Self.slot(block, index).pointee.load(ordering: .relaxed)
            if word > Self.tombstone { unsafe body(NameNode(address: UInt(word & Self.addressMask))) }
        }
    }

    // MARK: Writing, under the view's lock

    /// Inserts a node. If live and removed slots would exceed the table's capacity, it is rebuilt first, with at least
    /// a quarter of its capacity free.
    ///
    /// - Parameter hash: The hash of the node's name.
    func insert(_ node: NameNode, _ hash: UInt64, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        if used + removed >= Self.capacity(slots: slots) { move(to: slots(for: used + used / 3), &retired, epochs) }
        unsafe Self.addSlot(node, hash, in: current)
        used += 1
    }

    /// Reserves capacity for `count` more names.
    func reserve(_ count: Int, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        let wanted: Int = slots(for: used + count)
        if wanted > slots { move(to: wanted, &retired, epochs) }
    }

    /// Returns the first size, from the current one on, that holds `count` names. A size is two or three times a power
    /// of two, because a tagged instance has up to twenty names and doubling would waste much memory.
    private func slots(for count: Int) -> Int {
        var wanted: Int = slots
        while count > Self.capacity(slots: wanted) { wanted += wanted / (wanted.isMultiple(of: 3) ? 3 : 2) }
        return wanted
    }

    /// A table of a megabyte or more is filled further, because cache misses then cost more than neighboring probes.
    private static func capacity(slots: Int) -> Int { slots < 1 << 17 ? slots * 6 / 10 : slots * 3 / 4 }

    var slots: Int { unsafe Int(Self.count(current)) }

    /// Rehashes all names into a new array of `slots` slots, which drops the tombstones.
    private func move(to slots: Int, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        let block = unsafe current
        let grown = unsafe Self.makeArray(slots: slots)
        forEach { unsafe Self.addSlot($0, hash(of: $0), in: grown) }
        unsafe array.store(grown.address, ordering: .releasing)
        unsafe retired.retire(block.address, epochs)
        retired.reclaim(epochs)
        removed = 0
    }

    private static func addSlot(_ word: UInt64, _ hash: UInt64, _ block: RawBlock) {
        var index: UInt64 = unsafe home(hash, in: block)
        while unsafe slot(block, index).pointee.load(ordering: .relaxed) != empty {
            index = unsafe next(index, in: block)
        }
        unsafe slot(block, index).pointee.store(word, ordering: .releasing)
    }

    /// Inserts a node into an array, which must have an empty slot left afterwards.
    static func addSlot(_ node: NameNode, _ hash: UInt64, in array: RawBlock) {
        assert(UInt64(node.address) <= addressMask)
        unsafe addSlot((hash & ~addressMask) | UInt64(node.address), hash, array)
    }

    /// Unlinks a node; the caller retires it.
    func remove(_ node: NameNode) {
        let block = unsafe current
        var index: UInt64 = unsafe Self.home(hash(of: node), in: block)
        while true {
            let word = unsafe Self.slot(block, index).pointee.load(ordering: .relaxed)
            if word == Self.empty { return }
            if word > Self.tombstone && UInt(word & Self.addressMask) == node.address {
                unsafe Self.slot(block, index).pointee.store(Self.tombstone, ordering: .releasing)
                used -= 1
                removed += 1
                return
            }
            index = unsafe Self.next(index, in: block)
        }
    }
}
