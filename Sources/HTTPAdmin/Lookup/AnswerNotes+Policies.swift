import DNSServer
import DNSWire
import RegistryStore

/// Records what a routing policy did to a response.
extension AnswerNotes {
    /// The inputs from which weights and max-answers select the records of each response.
    struct Selection: Sendable {
        let policy: RoutingPolicy
        let recordCount: Int
        /// The records whose weight is not 0.
        let weightedCount: Int
        let totalWeight: Double
    }

    func note(_ policy: RoutingPolicy, of service: ServiceKey) {
        var effects: [String] = []
        if policy.failover { effects.append("returns only the best priority (failover)") }
        if policy.prefersLocal { effects.append("returns the nearest instances (prefer-local)") }
        if policy.weighted { effects.append("orders addresses by weight (weighted)") }
        if let limit = policy.maxAnswers { effects.append("limits each response to \(limit) (max-answers)") }
        guard !effects.isEmpty else { return }
        note(.policy, "The routing policy of \(service.name) \(effects.joined(separator: " and ")).")
    }

    func noteSeveralServices(including service: ServiceKey) {
        note(
            .policy,
            "Failover, prefer-local, weights and max-answers of \(service.name) do not apply, because the name is "
                + "not limited to that service.")
    }

    /// Records why each member is selected or omitted.
    func rank(
        _ members: [NameMember], _ candidates: [InstanceSelection.Candidate], by selection: InstanceSelection,
        in area: InstanceSelection.Area
    ) {
        let ranked = zip(members, candidates).map {
            (member: $0, candidate: $1, tier: selection.tier(of: $1, in: area))
        }
        if selection.condition != .healthy, selection.condition != .absent {
            note(.policy, "No instance is healthy, so the policy chooses among the \(selection.condition) ones.")
        } else if candidates.contains(where: { $0.condition != .healthy }) {
            note(.policy, "The policy chooses among the healthy instances. Others are returned only beside those.")
        }
        // The notes have a limit, so the best come first.
        for (member, candidate, tier) in ranked.sorted(by: { $0.tier < $1.tier }) {
            var place: String { candidate.locality.map { "it is in \($0)" } ?? "it has no locality" }
            switch tier {
            case .selected: if selection.policy.prefersLocal { setPlacement(place, of: member) }
            case .otherZone, .otherRegion:
                omit([member], but: []) { _ in
                    "\(place), and \(area) has enough \(selection.condition) instances (prefer-local)"
                }
            case .standby(let priority, let active):
                omit([member], but: []) { _ in
                    active < priority
                        ? "its priority \(priority) is a fallback for priority \(active), "
                            + "which has instances that resolve (failover)"
                        : "its priority \(priority) has no \(selection.condition) instance, "
                            + "and priority \(active) has one (failover)"
                }
            }
        }
    }

    /// Records where the client is, and which areas around it were passed over.
    func note(_ selection: InstanceSelection, for client: Locality?, isNamed: Bool) {
        if isNamed, let client {
            note(.name, "The name selects for a client in \(client).")
        } else {
            noteClientLocality()
        }
        let chosen: InstanceSelection.Area = selection.area(for: client)
        let family: String =
            selection.family.map { selection.families.isSubset(of: [$0]) ? "" : " \($0.rawValue)" } ?? ""
        for area in InstanceSelection.Area.around(client) {
            let census: InstanceSelection.Census = selection.census(of: area)
            let priority: String = selection.activePriority.map { " with priority \($0)" } ?? ""
            let kind: String =
                selection.condition == .failing
                ? "Failing" : selection.condition == .preserved ? "Preserved" : "Healthy"
            var count: String = "\(kind)\(family) instances\(priority) in \(area): \(census.eligible) of "
            if selection.policy.minLocalPercent != nil, census.unlocated > 0 {
                count += "\(census.total + census.unlocated), counting \(census.unlocated) without a zone"
            } else {
                count += "\(census.total)"
            }
            if census.weightless > 0 { count += ", not counting \(census.weightless) with weight 0" }
            guard area != chosen else { return note(.policy, "\(count), so it is selected.") }
            if census.hasRecords, let percent = selection.policy.minLocalPercent {
                note(.policy, "\(count), which is less than \(percent) % (min-local).")
            } else {
                note(.policy, count + (census.eligible > 0 ? ", but none has records of this type." : "."))
            }
        }
        note(.policy, "The instances of all localities are selected.")
    }

    func noteClientLocality() {
        let place: String =
            localities.network(containing: locatedAddress).map {
                "is in \($0.locality) (--locality-network \($0.network))"
            }
            ?? localities.node.map { "is in no --locality-network, so it gets this node's locality \($0)" }
            ?? "has no locality, because it is in no --locality-network and this node has no --locality"
        note(.policy, "The client \(locatedAddress) \(place).")
    }

    /// Records that a policy searched a set that is too large to list.
    func noteScan(of node: NameNode, total: Int, priority: Int?) {
        let listed: String = priority.map { "those with priority \($0)" } ?? "some"
        note(.part, "\(text(node.name)) has \(total) instances; only \(listed) are listed.")
    }

    func noteSelection(among records: [PlainRecord], by policy: RoutingPolicy) {
        let totalWeight = records.reduce(0) { $0 + Double($1.weight) }
        let weighted: Int = records.count { $0.weight > 0 }
        setSelection(
            Selection(policy: policy, recordCount: records.count, weightedCount: weighted, totalWeight: totalWeight))
    }
}

extension AnswerNotes.Selection {
    /// Returns why max-answers omitted a candidate from the response with these answers, or nil if it did not.
    func omission(of candidate: AnswerNotes.Candidate, from answers: Set<PlainRecord.Data>) -> String? {
        guard let limit = policy.maxAnswers, limit < recordCount, !candidate.records.isEmpty,
            !candidate.records.contains(where: { answers.contains($0.data) })
        else { return nil }
        let cause: String = "this response has \(limit) of \(recordCount) records (max-answers)"
        if policy.weighted, weightedCount >= limit, candidate.records.allSatisfy({ $0.weight == 0 }) {
            return "\(cause), and its weight of 0 keeps it out of every response"
        }
        return "\(cause), and other responses include it" + (weightDescription(of: candidate).map { "; \($0)" } ?? "")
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
