import DNSServer
import DNSWire
import RegistryStore

/// Records what a routing policy did to a response.
extension AnswerNotes {
    /// The inputs from which weights and max-answers select the records of each response.
    struct Selection: Sendable {
        let policy: RoutingPolicy
        let recordCount: Int
        let totalWeight: Double
    }

    func note(_ policy: RoutingPolicy, of service: ServiceKey) {
        var effects: [String] = []
        if policy.failover { effects.append("returns only the best priority (failover)") }
        if policy.weighted { effects.append("orders addresses by weight (weighted)") }
        if let limit = policy.maxAnswers { effects.append("limits each response to \(limit) (max-answers)") }
        note(.policy, "The routing policy of \(service.name) \(effects.joined(separator: " and ")).")
    }

    func noteSeveralServices(including service: ServiceKey) {
        note(
            .policy,
            "Failover, weights and max-answers of \(service.name) do not apply, because the name is not limited to "
                + "that service.")
    }

    /// Records why the members outside the best tier are omitted.
    func rank(_ members: [NameMember], in tiers: [InstanceSelection.Tier]) {
        for (tier, ranked) in Dictionary(grouping: zip(members, tiers), by: \.1) {
            guard case .standby(let priority, let active) = tier else { continue }
            omit(ranked.map(\.0), but: []) { _ in
                "its priority \(priority) is a fallback for priority \(active), "
                    + "which has instances that resolve (failover)"
            }
        }
    }

    /// Records that failover searched a set that is too large to list.
    func noteScan(of node: NameNode, total: Int, priority: Int) {
        note(.part, "\(text(node.name)) has \(total) instances; only those with priority \(priority) are listed.")
    }

    func noteSelection(among records: [PlainRecord], by policy: RoutingPolicy) {
        let totalWeight = records.reduce(0) { $0 + Double($1.weight) }
        setSelection(Selection(policy: policy, recordCount: records.count, totalWeight: totalWeight))
    }
}

extension AnswerNotes.Selection {
    /// Returns why max-answers omitted a candidate from the response with these answers, or nil if it did not.
    func omission(of candidate: AnswerNotes.Candidate, from answers: Set<PlainRecord.Data>) -> String? {
        guard let limit = policy.maxAnswers, limit < recordCount, !candidate.records.isEmpty,
            !candidate.records.contains(where: { answers.contains($0.data) })
        else { return nil }
        return "this response has \(limit) of \(recordCount) records (max-answers), and other responses include it"
            + (weightDescription(of: candidate).map { "; \($0)" } ?? "")
    }

    /// Describes how often a candidate comes first. Nil without the `weighted` option.
    func weightDescription(of candidate: AnswerNotes.Candidate) -> String? {
        guard policy.weighted, totalWeight > 0, !candidate.records.isEmpty else { return nil }
        let weight = candidate.records.reduce(0) { $0 + Double($1.weight) }
        let percent = 100 * weight / totalWeight
        let share = percent < 1 ? "less than 1" : "\(Int(percent.rounded()))"
        return "its weight of \(Int(weight.rounded())) out of \(Int(totalWeight.rounded())) puts it first in "
            + "\(share) % of the responses"
    }
}

extension PlainRecord.Data {
    /// The data of a record in a parsed response, in the form that the resolver uses.
    init(_ record: ResourceRecord) { self = PlainRecord.data(record.type, record.rdata) }
}
