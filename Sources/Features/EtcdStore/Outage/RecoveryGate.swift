import RegistryStore

/// Decides whether a node that has reconnected uses the cluster, waits for another node, or recovers the leases.
///
/// It performs no I/O. Times are in monotonic milliseconds.
struct RecoveryGate {
    enum Step: Equatable {
        /// Another node is serving.
        case resume
        /// Another node has the claim.
        case awaitRecovery
        /// It is not clear yet whether another node is serving or has a better copy.
        case awaitOthers
        case recover
    }

    /// One reading of the contact mark, followed by one of the claim.
    struct Reading {
        /// The age of the mark, in steps of a second.
        let idle: Int64
        /// The Raft terms in the first and the last response.
        let terms: (first: UInt64, last: UInt64)
        let sentAt: Int64
        let receivedAt: Int64
        /// The revision of another node's claim, if there is one.
        let claimRevision: Int64?
    }

    /// How long a claim may stay unchanged before another node takes it over.
    static let claimTimeoutMilliseconds: Int64 = 3_000

    /// Whether the node knows of the outage from the parting copy, whatever the age of the mark.
    private let isStarting: Bool
    private var first: Reading?
    private var claim: (revision: Int64, since: Int64)?
    /// When the mark first showed an outage.
    private var outageSeenAt: Int64?

    init(isStarting: Bool) { self.isStarting = isStarting }

    /// - Parameter canRestore: Whether this node's copy is recent enough to write keys back from.
    mutating func step(after reading: Reading, canRestore: Bool) -> Step {
        let now: Int64 = reading.receivedAt
        // A new leader restarts the mark.
        if first?.terms.first != reading.terms.last { first = reading }
        if let revision = reading.claimRevision {
            let since: Int64 = claim.flatMap { $0.revision == revision ? $0.since : nil } ?? now
            claim = (revision, since)
            if now - since < Self.claimTimeoutMilliseconds { return .awaitRecovery }
        }
        if let first, reading.idle - first.idle + 1_000 <= reading.sentAt - first.receivedAt { return .resume }
        if isStarting { return .recover }
        // A young mark proves nothing until it is renewed. A stalled cluster may just have read an old renewal.
        guard reading.idle >= StoreOutage.minMilliseconds else { return .awaitOthers }
        let since: Int64 = outageSeenAt ?? now
        outageSeenAt = since
        return canRestore || now - since >= StoreOutage.reconnectMilliseconds ? .recover : .awaitOthers
    }
}
