import DNSServer
import DNSWire
import RegistryStore

/// Composes the responses that have signatures. This is the only step that signs, so it covers every source of records.
struct SignedComposer {
    let resolver: Resolver
    let signing: Signing

    /// A response with more additional RRsets gets none, because each needs a signature and few fit in a datagram.
    private static let maxAdditionalSets = 32
    /// The uncompressed size in bytes at which an RRset is sampled. It leaves room for signatures and aliases, and
    /// Unbound cannot validate a set whose canonical form exceeds 64 KiB.
    private static let maxSetBytes = 58_000
    /// How long a response is cached for each of its alternatives, unless they reproduce the policy exactly.
    private static let millisecondsPerDraw: Int64 = 75

    /// Signs and encodes the sections. Returns nil if they have nothing to sign and no signatures.
    func composeSigned(_ sections: Sections, _ lookup: inout Lookup) -> ComposedAnswer? {
        guard hasSignedData(sections, lookup) else { return nil }
        var answer: ComposedAnswer?
        if let policy = sections.policy, let chosen = resolver.policyCandidates(sections, policy: policy, &lookup) {
            answer = composeAlternatives(sections, of: chosen, policy: policy, &lookup)
        } else {
            let response = signedResponse(sections, &lookup)
            let rotates = resolver.configuration.roundRobin
            answer = response.encoded(for: lookup, rotatesAnswers: rotates && sections.rotates, rotatesOthers: rotates)
        }
        guard var answer else {
            lookup.missingSignature = lookup.missingSignature ?? .signingFailed
            return ComposedAnswer(type: lookup.type)
        }
        // A signed sample is a complete RRset. It has no TC flag, which validators reject over TCP.
        answer.validUntil = lookup.validUntil
        return answer
    }

    /// Whether the response involves a signed zone, or has signatures from another server.
    private func hasSignedData(_ sections: Sections, _ lookup: Lookup) -> Bool {
        if resolver.zone(of: lookup.queryName).map(resolver.zones.isSigned) == true { return true }
        var previous: [UInt8] = []
        return (sections.answers + sections.authorities + sections.additionals).contains { record in
            defer { previous = record.owner }
            guard record.type != .rrsig, record.type != .ds else { return true }
            return record.owner != previous
                && resolver.zone(of: TreeName.folded(record.owner)).map(resolver.zones.isSigned) == true
        }
    }

    private func signedResponse(_ sections: Sections, _ lookup: inout Lookup) -> SignedResponse {
        var sections = sections
        if resolver.zones.hasPresignedZones { addPresignedRecords(to: &sections, &lookup) }
        var response = SignedResponse(
            answers: answerSets(sections, &lookup), authorities: ResponseRRset.group(sections.authorities))
        addProof(of: sections.end, to: &response, &lookup)
        for index in response.answers.indices { sign(&response.answers[index], &lookup) }
        for index in response.authorities.indices { sign(&response.authorities[index], &lookup) }
        if lookup.type == .rrsig {
            for index in response.answers.indices where response.answers[index].isSignedOnline {
                response.answers[index].records = []
            }
        }
        if lookup.type == .any { shortenForAny(&response.answers, queryName: lookup.queryName) }

        var additionals = ResponseRRset.group(resolver.deduplicated(sections.additionals, lookup))
        additionals.removeAll { set in response.answers.contains { $0.type == set.type && $0.owner == set.owner } }
        // Glue is not signed, and a referral needs all of it.
        guard additionals.count <= Self.maxAdditionalSets || sections.answers.isEmpty else { return response }
        // Their owners are the targets of stored records, whatever the query name is.
        for index in additionals.indices { sign(&additionals[index], origin: .stored, &lookup) }
        response.additionals = additionals.filter(\.isAlias) + additionals.filter { !$0.isAlias }
        return response
    }

    /// Groups the answers, aliases first, and samples a set that is too large for a message.
    private func answerSets(_ sections: Sections, _ lookup: inout Lookup) -> [ResponseRRset] {
        let answers = resolver.deduplicated(sections.answers, lookup)
        var sets = ResponseRRset.group(answers)
        if sections.unifiesTTL, answers.count > 1 {
            let ttl = sets.reduce(resolver.configuration.ttl) { min($0, $1.ttl) }
            for index in sets.indices { sets[index].ttl = ttl }
        }
        for index in sets.indices where sets[index].signatures.isEmpty && sets[index].records.count > 1 {
            var size = sets[index].maxSize()
            while size > Self.maxSetBytes, sets[index].records.count > 1 {
                let count = max(1, sets[index].records.count * Self.maxSetBytes / size)
                sets[index].records = Array(sets[index].records.rotated().prefix(count))
                size = sets[index].maxSize()
                lookup.markSampled()
            }
        }
        return sets.filter(\.isAlias) + sets.filter { !$0.isAlias }
    }

    /// Removes the last RRsets while the signatures make an ANY response too large for UDP (RFC 8482 §4.1).
    private func shortenForAny(_ sets: inout [ResponseRRset], queryName: [UInt8]) {
        let fixed = WireFormat.headerSize + queryName.count + WireFormat.questionFieldsSize + WireFormat.optSize
        let room = UDPSizes.maxAnyResponse - fixed - ServerCookies.optionSize
        while sets.count(where: { !$0.isAlias }) > 1, sets.reduce(0, { $0 + $1.maxSize(queryName: queryName) }) > room {
            sets.removeLast()
        }
    }

    // MARK: Routing policies

    /// Composes a response whose records a policy selects for each query. Every selection needs its own signature, so
    /// a number of them are drawn and signed in advance, and each query gets one of those. A response that is not
    /// cached serves only one query, so it has one selection.
    private func composeAlternatives(
        _ sections: Sections, of chosen: PolicyCandidates, policy: RoutingPolicy, _ lookup: inout Lookup
    ) -> ComposedAnswer? {
        lookup.notes?.noteSelection(among: chosen.candidates, by: policy)
        let candidates = policy.weighted ? chosen.candidates.sorted { $0.weight > $1.weight } : chosen.candidates
        let plan = SelectionPlan(
            weights: candidates.map { Double($0.weight) }, isWeighted: policy.weighted,
            limit: policy.maxAnswers ?? .max,
            additionals: candidates.map { _ in 0..<0 })
        let (selections, isExact) = plan.draw(atMost: lookup.isCacheable ? SignedTable.maxDraws : 1)
        guard lookup.canAfford(steps: Set(selections).count * plan.limit) else {
            return ComposedAnswer(type: lookup.type)
        }
        var alternatives: [ComposedAnswer] = []
        var indices: [[Int]: Int] = [:]
        var draws: [Int] = []
        var room = BodyWriter.maxBytes - SignedTable.size(entries: selections.count)
        // The order is random, so the selections remain fair if they do not all fit.
        for selection in selections.shuffled() where lookup.missingSignature == nil {
            if indices[selection] == nil {
                var selected = sections
                selected.answers = chosen.aliases + selection.map { candidates[$0] }
                selected.additionals = selection.compactMap { candidates[$0].target }.flatMap(chosen.records(ofTarget:))
                let response = signedResponse(selected, &lookup)
                guard
                    let answer = response.encoded(
                        for: lookup, rotatesAnswers: false, rotatesOthers: resolver.configuration.roundRobin)
                else { return nil }
                room -= AnswerBlock.maxSize(of: answer)
                guard room >= 0 else {
                    if !alternatives.isEmpty { break }
                    lookup.markSampled()
                    return answer
                }
                indices[selection] = alternatives.count
                alternatives.append(answer)
            }
            if let index = indices[selection] { draws.append(index) }
        }
        // Every such query may need a new signature, so these queries must not delay the ones that are cached.
        if !lookup.isCacheable, case .notCached? = lookup.missingSignature {
            lookup.missingSignature = .notCached(.low)
        }
        if !isExact || draws.count < selections.count {
            lookup.validUntil = min(
                lookup.validUntil, lookup.inputs.now + Self.millisecondsPerDraw * Int64(draws.count))
        }
        var answer = ComposedAnswer(type: lookup.type)
        if !draws.isEmpty { answer.signed = .alternatives(alternatives, draws: draws) }
        return answer
    }
}
