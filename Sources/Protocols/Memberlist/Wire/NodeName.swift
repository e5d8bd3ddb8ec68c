/// A node's unique name in the cluster. Names are compared as bytes, so every node treats different Unicode
/// normalisations as different names.
package struct NodeName: Hashable, Comparable, Sendable, CustomStringConvertible, ExpressibleByStringLiteral {
    /// The longest name that the member table accepts. memberlist has no limit, and serf's is 128.
    package static let maxByteCount = 255

    package let bytes: [UInt8]

    package init(bytes: [UInt8]) { self.bytes = bytes }
    package init(_ text: String) { bytes = Array(text.utf8) }
    package init(stringLiteral text: String) { self.init(text) }

    package static func < (left: NodeName, right: NodeName) -> Bool {
        left.bytes.lexicographicallyPrecedes(right.bytes)
    }

    /// The name for display, with invalid UTF-8 replaced.
    package var description: String { String(decoding: bytes, as: UTF8.self) }
}
