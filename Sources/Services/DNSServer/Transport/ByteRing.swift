import Synchronization

/// A ring buffer that carries records from a DNS thread to a reader, without locks or allocation.
/// SAFETY: there is one writer and one reader at a time. `written` and `taken` only grow and are never more than
/// `capacity` apart. The bytes between them belong to the reader and all others to the writer. Each side hands bytes
/// over with a releasing store that the other loads with acquire ordering.
@safe
package final class ByteRing: @unchecked Sendable {
    /// In bytes.
    package let capacity: Int
    private let buffer: UnsafeMutableRawBufferPointer
    private let written = Atomic<Int>(0)
    private let taken = Atomic<Int>(0)

    package init(capacity: Int) {
        self.capacity = capacity
        unsafe buffer = .allocate(byteCount: capacity, alignment: 16)
    }

    deinit { unsafe buffer.deallocate() }

    /// The number of bytes that the reader has not taken yet. Only the writer may call this.
    var usedBytes: Int { written.load(ordering: .relaxed) &- taken.load(ordering: .acquiring) }

    /// Appends up to three parts as one record. Returns false if they do not fit.
    package func write(
        _ head: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer, _ third: UnsafeRawBufferPointer? = nil
    ) -> Bool {
        let size: Int = unsafe head.count &+ second.count &+ (third?.count ?? 0)
        guard capacity &- usedBytes >= size else { return false }
        let start: Int = written.load(ordering: .relaxed)
        unsafe copy(head, at: start)
        unsafe copy(second, at: start &+ head.count)
        if let third = unsafe third { unsafe copy(third, at: start &+ head.count &+ second.count) }
        written.store(start &+ size, ordering: .releasing)
        return true
    }

    /// Copies bytes into the ring at `position`, wrapping around at the end.
    private func copy(_ bytes: UnsafeRawBufferPointer, at position: Int) {
        guard bytes.count > 0, let source = bytes.baseAddress, let ring = unsafe buffer.baseAddress else { return }
        assert(bytes.count <= capacity)
        let offset: Int = position % capacity
        let first: Int = min(bytes.count, capacity - offset)
        unsafe (ring + offset).copyMemory(from: source, byteCount: first)
        if first < bytes.count { unsafe ring.copyMemory(from: source + first, byteCount: bytes.count - first) }
    }

    /// Returns the records that were written since the last call.
    package func take() -> [UInt8] {
        let (start, end): (Int, Int) = (taken.load(ordering: .relaxed), written.load(ordering: .acquiring))
        assert(start <= end && end - start <= capacity)
        guard end > start else { return [] }
        let offset: Int = start % capacity
        let first: Int = min(end - start, capacity - offset)
        let bytes = unsafe [UInt8](buffer[offset..<offset + first]) + [UInt8](buffer[..<(end - start - first)])
        taken.store(end, ordering: .releasing)
        return bytes
    }
}
