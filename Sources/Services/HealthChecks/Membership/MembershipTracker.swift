package import RegistryStore

/// The nodes that gossip or the presence records currently list.
package struct MemberList: Hashable, Sendable {
    package enum State: Hashable, Sendable { case alive, failed, left }

    package var nodes: [String: State] = [:]
    /// See `MembershipView.successors`.
    package var successors: [String] = []
    /// See `MembershipView.legacyNodes`.
    package var legacyNodes: Set<String> = []
    /// The live nodes, possibly including this one, whose build lacks the API that manages a kind of record.
    package var nodesWithoutAPI: [Namespace.Kind: Set<String>] = [:]
    /// The live nodes that can confirm a failure.
    package var witnesses: [String] = []
    /// The nodes that have announced a shutdown and are still listed as alive.
    package var leaving: Set<String> = []
    /// The nodes that have missed a probe and are still listed as alive.
    package var suspects: Set<String> = []
    /// The origin of each live node's writes, in a gossip cluster.
    package var origins: [String: UInt64] = [:]
    /// The live nodes that started without data that they had stored under their name.
    package var newcomers: Set<String> = []

    package init(nodes: [String: State] = [:], successors: [String] = []) {
        self.nodes = nodes
        self.successors = successors
    }

    /// Whether a node has failed, and every remaining peer is suspected.
    fileprivate var isLosingEveryPeer: Bool {
        !suspects.isEmpty && nodes.values.contains(.failed)
            && nodes.allSatisfy { $0.value != .alive || suspects.contains($0.key) }
    }
}

/// Derives the `MembershipView` from successive member lists, and remembers the nodes that they no longer list.
struct MembershipTracker {
    /// How long a name must be missing from the list before it is `absent`. A new node's writes can arrive before the
    /// list includes it.
    static let absenceMilliseconds: Int64 = 3_000
    /// How long the former name can appear alive after a restart. If it stays alive, it belongs to another node, for
    /// example the one whose data directory this node was copied from.
    static let renameMilliseconds: Int64 = 300_000
    /// How long after a clean shutdown a node's checks keep their state on a node that has never passed them.
    static let graceMilliseconds: Int64 = 60_000
    /// How long after its return a node may still send what it wrote while it was away.
    static let returnMilliseconds: Int64 = 60_000
    /// The most nodes to remember. Beyond it, every unlisted node is `absent` immediately.
    static let maxNodes = 4_096

    private(set) var view: MembershipView
    /// The unlisted names that callers have looked up, with the monotonic time of the first list that lacked them.
    private var missing: [String: Int64?] = [:]
    /// The nodes that the last list showed as leaving or left.
    private var departed: Set<String> = []
    /// The times of recent clean shutdowns.
    private var departedAt: [String: Moment] = [:]
    /// The monotonic times of recent returns.
    private var returnedAt: [String: Int64] = [:]
    private var formerNode: String?
    private let formerOrigin: UInt64?
    /// Whether this node stands in for its former name while that is not alive.
    private let adopts: Bool
    /// The monotonic time since which the former name has been listed as alive.
    private var formerNodeAliveSince: Int64?

    init(_ view: MembershipView, formerNode: String? = nil, formerOrigin: UInt64? = nil, adopts: Bool = true) {
        self.view = view
        self.formerNode = formerNode
        self.formerOrigin = formerOrigin
        self.adopts = adopts
    }

    /// Starts to wait for a node that is not listed, so that it becomes `absent` if it does not appear.
    mutating func watch(_ node: String) {
        guard view.unlisted == .unknown, node != view.localNode, view.nodes[node] == nil,
            missing.index(forKey: node) == nil, missing.count < Self.maxNodes
        else { return }
        missing.updateValue(nil, forKey: node)
    }

    /// - Parameter list: Nil while this node knows nothing about the others.
    mutating func update(_ list: MemberList?, isSettled: Bool, now: Moment) {
        if let list { trackDepartures(list, now: now) }
        departedAt = departedAt.filter { now.monotonic - $0.value.monotonic < Self.graceMilliseconds }
        view.graceEnds = departedAt.mapValues { $0.unix + Self.graceMilliseconds }
        view.witnesses = list?.witnesses.filter { $0 != view.localNode }.sorted() ?? []
        guard let list, isSettled else {
            (view.isSettled, view.seniority) = (false, NodeSeniority())
            missing = missing.mapValues { _ in nil }
            return
        }
        trackReturns(list, now: now.monotonic)
        view.isSettled = true
        // This node may be the one that is cut off. A peer that has not missed it yet would trust what it writes.
        let abstains: Bool = list.isLosingEveryPeer
        view.successors = list.successors.filter { !abstains || $0 != view.localNode }.sorted()
        (view.legacyNodes, view.nodesWithoutAPI) = (list.legacyNodes, list.nodesWithoutAPI)
        for (node, status) in view.nodes where status == .alive && list.nodes[node] == nil {
            view.nodes[node] = .failed(since: now.unix)
        }
        for (node, state) in list.nodes where node != view.localNode {
            switch (state, view.nodes[node]) {
            case (.alive, _): view.nodes[node] = .alive
            case (.left, _): view.nodes[node] = .left
            case (.failed, .failed?): break
            case (.failed, _): view.nodes[node] = .failed(since: now.unix)
            }
        }
        trackFormerNode(in: list, now: now.monotonic)
        declareAbsent(now: now.monotonic)
        if view.nodes.count > Self.maxNodes {
            view.nodes = view.nodes.filter { list.nodes[$0.key] != nil || $0.value == .formerSelf }
            view.unlisted = .absent
        }
    }

    private mutating func trackDepartures(_ list: MemberList, now: Moment) {
        let current = list.leaving.union(list.nodes.filter { $0.value == .left }.keys)
        for node in current.subtracting(departed) { departedAt[node] = now }
        // A node that came back and then crashed has no grace period.
        for node in departedAt.keys where view.nodes[node] == .alive && list.nodes[node] != .alive {
            if !current.contains(node), !departed.contains(node) { departedAt[node] = nil }
        }
        // A node stays departed after its record has expired, until the view has noticed.
        departed = current.union(departed.filter { list.nodes[$0] == nil && view.nodes[$0] == .alive })
    }

    private mutating func trackReturns(_ list: MemberList, now: Int64) {
        returnedAt = returnedAt.filter { now - $0.value < Self.returnMilliseconds }
        var seniority = NodeSeniority()
        for (node, origin) in list.origins where list.nodes[node] == .alive {
            if view.isSettled, view.nodes[node] != .alive { returnedAt[node] = now }
            seniority.byName[node] = returnedAt[node] ?? 0
            seniority.byOrigin[origin] = returnedAt[node] ?? 0
        }
        seniority.byName[view.localNode] = 0
        seniority.withoutAgent = Set(list.nodesWithoutAPI.values.joined())
        view.seniority = seniority
    }

    private mutating func trackFormerNode(in list: MemberList, now: Int64) {
        guard let name = formerNode else { return }
        guard view.nodes[name] == .alive else {
            if adopts { view.nodes[name] = .formerSelf }
            (view.original, formerNodeAliveSince) = (nil, nil)
            return
        }
        // Only the process that wrote the data directory can be this node's own previous run.
        let isOtherProcess: Bool = list.origins[name].map { $0 != formerOrigin ?? $0 } ?? false
        // A newcomer merely reuses the name of a renamed node.
        view.original = isOtherProcess && list.newcomers.contains(name) ? nil : name
        let since = formerNodeAliveSince ?? now
        formerNodeAliveSince = since
        if isOtherProcess || now - since > Self.renameMilliseconds { formerNode = nil }
    }

    private mutating func declareAbsent(now: Int64) {
        for (node, since) in missing {
            if view.nodes[node] == nil, now - (since ?? now) < Self.absenceMilliseconds {
                missing[node] = since ?? now
            } else {
                view.nodes[node] = view.nodes[node] ?? .absent
                missing.removeValue(forKey: node)
            }
        }
    }
}
