/// One prefix of an APL record: the address family, prefix length, negation flag, and address without trailing zeros
/// (RFC 3123 §4).
enum AddressPrefix {
    /// Returns the offset after the prefix at `at`, or nil if it extends past `end`. The fourth octet holds the
    /// negation flag (top bit) and the address length.
    static func end(in message: RawSpan, at: Int, end: Int) -> Int? {
        guard at &+ 4 <= end else { return nil }
        return RDATAForm.bounded(at &+ 4 &+ Int(message.octet(at: at &+ 3) & 0x7f), end)
    }

    /// Reads `1:192.0.2.0/24`, or `!2:2001:db8::/32` for an excluded one.
    static func decode(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        let isExcluded = text.first == UInt8(ascii: "!")
        let parts = (isExcluded ? text.dropFirst() : text).split(separator: UInt8(ascii: ":"), maxSplits: 1)
        guard parts.count == 2, let slash = parts[1].firstIndex(of: UInt8(ascii: "/")) else { return nil }
        var address: [UInt8]
        switch NumberText.decimal(parts[0]) {
        case 1:
            guard let quad = IPAddressText.ipv4(parts[1][..<slash]) else { return nil }
            address = RDATA.a(quad)
        case 2:
            guard let halves = IPAddressText.ipv6(parts[1][..<slash]) else { return nil }
            address = RDATA.aaaa(halves.high, halves.low)
        default: return nil
        }
        guard let length = NumberText.decimal(parts[1][(slash + 1)...], limit: UInt32(8 * address.count)) else {
            return nil
        }
        let family: UInt8 = address.count == 4 ? 1 : 2
        while address.last == 0 { address.removeLast() }
        return [0, family, UInt8(length), UInt8(address.count) | (isExcluded ? 0x80 : 0)] + address
    }

    /// Formats all prefixes. Returns nil if one is not a valid IPv4 or IPv6 prefix.
    static func text(_ octets: ArraySlice<UInt8>) -> String? {
        var parts: [String] = []
        var left = octets
        while left.count >= 4 {
            let header = Array(left.prefix(4))
            let size = header[1] == 1 ? 4 : 16
            let address = left.dropFirst(4).prefix(Int(header[3] & 0x7f))
            guard header[0] == 0, (1...2).contains(header[1]), address.count <= size else { return nil }
            let whole = (address + [UInt8](repeating: 0, count: size - address.count))[...]
            guard let text = RecordTextFormatter.format(size == 4 ? .ipv4 : .ipv6, whole) else { return nil }
            parts.append("\(header[3] > 0x7f ? "!" : "")\(header[1]):\(text)/\(header[2])")
            left = left.dropFirst(4 + address.count)
        }
        return parts.joined(separator: " ")
    }
}

/// The RDATA of an A6 record: the prefix length, address suffix and prefix name (RFC 2874 §3.1).
enum AddressSuffix {
    /// Returns the offset after the RDATA at `at`, or nil if it is malformed. The suffix omits the address octets that
    /// the prefix covers completely, and a prefix length of 0 has no name.
    static func end(in message: RawSpan, at: Int, end: Int) -> Int? {
        guard at < end, message.octet(at: at) <= 128 else { return nil }
        let prefix = Int(message.octet(at: at))
        guard let next = RDATAForm.bounded(at &+ 17 &- prefix / 8, end) else { return nil }
        return prefix == 0 ? next : CompressedName.end(in: message, at: next, limit: end, pointersAllowed: false)
    }

    static func text(_ octets: ArraySlice<UInt8>) -> String? {
        guard let prefix = octets.first, prefix <= 128 else { return nil }
        let missing = Int(prefix) / 8
        let address = [UInt8](repeating: 0, count: missing) + octets.dropFirst().prefix(16 - missing)
        let parts = [
            "\(prefix)", prefix < 128 ? RecordTextFormatter.format(.ipv6, address[...]) : nil,
            prefix > 0 ? NameText.format(Array(octets.dropFirst(17 - missing))) : nil,
        ]
        return parts.compactMap { $0 }.joined(separator: " ")
    }
}

extension RecordTextParser {
    mutating func readAddressSuffix() throws(RecordTextError) {
        let prefix = Int(try number(limit: 128))
        rdata.append(UInt8(prefix))
        if prefix < 128 {
            let start = rdata.count
            try read(.ipv6)
            rdata.removeSubrange(start..<start + prefix / 8)
            rdata[start] &= 0xff >> UInt8(prefix % 8)
        }
        if prefix > 0 { try read(.name) }
    }
}
