import FeatureAPI
import Logging
import Memberlist
import RegistryStore
import Replication
import Synchronization

/// Persists and reports whether this node has the cluster's data, and handles the cases in which no peer can confirm
/// that.
extension GossipService {
    /// How long peers of every release take at most to reconnect to a node that has restarted, in milliseconds.
    static let reconnectTime: Milliseconds = 40_000
    /// The longest interval between checks whether the seeds name only this node.
    private static let maxSeedCheckInterval: Duration = .seconds(30)

    var completeness: Completeness { replication.registry.completeness }

    /// Call this before the node accepts writes, after which it would no longer start empty.
    @discardableResult
    func saveCompleteness() -> Bool { completenessFile?.save(completeness, replication.confirmation) != false }

    /// Makes the node's data count as complete, at the operator's request.
    func declareComplete() throws(ClusterError) {
        if let refusal = replication.declareComplete(on: node) { throw .refused(refusal) }
        logger.notice("the operator declared this node complete")
        guard saveCompleteness() else {
            throw .unavailable("the declaration cannot be saved in the data directory; see the server's log")
        }
    }

    /// Saves and logs every change until the task is cancelled.
    func followCompleteness() async {
        let (changes, changed) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        completeness.observe { _ in changed.yield() }
        await withDiscardingTaskGroup { group in
            group.addTask { await self.checkSeeds() }
            // This also retries a failed save.
            group.addTask { while (try? await Task.sleep(for: Self.pause)) != nil { changed.yield() } }
            var logged: String?
            for await _ in changes {
                saveCompleteness()
                if logged != nil, replication.confirmation == .synced {
                    logger.notice("this node has synced with a peer")
                    logged = nil
                }
                // A node that has just met its peers is about to sync.
                guard let problem = confirmationProblem, problem != logged, replication.status.peers.isEmpty else {
                    continue
                }
                logger.warning("\(problem)")
                logged = problem
            }
        }
        saveCompleteness()
    }

    /// The effect and the remedy if the node is ready although it has not synced with the peers that it expects.
    var confirmationProblem: String? {
        let confirmation: DataConfirmation = replication.confirmation
        guard confirmation == .awaited || confirmation == .overdue, replication.notReady == nil else { return nil }
        let refused: String = completeness.has(.neverSynced) ? "backups and zone transfers" : "zone transfers"
        let effect: String =
            confirmation == .overdue
            ? "names registered on other nodes get NXDOMAIN"
            : "missing names get SERVFAIL, empty lists get 503, \(refused) are refused"
        return "\(unconfirmedCause), so \(effect), and revocations of tokens may be unknown; \(unconfirmedRemedy); "
            + "if no peer has newer data, as in a new cluster, run 'regdns members --declare-complete'"
    }

    private var unconfirmedCause: String {
        guard replication.status.peers.isEmpty else { return "this node has not synced with its peers yet" }
        let silence: String = "no other member has responded since startup"
        return configuration.hasPeerDiscovery ? silence : "no seed nodes are configured and \(silence)"
    }

    private var unconfirmedRemedy: String {
        if view?.transport.wrongLabel ?? 0 > 0 {
            return "a node with a different --cluster-name was ignored, so use the same name on all nodes"
        }
        guard configuration.hasPeerDiscovery else { return "list all nodes in --join" }
        return "check --join or --join-dir, and that the other nodes are running and reachable"
    }

    package var isolationReason: String? {
        if hasLeft { return "this node has left its cluster" }
        return switch replication.confirmation {
        case .overdue: "this node has seen no other member since it started"
        case .presumed where clock.monotonicMilliseconds() < reconnectDeadline:
            "this node has just started, and has seen no other member yet"
        default: partition.withLock { $0.problem }
        }
    }

    /// Stops waiting for peers if the seeds name only this node. A name may not resolve yet when the node starts.
    private func checkSeeds() async {
        guard configuration.hasPeerDiscovery, configuration.minPeers == 0 else { return }
        var interval: Duration = Self.pause
        while await !seedsNameOnlyThisNode() {
            guard replication.confirmation == .awaited, (try? await Task.sleep(for: interval)) != nil else { return }
            interval = min(interval * 2, Self.maxSeedCheckInterval)
        }
        // `--join-dns` and `--join-dir` will name the peers that join later.
        if configuration.names.isEmpty, configuration.directory == nil { localTags.change { $0.lacksSeeds = true } }
        if files?.knowsPeers != true { replication.expectNoPeers(on: node) }
    }

    private func seedsNameOnlyThisNode() async -> Bool {
        if let directory = configuration.directory.map({ MemberDirectory(path: $0, own: node.address) }) {
            guard (try? directory.members(unixMilliseconds: clock.unixMilliseconds())) == [] else { return false }
        }
        var found: [[GossipAddress]] = []
        for seed in configuration.seeds { found.append((try? await lookup.addresses(of: seed)) ?? []) }
        for name in configuration.names { found.append((try? await lookup.members(named: name)) ?? []) }
        return found.allSatisfy { !$0.isEmpty && $0.allSatisfy(isOwn) }
    }

    private func isOwn(_ address: GossipAddress) -> Bool {
        let bound = node.bound
        if address == node.address || address == bound { return true }
        // A machine's name can resolve to any of its addresses, in both families.
        return address.port == bound.port && (bound.ip.allSatisfy { $0 == 0 } || bound.ip.count != address.ip.count)
            && (Exposure.isLoopback(address) || address.isOfInterface)
    }
}
