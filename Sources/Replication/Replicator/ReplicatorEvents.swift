import RegistryStore

/// An input to `Replicator`.
package enum ReplicatorEvent: Sendable {
    /// The live peers that speak this protocol, and those of them that advertise being ready.
    case peers([String], ready: [String] = [])
    /// The peers that advertise that the replicated state does not fit in their memory.
    case fullPeers([String])
    /// Sent about every 50 ms, and before any other event after a stall.
    case tick
    /// A message from a peer.
    case message([UInt8])
    /// A `pull` has finished.
    case pulled(id: UInt64, PullOutcome)
    /// The node is about to leave the cluster. When it next meets peers, it syncs with them before becoming ready
    /// again.
    case leaving
    /// Sets the lease preservation rules, or turns preservation off with nil.
    case preserve(Preservation?)
    /// Sets whether writes are allowed regardless of clock skew.
    case allowSkew(Bool)
}

/// An action that `Replicator` asks its driver to perform.
package enum ReplicatorEffect: Hashable, Sendable {
    /// Sends a message to a member, without retries.
    case send([UInt8], to: String)
    /// Syncs from a member over a stream (`Registry.beginSession`). The driver reports the result with `pulled`.
    case pull(id: UInt64, from: String, isRepair: Bool)
}

/// How a pull ended.
package enum PullOutcome: Hashable, Sendable {
    /// The sync finished and the peer's causal context was merged.
    case complete
    /// The peer is at its session limit and asks for a retry after this many milliseconds.
    case busy(retryAfter: Int64)
    /// The causal context was not merged. Operations that arrived remain applied.
    case failed(reason: String)
}

/// A node's progress towards being ready.
package enum ReplicatorPhase: String, Hashable, Sendable {
    /// The node is waiting for peers.
    case joining
    /// The node is pulling the state of up to two peers.
    case syncing
    /// The node has finished its initial sync, or is the first of its cluster.
    case ready
}

/// Counters of a `Replicator` since it started.
package struct ReplicatorCounters: Hashable, Sendable {
    /// Received operations that were new, already known, and rejected.
    package var applied = 0
    package var known = 0
    package var refused = 0
    package var announcementsSent = 0
    /// Announcements dropped because they waited too long, the queue was full or they did not fit in a packet. Peers
    /// find these changes through digests.
    package var announcementsLate = 0
    package var announcementsBeyondLimit = 0
    package var announcementsTooLong = 0
    package var digestsSent = 0
    package var digestMismatches = 0
    /// Sync sessions requested over UDP, and those of them that were void, were refused or timed out.
    package var packetSessions = 0
    package var packetSessionsFailed = 0
    package var pulls = 0
    package var pullsFailed = 0
    package var pullsBusy = 0
    /// Repair pulls started because of a divergence.
    package var repairs = 0
    /// Times that a peer had the same causal context but different entries.
    package var divergences = 0
    package var badFrames = 0
    package var unknownVersions = 0
    package var unknownKinds = 0
    /// Messages from a node that is not a known peer.
    package var strangers = 0
    /// Leases that this node failed to take over.
    package var adoptionsFailed = 0
    /// Leases taken over without the usual sync, because too many were already waiting for one.
    package var adoptionsBeyondLimit = 0
    /// Returns to the cluster after a long isolation (`Rejoin`).
    package var freshStarts = 0
    /// Process stalls.
    package var stalls = 0
    /// The age of new operations on arrival.
    package var staleness = StalenessHistogram()

    package init() {}
}

/// A histogram of ages, with inclusive upper bounds in milliseconds.
package struct StalenessHistogram: Hashable, Sendable {
    package static let bounds: [Int64] = [25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 60_000]
    /// One count per bound, plus one for ages above the last bound.
    package private(set) var counts = [Int](repeating: 0, count: bounds.count + 1)
    package private(set) var sumMilliseconds: Int64 = 0

    mutating func add(_ milliseconds: Int64) {
        let age = max(0, milliseconds)
        counts[Self.bounds.firstIndex { age <= $0 } ?? Self.bounds.count] += 1
        sumMilliseconds &+= age
    }
}
