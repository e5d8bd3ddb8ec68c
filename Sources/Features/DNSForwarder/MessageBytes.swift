import DNSWire

/// Reads and writes the fields of a DNS message, in network byte order.
extension [UInt8] {
    func uint16(at offset: Int) -> UInt16 { span.octets.uint16(at: offset) }

    func uint32(at offset: Int) -> UInt32 { span.octets.uint32(at: offset) }

    /// Overwrites two bytes.
    mutating func put(_ value: UInt16, at offset: Int) {
        self[offset] = UInt8(value >> 8)
        self[offset + 1] = UInt8(value & 0xff)
    }

    /// Overwrites four bytes.
    mutating func put(ttl: UInt32, at offset: Int) {
        put(UInt16(ttl >> 16), at: offset)
        put(UInt16(ttl & 0xffff), at: offset + 2)
    }

    /// Appends an OPT record (RFC 6891 §6.1.2) with at most one option. The caller updates ARCOUNT.
    mutating func appendOPT(dnssecOK: Bool, option: EDNS.Option?) {
        // The root name, TYPE, the UDP payload size, the extended RCODE and version, the flags, and RDLENGTH.
        let start = count
        append(contentsOf: repeatElement(0, count: OPTRecord.fixedLength))
        put(RRType.opt.rawValue, at: start + 1)
        put(ErrorResponse.advertisedPayloadSize, at: start + 3)
        put(dnssecOK ? 0x8000 : 0, at: start + 7)
        guard let option else { return }
        // The option's code and length, and then its data.
        let optionStart = count
        append(contentsOf: repeatElement(0, count: 4))
        put(option.code.rawValue, at: optionStart)
        put(UInt16(option.data.count), at: optionStart + 2)
        append(contentsOf: option.data)
        put(UInt16(count - optionStart), at: start + 9)
    }
}
