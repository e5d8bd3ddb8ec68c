import DNSWire

/// A DNS message. The query parser and the message reader must agree on it, and it must survive being written again.
struct DNSMessagePart: FuzzPart {
    func seeds() throws -> [[UInt8]] {
        let malformed = try SeedFiles.literals(in: "DNSWireTests/MalformedQueryTests.swift").compactMap(SeedFiles.hex)
        return try Self.vectors() + malformed + SignaturePart.signedMessages() + UpdateMessagePart().seeds().prefix(8)
    }

    /// The queries and responses that were recorded from Knot.
    static func vectors() throws -> [[UInt8]] {
        struct Vector: Decodable {
            let query: String
            let answer: String
        }
        return try SeedFiles.json("Vectors/knot.json", as: [Vector].self)
            .flatMap { [$0.query.utf8, $0.answer.utf8].compactMap(SeedFiles.hex) }
    }

    func run(_ input: [UInt8]) throws {
        let query = QueryParser.parse(input.span.octets, length: input.count)
        let padded = input + [UInt8](repeating: 0xa5, count: 16)
        try checkEqual(
            Self.fields(of: QueryParser.parse(padded.span.octets, length: input.count)), Self.fields(of: query),
            "the bytes after a query changed its meaning")
        if query.disposition != .drop { try checkErrorResponse(to: query, input) }
        if let offset = OPTRecord.trailingOffset(
            in: input.span.octets, recordsOffset: query.questionEnd, length: input.count)
        {
            try check(offset >= query.questionEnd && offset + OPTRecord.fixedLength <= input.count, "OPT at \(offset)")
        }

        let message: Message
        do {
            message = try Message(reading: input)
        } catch {
            // The query parser only checks the layout of additional records other than OPT.
            let hasOtherRecords = input.count >= 12 && input.span.octets.uint16(at: 10) > (query.hasEDNS ? 1 : 0)
            return try check(!query.disposition.isAnswered || hasOtherRecords, "answered a query with \(error)")
        }
        try compare(query, with: message, input)
        try checkSkipping(input)
        try checkRewriting(message)
        let records = message.answers + message.authorities + message.additionals
        for record in records.prefix(4) where !record.rdata.isEmpty {
            try RecordDataPart.checkRoundTrips(type: record.type, rdata: record.rdata)
        }
    }

    private static func fields(of query: ParsedQuery) -> [Int] {
        let bits = [
            query.hasEDNS, query.dnssecOK, query.wantsNSID, query.wantsKeepalive, query.isPadded, query.isCookieOnly,
            query.stubLoop, query.wantsResponseOptions,
        ]
        return bits.map { $0 ? 1 : 0 } + [
            Int(query.disposition.rawValue), query.questionEnd, query.udpPayloadSize, query.cookieOffset,
            query.cookieLength, Int(query.ednsVersion),
        ]
    }

    private func compare(_ query: ParsedQuery, with message: Message, _ input: [UInt8]) throws {
        try check(!message.flags.opcode.description.isEmpty && !message.rcode.description.isEmpty, "unnamed code")
        try checkEqual(query.disposition == .drop, message.flags.contains(.response), "only responses are dropped")
        guard query.disposition.isAnswered else { return }
        try check(query.id == message.id && query.flags == message.flags, "the headers differ")
        let name = try DomainName(wire: Array(input.dropFirst(QueryParser.nameOffset).prefix(query.nameLength)))
        try checkEqual(message.questions, [Question(name: name, type: query.qtype, rrClass: query.qclass)], "question")
        try checkEqual(query.labelCount, name.labelCount, "label count")
        try checkEqual(query.hasEDNS, message.edns != nil, "EDNS")
        guard let edns = message.edns else { return }
        try check(query.dnssecOK == edns.dnssecOK && query.udpPayloadSize == edns.payloadSize, "the OPT records differ")
        try checkEqual(
            [query.wantsNSID, query.wantsKeepalive, query.isPadded],
            [EDNSOptionCode.nsid, .tcpKeepalive, .padding].map(edns.options.map(\.code).contains), "options")
        try checkEqual(
            Array(input.dropFirst(query.cookieOffset).prefix(query.cookieLength)),
            edns.options.first { $0.code == .cookie }?.data ?? [], "cookie")
    }

    private func checkErrorResponse(to query: ParsedQuery, _ input: [UInt8]) throws {
        var buffer = [UInt8](repeating: 0, count: ErrorResponse.maxLength)
        var span = buffer.mutableSpan
        var out = span.octets
        let length = ErrorResponse.write(
            query, message: input.span.octets, rcode: query.disposition.rcode,
            extendedError: query.id & 1 == 0 ? nil : .prohibited, recursionAvailable: query.id & 2 != 0, into: &out)
        let response = try Message(reading: Array(buffer.prefix(length)))
        try check(response.id == query.id && response.flags.contains(.response), "the error response has a bad header")
        try checkEqual(response.rcode, query.disposition.rcode, "response code")
        try checkEqual(response.questions.count, query.hasQuestion ? 1 : 0, "questions in the error response")
    }

    private func checkSkipping(_ input: [UInt8]) throws {
        var (reader, skipper) = (try MessageReader(input), try MessageReader(input))
        while let found = try reader.nextRecord() {
            try checkEqual(try skipper.skipRecord()?.type, found.record.type, "skipped record")
        }
        try check(try skipper.skipRecord() == nil, "skipped more records than were read")
    }

    /// Writes the message within a limit that its ID selects. The records that fit must be read back unchanged.
    private func checkRewriting(_ message: Message) throws {
        var writer = ResponseWriter(
            limit: Int(message.id), id: message.id, flags: message.flags.subtracting(.truncated),
            opcode: message.flags.opcode, rcode: message.rcode, question: message.questions.first, edns: message.edns)
        var written: [[ResourceRecord]] = []
        var isTruncated = false
        for (section, records) in zip(
            MessageSection.allCases, [message.answers, message.authorities, message.additionals])
        {
            written.append(records.filter { writer.append(section, $0) })
            if section != .additional, writer.count(of: section) < records.count { isTruncated = true }
        }
        var emptied = writer
        emptied.truncate()
        let empty = try Message(reading: emptied.finish())
        try check(empty.flags.contains(.truncated) && empty.answers.isEmpty, "truncation left records")

        let limit = writer.limit
        let bytes = writer.finish()
        try check(bytes.count <= limit, "\(bytes.count) bytes exceed the limit of \(limit)")
        let again = try Message(reading: bytes)
        try checkEqual(again.flags.contains(.truncated), isTruncated, "TC")
        try checkEqual(again.rcode, message.rcode, "response code")
        try checkEqual(again.questions, Array(message.questions.prefix(1)), "question")
        try check((message.edns?.options ?? []).starts(with: again.edns?.options ?? []), "the EDNS options changed")
        try checkEqual(
            [again.answers, again.authorities, again.additionals].map(Self.canonical), written.map(Self.canonical),
            "records")
    }

    /// Compression may change the case of names (RFC 4343 §4.1).
    private static func canonical(_ records: [ResourceRecord]) -> [ResourceRecord] {
        records.map {
            ResourceRecord(
                owner: DomainName($0.owner.folded), type: $0.type, rrClass: $0.rrClass, ttl: $0.ttl,
                rdata: RDATA.canonical(type: $0.type, $0.rdata))
        }
    }
}
