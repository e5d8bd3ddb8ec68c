import Memberlist
import Metrics
import RegistryStore

/// How the live members use the revision markers (see `RevisionMarker`), from one node's point of view.
struct RevisionMarkerUsage: Hashable, Sendable {
    /// The number of markers that no live member uses.
    private(set) var freeCount = RevisionMarker.all.count
    /// The other live members that have this node's marker, ordered by name.
    private(set) var sharers: [NodeName] = []
    /// This node's time slot among the holders of its marker, or nil if it is the only one.
    private(set) var timeSlot: RevisionTimeSlot?

    /// The usage before any member is known.
    init() {}

    /// - Parameter marker: This node's marker, or 0 if it has not chosen one yet.
    init(_ members: [Member], node: NodeName, marker: UInt8) {
        var used: Set = [marker]
        for member in members where member.name != node && !member.state.isDeadOrLeft {
            let tags = PeerTags(member)
            guard tags.isRegdns, let other = tags.revisionMarker, other != 0 else { continue }
            used.insert(other)
            if other == marker { sharers.append(member.name) }
        }
        freeCount = RevisionMarker.all.count { !used.contains($0) }
        sharers.sort()
        if !sharers.isEmpty { timeSlot = RevisionTimeSlot(index: sharers.count { $0 < node }, of: sharers.count + 1) }
    }

    /// Whether the cluster has reached its node limit, so that the next node has to share a marker.
    var isExhausted: Bool { freeCount == 0 }

    /// The lines for `regdns status`.
    var problems: [String] {
        let limit = "the cluster has reached the limit of \(RevisionMarker.all.count) nodes; use fewer, or --store etcd"
        // A restart helps only if another marker is free.
        let remedy = isExhausted ? "do not use both as primaries of one secondary DNS server" : "restart one of them"
        return (isExhausted ? [limit] : [])
            + sharers.map { "\($0) uses the same etcd revision marker as this node; \(remedy)" }
    }

    var metrics: [MetricFamily] {
        [
            .gauge(
                "regdns_gossip_revision_markers_free",
                "Nodes that can join before the cluster reaches its limit of 255.", freeCount),
            .gauge(
                "regdns_gossip_revision_marker_conflicts", "Other live nodes that have this node's revision marker.",
                sharers.count),
        ]
    }
}
