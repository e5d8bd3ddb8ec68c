import Synchronization

/// A pool of idle connections to one server, with a size limit.
final class ConnectionPool: Sendable {
    private struct State {
        /// A stack: the most recently used connection is reused first.
        var connections: [HTTPConnection] = []
        /// Whether the pool has been closed.
        var isClosed = false
    }

    let max: Int
    /// How long a connection may stay idle in the pool.
    let idleTimeout: Duration
    private let state = Mutex(State())

    init(max: Int, idleTimeout: Duration) {
        self.max = max
        self.idleTimeout = idleTimeout
    }

    var count: Int { state.withLock { $0.connections.count } }

    func take() -> HTTPConnection? { state.withLock { $0.connections.popLast() } }

    /// Adds an idle connection. Returns false if the pool is full or closed.
    func add(_ connection: HTTPConnection) -> Bool {
        state.withLock { state in
            guard !state.isClosed, state.connections.count < max else { return false }
            state.connections.append(connection)
            return true
        }
    }

    func remove(_ connection: HTTPConnection) {
        state.withLock { $0.connections.removeAll { $0.channel === connection.channel } }
    }

    /// Closes the idle connections and stops accepting new ones.
    func close() {
        let connections = state.withLock { state in
            defer { state = State(isClosed: true) }
            return state.connections
        }
        for connection in connections { connection.close() }
    }
}
