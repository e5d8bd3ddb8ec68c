import RegistryStore

/// The nodes that gossip or the presence records currently list.
package struct MemberList: Hashable, Sendable {
    package enum State: Hashable, Sendable { case alive, failed, left }

    package var nodes: [String: State] = [:]
    /// See `MembershipView.successors`.
    package var successors: [String] = []
    /// See `MembershipView.legacyNodes`.
    package var legacyNodes: Set<String> = []

    package init(nodes: [String: State] = [:], successors: [String] = []) {
        self.nodes = nodes
        self.successors = successors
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
    /// The most nodes to remember. Beyond it, every unlisted node is `absent` immediately.
    static let maxNodes = 4_096

    private(set) var view: MembershipView
    /// The unlisted names that callers have looked up, with the monotonic time of the first list that lacked them.
    private var missing: [String: Int64?] = [:]
    private var formerNode: String?
    /// The monotonic time since which the former name has been listed as alive.
    private var formerNodeAliveSince: Int64?

    init(_ view: MembershipView, formerNode: String? = nil) {
        self.view = view
        self.formerNode = formerNode
    }

    /// Starts to wait for a node that is not listed, so that it becomes `absent` if it does not appear.
    mutating func watch(_ node: String) {
        guard view.unlisted == .unknown, node != view.localNode, view.nodes[node] == nil,
            missing.index(forKey: node) == nil, missing.count < Self.maxNodes
        else { return }
        missing.updateValue(nil, forKey: node)
    }

    /// - Parameter list: Nil while this node has not settled.
    mutating func update(_ list: MemberList?, now: Moment) {
        view.isSettled = list != nil
        guard let list else {
            missing = missing.mapValues { _ in nil }
            return
        }
        view.successors = list.successors.sorted()
        view.legacyNodes = list.legacyNodes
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
        trackFormerNode(now: now.monotonic)
        declareAbsent(now: now.monotonic)
        if view.nodes.count > Self.maxNodes {
            view.nodes = view.nodes.filter { list.nodes[$0.key] != nil || $0.value == .formerSelf }
            view.unlisted = .absent
        }
    }

    private mutating func trackFormerNode(now: Int64) {
        guard let name = formerNode else { return }
        guard view.nodes[name] == .alive else {
            (view.nodes[name], formerNodeAliveSince) = (.formerSelf, nil)
            return
        }
        let since = formerNodeAliveSince ?? now
        formerNodeAliveSince = since
        if now - since > Self.renameMilliseconds { formerNode = nil }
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
