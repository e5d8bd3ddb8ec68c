/// Writes responses without records: the header, the question if it is valid, and an OPT record if the query had one.
public enum ErrorResponse {
    /// The UDP payload size advertised to clients (DNS flag day 2020, RFC 9715 §3.1).
    public static let advertisedPayloadSize: UInt16 = 1232
    /// The maximum number of octets that `write` produces: the header, the longest question, and OPT with an extended
    /// error.
    public static let maxLength = 12 + 259 + 17

    /// Writes an error response to `query`, which was parsed from `message`, at the start of `out`.
    ///
    /// Copies the ID, opcode, RD, CD (RFC 4035 §3.2.2) and question. Sets QR, and RA if `recursionAvailable` is true;
    /// AA stays clear. Does not allocate.
    ///
    /// - Returns: The number of octets written, or 0 if `out` is too small.
    public static func write(
        _ query: ParsedQuery, message: RawSpan, rcode: RCODE, extendedError: ExtendedErrorCode? = nil,
        recursionAvailable: Bool = false, into out: inout MutableRawSpan
    ) -> Int {
        let questionEnd = query.questionEnd
        // An OPT record takes 11 octets, and the extended error option 6 more.
        let optLength = query.hasEDNS ? (extendedError == nil ? 11 : 17) : 0
        guard questionEnd &+ optLength <= out.byteCount, questionEnd <= message.byteCount else { return 0 }
        var flags: MessageFlags = .response
        if query.recursionDesired { flags.insert(.recursionDesired) }
        if query.checkingDisabled, query.opcode == .query { flags.insert(.checkingDisabled) }
        if recursionAvailable { flags.insert(.recursionAvailable) }
        flags = flags.with(opcode: query.opcode, rcode: rcode)
        // The header: ID, flags, QDCOUNT, ANCOUNT and NSCOUNT (both 0), and ARCOUNT.
        out.store(uint16: query.id, at: 0)
        out.store(uint16: flags.rawValue, at: 2)
        out.store(uint16: query.hasQuestion ? 1 : 0, at: 4)
        out.store(uint32: 0, at: 6)
        out.store(uint16: query.hasEDNS ? 1 : 0, at: 10)
        var at = QueryParser.nameOffset
        while at < questionEnd {
            out.store(octet: message.octet(at: at), at: at)
            at &+= 1
        }
        guard query.hasEDNS else { return at }
        at = OPTRecord.write(rcode: rcode, dnssecOK: query.dnssecOK, optionsLength: optLength - 11, at: at, into: &out)
        if let extendedError {
            out.store(uint16: EDNSOptionCode.extendedError.rawValue, at: at)
            out.store(uint16: 2, at: at &+ 2)
            out.store(uint16: extendedError.rawValue, at: at &+ 4)
            at &+= 6
        }
        return at
    }
}

/// Writes the OPT record of a response (RFC 6891 §6.1.2).
public enum OPTRecord {
    /// The length of the record without options, in octets.
    public static let fixedLength = 11

    /// Writes the fixed part of the record at `at`, with EDNS version 0 and no flags other than DO.
    ///
    /// The caller must ensure that there is enough space.
    ///
    /// - Returns: The offset at which the caller must write `optionsLength` octets of options.
    @inlinable
    public static func write(
        rcode: RCODE, dnssecOK: Bool, optionsLength: Int, at: Int, into out: inout MutableRawSpan
    ) -> Int {
        // The root owner, type, payload size (in CLASS), extended RCODE and DO bit (in TTL), and RDLENGTH.
        out.store(octet: 0, at: at)
        out.store(uint16: RRType.opt.rawValue, at: at &+ 1)
        out.store(uint16: ErrorResponse.advertisedPayloadSize, at: at &+ 3)
        out.store(uint32: UInt32(rcode.extendedBits) << 24 | (dnssecOK ? 0x8000 : 0), at: at &+ 5)
        out.store(uint16: UInt16(truncatingIfNeeded: optionsLength), at: at &+ 9)
        return at &+ fixedLength
    }

    /// Returns the offset of the OPT record that ends a response, or nil if its last record is of another type.
    ///
    /// - Parameter recordsOffset: The offset after the question section.
    package static func trailingOffset(in message: RawSpan, recordsOffset: Int, length: Int) -> Int? {
        guard recordsOffset >= QueryParser.nameOffset, recordsOffset &+ fixedLength <= length,
            length <= message.byteCount, message.uint16(at: 10) > 0
        else { return nil }
        // Nearly every response ends with an OPT record without options, which saves reading the other records.
        let last = length &- fixedLength
        if message.uint32(at: last) >> 8 == UInt32(RRType.opt.rawValue), message.uint16(at: length &- 2) == 0 {
            return last
        }
        var at = recordsOffset
        while let record = RecordHeader(message, at: at, length: length) {
            if record.end == length { return record.type == .opt && record.typeOffset == at &+ 1 ? at : nil }
            at = record.end
        }
        return nil
    }
}
