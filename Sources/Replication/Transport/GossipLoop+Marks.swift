import Logging
import Memberlist

// Applies the `ClusterMark`. Push/pulls carry no label, because they must also reach a member that has been downgraded.
// They are judged by the members that they list.

extension GossipLoop {
    /// The response to a push/pull from another cluster.
    static let foreignClusterError: StreamMessage = .error(Array("different cluster name".utf8))

    /// Records whether a member that joined or changed accepts the mark as a label.
    func recordMark(of member: Member) {
        if settings.mark?.matches(member.meta) != true {
            markedAddresses.remove(member.address)
        } else if markedAddresses.insert(member.address).inserted {
            markedAddresses.formIntersection(core.members.map(\.address))
        }
    }

    /// Returns the prefix of a packet or stream to an address, which makes a node of another cluster drop it.
    func markHeader(for address: GossipAddress) -> [UInt8] {
        markedAddresses.contains(address) ? settings.mark?.header ?? [] : []
    }

    /// Returns whether a message comes from another cluster, and if so counts and logs that.
    func isForeign(_ message: StreamMessage, from peer: GossipAddress) -> Bool {
        switch message {
        case .pushPull(let view) where settings.mark?.isForeign(view) == true: break
        case Self.foreignClusterError: break
        default: return false
        }
        counters.wrongLabel += 1
        if markWarnings.isDue(peer.with(port: 0), now: clock()) {
            logger.warning("ignoring a node with a different --cluster-name", metadata: ["address": "\(peer)"])
        }
        return true
    }
}
