import Basics
import DNSClient
import DNSWire
import Logging
import RegistryStore
import Synchronization

/// A query that left the hot path, with the return path to its client.
struct DeferredQuery: Sendable {
    enum Path: Sendable {
        case udp(DatagramSocket.ReturnPath)
        /// The connection's addresses, and a callback for the response. An empty array means that there is none.
        case tcp(MessageEndpoints, @Sendable ([UInt8]) -> Void)
    }

    let bytes: [UInt8]
    /// Finishes the response in `reply`. `DeferredAnswers.submit` sets it.
    var protection: ResponseProtection?
    var deferral: AnswerEngine.Deferral
    let transport: AnswerEngine.Transport
    let path: Path
    /// Set once the query has turned out to be slow: it is then always composed on the slow-query thread.
    var slowPriority: SlowQueryQueue.Priority?
    /// Writes the messages of a `MessageHandler` to the TCP connection. Nil for other queries.
    var streamWriter: ResponseStream.Writer?
    private let start = ContinuousClock.now

    /// The time since the query was deferred.
    var age: Duration { start.duration(to: .now) }

    var endpoints: MessageEndpoints {
        switch path {
        case .udp(let path): path.endpoints
        case .tcp(let endpoints, _): endpoints
        }
    }

    var client: ClientAddress { endpoints.client }

    /// Adds the EDNS options, applies the rate limits and sends the response.
    func reply(_ answer: [UInt8]) {
        let answer = protection?.finish(answer, for: bytes, transport: transport, client: client) ?? answer
        switch path {
        case .udp(let path): if !answer.isEmpty { path.send(answer) }
        case .tcp(_, let deliver): deliver(answer)
        }
    }
}

/// Answers deferred queries: forwards them, resolves their external targets, or hands them to the slow-query thread.
final class DeferredAnswers: Sendable {
    /// The maximum number of deferred queries. Further ones get SERVFAIL immediately.
    static let maxInFlight = 8192
    /// The maximum number of rounds of external lookups for one response.
    static let maxRounds = 9

    private let view: DNSView
    private let engine: Mutex<EngineBox>
    let slowQueries: SlowQueryQueue
    private let forwarder: any QueryForwarder
    private let stubs: StubMatcher?
    private let clock: RegistryClock
    private let udpSizes: UDPSizes
    private let protection: ResponseProtection
    /// Whether the engine has any query taps.
    private let isTapped: Bool
    let latency = LatencyHistogram()
    private let inFlight = Atomic<Int>(0)
    private let refusedAtLimit = Atomic<UInt64>(0)
    private let stream: AsyncStream<DeferredQuery>
    private let continuation: AsyncStream<DeferredQuery>.Continuation

    init(
        view: DNSView, engine: EngineBox, slowQueries: SlowQueryQueue, forwarder: any QueryForwarder,
        stubs: StubMatcher?,
        allowed: [IPNetwork], clock: RegistryClock, udpSizes: UDPSizes
    ) {
        self.view = view
        isTapped = engine.isTapped
        protection = engine.value.protection
        self.engine = Mutex(engine)
        self.slowQueries = slowQueries
        self.forwarder = forwarder
        self.stubs = stubs
        forwarder.sharedCache.clients = allowed
        self.clock = clock
        self.udpSizes = udpSizes
        (stream, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(Self.maxInFlight))
    }

    /// The number of queries in flight, and the total rejected because of the limit.
    var counts: (inFlight: Int, refused: UInt64) {
        (inFlight.load(ordering: .relaxed), refusedAtLimit.load(ordering: .relaxed))
    }

    /// Accepts a query from a hot-path thread without blocking.
    func submit(_ query: DeferredQuery) {
        var query = query
        query.protection = protection
        if case .slow(let priority) = query.deferral { return submitSlow(query, priority) }
        if forwarder.sharedCache.loopProbes.intercept(query.bytes, from: query.client) {
            return query.reply(failure(.nxDomain, nil, query))
        }
        guard inFlight.add(1, ordering: .relaxed).newValue <= Self.maxInFlight else {
            inFlight.subtract(1, ordering: .relaxed)
            refusedAtLimit.add(1, ordering: .relaxed)
            query.reply(failure(.servFail, nil, query))
            return
        }
        continuation.yield(query)
    }

    /// Uses no task and no in-flight slot, so that slow queries and forwarded ones cannot starve each other.
    private func submitSlow(_ query: DeferredQuery, _ priority: SlowQueryQueue.Priority) {
        slowQueries.submit(priority) { engine in
            guard let engine else { return query.reply(self.failure(.servFail, nil, query)) }
            let outcome = self.run(engine) {
                $0.answerUnfinished(query.bytes, transport: query.transport, client: query.client)
            }
            if case .deferred(let deferral) = outcome {
                var query = query
                query.deferral = deferral
                query.slowPriority = priority
                return self.submit(query)
            }
            query.reply(outcome.bytes)
            engine.latency.add(query.age, answers: 1)
            self.record(query, outcome.bytes)
        }
    }

    /// Sets the client networks that are allowed recursion.
    func allow(_ networks: [IPNetwork]) { forwarder.sharedCache.clients = networks }

    /// The client networks that are allowed recursion.
    var allowed: [IPNetwork] { forwarder.sharedCache.clients }

    /// Processes queries until `stop` is called.
    func run() async {
        await withDiscardingTaskGroup { group in
            for await query in stream {
                group.addTask {
                    let answer = await self.respond(to: query)
                    self.latency.add(query.age, answers: 1)
                    self.record(query, answer)
                    self.inFlight.subtract(1, ordering: .relaxed)
                }
            }
        }
    }

    func stop() { continuation.finish() }

    /// Responds to a query and returns the first message of the response, for the query taps.
    private func respond(to query: DeferredQuery) async -> [UInt8] {
        if case .handler(let handler) = query.deferral { return await respond(to: query, using: handler) }
        let answer = await answer(query)
        query.reply(answer)
        return answer
    }

    private func respond(to query: DeferredQuery, using handler: any MessageHandler) async -> [UInt8] {
        let request = HandlerRequest(
            bytes: query.bytes, parsed: parsed(query), client: query.client, isTCP: query.transport.isStream)
        var responses = ResponseStream(maxMessageSize: limit(query), writer: query.streamWriter)
        do {
            try await handler.respond(to: request, on: &responses)
        } catch {
            // SERVFAIL also ends a stream that has already begun (RFC 5936 §2.2).
            let response = failure(.servFail, nil, query)
            query.reply(response)
            return response
        }
        let first = responses.first ?? []
        // A stream has already been written. The empty reply notifies the connection that it is complete.
        query.reply(query.streamWriter == nil ? first : [])
        return first
    }

    /// Passes a query and its response to the query taps.
    private func record(_ query: DeferredQuery, _ answer: [UInt8]) {
        guard isTapped else { return }
        let now = SystemTime.unixNanoseconds()
        let metadata = QueryMetadata(
            endpoints: query.endpoints, isTCP: query.transport.isStream,
            queryTime: now - Int64(query.age / .nanoseconds(1)), answeredAt: now)
        engine.withLock { $0.record(metadata, query.bytes, answer, now: clock.monotonicMilliseconds()) }
    }

    private func answer(_ query: DeferredQuery) async -> [UInt8] {
        if case .external(let questions) = query.deferral { return await compose(query, questions) }
        guard let request = request(of: query) else { return failure(.formErr, nil, query) }
        if case .stub = query.deferral {
            // The zone may have been removed since the query was deferred.
            guard let name = questionName(query), let zone = stubs?.zone(for: name, client: query.client) else {
                return failure(.servFail, nil, query)
            }
            return await forward(request, of: query, at: zone)
        }
        guard allowed.contains(where: { $0.contains(query.client) }) else {
            return failure(.refused, .prohibited, query)
        }
        return await forward(request, of: query, at: nil)
    }

    /// Converts a query to a forward request, or returns nil if it is malformed.
    private func request(of query: DeferredQuery) -> ForwardRequest? {
        let transport: DNSTransport = query.transport.isStream ? .tcp : .udp
        var request = ForwardRequest(query: query.bytes, transport: transport, limit: limit(query))
        request?.rotatesAddresses = view.configuration.roundRobin
        return request
    }

    /// Forwards an authorized query to a stub zone's servers or, if `zone` is nil, to the upstreams.
    func forward(_ request: ForwardRequest, of query: DeferredQuery, at zone: StubZone?) async -> [UInt8] {
        if let zone { return bytes(await forwarder.forward(request, to: zone), query) }
        if forwarder.isTooShort(request.question), view.isAboveZone(request.question.name.folded.wire) {
            return failure(.noError, nil, query)
        }
        guard request.recursionDesired else {
            // Without RD, answer only from the cache.
            return forwarder.cachedAnswer(request).map { bytes($0, query) }
                ?? failure(.refused, .notAuthoritative, query)
        }
        return bytes(await forwarder.forward(request), query)
    }

    private func bytes(_ outcome: ForwardOutcome, _ query: DeferredQuery) -> [UInt8] {
        switch outcome {
        case .message(let bytes): bytes
        case .failure(let rcode, let extended): failure(rcode, extended, query)
        }
    }

    private func lookup(_ question: ExternalQuestion) async -> ExternalAnswer {
        guard let name = try? DomainName(wire: question.name) else { return ExternalAnswer(rcode: .servFail) }
        switch await forwarder.lookup(name: name, type: question.type) {
        case .records(let records):
            return ExternalAnswer(
                rcode: .noError,
                records: records.map { .init(owner: $0.owner.wire, type: $0.type, ttl: $0.ttl, rdata: $0.rdata) })
        case .noData: return ExternalAnswer(rcode: .noError)
        case .nxdomain: return ExternalAnswer(rcode: .nxDomain)
        case .failed: return ExternalAnswer(rcode: .servFail)
        }
    }

    /// Resolves external targets until the response is complete.
    private func compose(_ query: DeferredQuery, _ first: Set<ExternalQuestion>) async -> [UInt8] {
        var known: [ExternalQuestion: ExternalAnswer] = [:]
        var missing = first
        for _ in 0..<Self.maxRounds {
            known.merge(await answers(to: missing)) { $1 }
            let outcome = await composeAgain(query, known)
            guard case .deferred(.external(let more)) = outcome else { return outcome.bytes }
            missing = more
        }
        return failure(.servFail, nil, query)
    }

    /// Resolves external targets concurrently. Those beyond the first 64 count as failed, so that composing terminates.
    func answers(to questions: Set<ExternalQuestion>) async -> [ExternalQuestion: ExternalAnswer] {
        var answers = await withTaskGroup(of: (ExternalQuestion, ExternalAnswer).self) { group in
            for question in questions.prefix(64) { group.addTask { (question, await self.lookup(question)) } }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
        for question in questions where answers[question] == nil {
            answers[question] = ExternalAnswer(rcode: .servFail)
        }
        return answers
    }

    /// Composes the response with the external answers that are known so far.
    private func composeAgain(_ query: DeferredQuery, _ known: [ExternalQuestion: ExternalAnswer]) async
        -> EngineBox.Outcome
    {
        @Sendable func compose(with engine: EngineBox) -> EngineBox.Outcome {
            run(engine) { $0.answer(query.bytes, externals: known, transport: query.transport, client: query.client) }
        }
        guard let priority = query.slowPriority else { return engine.withLock { compose(with: $0) } }
        return await withCheckedContinuation { continuation in
            slowQueries.submit(priority) { engine in
                continuation.resume(returning: engine.map(compose) ?? .response(self.failure(.servFail, nil, query)))
            }
        }
    }

    /// Calls one of an engine's `answer` methods inside an epoch.
    private func run(_ engine: EngineBox, _ answer: (EngineBox) -> EngineBox.Outcome) -> EngineBox.Outcome {
        engine.value.enter(now: clock.monotonicMilliseconds(), unixSeconds: clock.unixMilliseconds() / 1000)
        defer { engine.value.leave() }
        return answer(engine)
    }

    private func parsed(_ query: DeferredQuery) -> ParsedQuery {
        let padded = query.bytes + [UInt8](repeating: 0, count: 16)
        return unsafe QueryParser.parse(padded.span.bytes, length: query.bytes.count)
    }

    private func limit(_ query: DeferredQuery) -> Int {
        guard query.transport == .udp else { return WireFormat.maxTCPSize }
        let parsed = parsed(query)
        return parsed.disposition == .answerSome
            ? UDPSizes.maxAnyResponse : udpSizes.limit(parsed, client: query.client)
    }

    private func questionName(_ query: DeferredQuery) -> [UInt8]? {
        let parsed = parsed(query)
        let name = WireFormat.headerSize..<(WireFormat.headerSize + parsed.nameLength)
        guard !name.isEmpty, name.upperBound <= query.bytes.count else { return nil }
        return TreeName.folded(Array(query.bytes[name]))
    }

    /// Returns an error response to `query`, without records.
    func failure(_ rcode: RCODE, _ extended: ExtendedErrorCode?, _ query: DeferredQuery) -> [UInt8] {
        var out = [UInt8](repeating: 0, count: ErrorResponse.maxLength + 32)
        let parsed = parsed(query)
        let bytes = query.bytes
        var span = out.mutableSpan
        // SAFETY: the span covers a byte array, for which every bit pattern is valid.
        var output = unsafe span.mutableBytes
        let length = unsafe ErrorResponse.write(
            parsed, message: bytes.span.bytes, rcode: rcode, extendedError: extended,
            recursionAvailable: view.configuration.forwards, into: &output)
        return Array(out.prefix(length))
    }
}
