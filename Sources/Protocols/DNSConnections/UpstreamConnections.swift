package import DNSClient
import Metrics
package import NIOCore
import Synchronization

/// A thread-safe pool of TCP, TLS and HTTPS connections to DNS servers. All connections share one event loop.
package final class UpstreamConnections: Sendable {
    package typealias Completion = @Sendable (Result<[UInt8], UpstreamError>) -> Void

    /// A query in flight.
    package struct Handle: Sendable {
        fileprivate let connections: UpstreamConnections
        fileprivate let number: Int

        /// Completes the query with the error `cancelled`, unless it has already completed.
        package func cancel() { connections.perform { $0.cancel(number) } }
    }

    package struct Limits: Sendable {
        /// The maximum number of connections to one server.
        package var maxConnections = 32
        /// The maximum number of queries that wait for a connection to one server. Further queries are rejected.
        package var maxWaitingQueries = 4096
        /// The timeout for connecting, including the TLS handshake.
        package var connectTimeout = TimeAmount.seconds(5)
        /// How long a connection may owe a response and receive none before it gets no further queries.
        package var silenceTimeout = TimeAmount.seconds(1)
        /// A pipelined query is overdue once it has taken this much more than twice the server's usual latency.
        package var queueDelay: TimeAmount = .milliseconds(50)
        /// How long an unused TCP connection stays open (RFC 7766 §6.2.3).
        package var idleTimeout = TimeAmount.seconds(10)
        /// How long an unused TLS or HTTPS connection stays open. These cost more to establish.
        package var encryptedIdleTimeout = TimeAmount.seconds(60)

        package init() {}
    }

    package struct Statistics: Hashable, Sendable, MetricSet {
        package static let metricPrefix: String = "regdns_forward_"

        /// The connections that are open or being established.
        @Metric(.gauge("connections", "Open TCP, TLS and HTTPS connections to upstreams."))
        package var openConnections = 0
        @Metric(.counter("connection_attempts", "Attempts to connect to an upstream."))
        package var connectionAttempts = 0
        @Metric(.counter("connection_retries", "Queries sent again because their connection closed."))
        package var retries = 0
        @Metric(.counter("connection_copies", "Queries copied to another connection because they queued on theirs."))
        package var copies = 0
        @Metric(
            .counter(
                "connection_rejections",
                "Queries rejected because too many were waiting for a connection to their upstream."))
        package var rejectedQueries = 0
    }

    private let loop: any EventLoop
    private let state: NIOLoopBoundBox<PoolState>
    private let counters = PoolCounters()
    private let lastNumber = Atomic(0)

    package init(group: any EventLoopGroup, trust: UpstreamTrust = .system, limits: Limits = Limits()) {
        loop = group.next()
        state = .makeBoxSendingValue(
            PoolState(loop: loop, trust: trust, limits: limits, counters: counters), eventLoop: loop)
    }

    /// Sends `query`, over TCP if `upstream` is `.plain`. The response has the query's ID.
    ///
    /// - Parameter completion: Called exactly once, on an event loop, and never from within this call.
    @discardableResult
    package func send(
        _ query: [UInt8], to upstream: UpstreamAddress, deadline: NIODeadline, completion: @escaping Completion
    ) -> Handle {
        let handle = makeHandle()
        send(query, as: handle, to: upstream, deadline: deadline, completion: completion)
        return handle
    }

    /// Sends `query` and returns the response. Cancelling the task cancels the query.
    package func send(
        _ query: [UInt8], to upstream: UpstreamAddress, deadline: NIODeadline
    ) async throws(UpstreamError) -> [UInt8] {
        let handle = makeHandle()
        let result: Result<[UInt8], UpstreamError> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                send(query, as: handle, to: upstream, deadline: deadline) { continuation.resume(returning: $0) }
                // An earlier cancellation found no query to cancel.
                if Task.isCancelled { handle.cancel() }
            }
        } onCancel: {
            handle.cancel()
        }
        return try result.get()
    }

    /// Verifies new connections against `trust`. If the CAs differ, existing connections get no further queries.
    package func replaceTrust(_ trust: UpstreamTrust) { perform { $0.replaceTrust(trust) } }

    /// Closes all connections, and fails all current and future queries with `cancelled`.
    package func shutDown() { perform { $0.shutDown() } }

    package var statistics: Statistics { counters.statistics.withLock { $0 } }

    private func makeHandle() -> Handle {
        Handle(connections: self, number: lastNumber.wrappingAdd(1, ordering: .relaxed).newValue)
    }

    private func send(
        _ query: [UInt8], as handle: Handle, to upstream: UpstreamAddress, deadline: NIODeadline,
        completion: @escaping Completion
    ) {
        perform { $0.send(query, number: handle.number, to: upstream, deadline: deadline, completion: completion) }
    }

    private func perform(_ work: @escaping @Sendable (PoolState) -> Void) {
        loop.execute { work(self.state.value) }
    }
}
