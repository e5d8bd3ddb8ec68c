import DNSServer
package import FeatureAPI
import Logging
import Memberlist
import RegistryStore
import Replication
import Settings

/// Joining, leaving and rejoining the cluster.
extension GossipService {
    /// Runs peer discovery whenever the node is a member of the cluster.
    package func join() async {
        for await period in membership.periods {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await self.joiner.run() }
                group.addTask { for await _ in period {} }
                await group.next()
                group.cancelAll()
            }
        }
    }

    /// Dials the members that `SeedRedialer` chooses, until the task is cancelled.
    func redialSeeds() async {
        var redialer = SeedRedialer()
        repeat {
            guard membership.phase == .joined, let members = try? await node.members() else {
                redialer = SeedRedialer()
                continue
            }
            let others: [Member] = members.filter { $0.name != node.name }
            let targets: [GossipAddress] = redialer.targets(among: others, now: clock.monotonicMilliseconds())
            // A dial that gets no response must not delay the next one. It ends at its timeout or at shutdown.
            if !targets.isEmpty { Task { [node] in _ = try? await node.exchange(with: targets) } }
        } while (try? await Task.sleep(for: Self.pause)) != nil
    }

    /// Advertises the new address when the machine's changes, if the settings leave the choice to the node.
    func followAddress() async {
        guard configuration.advertise == nil,
            var follower = AddressFollower(
                bind: node.bound, allowsPublic: configuration.isInsecure || !configuration.keys.isEmpty)
        else { return }
        repeat {
            guard let address = follower.replacement(for: node.address) else { continue }
            logger.notice(
                "this machine's address changed; advertising the new one",
                metadata: ["address": "\(address)", "other_address": "\(node.address)"])
            guard (try? await node.advertise(address)) != nil else { return }
        } while (try? await Task.sleep(for: Self.pause)) != nil
    }

    /// Gives peers time to receive the writes that only this node has, because it may never return.
    func flushWrites() async {
        guard await !replication.flush(within: Self.flushTime) else { return }
        logger.warning("no peer has confirmed this node's latest writes; they may be missing until it rejoins")
    }

    /// Announces that this node is leaving. The node continues to serve, standalone.
    package func leave() async throws(ClusterError) {
        try membership.move(from: .joined, to: .leaving)
        await performLeave()
        try membership.move(from: .leaving, to: .left)
    }

    private func performLeave() async {
        logger.notice("leaving the cluster")
        replication.leave(on: node)
        if names.duplicate == nil { await node.leave() } else { await node.withdraw() }
        replication.left(node)
    }

    /// After a leave, rejoins the cluster at `addresses` with a new incarnation. The node advertises that it is ready
    /// once it has synchronised.
    ///
    /// - Returns: The addresses that responded. If none did, the node returns to the `left` phase.
    func rejoinCluster(by addresses: [GossipAddress]) async throws(ClusterError) -> Set<GossipAddress> {
        try membership.move(from: .left, to: .rejoining)
        let joined: Set<GossipAddress>
        do throws(GossipNodeError) {
            joined = try await dial(addresses)
        } catch {
            try membership.move(from: .rejoining, to: .left)
            throw ClusterError(error)
        }
        if let duplicate = await conflictingNodeAfterJoin() {
            await performLeave()
            try membership.move(from: .rejoining, to: .left)
            throw .refused("cannot rejoin: the node at \(duplicate) now uses this node's name, \(node.name)")
        }
        guard !joined.isEmpty else {
            logger.warning(
                "failed to rejoin the cluster: no member responded", metadata: ["dialled": "\(addresses.count)"])
            await performLeave()
            try membership.move(from: .rejoining, to: .left)
            return []
        }
        // Before the join is reported as complete, the node must know its peers and report that it is not ready.
        await replication.returned(node)
        dns.setHasContent(notReady == nil)
        joinContinuation.yield()
        logger.notice("rejoined the cluster", metadata: ["answered": "\(joined.count)"])
        try membership.move(from: .rejoining, to: .joined)
        return joined
    }

    /// Returns the address of another node that took this node's name after this node left, if any.
    private func conflictingNodeAfterJoin() async -> GossipAddress? {
        do throws(UserError) {
            try await checkNameConflict()
        } catch {
            logger.error("\(error)")
        }
        return names.duplicate
    }

    private func dial(_ addresses: [GossipAddress]) async throws(GossipNodeError) -> Set<GossipAddress> {
        let tags = localTags.resetForRejoin()
        names.forget()
        try await node.resumeMembership(meta: tags.meta)
        return try await node.join(addresses)
    }
}
