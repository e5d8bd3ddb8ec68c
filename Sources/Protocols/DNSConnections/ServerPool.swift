import DNSClient
import DequeModule
import NIOCore

/// The connections to one server, and the queries that wait for them.
final class ServerPool {
    /// How often a query is sent again, so that a query that makes the server close the connection eventually fails.
    private static let maxRetries = 2
    /// How long no further connection is attempted after the server has declined one while others are open.
    private static let growthPause = TimeAmount.seconds(1)
    private static let maxGrowthPause: TimeAmount = .seconds(30)
    /// How long a server that closed its connection after one response gets one query per connection.
    private static let singleUsePeriod = TimeAmount.seconds(60)

    let upstream: UpstreamAddress
    let state: PoolState
    var detector: QueueDetector
    /// Oldest first. Queries go to the first one that has room, so the others become idle and close.
    private var connections: [UpstreamConnection] = []
    private var waiting: Deque<PendingQuery> = []
    /// Copies of queries in flight, at most one of each. They wait separately, because they need another connection.
    private var waitingCopies: Deque<PendingQuery> = []
    /// The capacity of the latest connection. Until the first one is established, there is only one attempt at a time.
    private var expectedCapacity: Int?
    private var growthPausedUntil = NIODeadline.distantPast
    /// Doubles whenever further connections lose queries, until one of them responds.
    private var nextGrowthPause: TimeAmount = ServerPool.growthPause
    private var singleUseUntil = NIODeadline.distantPast
    private var isDispatchScheduled = false
    private var isQueueCheckScheduled: Bool = false

    init(_ upstream: UpstreamAddress, state: PoolState) {
        self.upstream = upstream
        self.state = state
        detector = QueueDetector(limits: state.limits)
    }

    /// The error for a query whose deadline passes before it is sent.
    var waitingError: UpstreamError? { connections.first?.setupTimeoutError }

    func enqueue(_ query: PendingQuery) {
        dropCompletedQueries()
        if query.isCopy {
            waitingCopies.append(query)
        } else if waiting.count < state.limits.maxWaitingQueries {
            waiting.append(query)
        } else {
            state.counters.update { $0.rejectedQueries += 1 }
            query.finish(.failure(UpstreamError(.rejected, "was not queried, because \(waiting.count) queries wait")))
        }
        dispatchSoon()
    }

    /// Queues a query again after its connection has lost it, or fails it with `error`.
    func retry(_ query: PendingQuery, after error: UpstreamError) {
        guard !query.isComplete, query.retryCount < Self.maxRetries else { return query.finish(.failure(error)) }
        query.retryCount += 1
        state.counters.update { $0.retries += 1 }
        if query.isCopy { waitingCopies.prepend(query) } else { waiting.prepend(query) }
        dispatchSoon()
    }

    /// Stops using the current connections. Queries that they have already sent can still complete.
    func replaceConnections() {
        for connection in connections { connection.drain() }
    }

    func closeConnections() {
        for connection in connections { connection.close(.cancelled) }
    }

    // MARK: Connection events

    func connectionEstablished(capacity: Int) {
        expectedCapacity = capacity
        dispatchSoon()
    }

    /// - Parameter setupError: The reason, if the connection could not be established.
    func connectionClosed(_ connection: UpstreamConnection, setupError: UpstreamError?) {
        connections.removeAll { $0 === connection }
        state.counters.update { $0.openConnections -= 1 }
        // A server that limits its connections now has room for another.
        if connection.hasResponded { growthPausedUntil = .distantPast }
        if let setupError {
            if connections.contains(where: \.isUsable) {
                growthPausedUntil = state.loop.now + Self.growthPause
            } else if connections.allSatisfy(\.isEstablished) {
                while let query = waiting.popFirst() ?? waitingCopies.popFirst() { query.finish(.failure(setupError)) }
            } else {
                // Wait for the remaining attempts instead of replacing this one.
                expectedCapacity = nil
            }
        }
        dispatchSoon()
    }

    /// Called when a connection has lost queries without ever responding. If another one works, the server probably
    /// limits its connections, so only those that have responded are used for a while. Returns whether that is so.
    func fallBackToWorkingConnections() -> Bool {
        guard connections.contains(where: \.isWorking) else { return false }
        if state.loop.now >= growthPausedUntil {
            growthPausedUntil = state.loop.now + nextGrowthPause
            nextGrowthPause = min(nextGrowthPause * 2, Self.maxGrowthPause)
        }
        return true
    }

    /// Called for a connection's first response.
    func connectionResponded() { nextGrowthPause = Self.growthPause }

    /// Called for the response to a query that was sent on an idle connection.
    func receivedWithoutQueue(_ query: PendingQuery, latency: TimeAmount) {
        detector.record(latencyWithoutQueue: latency)
        guard query.isCopy else { return }
        let now: NIODeadline = state.loop.now
        for connection in connections {
            detector.finishProbe(latency: latency, ages: connection.backlog.map { now - $0.sendTime }, now: now)
        }
    }

    /// Called when the server turns out to close each connection after its first response.
    func disablePipelining() { singleUseUntil = state.loop.now + Self.singleUsePeriod }

    // MARK: Dispatching

    /// Dispatches after the current event, so that connections are never reentered and queries share a flush.
    func dispatchSoon() {
        guard !isDispatchScheduled, !waiting.isEmpty || !waitingCopies.isEmpty || connections.isEmpty else { return }
        isDispatchScheduled = true
        state.loop.assumeIsolated().execute {
            self.isDispatchScheduled = false
            self.dispatch()
        }
    }

    private func dispatch() {
        let now = state.loop.now
        drainSilentConnections(now: now)
        let isSingleUse = now < singleUseUntil
        let share: Int? = detector.spreadsQueries(now: now) ? evenShare(now: now) : nil
        for connection in eligibleConnections(now: now) where connection.hasRoom {
            while connection.hasRoom, let query = nextQuery(for: connection, share: share) {
                guard !query.isComplete else { continue }
                connection.send(query)
                if isSingleUse { connection.drain() }
            }
            connection.flush()
        }
        checkQueuesSoon()
        dropCompletedQueries()
        let count: Int = waiting.count + waitingCopies.count
        guard count > 0 else {
            if connections.isEmpty { state.remove(self) }
            return
        }
        guard now >= growthPausedUntil || !connections.contains(where: \.isUsable) else { return }
        // Probes get one untried connection at a time.
        guard !waiting.isEmpty || share != nil || connections.dropFirst().allSatisfy(\.hasResponded) else { return }
        let capacity = expectedCapacity.map { isSingleUse ? 1 : min($0, share ?? .max) } ?? count
        let needed = (count + capacity - 1) / capacity - connections.count { !$0.isEstablished }
        for _ in 0..<max(0, min(needed, state.limits.maxConnections - connections.count)) { connect() }
    }

    private func eligibleConnections(now: NIODeadline) -> [UpstreamConnection] {
        now < growthPausedUntil && connections.contains(where: \.isWorking)
            ? connections.filter(\.isWorking) : connections
    }

    /// - Parameter share: The limit per connection while queries are spread. Otherwise a copy needs an idle connection.
    private func nextQuery(for connection: UpstreamConnection, share: Int?) -> PendingQuery? {
        if let copy = waitingCopies.first, connection.inFlightCount < share ?? 1, !connection.carriesOriginal(of: copy)
        {
            return waitingCopies.popFirst()
        }
        return connection.inFlightCount < share ?? .max ? waiting.popFirst() : nil
    }

    /// A NAT or a change of address drops connections without notice, and usually all of them. So once one has gone
    /// silent, new queries and retries avoid every connection that has received nothing since then.
    private func drainSilentConnections(now: NIODeadline) {
        let cutoff = now - state.limits.silenceTimeout
        guard let since = connections.lazy.compactMap(\.silentSince).filter({ $0 <= cutoff }).max() else { return }
        for connection in connections where connection.isUsable && connection.lastReceived <= since {
            connection.drain()
        }
    }

    private func connect() {
        let connection = UpstreamConnection(server: self)
        connections.append(connection)
        state.counters.update {
            $0.openConnections += 1
            $0.connectionAttempts += 1
        }
        connection.connect()
    }

    private func dropCompletedQueries() {
        while waiting.first?.isComplete == true { waiting.removeFirst() }
        while waitingCopies.first?.isComplete == true { waitingCopies.removeFirst() }
    }

    // MARK: Servers that answer one query at a time

    /// The number of queries per connection if all were spread over as many connections as the server may get.
    private func evenShare(now: NIODeadline) -> Int {
        let total: Int = connections.reduce(waiting.count + waitingCopies.count) {
            $0 + ($1.isUsable ? $1.inFlightCount : 0)
        }
        let draining: Int = connections.count { $0.isEstablished && !$0.isUsable }
        let available: Int =
            now < growthPausedUntil
            ? eligibleConnections(now: now).count(where: \.isUsable) : state.limits.maxConnections - draining
        return max(1, (total + available - 1) / max(1, available))
    }

    private func checkQueuesSoon() {
        // HTTP/2 streams are independent, and HTTP/1.1 has one query in flight.
        if case .https = upstream { return }
        guard !isQueueCheckScheduled, connections.contains(where: { $0.inFlightCount > ($0.hasResponded ? 1 : 0) })
        else { return }
        isQueueCheckScheduled = true
        state.loop.assumeIsolated().scheduleTask(in: state.limits.queueDelay) {
            self.isQueueCheckScheduled = false
            for connection in self.connections { self.copyQueuedQueries(of: connection) }
            self.checkQueuesSoon()
        }
    }

    /// Copies queries that are stuck on a connection to other ones. Moving them would lose them if the server accepts
    /// no further connection.
    private func copyQueuedQueries(of connection: UpstreamConnection) {
        let now: NIODeadline = state.loop.now
        let backlog: [PendingQuery] = connection.backlog
        let ages: [TimeAmount] = backlog.map { now - $0.sendTime }
        guard let age = ages.first, age >= detector.overdueAge else { return }
        if !detector.spreadsQueries(now: now) {
            if let last = backlog.last(where: \.canBeCopied), detector.startProbe(ages: ages, now: now) { copy(last) }
        } else if !connection.hasResponded, age >= state.limits.silenceTimeout, connection !== connections.first {
            // The kernel also accepts connections that a server at its limit never reads.
            guard backlog.contains(where: { $0.canBeCopied || $0.isCopy }), fallBackToWorkingConnections() else {
                return
            }
            for query in backlog where query.isCopy {
                connection.abandon(query)
                retry(query, after: .timeout)
            }
            for query in backlog { copy(query) }
        } else if connections.contains(where: { $0.isWorking && 2 * $0.inFlightCount < backlog.count }) {
            // If all connections were equally busy, copies would only add to the load.
            for query in backlog.dropFirst(evenShare(now: now)) { copy(query) }
        }
    }

    private func copy(_ query: PendingQuery) {
        guard query.canBeCopied else { return }
        state.copy(query, to: upstream) { response in
            query.connection?.abandon(query)
            query.finish(.success(response))
        }
    }
}
