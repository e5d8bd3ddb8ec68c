import RegistryStore

/// An incomplete node becomes complete by syncing with a complete peer or, if there is none, with all of its peers.
/// Losing its peers never makes it complete.
extension Replicator {
    /// The peers that advertise being ready and having the cluster's data.
    var completePeers: [String] { peers.filter { bootstrap.isReady($0) && !neverSyncedPeers.containsSorted($0) } }

    /// Whether no peer is known to have data. A peer that lacks writes that did not fit proves that there is more.
    var mayBeNewCluster: Bool {
        completePeers.isEmpty && !peers.contains { leaseManager.fullMembers.containsSorted($0) }
    }

    /// Syncs a node that became ready alone and has met peers since, or stops waiting for them.
    mutating func tickFirstSync() {
        guard confirmation != .synced, phase == .ready else { return }
        let isSynced: Bool =
            confirmation == .awaited
            ? confirmData(since: .min, with: mayBeNewCluster || !hasNeverSynced ? peers : []) : !repair.agreedAt.isEmpty
        if isSynced {
            recordFirstSync()
        } else if confirmation == .awaited, !hasNeverSynced, completePeers.isEmpty,
            now.monotonic >= confirmationDeadline
        {
            confirmation = .overdue
        }
    }

    mutating func recordFirstSync() { (hasNeverSynced, confirmation) = (false, .synced) }

    /// Handles meeting a cluster that has run without this node, such as a seed that has restarted and knows no peers.
    mutating func awaitConfirmation() {
        guard confirmation != .synced, confirmation != .awaited else { return }
        (confirmation, confirmationDeadline) = (.awaited, now.monotonic &+ DataConfirmation.timeout)
    }

    /// Stops waiting for peers, unless the node has evidence of some.
    mutating func expectNoPeers() {
        guard confirmation == .awaited, peers.isEmpty, !bootstrap.knowsOfCluster else { return }
        (hasNeverSynced, confirmation) = (false, .presumed)
    }

    /// Returns whether the node has been in sync after `time` with a complete peer or, if there is none, with all of
    /// `others`. If not, it starts a pull.
    mutating func confirmData(since time: Int64, with others: [String]) -> Bool {
        let complete = completePeers
        let candidates = complete.isEmpty ? others : complete
        let unconfirmed = candidates.filter { repair.agreedAt[$0] ?? .min <= time }
        if !candidates.isEmpty, unconfirmed.isEmpty || unconfirmed.count < complete.count { return true }
        // One pull at a time, because the other peers would send the same data again.
        if pulls.running.isEmpty, let peer = unconfirmed.randomElement(using: &generator) {
            _ = pull(from: peer, for: .catchUp)
        }
        return false
    }
}
