/// A compact fingerprint of a node's state. Equal states give equal summaries on every node.
///
/// Nodes with equal summaries have the same entries, and have applied the same operations from every origin that has an
/// entry.
package struct ReplicaSummary: Hashable, Sendable {
    /// A hash of the heads and gaps of the origins that have entries.
    package var context: UInt64
    /// A hash of the (namespace, key, version) of all entries.
    package var entries: UInt64

    package init(context: UInt64, entries: UInt64) {
        self.context = context
        self.entries = entries
    }
}

/// A per-origin description of a node's state, exchanged for anti-entropy.
package struct ReplicaDigest: Hashable, Sendable {
    package struct Origin: Hashable, Sendable {
        package var origin: UInt64
        /// The highest applied sequence number.
        package var head: UInt64
        /// Tombstones with sequence numbers up to this may have been discarded.
        package var floor: UInt64
        /// The number of missing operations below the head, capped at 2³² - 1.
        package var missing: Int
        /// The sum of the hashes of the origin's entries. Tombstones are excluded, because nodes discard them at
        /// different times.
        package var hash: UInt64

        package init(origin: UInt64, head: UInt64, floor: UInt64, missing: Int, hash: UInt64) {
            self.origin = origin
            self.head = head
            self.floor = floor
            self.missing = missing
            self.hash = hash
        }
    }

    package var summary: ReplicaSummary
    /// The origins in ascending order.
    package var origins: [Origin]

    package init(summary: ReplicaSummary, origins: [Origin]) {
        self.summary = summary
        self.origins = origins
    }
}

/// The result of comparing a peer's digest with this node's state.
package enum DigestVerdict: Hashable, Sendable {
    /// This node lacks nothing that the peer has.
    case covered
    /// The peer has, or may have, operations that this node lacks. Request a sync session from it.
    case lacking
    /// Both nodes have applied the same operations but have different entries, which indicates a bug on one of them.
    /// Count it, and run a repair session in each direction.
    case diverged
}

extension StoreCore {
    /// The causal context plus this process's own operations, which never have gaps.
    var fullContext: CausalContext {
        var complete = context
        complete.setAll(origin: clock.origin, through: clock.sequence)
        return complete
    }

    func digest() -> ReplicaDigest {
        let complete = fullContext
        let origins = complete.sorted.map { origin, known in
            ReplicaDigest.Origin(
                origin: origin, head: known.head, floor: tombstones.floors[origin] ?? 0, missing: known.missing,
                hash: replica?.sums[origin]?.hash ?? 0)
        }
        return ReplicaDigest(summary: summary(of: complete), origins: origins)
    }

    func summary() -> ReplicaSummary { summary(of: fullContext) }

    private func summary(of complete: CausalContext) -> ReplicaSummary {
        var hash = KeyedHash(.shared)
        for (origin, known) in complete.sorted where replica?.sums[origin] != nil {
            hash.append(origin)
            hash.append(known.head)
            hash.append(UInt64(known.gaps.count))
            for gap in known.gaps {
                hash.append(gap.lowerBound)
                hash.append(gap.upperBound)
            }
        }
        return ReplicaSummary(context: hash.value(), entries: replica?.hash ?? 0)
    }

    func compare(with digest: ReplicaDigest) -> DigestVerdict {
        let complete = fullContext
        for remote in digest.origins {
            guard let known = complete.origins[remote.origin] else { return .lacking }
            // The digest has only the number of missing operations. The exact gaps are sent in the sync request.
            let mayLack = known.head < remote.head || known.missing > remote.missing
            if known.completeHead < remote.head, mayLack || known.head > remote.head { return .lacking }
        }
        // A peer that lacks an origin is behind. This also spares each part of a split digest the work below.
        guard digest.origins.count >= complete.origins.count else { return .covered }
        let own = summary(of: complete)
        guard digest.summary != own else { return .covered }
        let remoteOrigins = Dictionary(digest.origins.map { ($0.origin, $0) }) { first, _ in first }
        // If the peer is behind on any origin, that explains the difference.
        var isMissingSome = false
        for (origin, known) in complete.origins {
            guard let remote = remoteOrigins[origin], remote.head == known.head, remote.missing == known.missing else {
                return .covered
            }
            isMissingSome = isMissingSome || remote.missing > 0
        }
        // Equal numbers of missing operations need not be the same operations.
        if isMissingSome { return .lacking }
        return digest.summary.entries == own.entries ? .covered : .diverged
    }
}
