import DNSClient
import DNSServer
import NIOCore
import Synchronization

/// One upstream server with its health and statistics. Thread-safe.
///
/// A server that is down stays down until it gives a usable response, to a client's query or to a probe. Probes affect
/// the health and the smoothed latency, but not the counts. `now` is in milliseconds on the forwarder's clock.
final class UpstreamServer: Sendable {
    /// What a route orders its servers by.
    struct Standing {
        var health = UpstreamStatistics.Health.healthy
        /// Whether the server may be down: another one has overtaken it, or it has returned several errors in a row.
        var isSuspect = false
        /// The smoothed latency in microseconds, or 0 before the first response.
        var latency: Int64 = 0
    }

    private struct State {
        var standing = Standing()
        var queries = 0
        var responses = 0
        var latencySumMicroseconds: Int64 = 0
        var errors: [UpstreamFailure.Kind: Int] = [:]
        var lastError: UpstreamFailure?
        /// The number of error responses other than REFUSED since the last usable one.
        var errorsInARow = 0
        /// When the last response arrived, with any RCODE.
        var lastResponse = NIODeadline.distantPast
        /// Until when a recent response other than REFUSED shows that the server accepts queries from this host.
        var acceptsUntil = Int64.min
        var lastCopy = Int64.min
        var nextRandomProbe = Int64.min
    }

    /// The weight of a new sample in the smoothed latency is one eighth, as in TCP (RFC 6298 §2). Probes are rare, so
    /// theirs is one half.
    private static let smoothingDivisor: Int64 = 8
    private static let probeSmoothingDivisor: Int64 = 2
    /// This many errors in a row may still be one broken domain, so a probe decides whether the server is failing.
    private static let suspiciousErrorCount = 4
    private static let acceptsMilliseconds: Int64 = 10_000
    /// The milliseconds between two probes of each kind, and between two copies for a server that is only slow.
    private static let copyInterval: Int64 = 2_000
    private static let slowCopyInterval: Int64 = 20_000
    private static let randomProbeInterval: Int64 = 5_000

    let address: UpstreamAddress
    private let state = Mutex(State())

    init(_ address: UpstreamAddress) { self.address = address }

    /// Whether the server has a loopback, private or link-local address.
    var isPrivateUse: Bool { address.socketAddress?.isPrivateUse ?? false }

    var standing: Standing { state.withLock { $0.standing } }

    /// Returns whether a probe of this kind is due, and if so counts it as sent.
    func claim(_ probe: Flight.Probe, now: Int64) -> Bool {
        state.withLock { state in
            let isInDoubt = state.standing.health != .healthy || state.standing.isSuspect
            switch probe {
            case .copy:
                guard state.lastCopy <= now &- (isInDoubt ? Self.copyInterval : Self.slowCopyInterval) else {
                    return false
                }
                state.lastCopy = now
            case .randomName:
                guard isInDoubt, now >= state.nextRandomProbe else { return false }
                state.nextRandomProbe = now &+ Self.randomProbeInterval
            }
            return true
        }
    }

    func recordQuery() { state.withLock { $0.queries += 1 } }

    /// Records a response. `failure` is set if the response is unusable.
    ///
    /// - Parameter continuesOverTCP: Whether it is truncated. The outcome over TCP then decides the health.
    func recordResponse(
        sentAt: NIODeadline, receivedAt: NIODeadline, failure: UpstreamFailure?, continuesOverTCP: Bool = false,
        probe: Flight.Probe? = nil, now: Int64
    ) {
        let latency = max(1, (receivedAt - sentAt).nanoseconds / 1000)
        state.withLock { state in
            let divisor = probe == nil ? Self.smoothingDivisor : Self.probeSmoothingDivisor
            let change = latency - state.standing.latency
            state.standing.latency += state.standing.latency == 0 ? change : change / divisor
            if probe == nil {
                state.responses += 1
                state.latencySumMicroseconds &+= latency
            }
            state.lastResponse = receivedAt
            if !continuesOverTCP { Self.judge(failure, probe: probe, now: now, in: &state) }
        }
    }

    /// Records that the rest of a truncated response could not be fetched. That counts like an error response, because
    /// the server may only fail for large responses.
    func recordFailureOverTCP(_ failure: UpstreamFailure, probe: Flight.Probe?, now: Int64) {
        state.withLock { Self.judge(failure, probe: probe, now: now, in: &$0) }
    }

    private static func judge(_ failure: UpstreamFailure?, probe: Flight.Probe?, now: Int64, in state: inout State) {
        if let failure { count(failure, probe: probe, in: &state) }
        switch failure?.kind {
        case nil:
            (state.standing.health, state.errorsInARow, state.nextRandomProbe) = (.healthy, 0, .min)
        case .refused:
            // A filtering resolver refuses some names and is still healthy.
            if now >= state.acceptsUntil {
                state.standing.health = .refusing
            } else if state.standing.health == .unresponsive {
                state.standing.health = .healthy
            }
        default:
            state.errorsInARow += 1
            if probe == .randomName || state.standing.health != .healthy { state.standing.health = .failing }
        }
        if failure?.kind != .refused { state.acceptsUntil = now &+ acceptsMilliseconds }
        state.standing.isSuspect = state.errorsInARow >= suspiciousErrorCount
    }

    /// Records an attempt that got no response. The server stays healthy if it has responded to anything since the
    /// attempt started: one slow name or one lost packet does not make it unresponsive.
    func recordNoResponse(_ failure: UpstreamFailure, since start: NIODeadline, probe: Flight.Probe? = nil, now: Int64)
    {
        state.withLock { state in
            Self.count(failure, probe: probe, in: &state)
            guard state.lastResponse <= start else { return }
            if state.standing.health == .healthy { state.lastCopy = now }
            state.standing.health = .unresponsive
        }
    }

    /// Records an attempt that was closed before its timeout, because a later one was answered.
    func recordOvertaken(since start: NIODeadline) {
        state.withLock { if $0.lastResponse <= start { $0.standing.isSuspect = true } }
    }

    private static func count(_ failure: UpstreamFailure, probe: Flight.Probe?, in state: inout State) {
        if probe == nil { state.errors[failure.kind, default: 0] += 1 }
        state.lastError = failure
    }

    var statistics: UpstreamStatistics {
        state.withLock { state in
            var result = UpstreamStatistics(address: address)
            result.health = state.standing.health
            if state.standing.latency > 0 { result.smoothedLatency = .microseconds(state.standing.latency) }
            result.latencySum = .microseconds(state.latencySumMicroseconds)
            result.latencyCount = state.responses
            result.queries = state.queries
            result.errors = state.errors
            result.lastError = state.lastError
            return result
        }
    }
}
