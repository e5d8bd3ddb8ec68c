package import RegistryStore

/// Stores the routing policies, and invalidates the responses that they affect.
extension ViewTree {
    /// Sets or removes a service's policy. Call `invalidateChangedPolicies` before releasing the lock.
    mutating func setPolicy(_ policy: RoutingPolicy?, of service: ServiceKey) {
        if policy?.selection != policies[service]?.selection { changedPolicies.insert(service) }
        policies[service] = policy
    }

    /// Invalidates every name that several registrations of a service with a changed policy can share. The names of
    /// single instances keep their cached responses. Returns whether any name was invalidated.
    mutating func invalidateChangedPolicies() -> Bool {
        guard !changedPolicies.isEmpty else { return false }
        let affected: [Index]
        if hasKeyNames {
            // A key can put a service below any name. An index would cost every service memory, so scan instead.
            affected = parents.filter {
                entryNames.service(namedBy: name(of: $0)).map(changedPolicies.contains) ?? false
            }
        } else {
            affected = changedPolicies.flatMap(nodes(of:)).flatMap(sharedNodes(ofServiceAt:))
        }
        for index in affected { dropAnswers(from: index) }
        changedPolicies = []
        return !affected.isEmpty
    }

    /// Returns the number of registrations that a service's name resolves to. The cost does not depend on that number.
    func memberCount(of service: ServiceKey) -> Int {
        nodes(of: service).reduce(0) {
            $0 + memberCount(in: Scope(top: $1, hidden: .tagsAndNamespaces, hiddenKeys: .foreign))
        }
    }

    /// Returns the service that the first label of a name spells, if the service has a policy.
    package func serviceWithPolicy(namedBy node: NameNode) -> ServiceKey? {
        guard !policies.isEmpty, let service = ownName(of: node).flatMap(entryNames.service(namedBy:)) else {
            return nil
        }
        return policies[service]?.selection == nil ? nil : service
    }

    /// Returns the policy of `serviceWithPolicy(namedBy:)`.
    package func policy(namedBy node: NameNode) -> RoutingPolicy? {
        serviceWithPolicy(namedBy: node).flatMap { policies[$0] }
    }

    /// Whether a policy may select or order these members, in which case they need the general path.
    func maySelect(_ members: [PlainMember]) -> Bool {
        guard !policies.isEmpty, members.count > 1, let service = service(of: members[0]),
            let policy = policies[service], service == self.service(of: members[members.count - 1])
        else { return false }
        if policy.prefersLocal || policy.weighted || policy.maxAnswers ?? .max < members.count { return true }
        let candidates = members.map { InstanceSelection.Candidate(priority: defaults.priority(Int($0.priority))) }
        let selection = InstanceSelection(candidates, policy: policy)
        return candidates.contains { selection.tier(of: $0) != .selected }
    }

    private func service(of member: PlainMember) -> ServiceKey? { entryNames.service(ofMemberAt: name(of: member)) }

    /// Returns the nodes `SERVICE.DOMAIN` of a service: one for each letter case in which it is registered.
    private func nodes(of service: ServiceKey) -> [Index] {
        let name = entryNames.name(of: service)
        let exact = exactNode(of: name)
        let others = (derivedNames.plain(name).map(claimants(of:)) ?? []).filter {
            $0 != exact && entryNames.service(namedBy: self.name(of: $0)) == service
        }
        return (exact.map { [$0] } ?? []) + others
    }

    /// Returns a service's node and the nodes `SERVICE.QUALIFIER.DOMAIN` of its instances.
    private func sharedNodes(ofServiceAt top: Index) -> Set<Index> {
        var nodes: Set<Index> = [top]
        // Most instances have the same tags, so the names are computed once for each combination.
        var knownQualifiers: Set<[String]> = [[]]
        var child = firstChild(of: top)
        while child != Self.none {
            for entry in self[child].leaf.entries
            where knownQualifiers.insert(entry.instance?.qualifiers ?? []).inserted {
                nodes.formUnion(entryNames.possibleNames(of: entry).compactMap { exactNode(of: $0).map(parent(of:)) })
            }
            child = self[child].next
        }
        return nodes
    }
}

extension RoutingPolicy {
    /// The options that apply when a response is composed or written, which are all except fail-open and site
    /// failover. Nil if none of them is set.
    var selection: RoutingPolicy? {
        var selection = self
        selection.failOpenPercent = nil
        selection.failoverSites = []
        return selection == RoutingPolicy() ? nil : selection
    }
}
