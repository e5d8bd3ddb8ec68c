import DNSServer
import Synchronization

/// Carries queries and responses from a DNS thread to the logging thread.
/// SAFETY: there is one writer and one reader at a time. Records are read with the lengths stored in their header.
@safe
final class TapRing: QueryRecorder {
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
    private let ring: ByteRing
    private let missed = Atomic<Int>(0)

    init(capacity: Int, storesMessages: Bool, sample: QuerySampler?) {
        ring = ByteRing(capacity: capacity)
        self.storesMessages = storesMessages
        self.sample = sample
    }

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
        let isWritten: Bool = unsafe withUnsafeBytes(of: head) { bytes in
            unsafe ring.write(
                bytes, UnsafeRawBufferPointer(rebasing: query.prefix(head.query)),
                UnsafeRawBufferPointer(rebasing: answer.prefix(head.answer)))
        }
        if !isWritten { missed.store(missed.load(ordering: .relaxed) &+ 1, ordering: .relaxed) }
    }

    // MARK: Reading

    /// Passes the entries added since the last call to `body`.
    func take(_ body: (TappedQuery) -> Void) { read(ring.take(), body) }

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
