import DNSWire

/// An optional IPv4 address and port, packed into eight bytes.
struct PackedAddress: Hashable, Sendable {
    /// The address in bits 0 to 31, the port in bits 32 to 47, and `presentBit`. Zero if there is no address.
    private let bits: UInt64
    private static let presentBit: UInt64 = 1 << 48

    static let absent = PackedAddress(bits: 0)

    private init(bits: UInt64) { self.bits = bits }

    /// Fails if the host and port cannot be packed.
    init?(_ host: ServiceHost, port: Int) {
        switch host {
        case .ipv4(let address):
            guard (0...65_535).contains(port) else { return nil }
            bits = Self.presentBit | UInt64(port) << 32 | UInt64(address)
        case .none:
            guard port == 0 else { return nil }
            bits = 0
        case .ipv6, .name: return nil
        }
    }

    /// Parses an endpoint. Fails unless `text` is in the canonical form, so that it round-trips exactly.
    init?(_ text: String) {
        guard !text.isEmpty else {
            self = .absent
            return
        }
        // The longest IPv4 address with a port has 21 bytes.
        guard text.utf8.count <= 21, let first = text.utf8.first, Self.isDigit(first) else { return nil }
        let bytes = Array(text.utf8)
        let colon = bytes.lastIndex(of: UInt8(ascii: ":"))
        guard let address = IPAddressText.ipv4(bytes[..<(colon ?? bytes.count)]) else { return nil }
        var port = 0
        if let colon {
            let digits = bytes[(colon + 1)...]
            guard (1...5).contains(digits.count), digits.first != UInt8(ascii: "0"),
                digits.allSatisfy(Self.isDigit)
            else { return nil }
            port = digits.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) }
        }
        self.init(.ipv4(address), port: port)
    }

    var host: ServiceHost { bits == 0 ? .none : .ipv4(UInt32(truncatingIfNeeded: bits)) }
    var port: Int { Int(bits >> 32 & 0xffff) }

    /// `address:port`, only the address if the port is 0, or empty if there is no address.
    var text: String { SkyDNSMessage.defaultEndpoint(host, port) }

    /// The length of `text`, computed without building the string.
    var textBytes: Int {
        guard bits != 0 else { return 0 }
        // Three dots plus the digits of each byte.
        let hostLength = stride(from: 0, to: 32, by: 8).reduce(3) { $0 + Self.digits(Int(bits >> UInt64($1) & 0xff)) }
        return port == 0 ? hostLength : hostLength + 1 + Self.digits(port)
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) }

    private static func digits(_ number: Int) -> Int {
        number < 10 ? 1 : number < 100 ? 2 : number < 1000 ? 3 : number < 10_000 ? 4 : 5
    }
}
