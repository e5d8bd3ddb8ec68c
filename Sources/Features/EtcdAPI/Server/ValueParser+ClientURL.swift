import Basics
import FoundationEssentials
import Settings

extension ValueParser where Value == String {
    /// A URL that is advertised to clients, normalised to `scheme://host:port`. The scheme defaults to `http`.
    static let clientURL = ValueParser(
        noun: "a URL that clients can connect to", example: "http://HOST:PORT such as http://10.0.0.1:2379"
    ) { text in
        guard let parts = URLComponents(string: text.contains("://") ? text : "http://" + text),
            let scheme = parts.scheme?.lowercased(), ["http", "https"].contains(scheme), parts.user == nil,
            ["", "/"].contains(parts.path), parts.query == nil, parts.fragment == nil,
            let port = parts.port, (1...65_535).contains(port), let host = parts.bareHost,
            // Clients cannot connect to a wildcard address.
            !["0.0.0.0", "::"].contains(host), host.utf8.allSatisfy({ $0 < 0x7F && $0 != UInt8(ascii: "%") })
        else { return nil }
        return "\(scheme)://\(HostPort.text(host, port))"
    }
}
