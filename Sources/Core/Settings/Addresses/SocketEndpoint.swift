import Basics
import DNSClient
package import NIOCore

/// An IP address and port, as written in flags for listeners and servers: `127.0.0.1:53`, `[::]:53`.
package struct SocketEndpoint: Hashable, Sendable, CustomStringConvertible {
    /// The address in canonical text, without brackets. A link-local address includes its zone: `fe80::1%eth0`.
    package let host: String
    package let port: Int
    package let isIPv6: Bool

    /// Parses `IPv4:PORT`, `[IPv6]:PORT` or `localhost:PORT`. The port may be omitted if `defaultPort` is given.
    package static func parse(_ text: String, defaultPort: Int? = nil) -> SocketEndpoint? {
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
    package var socketAddress: SocketAddress? { try? SocketAddress(ipAddress: host, port: port) }

    /// Formats an address as `HOST:PORT`.
    package static func text(of address: SocketAddress) -> String { address.hostPortText }

    /// Whether this is a loopback address.
    package var isLoopback: Bool { isIPv6 ? host == "::1" : host.hasPrefix("127.") }

    /// Whether the address has an IPv6 zone index, such as `%eth0`.
    package var hasZone: Bool { host.contains("%") }

    package var description: String { HostPort.text(host, port) }

    private static func portNumber(_ text: Substring) -> Int? {
        guard !text.isEmpty, text.allSatisfy({ $0.isASCII && $0.isNumber }), let port = Int(text), port <= 65_535
        else { return nil }
        return port
    }
}

extension SocketEndpoint {
    /// Returns nil unless `address` is an IP address with a port.
    package init?(_ address: SocketAddress) {
        guard let host = address.scopedIPAddress, let port = address.port else { return nil }
        self.init(host: host, port: port, isIPv6: address.protocol == .inet6)
    }
}
