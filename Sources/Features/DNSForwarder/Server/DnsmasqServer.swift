import DNSWire
import Settings

/// A value of dnsmasq's `server` option: `/DOMAIN[/DOMAIN]/ADDRESS[#PORT]` or `ADDRESS#PORT`. regdns recognizes this
/// syntax only to show its own equivalent in the error.
struct DnsmasqServer {
    private enum Target {
        /// The equivalent upstream address.
        case server(String)
        /// No address: the domains are never forwarded.
        case local
        /// `#`: the domains go to the default upstreams.
        case defaultServers
    }

    /// Empty if the server is a default upstream.
    private let domains: [Substring]
    private let target: Target

    /// Returns nil if `text` is not in dnsmasq's syntax.
    init?(_ text: String) {
        let value = text.trimmingPrefix("--").trimmingPrefix("server=")
        guard value.hasPrefix("/") else {
            guard value.contains("#") || value != text, let server = Self.server(value) else { return nil }
            (domains, target) = ([], .server(server))
            return
        }
        let parts = value.dropFirst().split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count >= 2, let last = parts.last else { return nil }
        // dnsmasq ignores a leading dot, `*.` matches only subdomains, and `#` matches every domain.
        domains = parts.dropLast().map { $0.trimmingPrefix("*").trimmingPrefix(".") }.filter {
            !$0.isEmpty && $0 != "#"
        }
        if let server = Self.server(last) {
            target = .server(server)
        } else if !domains.isEmpty, last.isEmpty || last == "#" {
            target = last.isEmpty ? .local : .defaultServers
        } else {
            return nil
        }
    }

    var diagnosis: ValueDiagnosis { ValueDiagnosis(why: "is dnsmasq's syntax", remedy: remedy) }

    private var remedy: String {
        switch target {
        case .server(let address):
            guard !domains.isEmpty else { return "use --forward \(address)" }
            return "use " + domains.map { "--forward-zone \($0)=\(address)" }.joined(separator: " ")
        case .local: return "to resolve these names only locally, add \(domains.joined(separator: ",")) to --domain"
        case .defaultServers:
            let zones = domains.map { "--forward-zone \($0)=ADDRESS" }.joined(separator: " ")
            return "use \(zones) with the addresses of --forward"
        }
    }

    /// Parses `ADDRESS[#PORT][@SOURCE]`. regdns has no equivalent of the source address.
    private static func server(_ text: Substring) -> String? {
        if let address = UnboundServer.address(text) { return address }
        let parts = text.prefix { $0 != "@" }.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
        guard let host = parts.first, !host.isEmpty, !host.hasPrefix(":") || host.hasPrefix("::"),
            let port = parts.count == 2 ? UInt16(parts[1]) : 53, port != 0
        else { return nil }
        return SocketEndpoint.parse(String(host), defaultPort: Int(port)).map(UnboundServer.address(of:))
    }
}
