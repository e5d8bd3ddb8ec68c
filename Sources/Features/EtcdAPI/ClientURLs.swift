import Basics
import NIOCore

/// An address of this node.
package struct EtcdAddress: Sendable, Hashable {
    /// An IP address without brackets, or a host name.
    package let host: String
    package let port: Int
    /// Whether the address uses TLS.
    package let isTLS: Bool

    package init(host: String, port: Int, isTLS: Bool = false) {
        self.isTLS = isTLS
        // A dual-stack listener reports IPv4 addresses in IPv4-mapped form, but etcd tools expect plain IPv4.
        let mapped = "::ffff:"
        self.host = host.hasPrefix(mapped) && host.contains(".") ? String(host.dropFirst(mapped.count)) : host
        self.port = port
    }

    /// Returns nil if `address` is not an IP address.
    init?(_ address: SocketAddress?) {
        guard let address, let host = address.ipAddress, let port = address.port else { return nil }
        self.init(host: host, port: port)
    }

    /// The socket address, or nil if `host` is a host name.
    var socketAddress: SocketAddress? { try? SocketAddress(ipAddress: host, port: port) }

    /// Whether this is a wildcard address, which a client cannot connect to.
    var isWildcard: Bool { host == "0.0.0.0" || host == "::" || host.isEmpty }

    var url: String { (isTLS ? "https://" : "http://") + HostPort.text(host, port) }
}

/// Computes the client URLs in member lists. Clients send their later requests to these URLs.
struct ClientURLs: Sendable {
    /// The URLs that the operator configured. If empty, URLs are derived from the address that the client connected to.
    let advertised: [String]
    /// Returns the addresses of the etcd port. May be empty.
    let listening: @Sendable () -> [EtcdAddress]

    /// Returns URLs at which the client can reach this node's etcd API: the address it connected to, or the etcd port's
    /// address if it connected to another listener.
    ///
    /// - Parameter arrival: The local address of the client's connection, or nil if unknown.
    func reachable(from arrival: EtcdAddress?) -> [String] {
        guard advertised.isEmpty else { return advertised }
        let addresses = listening()
        guard let arrival else { return addresses.filter { !$0.isWildcard }.map(\.url) }
        if addresses.isEmpty { return [arrival.url] }
        if let listener = addresses.first(where: { $0.port == arrival.port }) {
            return [EtcdAddress(host: arrival.host, port: arrival.port, isTLS: listener.isTLS).url]
        }
        var urls: [String] = []
        for address in addresses {
            let reachable =
                address.isWildcard ? EtcdAddress(host: arrival.host, port: address.port, isTLS: address.isTLS) : address
            if !urls.contains(reachable.url) { urls.append(reachable.url) }
        }
        return urls
    }
}
