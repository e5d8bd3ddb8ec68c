import DNSWire

/// The EDNS option in which a resolver names the network of its client (RFC 7871 §6).
struct ClientSubnet {
    /// The size of the family and the two prefix lengths.
    private static var headerLength: Int { 4 }
    static var maxDataLength: Int { headerLength + 16 }
    /// The bits before an IPv4 address in mapped form.
    private static var mappedPrefixLength: Int { 96 }

    private let family: UInt16
    private let sourceLength: Int
    /// The address, starting at the most significant bit.
    private let prefix: UInt128

    /// Reads the option whose data begins at `offset`. Returns nil if it is malformed.
    init?(in query: RawSpan, at offset: Int) {
        let byteCount: Int = Int(query.uint16(at: offset - 2)) - Self.headerLength
        guard byteCount >= 0 else { return nil }
        family = query.uint16(at: offset)
        sourceLength = Int(query.octet(at: offset + 2))
        // dig sends the family 0 to opt out.
        let width: Int = family == 1 ? 32 : family == 2 ? 128 : 0
        guard family <= 2, sourceLength <= width, byteCount == (sourceLength + 7) / 8 else { return nil }
        var bits: UInt128 = 0
        for index in 0..<byteCount {
            bits |= UInt128(query.octet(at: offset + Self.headerLength + index)) << (120 - 8 * index)
        }
        guard bits << sourceLength == 0 else { return nil }
        prefix = bits
    }

    /// The first address of the network, or nil if the client has opted out.
    var address: IPAddress? {
        guard sourceLength > 0 else { return nil }
        return family == 1 ? IPAddress(ipv4: UInt32(prefix >> Self.mappedPrefixLength)) : IPAddress(bits: prefix)
    }

    var dataLength: Int { Self.headerLength + (sourceLength + 7) / 8 }

    /// Returns the scope of a response that depends on the client's locality.
    func scope(in networks: NetworkTable) -> Int {
        address.map { networks.uniformPrefixLength(at: $0) - (family == 1 ? Self.mappedPrefixLength : 0) } ?? 0
    }

    /// Writes the data of the option in a response.
    func write(scope: Int, to response: inout MutableRawSpan, at offset: Int) {
        response.store(uint16: family, at: offset)
        response.store(octet: UInt8(sourceLength), at: offset + 2)
        response.store(octet: UInt8(clamping: scope), at: offset + 3)
        for index in 0..<dataLength - Self.headerLength {
            let byte = UInt8(truncatingIfNeeded: prefix >> (120 - 8 * index))
            response.store(octet: byte, at: offset + Self.headerLength + index)
        }
    }
}
