import Basics
package import HTTPClient

/// The base URL of a server's HTTP listener.
package struct ServerAddress: Hashable, Sendable, CustomStringConvertible {
    package let origin: HTTPOrigin
    /// Path before every route, without a slash at its end; usually empty.
    package let prefix: String

    /// Where a server listens unless it is told otherwise.
    package static let usual = "http://127.0.0.1:8080"

    /// Reads `http://HOST[:PORT][/PATH]`, or the same with `https`; without a scheme `http` is meant.
    package init(_ text: String) throws(RegdnsError) {
        let full = text.contains("://") ? text : "http://" + text
        let scheme = full.prefix { $0 != ":" }.lowercased()
        guard ["http", "https"].contains(scheme) else {
            throw RegdnsError(.badAddress, servers: [text], why: "has an unsupported scheme (expected http or https)")
        }
        guard let url = HTTPURL(scheme + full.dropFirst(scheme.count)), url.query == nil else {
            throw RegdnsError(.badAddress, servers: [text], why: "is not a valid server URL")
        }
        origin = url.origin
        var path = url.path
        while path.hasSuffix("/") { path.removeLast() }
        prefix = path
    }

    package var description: String { "\(origin)\(prefix)" }
}

/// Parts of request targets.
package enum PathText {
    /// The text as one part of a path or of a query: every byte but RFC 3986's unreserved ones is escaped.
    package static func part(_ text: String) -> String {
        String(decoding: PercentText.encode(text.utf8, where: PercentText.isUnreserved), as: UTF8.self)
    }
}
