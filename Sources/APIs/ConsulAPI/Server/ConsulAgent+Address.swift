import NIOCore

extension ConsulAgent {
    /// Chooses the default address of services that register without one.
    ///
    /// - Parameter candidates: The advertised gossip address, if any, and the HTTP listen addresses, without ports.
    /// - Returns: The first candidate that is not a wildcard, or else the host's first non-loopback IPv4 address.
    package static func defaultAddress(candidates: [String]) -> String {
        if let host = candidates.first(where: { !["0.0.0.0", "::"].contains($0) }) { return host }
        let addresses = ((try? System.enumerateDevices()) ?? []).compactMap(\.address)
        let hosts = addresses.filter { $0.protocol == .inet }.compactMap(\.ipAddress)
        return hosts.first { !$0.hasPrefix("127.") } ?? "127.0.0.1"
    }
}
