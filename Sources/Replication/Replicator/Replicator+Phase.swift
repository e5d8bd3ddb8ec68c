import Memberlist
import RegistryStore

/// The progress of a node's initial sync.
struct BootstrapState: Sendable {
    /// The peers whose full state has been merged.
    var synced: [String] = []
    /// The peers that advertise being ready, sorted bytewise. The others may be as new and empty as this node.
    var readyPeers: [String] = []
    /// The number of failed pulls.
    var failures = 0
    /// Why the last pull did not complete.
    var problem: String?
    /// Whether a node without the cluster's data has met a peer that has it, so that it is not the first of a cluster.
    var awaitsKnownData = false
    /// Whether the node was ready until it found that the cluster runs without it.
    var wasShutOut: Bool = false
    /// A node that this starting node has dialled, and that uses another key.
    var keyRejectedBy: GossipAddress?

    /// Whether the node has evidence that it is not the only one, so that it does not become ready alone.
    var knowsOfCluster: Bool { awaitsKnownData || keyRejectedBy != nil }

    func isReady(_ peer: String) -> Bool { readyPeers.containsSorted(peer) }
    func isSynced(_ peer: String) -> Bool { synced.contains { sameName($0, peer) } }

    mutating func pullFinished(with peer: String, _ outcome: PullOutcome) {
        switch outcome {
        case .complete:
            synced.append(peer)
            problem = nil
        case .busy: problem = "\(peer) is busy with other syncs"
        case .failed(let reason):
            failures += 1
            problem = "\(peer): \(reason)"
        }
    }
}

extension Replicator {
    /// The reason that the node is not ready, or nil if it is.
    package var notReady: String? {
        if lacksRoom { return "gossip: " + MemoryCeilings.lacksRoomText(for: "the cluster") }
        if phase != .ready, isExcluded { return "gossip: " + exclusionText }
        if phase == .joining, peers.isEmpty, let address = bootstrap.keyRejectedBy {
            return "gossip: the node at \(address) uses another gossip key; install the cluster's key, or run "
                + "'regdns members --declare-complete' to serve without that node"
        }
        return switch phase {
        case .ready: nil
        case .joining where bootstrap.awaitsKnownData && settings.minPeers == 0:
            "gossip: the peers that have the data were lost before the first sync ended; if none will return, run "
                + "'regdns members --declare-complete'"
        case .joining:
            settings.minPeers > 0
                ? "gossip: \(peers.count) of \(settings.minPeers) required peers have joined (--min-peers)"
                : "gossip: joining, no other member found yet"
        case .syncing: "gossip: syncing state from peers" + (bootstrap.problem.map { " (\($0))" } ?? "")
        }
    }

    /// Whether the node had been ready, and has not yet caught up with a cluster that ran without it.
    var isReturning: Bool { phase != .ready && bootstrap.wasShutOut }

    /// Whether peers run without this node, so that it misses their changes.
    ///
    /// One peer with an old address holds back a starting node. A ready node gives way only if no peer probes it and
    /// another node can serve.
    private var isExcluded: Bool {
        standing.isShutOut && !bootstrap.readyPeers.isEmpty
            || phase != .ready && standing.listedAt != nil && !peers.isEmpty
    }

    private var exclusionText: String {
        guard let address = standing.listedAt else {
            return "peers cannot reach this node at its advertised address; check --gossip, --advertise and firewalls"
        }
        return "peers still list this node at \(address); they accept it once no node responds there under its name"
    }

    /// Whether a bootstrap pull is in progress.
    var isBootstrapping: Bool {
        phase == .syncing && pulls.running.contains { if case .bootstrap = $0.purpose { true } else { false } }
    }

    /// - Parameter time: The milliseconds since the node started.
    mutating func tickPhase(aliveFor time: Int64) {
        guard !isExcluded else {
            if phase == .ready { bootstrap = BootstrapState(readyPeers: bootstrap.readyPeers, wasShutOut: true) }
            (phase, bootstrap.synced) = (.joining, [])
            if hasNeverSynced, !completePeers.isEmpty { bootstrap.awaitsKnownData = true }
            return
        }
        switch phase {
        case .ready: return
        case .joining:
            if !peers.isEmpty, peers.count >= settings.minPeers {
                phase = .syncing
                continueSyncing()
            } else if peers.isEmpty, settings.minPeers == 0, time >= settings.soloAfter, !bootstrap.knowsOfCluster {
                phase = .ready
            }
        case .syncing: continueSyncing()
        }
    }

    private mutating func continueSyncing() {
        guard !peers.isEmpty, peers.count >= settings.minPeers else {
            phase = .joining
            return
        }
        if hasNeverSynced, !completePeers.isEmpty { bootstrap.awaitsKnownData = true }
        let synced = peers.filter(bootstrap.isSynced)
        let hasFailedTooOften = bootstrap.failures >= ReplicatorSettings.maxBootstrapFailures
        // If any peer is ready, at least one synced peer must be a ready one.
        let hasContent = synced.contains(where: bootstrap.isReady) || !peers.contains(where: bootstrap.isReady)
        let isEnough = synced.count >= min(ReplicatorSettings.bootstrapPeers, peers.count)
        guard !hasContent || !(isEnough || hasFailedTooOften && !synced.isEmpty) else {
            phase = .ready
            bootstrap.awaitsKnownData = false
            let hasSource: Bool = mayBeNewCluster || completePeers.contains(where: bootstrap.isSynced)
            if hasSource || !hasNeverSynced { recordFirstSync() }
            return
        }
        guard !isBootstrapping else { return }
        let unsynced = peers.filter { !bootstrap.isSynced($0) }
        let ready = unsynced.filter(bootstrap.isReady)
        let candidates = ready.isEmpty ? unsynced : ready
        guard !candidates.isEmpty else { return }
        let first = Int.random(in: 0..<candidates.count, using: &generator)
        for offset in candidates.indices {
            if pull(from: candidates[(first + offset) % candidates.count], for: .bootstrap) { return }
        }
    }
}
