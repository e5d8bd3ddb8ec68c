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
        id = Self.id(of: text)
    }

    package var text: String {
        String(decoding: PercentText.encode(node.utf8, where: PercentText.isUnreserved), as: UTF8.self) + ":" + id
    }

    /// Returns only the node name, which is cheaper than parsing the whole ID.
    package static func node(of text: String) -> String {
        let (end, hasEscapes) = endOfNode(in: text)
        let node: Substring.UTF8View = text.utf8.prefix(end)
        return hasEscapes ? KeyLayout.decode(node, allowsNUL: true) : String(Substring(node))
    }

    /// Returns only the ID on the node.
    package static func id(of text: String) -> String {
        String(Substring(text.utf8.dropFirst(endOfNode(in: text).end + 1)))
    }

    private static func endOfNode(in text: String) -> (end: Int, hasEscapes: Bool) {
        let bytes: Span<UInt8> = text.utf8Span.span
        var (end, hasEscapes) = (0, false)
        while end < bytes.count, bytes[end] != colon {
            if bytes[end] == UInt8(ascii: "%") { hasEscapes = true }
            end += 1
        }
        return (end, hasEscapes)
    }

    private static let colon = UInt8(ascii: ":")
}
