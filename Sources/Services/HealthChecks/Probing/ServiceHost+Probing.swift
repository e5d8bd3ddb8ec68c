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

    /// The address as a number, with IPv4 in mapped form. Nil for a name.
    var addressNumber: UInt128? {
        switch self {
        case .ipv4(let address): 0xffff << 32 | UInt128(address)
        case .ipv6(let high, let low): UInt128(high) << 64 | UInt128(low)
        case .name, .none: nil
        }
    }

    /// Returns the address to connect to, or nil for a name.
    func socketAddress(port: Int) -> SocketAddress? {
        var bytes = ByteBuffer()
        switch canonical {
        case .ipv4(let address): bytes.writeInteger(address)
        case .ipv6(let high, let low): bytes.writeMultipleIntegers(high, low)
        case .name, .none: return nil
        }
        guard 1...65_535 ~= port else { return nil }
        return try? SocketAddress(packedIPAddress: bytes, port: port)
    }
}
