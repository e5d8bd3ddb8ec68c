package import DNSClient
package import NIOCore

/// A thread-safe pool of TCP, TLS and HTTPS connections to DNS servers.
package final class UpstreamConnections: Sendable {
    package typealias Completion = @Sendable (Result<[UInt8], UpstreamError>) -> Void

    /// A query in flight.
    package struct Handle: Sendable {
        /// Completes the query with the error `cancelled`, unless it has already completed.
        package func cancel() {}
    }

    package struct Statistics: Hashable, Sendable {
        /// The connections that are open or being established.
        package var openConnections = 0
        /// The connection attempts so far.
        package var connectionAttempts = 0
        /// The queries that were sent again because their connection closed.
        package var retries = 0
        /// The queries that were rejected because all connections to their server were full.
        package var rejectedQueries = 0
    }

    private let group: any EventLoopGroup

    package init(group: any EventLoopGroup, trust: UpstreamTrust = .system) { self.group = group }

    /// Sends `query`, over TCP if `upstream` is `.plain`. The response has the query's ID.
    ///
    /// - Parameter completion: Called exactly once, on an event loop, and never from within this call.
    @discardableResult
    package func send(
        _ query: [UInt8], to upstream: UpstreamAddress, deadline: NIODeadline, completion: @escaping Completion
    ) -> Handle {
        group.next().execute { completion(.failure(UpstreamError(.rejected, "has no connection"))) }
        return Handle()
    }

    /// Sends `query` and returns the response. Cancelling the task cancels the query.
    package func send(
        _ query: [UInt8], to upstream: UpstreamAddress, deadline: NIODeadline
    ) async throws(UpstreamError) -> [UInt8] {
        try await withCheckedContinuation { continuation in
            send(query, to: upstream, deadline: deadline) { continuation.resume(returning: $0) }
        }.get()
    }

    /// Verifies new connections against `trust`. If the CAs differ, existing connections get no further queries.
    package func replaceTrust(_ trust: UpstreamTrust) {}

    /// Closes all connections, and fails all current and future queries with `cancelled`.
    package func shutDown() {}

    package var statistics: Statistics { Statistics() }
}
