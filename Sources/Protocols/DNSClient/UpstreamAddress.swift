import Basics
package import NIOCore

/// A DNS server and the protocol that is used to query it.
package enum UpstreamAddress: Hashable, Sendable, CustomStringConvertible {
    /// DNS over UDP and TCP: `ADDRESS[:PORT]`.
    case plain(SocketAddress)
    /// DNS over TLS (RFC 7858): `tls://ADDRESS[:PORT][#NAME]`. Without a name, the certificate must match the address.
    case tls(SocketAddress, serverName: String?)
    /// DNS over HTTPS (RFC 8484): `https://HOST[:PORT][/PATH][#NAME]`.
    case https(HTTPSEndpoint)

    /// The location of a DNS over HTTPS server.
    package struct HTTPSEndpoint: Hashable, Sendable {
        /// The address to connect to, or nil if `host` is a name that the system must resolve.
        package let address: SocketAddress?
        /// A host name, or an IP address without brackets.
        package let host: String
        package let port: Int
        /// The request target, such as `/dns-query`.
        package let path: String
        /// The name for the certificate and for the `Host` header, if it is not `host`.
        package var serverName: String?

        package init(address: SocketAddress?, host: String, port: Int, path: String, serverName: String?) {
            (self.address, self.host, self.port, self.path, self.serverName) = (address, host, port, path, serverName)
        }
    }

    /// The server's IP address and port. Nil for an HTTPS URL with a host name.
    package var socketAddress: SocketAddress? {
        switch self {
        case .plain(let address), .tls(let address, _): address
        case .https(let endpoint): endpoint.address
        }
    }

    package var isEncrypted: Bool { if case .plain = self { false } else { true } }

    /// The text that `init(parsing:)` accepts, with an explicit port.
    package var description: String {
        switch self {
        case .plain(let address): address.hostPortText
        case .tls(let address, let name): "tls://\(address.hostPortText)\(Self.fragment(name))"
        case .https(let url): "https://\(HostPort.text(url.host, url.port))\(url.path)\(Self.fragment(url.serverName))"
        }
    }

    private static func fragment(_ serverName: String?) -> String { serverName.map { "#\($0)" } ?? "" }
}
