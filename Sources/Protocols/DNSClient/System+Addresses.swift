package import NIOCore

extension System {
    /// Returns the addresses of the machine's interfaces, except that of the link of regdns-resolved.service, which no
    /// other machine can reach.
    package static func interfaceAddresses() throws -> [SocketAddress] {
        try enumerateDevices().compactMap(\.address).filter { !resolvedLinkAddresses.contains($0.ipAddress ?? "") }
    }

    /// The link's address, and the one that it has if the unit of release 0.4.0 created it.
    private static let resolvedLinkAddresses: Set<String> = ["198.51.100.213", "192.0.0.8"]
}
