import Basics
import DNSWire
import RegistryStore
import Synchronization

/// Selects among all members of a large set without reading them all.
extension Resolver {
    /// The registrations of a scope that belong to a name. See the parameters of `Resolver.members`.
    struct MemberTest {
        /// Differs between tests that may give different results for the same registration.
        var id: [UInt8] = []
        var choose: (NameMember) -> NameMember? = { $0 }
        var isEligible: (NameMember) -> Bool = { _ in true }
    }

    /// Returns the members of a response, or a sample of them, chosen among all registrations of a large set. Returns
    /// nil if the tree's own sample will do.
    ///
    /// That sample may lack the best priority, the client's zone, a rare tag or a rare record type altogether.
    func groupedMembers(
        below node: NameNode, filter: ViewTree.MemberFilter, insteadOf sample: [ViewTree.Found], policy: RoutingPolicy?,
        test: MemberTest, queried: RecordKinds, _ lookup: inout Lookup
    ) -> [NameMember]? {
        let policy: RoutingPolicy = (Self.failoverTypes.contains(lookup.type) ? policy : nil) ?? RoutingPolicy()
        let hasTiers: Bool = policy.failover || policy.prefersLocal && lookup.locality.origin != nil
        if !hasTiers {
            guard Self.isSparse(sample, test: test, queried: queried),
                readTree(&lookup, { $0.largeSets.hasRoom(for: $0.walkCost(below: node)) })
            else { return nil }
        }
        return withGroups(below: node, filter: filter, test: test, &lookup) { groups, lookup in
            var selected: [MemberGroups.Group] = groups.all.filter { $0.traits.candidate.condition != .absent }
            if selected.isEmpty { return [] }
            if hasTiers {
                selected = bestTier(of: groups, below: node, policy: policy, test: test, &lookup)
            } else {
                if hasPolicies { lookup.sample = .init(service: service(namedBy: node, lookup)?.service) }
                lookup.notes?.noteScan(of: node, total: view.read { $0.tree.memberCount(of: node) }, priority: nil)
            }
            let useful: [MemberGroups.Group] = selected.filter { $0.traits.records.serves(queried) }
            // Two members of each other group show that the name exists, its zones, and that it is not an alias.
            let others: [ArraySlice<MemberGroups.Member>] = selected.filter { !$0.traits.records.serves(queried) }
                .prefix(ViewTree.maxUnsampledMembers).map { $0.members.prefix(2) }
            if useful.memberCount > ViewTree.sampleMembers { noteSample(of: node, &lookup) }
            if useful.memberCount > ViewTree.maxUnsampledMembers { lookup.markLarge() }
            return members(useful.sample(limit: ViewTree.sampleMembers) + others, test: test, &lookup).interleaved()
        }
    }

    /// Whether a sample leaves the name so few records that its response would pass for a complete one.
    private static func isSparse(_ sample: [ViewTree.Found], test: MemberTest, queried: RecordKinds) -> Bool {
        var missing: Int = ViewTree.maxUnsampledMembers
        for found in sample where missing > 0 {
            guard let member = NameMember(found).flatMap(test.choose), test.isEligible(member) else { continue }
            if RecordKinds(of: member.registration).serves(queried) { missing -= 1 }
        }
        return missing > 0
    }

    /// Returns the groups of the best tier for the client, and explains the choice.
    private func bestTier(
        of groups: MemberGroups, below node: NameNode, policy: RoutingPolicy, test: MemberTest, _ lookup: inout Lookup
    ) -> [MemberGroups.Group] {
        let all: [MemberGroups.Group] = groups.all
        let isLocal: Bool = policy.prefersLocal && lookup.locality.origin != nil
        let (selected, selection, area) = bestGroups(of: all, in: groups, policy: policy, &lookup)
        lookup.locality.isDecided = isLocal
        if let notes = lookup.notes {
            let ranked = all.filter { !policy.failover || $0.traits.candidate.priority == selection.activePriority }
            if isLocal { explain(ranked, by: selection, in: area, test: test, to: notes, &lookup) }
            let total: Int = view.read { $0.tree.memberCount(of: node) }
            notes.noteScan(of: node, total: total, priority: selection.activePriority)
        }
        return selected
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
                    records: RecordKinds(of: registration),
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
        candidate.hasRecords = type != .srv || traits.records.contains(.srv)
        return candidate
    }
}
