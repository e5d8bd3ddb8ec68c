import DNSServer
import HTTPAdmin
import Logging
import Memberlist
import Replication

/// Joining the cluster, leaving it, and coming back.
extension GossipService {
    /// Looks for the others as long as the node is in the cluster.
    func join() async {
        for await stay in presence.stays {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await self.joiner.run() }
                group.addTask { for await _ in stay {} }
                await group.next()
                group.cancelAll()
            }
        }
    }

    /// Tells everybody that this node goes. It serves on, alone.
    func leave() async throws(ClusterError) {
        try presence.move(from: .here, to: .leaving)
        await goAway()
        try presence.move(from: .leaving, to: .left)
    }

    private func goAway() async {
        logger.notice("leaving the cluster")
        replication.leave(on: node)
        if names.twin == nil { await node.leave() } else { await node.withdraw() }
        replication.left(node)
    }

    /// After a leave: a member again of the cluster that these addresses belong to, under a new incarnation. Others are
    /// told that it is ready when it has taken over what they have.
    ///
    /// - Returns: those that answered; when there are none, the node has left as before.
    func comeBack(by addresses: [GossipAddress]) async throws(ClusterError) -> Set<GossipAddress> {
        try presence.move(from: .left, to: .returning)
        let joined: Set<GossipAddress>
        do throws(GossipNodeError) {
            joined = try await dial(addresses)
        } catch {
            try presence.move(from: .returning, to: .left)
            throw ClusterError(error)
        }
        if let twin = await twinAfterJoin() {
            await goAway()
            try presence.move(from: .returning, to: .left)
            throw .refused("cannot rejoin: the node at \(twin) now uses this node's name, \(node.name)")
        }
        guard !joined.isEmpty else {
            logger.warning(
                "failed to rejoin the cluster: no member responded", metadata: ["dialled": "\(addresses.count)"])
            await goAway()
            try presence.move(from: .returning, to: .left)
            return []
        }
        // Before anybody hears of the join's end the node knows its peers, and is not ready.
        await replication.returned(node)
        dns.setHasContent(notReady == nil)
        arriving.yield()
        logger.notice("rejoined the cluster", metadata: ["answered": "\(joined.count)"])
        try presence.move(from: .returning, to: .here)
        return joined
    }

    /// Another node may have taken the name meanwhile.
    private func twinAfterJoin() async -> GossipAddress? {
        do throws(UserError) {
            try await judgeName()
        } catch {
            logger.error("\(error)")
        }
        return names.twin
    }

    private func dial(_ addresses: [GossipAddress]) async throws(GossipNodeError) -> Set<GossipAddress> {
        let tags = ownTags.beginAnew()
        names.forget()
        try await node.comeBack(meta: tags.meta)
        return try await node.join(addresses)
    }
}
