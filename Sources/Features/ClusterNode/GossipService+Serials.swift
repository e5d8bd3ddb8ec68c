import Memberlist
import Replication

extension GossipService {
    /// This node's marker (see `RevisionMarker`). It is 0 until `chooseRevisionMarker` has returned.
    package var revisionMarker: UInt8 { localTags.current.revisionMarker }

    /// Advertises this node's zone serials, which reach its peers within a second, and returns theirs. The values are
    /// opaque here. Each key identifies a process, so a peer that restarts has a new one.
    package func exchangeZoneSerials(_ serials: String?) -> [String: String] {
        localTags.change { $0.zoneSerials = serials }
        guard membership.phase == .joined, let view else { return [:] }
        var found: [String: String] = [:]
        for (member, peer) in peers(view) {
            found["\(member.name) \(peer.origin)"] = peer.zoneSerials
        }
        return found
    }
}
