import DNSClient
import DNSServer
import NIOCore
import Synchronization

/// One upstream server with its health and statistics. Thread-safe.
///
/// `now` is in milliseconds on the forwarder's clock.
final class UpstreamServer: Sendable {
    private struct State {
        var queries = 0
        var responses = 0
        var latencySumMicroseconds: Int64 = 0
        var smoothedMicroseconds: Int64 = 0
        var errors: [UpstreamFailure.Kind: Int] = [:]
        var lastError: UpstreamFailure?
        /// When the last response arrived, with any RCODE.
        var lastResponse = NIODeadline.distantPast
        /// Until when a recent response other than REFUSED shows that the server accepts queries from this host.
        var acceptsUntil = Int64.min
        /// The health since the last failure, which only a response resets, and the end of the hold-down.
        var problem: (health: UpstreamStatistics.Health, until: Int64)?
    }

    /// The weight of a new sample in the smoothed latency is one eighth, as in TCP (RFC 6298 §2).
    private static let smoothingDivisor: Int64 = 8

    let address: UpstreamAddress
    private let holdDownMilliseconds: Int64
    private let state = Mutex(State())

    /// - Parameter holdDown: How long the server is tried last after it fails.
    init(_ address: UpstreamAddress, holdDown: Duration) {
        self.address = address
        holdDownMilliseconds = holdDown.milliseconds
    }

    /// Whether the server has a loopback, private or link-local address.
    var isPrivateUse: Bool { address.socketAddress?.isPrivateUse ?? false }

    /// Whether the server failed recently and is tried last.
    func isHeldDown(now: Int64) -> Bool { state.withLock { now < $0.problem?.until ?? .min } }

    func recordQuery() { state.withLock { $0.queries += 1 } }

    /// Records a response. `failure` is set if the response is unusable.
    func recordResponse(sentAt: NIODeadline, receivedAt: NIODeadline, failure: UpstreamFailure?, now: Int64) {
        let latency = max(0, (receivedAt - sentAt).nanoseconds / 1000)
        state.withLock { state in
            let change = latency - state.smoothedMicroseconds
            state.smoothedMicroseconds += state.responses == 0 ? change : change / Self.smoothingDivisor
            state.responses += 1
            state.latencySumMicroseconds &+= latency
            state.lastResponse = receivedAt
            state.problem = nil
            if let failure { Self.count(failure, in: &state) }
            if failure?.kind != .refused {
                state.acceptsUntil = now &+ holdDownMilliseconds
            } else if now >= state.acceptsUntil {
                // A filtering resolver refuses some names and is still healthy.
                state.problem = (.refusing, now &+ holdDownMilliseconds)
            }
        }
    }

    /// Records an attempt that got no response. The server stays healthy if it has responded to anything since the
    /// attempt started: one slow name or one lost packet does not make it unresponsive.
    func recordNoResponse(_ failure: UpstreamFailure, since start: NIODeadline, now: Int64) {
        state.withLock { state in
            Self.count(failure, in: &state)
            if state.lastResponse <= start { state.problem = (.unresponsive, now &+ holdDownMilliseconds) }
        }
    }

    private static func count(_ failure: UpstreamFailure, in state: inout State) {
        state.errors[failure.kind, default: 0] += 1
        state.lastError = failure
    }

    func statistics(now: Int64) -> UpstreamStatistics {
        state.withLock { state in
            var result = UpstreamStatistics(address: address)
            if let problem = state.problem {
                (result.health, result.isHeldDown) = (problem.health, now < problem.until)
            }
            if state.responses > 0 { result.smoothedLatency = .microseconds(state.smoothedMicroseconds) }
            result.latencySum = .microseconds(state.latencySumMicroseconds)
            result.latencyCount = state.responses
            result.queries = state.queries
            result.errors = state.errors
            result.lastError = state.lastError
            return result
        }
    }
}
