public import Synchronization

/// The deadlines of all leases, as one atomic value per lease slot. Only the store's writer updates them; any thread
/// can read them without a lock.
///
/// The DNS server reads them to compute TTLs, so a renewal is a single atomic store and publishes no change. A slot
/// retains its last deadline after its lease ends and is reused as late as possible. A reader with a stale slot
/// therefore sees a past deadline or one that still limits the TTL, never an unlimited one.
///
/// A value of 0 or more is a deadline in milliseconds on the store's monotonic clock; `Int64.max` means a suspended
/// lease or no lease. A negative value encodes a maximum TTL of `n` milliseconds: `-(2 * n) - 1` for a lease that
/// another node owns, and `-(2 * n) - 2` for one that has expired but is preserved.
// SAFETY: `@unchecked Sendable`: the directory and its chunks are only reached through atomics, are never moved, and
// are freed only by `deinit`. A chunk is filled before its pointer is published with release order.
@safe @usableFromInline
package final class LeaseDeadlines: @unchecked Sendable {
    /// The slot of entries without a lease.
    package static let none: UInt32 = .max

    @usableFromInline typealias Chunk = UnsafeMutablePointer<Atomic<Int64>>
    /// The base-2 logarithm of the number of deadlines per chunk. A chunk takes 32 KiB.
    @usableFromInline static var chunkBits: UInt32 { 12 }
    static var chunkSize: Int { 1 << Int(chunkBits) }

    /// One atomic pointer per chunk, nil until a slot in that chunk is first used.
    @usableFromInline let directory: UnsafeMutablePointer<Atomic<Chunk?>>
    @usableFromInline let chunkCount: Int

    /// Creates a table with at least `capacity` slots. Chunks are allocated on first use.
    package init(capacity: Int) {
        let count = (min(max(capacity, 1), 1 << 24) + Self.chunkSize - 1) / Self.chunkSize
        chunkCount = count
        // SAFETY: exactly `count` elements are allocated and all of them initialised.
        unsafe directory = .allocate(capacity: count)
        for index in 0..<count { unsafe (directory + index).initialize(to: Atomic(nil)) }
    }

    deinit {
        // SAFETY: no readers remain, and every published chunk holds `chunkSize` initialised elements.
        for index in 0..<chunkCount {
            if let chunk = unsafe directory[index].load(ordering: .acquiring) {
                unsafe chunk.deinitialize(count: Self.chunkSize)
                unsafe chunk.deallocate()
            }
        }
        unsafe directory.deinitialize(count: chunkCount)
        unsafe directory.deallocate()
    }

    /// The storage for `maxAnswerSeconds`. `UInt32.max` means no limit.
    private let answerSecondsLimit = Atomic<UInt32>(.max)

    /// A cap on the TTL of all registry answers, in seconds. Lowered, for example, while an external store is
    /// unreachable. Thread-safe.
    package var maxAnswerSeconds: UInt32 {
        get { answerSecondsLimit.load(ordering: .relaxed) }
        set { answerSecondsLimit.store(newValue, ordering: .relaxed) }
    }

    private let preserved = Atomic<Int>(0)

    /// The number of expired leases that are preserved. While it is 0, answers need no preservation check. Written by
    /// the store's writer and readable from any thread.
    package internal(set) var preservedCount: Int {
        get { preserved.load(ordering: .relaxed) }
        set { preserved.store(newValue, ordering: .relaxed) }
    }

    /// Returns the slot value for a lease that another node owns. It limits the TTL to half the lease's duration.
    static func remoteValue(lengthMilliseconds: Int64) -> Int64 { -(max(0, lengthMilliseconds) & ~1) - 1 }

    /// The slot value for an expired, preserved lease. It limits the TTL to 5 s, as the replication contract specifies.
    static let expiredAndPreserved: Int64 = -(2 * 5_000) - 2

    /// The maximum number of slots.
    package var capacity: Int { chunkCount * Self.chunkSize }

    /// Returns a slot's raw value, encoded as described on the type. Lock-free and thread-safe. An unknown slot reads
    /// as no lease.
    @inlinable
    package func deadline(_ slot: UInt32) -> Int64 {
        let index = Int(slot >> Self.chunkBits)
        guard index < chunkCount else { return .max }
        // SAFETY: `index` is below the number of directory entries; a published chunk has 2^chunkBits elements.
        guard let chunk = unsafe directory[index].load(ordering: .acquiring) else { return .max }
        return unsafe chunk[Int(slot & ((1 << Self.chunkBits) - 1))].load(ordering: .relaxed)
    }

    /// Returns whether the slot's lease has expired but is preserved. Only the node that tracks the lease's deadline
    /// knows this.
    @inlinable
    package func isPreserved(_ slot: UInt32) -> Bool {
        let deadline = deadline(slot)
        return deadline < 0 && deadline & 1 == 0
    }

    /// Returns the maximum TTL, in milliseconds, of an answer that depends on this lease.
    ///
    /// This is the remaining time if this node owns the lease, half its duration if another node does, 5 s if it is
    /// preserved, and `Int64.max` if no lease applies.
    @inlinable
    package func answerMilliseconds(_ slot: UInt32, now: Int64) -> Int64 {
        let deadline = deadline(slot)
        if deadline == .max { return .max }
        return deadline < 0 ? -(deadline + 1) / 2 : max(0, deadline &- now)
    }

    /// Sets a slot. Only the store's writer calls this.
    func set(_ slot: UInt32, _ value: Int64) {
        let index = Int(slot >> Self.chunkBits)
        guard index < chunkCount else { return }
        let offset = Int(slot & ((1 << Self.chunkBits) - 1))
        // SAFETY: as in `deadline`. A new chunk is wholly initialised before it is published, and only one writer
        // exists, so none is published twice.
        if let chunk = unsafe directory[index].load(ordering: .relaxed) {
            unsafe chunk[offset].store(value, ordering: .relaxed)
            return
        }
        let chunk = Chunk.allocate(capacity: Self.chunkSize)
        for element in 0..<Self.chunkSize {
            unsafe (chunk + element).initialize(to: Atomic(element == offset ? value : Int64.max))
        }
        unsafe directory[index].store(chunk, ordering: .releasing)
    }
}
