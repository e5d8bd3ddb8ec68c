import DNSWire
import NIOCore
import Settings
import TSIG

/// One value of `--notify`: a secondary server, and the TSIG key that signs the messages to it.
struct Secondary: Hashable, Sendable, CustomStringConvertible {
    let endpoint: SocketEndpoint
    let address: SocketAddress
    let key: OwnerName?

    /// Parses `ADDR:PORT` or `KEY@ADDR:PORT`. The port defaults to 53.
    static func parse(_ text: String) -> Secondary? {
        let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let key = parts.count == 2 ? TSIGKeyFile.keyName(parts[0]) : nil
        guard parts.count == 1 || key != nil, let endpoint = SocketEndpoint.parse(parts.last ?? "", defaultPort: 53),
            endpoint.port != 0, let address = endpoint.socketAddress
        else { return nil }
        return Secondary(endpoint: endpoint, address: address, key: key)
    }

    /// Returns the address to send from, or nil to let the kernel choose. A secondary accepts NOTIFY only from the
    /// address of its primary, which is one of the listen addresses.
    func source(among listen: [SocketEndpoint]) -> SocketAddress? {
        let usable = listen.filter { $0.isIPv6 == endpoint.isIPv6 }
        guard !usable.contains(where: { $0.host == "0.0.0.0" || $0.host == "::" }) else { return nil }
        let best = usable.first { $0.isLoopback == endpoint.isLoopback } ?? usable.first { !$0.isLoopback }
        return best.flatMap { try? SocketAddress(ipAddress: $0.host, port: 0) }
    }

    var description: String { endpoint.description }
}
