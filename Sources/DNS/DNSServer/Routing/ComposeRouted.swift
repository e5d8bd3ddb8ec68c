import DNSWire
import RegistryStore

/// Composes responses whose records are selected for each query by weights or max-answers.
///
/// The body holds every candidate, and each can be copied on its own: an answer points only to the question and to the
/// aliases before it, and an additional record only to the question and to the target of its SRV record.
extension Resolver {
    /// Returns the records that a policy selects from, or nil if it leaves them as they are.
    func routedRecords(_ sections: Sections, policy: RoutingPolicy, _ lookup: inout Lookup) -> RoutedRecords? {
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
        return RoutedRecords(
            aliases: answers.filter { $0.type != lookup.type }, candidates: candidates,
            additionals: Dictionary(grouping: deduplicated(sections.additionals, lookup)) { TreeName.folded($0.owner) })
    }

    /// Returns nil if the policy leaves the records as they are.
    func composeRouted(_ sections: Sections, policy: RoutingPolicy, _ lookup: inout Lookup) -> ComposedAnswer? {
        guard let routed = routedRecords(sections, policy: policy, &lookup) else { return nil }
        let (aliases, limit) = (routed.aliases, policy.maxAnswers ?? .max)
        var candidates = routed.candidates
        var body: RoutedBody
        while true {
            let ordered = policy.weighted ? candidates.sorted { $0.weight > $1.weight } : candidates
            body = RoutedBody(
                question: lookup.question, aliases: aliases, candidates: ordered, additionals: routed.records(ofTarget:)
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
        answer.routing = RoutingPlan(
            weights: body.weights, isWeighted: policy.weighted, limit: limit, additionals: body.additionals)
        finish(&answer, body.writer, sections, &lookup)
        return answer
    }
}

/// The records of a response that a policy applies to.
struct RoutedRecords {
    /// The most additional records of one SRV target. A target with more gets none.
    private static let maxTargetRecords = 64

    /// The records that lead to the candidates, which every response has.
    let aliases: [PlainRecord]
    let candidates: [PlainRecord]
    /// The additional records, by their lowercased owner names.
    let additionals: [[UInt8]: [PlainRecord]]

    /// Returns the additional records for an SRV target: its aliases, if any, and then its addresses.
    func records(ofTarget target: [UInt8]) -> [PlainRecord] {
        var records: [PlainRecord] = []
        var names = [TreeName.folded(target)]
        var next = 0
        while next < names.count {
            let found = additionals[names[next]] ?? []
            guard records.count + found.count <= Self.maxTargetRecords else { return [] }
            records += found
            names += found.compactMap { $0.target.map(TreeName.folded) }.filter { !names.contains($0) }
            next += 1
        }
        return records
    }
}

/// The encoded records of a routed response.
private struct RoutedBody {
    private(set) var writer: BodyWriter
    /// The weight of each candidate.
    let weights: [Double]
    /// The indices of each candidate's additional records. Candidates with the same target share them.
    private(set) var additionals: [Range<Int>] = []

    init(
        question: [UInt8], aliases: [PlainRecord], candidates: [PlainRecord],
        additionals recordsOfTarget: ([UInt8]) -> [PlainRecord]
    ) {
        writer = BodyWriter(question: question, expecting: aliases.count + candidates.count)
        weights = candidates.map { Double($0.weight) }
        var positions: [[UInt8]: Int] = [:]
        for alias in aliases {
            writer.append(alias, at: positions[alias.owner])
            if let target = writer.lastTarget { positions[target.name] = target.offset }
        }
        for candidate in candidates { writer.append(candidate, at: positions[candidate.owner]) }
        var ranges: [[UInt8]: Range<Int>] = [:]
        for candidate in candidates {
            guard let target = candidate.target.map(TreeName.folded) else {
                additionals.append(0..<0)
                continue
            }
            if ranges[target] == nil {
                let start = writer.records.count
                for record in recordsOfTarget(target) {
                    let isAtTarget = TreeName.folded(record.owner) == target
                    writer.append(record, at: isAtTarget ? RoutingPlan.targetPlaceholder : nil)
                }
                ranges[target] = start..<writer.records.count
            }
            additionals.append(ranges[target] ?? 0..<0)
        }
    }
}
