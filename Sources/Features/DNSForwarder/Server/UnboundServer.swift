import DNSClient
import Settings

/// A value of Unbound's `forward-addr` option: `ADDRESS@PORT[#NAME]`. regdns recognizes this syntax only to show its
/// own equivalent in the error.
enum UnboundServer {
    /// The port of DNS over TLS (RFC 7858 §3.1).
    static let tlsPort = 853

    /// Returns the equivalent upstream address, or nil if `text` is not in Unbound's syntax.
    static func address(_ text: Substring) -> String? {
        let value = text.trimmingPrefix("tls://")
        let parts = value.prefix { $0 != "#" }.split(separator: "@", omittingEmptySubsequences: false)
        guard parts.count == 2, let port = UInt16(parts[1]),
            let server = SocketEndpoint.parse(String(parts[0]), defaultPort: Int(port))
        else { return nil }
        let name = value.drop { $0 != "#" }
        let address = value == text && name.isEmpty ? self.address(of: server) : tlsAddress(of: server) + name
        return (try? UpstreamAddress(parsing: address)) == nil ? nil : address
    }

    /// Returns the shortest upstream address for a server, with TLS if its port calls for that.
    static func address(of server: SocketEndpoint) -> String {
        server.port == tlsPort ? tlsAddress(of: server) : server.port == 53 ? server.host : server.description
    }

    private static func tlsAddress(of server: SocketEndpoint) -> String {
        "tls://" + (server.port == tlsPort && !server.host.contains(":") ? server.host : server.description)
    }

    /// - Parameter prefix: What precedes the address in the remedy, such as `--forward `.
    static func diagnose(_ text: String, prefix: String) -> ValueDiagnosis? {
        address(text[...]).map { ValueDiagnosis(why: "is Unbound's syntax", remedy: "use \(prefix)\($0)") }
    }
}
