import HTTPServer
import Synchronization

/// Limits the deferred queries of each HTTP connection. The HTTP/2 stream limit is not enough, because resetting a
/// stream frees its slot while the query still waits for an upstream.
final class DeferredQueryLimit: Sendable {
    /// At least the stream limit of each port, so that only a client that resets streams can reach it.
    static let perConnection = 256

    /// The counts of the connections that have deferred queries.
    private let counts = Mutex<[ObjectIdentifier: Int]>([:])

    func isReached(by connection: HTTPCall.Origin) -> Bool {
        counts.withLock { $0[ObjectIdentifier(connection)] ?? 0 } >= Self.perConnection
    }

    func add(to connection: HTTPCall.Origin) { counts.withLock { $0[ObjectIdentifier(connection), default: 0] += 1 } }

    func remove(from connection: HTTPCall.Origin) {
        let key = ObjectIdentifier(connection)
        counts.withLock { counts in counts[key] = counts[key].flatMap { $0 > 1 ? $0 - 1 : nil } }
    }
}
