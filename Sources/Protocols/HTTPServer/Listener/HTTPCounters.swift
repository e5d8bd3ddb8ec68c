import Basics
import Synchronization

/// The metrics of an HTTP listener and its APIs. Every limit has a counter for when it is reached.
package final class HTTPCounters: Sendable {
    /// A counted event.
    package enum Event: String, CaseIterable, Sendable {
        /// Connections accepted.
        case accepted
        /// Connections rejected at the connection limit.
        case refused
        /// Connections that used HTTP/2.
        case http2
        /// Connections that completed a TLS handshake.
        case tls
        /// Plaintext connections rejected on a TLS port.
        case withoutTLS = "without_tls"
        /// Failed TLS handshakes.
        case handshakeFailed = "handshake_failed"
        /// TLS handshakes that timed out.
        case handshakeTimeout = "handshake_timeout"
        /// Connections closed at the limit on concurrent handshakes.
        case handshakeRefused = "handshake_refused"
        /// Malformed requests.
        case malformed
        /// Heads above the header limits.
        case headTooLarge = "head_too_large"
        /// Bodies above the body limit.
        case bodyTooLarge = "body_too_large"
        /// Connections that timed out before their protocol was detected.
        case undecidedTimeout = "undecided_timeout"
        /// Connections that timed out sending a request head.
        case headTimeout = "head_timeout"
        /// Requests that timed out sending a body.
        case bodyTimeout = "body_timeout"
        /// Keep-alive connections closed for being idle.
        case idleTimeout = "idle_timeout"
        /// Connections closed because the client stopped reading.
        case writeTimeout = "write_timeout"
        /// Requests and responses rejected because the memory budget was exhausted.
        case answerRefused = "answer_refused"
        /// Event streams rejected at the stream limit.
        case streamRefused = "stream_refused"
    }

    package struct RequestKind: Hashable, Sendable {
        package let operation: String
        package let status: Int
    }

    /// A consistent snapshot of the counters.
    package struct Snapshot: Sendable {
        package fileprivate(set) var events: [Event: Int] = [:]
        package fileprivate(set) var requests: [RequestKind: Int] = [:]
        package fileprivate(set) var openConnections = 0
        package fileprivate(set) var openStreams = 0
        /// The number of TLS handshakes in progress.
        package fileprivate(set) var handshakes = 0
        /// Non-cumulative response counts for each bucket of `latencyBounds`, followed by the overflow bucket.
        package fileprivate(set) var latencies = [Int](repeating: 0, count: HTTPCounters.latencyBounds.count + 1)
        package fileprivate(set) var latencySeconds = 0.0
        /// The memory held by request bodies and unsent responses.
        package fileprivate(set) var heldBytes = 0
    }

    /// Upper bounds of the latency buckets in seconds.
    package static let latencyBounds = [
        0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10,
    ]

    private let state = Mutex(Snapshot())
    private let budget = Mutex<MemoryBudget?>(nil)

    package init() {}

    package var snapshot: Snapshot {
        var snapshot = state.withLock { $0 }
        snapshot.heldBytes = budget.withLock { $0 }?.count ?? 0
        return snapshot
    }

    /// Sets the memory budget whose usage `snapshot` reports.
    func reportUsage(_ budget: MemoryBudget) { self.budget.withLock { $0 = budget } }

    package func count(_ event: Event) {
        state.withLock { $0.events[event, default: 0] += 1 }
    }

    /// Counts a request that the listener rejects.
    func count(_ rejection: RequestRejection) {
        switch rejection {
        case .headTooLong: count(.headTooLarge)
        case .bodyTooLong, .tooManyValues: count(.bodyTooLarge)
        case .noMemory: count(.answerRefused)
        case .malformed, .hosts, .expectation, .unsupportedTransferCoding: count(.malformed)
        default: break
        }
    }

    package func total(_ event: Event) -> Int {
        state.withLock { $0.events[event, default: 0] }
    }

    /// Counts a completed request. `operation` is a route name, so the table has at most routes times statuses entries.
    package func recordResponse(operation: String, status: Int, seconds: Double) {
        let position = Self.latencyBounds.firstIndex { seconds <= $0 } ?? Self.latencyBounds.count
        state.withLock { state in
            state.requests[RequestKind(operation: operation, status: status), default: 0] += 1
            state.latencySeconds += seconds
            state.latencies[position] += 1
        }
    }

    func openConnection() { state.withLock { $0.openConnections += 1 } }

    func closeConnection() { state.withLock { $0.openConnections -= 1 } }

    /// Reserves an event stream slot. Returns false and counts the rejection if `limit` streams are open.
    func openStream(limit: Int) -> Bool {
        state.withLock { state in
            guard state.openStreams < limit else {
                state.events[.streamRefused, default: 0] += 1
                return false
            }
            state.openStreams += 1
            return true
        }
    }

    /// Reserves a TLS handshake slot. Returns false and counts the rejection if `limit` handshakes are in progress.
    func beginHandshake(limit: Int) -> Bool {
        state.withLock { state in
            guard state.handshakes < limit else {
                state.events[.handshakeRefused, default: 0] += 1
                return false
            }
            state.handshakes += 1
            return true
        }
    }

    func endHandshake() { state.withLock { $0.handshakes -= 1 } }

    func closeStream() { state.withLock { $0.openStreams -= 1 } }

    /// Connections and event streams open now.
    package var open: (connections: Int, streams: Int) {
        state.withLock { ($0.openConnections, $0.openStreams) }
    }
}
