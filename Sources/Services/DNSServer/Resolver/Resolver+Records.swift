package import DNSWire
import RegistryStore

/// The records at one name: those of its zone file, its dynamic records and the registrations at or below it.
extension Resolver {

    /// Returns the RDATA of an RRset. If the set is too large for a message, returns a random contiguous sample.
    package func data(_ set: ServedZone.RecordSet, of zone: ServedZone, _ lookup: inout Lookup) -> [[UInt8]] {
        guard lookup.canAfford(steps: set.count) else { return [] }
        guard set.count > ViewTree.sampleMembers else { return (0..<set.count).map { zone.rdata(set, $0) } }
        lookup.markSampled()
        let start = Int.random(in: 0..<set.count)
        return (0..<ViewTree.sampleMembers).map { zone.rdata(set, (start + $0) % set.count) }
    }

    /// Returns a name's records of `types`, from its zone file, its dynamic records and the registrations at or below
    /// it. `chain` holds the lowercased names followed so far, including this one.
    package func sections(
        at location: NameLocation, owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        if let file = location.file, file.isApex, let type = types.first,
            let sections = zones.signing?.apexSections(at: file, owner: owner, type: type, &lookup, using: self)
        {
            return sections
        }
        var sections = exactSections(at: location, owner: owner, types: types, chain: chain, &lookup)
        guard let first = sections.answers.first else {
            return registrationSections(at: location, owner: owner, types: types, chain: chain, &lookup)
        }
        if first.type == .cname { noteTagsHidden(byAliasAt: location, &lookup) }
        // CNAME, SOA and NS records exclude registrations. Other types are merged with them, but override tags.
        guard location.node != nil, ![.cname, .soa, .ns].contains(first.type) else {
            sections.unifiesTTL = false
            return sections
        }
        let outerPriorities = lookup.zoneFilePriorities
        lookup.zoneFilePriorities = Set(sections.answers.compactMap(\.srvPriority))
        let more = registrationSections(at: location, owner: owner, types: types, chain: chain, &lookup)
        lookup.zoneFilePriorities = outerPriorities
        // Without registrations in the response, the records keep their own TTL.
        if more.answers.isEmpty { sections.unifiesTTL = false }
        sections.answers += more.answers
        sections.additionals += more.additionals
        sections.policy = more.policy
        return sections
    }

    /// Returns the records that exist only at their exact name: those of the zone file, and dynamic records.
    ///
    /// - Parameter mayAlias: False if the name has data that `location` does not show.
    package func exactSections(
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
        sections.additionals += localAddresses(of: target, &lookup) ?? []
    }

    /// Returns the zone file's records at a name.
    private func fileSections(
        at location: NameLocation, owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        guard let file = location.file else { return Sections() }
        let authority = file.zone.authority
        if file.isApex, types == [.soa], authority.isKnown {
            let current = authority.applying(serialAfterUpdates(of: file.zone, &lookup))
            return Sections(answers: [soaRecord(of: current, owner: owner, ttl: authority.ttl, &lookup)])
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
    package func soaRecord(
        of zone: ServedZone.Authority, owner: [UInt8], ttl: UInt32, _ lookup: inout Lookup
    ) -> PlainRecord {
        let override = zones.authoritySettings.soaOverrides[zone.apex]
        if override != nil || zones.authoritySettings.allowsTransfers { lookup.depend(on: .serials) }
        let zone = zone.applying(override)
        var rdata = zone.mname + zone.rname
        // Without a serial from a zone file, the serial is the Unix time rounded down to the hour.
        let hour = lookup.inputs.unixSeconds / 3600 * 3600
        if zone.serial == nil {
            lookup.validUntil = min(
                lookup.validUntil, lookup.inputs.now + (hour + 3600 - lookup.inputs.unixSeconds) * 1000)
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
        if let members = siteMembers(at: location, &lookup) {
            guard !members.isEmpty else { return Sections(end: lookup.awaitsSite ? .unanswered : .records) }
            return sections(of: members, at: location, owner: owner, types: types, chain: chain, &lookup)
        }
        guard let node = location.node else {
            return Sections(answers: defaultNameServerAddresses(at: location, owner: owner, types: types))
        }
        if types == [.ptr], ReverseName.isReverse(node.name) {
            return Sections(answers: reverseNames.keyPointers(at: node, owner: owner, &lookup))
        }
        let members = members(below: node, filter: memberFilter(at: location, types: types), types: types, &lookup)
        return sections(of: members, at: location, owner: owner, types: types, chain: chain, &lookup)
    }

    private func sections(
        of members: [NameMember], at location: NameLocation, owner: [UInt8], types: Set<RRType>, chain: [[UInt8]],
        _ lookup: inout Lookup
    ) -> Sections {
        let name: [UInt8]? = location.node?.name
        // The host of a reverse key is the target of a PTR record, not of an alias.
        let isReverse: Bool = name.map(ReverseName.isReverse) ?? false
        let mayAlias = location.file?.hasRecords != true && location.dynamic?.hasData != true && !isReverse
        if types == [.cname] {
            guard mayAlias else { return Sections() }
            return cnameSections(of: members, owner: owner, depth: name.map(TreeName.labelCount), &lookup)
        }
        guard types.isDisjoint(with: Self.addressTypes) else {
            return policySections(of: grouped(members, &lookup), &lookup) {
                addressSections(of: $0, owner: owner, types: types, chain: chain, mayAlias: mayAlias, &$1)
            }
        }
        let sections = sections(of: members, owner: owner, &lookup)
        guard sections.answers.isEmpty, mayAlias, members.count == 1 else { return sections }
        return aliasSections(of: members[0], owner: owner, chain: chain, &lookup)
    }

    /// Returns the records of the queried type for `members`.
    package func sections(of members: [NameMember], owner: [UInt8], _ lookup: inout Lookup) -> Sections {
        switch lookup.type {
        case .a, .aaaa:
            policySections(of: grouped(members, &lookup), &lookup) { members, lookup in
                addressSections(
                    of: members, owner: owner, types: [lookup.type], chain: [TreeName.folded(owner)], mayAlias: true,
                    &lookup)
            }
        case .srv: policySections(of: grouped(members, &lookup), &lookup) { serviceRecords($0, owner: owner, &$1) }
        case .txt: Sections(answers: textRecords(grouped(members, &lookup), owner: owner, &lookup))
        case .mx: mailRecords(members, owner: owner, &lookup)
        case .cname: cnameSections(of: members, owner: owner, depth: nil, &lookup)
        default: Sections()
        }
    }

    /// Returns the serial for the answer to an SOA query, or nil if the zone has its own or that of transfers.
    private func serialAfterUpdates(of zone: ServedZone, _ lookup: inout Lookup) -> SOAOverride? {
        guard !zones.authoritySettings.allowsTransfers, !zone.isPresigned else { return nil }
        let now = lookup.inputs.unixSeconds
        return view.read { $0.updateSerials.serial(of: zone.authority, unixSeconds: now) }.map { serial in
            // An ANY response includes the record, and is cached.
            lookup.depend(on: .anyChange)
            return SOAOverride(serial: serial)
        }
    }
}

/// Combines dynamic records with the other data at their name.
///
/// They are added to the RRsets of the zone file and of the registrations, and hide only those of a tag. A CNAME in the
/// file hides all dynamic records.
extension Resolver {
    /// Returns the dynamic records at a lowercased name, or nil if there are none at or below it.
    package func dynamicRRsets(at name: [UInt8]) -> DynamicRRsets? {
        // Every dynamic name is in the table, which can be read without the lock.
        guard !isForUpdate, view.hasDynamicRecords, table.find(name) != nil else { return nil }
        return view.read { $0.tree.dynamic[name] }
    }

    /// Adds the dynamic records of `types` to the zone file's records at a location.
    ///
    /// - Parameter mayAlias: False if the name has data that `location` does not show.
    package func addDynamicRecords(
        at location: NameLocation, owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], mayAlias: Bool,
        to sections: inout Sections, _ lookup: inout Lookup
    ) {
        guard let dynamic = location.dynamic, !dynamic.isEmpty else { return }
        guard location.file?[.cname] == nil else {
            lookup.notes?.note(hidden: dynamic.records, because: "the zone file has a CNAME at the name")
            return
        }
        if mayAlias, let alias = dynamicAlias(at: location, &lookup) {
            lookup.notes?.note(served: [alias], ttl: alias.ttl)
            let record = PlainRecord(owner: owner, type: .cname, ttl: alias.ttl, data: .name(alias.rdata))
            sections = self.sections(of: record, types: types, chain: chain, &lookup)
            return
        }
        for type in types.sorted(by: { $0.rawValue < $1.rawValue }) where type != .cname {
            guard let set = dynamic[type], lookup.canAfford(steps: set.records.count) else { continue }
            let records = set.records.filter { isVisible($0, lookup) }
            guard !records.isEmpty else { continue }
            var ttl = set.ttl
            for index in sections.answers.indices where sections.answers[index].type == type {
                ttl = min(ttl, sections.answers[index].ttl)
                sections.answers[index].ttl = ttl
            }
            lookup.notes?.note(served: records, ttl: ttl)
            for record in records {
                add(
                    .init(owner: owner, type: type, ttl: ttl, data: PlainRecord.data(type, record.rdata)),
                    to: &sections, &lookup)
            }
        }
    }

    /// Whether the client may see a record. Like an instance's, a reverse name's PTR record is hidden from clients that
    /// may not query its target.
    func isVisible(_ record: DynamicRecord, _ lookup: Lookup) -> Bool {
        guard !domains.isOpenToAll, record.type == .ptr, ReverseName.isReverse(record.owner.wire),
            let tenant = domains.owner(of: TreeName.folded(record.rdata))
        else { return true }
        return mayQuery(tenant, lookup)
    }

    /// Returns the dynamic records of the query type at a reverse name outside all zones. Nil if there are none.
    func dynamicReverseSections(_ lookup: inout Lookup) -> (sections: Sections, location: NameLocation)? {
        let name = lookup.queryName
        guard let dynamic = dynamicRRsets(at: name) else { return nil }
        let location = NameLocation(node: names.node(of: name), dynamic: dynamic)
        var sections = Sections(unifiesTTL: false)
        addDynamicRecords(
            at: location, owner: name, types: [lookup.type], chain: [name], mayAlias: true, to: &sections, &lookup)
        // A new zone above the name changes the response.
        lookup.depend(on: .anyChange)
        return sections.answers.isEmpty ? nil : (sections, location)
    }
}

/// The apex NS records of zones whose file has none, or that have no file.
///
/// A registry domain lists the keys below `ns.dns.<domain>`, as in SkyDNS. Without them, a zone has one NS record for
/// its *default name server*, which resolves to the addresses of this server.
extension Resolver {
    package func apexNameServers(of zone: ServedZone, owner: [UInt8], _ lookup: inout Lookup) -> Sections {
        let registered = zone.authority.isDomain ? nameServerRecords(owner: owner, &lookup) : Sections()
        guard registered.answers.isEmpty, let server = defaultNameServer(of: zone) else { return registered }
        let hosts = zone.authority.isDomain ? registeredHosts(at: server, owner: owner, &lookup) : []
        guard hosts.isEmpty else { return Sections(answers: hosts) }
        lookup.notes?.note(.name, "The zone lists no name servers, so its NS record names this server.")
        return Sections(
            answers: [PlainRecord(owner: owner, type: .ns, ttl: zone.authority.ttl, data: .name(server))],
            additionals: localAddresses(of: server, &lookup) ?? [])
    }

    /// Returns NS records for the host names that are registered at or below the default name server. They make it an
    /// alias, which must not be the target of an NS record (RFC 2181 §10.3).
    private func registeredHosts(at server: [UInt8], owner: [UInt8], _ lookup: inout Lookup) -> [PlainRecord] {
        guard domains.mayShow(server, lookup.tenant), let node = names.node(of: server) else { return [] }
        var seen: Set<[UInt8]> = []
        return members(below: node, &lookup).compactMap { member in
            guard let alias = aliasRecord(of: member, owner: server), let host = alias.target,
                seen.insert(TreeName.folded(host)).inserted
            else { return nil }
            return PlainRecord(
                owner: owner, type: .ns, ttl: alias.ttl, deadlineSlot: alias.deadlineSlot, data: .name(host))
        }
    }

    /// Returns the addresses of this server if `location` is a default name server that has no records of its own.
    package func defaultNameServerAddresses(at location: NameLocation, owner: [UInt8], types: Set<RRType>)
        -> [PlainRecord]
    {
        guard let file = location.file, !file.hasRecords, !types.isDisjoint(with: Self.addressTypes),
            defaultNameServer(of: file.zone) == file.node.name,
            location.dynamic?.records.contains(where: { Self.addressTypes.contains($0.type) }) != true
        else { return [] }
        return zones.authoritySettings.serverAddresses
            .compactMap { PlainRecord(address: $0, owner: owner, ttl: file.zone.authority.ttl) }
            .filter { types.contains($0.type) }
    }

    /// A zone that needs a default name server was built with that name.
    private func defaultNameServer(of zone: ServedZone) -> [UInt8]? {
        guard !zones.authoritySettings.serverAddresses.isEmpty, let name = zone.authority.defaultNameServer,
            zone.find(name, table) != nil, let apex = zone.find(zone.authority.apex, table), apex[.ns] == nil
        else { return nil }
        return name
    }
}
