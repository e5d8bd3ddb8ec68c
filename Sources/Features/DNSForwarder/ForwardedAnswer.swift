import DNSServer
import DNSWire

/// A validated upstream response that can be sent to any client with the same question. Only the ID, flags, question
/// case, TTLs and OPT record differ per client.
struct ForwardedAnswer: Sendable {
    /// The offsets of a record's TTL and of its end.
    struct RecordLayout: Sendable {
        let ttl: Int
        let end: Int
        /// The range of the record's RDATA, which follows the TTL (4 bytes) and RDLENGTH (2 bytes).
        var data: Range<Int> { min(ttl + 6, end)..<end }
    }

    /// The message with ID 0 and its question, answer and authority sections, without OPT.
    private let bytes: [UInt8]
    private let records: [RecordLayout]
    private let answerCount: Int
    /// The indices of the trailing address records in the answer section, which differ only in RDATA.
    private let addresses: Range<Int>
    let rcode: RCODE
    /// Whether this is NXDOMAIN or NODATA with an SOA.
    let isNegative: Bool
    /// The shortest TTL in seconds. 0 means that the response must not be cached.
    let lifetime: UInt32

    /// The approximate size in bytes when cached, including the copy in `ForwardCache`.
    var cacheCost: Int { 2 * bytes.count + records.count * (MemoryLayout<RecordLayout>.stride + 4) + 384 }

    /// The minimum and maximum TTL for cached records.
    struct TTLLimits: Sendable {
        var lower: UInt32 = 0
        /// The default is seven days (RFC 8767 §4).
        var upper: UInt32 = 604_800
        /// The maximum for negative responses, at most `upper`.
        var negative: UInt32 = 604_800

        func clamp(_ ttl: UInt32) -> UInt32 { min(max(ttl, lower), upper) }
    }

    /// Encodes the relevant records of an upstream message. Returns nil if they don't fit in one message.
    ///
    /// AA is cleared unless `preservesAA` is true. AD is the upstream's, because regdns does not validate.
    init?(_ message: Message, relevant: RelevantRecords, question: Question, ttlLimits: TTLLimits, preservesAA: Bool) {
        let flags = Self.storedFlags(message.flags, preservesAA: preservesAA)
        var writer = ResponseWriter(limit: 0xffff, id: 0, flags: flags, rcode: message.rcode, question: question)
        var shortest = UInt32.max
        isNegative = relevant.kind == .negative
        for var record in relevant.answers {
            record.ttl = ttlLimits.clamp(record.ttl)
            shortest = min(shortest, record.ttl)
            guard writer.append(.answer, record) else { return nil }
        }
        for var record in relevant.authorities {
            // The SOA minimum limits the TTL of a negative response and its proofs (RFC 2308 §5).
            if record.type == .soa { record.ttl = min(record.ttl, (try? SOAData(rdata: record.rdata))?.minimum ?? 0) }
            record.ttl = min(record.ttl, isNegative ? ttlLimits.negative : ttlLimits.upper)
            shortest = min(shortest, record.ttl)
            guard writer.append(.authority, record) else { return nil }
        }
        bytes = writer.finish()
        rcode = message.rcode
        answerCount = relevant.answers.count
        let last = relevant.answers.last
        let others = relevant.answers.reversed().drop { record in
            (record.type == .a || record.type == .aaaa) && record.type == last?.type && record.owner == last?.owner
                && record.rdata.count == last?.rdata.count
        }
        addresses = others.count..<relevant.answers.count
        var records: [RecordLayout] = []
        guard var reader = try? MessageReader(bytes) else { return nil }
        while let found = try? reader.nextRecord() {
            records.append(RecordLayout(ttl: found.ttlOffset, end: found.rdataRange.upperBound))
        }
        self.records = records
        switch relevant.kind {
        case .data, .negative: lifetime = records.isEmpty ? 0 : shortest
        case .uncacheable, .lame: lifetime = 0
        }
    }

    /// Copies the relevant records of a simple response. The flags and TTLs are treated as for any other message.
    init(_ response: SimpleResponse, ttlLimits: TTLLimits, preservesAA: Bool) {
        records = response.records
        answerCount = response.answerCount
        addresses = answerCount - response.addressCount..<answerCount
        rcode = response.rcode
        isNegative = records.count > answerCount
        var bytes = Array(response.packet.prefix(records.last?.end ?? 0))
        let flags = Self.storedFlags(MessageFlags(rawValue: bytes.uint16(at: 2)), preservesAA: preservesAA)
        // The header: ID, flags, NSCOUNT and ARCOUNT.
        bytes.put(0, at: 0)
        bytes.put(flags.rawValue | rcode.rawValue, at: 2)
        bytes.put(UInt16(records.count - answerCount), at: 8)
        bytes.put(0, at: 10)
        var shortest = UInt32.max
        for (index, record) in records.enumerated() {
            let received = min(bytes.uint32(at: record.ttl), UInt32(Int32.max))
            // The minimum is the last field of the SOA.
            let ttl =
                index < answerCount
                ? ttlLimits.clamp(received) : min(received, bytes.uint32(at: record.end - 4), ttlLimits.negative)
            bytes.put(ttl: ttl, at: record.ttl)
            shortest = min(shortest, ttl)
        }
        self.bytes = bytes
        lifetime = shortest
    }

    /// Returns the flags that all clients share, given those of the upstream's response.
    private static func storedFlags(_ received: MessageFlags, preservesAA: Bool) -> MessageFlags {
        received.intersection(preservesAA ? [.authenticData, .authoritative] : .authenticData)
            .union([.response, .recursionAvailable])
    }

    /// The age of a response, which determines the TTLs sent to the client.
    enum Age: Sendable {
        /// The number of seconds since the response arrived.
        case seconds(UInt32)
        /// The response has expired, and all records get this TTL (RFC 8767 §4).
        case stale(ttl: UInt32)

        func apply(to ttl: UInt32) -> UInt32 {
            switch self {
            case .seconds(let seconds): ttl - min(ttl, seconds)
            case .stale(let fixed): fixed
            }
        }
    }

    /// Builds the response for `request`. Trailing records that don't fit are dropped and TC is set.
    func message(for request: ForwardRequest, age: Age) -> [UInt8] {
        var extendedError: ExtendedErrorCode?
        if case .stale = age { extendedError = rcode == .nxDomain ? .staleNXDomain : .staleAnswer }
        // An extended error option takes 6 bytes: its code, its length and the error code.
        let optLength = request.hasEDNS ? OPTRecord.fixedLength + (extendedError == nil ? 0 : 6) : 0
        let questionEnd = QueryParser.nameOffset + request.questionBytes.count
        let limit = max(request.limit, questionEnd + optLength) - optLength
        let fitting = records.prefix { $0.end <= limit }
        let end = fitting.last?.end ?? questionEnd

        var result: [UInt8] = []
        result.reserveCapacity(end + optLength)
        result.append(contentsOf: bytes[..<min(end, bytes.count)])
        var flags = MessageFlags(rawValue: bytes.uint16(at: 2))
        if request.recursionDesired { flags.insert(.recursionDesired) }
        if request.checkingDisabled { flags.insert(.checkingDisabled) }
        // The signatures of a stale response may have expired since the upstream validated them.
        if !request.acceptsAuthenticData || extendedError != nil { flags.remove(.authenticData) }
        if fitting.count < records.count { flags.insert(.truncated) }
        let answers = min(fitting.count, answerCount)
        // The header: ID, flags, then ANCOUNT, NSCOUNT and ARCOUNT. QDCOUNT stays 1.
        result.put(request.id, at: 0)
        result.put(flags.rawValue, at: 2)
        result.put(UInt16(answers), at: 6)
        result.put(UInt16(fitting.count - answers), at: 8)
        result.put(request.hasEDNS ? 1 : 0, at: 10)
        result.replaceSubrange(QueryParser.nameOffset..<questionEnd, with: request.questionBytes)
        for record in fitting {
            result.put(ttl: age.apply(to: bytes.uint32(at: record.ttl)), at: record.ttl)
        }
        if request.rotatesAddresses, addresses.count > 1 {
            let first = Int(ForwarderRandom.system.next() % UInt64(addresses.count))
            for index in addresses.clamped(to: 0..<fitting.count) {
                let from = addresses.lowerBound + (index - addresses.lowerBound + first) % addresses.count
                result.replaceSubrange(records[index].data, with: bytes[records[from].data])
            }
        }
        if request.hasEDNS {
            let option = extendedError.map {
                EDNS.Option(code: .extendedError, data: [UInt8($0.rawValue >> 8), UInt8($0.rawValue & 0xff)])
            }
            result.appendOPT(dnssecOK: request.dnssecOK, option: option)
        }
        return result
    }

    /// Converts the response to the form that worker threads serve directly, or returns nil for the few that cannot be
    /// converted. TTLs count down from `since` until `end`, both in milliseconds.
    func composed(for key: QuestionKey, since: Int64, until end: Int64) -> ForwardCache.Response? {
        guard rcode.rawValue < 16, !records.isEmpty else { return nil }
        let questionEnd = QueryParser.nameOffset + key.questionLength
        func size(of index: Int) -> Int { records[index].end - (index > 0 ? records[index - 1].end : questionEnd) }
        // Addresses can be rotated only if none holds the owner name that the others point to.
        guard addresses.allSatisfy({ size(of: $0) == size(of: addresses.lowerBound) }) else { return nil }
        let offsets: [ForwardCache.Response.Record] = records.map {
            (ttlOffset: $0.ttl - questionEnd, end: $0.end - questionEnd, ttl: bytes.uint32(at: $0.ttl))
        }
        return ForwardCache.Response(
            type: key.type, rcode: rcode,
            isAuthenticated: MessageFlags(rawValue: bytes.uint16(at: 2)).contains(.authenticData),
            body: bytes[questionEnd...], records: offsets, answerCount: answerCount,
            rotating: addresses, since: since, until: end)
    }

    /// Whether the target of a CNAME in the answer section is `domain` or a name below it.
    func hasAlias(into domain: OwnerName) -> Bool {
        // Only the few responses with a CNAME are decoded. TYPE and CLASS precede the TTL.
        records.contains { bytes.uint16(at: $0.ttl - 4) == RRType.cname.rawValue }
            && decodeAnswers().contains {
                $0.type == .cname && (try? OwnerName(wire: $0.rdata))?.isSubdomain(of: domain) == true
            }
    }

    private func decodeAnswers() -> [ResourceRecord] {
        guard var reader = try? MessageReader(bytes) else { return [] }
        var result: [ResourceRecord] = []
        while result.count < answerCount, let record = (try? reader.nextRecord())?.record { result.append(record) }
        return result
    }
}
