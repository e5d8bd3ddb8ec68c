/// The rules for the names of sites, which are independent clusters that follow each other.
package enum Site {
    /// The most sites that a node follows, and that a policy lists.
    package static let maxPeers: Int = 16
    /// What `isName` accepts, for error messages.
    package static let expectedName: String =
        "up to 63 lowercase letters, digits and inner hyphens, other than 'any' and 'off'"

    /// A site's name is a label of host names. `any` is a wildcard there, and `off` turns options off.
    package static func isName(_ text: String) -> Bool {
        KeyLayout.isLabel(text.utf8) && !text.contains("_") && !text.hasPrefix("-") && !text.hasSuffix("-")
            && !["any", "off"].contains(text)
    }
}
