package import DNSWire

/// A node's gossip address. UDP and TCP use the same port.
package struct GossipAddress: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// 4 or 16 bytes. An IPv4-mapped IPv6 address is stored as 4 bytes, so that both forms compare equal.
    package let ip: [UInt8]
    package let port: UInt16

    /// Returns nil unless `ip` has 4 or 16 bytes.
    package init?(ip: [UInt8], port: UInt16) {
        switch ip.count {
        case 4: self.ip = ip
        case 16:
            let mapped = ip.prefix(10).allSatisfy { $0 == 0 } && ip[10] == 0xff && ip[11] == 0xff
            self.ip = mapped ? Array(ip[12...]) : ip
        default: return nil
        }
        self.port = port
    }

    /// An IPv4 address.
    package init(_ first: UInt8, _ second: UInt8, _ third: UInt8, _ fourth: UInt8, port: UInt16) {
        ip = [first, second, third, fourth]
        self.port = port
    }

    /// Whether one of the networks of its own address family contains the address.
    package func isInside(_ networks: [IPNetwork]) -> Bool {
        let address: IPAddress = IPAddress(octets: ip)
        return networks.contains { $0.isIPv4 == address.isIPv4 && $0.matchesPrefix(of: address.bits) }
    }

    package static func < (left: GossipAddress, right: GossipAddress) -> Bool {
        left.ip == right.ip ? left.port < right.port : left.ip.lexicographicallyPrecedes(right.ip)
    }

    package var description: String {
        if ip.count == 4 { return ip.map { "\($0)" }.joined(separator: ".") + ":\(port)" }
        let groups = stride(from: 0, to: ip.count, by: 2).map { index in
            String(UInt16(ip[index]) << 8 | UInt16(ip[index + 1]), radix: 16)
        }
        return "[" + groups.joined(separator: ":") + "]:\(port)"
    }
}
