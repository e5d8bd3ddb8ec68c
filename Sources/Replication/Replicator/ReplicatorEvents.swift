package import Memberlist
import Metrics
import RegistryStore

/// An input to `Replicator`.
package enum ReplicatorEvent: Sendable {
    /// The live peers that speak this protocol, and those of them that advertise being ready.
    case peers([String], ready: [String] = [])
    /// The peers that advertise that the replicated state does not fit in their memory.
    case fullPeers([String])
    /// The peers that advertise that they started empty and have never synced.
    case neverSyncedPeers([String])
    /// The peers that advertise that they accept writes, and those that refuse them because of their clocks.
    case writablePeers([String], fenced: [String])
    /// The latest round-trip time to each peer, in milliseconds.
    case roundTrips([String: Int64])
    /// How long the following messages have waited since they arrived.
    case queued(milliseconds: Int64)
    /// What the peers' member lists show about this node.
    case standing(Standing)
    /// A peer acked a probe only over a stream, so its announcements and digests may not arrive.
    case packetsLost(peer: String)
    /// A seed or a former peer uses another gossip key.
    case keyRejected(by: GossipAddress)
    /// The node's data counts as complete from now on, although no peer has confirmed that.
    case declareComplete
    /// The node's seeds name only itself.
    case expectNoPeers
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
package struct ReplicatorCounters: Hashable, Sendable, MetricSet {
    package static let metricPrefix: String = "regdns_replication_"
    private static let operations: MetricDescriptor = .counter(
        "operations", "Changes received from other nodes, by outcome: applied, already known, or refused.",
        by: "outcome")
    private static let unannounced: MetricDescriptor = .counter(
        "announcements_dropped", "Changes that were not announced and are left to anti-entropy, by reason.",
        by: "reason")
    private static let dropped: MetricDescriptor = .counter(
        "messages_dropped", "Replication messages from other nodes that were rejected, by reason.", by: "reason")

    @Metric(operations["applied"]) package var applied = 0
    @Metric(operations["known"]) package var known = 0
    @Metric(operations["refused"]) package var refused = 0
    @Metric(.counter("announcements_sent", "Messages sent to announce changes to other nodes."))
    package var announcementsSent = 0
    @Metric(unannounced["late"]) package var announcementsLate = 0
    @Metric(unannounced["limit"]) package var announcementsBeyondLimit = 0
    @Metric(unannounced["too_long"]) package var announcementsTooLong = 0
    @Metric(.counter("digests_sent", "Anti-entropy digests sent to other nodes.")) package var digestsSent = 0
    @Metric(.counter("digest_mismatch", "Anti-entropy digests received that did not match this node's state."))
    package var digestMismatches = 0
    @Metric(.counter("packet_sessions", "Requests for missing changes sent to a peer over UDP."))
    package var packetSessions = 0
    @Metric(
        .counter(
            "packet_sessions_failed", "Times the missing changes did not fit in UDP packets and were fetched over TCP.")
    )
    package var packetSessionsFailed = 0
    @Metric(.counter("duplicate_requests", "Requests for missing changes that arrived twice over UDP."))
    package var duplicateRequests = 0
    package var pulls = 0
    package var pullsFailed = 0
    package var pullsBusy = 0
    @Metric(.counter("repairs", "Full syncs from a peer to repair a divergence.")) package var repairs = 0
    @Metric(.counter("divergence", "Times this node and a peer had seen the same writes but held different entries."))
    package var divergences = 0
    @Metric(dropped["malformed"]) package var badFrames = 0
    @Metric(dropped["version"]) package var unknownVersions = 0
    @Metric(dropped["kind"]) package var unknownKinds = 0
    /// Messages from a node that is not a known peer.
    @Metric(dropped["stranger"]) package var strangers = 0
    @Metric(.counter("adoptions_failed", "Leases of failed or departed nodes that this node could not take over."))
    package var adoptionsFailed = 0
    /// Leases taken over without the usual sync, because too many were already waiting for one.
    package var adoptionsBeyondLimit = 0
    @Metric(.counter("fresh_starts", "Times this node rejoined the cluster after more than a day without a sync."))
    package var freshStarts = 0
    @Metric(.counter("standstills", "Process pauses after which leases were extended.")) package var stalls = 0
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
