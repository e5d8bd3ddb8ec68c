/// The host of an instance, as used in DNS records.
package enum ServiceHost: Hashable, Sendable {
    /// No host. Used for text-only values and for endpoints that cannot be represented in DNS.
    case none
    /// An IPv4 address in host byte order; IPv4-mapped IPv6 text counts as IPv4, as in SkyDNS.
    case ipv4(UInt32)
    /// An IPv6 address, most significant half first.
    case ipv6(UInt64, UInt64)
    /// A domain name as stored, with its original case and an optional trailing dot.
    case name(String)

    /// Why clients cannot use the host if it is 0.0.0.0 or `::`, which programs listen on. Nil for any other host.
    package var listenAddressProblem: String? {
        guard self == .ipv4(0) || self == .ipv6(0, 0) else { return nil }
        return "\(self == .ipv4(0) ? "0.0.0.0" : "::") is a listen address, so each client connects to its own machine"
    }
}
