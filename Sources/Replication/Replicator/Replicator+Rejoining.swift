import RegistryStore

/// A node's return to its cluster after it has not synced for longer than tombstones are retained.
package struct Rejoin: Hashable, Sendable {
    /// When the node met a peer again, in monotonic milliseconds.
    package let at: Int64
    package let isolationMilliseconds: Int64
    /// The number of entries that the node had at that time.
    package let entries: Int
    /// Whether peers may have dropped the tombstones of some of those entries, so that deleted ones may come back.
    package let mayReviveEntries: Bool
}

/// Peers may have forgotten deletes that this node missed, so an ordinary sync would not reveal them. The node keeps
/// all its entries and compares them with the full contents of up to `ReplicatorSettings.bootstrapPeers` peers.
extension Replicator {
    /// Whether no comparison has finished yet. Every sync must be one until then, because an ordinary sync would mark a
    /// forgotten delete as applied, and leave the entry if this node has amended it.
    var awaitsComparison: Bool { pulls.rejoinedPeers?.isEmpty == true }

    mutating func rejoinIfIsolated() {
        guard let isolation = registry.takeIsolation() else { return }
        counters.freshStarts += 1
        let counts = registry.counts()
        let entries = counts.entries
        // Tombstones of leased entries have the shorter retention, which every isolation exceeds.
        let isForgotten = counts.leases > 0 || isolation > registry.limits.permanentTombstoneMilliseconds
        lastRejoin = Rejoin(
            at: now.monotonic, isolationMilliseconds: isolation, entries: entries,
            mayReviveEntries: entries > 0 && isForgotten)
        speedUpDigests()
        needsDigests = true
        guard entries > 0 else { return }
        pulls.rejoinedPeers = []
        registry.setRejoining(true)
        continueRejoining()
    }

    /// Starts the next comparison, or finishes when there have been enough.
    mutating func continueRejoining() {
        guard let done = pulls.rejoinedPeers, !peers.isEmpty,
            !pulls.running.contains(where: { if case .rejoin = $0.purpose { true } else { false } })
        else { return }
        let remaining = peers.filter { peer in !done.contains { sameName($0, peer) } }
        guard done.count < ReplicatorSettings.bootstrapPeers, !remaining.isEmpty else {
            pulls.rejoinedPeers = nil
            return registry.setRejoining(false)
        }
        for peer in remaining.filter(bootstrap.isReady) + remaining {
            if pull(from: peer, for: .rejoin) { return }
        }
    }
}
