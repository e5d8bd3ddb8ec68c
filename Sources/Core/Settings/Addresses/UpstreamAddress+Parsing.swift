package import DNSClient
import DNSWire
import NIOCore

extension UpstreamAddress {
    /// The reason that a text is not a valid upstream address.
    package struct ParseError: Error, Hashable, Sendable, CustomStringConvertible {
        /// A phrase that completes a sentence starting with the text: `has an invalid port`.
        package let why: String
        /// The valid form, with an example.
        package let expected: String

        package var description: String { "\(why); expected \(expected)" }
    }

    private static let plainForm = "ADDRESS[:PORT], tls://ADDRESS[:PORT][#NAME] or https://ADDRESS[:PORT]/PATH[#NAME]"
    private static let tlsForm = "tls://ADDRESS[:PORT][#NAME], such as tls://9.9.9.9#dns.quad9.net"
    private static let httpsForm = "https://HOST[:PORT]/PATH[#NAME], such as https://9.9.9.9/dns-query#dns.quad9.net"

    /// Parses one of the three forms. The default ports are 53, 853 and 443, and the default path is `/dns-query`.
    package init(parsing text: String) throws(ParseError) {
        guard let separator = text.firstRange(of: "://") else {
            self = .plain(try Self.address(text[...], defaultPort: 53, expected: Self.plainForm))
            return
        }
        let rest = text[separator.upperBound...]
        switch text[..<separator.lowerBound].lowercased() {
        case "tls":
            let (location, name) = try Self.splitServerName(rest, expected: Self.tlsForm)
            self = .tls(try Self.address(location, defaultPort: 853, expected: Self.tlsForm), serverName: name)
        case "https": self = .https(try Self.endpoint(rest))
        default: throw ParseError(why: "has an unsupported scheme", expected: Self.plainForm)
        }
    }

    /// Whether `text` is a host name or an IP address that a certificate can be valid for.
    package static func isServerName(_ text: String) -> Bool {
        isHostName(text[...]) || (try? SocketAddress(ipAddress: text, port: 0)) != nil
    }

    private static func address(
        _ text: Substring, defaultPort: Int, expected: String
    ) throws(ParseError) -> SocketAddress {
        guard let endpoint = SocketEndpoint.parse(String(text), defaultPort: defaultPort),
            let address = endpoint.socketAddress
        else { throw ParseError(why: "is not an IP address with an optional port", expected: expected) }
        guard endpoint.port != 0 else { throw ParseError(why: "has port 0", expected: "a port from 1 to 65535") }
        return address
    }

    private static func splitServerName(
        _ text: Substring, expected: String
    ) throws(ParseError) -> (location: Substring, name: String?) {
        guard let mark = text.firstIndex(of: "#") else { return (text, nil) }
        let name = text[text.index(after: mark)...].lowercased()
        guard isServerName(name) else {
            throw ParseError(why: "has an invalid server name after '#'", expected: expected)
        }
        return (text[..<mark], name)
    }

    private static func endpoint(_ text: Substring) throws(ParseError) -> HTTPSEndpoint {
        let (location, name) = try splitServerName(text, expected: httpsForm)
        let authority = location.prefix { $0 != "/" && $0 != "?" }
        var path = String(location[authority.endIndex...])
        // Providers publish a URI template, whose variable is omitted in a POST request (RFC 8484 §4.1).
        if path.hasSuffix("{?dns}") { path.removeLast("{?dns}".count) }
        if path.first != "/" { path = "/dns-query" + path }
        guard path.utf8.allSatisfy({ 0x21...0x7e ~= $0 }) else {
            throw ParseError(why: "has a space or a non-ASCII character in its path", expected: "percent-encoding")
        }
        let parts = authority.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        if let host = parts.first, isHostName(host), parts.dropFirst().allSatisfy({ !$0.contains(":") }) {
            guard let port = parts.count == 2 ? UInt16(parts[1]) : 443, port != 0 else {
                throw ParseError(why: "has an invalid port", expected: "a port from 1 to 65535")
            }
            return HTTPSEndpoint(address: nil, host: host.lowercased(), port: Int(port), path: path, serverName: name)
        }
        guard let endpoint = SocketEndpoint.parse(String(authority), defaultPort: 443), endpoint.port != 0,
            let address = endpoint.socketAddress
        else { throw ParseError(why: "has an invalid host or port", expected: httpsForm) }
        return HTTPSEndpoint(address: address, host: endpoint.host, port: endpoint.port, path: path, serverName: name)
    }

    /// Whether `text` is a valid host name. Its last label is not numeric, so an IPv4 address is not one.
    private static func isHostName(_ text: Substring) -> Bool {
        let isAllowed = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
        guard isAllowed, let last = text.split(separator: ".").last, !last.allSatisfy(\.isNumber) else { return false }
        return (try? DomainName(String(text))) != nil
    }
}
