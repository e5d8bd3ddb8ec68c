import DNSWire
package import Memberlist
import NIOCore

extension GossipAddress {
    /// Returns nil unless this is an IP socket address. An IPv6 scope is dropped.
    init?(_ address: SocketAddress) {
        guard let text = address.ipAddress, let port = address.port.flatMap(UInt16.init(exactly:)) else { return nil }
        self.init(ipText: text, port: port)
    }

    /// Returns nil unless `text` is an IP address.
    package init?(ipText text: String, port: UInt16) {
        guard let address = IPAddress(text: String(text.prefix { $0 != "%" })) else { return nil }
        self.init(ip: address.octets, port: port)
    }

    /// - Parameter isIPv6: Whether the socket is IPv6. An IPv4 address is then mapped to IPv6.
    /// - Returns: Nil for an IPv6 address on an IPv4 socket.
    func socketAddress(isIPv6: Bool) -> SocketAddress? {
        if ip.count == 16, !isIPv6 { return nil }
        let mapped = [UInt8](repeating: 0, count: 10) + [0xff, 0xff]
        let bytes = isIPv6 && ip.count == 4 ? mapped + ip : ip
        return try? SocketAddress(packedIPAddress: ByteBuffer(bytes: bytes), port: Int(port))
    }

    /// The socket address in its own family, for dialling.
    var socketAddress: SocketAddress? { socketAddress(isIPv6: ip.count == 16) }

    /// Whether one of this machine's network interfaces has the IP address.
    package var isOfInterface: Bool {
        ((try? System.enumerateDevices()) ?? []).contains { $0.address.flatMap(GossipAddress.init)?.ip == ip }
    }

    var isAny: Bool { ip.allSatisfy { $0 == 0 } }

    func with(port: UInt16) -> GossipAddress { GossipAddress(ip: ip, port: port) ?? self }
}

extension FixedWidthInteger {
    /// The bytes in big-endian order.
    var bytes: [UInt8] {
        stride(from: Self.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: self >> $0) }
    }
}
