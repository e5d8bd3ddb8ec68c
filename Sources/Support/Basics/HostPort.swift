/// Formats network addresses.
package enum HostPort {
    /// `HOST:PORT`, with brackets around an IPv6 address (RFC 3986 §3.2.2).
    package static func text(_ host: some StringProtocol, _ port: Int) -> String {
        host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
}
