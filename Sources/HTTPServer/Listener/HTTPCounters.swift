import Basics
import Synchronization

/// What a listener and the doors behind it count: every bound they keep has a number that shows when it was reached.
package final class HTTPCounters: Sendable {
    /// Events that are only counted.
    package enum Event: String, CaseIterable, Sendable {
        /// Connections taken.
        case accepted
        /// Connections refused because the bound was reached.
        case refused
        /// Connections that spoke HTTP/2.
        case http2
        /// Connections that spoke TLS.
        case tls
        /// Connections refused because they did not, where TLS is spoken.
        case withoutTLS = "without_tls"
        /// Handshakes of TLS that failed.
        case handshakeFailed = "handshake_failed"
        /// Handshakes that were cut because they did not end.
        case handshakeTimeout = "handshake_timeout"
        /// Connections closed because too many handshakes were under way.
        case handshakeRefused = "handshake_refused"
        /// Requests that were no HTTP.
        case malformed
        /// Heads above the header limits.
        case headTooLarge = "head_too_large"
        /// Bodies above the body limit.
        case bodyTooLarge = "body_too_large"
        /// Connections cut before it was known what they speak.
        case undecidedTimeout = "undecided_timeout"
        /// Connections cut before a whole head came.
        case headTimeout = "head_timeout"
        /// Connections cut within a body.
        case bodyTimeout = "body_timeout"
        /// Kept connections closed for idleness.
        case idleTimeout = "idle_timeout"
        /// Connections cut because the client did not read.
        case writeTimeout = "write_timeout"
        /// Bodies and answers withheld because too many were held already.
        case answerRefused = "answer_refused"
        /// Event streams refused because the bound was reached.
        case streamRefused = "stream_refused"
    }

    package struct RequestKind: Hashable, Sendable {
        package let operation: String
        package let status: Int
    }

    /// One consistent reading.
    package struct Snapshot: Sendable {
        package fileprivate(set) var events: [Event: Int] = [:]
        package fileprivate(set) var requests: [RequestKind: Int] = [:]
        package fileprivate(set) var openConnections = 0
        package fileprivate(set) var openStreams = 0
        /// Handshakes of TLS under way.
        package fileprivate(set) var handshakes = 0
        /// Answers by the first of `latencyBounds` that they kept; the last place has those beyond all.
        package fileprivate(set) var latencies = [Int](repeating: 0, count: HTTPCounters.latencyBounds.count + 1)
        package fileprivate(set) var latencySeconds = 0.0
        /// Octets of bodies and answers in flight.
        package fileprivate(set) var heldBytes = 0
    }

    /// Upper bounds of the latency buckets in seconds.
    package static let latencyBounds = [
        0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10,
    ]

    private let state = Mutex(Snapshot())
    private let held = Mutex<HeldBytes?>(nil)

    package init() {}

    package var snapshot: Snapshot {
        var snapshot = state.withLock { $0 }
        snapshot.heldBytes = held.withLock { $0 }?.count ?? 0
        return snapshot
    }

    /// Tells from now on how much is held there.
    func follow(_ held: HeldBytes) { self.held.withLock { $0 = held } }

    package func count(_ event: Event) {
        state.withLock { $0.events[event, default: 0] += 1 }
    }

    /// Counts a request that the listener refuses.
    func count(_ fault: RequestFault) {
        switch fault {
        case .headTooLong: count(.headTooLarge)
        case .bodyTooLong: count(.bodyTooLarge)
        case .noMemory: count(.answerRefused)
        case .malformed, .hosts, .expectation, .unsupportedTransferCoding: count(.malformed)
        default: break
        }
    }

    package func total(_ event: Event) -> Int {
        state.withLock { $0.events[event, default: 0] }
    }

    /// Counts one answered request. Operations are the routes' names, so the table is bounded by routes times statuses.
    package func answered(operation: String, status: Int, seconds: Double) {
        let place = Self.latencyBounds.firstIndex { seconds <= $0 } ?? Self.latencyBounds.count
        state.withLock { state in
            state.requests[RequestKind(operation: operation, status: status), default: 0] += 1
            state.latencySeconds += seconds
            state.latencies[place] += 1
        }
    }

    func openConnection() { state.withLock { $0.openConnections += 1 } }

    func closeConnection() { state.withLock { $0.openConnections -= 1 } }

    /// Takes a place for an event stream; false, and counted, when `bound` are open.
    func openStream(bound: Int) -> Bool {
        state.withLock { state in
            guard state.openStreams < bound else {
                state.events[.streamRefused, default: 0] += 1
                return false
            }
            state.openStreams += 1
            return true
        }
    }

    /// Takes a place for a handshake of TLS; false, and counted, when `bound` are under way.
    func beginHandshake(bound: Int) -> Bool {
        state.withLock { state in
            guard state.handshakes < bound else {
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
