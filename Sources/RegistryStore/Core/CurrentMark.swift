import Synchronization

/// What a cluster node knows about its own pauses. It is set without the store's lock, so that a long merge does not
/// look like one.
final class CurrentMark: Sendable {
    /// The last monotonic time at which the node was running.
    let time = Atomic<Int64>(.max)
    /// The length of the pause from which the node is still recovering, in milliseconds, or 0.
    let unsyncedPause = Atomic<Int64>(0)
}

extension Registry {
    /// Records that this node has missed no expiry up to a monotonic time, except during `unsyncedPause` milliseconds.
    /// While it has peers, heartbeats are rejected if that pause, or the time since the mark, exceeds half their lease.
    package func markCurrent(at time: Int64, unsyncedPause: Int64 = 0) {
        currentMark.unsyncedPause.store(unsyncedPause, ordering: .relaxed)
        currentMark.time.store(time, ordering: .releasing)
    }

    package func setHasPeers(_ hasPeers: Bool) { locked { $0.core.hasPeers = hasPeers } }
}

/// A heartbeat that is read after a pause may have waited in a socket since before its client died. Accepting it would
/// override the other nodes' expiry of the lease.
extension StoreCore {
    /// Returns whether other nodes may have expired a lease during a pause, and this node has not synced since.
    func mayHaveExpiredElsewhere(_ slot: UInt32, now: Moment) -> Bool {
        let sinceMark: Int64 = now.monotonic &- currentMark.time.load(ordering: .acquiring)
        let pause: Int64 = max(sinceMark, currentMark.unsyncedPause.load(ordering: .relaxed))
        return pause >= Self.stalePauseMilliseconds && pause > leases.length(slot) / 2 && hasPeers
    }

    /// Sources run in this process, so their renewals have not waited.
    func checkCurrent(_ entry: Entry, now: Moment) throws(RegistryError) {
        if entry.lease != nil, !entry.isFromSource { try checkCurrent(entry.deadlineSlot, now: now) }
    }

    func checkCurrent(_ slot: UInt32, now: Moment) throws(RegistryError) {
        guard mayHaveExpiredElsewhere(slot, now: now) else { return }
        throw .unavailable(reason: "this node is catching up with its peers after a pause", retryAfterSeconds: 1)
    }
}
