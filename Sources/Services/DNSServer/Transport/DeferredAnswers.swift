import Basics
package import DNSWire
package import RegistryStore
import Synchronization

/// Answers deferred queries: forwards them, resolves their external targets, or hands them to the slow-query thread.
///
/// A query that only needs forwarding is passed to the forwarder on the calling thread, and answered from its callback.
/// The others run in tasks. Every response leaves through `send`.
package final class DeferredAnswers: Sendable {
    /// The maximum number of deferred queries in addition to the forwarder's queries in flight, so that the forwarder
    /// reaches its limits, which are per route, first. Further ones get SERVFAIL immediately.
    static let maxInFlight = 8192
    /// How many of them may be UDP messages for a handler. Anyone can send those, and they must not starve the others.
    static let maxHandlerDatagrams = maxInFlight / 4

    /// The configuration that deferred queries need, which is replaced whenever a route may have changed.
    package final class Snapshot: Sendable {
        package let router: RouteSelector
        /// The client networks that are allowed recursion.
        package let clients: [IPNetwork]
        let isRecursionAvailable: Bool
        package let rotatesAddresses: Bool

        init(view: DNSView, stubs: StubMatcher?, clients: [IPNetwork]) {
            let configuration = view.configuration
            router = RouteSelector(
                zones: view.base.zones, table: view.table, stubs: stubs, configuration: configuration)
            self.clients = clients
            isRecursionAvailable = configuration.forwards
            rotatesAddresses = configuration.roundRobin
        }

        package func allows(_ client: IPAddress) -> Bool { clients.contains { $0.contains(client) } }
    }

    /// A query that needs a task.
    struct Job: Sendable {
        let query: DeferredQuery
        /// The response to a forwarded query, if its CNAME chain continues on another route.
        var forwarded: ExternalAnswer?
    }

    package let view: DNSView
    let engine: Mutex<EngineBox>
    let slowQueries: SlowQueryQueue
    /// The queries whose responses need new signatures.
    let signingQueries: SlowQueryQueue
    package let forwarder: any QueryForwarder
    package let stubs: StubMatcher?
    package let clock: RegistryClock
    private let udpSizes: UDPSizes
    let protection: ResponseProtection
    /// Whether the engine has any query taps.
    private let isTapped: Bool
    /// The same box as `engine`, of which only the tap rings and `lookups` are used. They have their own lock, so that
    /// a worker thread never waits for a response to be composed.
    let taps: Mutex<EngineBox>
    let lookups: LookupFilter.Writer?
    let latency = LatencyHistogram()
    private let current: Mutex<Snapshot>
    /// Held while `current` is replaced, so that concurrent changes are applied in order.
    private let refreshing = Mutex(())
    private let inFlightLimit: Int
    private let inFlight = Atomic<Int>(0)
    private let handlerDatagrams = Atomic<Int>(0)
    private let refusedAtLimit = Atomic<UInt64>(0)
    private let isStopping = Atomic<Bool>(false)
    private let jobs: AsyncStream<Job>
    private let continuation: AsyncStream<Job>.Continuation

    init(
        view: DNSView, engine: EngineBox, slowQueries: SlowQueryQueue, signingQueries: SlowQueryQueue? = nil,
        forwarder: any QueryForwarder,
        stubs: StubMatcher?, allowed: [IPNetwork], clock: RegistryClock, udpSizes: UDPSizes
    ) {
        self.view = view
        isTapped = engine.isTapped
        lookups = engine.lookups
        protection = engine.value.protection
        self.engine = Mutex(engine)
        taps = Mutex(engine)
        self.slowQueries = slowQueries
        self.signingQueries = signingQueries ?? slowQueries
        self.forwarder = forwarder
        inFlightLimit = Self.maxInFlight + forwarder.maxInFlight
        self.stubs = stubs
        self.clock = clock
        self.udpSizes = udpSizes
        current = Mutex(Snapshot(view: view, stubs: stubs, clients: allowed))
        // `maxInFlight` limits the stream.
        (jobs, continuation) = AsyncStream.makeStream()
        view.routeObservers.add { [weak self] in self?.refresh() }
        stubs?.observers.add { [weak self] in self?.refresh() }
        allow(allowed)
    }

    /// The number of queries in flight, and the total rejected because of the limit.
    var counts: (inFlight: Int, refused: UInt64) {
        (inFlight.load(ordering: .relaxed), refusedAtLimit.load(ordering: .relaxed))
    }

    // MARK: Configuration

    package var snapshot: Snapshot { current.withLock { $0 } }

    /// Sets the client networks that are allowed recursion.
    func allow(_ networks: [IPNetwork]) {
        forwarder.sharedCache.clients = networks
        refresh()
    }

    private func refresh() {
        refreshing.withLock { _ in
            let next = Snapshot(view: view, stubs: stubs, clients: forwarder.sharedCache.clients)
            current.withLock { $0 = next }
            forwarder.sharedCache.use(next.router)
        }
    }

    // MARK: Accepting queries

    /// Accepts a query from a hot-path thread without blocking.
    package func submit(_ query: DeferredQuery) {
        if case .slow(let lane) = query.deferral { return submitSlow(query, lane, to: slowQueries) }
        if case .sign(let priority) = query.deferral {
            return submitSlow(query, .init(priority: priority), to: signingQueries)
        }
        if forwarder.interceptLoopProbe(query.bytes, from: query.client) {
            return send(failure(.nxDomain, nil, query), to: query)
        }
        guard inFlight.add(1, ordering: .sequentiallyConsistent).newValue <= inFlightLimit else {
            refusedAtLimit.add(1, ordering: .relaxed)
            return reject(query)
        }
        guard !isStopping.load(ordering: .sequentiallyConsistent) else { return reject(query) }
        switch query.deferral {
        case .forward, .stub: forward(query)
        case .handler where query.transport == .udp:
            guard handlerDatagrams.add(1, ordering: .relaxed).newValue <= Self.maxHandlerDatagrams else {
                handlerDatagrams.subtract(1, ordering: .relaxed)
                refusedAtLimit.add(1, ordering: .relaxed)
                return reject(query)
            }
            start(Job(query: query))
        case .external, .handler, .slow, .sign: start(Job(query: query))
        }
    }

    /// Uses no task and no in-flight slot, so that slow queries and forwarded ones cannot starve each other.
    private func submitSlow(_ query: DeferredQuery, _ lane: SlowQueryQueue.Lane, to queue: SlowQueryQueue) {
        let changes: UInt64 = view.changeCount
        queue.submit(lane) { engine in
            guard let engine else { return self.send(self.failure(.servFail, nil, query), to: query) }
            engine.value.backlog.queuedAt = changes
            defer { engine.value.backlog.queuedAt = nil }
            let outcome = self.run(engine) {
                $0.answerUnfinished(query.bytes, transport: query.transport, client: query.client)
            }
            if case .deferred(let deferral) = outcome {
                var query = query
                query.deferral = deferral
                query.slowLane = lane
                return self.submit(query)
            }
            self.send(outcome.bytes, to: query)
            engine.latency.add(query.age, answers: 1)
            self.record(query, outcome.bytes)
        }
    }

    /// Continues a query that is in flight in a task.
    func start(_ job: Job) {
        if case .terminated = continuation.yield(job) { reject(job.query) }
    }

    /// Processes queries until `stop` has been called and those in flight are answered.
    func run() async {
        await withDiscardingTaskGroup { group in
            for await job in jobs { group.addTask { await self.process(job) } }
        }
        forwarder.outbox.flush()
    }

    func stop() {
        isStopping.store(true, ordering: .sequentiallyConsistent)
        if inFlight.load(ordering: .sequentiallyConsistent) == 0 { continuation.finish() }
    }

    private func process(_ job: Job) async {
        guard case .handler(let handler) = job.query.deferral else {
            return complete(job.query, with: await compose(job))
        }
        await serve(job.query, with: handler)
        if job.query.transport == .udp { handlerDatagrams.subtract(1, ordering: .relaxed) }
    }

    /// Calls one of an engine's `answer` methods inside an epoch.
    package func run(_ engine: EngineBox, _ answer: (EngineBox) -> EngineBox.Outcome) -> EngineBox.Outcome {
        engine.value.enter(now: clock.monotonicMilliseconds(), unixSeconds: clock.unixMilliseconds() / 1000)
        defer { engine.value.leave() }
        return answer(engine)
    }

    // MARK: Responding

    /// Responds to a query that is in flight.
    ///
    /// - Parameter isWritten: Whether `response` is the first message of a stream that has already been written. An
    ///   empty response then notifies the connection that the stream is complete.
    func complete(_ query: DeferredQuery, with response: [UInt8], isWritten: Bool = false) {
        send(isWritten ? [] : response, to: query)
        latency.add(query.age, answers: 1)
        record(query, response)
        releaseSlot()
    }

    private func reject(_ query: DeferredQuery) {
        send(failure(.servFail, nil, query), to: query)
        releaseSlot()
    }

    private func releaseSlot() {
        guard inFlight.subtract(1, ordering: .sequentiallyConsistent).newValue == 0 else { return }
        if isStopping.load(ordering: .sequentiallyConsistent) { continuation.finish() }
    }

    /// Adds the EDNS options, applies the rate limits and sends the response.
    private func send(_ response: [UInt8], to query: DeferredQuery) {
        let response =
            query.origin == .client
            ? protection.finish(response, for: query.bytes, transport: query.transport, client: query.client) : response
        switch query.path {
        case .udp(let path): if !response.isEmpty { forwarder.outbox.send(response, to: path) }
        case .tcp(_, let deliver): deliver(response)
        }
    }

    /// Passes a query and its response to the lookup filter and the query taps.
    private func record(_ query: DeferredQuery, _ response: [UInt8]) {
        countLookup(query, response)
        guard isTapped, query.origin != .handler else { return }
        let milliseconds = clock.monotonicMilliseconds()
        guard taps.withLock({ $0.isWanted(now: milliseconds) }) else { return }
        let now = SystemTime.unixNanoseconds()
        let metadata = QueryMetadata(
            endpoints: query.path.endpoints, isTCP: query.transport.isStream,
            queryTime: now - Int64(query.age / .nanoseconds(1)), answeredAt: now)
        taps.withLock { $0.record(metadata, query.bytes, response, now: milliseconds) }
    }

    /// Returns the size in bytes of the largest response that the client accepts.
    func limit(_ query: DeferredQuery) -> Int {
        guard query.transport == .udp else { return WireFormat.maxTCPSize }
        return query.parsed.disposition == .answerSome
            ? UDPSizes.maxAnyResponse - query.parsed.cookieOptionSize
            : udpSizes.limit(query.parsed, client: query.client)
    }

    /// Returns an error response to `query`, without records.
    package func failure(_ rcode: RCODE, _ extended: ExtendedErrorCode?, _ query: DeferredQuery) -> [UInt8] {
        ErrorResponse.make(
            for: query.parsed, message: query.bytes, rcode: rcode, extended: extended,
            isRecursionAvailable: snapshot.isRecursionAvailable)
    }
}
