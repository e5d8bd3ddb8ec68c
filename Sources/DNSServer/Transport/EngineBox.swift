import DNSWire

/// An engine as an object, for the threads and event loops that own one each, with an output buffer.
///
/// SAFETY: the invariants of this file: used by its owner only, one call at a time; `Sendable` because it is handed
/// over
/// once, before its owner starts. Queries given as arrays get 64 octets of slack here; the scratch has room for
/// `streamMax` octets and an answer behind them.
@safe
final class EngineBox: @unchecked Sendable {
    /// Of the longest answer with its slack.
    static let answerSize = 65_535 + 128
    /// Pages that are never written to cost nothing.
    private static let scratchSize = streamMax + 2 + answerSize

    var value: AnswerEngine
    let latency = LatencyHistogram()
    /// Whether somebody writes questions down.
    let isTapped: Bool
    /// Rings of the engine's owner alone.
    private let taps: [TapRing]
    private var measuredAt = Int64.min
    let scratch = unsafe RawBlock.allocate(scratchSize)

    init(_ value: consuming AnswerEngine, taps: [TapRing] = []) {
        self.value = value
        self.taps = taps
        isTapped = !taps.isEmpty
    }

    deinit { unsafe scratch.free() }

    /// Whether what comes at `now` is measured, and from when on: once in a millisecond, so that a thread reads the
    /// clock for it less often the more it has to do.
    func startMeasuring(now: Int64) -> ContinuousClock.Instant? {
        guard now != measuredAt else { return nil }
        measuredAt = now
        return .now
    }

    func flush(to totals: EngineTotals) {
        totals.add(value.counters)
        value.counters = EngineCounters()
    }

    /// Answers a query, inside an epoch. Its octets are in the scratch: read them with `withAnswer`.
    /// Returns their number, 0 to stay silent, -1 when the engine's `deferral` says what to do.
    func answer(_ query: [UInt8], transport: AnswerEngine.Transport, client: ClientAddress) -> Int {
        let padded = query + [UInt8](repeating: 0, count: 64)
        return unsafe padded.withUnsafeBytes { bytes in
            unsafe value.answer(
                bytes.baseAddress.unsafelyUnwrapped, length: query.count,
                out: scratch.pointer(at: 0, count: Self.answerSize),
                capacity: Self.answerSize, transport: transport, client: client)
        }
    }

    /// The second try of a deferred query, now that its external parts are known. Returns as `answer`.
    func answer(
        _ query: [UInt8], externals: [ExternalQuestion: ExternalAnswer], transport: AnswerEngine.Transport,
        client: ClientAddress
    ) -> Int {
        let padded = query + [UInt8](repeating: 0, count: 64)
        return unsafe padded.withUnsafeBytes { bytes in
            unsafe value.answer(
                bytes.baseAddress.unsafelyUnwrapped, length: query.count, externals: externals,
                out: scratch.pointer(at: 0, count: Self.answerSize),
                capacity: Self.answerSize, transport: transport, client: client)
        }
    }

    /// Whether somebody wants a question that is answered now, in monotonic milliseconds.
    func isWanted(now: Int64) -> Bool { isTapped && taps.contains { $0.isDue(now: now) } }

    /// Hands a question and its answer to those who write them down.
    ///
    /// - Parameter now: monotonic milliseconds.
    func note(
        _ facts: QuestionFacts, _ query: UnsafeRawBufferPointer, _ answer: UnsafeRawBufferPointer, now: Int64
    ) {
        for tap in taps { unsafe tap.note(facts, query, answer, now: now) }
    }

    /// The same of messages that are arrays.
    func note(_ facts: QuestionFacts, _ query: [UInt8], _ answer: [UInt8], now: Int64) {
        for tap in taps { tap.note(facts, query, answer, now: now) }
    }

    /// Answers a query for who asks why. Returns as `answer`.
    func explain(_ query: [UInt8], externals: [ExternalQuestion: ExternalAnswer], notes: AnswerNotes) -> Int {
        let padded = query + [UInt8](repeating: 0, count: 64)
        return unsafe padded.withUnsafeBytes { bytes in
            unsafe value.explain(
                bytes.baseAddress.unsafelyUnwrapped, length: query.count, externals: externals,
                out: scratch.pointer(at: 0, count: Self.answerSize),
                capacity: Self.answerSize, notes: notes)
        }
    }

    /// The first `length` octets of the scratch.
    func withAnswer<R>(_ length: Int, _ body: (UnsafeRawBufferPointer) -> R) -> R {
        let count = min(max(0, length), Self.scratchSize)
        return unsafe body(UnsafeRawBufferPointer(start: scratch.pointer(at: 0, count: count), count: count))
    }

    func answerBytes(_ length: Int) -> [UInt8] { unsafe withAnswer(length) { unsafe [UInt8]($0) } }
}
