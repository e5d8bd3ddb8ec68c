import DNSWire

/// A network in CIDR notation, such as `10.0.0.0/8` or `fd00::/8`. A bare address is a single-host network.
package struct NetworkText: Hashable, Sendable, CustomStringConvertible {
    /// The address: 4 bytes for IPv4 or 16 for IPv6.
    package let octets: [UInt8]
    package let prefixLength: Int

    package static func parse(_ text: String) -> NetworkText? {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let host = parts.first, let octets = octets(host) else { return nil }
        guard parts.count == 2 else { return NetworkText(octets: octets, prefixLength: octets.count * 8) }
        guard !parts[1].isEmpty, parts[1].allSatisfy({ $0.isASCII && $0.isNumber }), let length = Int(parts[1]),
            length <= octets.count * 8
        else { return nil }
        return NetworkText(octets: octets, prefixLength: length)
    }

    /// Returns whether `other` lies entirely within this network.
    package func contains(_ other: NetworkText) -> Bool {
        guard octets.count == other.octets.count, prefixLength <= other.prefixLength else { return false }
        let whole = prefixLength / 8
        guard octets[..<whole] == other.octets[..<whole] else { return false }
        let rest = prefixLength % 8
        return rest == 0 || (octets[whole] ^ other.octets[whole]) >> UInt8(8 - rest) == 0
    }

    private static func octets(_ text: Substring) -> [UInt8]? {
        if let address = IPAddressText.ipv4(text.utf8) { return bytes(address) }
        return IPAddressText.ipv6(text.utf8).map { bytes($0.high) + bytes($0.low) }
    }

    private static func bytes<Number: FixedWidthInteger>(_ number: Number) -> [UInt8] {
        stride(from: Number.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> Number($0)) }
    }

    private static func number<Number: FixedWidthInteger>(_ octets: some Sequence<UInt8>) -> Number {
        octets.reduce(0) { $0 << 8 | Number($1) }
    }

    package var description: String {
        let address =
            octets.count == 4
            ? IPAddressText.format(ipv4: Self.number(octets))
            : IPAddressText.format(ipv6: (high: Self.number(octets.prefix(8)), low: Self.number(octets.suffix(8))))
        return "\(address)/\(prefixLength)"
    }
}
