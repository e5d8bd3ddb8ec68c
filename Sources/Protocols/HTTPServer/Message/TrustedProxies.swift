package import DNSWire
import Synchronization

/// The reverse proxies whose forwarding headers are believed. All listeners share one list, which a reload replaces.
package final class TrustedProxies: Sendable {
    private let networks: Mutex<[IPNetwork]>

    /// - Parameter networks: If empty, only loopback addresses are trusted.
    package init(_ networks: [IPNetwork] = []) {
        self.networks = Mutex([])
        use(networks)
    }

    package func use(_ networks: [IPNetwork]) {
        self.networks.withLock { $0 = networks.isEmpty ? IPNetwork.loopback : networks }
    }

    func includes(_ peer: String) -> Bool { includes(Self.address(peer[...])) }

    private func includes(_ address: IPAddress) -> Bool { networks.withLock { $0.contains { $0.contains(address) } } }

    /// Returns the client's address according to `X-Forwarded-For` or, without that header, `Forwarded` (RFC 7239).
    /// Returns nil if the peer is not a trusted proxy or sent neither header.
    ///
    /// Each proxy appends the address of its own peer, so the list is read from the end up to the first address that is
    /// not a trusted proxy. The client may have made up anything before that. An entry that is not an IP address gives
    /// the unspecified address, which no access rule allows.
    ///
    /// - Parameter field: Looks up a request header by its lowercase name.
    package func forwardedClient(of peer: String?, field: (_ name: String) -> String?) -> IPAddress? {
        guard let hops = Self.hops(field), let peer, case var client = Self.address(peer[...]), includes(client)
        else { return nil }
        var lastRemote: IPAddress?
        for hop in hops.reversed() where includes(client) {
            if !Self.isLoopback(client) { lastRemote = client }
            client = Self.address(hop)
        }
        // Another machine's loopback address means that machine, and must not get the rights of this one.
        return Self.isLoopback(client) ? lastRemote ?? client : client
    }

    /// Returns the address that logs and the history show for a request. That is the peer if no proxy names the client.
    package func client(of peer: String?, field: (_ name: String) -> String?) -> String? {
        guard let forwarded = forwardedClient(of: peer, field: field), forwarded != .unspecified else { return peer }
        return forwarded.description
    }

    private static func isLoopback(_ address: IPAddress) -> Bool {
        IPNetwork.loopback.contains { $0.contains(address) }
    }

    /// Parses an IP address, which may have quotes, brackets, a zone and a port.
    private static func address(_ text: Substring) -> IPAddress {
        var host = text.filter { $0 != "\"" && $0 != " " && $0 != "\t" }[...]
        if host.hasPrefix("[") {
            host = host.dropFirst().prefix { $0 != "]" }
        } else if host.count(where: { $0 == ":" }) == 1 {
            host = host.prefix { $0 != ":" }
        }
        return IPAddress(text: String(host.prefix { $0 != "%" })) ?? .unspecified
    }

    private static func hops(_ field: (String) -> String?) -> [Substring]? {
        if let list = field("x-forwarded-for") { return list.split(separator: ",", omittingEmptySubsequences: false) }
        return field("forwarded")?.split(separator: ",", omittingEmptySubsequences: false).map { element in
            let pairs = element.split(separator: ";").map { $0.drop { $0 == " " || $0 == "\t" } }
            return pairs.first { $0.prefix(4).lowercased() == "for=" }?.dropFirst(4) ?? ""
        }
    }
}

extension HTTPCall {
    /// The client's address, or nil if it is unknown. Behind a trusted proxy, it is the one that the proxy reports.
    /// Access rules use `forwardedClient` and `PeerText.isLocalRequest`, so that a hidden client does not get the
    /// rights of the proxy.
    package var client: String? { origin.proxies.client(of: origin.peer) { headers[HeaderName($0)] } }

    /// Nil unless a trusted proxy sent a forwarding header. The unspecified address if that header hides the client.
    package var forwardedClient: IPAddress? {
        origin.proxies.forwardedClient(of: origin.peer) { headers[HeaderName($0)] }
    }

    /// Whether the client used HTTPS, either directly or according to a trusted proxy.
    package var isSecure: Bool { origin.isTLS || claimsHTTPS && origin.peer.map(origin.proxies.includes) ?? false }

    /// Whether the connection uses TLS or a header claims that the client used HTTPS. The header is not verified, which
    /// is safe for links in the response: a client that lies affects only itself.
    package var claimsHTTPS: Bool {
        origin.isTLS || headers[.forwardedProto] == "https" || headers[.secureHeader] == "https"
    }
}

extension HeaderName {
    fileprivate static let forwardedProto = HeaderName("X-Forwarded-Proto")
    /// The header in which IBM WebSphere proxies pass on the client's URL scheme.
    fileprivate static let secureHeader = HeaderName("$WSSC")
}
