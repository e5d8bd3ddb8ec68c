/// An IPv4 or IPv6 network, written in CIDR notation as `10.0.0.0/8` or `fd00::/8`.
///
/// A network holds no references and its address test is inlinable, so it can be used for every query.
public struct IPNetwork: Hashable, Sendable, BitwiseCopyable {
    /// The address as a number, with IPv4 in mapped form (RFC 4291 §2.5.5.2). Host bits are retained.
    @usableFromInline let address: UInt128
    @usableFromInline let mask: UInt128
    /// Whether this is an IPv4 network. A network written as `::ffff:10.0.0.0/104` is an IPv6 network.
    public let isIPv4: Bool

    package static let loopback: [IPNetwork] = ["127.0.0.0/8", "::1"].compactMap(parse)

    /// Loopback, private (RFC 1918, RFC 6598, RFC 4193) and link-local networks.
    package static let privateUse: [IPNetwork] = [
        "127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16", "::1",
        "fc00::/7", "fe80::/10",
    ].compactMap(parse)

    /// Creates a network from a 4- or 16-byte address and a prefix length in bits. Returns nil if either is invalid.
    public init?(octets: [UInt8], prefixLength: Int) {
        guard octets.count == 4 || octets.count == 16, (0...octets.count * 8).contains(prefixLength) else { return nil }
        let number = octets.reduce(UInt128(0)) { $0 << 8 | UInt128($1) }
        isIPv4 = octets.count == 4
        address = isIPv4 ? 0xFFFF << 32 | number : number
        // Shifting by the full width gives 0.
        mask = UInt128.max << UInt128(octets.count * 8 - prefixLength)
    }

    /// Parses CIDR notation. A bare address is a single-host network. Returns nil if `text` is invalid.
    public static func parse(_ text: String) -> IPNetwork? {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let host = parts.first, let octets = octets(ofAddress: host) else { return nil }
        guard parts.count == 2 else { return IPNetwork(octets: octets, prefixLength: octets.count * 8) }
        guard parts[1].allSatisfy({ $0.isASCII && $0.isNumber }), let length = Int(parts[1]) else { return nil }
        return IPNetwork(octets: octets, prefixLength: length)
    }

    /// The number of leading bits that identify the network.
    public var prefixLength: Int { bitWidth - mask.trailingZeroBitCount }

    /// The 4 or 16 address bytes in network order.
    public var octets: [UInt8] { Array(Self.octets(of: address).suffix(bitWidth / 8)) }

    /// Returns whether `other` lies entirely within this network.
    public func contains(_ other: IPNetwork) -> Bool {
        other.isIPv4 == isIPv4 && prefixLength <= other.prefixLength && matchesPrefix(of: other.address)
    }

    /// Returns whether an address starts with this network's prefix. The caller compares the address families.
    ///
    /// - Parameter address: The address as a number, with IPv4 in mapped form.
    @inlinable
    public func matchesPrefix(of address: UInt128) -> Bool { (address ^ self.address) & mask == 0 }

    /// The addresses as numbers, with IPv4 in mapped form.
    package var addressRange: ClosedRange<UInt128> { (address & mask)...(address | ~mask) }

    private var bitWidth: Int { isIPv4 ? 32 : 128 }

    private static func octets(ofAddress text: Substring) -> [UInt8]? {
        if let address = IPAddressText.ipv4(text.utf8) { return octets(of: address) }
        return IPAddressText.ipv6(text.utf8).map { octets(of: $0.high) + octets(of: $0.low) }
    }

    private static func octets<Number: FixedWidthInteger>(of number: Number) -> [UInt8] {
        stride(from: Number.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> $0) }
    }
}

extension IPNetwork: CustomStringConvertible {
    /// The network in CIDR notation.
    public var description: String {
        let low = UInt64(truncatingIfNeeded: address)
        let text =
            isIPv4
            ? IPAddressText.format(ipv4: UInt32(truncatingIfNeeded: low))
            : IPAddressText.format(ipv6: (high: UInt64(address >> 64), low: low))
        return "\(text)/\(prefixLength)"
    }
}
