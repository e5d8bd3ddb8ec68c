import DNSWire
import RegistryStore

/// The slow path: resolves a query from the zones and the tree.
extension Resolver {
    /// Resolves a lowercased query name. Questions that must be forwarded first end up in `lookup.missing`.
    func resolve(_ lookup: inout Lookup) -> Resolution {
        if let sections = forwardedSections(&lookup) { return finish(sections, location: nil, &lookup) }
        let listed = findInHosts(&lookup)
        if listed == nil, lookup.variant == .plain, let plain = plainAnswer(&lookup) { return plain }
        switch listed ?? (lookup.type == .any ? findAny(&lookup) : find(&lookup)) {
        case .sections(let sections, let location): return finish(sections, location: location, &lookup)
        case .nxdomain where isAboveOtherRoute(lookup.question): return finish(Sections(), location: nil, &lookup)
        case .nxdomain(let zone): return .nxdomain(zone: zone)
        case .forward: return .forward
        }
    }

    /// Finds the records for a lowercased query name.
    func find(_ lookup: inout Lookup) -> LookupResult {
        let name = lookup.question
        guard let number = zone(of: name), let zone = zones.zones[number] else {
            return findProvidedPointers(&lookup) ?? findReverse(&lookup)
        }
        lookup.notes?.note(zone)
        let types: Set<RRType> = [lookup.type]
        if let cut = zone.cut(above: name, types: types, table) {
            if cut.isDelegation, resolvesDelegation(through: router.forwardRoute(of: name), &lookup) {
                lookup.notes?.note(cut, .ns, at: name, isSource: false)
                return .forward
            }
            return .sections(sections(beyond: cut, of: name, types: types, chain: [name], &lookup), nil)
        }
        if forwardsDSQuery(zone: number, &lookup) { return .forward }
        if zone.presigned != nil { return findPresigned(zone: number, &lookup) }
        if let scheme = zone.authority.scheme, name != zone.authority.apex, exactLocation(of: name)?.file == nil {
            return scheme.find(&lookup, zone: number, using: self)
        }
        if let local = configuration.local, isLocalAlias(name) {
            lookup.notes?.note(name, aliasOf: local.wire)
            guard domains.mayShow(local.wire, lookup.tenant), let location = exactLocation(of: local.wire) else {
                return .nxdomain(zone: number)
            }
            return find(at: location, isCacheable: false, &lookup)
        }
        let found = exactLocation(of: name)
        let isReverse = ReverseName.isReverse(name)
        if isReverse, let pointers = findProvidedPointers(&lookup) { return pointers }
        if isReverse, let sections = reverseSections(inZoneAt: found, &lookup) { return .sections(sections, nil) }
        if found?.file?.hasRecords != true, found?.dynamic?.isEmpty != false,
            let pattern = WildcardPattern(name, in: zone),
            matches(pattern, zone, &lookup)
        {
            return findWildcard(pattern, isNew: found == nil, zone: number, &lookup)
        }
        if let service = VirtualName(name, domain: zone.authority.isDomain ? zone.authority.apex : nil) {
            lookup.notes?.note(service)
            return findVirtual(service, found: found, zone: number, &lookup)
        }
        // With client restrictions, another client may get PTR records that this one does not.
        if let found { return find(at: found, isCacheable: !isReverse || domains.isOpenToAll, &lookup) }
        lookup.isOpenEnded = true
        if let wildcard = coveringWildcard(name) { return find(at: wildcard, isCacheable: false, &lookup) }
        return .nxdomain(zone: number)
    }

    /// Returns the records of `location` under the query name.
    private func find(at location: NameLocation, isCacheable: Bool, _ lookup: inout Lookup) -> LookupResult {
        let name = lookup.question
        let sections = sections(at: location, owner: name, types: [lookup.type], chain: [name], &lookup)
        // A domain's SOA serial changes with time, so SOA responses are not cached.
        return .sections(sections, isCacheable && lookup.type != .soa ? location : nil)
    }

    /// Whether `*` and `any` act as SkyDNS wildcards. They always do in a registry domain. In other zones they do only
    /// if something is registered at or below the pattern's base.
    private func matches(_ pattern: WildcardPattern, _ zone: ServedZone, _ lookup: inout Lookup) -> Bool {
        if zone.authority.isDomain { return true }
        lookup.dependsOnOthers = true
        return hasMembers(pattern.base, &lookup)
    }

    /// Whether a name has a label that acts as a SkyDNS wildcard.
    func isQueryWildcard(_ name: [UInt8], in zone: ServedZone, _ lookup: inout Lookup) -> Bool {
        WildcardPattern(name, in: zone).map { matches($0, zone, &lookup) } ?? false
    }

    /// Whether `find` may synthesize a response for a name that has no data of its own.
    func isSynthesized(_ name: [UInt8], _ lookup: inout Lookup) -> Bool {
        guard let zone = zone(of: name).flatMap({ zones.zones[$0] }), zone.presigned == nil else { return false }
        if isLocalAlias(name) || (zone.authority.scheme != nil && name != zone.authority.apex) { return true }
        if isQueryWildcard(name, in: zone, &lookup) { return true }
        return VirtualName(name, domain: zone.authority.isDomain ? zone.authority.apex : nil) != nil
    }

    /// Returns the RDATA of an RRset. If the set is too large for a message, returns a random contiguous sample.
    func data(_ set: ServedZone.RecordSet, of zone: ServedZone, _ lookup: inout Lookup) -> [[UInt8]] {
        guard lookup.canAfford(steps: set.count) else { return [] }
        guard set.count > ViewTree.sampleMembers else { return (0..<set.count).map { zone.rdata(set, $0) } }
        lookup.markSampled()
        let start = Int.random(in: 0..<set.count)
        return (0..<ViewTree.sampleMembers).map { zone.rdata(set, (start + $0) % set.count) }
    }

    /// Returns a name's records of `types`, from its zone file, its dynamic records and the registrations at or below
    /// it. `chain` holds the lowercased names followed so far, including this one.
    func sections(
        at location: NameLocation, owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        if let sections = dnssecSections(at: location, owner: owner, types: types, &lookup) { return sections }
        var sections = exactSections(at: location, owner: owner, types: types, chain: chain, &lookup)
        guard let first = sections.answers.first else {
            return registrationSections(at: location, owner: owner, types: types, chain: chain, &lookup)
        }
        // CNAME, SOA and NS records exclude registrations. Other types are merged.
        guard location.node != nil, ![.cname, .soa, .ns].contains(first.type) else {
            sections.unifiesTTL = false
            return sections
        }
        let outerPriorities = lookup.zoneFilePriorities
        lookup.zoneFilePriorities = Set(sections.answers.compactMap(\.srvPriority))
        let more = registrationSections(at: location, owner: owner, types: types, chain: chain, &lookup)
        lookup.zoneFilePriorities = outerPriorities
        sections.answers += more.answers
        sections.additionals += more.additionals
        sections.policy = more.policy
        return sections
    }

    /// Returns the records that exist only at their exact name: those of the zone file, and dynamic records.
    ///
    /// - Parameter mayAlias: False if the name has data that `location` does not show.
    func exactSections(
        at location: NameLocation, owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], mayAlias: Bool = true,
        _ lookup: inout Lookup
    ) -> Sections {
        var sections = fileSections(at: location, owner: owner, types: types, chain: chain, &lookup)
        addDynamicRecords(
            at: location, owner: owner, types: types, chain: chain, mayAlias: mayAlias, to: &sections, &lookup)
        return sections
    }

    /// Adds an answer, and the local addresses of its target if it is an SRV, MX or NS record.
    func add(_ record: PlainRecord, to sections: inout Sections, _ lookup: inout Lookup) {
        sections.answers.append(record)
        guard record.type != .cname, record.type != .ptr, let target = record.target else { return }
        if zone(of: TreeName.folded(target)) != nil { lookup.dependsOnOthers = true }
        sections.additionals += localAddresses(of: target, &lookup) ?? []
    }

    /// Returns the zone file's records at a name.
    private func fileSections(
        at location: NameLocation, owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        guard let file = location.file else { return Sections() }
        let authority = file.zone.authority
        if file.isApex, types == [.soa], authority.isKnown {
            return Sections(answers: [soaRecord(of: authority, owner: owner, ttl: authority.ttl, &lookup)])
        }
        if !types.contains(.cname), let alias = file[.cname], let target = data(alias, of: file.zone, &lookup).first {
            lookup.notes?.note(file, .cname, at: owner)
            let record = PlainRecord(owner: owner, type: .cname, ttl: alias.ttl, data: .name(target))
            return self.sections(of: record, types: types, chain: chain, &lookup)
        }
        var sections = Sections()
        for type in types.sorted(by: { $0.rawValue < $1.rawValue }) {
            guard let set = file[type] else { continue }
            lookup.notes?.note(file, type, at: owner)
            for rdata in data(set, of: file.zone, &lookup) {
                let record = PlainRecord(owner: owner, type: type, ttl: set.ttl, data: PlainRecord.data(type, rdata))
                add(record, to: &sections, &lookup)
            }
        }
        return sections
    }

    /// Returns a zone's SOA record, for the answer section or (with the negative TTL) the authority section.
    func soaRecord(
        of zone: ServedZone.Authority, owner: [UInt8], ttl: UInt32, _ lookup: inout Lookup
    ) -> PlainRecord {
        let override = zones.authoritySettings.soaOverrides[zone.apex]
        // A new serial counts as a change of the view, which invalidates the responses that depend on others.
        if override != nil { lookup.dependsOnOthers = true }
        let zone = zone.applying(override)
        var rdata = zone.mname + zone.rname
        // Without a serial from a zone file, the serial is the Unix time rounded down to the hour.
        let hour = lookup.unixSeconds / 3600 * 3600
        if zone.serial == nil {
            lookup.validUntil = min(lookup.validUntil, lookup.now + (hour + 3600 - lookup.unixSeconds) * 1000)
        }
        let serial = zone.serial ?? UInt32(truncatingIfNeeded: hour)
        for value in [serial, zone.timers.0, zone.timers.1, zone.timers.2, zone.timers.3] {
            rdata += [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: value >> $0) }
        }
        return .init(owner: owner, type: .soa, ttl: ttl, data: .bytes(rdata))
    }

    /// Returns the records of the registrations at or below a name.
    private func registrationSections(
        at location: NameLocation, owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        if types == [.ns], let file = location.file, file.isApex,
            TreeName.folded(owner) == file.zone.authority.apex
        {
            return apexNameServers(of: file.zone, owner: owner, &lookup)
        }
        guard let node = location.node else {
            return Sections(answers: defaultNameServerAddresses(at: location, owner: owner, types: types))
        }
        // The host of a reverse key is the target of a PTR record, not of an alias.
        let isReverse = ReverseName.isReverse(node.name)
        if isReverse, types == [.ptr] { return Sections(answers: keyPointers(at: node, owner: owner, &lookup)) }
        let mayAlias = location.file?.hasRecords != true && location.dynamic?.hasData != true && !isReverse
        let members = members(below: node, ownOnly: !configuration.subtreeAnswers, &lookup)
        if types == [.cname] {
            guard mayAlias else { return Sections() }
            return cnameSections(of: members, owner: owner, depth: TreeName.labelCount(node.name), &lookup)
        }
        guard types.isDisjoint(with: Self.addressTypes) else {
            return routedSections(of: grouped(members, &lookup), &lookup) {
                addressSections(of: $0, owner: owner, types: types, chain: chain, mayAlias: mayAlias, &$1)
            }
        }
        let sections = sections(of: members, owner: owner, &lookup)
        guard sections.answers.isEmpty, mayAlias, members.count == 1 else { return sections }
        return aliasSections(of: members[0], owner: owner, chain: chain, &lookup)
    }

    /// Returns the records of the queried type for `members`.
    func sections(of members: [Member], owner: [UInt8], _ lookup: inout Lookup) -> Sections {
        switch lookup.type {
        case .a, .aaaa:
            routedSections(of: grouped(members, &lookup), &lookup) { members, lookup in
                addressSections(
                    of: members, owner: owner, types: [lookup.type], chain: [TreeName.folded(owner)], mayAlias: true,
                    &lookup)
            }
        case .srv: routedSections(of: grouped(members, &lookup), &lookup) { serviceRecords($0, owner: owner, &$1) }
        case .txt: Sections(answers: textRecords(grouped(members, &lookup), owner: owner, &lookup))
        case .mx: mailRecords(members, owner: owner, &lookup)
        case .cname: cnameSections(of: members, owner: owner, depth: nil, &lookup)
        default: Sections()
        }
    }

    // MARK: Finishing the response

    /// Composes the response, unless some questions must be forwarded first.
    private func finish(_ found: Sections, location: NameLocation?, _ lookup: inout Lookup) -> Resolution {
        if !lookup.missing.isEmpty { return .external(lookup.missing) }
        let location = lookup.externals.isEmpty && lookup.isCacheable ? location : nil
        lookup.isCacheable = location != nil
        if found.answers.isEmpty, !found.end.isInconclusive {
            var answer = ComposedAnswer.noData(lookup.type)
            answer.validUntil = lookup.validUntil
            return .answer(answer, location: location)
        }
        var sections = found
        var rcode = RCODE.noError
        switch found.end {
        case .denied(let code, let zone):
            rcode = code
            if let authority = zone.flatMap({ zones.zones[$0]?.authority }) {
                sections.authorities.append(
                    soaRecord(of: authority, owner: authority.apex, ttl: lookup.negativeTTL(in: authority), &lookup))
            }
        case .delegated(let cut):
            addReferral(to: cut, &sections, &lookup)
            sections.isAuthoritative = found.isAuthoritative && !found.answers.isEmpty
        case .unanswered where found.answers.isEmpty:
            rcode = .servFail
            sections.isAuthoritative = false
        case .records, .notQueried, .unanswered, .loopOrTooLong: break
        }
        var answer = compose(sections, &lookup)
        answer.rcode = rcode
        answer.authoritative = sections.isAuthoritative
        return .answer(answer, location: location)
    }

    /// Adds a delegation's NS records and the zone's glue for them.
    private func addReferral(to cut: ZoneNode, _ sections: inout Sections, _ lookup: inout Lookup) {
        guard let servers = cut[.ns] else { return }
        let zone = cut.zone
        for server in data(servers, of: zone, &lookup) {
            sections.authorities.append(.init(owner: cut.node.name, type: .ns, ttl: servers.ttl, data: .name(server)))
            guard let glue = zone.find(TreeName.folded(server), table) else { continue }
            for type in [RRType.a, .aaaa] {
                guard let addresses = glue[type] else { continue }
                sections.additionals += data(addresses, of: zone, &lookup).map {
                    .init(owner: server, type: type, ttl: addresses.ttl, data: .bytes($0))
                }
            }
        }
    }
}
