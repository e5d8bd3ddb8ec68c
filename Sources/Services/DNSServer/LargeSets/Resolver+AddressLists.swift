import DNSWire
import RegistryStore

/// A fast path for the A and AAAA responses of large services. It produces the same records as `members` and
/// `addressSections`, but reads only the registrations that have changed.
extension Resolver {
    /// The most A records that fit in a message.
    private static let maxAddresses: Int = BodyWriter.maxBytes / AnswerBlock.addressSize

    /// Returns the response to the client's own query for the instances of a service, and all their localities. Returns
    /// nil if the general path is needed, or if the lookup has exceeded its step budget.
    func addressList(below node: NameNode, filter: ViewTree.MemberFilter, _ lookup: inout Lookup)
        -> (sections: Sections, localities: [Locality])?
    {
        guard lookup.acceptsAddressList, lookup.outerChain.isEmpty else { return nil }
        // The groups have no order, which matters for the smaller sets if responses are not rotated.
        let minCount: Int = configuration.roundRobin ? AnswerEngine.inlineStepBudget : ViewTree.maxUnsampledMembers
        let isLargeService: Bool = readTree(&lookup) { tree in
            guard let scope = tree.scope(of: node, filter: filter), !scope.dependsOnOthers else { return false }
            return tree.memberCount(in: scope) > minCount && tree.largeSets.hasRoom(for: tree.members(of: scope.top))
                && tree.hasInstances(directlyBelow: scope.top, within: AnswerEngine.inlineStepBudget)
        }
        guard isLargeService, !domains.isDomain(node.name) else { return nil }
        return withGroups(below: node, filter: filter, test: MemberTest(), &lookup) { groups, lookup in
            let all: [MemberGroups.Group] = groups.all
            guard groups.count > 1, !groups.hasDuplicates, !lookup.isPartial, all.allSatisfy(\.traits.isPlain),
                lookup.type == .a || all.allSatisfy({ $0.traits.candidate.family != .ipv6 })
            else { return nil }
            let named: NamedService? = service(namedBy: node, lookup)
            if let named, named.policy.prefersLocal { readAbsentMembers(of: named, &lookup) { $0 } }
            let localities: [Locality] =
                all.compactMap(\.traits.candidate.locality)
                + lookup.locality.absent.compactMap { configuration.localities.locality(of: $0.registration) }
            var sections = Sections()
            guard lookup.type == .a else { return (sections, localities) }
            let selected = named.map { bestGroups(of: all, in: groups, policy: $0.policy, &lookup).selected } ?? all
            sections.addresses = addresses(of: selected.filter { $0.traits.candidate.family == .ipv4 }, &lookup)
            sections.policy = named?.policy
            return (sections, localities)
        }
    }

    /// Returns the addresses of the groups, or of a sample, and merges the members that share one.
    private func addresses(of groups: [MemberGroups.Group], _ lookup: inout Lookup) -> [ComposedAnswer.Address] {
        let count: Int = min(groups.memberCount, ViewTree.sampleMembers)
        if count > ViewTree.maxUnsampledMembers { lookup.markLarge() }
        let defaultTTL: UInt32 = configuration.ttl
        var addresses: [ComposedAnswer.Address] = []
        addresses.reserveCapacity(count)
        var known = AddressPositions(capacity: count)
        for slice in groups.sample(limit: count) {
            let members: Span<MemberGroups.Member> = slice.span
            for index in members.indices {
                let address = ComposedAnswer.Address(
                    address: members[index].address, ttl: members[index].ttl.seconds(default: defaultTTL),
                    deadlineSlot: members[index].deadlineSlot, weight: members[index].weight)
                guard let position = known.add(address.address, at: addresses.count) else {
                    addresses.append(address)
                    continue
                }
                addresses[position].ttl = min(addresses[position].ttl, address.ttl)
                addresses[position].weight += address.weight
                addresses[position].deadlineSlot = lookup.longerLease(
                    addresses[position].deadlineSlot, address.deadlineSlot)
            }
        }
        if count < groups.memberCount || addresses.count > Self.maxAddresses { lookup.markSampled() }
        if addresses.count > Self.maxAddresses {
            let excess: Int = addresses.count - Self.maxAddresses
            let start: Int = .random(in: 0...Self.maxAddresses)
            addresses.removeSubrange(start..<start + excess)
        }
        if groups.count > 1 { addresses = addresses.interleaved() }
        // Without round robin, every truncated response would otherwise show the same instances.
        guard !configuration.roundRobin, count > ViewTree.maxUnsampledMembers else { return addresses }
        let first: Int = .random(in: addresses.indices)
        return Array(addresses[first...] + addresses[..<first])
    }

    /// Encodes the result of `addressList`, as `compose` and `composeSelection` do for records.
    func compose(addresses: [ComposedAnswer.Address], policy: RoutingPolicy?, _ lookup: Lookup) -> ComposedAnswer {
        var answer = ComposedAnswer(type: .a)
        let (count, limit): (Int, Int) = (addresses.count, policy?.maxAnswers ?? .max)
        let isWeighted: Bool = policy?.weighted == true
        answer.addresses = addresses
        answer.answerCount = count
        if count > 1, limit < count || isWeighted {
            if isWeighted { answer.addresses.sort { $0.weight > $1.weight } }
            answer.selection = SelectionPlan(
                weights: answer.addresses.map { Double($0.weight) }, isWeighted: isWeighted, limit: limit,
                additionals: Array(repeating: 0..<0, count: count))
        }
        if configuration.roundRobin || answer.selection != nil { answer.rotating = 0..<count }
        if count > 1 { answer.uniformTTLCap = configuration.ttl }
        answer.validUntil = lookup.validUntil
        // A sample that fills the limit is a complete response.
        answer.isPartial = lookup.isPartial && count < limit
        return answer
    }
}
