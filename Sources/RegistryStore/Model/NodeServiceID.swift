import Basics

/// The ID of a service that is unique only within its node, as in Consul. Store IDs must be unique across nodes, so it
/// is stored as `NODE:ID`, with the node name percent-encoded.
package struct NodeServiceID: Hashable, Sendable {
    package let node: String
    package let id: String

    package init(node: String, id: String) {
        self.node = node
        self.id = id
    }

    package init(_ text: String) {
        node = Self.node(of: text)
        id = String(text.utf8.drop { $0 != Self.colon }.dropFirst()) ?? ""
    }

    package var text: String {
        String(decoding: PercentText.encode(node.utf8, where: PercentText.isUnreserved), as: UTF8.self) + ":" + id
    }

    /// Returns only the node name, which is cheaper than parsing the whole ID.
    package static func node(of text: String) -> String { KeyLayout.decode(text.utf8.prefix { $0 != colon }) }

    private static let colon = UInt8(ascii: ":")
}
