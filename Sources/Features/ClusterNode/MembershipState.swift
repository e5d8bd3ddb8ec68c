package import FeatureAPI
import Synchronization

/// Tracks whether this node is a member of its cluster, and serialises requests to leave and rejoin.
package final class MembershipState: Sendable {
    package enum Phase: Hashable, Sendable {
        case joined
        case leaving
        case left
        case rejoining
    }

    private struct State {
        var phase = Phase.joined
        /// Finishes the stream of the current membership period.
        var period: AsyncStream<Void>.Continuation?
    }

    /// Yields one stream for each period of membership. That stream finishes when the node starts to leave.
    package let periods: AsyncStream<AsyncStream<Void>>
    private let periodContinuation: AsyncStream<AsyncStream<Void>>.Continuation
    private let state = Mutex(State())

    package init() {
        (periods, periodContinuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
        begin()
    }

    package var phase: Phase { state.withLock { $0.phase } }

    /// Atomically changes the phase from `old` to `new`, so that only one of several concurrent callers succeeds.
    ///
    /// - Throws: If the current phase is not `old`.
    package func move(from old: Phase, to new: Phase) throws(ClusterError) {
        let (found, ended): (Phase, AsyncStream<Void>.Continuation?) = state.withLock { state in
            let found = state.phase
            guard found == old else { return (found, nil) }
            state.phase = new
            guard new == .leaving else { return (found, nil) }
            defer { state.period = nil }
            return (found, state.period)
        }
        ended?.finish()
        guard found != old else {
            if new == .joined { begin() }
            return
        }
        switch found {
        case .left: throw .left
        case .joined: throw .refused("this node has not left the cluster")
        case .leaving: throw .unavailable("this node is leaving the cluster; try again in a few seconds")
        case .rejoining: throw .unavailable("this node is rejoining the cluster; try again in a few seconds")
        }
    }

    /// Starts a new period of membership.
    private func begin() {
        let (period, end) = AsyncStream<Void>.makeStream()
        state.withLock { $0.period = end }
        periodContinuation.yield(period)
    }
}
