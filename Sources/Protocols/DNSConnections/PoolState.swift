import DNSClient
import NIOCore
import Synchronization

/// The statistics of a pool, which any thread may read.
final class PoolCounters: Sendable {
    let statistics = Mutex(UpstreamConnections.Statistics())

    func update(_ change: (inout UpstreamConnections.Statistics) -> Void) { statistics.withLock { change(&$0) } }
}

/// The queries and servers of one `UpstreamConnections`. Confined to its event loop, like everything that it owns.
final class PoolState {
    let loop: any EventLoop
    let limits: UpstreamConnections.Limits
    let counters: PoolCounters
    private(set) var trust: UpstreamTrust
    /// Only the servers that have a connection or a waiting query.
    private var servers: [UpstreamAddress: ServerPool] = [:]
    private var queries: [Int: PendingQuery] = [:]
    private var isShutDown = false

    init(loop: any EventLoop, trust: UpstreamTrust, limits: UpstreamConnections.Limits, counters: PoolCounters) {
        self.loop = loop
        self.trust = trust
        self.limits = limits
        self.counters = counters
    }

    func send(
        _ bytes: [UInt8], number: Int, to upstream: UpstreamAddress, deadline: NIODeadline,
        completion: @escaping UpstreamConnections.Completion
    ) {
        guard !isShutDown else { return completion(.failure(.cancelled)) }
        guard let message = QueryMessage(bytes, isPadded: upstream.isEncrypted) else {
            return completion(.failure(UpstreamError(.rejected, "was not queried, because the query is malformed")))
        }
        enqueue(message, number: number, to: upstream, deadline: deadline, completion: completion)
    }

    /// Sends a copy of a query in flight. The original can still complete, which cancels the copy.
    func copy(_ query: PendingQuery, to upstream: UpstreamAddress, onResponse: @escaping ([UInt8]) -> Void) {
        query.hasCopy = true
        counters.update { $0.copies += 1 }
        enqueue(query.message, number: ~query.number, to: upstream, deadline: query.deadline) { result in
            if case .success(let response) = result { onResponse(response) }
        }
    }

    private func enqueue(
        _ message: QueryMessage, number: Int, to upstream: UpstreamAddress, deadline: NIODeadline,
        completion: @escaping (Result<[UInt8], UpstreamError>) -> Void
    ) {
        let query = PendingQuery(number: number, message: message, deadline: deadline) { result in
            if self.queries.removeValue(forKey: number)?.hasCopy == true { self.cancel(~number) }
            completion(result)
        }
        queries[number] = query
        query.timer = loop.assumeIsolated().scheduleTask(deadline: deadline) {
            if let connection = query.connection { return connection.timeOut(query) }
            query.finish(.failure(self.servers[upstream]?.waitingError ?? .timeout))
        }
        let server = servers[upstream] ?? ServerPool(upstream, state: self)
        servers[upstream] = server
        server.enqueue(query)
    }

    func cancel(_ number: Int) { queries[number]?.cancel() }

    func remove(_ server: ServerPool) {
        if servers[server.upstream] === server { servers[server.upstream] = nil }
    }

    func replaceTrust(_ new: UpstreamTrust) {
        let isSame = new.hasSameCertificates(as: trust)
        trust = new
        guard !isSame else { return }
        for server in servers.values where server.upstream.isEncrypted { server.replaceConnections() }
    }

    func shutDown() {
        isShutDown = true
        for query in queries.values { query.finish(.failure(.cancelled)) }
        for server in servers.values { server.closeConnections() }
    }
}
