package import RegistryStore

/// The configuration of a `Replicator`. All times are in milliseconds.
package struct ReplicatorSettings: Sendable {
    /// This node's name in the cluster.
    package var node: String
    /// Whether the node expects to join a cluster. If so, it is not ready until it has synced with peers or has found
    /// none for `soloAfter`.
    package var expectsPeers: Bool
    /// The number of peers required before the node can become ready.
    package var minPeers = 0
    /// Why the registry is incomplete at startup, apart from loading.
    package var initialGaps: Set<Completeness.Gap> = []
    /// Nil to let `expectsPeers` and `minPeers` decide.
    package var initialConfirmation: DataConfirmation?
    package var soloAfter: Int64 = 10_000
    /// The maximum size in bytes of a message sent in a packet.
    package var maxPayloadBytes = 1_300
    /// The number of peers that each announcement is sent to per round.
    package var fanout = 3
    /// A node sends an announcement this many times per decimal digit of the cluster size.
    package var sendsPerDigit = 3
    /// The rate limit for announcements, across all peers. Peers find the excess through digests.
    package var announcedBytesPerSecond = 65_536
    /// The maximum size of the announcement queue in bytes.
    package var maxQueuedBytes = 8 << 20
    /// How long an announcement may wait to be sent for the first time.
    package var announcedWithin: Int64 = 2_000
    /// Whether to allow writes regardless of clock skew.
    package var allowsSkew = false
    /// The preservation rules, or nil to expire every lease on time.
    package var preservation: Preservation?

    package init(node: String, expectsPeers: Bool) {
        self.node = node
        self.expectsPeers = expectsPeers
    }

    // Protocol constants that are not meant to be tuned.

    /// The digest intervals: while changes are recent, after `quietAfter` without changes, and after `idleAfter`
    /// without changes.
    static let activeDigestInterval: Int64 = 250
    static let quietDigestInterval: Int64 = 2_000
    static let idleDigestInterval: Int64 = 10_000
    static let quietAfter: Int64 = 3_000
    static let idleAfter: Int64 = 60_000
    /// How long to wait for announcements in flight before requesting missing operations.
    static let repairDelay: Int64 = 150
    /// The minimum interval between long digests to one peer.
    static let longDigestInterval: Int64 = 500
    /// The maximum number of missing operations requested over UDP. More use a stream.
    static let maxPacketOperations: UInt64 = 40
    /// The maximum number of packets in the response to such a request.
    static let maxResponsePackets = 4
    static let maxPacketSessions = 8
    /// How many requests are remembered to recognize duplicates, which matter only within `packetSessionTimeout`.
    static let maxServedSessions: Int = 1_024
    /// The timeout of a sync session over UDP, after which a stream is used.
    static let packetSessionTimeout: Int64 = 1_000
    /// The maximum number of concurrent pulls.
    static let maxPulls = 2
    /// The backoff after a failed pull.
    static let pullBackoff: Int64 = 500
    /// The number of peers that a node syncs with before it is ready.
    static let bootstrapPeers = 2
    /// The number of failed pulls after which one synced peer is enough.
    static let maxBootstrapFailures = 5
    /// The gap between ticks that counts as a stall, and the longest time that serving is suspended afterwards.
    static let stallThreshold: Int64 = 2_000
    static let maxStallRecovery: Int64 = 3_000
    /// How long a node that is not ready keeps its leases from expiring while a peer is ready.
    static let maxLeaseHold: Int64 = 60_000
    /// The maximum number of leases waiting for a pull before adoption.
    static let maxPendingAdoptions = 65_536
}
