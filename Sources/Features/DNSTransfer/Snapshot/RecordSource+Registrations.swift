import DNSServer
import DNSWire
import RegistryStore

/// The records that registrations and dynamic updates add to a name.
extension RecordSource {
    /// Whether a name has more registrations than one tree read returns.
    func hasTooManyMembers(_ name: [UInt8]) -> Bool {
        guard let node = resolver.node(of: name) else { return false }
        return resolver.view.readTree { $0.memberCount(of: node) } >= ViewTree.sampleMembers
    }

    /// Adds the registry's records to those of the zone file, which `result` already has.
    func addRegistryRecords(at name: [UInt8], in context: Context, to result: inout Result, _ lookup: inout Lookup) {
        let location = resolver.exactLocation(of: name)
        let isReverse = ReverseName.isReverse(name)
        if isReverse { addPointers(at: location, to: &result, &lookup) }
        guard let location else { return }
        addDynamicRecords(at: location, to: &result, &lookup)
        guard let node = location.node else {
            let types = Resolver.addressTypes
            return add(resolver.defaultNameServerAddresses(at: location, owner: name, types: types), to: &result)
        }
        // Names such as `_sip._tcp` follow other rules, even if a key spells them.
        let virtual = VirtualName(name, in: context.zone)
        var known: [Bool: [NameMember]] = [:]
        /// The registrations that contribute to the records of one type.
        func members(for type: RRType) -> [NameMember] {
            var filter = resolver.memberFilter(at: location, types: [type])
            if virtual != nil { filter.isOwnOnly = false }
            if let members = known[filter.omitsTags] { return members }
            lookup.type = .a
            lookup.dependencies = Dependencies()
            let members = self.members(of: node, filter: filter, in: context, &lookup)
            if !lookup.dependencies.isEmpty { result.depend(on: .everything) }
            known[filter.omitsTags] = members
            return members
        }
        let hosts = members(for: .a)
        let chosen = resolver.applyingPolicy(to: Resolver.grouped(hosts), &lookup).members
        let isService = (virtual != nil || name[1] == UInt8(ascii: "_")) && chosen.first?.registration.port != 0
        let mayAlias = !isReverse && !isService && result.rrsets.isEmpty && location.file?.hasRecords != true
        if mayAlias, chosen.count == 1, let alias = alias(of: chosen[0], at: name, &result, &lookup) {
            return add([alias], to: &result)
        }
        addAddresses(of: chosen, at: name, to: &result, &lookup)
        let services = members(for: .srv)
        let targets =
            known.count == 1 ? chosen : resolver.applyingPolicy(to: Resolver.grouped(services), &lookup).members
        addServices(of: targets, at: name, to: &result, &lookup)
        let texts = Resolver.grouped(members(for: .txt))
        if texts.contains(where: { !$0.registration.text.isEmpty }) {
            addUnified(resolver.textRecords(texts, owner: name, &lookup), to: &result)
        }
        if case .instance = virtual, !texts.isEmpty, !result.rrsets.contains(where: { $0.type == .txt }) {
            // A DNS-SD instance always has a TXT record (RFC 6763 section 6.1).
            result.rrsets.append(SnapshotRRset(type: .txt, ttl: resolver.configuration.minTTL, rdata: [[0]]))
        }
        let mailServers = members(for: .mx)
        if mailServers.contains(where: \.registration.mail) {
            addUnified(resolver.mailRecords(mailServers, owner: name, &lookup).answers, to: &result)
        }
        let isStripped = known.values.joined().contains {
            $0.registration.targetStrip > 0 && !resolver.names.isHostName($0.name)
        }
        // A derived name above the member's own can change owner without any change in this subtree.
        if isStripped { result.depend(on: .everything) }
    }

    /// Adds records whose TTL is limited to the default TTL if there are several, as in a response.
    private func addUnified(_ records: [PlainRecord], to result: inout Result) {
        add(records, to: &result)
        guard let index = result.rrsets.firstIndex(where: { $0.type == records.first?.type }),
            result.rrsets[index].rdata.count > 1
        else { return }
        result.rrsets[index].ttl = min(result.rrsets[index].ttl, resolver.configuration.ttl)
    }

    func addDynamicRecords(
        at location: NameLocation, to result: inout Result, _ lookup: inout Lookup
    ) {
        guard let dynamic = location.dynamic, !dynamic.isEmpty else { return }
        let name = lookup.queryName
        if let alias = resolver.dynamicAlias(at: location, &lookup) {
            return add([PlainRecord(owner: name, type: .cname, ttl: alias.ttl, data: .name(alias.rdata))], to: &result)
        }
        var sections = Sections()
        resolver.addDynamicRecords(
            at: location, owner: name, types: Set(dynamic.dataTypes), chain: [name], mayAlias: false, to: &sections,
            &lookup)
        add(sections.answers, to: &result)
    }

    private func addPointers(at location: NameLocation?, to result: inout Result, _ lookup: inout Lookup) {
        lookup.type = .ptr
        addUnified(resolver.reverseNames.sections(inZoneAt: location, &lookup)?.answers ?? [], to: &result)
        guard resolver.configuration.ptrNames == .service, let address = ReverseName.address(lookup.queryName) else {
            return
        }
        var services: Set<[UInt8]> = []
        for entry in resolver.view.entries(at: address).entries {
            guard let service = resolver.view.entryNames.possibleNames(of: entry).first.flatMap(TreeName.parent(of:)),
                let node = resolver.node(of: service),
                resolver.view.readTree({ $0.memberCount(of: node) }) <= ReverseNames.maxPointerServiceSize
            else { continue }
            services.insert(service)
        }
        if !services.isEmpty { result.depend(on: .names(services)) }
    }

    private func addServices(
        of members: [NameMember], at name: [UInt8], to result: inout Result, _ lookup: inout Lookup
    ) {
        let existing = result.rrsets.first { $0.type == .srv }?.rdata ?? []
        lookup.zoneFilePriorities = Set(existing.filter { $0.count > 2 }.map { Int($0[0]) << 8 | Int($0[1]) })
        lookup.type = .srv
        addUnified(resolver.serviceRecords(members, owner: name, withAddresses: false, &lookup).answers, to: &result)
    }

    // MARK: Aliases

    /// Returns the CNAME that replaces all other records of a name with one registration, if there is one.
    ///
    /// Queries get a CNAME for some types and SRV, MX or TXT records for others, but a zone cannot hold both. The CNAME
    /// is used unless the registration exists for those records: it has text, it is a mail server, or it has a port at
    /// a name such as `_sip._tcp`.
    private func alias(of member: NameMember, at name: [UInt8], _ result: inout Result, _ lookup: inout Lookup)
        -> PlainRecord?
    {
        let registration = member.registration
        guard let alias = resolver.aliasRecord(of: member, owner: name), let target = alias.target,
            registration.text.isEmpty, !registration.mail
        else { return nil }
        guard resolver.zone(of: TreeName.folded(target)) != nil else { return alias }
        // A host in a registry domain is an alias only while it has an address, and never if aliases are flattened.
        let answers = addresses(of: [member], at: name, mayAlias: true, &result, &lookup)
        return answers.contains(where: \.isAlias) ? alias : nil
    }

    private func addAddresses(
        of members: [NameMember], at name: [UInt8], to result: inout Result, _ lookup: inout Lookup
    ) {
        let records = addresses(of: members, at: name, mayAlias: false, &result, &lookup)
        for type in [RRType.a, .aaaa] { addUnified(records.filter { $0.type == type }, to: &result) }
    }

    /// Returns the answers to the A and the AAAA query, and adds the hosts that they depend on to `result`. External
    /// hosts are not resolved.
    private func addresses(
        of members: [NameMember], at name: [UInt8], mayAlias: Bool, _ result: inout Result, _ lookup: inout Lookup
    ) -> [PlainRecord] {
        let targets = Set(members.compactMap { resolver.aliasRecord(of: $0, owner: name)?.target.map(TreeName.folded) })
        guard !targets.isEmpty else { return members.compactMap { resolver.addressRecord(of: $0, owner: name) } }
        var records: [PlainRecord] = []
        for type in [RRType.a, .aaaa] {
            (lookup.type, lookup.steps) = (type, 0)
            records +=
                resolver.addressSections(
                    of: members, owner: name, types: [type], chain: [name], mayAlias: mayAlias, &lookup
                ).answers
        }
        result.depend(on: .names(targets))
        return records
    }

    // MARK: Large sets

    /// Returns the registrations of a name. For a set that queries only sample, it returns the first in table order.
    private func members(
        of node: NameNode, filter: ViewTree.MemberFilter, in context: Context, _ lookup: inout Lookup
    ) -> [NameMember] {
        let (count, policy) = resolver.view.readTree {
            ($0.memberCount(of: node), $0.policy(namedBy: node) ?? RoutingPolicy())
        }
        let defaults = resolver.configuration.defaults
        var candidates: [InstanceSelection.Candidate] = []
        if count < ViewTree.sampleMembers || filter.isOwnOnly || filter.omitsTags || policy.failover {
            let members = resolver.members(below: node, filter: filter, types: [], &lookup)
            guard lookup.isPartial else { return members }
            candidates = members.map { InstanceSelection.Candidate($0.registration, $0.entry.condition, defaults) }
        }
        resolver.noteSample(of: node, &lookup)
        let wanted = max(maxRRsetSize, ViewTree.maxUnsampledMembers)
        let selection = InstanceSelection(candidates, policy: policy)
        let members = resolver.view.readTree { tree in
            tree.firstMembers(of: node, count: wanted, filter: filter, in: context.table) { member in
                let candidate = InstanceSelection.Candidate(member.registration, member.entry.condition, defaults)
                return selection.tier(of: candidate) == .selected
            }
        }
        return Resolver.collapse(members)
    }
}

extension ViewTree {
    /// Returns about `count` registrations of a name, in the order of their names in `records`. The tree's own order
    /// depends on when they were registered, so it differs between nodes.
    fileprivate func firstMembers(
        of node: NameNode, count: Int, filter: MemberFilter, in records: RecordTable,
        where isWanted: (NameMember) -> Bool
    ) -> [NameMember] {
        guard let scope = scope(of: node, filter: filter), let top = derivedNames.plain(name(of: scope.top)) else {
            return []
        }
        var members: [NameMember] = []
        var visited: Set<Index> = []
        func visit(_ index: Index) {
            guard !self[index].leaf.isEmpty, isAt(index, orBelow: scope.top), visited.insert(index).inserted else {
                return
            }
            let name = name(of: index)
            for entry in self[index].leaf.entries where !hides(entry, at: index, in: scope) {
                guard let registration = entry.registration, !filter.isOwnOnly || isOwn(entry, at: index, of: scope.top)
                else { continue }
                let member = NameMember(entry: entry, registration: registration, name: name)
                if isWanted(member) { members.append(member) }
            }
        }
        visit(scope.top)
        var steps = 0
        records.forEach(withPrefix: PackedName.key(of: top)) { name in
            if let index = index(of: name.name) { visit(index) }
            steps += 1
            return members.count < count && steps < Self.maxNamesPerReadWithHidden
        }
        return members
    }
}

extension RegisteredNames {
    fileprivate func isHostName(_ name: [UInt8]) -> Bool { derivedNames.kind(of: name) == .host }
}
