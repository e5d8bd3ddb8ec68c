/// Parses a query's header, question and optional OPT record in place, without allocating.
///
/// Ordinary queries take a fast path, and everything else goes through `parseUnusual`. Queries are rejected where BIND,
/// Knot and NSD agree on rejecting them, with the same response codes.
public enum QueryParser {
    /// Where the QNAME begins: right after the header.
    public static let nameOffset = 12
    /// The length of an OPT record without options, in octets.
    static let emptyOPTLength = 11
    /// The shortest message that can hold a question.
    private static let shortest = nameOffset + 5
    /// QDCOUNT 1, ANCOUNT 0, NSCOUNT 0, ARCOUNT 0 as one number.
    private static let oneQuestion: UInt64 = 0x0001_0000_0000_0000

    /// Parses the first `length` octets of `message`. Never traps, whatever the bytes; O(length).
    public static func parse(_ message: RawSpan, length: Int) -> ParsedQuery {
        var query = ParsedQuery()
        guard length >= nameOffset, length <= message.byteCount, length <= 0xffff else { return query }
        query.packedFields = UInt64(message.uint32(at: 0)) << 32
        let counts = message.uint64(at: 4)
        // The fast path needs a standard query with one question and at most one additional record.
        guard length >= shortest, query.flags.isDisjoint(with: .responseAndOpcode), counts & ~1 == oneQuestion else {
            parseUnusual(message, length: length, into: &query)
            return query
        }
        guard readQuestion(message, length: length, into: &query) else {
            query.disposition = .formErr
            return query
        }
        let questionEnd = query.questionEnd
        if counts & 1 == 0 {
            query.disposition = questionEnd == length ? disposition(of: query) : .formErr
            return query
        }
        // The additional record must be an OPT record, owned by the root, that ends the message.
        guard questionEnd &+ emptyOPTLength <= length, message.octet(at: questionEnd) == 0,
            message.uint16(at: questionEnd &+ 1) == RRType.opt.rawValue,
            questionEnd &+ emptyOPTLength &+ Int(message.uint16(at: questionEnd &+ 9)) == length
        else {
            parseUnusual(message, length: length, into: &query)
            return query
        }
        let sound = readOPT(message, at: questionEnd &+ 1, into: &query)
        query.disposition = sound ? disposition(of: query) : .formErr
        return query
    }

    /// Reads the question after the header. Returns false, leaving `query` without a question, if it is truncated,
    /// malformed or compressed.
    @inline(__always)
    private static func readQuestion(_ message: RawSpan, length: Int, into query: inout ParsedQuery) -> Bool {
        // The name must leave room for the type and class, and is at most 255 octets. The caller has checked `length`
        // against the message, so the unchecked loads below are in bounds.
        let end = min(length &- 4, nameOffset &+ NameBytes.maxLength)
        var at = nameOffset
        var labels = 0
        while true {
            guard at < end else { return false }
            let octets = Int(message.octet(known: at))
            at &+= octets &+ 1
            if octets == 0 { break }
            guard octets <= NameBytes.maxLabelLength else { return false }
            labels &+= 1
        }
        // QTYPE and QCLASS. See `ParsedQuery` for the layout of the packed words.
        query.packedFields |= UInt64(message.uint32(at: at))
        query.packedOffsets = UInt64(truncatingIfNeeded: (at &+ 4) << 16 | (at &- nameOffset) << 8 | labels)
        return true
    }

    /// Reads an OPT record whose TYPE field is at `at` and whose RDATA is known to be within the message.
    ///
    /// Returns false if an option overruns the record or a cookie has an invalid length (RFC 7873 §5.2.2). Options are
    /// ignored for EDNS versions above 0, where their format may differ.
    @inline(__always)
    private static func readOPT(_ message: RawSpan, at: Int, into query: inout ParsedQuery) -> Bool {
        // One load covers the payload size, extended RCODE, version, flags (DO is the top bit) and RDLENGTH.
        let fields = message.uint64(at: at &+ 2)
        query.packedOffsets |= fields & 0xffff << 48
        // The shifts move the version to bits 16 to 23, and DO to `Extra.dnssecOK`.
        query.extras = UInt32(truncatingIfNeeded: fields >> 16 & 0xff_0000 | fields >> 30 & 2) | ParsedQuery.Extra.edns
        let options = Int(truncatingIfNeeded: fields & 0xffff)
        guard options > 0, query.ednsVersion == 0 else { return true }
        return readOptions(message, at: at &+ 10, end: at &+ 10 &+ options, into: &query)
    }

    @inline(__always)
    private static func readOptions(_ message: RawSpan, at start: Int, end: Int, into query: inout ParsedQuery) -> Bool
    {
        var at = start
        while at < end {
            guard at &+ 4 <= end else { return false }
            let code = EDNSOptionCode(rawValue: message.uint16(at: at))
            let octets = Int(message.uint16(at: at &+ 2))
            at &+= 4
            guard at &+ octets <= end else { return false }
            switch code {
            // All cookie options but the first are ignored (RFC 7873 §5.2).
            case .cookie where query.cookieLength == 0:
                guard octets == 8 || (16...40).contains(octets) else { return false }
                query.packedOffsets |= UInt64(truncatingIfNeeded: at) << 32
                query.extras |= UInt32(truncatingIfNeeded: octets) << 24
            case .clientSubnet where query.clientSubnetOffset == nil:
                // The option is ignored if about 500 octets of others precede it.
                let mask: UInt32 = ParsedQuery.Extra.subnetDistance
                let bits = UInt32(truncatingIfNeeded: at &- query.questionEnd) << mask.trailingZeroBitCount
                if bits <= mask { query.extras |= bits }
            case .nsid: query.extras |= ParsedQuery.Extra.nsid
            case .tcpKeepalive: query.extras |= ParsedQuery.Extra.keepalive
            case .padding: query.extras |= ParsedQuery.Extra.padding
            case .stubLoop: query.extras |= ParsedQuery.Extra.stubLoop
            default: break
            }
            at &+= octets
        }
        return true
    }

    /// Returns the disposition of a well-formed query.
    @inline(__always)
    private static func disposition(of query: ParsedQuery) -> QueryDisposition {
        if query.ednsVersion != 0 { return .badVers }
        let type = query.qtype
        // Types 249 to 255 (TKEY to ANY) need special handling. Lower types wrap around in the subtraction.
        if query.qclass == .in && type.rawValue &- 249 > 6 && type != .opt && type != .nxname { return .answer }
        return unusualDisposition(of: query)
    }

    @inline(never)
    private static func unusualDisposition(of query: ParsedQuery) -> QueryDisposition {
        switch query.qtype {
        // These types are only valid in the additional section or in type bitmaps (RFC 9824 §3.5).
        case .opt, .tsig, .tkey, .nxname: return .formErr
        case .any: return query.qclass == .in ? .answerSome : .refused
        case .axfr, .ixfr, .maila, .mailb: return .refused
        default: return query.qclass == .in || query.qclass == .ch ? .answer : .refused
        }
    }

    // MARK: - Slow path

    @inline(never)
    private static func parseUnusual(_ message: RawSpan, length: Int, into query: inout ParsedQuery) {
        guard !query.flags.contains(.response) else { return }
        let questions = message.uint16(at: 4)
        var sound = questions == 1 && readQuestion(message, length: length, into: &query)
        var signed = false
        if sound { sound = walkRecords(message, length: length, query: &query, signed: &signed) }
        switch query.opcode {
        case .query:
            if questions == 0 { readCookieOnlyQuery(message, length: length, into: &query) }
            guard sound else { return query.disposition = .formErr }
            query.disposition = signed ? .notAuth : disposition(of: query)
        case .notify, .update:
            // These messages have the same layout as a query, so malformed ones can be detected.
            query.disposition = sound ? .notImp : .formErr
        default:
            query.disposition = .notImp
        }
    }

    /// Reads a query without a question. Leaves `query` unchanged unless it is well formed and has a cookie.
    private static func readCookieOnlyQuery(_ message: RawSpan, length: Int, into query: inout ParsedQuery) {
        var candidate = query
        var signed = false
        guard walkRecords(message, length: length, query: &candidate, signed: &signed), !signed,
            candidate.cookieLength > 0
        else { return }
        query = candidate
        query.extras |= ParsedQuery.Extra.cookieOnly
    }

    /// The maximum number of records after the question. Only an update may have more.
    private static let maxRecords = 16

    /// Validates all records after the question. Returns false if one is malformed, misplaced or duplicated, or if
    /// octets follow the last one.
    ///
    /// As in NSD, a query may not have answer records, and only IXFR queries may have authority records.
    private static func walkRecords(
        _ message: RawSpan, length: Int, query: inout ParsedQuery, signed: inout Bool
    ) -> Bool {
        let answers = Int(message.uint16(at: 6))
        let authorities = Int(message.uint16(at: 8))
        let additionals = Int(message.uint16(at: 10))
        guard answers &+ authorities &+ additionals <= maxRecords || query.opcode == .update else { return false }
        if query.opcode == .query {
            guard answers == 0, authorities == 0 || query.qtype == .ixfr else { return false }
        }
        var at = query.questionEnd
        var left = answers &+ authorities &+ additionals
        while left > 0 {
            // TSIG must be the last record (RFC 8945 §5.1).
            guard !signed else { return false }
            guard let record = RecordHeader(message, at: at, length: length) else { return false }
            switch record.type {
            case .opt:
                guard left <= additionals, at &+ 1 == record.typeOffset, !query.hasEDNS else { return false }
                guard readOPT(message, at: record.typeOffset, into: &query) else { return false }
            case .tsig:
                guard left <= additionals, TransactionSignature.isWellFormed(message, record: record) else {
                    return false
                }
                signed = true
            default:
                // Records in an update may have empty RDATA, whatever their type (RFC 2136 §2.4, §2.5).
                guard query.opcode != .query || record.hasWellFormedRDATA(in: message) else { return false }
            }
            at = record.end
            left &-= 1
        }
        return at == length
    }
}
