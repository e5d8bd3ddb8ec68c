import DNSWire
import RegistryStore

/// Composes responses whose records are selected for each query by weights or max-answers.
///
/// The body holds every candidate, and each can be copied on its own: an answer points only to the question and to the
/// aliases before it, and an additional record only to the question and to the target of its SRV record.
extension Resolver {
    /// The most additional records of one SRV target. A target with more gets none.
    private static let maxTargetRecords = 64

    /// Returns nil if the policy leaves the records as they are.
    func composeRouted(_ sections: Sections, policy: RoutingPolicy, _ lookup: inout Lookup) -> ComposedAnswer? {
        guard [.a, .aaaa, .srv].contains(lookup.type), sections.authorities.isEmpty else { return nil }
        let answers = deduplicated(sections.answers, lookup)
        let aliases = answers.filter(\.isAlias)
        var candidates = answers.filter { !$0.isAlias }
        let limit = policy.maxAnswers ?? .max
        // A sample that fills the limit is a complete response.
        if candidates.count >= limit { lookup.isPartial = false }
        // Clients order SRV records themselves.
        guard candidates.count > 1, limit < candidates.count || policy.weighted && lookup.type != .srv else {
            return nil
        }
        let additionals = Dictionary(grouping: deduplicated(sections.additionals, lookup)) { TreeName.folded($0.owner) }
        var body: RoutedBody
        while true {
            let ordered = policy.weighted ? candidates.sorted { $0.weight > $1.weight } : candidates
            body = RoutedBody(question: lookup.question, aliases: aliases, candidates: ordered) {
                Self.records(ofTarget: $0, in: additionals)
            }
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

    /// Returns the additional records for an SRV target: its aliases, if any, and then its addresses.
    private static func records(ofTarget target: [UInt8], in additionals: [[UInt8]: [PlainRecord]]) -> [PlainRecord] {
        var records: [PlainRecord] = []
        var names = [TreeName.folded(target)]
        var next = 0
        while next < names.count {
            let found = additionals[names[next]] ?? []
            guard records.count + found.count <= maxTargetRecords else { return [] }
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
