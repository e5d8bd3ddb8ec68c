/// The origin of a web page (RFC 6454), in lower case and without the scheme's default port.
package struct WebOrigin: Hashable, Sendable {
    let scheme: String
    let authority: String

    /// Parses `scheme://host[:port]`. Returns nil for anything else, including the opaque origin `null`.
    package init?(_ text: String) {
        guard text.utf8.allSatisfy({ $0 < 0x80 }), let separator = text.firstRange(of: "://") else { return nil }
        self.init(scheme: text[..<separator.lowerBound].lowercased(), authority: String(text[separator.upperBound...]))
    }

    init?(scheme: String, authority: String) {
        guard scheme.first?.isLetter == true, scheme.allSatisfy({ $0.isLetter || $0.isNumber || "+-.".contains($0) }),
            let first = authority.first, first != ":", HostSyntax.kind(of: authority.utf8Span.span) != nil
        else { return nil }
        let defaultPort = scheme == "http" ? ":80" : scheme == "https" ? ":443" : ":"
        let lowercased = authority.lowercased()
        self.scheme = scheme
        self.authority = lowercased.hasSuffix(defaultPort) ? String(lowercased.dropLast(defaultPort.count)) : lowercased
    }
}
