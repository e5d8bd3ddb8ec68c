import Basics
import DNSWire
import Settings

/// A libp2p multiaddress for a TCP endpoint, such as `/ip4/10.0.0.1/tcp/4001`. A trailing peer ID is ignored.
package struct Multiaddress: Hashable, Sendable {
    /// An IP address or host name, without brackets.
    let host: String
    let port: Int

    /// Returns nil unless `text` is a valid multiaddress with a TCP port.
    package init?(_ text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count >= 5, parts[0].isEmpty, parts[3] == "tcp", !parts[2].isEmpty,
            parts[4].utf8.allSatisfy({ 0x30...0x39 ~= $0 }), let port = Int(parts[4]), 1...65_535 ~= port
        else { return nil }
        switch parts[1] {
        case "ip4": guard IPAddressText.ipv4(parts[2].utf8) != nil else { return nil }
        case "ip6": guard IPAddressText.ipv6(parts[2].utf8) != nil else { return nil }
        case "dns", "dns4", "dns6": guard (try? DomainName(parts[2])) != nil else { return nil }
        default: return nil
        }
        host = parts[2]
        self.port = port
    }

    /// The address as `HOST:PORT`.
    package var hostPort: String { HostPort.text(host, port) }

    /// Returns the values of `-bootstrap`, or else of `P2P_BOOTSTRAPS`, and the name of that source for error messages.
    package static func bootstraps(_ line: GoFlags) -> (texts: [String], source: String) {
        if let texts = line.given["bootstrap"] { return (texts, "-bootstrap") }
        let variable = "P2P_BOOTSTRAPS"
        let texts = ProcessEnvironment.environment[variable]?.split(whereSeparator: \.isWhitespace).map(String.init)
        return (texts ?? [], variable)
    }
}
