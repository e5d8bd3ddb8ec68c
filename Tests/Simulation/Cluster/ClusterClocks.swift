import RegistryStore
import Replication

/// The tags from which nodes with skewed clocks decide who still accepts writes.
extension ClusterWorld {
    /// Tells a node once a second which of its peers are fenced, and checks that not all stay so.
    func reportWritablePeers(to node: ClusterNode, _ process: ClusterProcess) {
        guard now - process.tagsReadAt >= 1_000_000 else { return }
        // A process that was paused has yet to take its turn.
        if now - process.tagsReadAt > 3_000_000 { process.strandedSince = nil }
        process.tagsReadAt = now
        let peers = nodes.filter { process.peers.contains($0.name) }
        let writable = peers.filter { $0.process?.capabilities.can(.acceptWrites) == true }.map(\.name)
        let fenced = peers.filter { $0.process?.capabilities.isFenced == true }.map(\.name)
        node.setClock(now)
        // This has no effects, so it leaves the run's random numbers alone.
        var random = coreRandom
        _ = process.replicator.step(.writablePeers(writable, fenced: fenced), now: node.moment, random: &random)
        let isStranded = !nodes.contains { $0.process?.isFenced == false }
        process.strandedSince = isStranded ? process.strandedSince ?? now : nil
        if now - (process.strandedSince ?? now) > Int64(10 + 3 * nodes.count) * 1_000_000 {
            fail(.availability, "every node has refused writes since \((process.strandedSince ?? 0) / 1_000) ms")
        }
    }
}
