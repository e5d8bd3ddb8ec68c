import Basics
import DNSWire
import RegistryStore
import Synchronization

/// Applies `InstanceSelection` to all members of a large set without reading them all.
extension Resolver {
    /// The registrations of a scope that belong to a name. See the parameters of `Resolver.members`.
    struct MemberTest {
        /// Differs between tests that may give different results for the same registration.
        var id: [UInt8] = []
        var choose: (NameMember) -> NameMember? = { $0 }
        var isEligible: (NameMember) -> Bool = { _ in true }
    }

    /// Returns the best tier among all registrations of a sampled set, or a sample of that tier. A sample of the whole
    /// set might not contain that priority or zone at all. Returns nil if the policy has only one tier.
    func bestTier(
        below node: NameNode, policy: RoutingPolicy, filter: ViewTree.MemberFilter, test: MemberTest,
        _ lookup: inout Lookup
    ) -> [NameMember]? {
        let isLocal: Bool = policy.prefersLocal && lookup.locality.origin != nil
        guard policy.failover || isLocal else { return nil }
        return withGroups(below: node, filter: filter, test: test, &lookup) { groups, lookup in
            let all: [MemberGroups.Group] = groups.all
            guard !all.isEmpty else { return nil }
            let (selected, selection, area) = bestGroups(of: all, in: groups, policy: policy, &lookup)
            lookup.locality.isDecided = isLocal
            if let notes = lookup.notes {
                let ranked = all.filter { !policy.failover || $0.traits.candidate.priority == selection.activePriority }
                if isLocal { explain(ranked, by: selection, in: area, test: test, to: notes, &lookup) }
                let total: Int = view.read { $0.tree.memberCount(of: node) }
                notes.noteScan(of: node, total: total, priority: selection.activePriority)
            }
            let useless: InstanceSelection.Family? = lookup.type == .a ? .ipv6 : lookup.type == .aaaa ? .ipv4 : nil
            let useful = selected.filter { useless == nil || $0.traits.candidate.family != useless }
            // Two members of the other family suffice to show that the name exists and is not a single alias.
            let others = selected.filter { useless != nil && $0.traits.candidate.family == useless }.sample(limit: 2)
            if useful.memberCount > ViewTree.sampleMembers { noteSample(of: node, &lookup) }
            if useful.memberCount > ViewTree.maxUnsampledMembers { lookup.markLarge() }
            return members(useful.sample(limit: ViewTree.sampleMembers) + others, test: test, &lookup).interleaved()
        }
    }

    /// Returns the groups of the best tier for the client.
    func bestGroups(
        of all: [MemberGroups.Group], in groups: MemberGroups, policy: RoutingPolicy, _ lookup: inout Lookup
    ) -> (selected: [MemberGroups.Group], selection: InstanceSelection, area: InstanceSelection.Area) {
        let candidates: [InstanceSelection.Candidate] = all.map { $0.candidate(for: lookup.type) }
        let absent: [Registration] = lookup.locality.absent.map(\.registration).filter { !groups.hasEndpoint(of: $0) }
        let (selection, area, tiers) = select(
            candidates, missing: InstanceSelection.Candidate.absent(absent, beside: [], configuration), policy: policy,
            &lookup)
        let selected: [MemberGroups.Group] = zip(all, tiers).compactMap { group, tier in
            let candidate: InstanceSelection.Candidate = group.traits.candidate
            return tier == .selected && candidate.rank != nil ? group : nil
        }
        return (selected, selection, area)
    }

    /// Brings the groups of a set up to date and passes them to `body`. The first call scans the set, one tree read at
    /// a time. Returns nil if the step budget does not allow that, or if the set is changing too fast to follow.
    func withGroups<Result>(
        below node: NameNode, filter: ViewTree.MemberFilter, test: MemberTest, _ lookup: inout Lookup,
        _ body: (MemberGroups, inout Lookup) -> Result?
    ) -> Result? {
        /// Valid only while the lock is held, because another name can take the slot of a removed one.
        func key(in tree: borrowing ViewTree) -> LargeSets.Key? {
            tree.scope(of: node, filter: filter).map {
                LargeSets.Key(
                    scope: $0, filter: test.id, localities: configuration.localities,
                    defaultPriority: configuration.priority)
            }
        }
        // An explanation must see every registration that the test omits.
        let isShared: Bool = lookup.notes == nil
        let known: (set: LargeSets.Set, changes: Int)? = view.readTree { tree in
            guard isShared, let key = key(in: tree) else { return nil }
            return tree.largeSets.find(key)
        }
        guard lookup.canAfford(steps: known?.changes ?? ViewTree.maxNamesPerRead, of: node.scope) else { return nil }
        let depth: Int = TreeName.labelCount(node.name)
        var result: Result?
        /// Returns false if the set has been dropped.
        func use(_ set: LargeSets.Set) -> Bool {
            let isCurrent: Bool? = set.groups.withLock(mayWait: lookup.stepBudget == nil) { groups in
                guard let isWhole = update(&groups, of: set, depth: depth, test: test, &lookup) else { return false }
                let count: Int = groups.count
                view.readTree { tree in
                    guard isShared, isWhole else { return tree.largeSets.remove(set) }
                    tree.largeSets.finishUpdate(of: set, memberCount: count)
                }
                if !isWhole { lookup.markSampled() }
                result = body(groups, &lookup)
                return true
            }
            return isCurrent == true
        }
        if let known, use(known.set) { return result }
        guard lookup.canAfford(steps: ViewTree.maxNamesPerRead, of: node.scope) else { return nil }
        let added: LargeSets.Set? = view.readTree { tree in
            guard let key = key(in: tree) else { return nil }
            return tree.largeSets.add(key)
        }
        if let added { _ = use(added) }
        return result
    }

    /// Returns whether the groups are complete, or nil if the set has been dropped.
    ///
    /// - Parameter depth: The number of labels in the set's name.
    private func update(
        _ groups: inout MemberGroups, of set: LargeSets.Set, depth: Int, test: MemberTest, _ lookup: inout Lookup
    ) -> Bool? {
        repeat {
            guard let update = readTree(&lookup, { $0.takeUpdate(for: set) }) else { return nil }
            for index in update.nodes { groups.removeMembers(at: index) }
            for found in update.found {
                guard let member = NameMember(found).flatMap(test.choose) else { continue }
                let registration: Registration = member.registration
                let condition: InstanceCondition = test.isEligible(member) ? member.entry.condition : .absent
                let traits = MemberGroups.Traits(
                    candidate: .init(registration, condition, configuration.defaults, in: configuration.localities),
                    isPortlessPod: registration.isPortlessPod,
                    isPlain: !registration.host.isName && registration.group.isEmpty && member.depth == depth + 1)
                groups.insert(member, at: found.name.number, traits)
            }
            if update.isLast { return true }
        } while lookup.hasStepsLeft
        return false
    }

    private func members(_ sample: [ArraySlice<MemberGroups.Member>], test: MemberTest, _ lookup: inout Lookup)
        -> [NameMember]
    {
        readTree(&lookup) { $0.found(sample.joined()) }.compactMap { NameMember($0).flatMap(test.choose) }
    }

    private func explain(
        _ groups: [MemberGroups.Group], by selection: InstanceSelection, in area: InstanceSelection.Area,
        test: MemberTest, to notes: any LookupObserver, _ lookup: inout Lookup
    ) {
        var (members, candidates): ([NameMember], [InstanceSelection.Candidate]) = ([], [])
        for group in groups where group.traits.candidate.rank != nil {
            members += self.members([group.members.prefix(ViewTree.sampleMembers)], test: test, &lookup)
            candidates += repeatElement(group.candidate(for: lookup.type), count: members.count - candidates.count)
        }
        notes.rank(members, candidates, by: selection, in: area)
    }
}

extension MemberGroups.Group {
    fileprivate func candidate(for type: RRType) -> InstanceSelection.Candidate {
        var candidate: InstanceSelection.Candidate = traits.candidate
        candidate.count = members.count
        candidate.hasRecords = type != .srv || !traits.isPortlessPod
        return candidate
    }
}
