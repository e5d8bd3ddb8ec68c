package import NIOCore

extension System {
    /// Returns the addresses of the machine's interfaces, except the IPv4 dummy address (RFC 7600), which no other
    /// machine can reach. regdns-resolved.service gives it to a link.
    package static func interfaceAddresses() throws -> [SocketAddress] {
        try enumerateDevices().compactMap(\.address).filter { $0.ipAddress != "192.0.0.8" }
    }
}
