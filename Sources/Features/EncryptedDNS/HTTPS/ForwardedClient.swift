import DNSServer
import DNSWire
import HTTPServer

/// Finds the client of a request that came through reverse proxies.
enum ForwardedClient {
    /// Returns the client's address according to `X-Forwarded-For` or, without that header, `Forwarded` (RFC 7239).
    /// Returns nil if the peer is not a trusted proxy or sent neither header.
    ///
    /// Each proxy appends the address of its own peer, so the list is read from the end up to the first address that is
    /// not a trusted proxy. The client may have made up anything before that. An entry that is not an IP address gives
    /// the empty address, which no access rule allows.
    static func address(peer: IPAddress, headers: HTTPFields, proxies: [IPNetwork]) -> IPAddress? {
        func isProxy(_ address: IPAddress) -> Bool { proxies.contains { $0.contains(address) } }
        guard isProxy(peer), let hops = hops(in: headers) else { return nil }
        var client = peer
        for hop in hops.reversed() where isProxy(client) { client = address(hop) }
        return client
    }

    /// Parses an IP address, which may have quotes, brackets and a port.
    static func address(_ text: Substring) -> IPAddress {
        var host = text.filter { $0 != "\"" && $0 != " " && $0 != "\t" }[...]
        if host.hasPrefix("[") {
            host = host.dropFirst().prefix { $0 != "]" }
        } else if host.count(where: { $0 == ":" }) == 1 {
            host = host.prefix { $0 != ":" }
        }
        let network = host.contains("/") ? nil : IPNetwork.parse(String(host.prefix { $0 != "%" }))
        return IPAddress(octets: network?.octets ?? [])
    }

    private static func hops(in headers: HTTPFields) -> [Substring]? {
        if let list = headers[.forwardedFor] { return list.split(separator: ",", omittingEmptySubsequences: false) }
        return headers[.forwarded]?.split(separator: ",", omittingEmptySubsequences: false).map { element in
            let pairs = element.split(separator: ";").map { $0.drop { $0 == " " || $0 == "\t" } }
            return pairs.first { $0.prefix(4).lowercased() == "for=" }?.dropFirst(4) ?? ""
        }
    }
}

extension HeaderName {
    fileprivate static let forwardedFor = HeaderName("X-Forwarded-For")
    fileprivate static let forwarded = HeaderName("Forwarded")
}
