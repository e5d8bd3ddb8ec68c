import Memberlist
import Metrics
import RegistryStore

/// How the live members use the revision markers (see `RevisionMark`), from one node's point of view.
struct RevisionMarkUsage: Hashable, Sendable {
    /// The number of markers that no live member uses.
    private(set) var freeCount = RevisionMark.all.count
    /// The other live members that have this node's marker, ordered by name.
    private(set) var sharers: [NodeName] = []
    /// This node's lane among the holders of its marker, or nil if it is the only one.
    private(set) var lane: RevisionLane?

    /// The usage before any member is known.
    init() {}

    /// - Parameter mark: This node's marker, or 0 if it has not chosen one yet.
    init(_ members: [Member], node: NodeName, mark: UInt8) {
        var used: Set = [mark]
        for member in members where member.name != node && !member.state.isDeadOrLeft {
            let tags = PeerTags(member)
            guard tags.isRegdns, let other = tags.revisionMark, other != 0 else { continue }
            used.insert(other)
            if other == mark { sharers.append(member.name) }
        }
        freeCount = RevisionMark.all.count { !used.contains($0) }
        sharers.sort()
        if !sharers.isEmpty { lane = RevisionLane(index: sharers.count { $0 < node }, of: sharers.count + 1) }
    }

    /// Whether the cluster has reached its node limit, so that the next node has to share a marker.
    var isExhausted: Bool { freeCount == 0 }

    /// The lines for `regdns status`.
    var problems: [String] {
        let limit = "the cluster has reached the limit of \(RevisionMark.all.count) nodes; use fewer, or --store etcd"
        // A restart helps only if another marker is free.
        let remedy = isExhausted ? "do not use both as primaries of one secondary DNS server" : "restart one of them"
        return (isExhausted ? [limit] : [])
            + sharers.map { "\($0) uses the same etcd revision marker as this node; \(remedy)" }
    }

    var metrics: [MetricFamily] {
        [
            MetricFamily(
                "regdns_gossip_revision_markers_free", .gauge,
                help: "Nodes that can join before the cluster reaches its limit of 255.", value: freeCount),
            MetricFamily(
                "regdns_gossip_revision_marker_conflicts", .gauge,
                help: "Other live nodes that have this node's revision marker.", value: sharers.count),
        ]
    }
}
