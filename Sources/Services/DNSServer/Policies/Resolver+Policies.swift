import DNSWire
package import RegistryStore

/// Applies `InstanceSelection` to the members of a name. `composeSelection` handles weights and max-answers.
extension Resolver {
    /// The service that the first label of a name spells.
    struct NamedService {
        let service: ServiceKey
        /// The name in tree labels.
        let name: [UInt8]
        let policy: RoutingPolicy
    }

    /// The query types that the selection applies to. A CNAME query must agree with the address queries.
    static let failoverTypes: Set<RRType> = [.a, .aaaa, .srv, .cname]

    /// Builds the sections for the best tier of the members, and attaches the policy to them.
    package func policySections(
        of members: [NameMember], _ lookup: inout Lookup, build: ([NameMember], inout Lookup) -> Sections
    ) -> Sections {
        let before: LocalityContext = lookup.locality
        defer { lookup.locality.unresolvedHosts = before.unresolvedHosts }
        while true {
            let (best, policy) = applyingPolicy(to: members, &lookup)
            let mayWiden: Bool = lookup.locality.isNarrowed && !before.isDecided
            var sections = build(best, &lookup)
            lookup.locality.isNarrowed = false
            guard mayWiden, sections.answers.isEmpty, lookup.missing.isEmpty else {
                // If the one remaining member is an alias, the policy of its target takes precedence.
                if sections.policy == nil { sections.policy = policy }
                return sections
            }
            // Each round excludes one area, so there are at most three.
            lookup.notes?.note(.policy, "None of their hosts has an address, so the selection is repeated.")
            lookup.locality.unresolvedHosts.formUnion(best.map(\.registration.host))
            lookup.locality.absent = before.absent
        }
    }

    /// Returns the best tier of the members, and their policy. A policy applies only if the members
    /// have several names and all belong to its service.
    package func applyingPolicy(
        to members: [NameMember], _ lookup: inout Lookup
    ) -> (members: [NameMember], policy: RoutingPolicy?) {
        let hasRemoteFailover: Bool = members.first?.hasRemoteFailover == true
        guard hasPolicies || hasRemoteFailover || lookup.locality.namedService != nil else { return (members, nil) }
        let absent: [NameMember] = exchange(&lookup.locality.absent, with: [])
        let isDecided: Bool = exchange(&lookup.locality.isDecided, with: false)
        lookup.locality.isNarrowed = isDecided && lookup.locality.isNarrowed
        let sample = lookup.sample.take()
        guard members.contains(where: { $0.name != members[0].name }),
            let service = view.entryNames.service(ofMemberAt: members[0].name),
            let policy = policy(of: service, addingFailover: hasRemoteFailover, lookup)
        else { return (members, nil) }
        guard sample.map({ $0.service == service }) ?? true, belong(members, to: service) else {
            lookup.notes?.noteSeveralServices(including: service)
            return (members, nil)
        }
        if let notes = lookup.notes, let stored = view.read({ $0.tree.policies[service]?.selection }) {
            notes.note(stored, of: service)
        }
        var remaining: RoutingPolicy = policy
        if isDecided { remaining.prefersLocal = false }
        let own: [NameMember] = absent.filter { view.entryNames.service(ofMemberAt: $0.name) == service }
        return (bestTier(of: members, absent: own, policy: remaining, &lookup), policy)
    }

    /// Returns nil unless a policy applies to the service.
    func service(namedBy node: NameNode, _ lookup: Lookup) -> NamedService? {
        guard hasPolicies || lookup.locality.namedService != nil, let name = view.read({ $0.tree.ownName(of: node) }),
            let service = view.entryNames.service(namedBy: name)
        else { return nil }
        return policy(of: service, lookup).map { NamedService(service: service, name: name, policy: $0) }
    }

    private func policy(of service: ServiceKey, addingFailover: Bool = false, _ lookup: Lookup) -> RoutingPolicy? {
        var policy: RoutingPolicy = view.read { $0.tree.policies[service] } ?? RoutingPolicy()
        if lookup.locality.namedService == service { policy.prefersLocal = true }
        if addingFailover { policy.failover = true }
        return policy.selection
    }

    /// Whether the first label of a name is a service with an option other than fail-open.
    func isServiceWithPolicy(_ node: NameNode) -> Bool {
        hasPolicies && view.read { $0.tree.serviceWithPolicy(namedBy: node) } != nil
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
