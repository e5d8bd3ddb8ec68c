/// A node's unique name in the cluster. Names are compared as bytes, so every node treats different Unicode
/// normalisations as different names.
package struct NodeName: Hashable, Comparable, Sendable, CustomStringConvertible, ExpressibleByStringLiteral {
    /// The longest name that the member table accepts. memberlist has no limit, and serf's is 128.
    package static let maxOctets = 255

    package let octets: [UInt8]

    package init(octets: [UInt8]) { self.octets = octets }
    package init(_ text: String) { octets = Array(text.utf8) }
    package init(stringLiteral text: String) { self.init(text) }

    package static func < (left: NodeName, right: NodeName) -> Bool {
        left.octets.lexicographicallyPrecedes(right.octets)
    }

    /// The name for display, with invalid UTF-8 replaced.
    package var description: String { String(decoding: octets, as: UTF8.self) }
}
