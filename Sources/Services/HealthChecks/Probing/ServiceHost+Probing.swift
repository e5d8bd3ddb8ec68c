import DNSWire
import NIOCore
import RegistryStore

extension ServiceHost {
    var isName: Bool { if case .name = self { true } else { false } }

    /// True for 127.0.0.0/8, `::1` and `localhost` (RFC 6761 §6.3), and for 0.0.0.0/8 and `::`, which also connect to
    /// this machine.
    var isLoopback: Bool {
        switch normalized {
        case .ipv4(let address): address >> 24 == 127 || address >> 24 == 0
        case .ipv6(let high, let low): high == 0 && low <= 1
        case .name(let name): name == "localhost" || name.hasSuffix(".localhost")
        case .none: false
        }
    }

    /// Compares two hosts as DNS does, ignoring case and a trailing dot.
    func isSame(as other: ServiceHost) -> Bool { normalized == other.normalized }

    private var normalized: ServiceHost {
        guard case .name(let name) = self else { return canonical }
        return .name((name.hasSuffix(".") ? String(name.dropLast()) : name).lowercased())
    }

    /// Returns the address to connect to, or nil for a name.
    func socketAddress(port: Int) -> SocketAddress? {
        guard let address, 1...65_535 ~= port else { return nil }
        return try? SocketAddress(packedIPAddress: ByteBuffer(bytes: address.octets), port: port)
    }
}
