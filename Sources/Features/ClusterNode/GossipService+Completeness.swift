import FeatureAPI
import Logging
import Memberlist
import RegistryStore
import Replication

/// Persists whether this node has the cluster's data, and handles the cases in which no peer can confirm that.
extension GossipService {
    var completeness: Completeness { replication.registry.completeness }

    /// Saves the initial gaps before the node accepts writes, after which it would no longer start empty.
    func recordInitialCompleteness() { completenessFile?.save(completeness, isConfirmed: false) }

    /// Makes the node's data count as complete, at the operator's request.
    func declareComplete() throws(ClusterError) {
        if let refusal = replication.declareComplete(on: node) { throw .refused(refusal) }
        logger.notice("the operator declared this node complete")
        guard completenessFile?.save(completeness, isConfirmed: true) != false else {
            throw .unavailable("the declaration cannot be saved in the data directory; see the server's log")
        }
    }

    /// Saves every change until the task is cancelled.
    func followCompleteness() async {
        let (changes, changed) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        completeness.observe { _ in changed.yield() }
        if completeness.has(.neverSynced), await seedsNameOnlyThisNode() { replication.expectNoPeers(on: node) }
        guard let completenessFile else { return }
        func save() -> Bool {
            completenessFile.save(completeness, isConfirmed: !replication.status.agreements.isEmpty)
        }
        for await _ in changes {
            while !save(), (try? await Task.sleep(for: Self.pause)) != nil {}
        }
        _ = save()
    }

    /// Whether seeds are configured, all of them resolve to this node, and nothing else makes it expect peers.
    private func seedsNameOnlyThisNode() async -> Bool {
        guard configuration.hasPeerDiscovery, configuration.directory == nil, configuration.minPeers == 0,
            files?.knowsPeers != true
        else { return false }
        var found: [[GossipAddress]] = []
        for seed in configuration.seeds { found.append((try? await lookup.addresses(of: seed)) ?? []) }
        for name in configuration.names { found.append((try? await lookup.members(named: name)) ?? []) }
        return found.allSatisfy { !$0.isEmpty && $0.allSatisfy(isOwn) }
    }

    private func isOwn(_ address: GossipAddress) -> Bool {
        let bound = node.bound
        if address == node.address || address == bound { return true }
        // `localhost` resolves to the loopback addresses of both families.
        return address.port == bound.port && Exposure.isLoopback(address)
            && (bound.ip.allSatisfy { $0 == 0 } || bound.ip.count != address.ip.count)
    }
}
