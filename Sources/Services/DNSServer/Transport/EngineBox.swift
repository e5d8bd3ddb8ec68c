import DNSWire

/// A reference wrapper for an engine and its output buffer. Each thread and event loop owns one.
/// SAFETY: only the owner uses the box, one call at a time. It is `Sendable` because it is handed over once, before its
/// owner starts. Queries passed as arrays get 64 bytes of padding here. The scratch buffer has room for
/// `maxStreamBytes` bytes plus one response.
@safe
package final class EngineBox: @unchecked Sendable {
    /// The size of the longest response, including padding.
    static let answerSize = WireFormat.maxTCPSize + 128
    /// Untouched pages use no physical memory.
    private static let scratchSize = maxStreamBytes + 2 + answerSize

    var value: AnswerEngine
    let latency = LatencyHistogram()
    /// Whether there are any query taps.
    let isTapped: Bool
    /// The tap rings, which only this engine's owner writes to.
    private let taps: [any QueryRecorder]
    /// Nil if lookups are not counted.
    let lookups: LookupFilter.Writer?
    private let lookupFilter: LookupFilter?
    /// When the last timed batch started, in monotonic milliseconds.
    private var measuredAt = Int64.min
    let scratch = unsafe RawBlock.allocate(scratchSize)

    init(_ value: consuming AnswerEngine, taps: [any QueryRecorder] = [], lookups: LookupFilter? = nil) {
        self.value = value
        self.lookups = lookups?.writer
        lookupFilter = lookups
        self.taps = taps
        isTapped = !taps.isEmpty
    }

    deinit { unsafe scratch.free() }

    /// Returns a start time if this batch should be timed. At most one batch per millisecond is, so the clock is read
    /// less often per query under load.
    func startMeasuring(now: Int64) -> ContinuousClock.Instant? {
        guard now != measuredAt else { return nil }
        measuredAt = now
        return .now
    }

    /// Adds the engine's counters to the totals and resets them.
    package func flush(to totals: EngineTotals) {
        totals.add(value.counters)
        value.counters = EngineCounters()
    }

    /// An `AnswerResult` together with its data, for callers off the hot path.
    package enum Outcome: Sendable {
        case response([UInt8])
        case drop
        case deferred(AnswerEngine.Deferral)

        /// The response, or an empty array if there is none.
        var bytes: [UInt8] { if case .response(let bytes) = self { bytes } else { [] } }
    }

    /// Answers a query. The response is finished and ready to send. Call this inside an epoch.
    func answer(_ query: [UInt8], transport: AnswerEngine.Transport, client: IPAddress) -> Outcome {
        unsafe withRequest(query, transport: transport, client: client) { request in
            unsafe value.answer(
                request.query, length: request.length, out: request.output.bytes, capacity: request.output.capacity,
                transport: transport, client: client)
        }
    }

    /// Answers a query that was deferred as slow. Pass the response to `ResponseProtection.finish` before sending it.
    /// Call this inside an epoch.
    func answerUnfinished(_ query: [UInt8], transport: AnswerEngine.Transport, client: IPAddress) -> Outcome {
        unsafe withRequest(query, transport: transport, client: client) { request in
            unsafe value.prepare(0, request.query, length: request.length)
            return unsafe value.answerUnfinished(
                0, request.query, length: request.length, out: request.output.bytes, capacity: request.output.capacity,
                transport: transport, client: client)
        }
    }

    /// Retries a deferred query with its upstream responses. Pass the response to `ResponseProtection.finish` before
    /// sending it. Call this inside an epoch.
    func answer(
        _ query: [UInt8], externals: [ExternalQuestion: ExternalAnswer], transport: AnswerEngine.Transport,
        client: IPAddress
    ) -> Outcome {
        unsafe withRequest(query, transport: transport, client: client) { unsafe value.retry($0, externals: externals) }
    }

    /// Answers a query as over TCP and records the reasons in `notes`. Call this inside an epoch.
    package func explain(_ query: [UInt8], externals: [ExternalQuestion: ExternalAnswer], notes: any LookupObserver)
        -> Outcome
    {
        unsafe withRequest(query, transport: .tcp, client: IPAddress.unspecified) {
            unsafe value.explain($0, externals: externals, notes: notes)
        }
    }

    /// Calls `body` with a context for a padded copy of `query` whose output is the scratch buffer.
    private func withRequest(
        _ query: [UInt8], transport: AnswerEngine.Transport, client: IPAddress,
        _ body: (RequestContext) -> AnswerResult
    ) -> Outcome {
        let padded = query + [UInt8](repeating: 0, count: 64)
        let result = unsafe padded.withUnsafeBytes { bytes in
            let request = unsafe value.makeRequest(
                bytes.baseAddress.unsafelyUnwrapped, length: query.count,
                out: scratch.pointer(at: 0, count: Self.answerSize), capacity: Self.answerSize, transport: transport,
                client: client)
            return unsafe body(request)
        }
        switch result {
        case .response(let length): return .response(unsafe withAnswer(length) { unsafe [UInt8]($0) })
        case .drop: return .drop
        case .deferred: return value.deferral.map(Outcome.deferred) ?? .drop
        }
    }

    /// Whether any tap wants a query answered at `now`, in monotonic milliseconds.
    func isWanted(now: Int64) -> Bool { isTapped && taps.contains { $0.isDue(now: now) } }

    /// Passes a query and its response to the taps.
    ///
    /// - Parameter now: The current time in monotonic milliseconds.
    func record(
        _ metadata: QueryMetadata, _ query: UnsafeRawBufferPointer, _ answer: UnsafeRawBufferPointer, now: Int64
    ) {
        for tap in taps { unsafe tap.record(metadata, query, answer, now: now) }
    }

    /// Passes a query and its response, given as arrays, to the taps.
    func record(_ metadata: QueryMetadata, _ query: [UInt8], _ answer: [UInt8], now: Int64) {
        for tap in taps { tap.record(metadata, query, answer, now: now) }
    }

    /// Calls `body` with the first `length` bytes of the scratch buffer.
    func withAnswer<R>(_ length: Int, _ body: (UnsafeRawBufferPointer) -> R) -> R {
        let count = min(max(0, length), Self.scratchSize)
        return unsafe body(UnsafeRawBufferPointer(start: scratch.pointer(at: 0, count: count), count: count))
    }
}
