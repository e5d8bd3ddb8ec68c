import DNSWire
package import RegistryStore

/// Applies `InstanceSelection` to the members of a name. `composeSelection` handles weights and max-answers.
extension Resolver {
    /// The query types that failover applies to. A CNAME query must agree with the address queries.
    static let failoverTypes: Set<RRType> = [.a, .aaaa, .srv, .cname]

    /// Builds the sections for the members that remain after failover, and attaches the policy to them.
    package func policySections(
        of members: [NameMember], _ lookup: inout Lookup, build: ([NameMember], inout Lookup) -> Sections
    ) -> Sections {
        let (members, policy) = applyingPolicy(to: members, &lookup)
        var sections = build(members, &lookup)
        // If the one remaining member is an alias, the policy of its target takes precedence.
        if sections.policy == nil { sections.policy = policy }
        return sections
    }

    /// Returns the members that remain after failover, and their policy. A policy applies only if the members
    /// have several names and all belong to its service.
    package func applyingPolicy(
        to members: [NameMember], _ lookup: inout Lookup
    ) -> (members: [NameMember], policy: RoutingPolicy?) {
        guard hasPolicies else { return (members, nil) }
        let sample = lookup.sample.take()
        guard members.contains(where: { $0.name != members[0].name }),
            let service = view.entryNames.service(ofMemberAt: members[0].name),
            let policy = view.read({ $0.tree.policies[service]?.selection })
        else { return (members, nil) }
        guard sample.map({ $0.service == service }) ?? true, belong(members, to: service) else {
            lookup.notes?.noteSeveralServices(including: service)
            return (members, nil)
        }
        lookup.notes?.note(policy, of: service)
        guard policy.failover else { return (members, policy) }
        let candidates = members.map { InstanceSelection.Candidate($0.registration, configuration.defaults) }
        let tiers: [InstanceSelection.Tier] = candidates.map(InstanceSelection(candidates, policy: policy).tier)
        lookup.notes?.rank(members, in: tiers)
        let preferred: [NameMember] = zip(members, tiers).compactMap { $1 == .selected ? $0 : nil }
        return (preferred, policy)
    }

    /// Whether the first label of a name is a service with failover, weights or max-answers.
    func isServiceWithPolicy(_ node: NameNode) -> Bool {
        hasPolicies && view.read { $0.tree.serviceWithPolicy(namedBy: node) } != nil
    }

    /// Returns the members with the best priority among all registrations of a sampled set, or nil if the name is not
    /// that of a service with failover. A single sample might not contain that priority at all.
    ///
    /// - Parameter first: The first sample. The scan continues after it, one tree read at a time.
    func scanForBestPriority(
        below node: NameNode, first: ViewTree.Part<ViewTree.Found>, filter: ViewTree.MemberFilter,
        _ lookup: inout Lookup, choosing choose: (NameMember) -> NameMember?
    ) -> [NameMember]? {
        guard hasPolicies else { return nil }
        let (policy, total) = view.read { ($0.tree.policy(namedBy: node), $0.tree.memberCount(of: node)) }
        guard let policy, policy.failover else { return nil }
        var selection = InstanceSelection([], policy: policy)
        var preferred: [NameMember] = []
        var isSample: Bool { preferred.count > ViewTree.sampleMembers }
        var (part, remaining) = (first, total)
        while true {
            for found in part.elements.prefix(remaining) {
                guard let registration = found.entry.registration else { continue }
                let candidate = InstanceSelection.Candidate(priority: configuration.defaults.priority(of: registration))
                let isActive: Bool = candidate.priority == selection.activePriority
                guard selection.tier(of: candidate) == .selected, !(isActive && isSample),
                    let member = choose(
                        NameMember(entry: found.entry, registration: registration, name: found.name.name)),
                    member.registration.host != .none
                else { continue }
                if !isActive { preferred = [] }
                selection.add(candidate)
                preferred.append(member)
            }
            remaining -= part.elements.count
            guard remaining > 0, lookup.hasStepsLeft, let start = part.next,
                let next = readTree(&lookup, { $0.members(below: node, startingAt: start, filter: filter) })
            else { break }
            part = next
        }
        if remaining > 0 || isSample {
            noteSample(of: node, &lookup)
            // Let the next scan begin elsewhere, so that it collects other members.
            if let start = first.next { view.readTree { $0.continueSamples(below: node, at: start) } }
        } else if preferred.count > ViewTree.maxUnsampledMembers {
            lookup.validUntil = min(lookup.validUntil, lookup.now + Self.sampleMilliseconds)
        }
        lookup.notes?.noteScan(of: node, total: total, priority: selection.activePriority ?? .max)
        return Array(preferred.prefix(ViewTree.sampleMembers))
    }

    private func belong(_ members: [NameMember], to service: ServiceKey) -> Bool {
        // Most members are siblings, and comparing their parents is much cheaper than building a key.
        let parent = TreeName.parent(of: members[0].name).flatMap { domains.isDomain($0) ? nil : $0[...] }
        return members.allSatisfy { member in
            member.name.dropFirst(1 + Int(member.name[0])) == parent
                || view.entryNames.service(ofMemberAt: member.name) == service
        }
    }
}
