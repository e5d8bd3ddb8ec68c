import Basics

/// A server's address: `http://HOST:PORT`, `https://HOST:PORT`, or a Unix socket such as `unix:///run/docker.sock`.
package struct HTTPOrigin: Hashable, Sendable, CustomStringConvertible {
    enum Address: Hashable, Sendable {
        /// A name or an IP address without brackets.
        case network(host: String, port: Int)
        case socket(path: String)
    }

    let address: Address
    /// Whether connections use TLS.
    package let isSecure: Bool

    package init(host: String, port: Int, isSecure: Bool = false) {
        address = .network(host: host, port: port)
        self.isSecure = isSecure
    }

    package init(socket path: String) {
        address = .socket(path: path)
        isSecure = false
    }

    var isSocket: Bool { socketPath != nil }

    /// The path of a unix socket; nil for a host.
    package var socketPath: String? { if case .socket(let path) = address { path } else { nil } }

    /// The host, without brackets, and the port; nil for a Unix socket.
    package var endpoint: (host: String, port: Int)? {
        if case .network(let host, let port) = address { (host, port) } else { nil }
    }

    /// The value for the `Host` header.
    package var authority: String {
        switch address {
        case .network(let host, let port): HostPort.text(host, port)
        case .socket: "localhost"
        }
    }

    /// The name or IP address without brackets, and the port. Nil for a Unix socket.
    package var hostAndPort: (host: String, port: Int)? {
        if case .network(let host, let port) = address { (host, port) } else { nil }
    }

    package var description: String {
        if case .socket(let path) = address { return "unix://\(path)" }
        return "\(isSecure ? "https" : "http")://\(authority)"
    }
}

/// An `http` or `https` URL (RFC 9110 §4.2), without user and fragment.
package struct HTTPURL: Hashable, Sendable {
    package let origin: HTTPOrigin
    /// Percent-encoded, without a query; it may be empty.
    package let path: String
    /// The query without the question mark, or nil if there is none.
    package let query: String?

    /// Returns nil if the text is not a valid `http` or `https` URL.
    package init?(_ text: String) {
        guard let mark = text.firstRange(of: "://") else { return nil }
        let isSecure: Bool
        switch text[..<mark.lowerBound].lowercased() {
        case "http": isSecure = false
        case "https": isSecure = true
        default: return nil
        }
        let rest = text[mark.upperBound...]
        let authority = rest.prefix { !"/?#".contains($0) }
        guard let (host, port) = Self.hostAndPort(authority), !rest.contains("#") else { return nil }
        self.init(
            origin: HTTPOrigin(host: host, port: port ?? (isSecure ? 443 : 80), isSecure: isSecure),
            target: String(rest[authority.endIndex...]))
    }

    /// Creates a URL from an origin and a request target.
    init(origin: HTTPOrigin, target: String) {
        self.origin = origin
        let parts = target.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        path = parts.first.map(Self.encoded) ?? ""
        query = parts.count == 2 ? Self.encoded(parts[1]) : nil
    }

    /// The request target: path and query.
    package var target: String { (path.isEmpty ? "/" : path) + (query.map { "?\($0)" } ?? "") }

    private static func hostAndPort(_ authority: Substring) -> (host: String, port: Int?)? {
        var host = authority
        var port: Substring?
        if authority.first == "[" {
            guard let end = authority.firstIndex(of: "]") else { return nil }
            host = authority[authority.index(after: authority.startIndex)..<end]
            let rest = authority[authority.index(after: end)...]
            guard rest.isEmpty || rest.first == ":" else { return nil }
            port = rest.isEmpty ? nil : rest.dropFirst()
        } else if let colon = authority.firstIndex(of: ":") {
            (host, port) = (authority[..<colon], authority[authority.index(after: colon)...])
        }
        guard !host.isEmpty, !host.contains(where: { " @[]\\\"<>".contains($0) || $0.isNewline || $0 == "\t" }) else {
            return nil
        }
        guard let port, !port.isEmpty else { return (String(host), nil) }
        guard port.utf8.allSatisfy({ 0x30...0x39 ~= $0 }), let number = Int(port), 1...65_535 ~= number else {
            return nil
        }
        return (String(host), number)
    }

    /// Percent-encodes the bytes that are not allowed in a request line.
    private static func encoded(_ text: Substring) -> String {
        String(decoding: PercentText.encode(text.utf8) { 0x21...0x7e ~= $0 }, as: UTF8.self)
    }
}
