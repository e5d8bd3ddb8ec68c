import DNSServer
import Synchronization

/// A ring buffer that carries queries and responses from a DNS thread to the logging thread.
/// SAFETY: there is one writer and one reader at a time. `written` and `taken` only grow and are never more than
/// `capacity` apart. The bytes between them belong to the reader and all others to the writer. Each side hands bytes
/// over with a releasing store that the other loads with acquire ordering. Records are read with the lengths stored in
/// their header.
@safe
final class TapRing: QueryRecorder, @unchecked Sendable {
    /// The header that precedes each record's bytes.
    private struct Head: BitwiseCopyable {
        var metadata: QueryMetadata
        /// The number of query bytes that follow, and then the number of response bytes.
        var query: Int
        var answer: Int
    }

    /// The size of a DNS header. Unless `storesMessages`, only this much of a response is stored, and `questionEnd`
    /// bytes of a query.
    static let headerSize = 12
    static let questionEnd = headerSize + TreeName.maxBytes + 4

    /// Whether the ring stores complete messages, including upstream ones.
    let storesMessages: Bool
    private let sample: QuerySampler?
    private let capacity: Int
    private let buffer: UnsafeMutableRawBufferPointer
    private let written = Atomic<Int>(0)
    private let taken = Atomic<Int>(0)
    private let missed = Atomic<Int>(0)

    init(capacity: Int, storesMessages: Bool, sample: QuerySampler?) {
        self.capacity = capacity
        self.storesMessages = storesMessages
        self.sample = sample
        unsafe buffer = .allocate(byteCount: capacity, alignment: 16)
    }

    deinit { unsafe buffer.deallocate() }

    // MARK: Writing

    func isDue(now: Int64) -> Bool { sample?.isDue(now: now) ?? true }

    func record(
        _ metadata: QueryMetadata, _ query: UnsafeRawBufferPointer, _ answer: UnsafeRawBufferPointer, now: Int64
    ) {
        if !storesMessages, unsafe answer.isEmpty || metadata.isForwarded { return }
        if let sample, !sample.wants(now: now) { return }
        var head = Head(metadata: metadata, query: query.count, answer: answer.count)
        head.metadata.answerLength = answer.count
        if !storesMessages {
            head.query = min(head.query, Self.questionEnd)
            head.answer = min(head.answer, Self.headerSize)
        }
        let size = MemoryLayout<Head>.size &+ head.query &+ head.answer
        let start = written.load(ordering: .relaxed)
        guard capacity &- (start &- taken.load(ordering: .acquiring)) >= size else {
            missed.store(missed.load(ordering: .relaxed) &+ 1, ordering: .relaxed)
            return
        }
        unsafe withUnsafeBytes(of: &head) { unsafe copy($0, $0.count, at: start) }
        unsafe copy(query, head.query, at: start &+ MemoryLayout<Head>.size)
        unsafe copy(answer, head.answer, at: start &+ MemoryLayout<Head>.size &+ head.query)
        written.store(start &+ size, ordering: .releasing)
    }

    /// Copies `count` bytes into the ring at `position`, wrapping around at the end.
    private func copy(_ bytes: UnsafeRawBufferPointer, _ count: Int, at position: Int) {
        guard count > 0, let source = bytes.baseAddress, let ring = unsafe buffer.baseAddress else { return }
        assert(count <= bytes.count && count <= capacity)
        let offset = position % capacity
        let first = min(count, capacity - offset)
        unsafe (ring + offset).copyMemory(from: source, byteCount: first)
        if first < count { unsafe ring.copyMemory(from: source + first, byteCount: count - first) }
    }

    // MARK: Reading

    /// Passes the entries added since the last call to `body`.
    func take(_ body: (TappedQuery) -> Void) {
        let start = taken.load(ordering: .relaxed)
        let end = written.load(ordering: .acquiring)
        assert(start <= end && end - start <= capacity)
        guard end > start else { return }
        let offset = start % capacity
        let first = min(end - start, capacity - offset)
        let bytes = unsafe [UInt8](buffer[offset..<offset + first]) + [UInt8](buffer[..<(end - start - first)])
        taken.store(end, ordering: .releasing)
        read(bytes, body)
    }

    /// The total number of queries dropped because the ring was full.
    var droppedCount: Int { missed.load(ordering: .relaxed) }

    private func read(_ bytes: [UInt8], _ body: (TappedQuery) -> Void) {
        var position = 0
        while position + MemoryLayout<Head>.size <= bytes.count {
            let head = unsafe bytes.withUnsafeBytes {
                unsafe $0.loadUnaligned(fromByteOffset: position, as: Head.self)
            }
            let query = position + MemoryLayout<Head>.size
            let answer = query + head.query
            position = answer + head.answer
            body(TappedQuery(metadata: head.metadata, query: bytes[query..<answer], answer: bytes[answer..<position]))
        }
    }
}
