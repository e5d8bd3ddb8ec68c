import RegistryStore

/// The state of pulls, which fetch missing operations from a peer over a stream.
struct PullState: Sendable {
    enum Purpose: Sendable {
        /// A digest showed that the peer has operations that this node lacks.
        case catchUp
        /// Both nodes have applied the same operations but have different entries.
        case repair
        /// The initial sync, before the node is ready.
        case bootstrap
        /// After a long isolation, to find out what the peer has deleted meanwhile.
        case rejoin
        /// After a process stall, to find out what expired meanwhile.
        case stallRecovery
        /// Before taking over leases whose owner refused their heartbeats.
        case adoption([LeaseID])
    }

    struct Pull: Sendable {
        let id: UInt64
        let peer: String
        let purpose: Purpose
        /// In monotonic milliseconds.
        let startedAt: Int64
    }

    var lastID: UInt64 = 0
    var running: [Pull] = []
    /// The earliest time of the next pull from each peer.
    var notBefore: [String: Int64] = [:]
    /// The leases to adopt after a pull, grouped by peer, oldest first.
    var adoptions: [(peer: String, leases: [LeaseID])] = []
    /// The peers compared with since a long isolation ended; nil when the node is not rejoining.
    var rejoinedPeers: [String]?

    var waitingLeases: Int { adoptions.reduce(0) { $0 + $1.leases.count } }
}

extension Replicator {
    /// Starts a pull unless a limit or the peer's backoff prevents it, and returns whether it started.
    mutating func pull(from peer: String, for purpose: PullState.Purpose) -> Bool {
        guard isPeer(peer), pulls.running.count < ReplicatorSettings.maxPulls, overflowAllowsPull(for: purpose),
            !pulls.running.contains(where: { sameName($0.peer, peer) }),
            pulls.notBefore[peer].map({ $0 <= now.monotonic }) ?? true
        else { return false }
        pulls.lastID += 1
        pulls.running.append(PullState.Pull(id: pulls.lastID, peer: peer, purpose: purpose, startedAt: now.monotonic))
        counters.pulls += 1
        let isRepair =
            switch purpose {
            case .repair, .rejoin: true
            case .catchUp, .bootstrap, .stallRecovery, .adoption: awaitsComparison
            }
        effects.append(.pull(id: pulls.lastID, from: peer, isRepair: isRepair))
        return true
    }

    /// Handles the end of a pull: sets the peer's backoff and continues the work that waited for the pull.
    mutating func pulled(_ id: UInt64, _ outcome: PullOutcome) {
        guard let index = pulls.running.firstIndex(where: { $0.id == id }) else { return }
        let pull = pulls.running.remove(at: index)
        if registry.revision != seenRevision { speedUpDigests() }
        switch outcome {
        case .complete:
            pulls.notBefore[pull.peer] = nil
            repair.agreedAt[pull.peer] = now.monotonic
        case .busy(let time):
            counters.pullsBusy += 1
            pulls.notBefore[pull.peer] = now.monotonic &+ min(max(time, 50), 10_000)
        case .failed:
            counters.pullsFailed += 1
            pauseAfterFailedPull(startedAt: pull.startedAt)
            pulls.notBefore[pull.peer] = now.monotonic &+ ReplicatorSettings.pullBackoff
        }
        switch pull.purpose {
        case .catchUp, .repair: break
        case .rejoin:
            if outcome == .complete { pulls.rejoinedPeers?.append(pull.peer) }
            continueRejoining()
        case .stallRecovery: if outcome == .complete { stall.staleSince = nil }
        case .bootstrap: bootstrap.pullFinished(with: pull.peer, outcome)
        // Leases that the pull expired are gone. The remaining ones need an owner.
        case .adoption(let leases): adopt(leases)
        }
    }

    /// Takes ownership of leases after syncing with the peer that refused them.
    mutating func adopt(_ leases: [LeaseID], after peer: String) {
        guard pulls.waitingLeases + leases.count <= ReplicatorSettings.maxPendingAdoptions else {
            counters.adoptionsBeyondLimit += leases.count
            return adopt(leases)
        }
        if let index = pulls.adoptions.firstIndex(where: { sameName($0.peer, peer) }) {
            pulls.adoptions[index].leases += leases
        } else {
            pulls.adoptions.append((peer, leases))
        }
        beginAdoptions()
    }

    mutating func tickPulls() {
        pulls.notBefore = pulls.notBefore.filter { $0.value > now.monotonic }
        continueRejoining()
        beginAdoptions()
    }

    private mutating func beginAdoptions() {
        for (peer, leases) in pulls.adoptions {
            if !isPeer(peer) {
                adopt(leases)
            } else if !pull(from: peer, for: .adoption(leases)) {
                continue
            }
            pulls.adoptions.removeAll { sameName($0.peer, peer) }
        }
    }
}
