/// The host names that loopback clients may use without a token.
///
/// IP addresses, single-label names and names under `.localhost`, `.local` and `.internal` are always allowed, because
/// a public website cannot have such a name.
package struct AllowedHosts: Sendable {
    private var allowsAll = false
    private var names: [[UInt8]] = []
    /// Each starts with a dot.
    private var suffixes = [".localhost", ".local", ".internal"].map { Array($0.utf8) }

    /// - Parameter patterns: a name, `*.` and a domain for every name under that domain, or `*` for any name.
    package init(_ patterns: [String] = []) {
        for pattern in patterns {
            var bytes = Array(pattern.utf8)
            if bytes.last == UInt8(ascii: ".") { bytes.removeLast() }
            if pattern == "*" {
                allowsAll = true
            } else if bytes.starts(with: "*.".utf8) {
                suffixes.append(Array(bytes.dropFirst()))
            } else {
                names.append(bytes)
            }
        }
    }

    /// Whether the host that a request addresses is allowed. Does not allocate unless the target is a full URL.
    func allows(_ call: HTTPCall) -> Bool {
        if allowsAll { return true }
        guard call.target.utf8.first == UInt8(ascii: "/") else {
            let authority = call.authority
            return allows(authority: authority.utf8Span.span)
        }
        return call.headers.first(.host) { allows(authority: $0) }
    }

    private func allows(authority: Span<UInt8>) -> Bool {
        guard let kind = HostSyntax.kind(of: authority) else { return false }
        if kind == .local { return true }
        let length = HostSyntax.nameLength(of: authority)
        for name in names where name.count == length && Self.matches(name, authority, at: 0) { return true }
        for suffix in suffixes where suffix.count < length {
            if Self.matches(suffix, authority, at: length - suffix.count) { return true }
        }
        return false
    }

    private static func matches(_ text: [UInt8], _ authority: Span<UInt8>, at start: Int) -> Bool {
        for index in text.indices where HeaderBytes.lower(text[index]) != HeaderBytes.lower(authority[start + index]) {
            return false
        }
        return true
    }
}
