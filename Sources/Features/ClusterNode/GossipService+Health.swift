import HealthChecks
import Memberlist
import RegistryStore
import Replication

/// Reports the member list to the health checks, which move or turn critical when their node is gone.
extension GossipService {
    /// Reports the current list after each element of `requests`. A single task does this, so that an older list never
    /// replaces a newer one.
    func updateNodeMembership(on requests: AsyncStream<Void>) async {
        for await _ in requests {
            // Read readiness first, so that the view includes the peers that a ready node has found.
            let isReady = notReady == nil
            // A node that lacks room is not ready, perhaps for days, and needs witnesses for its checks meanwhile.
            let knowsPeers: Bool = isReady || replication.lacksRoom
            guard let view = try? await node.view() else { return }
            nodeMembership.update(knowsPeers ? memberList(view) : nil, isSettled: isReady, now: clock.now)
        }
    }

    /// Returns nil while this node is leaving or rejoining.
    private func memberList(_ view: GossipSnapshot) -> MemberList? {
        var list = MemberList(successors: [nodeMembership.localNode])
        switch membership.phase {
        case .leaving, .rejoining: return nil
        // A node that has left runs standalone, and no longer learns what happens to the others.
        case .left: return list
        case .joined: break
        }
        for kind in localTags.current.capabilities.unmanagedKinds {
            list.nodesWithoutAPI[kind] = [nodeMembership.localNode]
        }
        for member in view.members where member.name != node.name {
            let name = String(decoding: member.name.bytes, as: UTF8.self)
            guard !member.state.isDeadOrLeft else {
                list.nodes[name] = member.state == .left ? .left : .failed
                continue
            }
            list.nodes[name] = .alive
            if member.state == .suspect { list.suspects.insert(name) }
            let tags = PeerTags(member)
            list.origins[name] = UInt64(tags.origin, radix: 16)
            if tags.isNewcomer { list.newcomers.insert(name) }
            let capabilities = NodeCapabilities(member)
            for kind in capabilities.unmanagedKinds { list.nodesWithoutAPI[kind, default: []].insert(name) }
            if !capabilities.hasChecks { list.legacyNodes.insert(name) }
            if capabilities.can(.runChecks) { list.successors.append(name) }
            if capabilities.can(.confirmFailures) { list.witnesses.append(name) }
        }
        return list
    }
}
