import DNSServer

/// The addresses at or below a reverse name. Unlike `ReverseName`, it is parsed without allocating.
struct ReverseRange {
    let first: HostsAddress
    let last: HostsAddress

    /// Whether the name is that of one address rather than a network.
    var isAddress: Bool { first == last }

    /// Returns nil unless the lowercased wire-format name consists of address labels and `in-addr.arpa` or `ip6.arpa`.
    init?(_ name: Span<UInt8>) {
        let isIPv4 = Self.hasSuffix(name, "\u{07}in-addr\u{04}arpa\u{00}")
        guard isIPv4 || Self.hasSuffix(name, "\u{03}ip6\u{04}arpa\u{00}") else { return nil }
        let (end, width, labelBits) = isIPv4 ? (name.count - 14, 32, 8) : (name.count - 10, 128, 4)
        var (number, bits, offset) = (UInt128(0), 0, 0)
        while offset < end {
            let next = offset + 1 + Int(name[offset])
            guard next <= end, bits < width else { return nil }
            let label = name.extracting((offset + 1)..<next)
            guard let value = isIPv4 ? Self.decimal(label) : Self.nibble(label) else { return nil }
            // The first label is the least significant one.
            number |= UInt128(value) << bits
            (bits, offset) = (bits + labelBits, next)
        }
        guard bits > 0 else { return nil }
        number <<= width - bits
        first = Self.address(number, isIPv4: isIPv4)
        last = Self.address(number | ((1 << (width - bits)) - 1), isIPv4: isIPv4)
    }

    private static func address(_ number: UInt128, isIPv4: Bool) -> HostsAddress {
        isIPv4
            ? HostsAddress(ipv4: UInt32(truncatingIfNeeded: number))
            : HostsAddress(ipv6: (UInt64(number >> 64), UInt64(truncatingIfNeeded: number)))
    }

    /// - Parameter suffix: At most 15 bytes, which a string stores inline.
    private static func hasSuffix(_ name: Span<UInt8>, _ suffix: String) -> Bool {
        var offset = name.count - suffix.utf8.count
        guard offset >= 0 else { return false }
        for byte in suffix.utf8 {
            guard name[offset] == byte else { return false }
            offset += 1
        }
        return true
    }

    private static func decimal(_ label: Span<UInt8>) -> UInt8? {
        guard (1...3).contains(label.count), label.count == 1 || label[0] != UInt8(ascii: "0") else { return nil }
        var value = 0
        for index in label.indices {
            let digit = label[index] &- UInt8(ascii: "0")
            guard digit < 10 else { return nil }
            value = value * 10 + Int(digit)
        }
        return UInt8(exactly: value)
    }

    private static func nibble(_ label: Span<UInt8>) -> UInt8? {
        guard label.count == 1 else { return nil }
        switch label[0] {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): return label[0] - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): return label[0] - UInt8(ascii: "a") + 10
        default: return nil
        }
    }
}
