import DNSWire
package import RegistryStore

/// Encodes records as the body of a response.
extension Resolver {
    /// Composes the response, unless some questions must be forwarded first.
    func finish(_ found: Sections, location: NameLocation?, _ lookup: inout Lookup) -> ComposedResult {
        if !lookup.missing.isEmpty {
            let isOptional: Bool = lookup.hasFoundAddress || found.answers.contains { $0.type == lookup.type }
            return .external(MissingAnswers(lookup.missing, isOptional: isOptional))
        }
        let found = failingUnresolvedAlias(found, &lookup)
        let location = lookup.inputs.externals.isEmpty && lookup.isCacheable ? location : nil
        lookup.isCacheable = location != nil
        guard found.addresses.isEmpty else {
            return .answer(compose(addresses: found.addresses, policy: found.policy, lookup), location: location)
        }
        if found.answers.isEmpty, !found.end.isInconclusive {
            var answer = ComposedAnswer.noData(lookup.type)
            answer.validUntil = lookup.validUntil
            return .answer(answer, location: location)
        }
        var sections = found
        var rcode = RCODE.noError
        switch found.end {
        case .denied(let code, let zone):
            rcode = code
            if let authority = zone.flatMap({ zones.zones[$0]?.authority }) {
                sections.authorities.append(
                    soaRecord(of: authority, owner: authority.apex, ttl: lookup.negativeTTL(in: authority), &lookup))
            }
        case .delegated(let cut):
            addReferral(to: cut, &sections, &lookup)
            sections.isAuthoritative = found.isAuthoritative && !found.answers.isEmpty
        case .unanswered where found.answers.isEmpty:
            rcode = .servFail
            sections.isAuthoritative = false
        case .records, .notQueried, .unanswered, .loopOrTooLong: break
        }
        var answer = compose(sections, &lookup)
        answer.rcode = rcode
        answer.authoritative = sections.isAuthoritative
        return .answer(answer, location: location)
    }

    /// Adds a delegation's NS records and the zone's glue for them.
    private func addReferral(to cut: ZoneNode, _ sections: inout Sections, _ lookup: inout Lookup) {
        guard let servers = cut[.ns] else { return }
        let zone = cut.zone
        for server in data(servers, of: zone, &lookup) {
            sections.authorities.append(.init(owner: cut.node.name, type: .ns, ttl: servers.ttl, data: .name(server)))
            guard let glue = zone.find(TreeName.folded(server), table) else { continue }
            for type in [RRType.a, .aaaa] {
                guard let addresses = glue[type] else { continue }
                sections.additionals += data(addresses, of: zone, &lookup).map {
                    .init(owner: server, type: type, ttl: addresses.ttl, data: .bytes($0))
                }
            }
        }
    }

    /// Encodes the three sections. Compression pointers can only reach offsets below 0x4000.
    package func compose(_ sections: Sections, _ lookup: inout Lookup) -> ComposedAnswer {
        if lookup.inputs.variant == .dnssec, let signed = zones.signing?.compose(sections, &lookup, using: self) {
            return signed
        }
        if let policy = sections.policy, let chosen = composeSelection(sections, policy: policy, &lookup) {
            return chosen
        }
        var answer = ComposedAnswer(type: lookup.type)
        var writer = BodyWriter(queryName: lookup.queryName)
        let answers = deduplicated(sections.answers, lookup)
        // The offset of each target written so far, for compressing the owner names of later records.
        var positions: [[UInt8]: Int] = [:]
        answer.rotating = writeAnswers(answers, to: &writer, &positions, &lookup)
        if !sections.rotates { answer.rotating = 0..<0 }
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
    private func finish(
        _ answer: inout ComposedAnswer, _ writer: BodyWriter, _ sections: Sections, _ lookup: inout Lookup
    ) {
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
    package func deduplicated(_ records: [PlainRecord], _ lookup: Lookup) -> [PlainRecord] {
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

    // MARK: Round robin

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

    // MARK: Weights and max-answers

    /// Returns the records that a policy selects from, or nil if it leaves them as they are.
    package func policyCandidates(_ sections: Sections, policy: RoutingPolicy, _ lookup: inout Lookup)
        -> PolicyCandidates?
    {
        guard [.a, .aaaa, .srv].contains(lookup.type), sections.authorities.isEmpty else { return nil }
        let answers = deduplicated(sections.answers, lookup)
        let candidates = answers.filter { $0.type == lookup.type }
        let limit = policy.maxAnswers ?? .max
        // A sample that fills the limit is a complete response.
        if candidates.count >= limit { lookup.isPartial = false }
        // Clients order SRV records themselves.
        guard candidates.count > 1, limit < candidates.count || policy.weighted && lookup.type != .srv else {
            return nil
        }
        // Another server's signature covers the whole set.
        guard !answers.contains(where: { $0.type == .rrsig && $0.owner == candidates[0].owner }) else { return nil }
        return PolicyCandidates(
            aliases: answers.filter { $0.type != lookup.type }, candidates: candidates,
            additionals: Dictionary(grouping: deduplicated(sections.additionals, lookup)) { TreeName.folded($0.owner) })
    }

    /// Returns nil if the policy leaves the records as they are.
    func composeSelection(_ sections: Sections, policy: RoutingPolicy, _ lookup: inout Lookup) -> ComposedAnswer? {
        guard let chosen = policyCandidates(sections, policy: policy, &lookup) else { return nil }
        let (aliases, limit) = (chosen.aliases, policy.maxAnswers ?? .max)
        var candidates = chosen.candidates
        var body: CandidateBody
        while true {
            let ordered = policy.weighted ? candidates.sorted { $0.weight > $1.weight } : candidates
            body = CandidateBody(
                queryName: lookup.queryName, aliases: aliases, candidates: ordered,
                additionals: chosen.records(ofTarget:)
            )
            let size = body.writer.body.count
            guard size > BodyWriter.maxBytes else { break }
            let fitting = max(1, candidates.count * BodyWriter.maxBytes / size)
            candidates = Array(candidates.rotated().prefix(fitting))
            lookup.markSampled()
            if fitting >= limit { lookup.isPartial = false }
        }
        lookup.notes?.noteSelection(among: candidates, by: policy)
        var answer = ComposedAnswer(type: lookup.type)
        answer.answerCount = aliases.count + candidates.count
        answer.additionalCount = body.writer.records.count - answer.answerCount
        answer.rotating = aliases.count..<answer.answerCount
        answer.selection = SelectionPlan(
            weights: body.weights, isWeighted: policy.weighted, limit: limit, additionals: body.additionals)
        finish(&answer, body.writer, sections, &lookup)
        return answer
    }
}

extension PlainRecord {
    /// Merges a duplicate record, taking the shorter TTL, the longer lease and the sum of the weights.
    fileprivate mutating func merge(_ other: PlainRecord, _ lookup: Lookup) {
        ttl = min(ttl, other.ttl)
        weight += other.weight
        deadlineSlot = lookup.longerLease(deadlineSlot, other.deadlineSlot)
    }
}

extension BodyWriter {
    /// The maximum body size that still fits in a DNS message with the longest question and an OPT record.
    package static let maxBytes = 65_000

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
    package func rotated() -> [PlainRecord] {
        let start = Int.random(in: 0..<Swift.max(1, count))
        return Array(self[start...] + self[..<start])
    }

    /// Whether a list of at most 16 records contains `record`. Longer answers hold only records of the queried type, so
    /// they are not searched.
    fileprivate func contains(ifShort record: PlainRecord) -> Bool { count <= 16 && contains(record) }
}
