/// Reads any DNS message section by section, for upstream responses, client lookups and tests.
///
/// Read the questions first, then the records. Reads never go past the end of the message. Malformed input throws,
/// after which the reader must not be used. The hot path uses `QueryParser` instead.
public struct MessageReader: Sendable {
    /// A record and its position in the message.
    public struct LocatedRecord: Sendable {
        /// The section that contains the record.
        public var section: MessageSection
        /// The record, with names decompressed. The TTL is clamped to 2^31 - 1, except in OPT.
        public var record: ResourceRecord
        /// Where the four octets of the TTL begin.
        public var ttlOffset: Int
        /// The range of the RDATA in the message, where it may be compressed.
        public var rdataRange: Range<Int>
    }

    /// The message.
    public let octets: [UInt8]
    /// The id that ties a response to its query.
    public let id: UInt16
    /// The header's flags, opcode and lower response code bits included.
    public let flags: MessageFlags
    /// QDCOUNT as sent.
    public let questionCount: Int
    private let recordCounts: [Int]
    /// The offset of the next question or record. The first follows the 12-octet header.
    private var at = 12
    private var questionsRead = 0
    private var section = MessageSection.answer
    private var recordsRead = 0

    /// Reads the header. Throws if the message is shorter than a header or longer than 65,535 octets.
    public init(_ octets: [UInt8]) throws(WireError) {
        guard octets.count >= 12 else { throw .truncated(offset: octets.count) }
        guard octets.count <= 0xffff else { throw .messageTooLong(offset: 0xffff) }
        let span = octets.span.octets
        id = span.uint16(at: 0)
        flags = MessageFlags(rawValue: span.uint16(at: 2))
        questionCount = Int(span.uint16(at: 4))
        recordCounts = [Int(span.uint16(at: 6)), Int(span.uint16(at: 8)), Int(span.uint16(at: 10))]
        self.octets = octets
    }

    /// The number of records the header announces for a section.
    public func count(of section: MessageSection) -> Int { recordCounts[section.rawValue] }

    /// The next question, or nil after the last.
    public mutating func nextQuestion() throws(WireError) -> Question? {
        guard questionsRead < questionCount else { return nil }
        let octets = self.octets
        let span = octets.span.octets
        var name: [UInt8] = []
        guard let nameEnd = CompressedName.read(in: span, at: at, limit: octets.count, into: &name) else {
            throw .badName(offset: at)
        }
        guard nameEnd + 4 <= octets.count else { throw .truncated(offset: octets.count) }
        at = nameEnd + 4
        questionsRead += 1
        return Question(
            name: DomainName(trusted: name), type: RRType(rawValue: span.uint16(at: nameEnd)),
            rrClass: RRClass(rawValue: span.uint16(at: nameEnd + 2)))
    }

    /// Returns the next record of any section, or nil after the last. Throws if octets follow the last record.
    public mutating func nextRecord() throws(WireError) -> LocatedRecord? {
        guard try advanceToRecord() else { return nil }
        let octets = self.octets
        let span = octets.span.octets
        var owner: [UInt8] = []
        guard CompressedName.read(in: span, at: at, limit: octets.count, into: &owner) != nil else {
            throw .badName(offset: at)
        }
        guard let header = RecordHeader(span, at: at, length: octets.count) else { throw .truncated(offset: at) }
        // In an update, these classes stand for a whole RRset, and have no RDATA (RFC 2136 §2.4, §2.5).
        let isRRset =
            header.rdataLength == 0 && flags.opcode == .update && (header.rrClass == .any || header.rrClass == .none)
        guard
            let rdata = isRRset
                ? [] : RDATAForm.selfContained(type: header.type, in: span, at: header.rdataOffset, end: header.end)
        else { throw .badRDATA(type: header.type, offset: header.rdataOffset) }
        at = header.end
        recordsRead += 1
        // A TTL with the top bit set is treated as the maximum, not as zero (RFC 8767 §4).
        let ttl = header.type == .opt ? header.ttl : min(header.ttl, 0x7fff_ffff)
        return LocatedRecord(
            section: section,
            record: ResourceRecord(
                owner: DomainName(trusted: owner), type: header.type, rrClass: header.rrClass, ttl: ttl, rdata: rdata),
            ttlOffset: header.typeOffset + 4, rdataRange: header.rdataOffset..<header.end)
    }

    /// Skips the next record without reading its RDATA. Returns its type and offset, or nil after the last record.
    package mutating func skipRecord() throws(WireError) -> (type: RRType, offset: Int)? {
        guard try advanceToRecord() else { return nil }
        let octets = self.octets
        guard let header = RecordHeader(octets.span.octets, at: at, length: octets.count) else {
            throw .truncated(offset: at)
        }
        at = header.end
        recordsRead += 1
        return (header.type, header.nameOffset)
    }

    /// Skips the remaining questions and the sections that have been read. Returns false if no record is left.
    private mutating func advanceToRecord() throws(WireError) -> Bool {
        while questionsRead < questionCount { _ = try nextQuestion() }
        while recordsRead == count(of: section) {
            guard let next = MessageSection(rawValue: section.rawValue + 1) else {
                guard at == octets.count else { throw .trailingOctets(offset: at) }
                return false
            }
            section = next
            recordsRead = 0
        }
        return true
    }
}
