/// How long the live nodes have been in contact with this one, which decides whose view of health to trust when a
/// partition heals.
///
/// A value is the monotonic time at which the node returned or joined. It is 0 if that was long ago, and for this node.
package struct NodeSeniority: Hashable, Sendable {
    package var byName: [String: Int64] = [:]
    /// By the origin of the node's writes.
    package var byOrigin: [UInt64: Int64] = [:]

    /// Creates the value of a node that does not know the cluster yet, and trusts every write.
    package init() {}
}

extension StoreCore {
    /// Returns what to store instead of a peer's write whose health is outdated, or nil if the write stands.
    ///
    /// A node that is cut off takes over every check and fails it, and its writes carry the drains that it last knew.
    /// Correcting that after the merge would be too late, because DNS and watchers would have seen it.
    func correctingHealth(of operation: RemoteOperation, over current: Entry) -> Registration? {
        guard !seniority.byName.isEmpty, case .registration(let incoming)? = operation.value,
            current.storedValue == nil, incoming.instance?.hasHealth == true || current.health != nil
        else { return nil }
        let writerSince = seniority.byOrigin[operation.version.origin] ?? .max
        guard writerSince > 0, var kept = current.registration else { return nil }
        let (own, theirs) = (current.health ?? InstanceHealth(), incoming.instance?.health ?? InstanceHealth())
        let isFalseFailure =
            theirs.isFailing && !own.isFailing && seniority.byName[own.node] ?? .max < writerSince
            && (operation.version.isSameClientWrite(as: current.version) || incoming.differsOnlyInHealth(from: kept))
        let recorded = drains.drain(for: current)
        let isStaleDrain =
            theirs.drain != recorded && own.drain == recorded && incoming.host.canonical == kept.host.canonical
        guard isFalseFailure || isStaleDrain else { return nil }
        if !isFalseFailure { kept = incoming }
        var health = isFalseFailure ? own : theirs
        health.drain = isStaleDrain ? recorded : theirs.drain
        return kept.withHealth(health)
    }
}
