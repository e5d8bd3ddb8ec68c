import RegistryStore

/// Tracks whether the node lacks writes because its registry had no room for them.
struct OverflowState: Sendable {
    /// The last value of `Registry.replicatedWritesBeyondLimit`.
    var rejections = 0
    /// When a write was last rejected, in monotonic milliseconds, or nil if the node has synced since.
    var rejectedAt: Int64?
    /// Whether an earlier run rejected writes, so that nothing records which ones are missing.
    var isInherited = false
    /// The earliest time of the next pull.
    var nextPull = Int64.min
}

/// A node that rejects a peer's write for lack of room is not ready until it has synced again.
///
/// Rejected writes stay out of its causal context, so peers never conclude that they were deleted, and send them again.
extension Replicator {
    /// The shortest and longest pause between pulls. Each pull transfers everything that does not fit, so the pause is
    /// `pauseFactor` times its duration, which limits the load on the peers.
    private static let pauseRange: ClosedRange<Int64> = 2_000...60_000
    private static let pauseFactor: Int64 = 10

    /// Whether the node lacks writes that did not fit.
    package var lacksRoom: Bool { overflow.rejectedAt != nil }

    mutating func tickOverflow() {
        detectOverflow()
        guard let rejectedAt = overflow.rejectedAt else { return }
        guard confirmData(since: rejectedAt, with: peers) else { return }
        // Peers that are incomplete themselves may all lack the same writes.
        if !completePeers.isEmpty || !overflow.isInherited && !registry.lacksRefusedWrites { endOverflow() }
    }

    mutating func endOverflow() {
        (overflow.rejectedAt, overflow.isInherited) = (nil, false)
        registry.forgetRefusedWrites()
    }

    /// Returns whether a pull may start now. Heartbeats and DNS responses wait for some pulls, so those always may.
    func overflowAllowsPull(for purpose: PullState.Purpose) -> Bool {
        switch purpose {
        case .adoption, .stallRecovery: true
        case .catchUp, .repair, .bootstrap, .rejoin:
            !lacksRoom || pulls.running.isEmpty && now.monotonic >= overflow.nextPull
        }
    }

    /// Delays the next pull if the one that has just failed found no room.
    mutating func pauseAfterFailedPull(startedAt: Int64) {
        detectOverflow()
        guard let rejectedAt = overflow.rejectedAt, rejectedAt >= startedAt else { return }
        let pause = (now.monotonic &- startedAt) &* Self.pauseFactor
        overflow.nextPull = now.monotonic &+ min(max(pause, Self.pauseRange.lowerBound), Self.pauseRange.upperBound)
    }

    private mutating func detectOverflow() {
        let rejections = registry.replicatedWritesBeyondLimit
        guard rejections != overflow.rejections else { return }
        (overflow.rejections, overflow.rejectedAt) = (rejections, now.monotonic)
    }
}
