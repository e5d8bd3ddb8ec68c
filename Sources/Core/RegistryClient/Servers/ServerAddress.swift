import Basics
package import HTTPClient

/// The base URL of a server's HTTP listener.
package struct ServerAddress: Hashable, Sendable, CustomStringConvertible {
    package let origin: HTTPOrigin
    /// The path prefix for all routes, without a trailing slash. Usually empty.
    package let prefix: String

    /// The default server URL.
    package static let defaultURL = "http://127.0.0.1:8080"

    /// Parses `http://HOST[:PORT][/PATH]` or its `https` form. The scheme defaults to `http`.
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
