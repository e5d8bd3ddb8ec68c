import Basics
import DNSServer
import DNSWire
import NIOCore

/// An IP address and port, as written in flags for listeners and servers: `127.0.0.1:53`, `[::]:53`.
struct SocketEndpoint: Hashable, Sendable, CustomStringConvertible {
    /// The address in canonical text, without brackets. A link-local address includes its zone: `fe80::1%eth0`.
    let host: String
    let port: Int
    let isIPv6: Bool

    /// Parses `IPv4:PORT`, `[IPv6]:PORT` or `localhost:PORT`. The port may be omitted if `defaultPort` is given.
    static func parse(_ text: String, defaultPort: Int? = nil) -> SocketEndpoint? {
        var host = Substring(text)
        var port = defaultPort
        if host.first == "[" {
            guard let end = host.firstIndex(of: "]") else { return nil }
            let rest = host[host.index(after: end)...]
            host = host[host.index(after: host.startIndex)..<end]
            if rest.first == ":" { port = portNumber(rest.dropFirst()) } else if !rest.isEmpty { return nil }
        } else if let colon = host.lastIndex(of: ":"), host.firstIndex(of: ":") == colon {
            port = portNumber(host[host.index(after: colon)...])
            host = host[..<colon]
        } else if host.contains(":"), defaultPort == nil {
            return nil  // An IPv6 address needs brackets where a port must follow.
        }
        if host == "localhost" { host = "127.0.0.1" }
        guard let port, let address = try? SocketAddress(ipAddress: String(host), port: port),
            let canonical = address.scopedIPAddress
        else { return nil }
        return SocketEndpoint(host: canonical, port: port, isIPv6: address.protocol == .inet6)
    }

    /// The address as a `SocketAddress`. Never nil for a parsed endpoint; callers treat nil as an unusable address.
    var socketAddress: SocketAddress? { try? SocketAddress(ipAddress: host, port: port) }

    /// Formats an address as `HOST:PORT`.
    static func text(of address: SocketAddress) -> String { address.hostPortText }

    /// Whether this is a loopback address.
    var isLoopback: Bool { isIPv6 ? host == "::1" : host.hasPrefix("127.") }

    /// Whether the address has an IPv6 zone index, such as `%eth0`.
    var hasZone: Bool { host.contains("%") }

    var description: String { HostPort.text(host, port) }

    private static func portNumber(_ text: Substring) -> Int? {
        guard !text.isEmpty, text.allSatisfy({ $0.isASCII && $0.isNumber }), let port = Int(text), port <= 65_535
        else { return nil }
        return port
    }
}

/// The value of a listener flag: an address, or `off`.
enum ListenSpec: Hashable, Sendable, CustomStringConvertible {
    case off
    case endpoint(SocketEndpoint)

    static func parse(_ text: String) -> ListenSpec? {
        text == "off" ? .off : SocketEndpoint.parse(text).map(ListenSpec.endpoint)
    }

    var description: String {
        switch self {
        case .off: "off"
        case .endpoint(let endpoint): endpoint.description
        }
    }
}

/// A network in CIDR notation, such as `10.0.0.0/8` or `fd00::/8`. A bare address is a single-host network.
struct NetworkText: Hashable, Sendable, CustomStringConvertible {
    /// The address: 4 bytes for IPv4 or 16 for IPv6.
    let octets: [UInt8]
    let prefixLength: Int

    static func parse(_ text: String) -> NetworkText? {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let host = parts.first, let octets = octets(host) else { return nil }
        guard parts.count == 2 else { return NetworkText(octets: octets, prefixLength: octets.count * 8) }
        guard !parts[1].isEmpty, parts[1].allSatisfy({ $0.isASCII && $0.isNumber }), let length = Int(parts[1]),
            length <= octets.count * 8
        else { return nil }
        return NetworkText(octets: octets, prefixLength: length)
    }

    /// Returns whether `other` lies entirely within this network.
    func contains(_ other: NetworkText) -> Bool {
        guard octets.count == other.octets.count, prefixLength <= other.prefixLength else { return false }
        let whole = prefixLength / 8
        guard octets[..<whole] == other.octets[..<whole] else { return false }
        let rest = prefixLength % 8
        return rest == 0 || (octets[whole] ^ other.octets[whole]) >> UInt8(8 - rest) == 0
    }

    private static func octets(_ text: Substring) -> [UInt8]? {
        if let address = IPAddressText.ipv4(text.utf8) { return bytes(address) }
        return IPAddressText.ipv6(text.utf8).map { bytes($0.high) + bytes($0.low) }
    }

    private static func bytes<Number: FixedWidthInteger>(_ number: Number) -> [UInt8] {
        stride(from: Number.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> Number($0)) }
    }

    private static func number<Number: FixedWidthInteger>(_ octets: some Sequence<UInt8>) -> Number {
        octets.reduce(0) { $0 << 8 | Number($1) }
    }

    var description: String {
        let address =
            octets.count == 4
            ? IPAddressText.format(ipv4: Self.number(octets))
            : IPAddressText.format(ipv6: (high: Self.number(octets.prefix(8)), low: Self.number(octets.suffix(8))))
        return "\(address)/\(prefixLength)"
    }
}
