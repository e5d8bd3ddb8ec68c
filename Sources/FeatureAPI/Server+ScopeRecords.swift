package import APISupport
import HealthChecks

extension Server {
    /// Adds the part that removes the unused records of one kind.
    package func addSweeper(of kind: ScopeRecordSweeper.Kind, _ services: SharedServices) {
        let membership: NodeMembership? = cluster?.nodeMembership
        let sweeper = ScopeRecordSweeper(kind, registry: registry, writer: services.writer, clock: clock) {
            guard let view = membership?.view else { return [] }
            // A node that has restarted during a partition does not know the names of the members that it misses.
            guard view.isSettled, view.nodes.values.contains(.alive) else { return [view.localNode] }
            // A member that has left can go on serving alone, and join again.
            return Array(view.nodes.filter(\.value.isGone).keys)
        }
        add(sweeper, .writers)
    }
}
