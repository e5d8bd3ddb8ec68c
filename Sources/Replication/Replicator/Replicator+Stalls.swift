import RegistryStore

/// Tracks process stalls and the recovery from them.
struct StallState: Sendable {
    /// The last time at which the process is known to have run; nil before the first tick.
    var runningAt: Int64?
    /// When the node resumed from a stall, or nil once it has synced with a peer.
    var staleSince: Int64?
    /// The longest stall since the node was last in sync, in milliseconds. Valid only while `staleSince` is set.
    var length: Int64 = 0
}

/// During a stall (a suspended machine or stopped process), other nodes may expire leases without this node hearing of
/// it. The node treats its registry as stale until it has synced with a peer.
extension Replicator {
    /// The monotonic time in milliseconds until which the registry may be served, or nil while it may be stale.
    package var currentUntil: Int64? {
        stall.staleSince == nil && !isReturning ? now.monotonic &+ ReplicatorSettings.stallThreshold : nil
    }

    /// The length of the stall from which the node is recovering, or 0. Nil while it returns to a cluster that ran
    /// without it.
    package var unsyncedPause: Int64? { isReturning ? nil : stall.staleSince == nil ? 0 : stall.length }

    /// Reports that the process ran without a stall from the last tick until `time`, so that a tick that is only late
    /// is not mistaken for a stall.
    mutating func recordRunning(until time: Int64) { stall.runningAt = stall.runningAt.map { max($0, time) } }

    mutating func detectStall() {
        let gap = now.monotonic &- (stall.runningAt ?? now.monotonic)
        stall.runningAt = now.monotonic
        guard gap > ReplicatorSettings.stallThreshold, phase == .ready, !peers.isEmpty else { return }
        counters.stalls += 1
        stall.length = stall.staleSince == nil ? gap : max(stall.length, gap)
        stall.staleSince = now.monotonic
    }

    /// Pulls from peers after a stall. If none responds in time, the node assumes a network partition and serves its
    /// own data, as it would have without the stall.
    mutating func recoverFromStall() {
        guard let since = stall.staleSince else { return }
        guard !peers.isEmpty, now.monotonic &- since < ReplicatorSettings.maxStallRecovery else {
            stall.staleSince = nil
            return
        }
        for peer in peers { _ = pull(from: peer, for: .stallRecovery) }
    }
}
