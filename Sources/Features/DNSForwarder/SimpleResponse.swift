import DNSServer
import DNSWire

/// An upstream response whose relevant records are the first ones in the message, so that they can be used as they are.
///
/// Most responses have this form: a chain of CNAMEs, followed by addresses, by PTR records, or by the SOA of a negative
/// response, with compressed owner names. Recognizing it takes one pass and decompresses nothing. All other responses
/// go through `RelevantRecords`, which gives the same result for these.
struct SimpleResponse {
    /// The whole message, whose question has been checked.
    let packet: [UInt8]
    let rcode: RCODE
    /// The relevant records. Any after the first `answerCount` is the SOA.
    private(set) var records: [ForwardedAnswer.RecordLayout] = []
    private(set) var answerCount = 0
    /// The number of address records that end the answer section.
    private(set) var addressCount = 0

    /// The offset of the next record.
    private var offset: Int
    /// The offset of the last name of the CNAME chain, which starts at the question.
    private var name = QueryParser.nameOffset
    /// A bit for each offset at which a validated label starts. A pointer to anywhere else could lead into bytes that
    /// are rewritten for each client, such as a TTL.
    private var labels = SIMD8<UInt64>.zero

    /// The number of bits in `labels`. The relevant records must end within this many bytes.
    private static let maxLength = 512
    private static let maxAliases = 16
    /// The length of TYPE, CLASS, TTL and RDLENGTH.
    private static let fixedLength = 10
    /// The length of the five numbers that end an SOA's RDATA.
    private static let soaNumbersLength = 20

    /// Returns nil if the response does not have the simple form, which includes all malformed ones.
    init?(_ packet: [UInt8], for request: ForwardRequest) {
        self.packet = packet
        rcode = MessageFlags(rawValue: packet.uint16(at: 2)).headerRCODE
        offset = QueryParser.nameOffset + request.questionBytes.count
        let type = request.key.type
        let (answers, authorities) = (Int(packet.uint16(at: 6)), Int(packet.uint16(at: 8)))
        guard rcode == .noError || rcode == .nxDomain, type != .cname, type != .any, type != .dname, type != .rrsig,
            packet.uint16(at: offset - 2) == RRClass.in.rawValue, readName(at: name, limit: offset) != nil
        else { return nil }
        var dataCount = 0
        while answerCount < answers {
            guard let found = readAnswer(), found == type || found == .cname && dataCount == 0 else { return nil }
            answerCount += 1
            if found == type { dataCount += 1 }
        }
        guard dataCount > 0 ? rcode == .noError : authorities > 0 && readSOA() else { return nil }
        if type == .a || type == .aaaa { addressCount = dataCount }
        let skippedAuthorities = authorities - (records.count - answerCount)
        // A validating client needs the proofs in the authority section.
        guard skippedAuthorities == 0 || !request.dnssecOK else { return nil }
        for _ in 0..<skippedAuthorities + Int(packet.uint16(at: 10)) {
            guard skipRecord() else { return nil }
        }
    }

    /// Reads a CNAME, address or PTR record that belongs to the last name of the chain, and returns its type.
    private mutating func readAnswer() -> RRType? {
        guard pointer(at: offset) == name, let (type, record) = readFields(at: offset + 2) else { return nil }
        switch type {
        case .a: guard record.data.count == 4 else { return nil }
        case .aaaa: guard record.data.count == 16 else { return nil }
        case .ptr: guard readName(at: record.data.lowerBound, limit: record.end) == record.end else { return nil }
        case .cname:
            // A target that is only a pointer may close a loop.
            guard records.count < Self.maxAliases, pointer(at: record.data.lowerBound) == nil,
                readName(at: record.data.lowerBound, limit: record.end) == record.end
            else { return nil }
            name = record.data.lowerBound
        default: return nil
        }
        accept(record)
        return type
    }

    /// Reads the SOA of a zone that contains the last name of the chain.
    private mutating func readSOA() -> Bool {
        let isRoot = offset < packet.count && packet[offset] == 0
        guard isRoot || pointer(at: offset).map({ isSuffixOfName($0) }) ?? false,
            let (type, record) = readFields(at: offset + (isRoot ? 1 : 2)), type == .soa,
            let mailbox = readName(at: record.data.lowerBound, limit: record.end),
            readName(at: mailbox, limit: record.end) == record.end - Self.soaNumbersLength
        else { return false }
        accept(record)
        return true
    }

    private mutating func accept(_ record: ForwardedAnswer.RecordLayout) {
        records.append(record)
        offset = record.end
    }

    /// Reads the fields after an owner name. Returns nil unless the record is complete and its class is IN.
    private func readFields(at start: Int) -> (RRType, ForwardedAnswer.RecordLayout)? {
        guard let end = recordEnd(fieldsAt: start), end <= Self.maxLength,
            packet.uint16(at: start + 2) == RRClass.in.rawValue
        else { return nil }
        return (RRType(rawValue: packet.uint16(at: start)), ForwardedAnswer.RecordLayout(ttl: start + 4, end: end))
    }

    private func recordEnd(fieldsAt start: Int) -> Int? {
        guard start + Self.fixedLength <= packet.count else { return nil }
        let end = start + Self.fixedLength + Int(packet.uint16(at: start + Self.fixedLength - 2))
        return end <= packet.count ? end : nil
    }

    /// Skips a record that is not used. Returns false if it is incomplete, or if it is an OPT with an extended RCODE.
    private mutating func skipRecord() -> Bool {
        var start = offset
        while start < packet.count, 1...63 ~= packet[start] { start += 1 + Int(packet[start]) }
        guard start < packet.count, packet[start] == 0 || pointer(at: start) != nil else { return false }
        start += packet[start] == 0 ? 1 : 2
        guard let end = recordEnd(fieldsAt: start) else { return false }
        offset = end
        // The first byte of an OPT record's TTL holds the upper bits of the RCODE.
        return packet.uint16(at: start) != RRType.opt.rawValue || packet[start + 4] == 0
    }

    // MARK: Names

    /// Returns the target of the compression pointer at `position`, or nil if there is none.
    private func pointer(at position: Int) -> Int? {
        guard position + 2 <= packet.count, packet[position] >= 0xc0 else { return nil }
        return Int(packet.uint16(at: position) & 0x3fff)
    }

    /// Validates the name at `start`, marks its labels and returns its end. `limit` is at most `maxLength`.
    private mutating func readName(at start: Int, limit: Int) -> Int? {
        var position = start
        while position < limit, 1...63 ~= packet[position] {
            labels[position / 64] |= 1 << UInt64(position % 64)
            position += 1 + Int(packet[position])
        }
        guard position < limit else { return nil }
        let isCompressed = packet[position] != 0
        if isCompressed {
            guard position + 2 <= limit, let target = pointer(at: position), target < start,
                labels[target / 64] >> UInt64(target % 64) & 1 == 1
            else { return nil }
        }
        var length = 1
        forEachLabel(from: start) { length += 1 + Int(packet[$0]) }
        return length <= 255 ? position + (isCompressed ? 2 : 1) : nil
    }

    private func isSuffixOfName(_ target: Int) -> Bool {
        var isFound = false
        forEachLabel(from: name) { if $0 == target { isFound = true } }
        return isFound
    }

    /// Calls `body` with the offset of each label of a name whose pointers have been validated.
    private func forEachLabel(from start: Int, _ body: (Int) -> Void) {
        var position = start
        while packet[position] != 0 {
            if let target = pointer(at: position) {
                position = target
            } else {
                body(position)
                position += 1 + Int(packet[position])
            }
        }
    }
}
