import DNSWire

/// The host and port of an endpoint value, if they can be represented in DNS records.
///
/// The APIs treat endpoint values as opaque strings. The forms `host`, `host:port`, `[v6]:port` and
/// `scheme://host[:port]/…` are recognized. An instance with any other value stays registered but does not resolve.
package enum EndpointAddress: Equatable, Sendable {
    /// The host and port to serve. The port is 0 if the value has none and its scheme has no default.
    case parsed(host: ServiceHost, port: Int)
    /// The value cannot be served in DNS, for the given reason.
    case unusable(reason: String)

    package init(_ value: String) {
        var authority = value[...]
        var defaultPort = 0
        if value.utf8.contains(UInt8(ascii: "/")), let mark = value.firstRange(of: "://") {
            let scheme = value[..<mark.lowerBound]
            guard Self.isScheme(scheme) else {
                self = .unusable(reason: "\"\(scheme)\" is not a valid URL scheme")
                return
            }
            authority = value[mark.upperBound...]
            if let end = authority.firstIndex(where: { $0 == "/" || $0 == "?" || $0 == "#" }) {
                authority = authority[..<end]
            }
            if let user = authority.lastIndex(of: "@") { authority = authority[authority.index(after: user)...] }
            defaultPort = Self.defaultPort(scheme.lowercased())
        }
        self = Self.parse(authority: authority, defaultPort: defaultPort)
    }

    /// Whether the text can only be meant as one address. Lists, connection strings and values with a path are not.
    package static func resemblesAddress(_ text: String) -> Bool {
        if text.hasPrefix("http//") || text.hasPrefix("https//") { return true }
        var authority: Substring = text[...]
        if let scheme = ["http://", "https://", "tcp://", "udp://"].first(where: text.hasPrefix) {
            authority = text.dropFirst(scheme.count).prefix { $0 != "/" }
        }
        guard authority.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isWholeNumber || ".:-_[]".contains($0)) })
        else { return false }
        if authority.hasPrefix("[") { return authority.contains(":") }
        let parts: [Substring] = authority.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, let host = parts.first else { return false }
        let port: Substring = parts.dropFirst().first ?? ""
        // Some clients accept the name of a port, or a range.
        guard port.allSatisfy(\.isWholeNumber) else { return false }
        let isDottedNumber: Bool = host.contains(".") && host.allSatisfy { $0.isWholeNumber || $0 == "." }
        return isDottedNumber || !port.isEmpty || UInt16(text) != nil
    }

    private static func parse(authority: Substring, defaultPort: Int) -> EndpointAddress {
        if authority.isEmpty { return .unusable(reason: "no host") }
        if authority.hasPrefix("[") {
            guard let end = authority.firstIndex(of: "]") else { return .unusable(reason: "\"[\" without \"]\"") }
            let inner = authority[authority.index(after: authority.startIndex)..<end]
            guard inner.contains(":"), IPAddress(text: String(inner)) != nil else {
                return .unusable(reason: "\"\(inner)\" is not a valid IPv6 address")
            }
            return with(host: inner, port: authority[authority.index(after: end)...], defaultPort: defaultPort)
        }
        let bytes: Substring.UTF8View = authority.utf8
        // More than one colon without brackets is a bare IPv6 address.
        guard let colon = bytes.firstIndex(of: UInt8(ascii: ":")), bytes.lastIndex(of: UInt8(ascii: ":")) == colon
        else {
            return with(host: authority, port: "", defaultPort: defaultPort)
        }
        return with(host: authority[..<colon], port: authority[colon...], defaultPort: defaultPort)
    }

    /// - Parameter port: empty, or a colon and digits.
    private static func with(host: Substring, port: Substring, defaultPort: Int) -> EndpointAddress {
        var number = defaultPort
        if !port.isEmpty {
            let digits = port.dropFirst()
            guard port.first == ":", !digits.isEmpty, digits.utf8.allSatisfy(isDigit), let parsed = Int(digits),
                parsed <= 65_535
            else { return .unusable(reason: "\"\(digits)\" is not a valid port (0 to 65535)") }
            number = parsed
        }
        if host.isEmpty { return .unusable(reason: "no host before the port") }
        if let address = IPAddress(text: String(host)) { return .parsed(host: address.host, port: number) }
        if let problem = hostNameError(host) { return .unusable(reason: problem) }
        return .parsed(host: .name(String(host)), port: number)
    }

    /// Returns why `text` is not a valid host name (RFC 1123 section 2.1, with underscores allowed), or nil if it is
    /// valid.
    private static func hostNameError(_ text: Substring) -> String? {
        if text.isEmpty { return "no host" }
        let name = text.hasSuffix(".") ? text.dropLast() : text
        let labels = name.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard name.utf8.count <= 253, labels.allSatisfy({ (1...63).contains($0.count) }) else {
            return "a host name must be at most 253 bytes long, with labels of 1 to 63 bytes"
        }
        guard labels.allSatisfy({ $0.allSatisfy(isHostByte) }) else {
            return "a host name can contain only letters, digits, \"-\" and \"_\""
        }
        guard let last = labels.last, !last.allSatisfy(isDigit) else {
            return "\"\(text)\" is neither an IPv4 address nor a host name"
        }
        return nil
    }

    private static func isHostByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "-"),
            UInt8(ascii: "_"):
            true
        default: isDigit(byte)
        }
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) }

    private static func isScheme(_ text: Substring) -> Bool {
        guard let first = text.utf8.first, isHostByte(first), !isDigit(first) else { return false }
        return text.utf8.allSatisfy { byte in
            byte == UInt8(ascii: "+") || byte == UInt8(ascii: ".") || byte != UInt8(ascii: "_") && isHostByte(byte)
        }
    }

    private static func defaultPort(_ scheme: String) -> Int {
        switch scheme {
        case "http", "ws": 80
        case "https", "wss": 443
        default: 0
        }
    }
}
