import DNSWire

/// Changes a complete response in place: it appends options to the OPT record that ends it, or removes its records.
///
/// An option is omitted if the response has no such OPT record, or if it does not fit.
struct ResponseEditor {
    /// The offsets of the TTL and RDLENGTH fields in an OPT record.
    private static var ttlOffset: Int { 5 }
    private static var dataLengthOffset: Int { 9 }

    private(set) var length: Int
    private let maxLength: Int
    private let questionEnd: Int
    private var optOffset: Int?

    /// - Parameters:
    ///   - response: Repeats the question of `parsed`.
    ///   - maxLength: The size limit for the response, which must not exceed the size of its buffer.
    @inline(__always)
    init(_ response: RawSpan, length: Int, for parsed: ParsedQuery, maxLength: Int) {
        self.length = length
        self.maxLength = maxLength
        questionEnd = parsed.questionEnd
        if parsed.hasEDNS {
            optOffset = OPTRecord.trailingOffset(in: response, recordsOffset: questionEnd, length: length)
        }
    }

    /// The number of bytes that can still be added.
    var room: Int { maxLength &- length }

    /// Sets TC, and removes everything but the question and an OPT record without options.
    mutating func truncate(_ response: inout MutableRawSpan) {
        let flags = response.bytes.uint16(at: WireFormat.Header.flagsOffset)
        response.store(uint16: flags | WireFormat.Header.truncated, at: WireFormat.Header.flagsOffset)
        removeRecords(&response)
    }

    /// Turns the response into FORMERR.
    mutating func reject(_ response: inout MutableRawSpan) {
        removeRecords(&response)
        set(.formErr, in: &response)
    }

    private mutating func removeRecords(_ response: inout MutableRawSpan) {
        // ANCOUNT and NSCOUNT, then ARCOUNT.
        response.store(uint32: 0, at: 6)
        response.store(uint16: optOffset == nil ? 0 : 1, at: 10)
        length = questionEnd
        guard let old = optOffset else { return }
        for index in 0..<Self.dataLengthOffset {
            response.store(octet: response.bytes.octet(at: old &+ index), at: questionEnd &+ index)
        }
        response.store(uint16: 0, at: questionEnd &+ Self.dataLengthOffset)
        optOffset = questionEnd
        length &+= WireFormat.optSize
    }

    /// Replaces the response code with an extended one (RFC 6891 §6.1.3).
    func set(_ rcode: RCODE, in response: inout MutableRawSpan) {
        guard let optOffset else { return }
        let flags = MessageFlags(rawValue: response.bytes.uint16(at: WireFormat.Header.flagsOffset))
        response.store(
            uint16: flags.with(opcode: flags.opcode, rcode: rcode).rawValue, at: WireFormat.Header.flagsOffset)
        response.store(octet: rcode.extendedBits, at: optOffset &+ Self.ttlOffset)
    }

    mutating func append(_ cookie: ServerCookies.Cookie, to response: inout MutableRawSpan) {
        guard let start = appendOption(.cookie, dataLength: ServerCookies.length, to: &response) else { return }
        response.store(uint64: cookie.clientCookie, at: start)
        response.store(uint64: cookie.header, at: start &+ 8)
        response.store(uint64: cookie.hash, at: start &+ 16)
    }

    func hasOption(_ code: EDNSOptionCode, in response: RawSpan) -> Bool {
        var offset: Int = optOffset.map { $0 + WireFormat.optSize } ?? length
        while offset + WireFormat.optionHeaderSize <= length {
            if response.uint16(at: offset) == code.rawValue { return true }
            offset += WireFormat.optionHeaderSize + Int(response.uint16(at: offset + 2))
        }
        return false
    }

    mutating func append(_ subnet: ClientSubnet, scope: Int, to response: inout MutableRawSpan) {
        guard let start = appendOption(.clientSubnet, dataLength: subnet.dataLength, to: &response) else { return }
        subnet.write(scope: scope, to: &response, at: start)
    }

    mutating func append(identifier: Span<UInt8>, to response: inout MutableRawSpan) {
        guard let start = appendOption(.nsid, dataLength: identifier.count, to: &response) else { return }
        for index in identifier.indices { response.store(octet: identifier[index], at: start &+ index) }
    }

    mutating func append(keepalive: UInt16, to response: inout MutableRawSpan) {
        guard let start = appendOption(.tcpKeepalive, dataLength: 2, to: &response) else { return }
        response.store(uint16: keepalive, at: start)
    }

    /// Pads the response to a multiple of `blockSize`, or to its size limit if that is smaller (RFC 7830).
    mutating func pad(_ response: inout MutableRawSpan, toMultipleOf blockSize: Int) {
        let shortest = length &+ WireFormat.optionHeaderSize
        let padded = min((shortest &+ blockSize &- 1) / blockSize &* blockSize, maxLength)
        guard let start = appendOption(.padding, dataLength: max(0, padded &- shortest), to: &response) else { return }
        for offset in start..<length { response.store(octet: 0, at: offset) }
    }

    /// Appends an option's code and length, and returns the offset at which the caller must write its data.
    @inline(__always)
    private mutating func appendOption(
        _ code: EDNSOptionCode, dataLength: Int, to response: inout MutableRawSpan
    ) -> Int? {
        guard let optOffset, WireFormat.optionHeaderSize &+ dataLength <= room else { return nil }
        response.store(uint16: code.rawValue, at: length)
        response.store(uint16: UInt16(truncatingIfNeeded: dataLength), at: length &+ 2)
        let start = length &+ WireFormat.optionHeaderSize
        length = start &+ dataLength
        response.store(
            uint16: UInt16(truncatingIfNeeded: length &- optOffset &- WireFormat.optSize),
            at: optOffset &+ Self.dataLengthOffset)
        return start
    }
}
