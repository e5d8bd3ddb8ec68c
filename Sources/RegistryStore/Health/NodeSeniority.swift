/// How long the live nodes have been in contact with this one, which tells on which side of a partition each was.
///
/// A value is the monotonic time at which the node returned or joined. It is 0 if that was long ago, and for this node.
package struct NodeSeniority: Hashable, Sendable {
    package var byName: [String: Int64] = [:]
    /// By the origin of the node's writes.
    package var byOrigin: [UInt64: Int64] = [:]
    /// The live nodes, possibly including this one, whose build lacks an API and therefore that API's agent.
    package var withoutAgent: Set<String> = []

    /// Creates the value of a node that does not know the cluster yet, and trusts every write.
    package init() {}

    var isKnown: Bool { !byName.isEmpty }

    /// Returns whether the writer with this origin is away, or has just returned.
    func hasMissed(_ origin: UInt64) -> Bool { byOrigin[origin] != 0 }

    /// Returns whether `node` was in contact with this one while the writer with this origin was not.
    func hasSeen(_ node: String, without origin: UInt64) -> Bool { byName[node] ?? .max < byOrigin[origin] ?? .max }
}
