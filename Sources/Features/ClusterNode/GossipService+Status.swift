import HTTPServer
import Memberlist
package import Metrics
import RegistryStore
import Replication
package import ServerRuntime
package import Settings

/// Reports the cluster's status and metrics. Replication has its own part, `ReplicationPart`.
extension GossipService: ServerPart {
    package var shutdownTime: Duration { Self.flushTime + Self.leaveTime }

    /// The node is ready once it has the data that existed when it joined. Later departures of other nodes do not make
    /// it unready, but finding that they run without it does.
    package var notReady: String? {
        let isAwaitingProbe = names.isAwaitingProbe(replication.nameClaim)
        return replication.notReady
            ?? (isAwaitingProbe ? "gossip: checking whether another node is named \(node.name)" : nil)
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        let (preserves, allowsSkew) = (ClusterSettings.preservation.spec, ClusterSettings.allowSkew.spec)
        guard change.concerns(preserves, allowsSkew, ClusterSettings.size.spec),
            let configuration = try ClusterConfiguration(change.values, externalStore: nil)
        else { return nil }
        return { [self] in
            // Operators may have toggled this through the API since startup, so override it only if the setting itself
            // changed.
            if change.names.contains(preserves.name) {
                replication.preserve(configuration.preservation ? Preservation() : nil, on: node)
            }
            if change.names.contains(allowsSkew.name) { replication.allowSkew(configuration.allowsSkew, on: node) }
            monitor.expectedSize = configuration.size
        }
    }

    /// Reloads the gossip key file.
    package func reload() async { await reloadKeys() }

    package var statusFields: [StatusField] {
        let view = view
        let counts = NodeState.allCases.compactMap { state -> String? in
            let count = view?.members.count { $0.state == state } ?? 0
            return count > 0 ? "\(count) \(state)" : nil
        }
        return [
            (name: "gossip", value: boundAddress),
            (name: "members", value: counts.isEmpty ? "not known yet" : counts.joined(separator: ", ")),
            (name: "gossip_encryption", value: view?.keys.isEmpty ?? configuration.keys.isEmpty ? "off" : "on"),
            (name: "completeness", value: (completeness.gap ?? completeness.missingConfirmation)?.name ?? "complete"),
        ]
    }

    package var degradations: [Degradation] {
        let view = view
        var list: [Degradation] = []
        func add(_ why: String) { list.append(.init(what: "cluster", why: why)) }
        for why in nameDegradations { add(why) }
        if let problem = keyManager.problem { add(problem) }
        for why in monitor.markerUsage.problems { add(why) }
        for peer in view.map({ peers($0) }) ?? [] where peer.tags.mistakesRevisions {
            add("\(peer.member.name) treats other nodes' etcd revisions as its own; upgrade or restart it")
        }
        if let problem = confirmationProblem { add(problem) }
        if monitor.isUndecryptableRising {
            add("cannot decrypt gossip from another node (see the log); use the same gossip key on all nodes")
        }
        guard let view else { return list }
        if view.hasLeft { add("this node has left the cluster and runs standalone until it rejoins or restarts") }
        for member in view.members where member.state == .dead { add("\(member.name) at \(member.address) is dead") }
        if view.health >= 4 { add("this node is slow to respond to gossip (health score \(view.health) of 7)") }
        return list
    }

    package func metrics() -> [MetricFamily] {
        view.map { $0.metrics + monitor.markerUsage.metrics } ?? []
    }
    package func add(to line: inout StartupLine) { line.gossip = boundAddress }
}

/// Takes the place of `GossipService` on a standalone node.
package struct StandaloneNode: ServerPart {
    package init() {}

    package var statusFields: [StatusField] { [(name: "gossip", value: "off")] }
}
