import DNSWire
import RegistryStore

/// Encodes records as the body of a response.
extension Resolver {
    /// Encodes the three sections. Compression pointers can only reach offsets below 0x4000.
    func compose(_ sections: Sections, _ lookup: inout Lookup) -> ComposedAnswer {
        if lookup.variant == .dnssec, let signed = composeSigned(sections, &lookup) { return signed }
        if let policy = sections.policy, let routed = composeRouted(sections, policy: policy, &lookup) { return routed }
        var answer = ComposedAnswer(type: lookup.type)
        var writer = BodyWriter(question: lookup.question)
        let answers = deduplicated(sections.answers, lookup)
        // The offset of each target written so far, for compressing the owner names of later records.
        var positions: [[UInt8]: Int] = [:]
        answer.rotating = writeAnswers(answers, to: &writer, &positions, &lookup)
        answer.answerCount = writer.records.count
        if !writer.append(sections.authorities, &positions) { lookup.isPartial = true }
        answer.authorityCount = writer.records.count - answer.answerCount
        let additionals = deduplicated(sections.additionals, lookup).filter { !answers.contains(ifShort: $0) }
        for record in Self.aliasesFirst(additionals) {
            writer.append(record, at: positions[record.owner])
            if writer.body.count > BodyWriter.maxBytes {
                // Drop the whole additional section if it doesn't fit, as SkyDNS does. A partial one would look
                // complete.
                writer.rollBack(records: answer.answerCount + answer.authorityCount)
                break
            }
            if let target = writer.lastTarget, target.offset < 0x4000 { positions[target.name] = target.offset }
        }
        answer.additionalCount = writer.records.count - answer.answerCount - answer.authorityCount
        if answer.additionalCount > 0 { answer.rotatingAdditionals = rotating(additionals, end: writer.records.count) }
        finish(&answer, writer, sections, &lookup)
        return answer
    }

    /// Adds the encoded records, the TTL rule and the validity to a response whose counts are set.
    func finish(_ answer: inout ComposedAnswer, _ writer: BodyWriter, _ sections: Sections, _ lookup: inout Lookup) {
        answer.records = writer.records
        answer.body = writer.body
        if sections.unifiesTTL && answer.answerCount > 1 {
            answer.uniformTTLCap = configuration.ttl
            lookup.notes?.noteUniformTTL()
        }
        answer.validUntil = lookup.validUntil
        answer.isPartial = lookup.isPartial
        answer.limitsAnswerCount = sections.limitsAnswerCount
    }

    /// Merges duplicate records and keeps only the first CNAME of each owner (RFC 2181 section 10.1).
    func deduplicated(_ records: [PlainRecord], _ lookup: Lookup) -> [PlainRecord] {
        guard records.count > 1 else { return records }
        var positions: [PlainRecord: Int] = [:]
        positions.reserveCapacity(records.count)
        var aliases = Set<[UInt8]>()
        var found: [PlainRecord] = []
        found.reserveCapacity(records.count)
        for record in records {
            if let position = positions[record] {
                found[position].merge(record, lookup)
            } else if record.type != .cname || aliases.insert(TreeName.folded(record.owner)).inserted {
                positions[record] = found.count
                found.append(record)
            }
        }
        return found
    }
}

extension PlainRecord {
    /// Merges a duplicate record, taking the shorter TTL, the longer lease and the sum of the weights.
    fileprivate mutating func merge(_ other: PlainRecord, _ lookup: Lookup) {
        ttl = min(ttl, other.ttl)
        weight += other.weight
        guard deadlineSlot != LeaseDeadlines.none, deadlineSlot != other.deadlineSlot else { return }
        func left(_ slot: UInt32) -> Int64 {
            slot == LeaseDeadlines.none ? .max : lookup.deadlines.answerMilliseconds(slot, now: lookup.now)
        }
        if left(other.deadlineSlot) > left(deadlineSlot) { deadlineSlot = other.deadlineSlot }
    }
}

// MARK: Round robin

extension Resolver {
    /// Writes the answer section and returns the range of records that may be rotated. Aliases stay first because
    /// clients process them in order.
    private func writeAnswers(
        _ answers: [PlainRecord], to writer: inout BodyWriter, _ positions: inout [[UInt8]: Int], _ lookup: inout Lookup
    ) -> Range<Int> {
        let aliases = answers.filter(\.isAlias)
        var others = answers.filter { !$0.isAlias }
        guard writer.append(aliases, &positions) else {
            lookup.isPartial = true
            return 0..<0
        }
        let fixed = positions
        // A set too large for any message shows a different subset each time. A sample is recomposed periodically
        // anyway.
        let isSample = lookup.validUntil != .max
        if isSample { others = others.rotated() }
        if !writer.append(others, &positions, rotating: true) {
            lookup.markSampled()
            if !isSample {
                positions = fixed
                writer.rollBack(records: aliases.count)
                others = others.rotated()
                _ = writer.append(others, &positions, rotating: true)
            }
        }
        // Rotation could move a target beyond the range of compression pointers.
        if writer.messageBytes > 0x4000 { positions = fixed }
        return configuration.roundRobin ? aliases.count..<writer.records.count : 0..<0
    }

    /// Returns the range of additional records to rotate. It is empty unless a name has several addresses.
    private func rotating(_ additionals: [PlainRecord], end: Int) -> Range<Int> {
        let addresses = additionals.filter { !$0.isAlias }
        guard configuration.roundRobin, Set(addresses.map(\.owner)).count < addresses.count else { return 0..<0 }
        return (end - addresses.count)..<end
    }

    private static func aliasesFirst(_ records: [PlainRecord]) -> [PlainRecord] {
        records.filter(\.isAlias) + records.filter { !$0.isAlias }
    }
}

extension BodyWriter {
    /// The maximum body size that still fits in a DNS message with the longest question and an OPT record.
    static let maxBytes = 65_000

    /// Appends whole records while they fit, and returns false if any were omitted. If `rotating` is true the records
    /// will be rotated, so they never point to each other.
    fileprivate mutating func append(
        _ more: [PlainRecord], _ positions: inout [[UInt8]: Int], rotating: Bool = false
    ) -> Bool {
        let fixed = positions
        for record in more {
            let before = records.count
            append(record, at: rotating ? fixed[record.owner] : positions[record.owner])
            if body.count > Self.maxBytes {
                rollBack(records: before)
                return false
            }
            if let target = lastTarget, target.offset < 0x4000 { positions[target.name] = target.offset }
        }
        return true
    }
}

extension [PlainRecord] {
    /// Returns the records rotated by a random amount, so that a client polling at a fixed interval does not always get
    /// the same subset.
    func rotated() -> [PlainRecord] {
        let start = Int.random(in: 0..<Swift.max(1, count))
        return Array(self[start...] + self[..<start])
    }

    /// Whether a list of at most 16 records contains `record`. Longer answers hold only records of the queried type, so
    /// they are not searched.
    fileprivate func contains(ifShort record: PlainRecord) -> Bool { count <= 16 && contains(record) }
}
