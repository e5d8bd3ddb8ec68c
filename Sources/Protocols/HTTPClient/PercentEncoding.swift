import Basics

/// Percent-encoding for request targets.
package enum PercentEncoding {
    /// Encodes text as one path segment or query value, escaping all but RFC 3986's unreserved characters.
    package static func part(_ text: String) -> String {
        String(decoding: PercentText.encode(text.utf8, where: PercentText.isUnreserved), as: UTF8.self)
    }
}
