import Synchronization

/// Questions and answers on their way from the thread that has them to the one that writes them down.
///
/// SAFETY: the invariants of this file: one thread notes at a time, and one takes at a time. `written` and `taken` only
/// grow, and never are more than `capacity` apart. The octets between them are the reader's, all others the writer's;
/// each hands its octets over by a releasing store, which the other one loads acquiring. Records are read back with the
/// lengths that were written with them.
@safe
final class TapRing: @unchecked Sendable {
    /// What stands before the octets of a record.
    private struct Head: BitwiseCopyable {
        var facts: QuestionFacts
        var query: Int
        var answer: Int
    }

    /// Of what a tap keeps that wants no whole messages: an answer's header, and the longest question, behind a name
    /// its type and class.
    static let headerOctets = 12
    static let questionEnd = headerOctets + TreeName.octetsMax + 4

    /// Whether it takes whole messages, of the forwarder too.
    let isWhole: Bool
    private let sample: QuestionSample?
    private let capacity: Int
    private let block: RawBlock
    private let written = Atomic<Int>(0)
    private let taken = Atomic<Int>(0)
    private let missed = Atomic<Int>(0)

    init(capacity: Int, isWhole: Bool, sample: QuestionSample?) {
        self.capacity = capacity
        self.isWhole = isWhole
        self.sample = sample
        unsafe block = RawBlock.allocate(capacity)
    }

    deinit { unsafe block.free() }

    // MARK: The writer

    /// Whether a question that is answered at `now` may be wanted, for who asks before it gathers what is to be noted.
    func isDue(now: Int64) -> Bool { sample?.isDue(now: now) ?? true }

    /// Takes a question with its answer, which is empty when none was given. Waits for nothing.
    ///
    /// - Parameter now: monotonic milliseconds, for samples.
    func note(
        _ facts: QuestionFacts, _ query: UnsafeRawBufferPointer, _ answer: UnsafeRawBufferPointer, now: Int64
    ) {
        if !isWhole, unsafe answer.isEmpty || facts.isForwarded { return }
        if let sample, !sample.wants(now: now) { return }
        var head = Head(facts: facts, query: query.count, answer: answer.count)
        head.facts.answerLength = answer.count
        if !isWhole {
            head.query = min(head.query, Self.questionEnd)
            head.answer = min(head.answer, Self.headerOctets)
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

    /// The same of messages that are arrays.
    func note(_ facts: QuestionFacts, _ query: [UInt8], _ answer: [UInt8], now: Int64) {
        unsafe query.withUnsafeBytes { query in
            unsafe answer.withUnsafeBytes { answer in unsafe note(facts, query, answer, now: now) }
        }
    }

    /// Copies the first octets to a place that goes on behind the end at the beginning.
    private func copy(_ octets: UnsafeRawBufferPointer, _ count: Int, at place: Int) {
        guard count > 0, let source = octets.baseAddress else { return }
        let offset = place % capacity
        let first = min(count, capacity - offset)
        unsafe block.pointer(at: offset, count: first).copyMemory(from: source, byteCount: first)
        if first < count {
            unsafe block.pointer(at: 0, count: count - first).copyMemory(from: source + first, byteCount: count - first)
        }
    }

    // MARK: The reader

    /// Hands over what has come since the last call.
    func take(_ body: (TappedQuestion) -> Void) {
        let start = taken.load(ordering: .relaxed)
        let end = written.load(ordering: .acquiring)
        guard end > start else { return }
        let offset = start % capacity
        let first = min(end - start, capacity - offset)
        let octets = unsafe block.bytes(offset, first) + block.bytes(0, end - start - first)
        taken.store(end, ordering: .releasing)
        read(octets, body)
    }

    /// Questions that found no room, since the start.
    var leftOut: Int { missed.load(ordering: .relaxed) }

    private func read(_ octets: [UInt8], _ body: (TappedQuestion) -> Void) {
        var place = 0
        while place + MemoryLayout<Head>.size <= octets.count {
            let head = unsafe octets.withUnsafeBytes { unsafe $0.loadUnaligned(fromByteOffset: place, as: Head.self) }
            let query = place + MemoryLayout<Head>.size
            let answer = query + head.query
            place = answer + head.answer
            body(TappedQuestion(facts: head.facts, query: octets[query..<answer], answer: octets[answer..<place]))
        }
    }
}
