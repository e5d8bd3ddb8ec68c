import Basics

/// Keeps apart clusters that share a key or have none, when one gets an address of the other. It guards against
/// accidents, not attacks.
///
/// A memberlist label does the same, but also shuts out every node without one. So a node advertises its mark in a tag,
/// and is sent it as a label only by nodes that have seen this tag. Input without a label stays valid.
package struct ClusterMark: Hashable, Sendable {
    package static let tag: String = "cn"

    /// The value of the tag: a hash, because metadata and packets have little room.
    package let text: String

    package init(clusterName: String) {
        text = HexText.lower(UInt32(truncatingIfNeeded: Array(clusterName.utf8).mixedHash).bigEndianBytes)
    }

    /// The prefix of a packet or stream to a member with this mark.
    package var header: [UInt8] { [MessageType.label.rawValue, UInt8(clamping: text.utf8.count)] + text.utf8 }

    /// Returns whether a member's metadata has this mark, or nil if it has none.
    package func matches(_ meta: [UInt8]?) -> Bool? { MemberTags.decode(meta ?? [])?[Self.tag].map { $0 == text } }

    /// Returns whether a member list has members with another mark, and none with this one.
    package func isForeign(_ view: PushPull) -> Bool {
        !view.nodes.contains { matches($0.meta) == true } && view.nodes.contains { matches($0.meta) == false }
    }
}
