import Basics
package import RegistryStore

/// What this node knows about another node.
package enum NodeStatus: Hashable, Sendable {
    case alive
    /// The node stopped responding. `since` is when this node noticed, in Unix milliseconds.
    case failed(since: Int64)
    /// The node announced that it was leaving the cluster.
    case left
    /// The node is not a member, and this process has never seen it.
    case absent
    /// The name that this node had before it restarted.
    case formerSelf
    /// This node cannot tell, because it has just started or is out of contact. Callers must not act on it.
    case unknown

    /// Whether the node has failed, has left or is absent, so that a successor must act for it.
    package var isGone: Bool {
        switch self {
        case .failed, .left, .absent: true
        case .alive, .formerSelf, .unknown: false
        }
    }
}

/// The membership at one point in time, as one node sees it.
package struct MembershipView: Hashable, Sendable {
    package var localNode: String
    /// Whether this node has joined and has the cluster's data. Until then, all other nodes are `unknown`.
    package var isSettled = true
    /// The other nodes, by name.
    package var nodes: [String: NodeStatus]
    /// The status of a name that is not in `nodes`.
    package var unlisted: NodeStatus
    /// The live nodes that can take over work, including this one. If empty, this node is always the successor.
    package var successors: [String]
    /// The live nodes of releases that cannot run the checks in `InstanceHealth`.
    package var legacyNodes: Set<String> = []
    /// See `MemberList.nodesWithoutAPI`.
    var nodesWithoutAPI: [Namespace.Kind: Set<String>] = [:]
    /// The other live nodes that can confirm a failure. They can be known before this node has settled.
    package var witnesses: [String] = []
    /// The Unix time in milliseconds at which the grace period ends, for each node that recently shut down cleanly.
    package var graceEnds: [String: Int64] = [:]
    package var seniority = NodeSeniority()
    /// The node on a copy of whose data directory this one started, once it has been seen alive. What this node has
    /// adopted from its former name belongs to that node.
    package var original: String?

    /// The most nodes that probe an instance to confirm another node's failure.
    static let maxWitnesses = 3

    package init(
        localNode: String, nodes: [String: NodeStatus] = [:], unlisted: NodeStatus = .absent, successors: [String] = []
    ) {
        self.localNode = localNode
        self.nodes = nodes
        self.unlisted = unlisted
        self.successors = successors
    }

    package func state(of node: String) -> NodeStatus {
        if node == localNode { return .alive }
        return isSettled ? nodes[node] ?? unlisted : .unknown
    }

    /// Returns the membership of the API that manages a kind of record. A node that lacks the API is absent from it.
    package func ofAPI(managing kind: Namespace.Kind) -> MembershipView {
        guard let lacking = nodesWithoutAPI[kind] else { return self }
        var view: MembershipView = self
        view.successors.removeAll(where: lacking.contains)
        for node in lacking { view.nodes[node] = .absent }
        return view
    }

    /// How much of the cluster this node misses, or nil if it sees every node that has not left.
    var isolation: Isolation? {
        guard isSettled else { return .partial }
        guard nodes.values.contains(.alive) else { return .complete }
        return nodes.values.contains { $0.isGone && $0 != .left } ? .partial : nil
    }

    /// Returns whether this node has regained contact with its store, or with a node that it had lost.
    func hasReconnected(since earlier: MembershipView) -> Bool {
        isSettled && !earlier.isSettled || earlier.nodes.contains { $0.value.isGone && nodes[$0.key] == .alive }
    }

    /// Returns whether this node acts for `key`. Nodes with the same view choose the same one, by rendezvous hashing.
    package func isSuccessor(for key: String) -> Bool {
        guard isSettled else { return false }
        let prefix = FNV1a(key.utf8)
        func rank(_ node: String) -> (UInt64, String) { Self.rank(of: node, after: prefix) }
        // Stopping at the first node that ranks higher takes a few steps on average, however large the cluster is.
        let own = rank(localNode)
        return !successors.contains { rank($0) > own } && (successors.isEmpty || successors.contains(localNode))
    }

    /// Returns up to `maxWitnesses` of the nodes. Every node chooses the same ones for the same key and turn, and
    /// consecutive turns go through all of them.
    func chooseWitnesses(among nodes: [String], for key: String, turn: Int64) -> [String] {
        let prefix = FNV1a(key.utf8)
        let ranked = nodes.map { Self.rank(of: $0, after: prefix) }.sorted(by: >).map(\.1)
        return ranked.indices.prefix(Self.maxWitnesses).map {
            ranked[(Int(abs(turn)) * Self.maxWitnesses + $0) % ranked.count]
        }
    }

    private static func rank(of node: String, after prefix: FNV1a) -> (UInt64, String) {
        var hash = prefix
        hash.add(node.utf8)
        var random = SplitMix64(seed: hash.value)
        return (random.next(), node)
    }
}
