import DNSWire
import RegistryStore

/// Finds the policy for a name's members and applies failover. `composeRouted` handles weights and max-answers.
extension Resolver {
    /// The query types that failover applies to. A CNAME query must agree with the address queries.
    static let failoverTypes: Set<RRType> = [.a, .aaaa, .srv, .cname]

    /// Builds the sections for the members that remain after failover, and attaches the policy to them.
    func routedSections(
        of members: [Member], _ lookup: inout Lookup, build: ([Member], inout Lookup) -> Sections
    ) -> Sections {
        let (members, policy) = applyingPolicy(to: members, &lookup)
        var sections = build(members, &lookup)
        // If the one remaining member is an alias, the policy of its target takes precedence.
        if sections.policy == nil { sections.policy = policy }
        return sections
    }

    /// Returns the members that remain after failover, and their policy. A policy applies only if the members
    /// have several names and all belong to its service.
    func applyingPolicy(
        to members: [Member], _ lookup: inout Lookup
    ) -> (members: [Member], policy: RoutingPolicy?) {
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
        guard policy.failover, let best = bestPriority(of: members) else { return (members, policy) }
        let preferred = members.filter { priority(of: $0) == best || $0.registration.host == .none }
        lookup.notes?.failOver(members, to: preferred, priority: best, defaults: configuration.defaults)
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
        below node: NameNode, first: ViewTree.Part<ViewTree.Found>, ownOnly: Bool, _ lookup: inout Lookup,
        choosing choose: (Member) -> Member?
    ) -> [Member]? {
        guard hasPolicies else { return nil }
        let (hasFailover, total) = view.read { state in
            let policy = state.tree.serviceWithPolicy(namedBy: node).flatMap { state.tree.policies[$0] }
            return (policy?.failover == true, state.tree.memberCount(of: node))
        }
        guard hasFailover else { return nil }
        var preferred = PreferredMembers()
        var (part, remaining) = (first, total)
        while true {
            for found in part.elements.prefix(remaining) {
                guard let registration = found.entry.registration else { continue }
                let priority = configuration.defaults.priority(registration.priority)
                guard preferred.accepts(priority),
                    let member = choose(Member(entry: found.entry, registration: registration, name: found.name.name)),
                    member.registration.host != .none
                else { continue }
                preferred.append(member, priority: priority)
            }
            remaining -= part.elements.count
            guard remaining > 0, lookup.hasStepsLeft, let start = part.next,
                let next = readTree(&lookup, { $0.members(below: node, startingAt: start, ownOnly: ownOnly) })
            else { break }
            part = next
        }
        if remaining > 0 || preferred.isSample {
            noteSample(of: node, &lookup)
            // Let the next scan begin elsewhere, so that it collects other members.
            if let start = first.next { view.readTree { $0.continueSamples(below: node, at: start) } }
        } else if preferred.members.count > ViewTree.maxUnsampledMembers {
            lookup.validUntil = min(lookup.validUntil, lookup.now + Self.sampleMilliseconds)
        }
        lookup.notes?.noteScan(of: node, total: total, priority: preferred.priority)
        return preferred.members
    }

    private func belong(_ members: [Member], to service: ServiceKey) -> Bool {
        // Most members are siblings, and comparing their parents is much cheaper than building a key.
        let parent = TreeName.parent(of: members[0].name).flatMap { domains.isDomain($0) ? nil : $0[...] }
        return members.allSatisfy { member in
            member.name.dropFirst(1 + Int(member.name[0])) == parent
                || view.entryNames.service(ofMemberAt: member.name) == service
        }
    }

    private func bestPriority(of members: [Member]) -> Int? {
        members.lazy.filter { $0.registration.host != .none }.map(priority(of:)).min()
    }
}

/// Collects the members with the lowest priority value seen so far, up to the sample size.
private struct PreferredMembers {
    private(set) var members: [Member] = []
    private(set) var priority = Int.max
    /// Whether there are more members with this priority.
    private(set) var isSample = false

    func accepts(_ priority: Int) -> Bool { priority < self.priority || priority == self.priority && !isSample }

    mutating func append(_ member: Member, priority: Int) {
        if priority < self.priority { self = PreferredMembers(priority: priority) }
        if members.count < ViewTree.sampleMembers { members.append(member) } else { isSample = true }
    }
}
