import Synchronization

/// Epoch-based reclamation for the published view.
///
/// A reader is "inside an epoch" between `enter` and `leave`. Memory that the writer has unlinked is "retired", and is
/// freed only after the readers that might still use it have left.
///
/// SAFETY: the invariants of this file:
/// - A reader announces the current epoch in its own slot before its first load of a published pointer and clears the
///   slot after its last use; it keeps no pointer in between.
/// - The writer (one at a time, under the view's lock) unlinks a block before it retires it; the retired block carries
///   the epoch of that moment. It is freed only when every announced epoch is greater, so no reader that could have
///   loaded the pointer is still inside.
/// - Slots are never freed while the process lives, so a reader's slot stays valid whatever the writer does.
@safe
final class Epochs: @unchecked Sendable {
    /// The maximum number of readers, counting DNS threads and event loops.
    static let maxReaders = 512

    private let global = Atomic<UInt64>(1)
    private let registered = Atomic<Int>(0)
    private let slots: UnsafeMutablePointer<Atomic<UInt64>>
    /// The distance between reader slots in words, so that they don't share a cache line.
    private static let stride = 8
    /// The slot value of a reader that is not inside an epoch.
    private static let idle = UInt64.max
    /// Used in debug builds to assert that there is only one writer.
    private let isAdvancing = Atomic<Bool>(false)

    init() {
        let count = Self.maxReaders * Self.stride
        unsafe slots = .allocate(capacity: count)
        for index in 0..<count {
            // SAFETY: index < count, the capacity allocated above.
            unsafe (slots + index).initialize(to: Atomic(Self.idle))
        }
    }

    deinit {
        // SAFETY: readers hold a strong reference to this object, so none is left.
        unsafe slots.deinitialize(count: Self.maxReaders * Self.stride)
        unsafe slots.deallocate()
    }

    /// Returns a slot number for a new reader, or nil if all are taken.
    func register() -> Int? {
        let number = registered.add(1, ordering: .relaxed).oldValue
        return number < Self.maxReaders ? number : nil
    }

    @inline(__always)
    func enter(_ reader: Int) {
        assert(reader >= 0 && reader < Self.maxReaders)
        // SAFETY: reader came from `register`, so it is below maxReaders. Sequentially consistent: the announcement
        // must be visible before the first pointer is loaded.
        unsafe slots[reader &* Self.stride].store(
            global.load(ordering: .sequentiallyConsistent), ordering: .sequentiallyConsistent)
    }

    @inline(__always)
    func leave(_ reader: Int) {
        assert(reader >= 0 && reader < Self.maxReaders)
        // SAFETY: as in `enter`.
        unsafe slots[reader &* Self.stride].store(Self.idle, ordering: .releasing)
    }

    /// The epoch to stamp on a block that was just unlinked.
    var current: UInt64 { global.load(ordering: .sequentiallyConsistent) }

    /// Starts a new epoch and returns the oldest one that a reader may still be in. Blocks retired before it can be
    /// freed.
    func advance() -> UInt64 {
        assert(!isAdvancing.exchange(true, ordering: .relaxed), "concurrent writers advanced the epoch")
        defer { assert(isAdvancing.exchange(false, ordering: .relaxed)) }
        let next = global.add(1, ordering: .sequentiallyConsistent).newValue
        var oldest = next
        for reader in 0..<min(registered.load(ordering: .sequentiallyConsistent), Self.maxReaders) {
            // SAFETY: reader < maxReaders.
            oldest = unsafe min(oldest, slots[reader &* Self.stride].load(ordering: .sequentiallyConsistent))
        }
        return oldest
    }
}

/// Unlinked blocks that are freed once their readers have left. Owned by the writer.
struct RetiredBlocks {
    /// The memory accounting for the responses that are retired here.
    let answers: AnswerMemory
    /// The allocator for name nodes.
    let pages = NamePages()
    /// Tags the address of a block from `pages`. All blocks are 8-byte aligned, so the low bit is free.
    private static let pageMark: UInt = 1
    private var blocks: [(address: UInt, epoch: UInt64)] = []
    /// The number of blocks that triggers reclamation. It limits memory and amortizes the scan of all readers.
    private static let threshold = 256
    /// The block count for the next reclamation. It doubles while a reader prevents freeing, to keep the cost per block
    /// constant.
    private var due = threshold

    init(_ answers: AnswerMemory = AnswerMemory()) { self.answers = answers }

    var count: Int { blocks.count }

    mutating func retire(_ address: UInt, _ epochs: Epochs) {
        blocks.append((address, epochs.current))
        if blocks.count >= due { reclaim(epochs) }
    }

    /// Retires a block that was allocated from `pages`.
    mutating func retire(pageBlock address: UInt, _ epochs: Epochs) { retire(address | Self.pageMark, epochs) }

    /// Frees every block whose readers are gone.
    mutating func reclaim(_ epochs: Epochs) {
        let oldest = epochs.advance()
        let pages = pages
        blocks.removeAll { block in
            guard block.epoch < oldest else { return false }
            if block.address & Self.pageMark == 0 {
                unsafe RawBlock(allocatedAt: block.address).freeAndRelease()
            } else {
                unsafe pages.free(RawBlock(address: block.address ^ Self.pageMark, size: NameNode.Offset.name))
            }
            return true
        }
        due = max(Self.threshold, 2 * blocks.count)
    }
}
