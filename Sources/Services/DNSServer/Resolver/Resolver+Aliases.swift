package import DNSWire
import RegistryStore

/// The outcome of following an alias chain.
package enum ChainEnd {
    /// The chain ends at records of the requested type.
    case records
    /// The last name does not exist or lacks the requested type, and determines the RCODE (RFC 6604 section 3). `zone`
    /// supplies the SOA (RFC 2308 section 2); it is nil if the denial came from upstream.
    case denied(RCODE, zone: Int?)
    /// The last name is delegated, so the client gets a referral (RFC 1034 section 4.3.2, step 3b).
    case delegated(ZoneNode)
    /// The last name was not resolved: it is external and not forwarded for this client, or it is another tenant's.
    case notQueried
    /// The last name is external and no upstream responded, or it belongs to the registry, which is not loaded yet.
    case unanswered
    /// The chain loops or is too long.
    case loopOrTooLong

    package var hasRecords: Bool { if case .records = self { true } else { false } }

    /// Whether records may exist that we don't know of. Such an outcome must not produce a denial, which clients would
    /// cache.
    var isInconclusive: Bool {
        switch self {
        case .delegated, .notQueried, .unanswered: true
        case .records, .denied, .loopOrTooLong: false
        }
    }
}

/// Alias resolution: CNAMEs and DNAMEs in zone files, and registrations whose host is a name.
extension Resolver {
    /// The maximum number of CNAMEs in a chain.
    package static let maxChainLength = 8

    /// Resolves the target of an alias for `types` by the target's own route, following further aliases.
    ///
    /// - Parameters:
    ///   - chain: The lowercased names followed so far.
    ///   - aliasOwner: The name whose alias this is, if it is not the last of `chain`.
    package func follow(
        _ target: [UInt8], types: Set<RRType>, chain: [[UInt8]], aliasOwner: [UInt8]? = nil, _ lookup: inout Lookup
    ) -> Sections {
        if let follower = lookup.inputs.aliasFollower { return follower(target, types, chain, self, &lookup) }
        let folded = TreeName.folded(target)
        guard lookup.outerChain.count + chain.count <= Self.maxChainLength, !chain.contains(folded),
            !lookup.outerChain.contains(folded)
        else { return Sections(end: .loopOrTooLong) }
        guard lookup.chainBudget > 0 else {
            lookup.isPartial = true
            return Sections(end: .loopOrTooLong)
        }
        lookup.chainBudget -= 1
        return sections(ofTarget: target, types: types, chain: chain, aliasOwner: aliasOwner, &lookup)
    }

    /// Like `follow`, without the checks for loops and limits.
    package func sections(
        ofTarget target: [UInt8], types: Set<RRType>, chain: [[UInt8]], aliasOwner: [UInt8]? = nil,
        _ lookup: inout Lookup
    ) -> Sections {
        let folded = TreeName.folded(target)
        depend(onTarget: folded, &lookup)
        let isShown = domains.mayShow(folded, lookup.tenant)
        if let from = aliasOwner ?? chain.last { lookup.notes?.note(alias: from, to: folded, isShown: isShown) }
        // Don't reveal whether a name of another tenant exists.
        guard isShown else { return Sections(end: .notQueried) }
        let route = route(of: folded, types: types, &lookup)
        if route == .hosts {
            return zones.hosts?.sections(of: target, types: types, &lookup, using: self) ?? Sections(end: .notQueried)
        }
        if let pointers = registeredPointers(at: folded, route: route, types: types, chain: chain, &lookup) {
            return pointers
        }
        if !hidesLocalData(route, of: folded),
            let local = localSections(of: target, route: route, types: types, chain: chain, &lookup)
        {
            if local.answers.isEmpty { limitNegativeTTL(of: folded, types: types, &lookup) }
            return local
        }
        return externalSections(of: target, through: route, types: types, chain: chain + [folded], &lookup)
    }

    /// Lets a response be cached only until a lowercased name that it refers to changes, or gets another route.
    func depend(onTarget name: [UInt8], _ lookup: inout Lookup) {
        // Any instance can take the address of a reverse name.
        lookup.depend(on: ReverseName.isReverse(name) ? .anyChange : ChangeScope(name: name))
        if router.stubs != nil { lookup.depend(on: StubMatcher.scope) }
    }

    /// Resolves the target of an alias from our zones and the registry. Returns nil if another server must be queried.
    private func localSections(
        of target: [UInt8], route: NameRoute, types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections? {
        let folded = TreeName.folded(target)
        if !lookup.inputs.knowsRegistry, isInRegistryDomain(folded) {
            lookup.validUntil = min(lookup.validUntil, lookup.inputs.now + Self.sampleMilliseconds)
            return Sections(end: .unanswered)
        }
        let zone = zone(of: folded)
        if let cut = zone.flatMap({ zones.zones[$0] })?.cut(above: folded, types: types, table) {
            if cut.isDelegation, resolvesDelegation(through: route, &lookup) { return nil }
            return sections(beyond: cut, of: target, types: types, chain: chain + [folded], &lookup)
        }
        let exact = zone == nil && lookup.tenant != Domains.defaultTenant ? nil : exactLocation(of: folded)
        let hasOwnData =
            exact.map { $0.node != nil && !yieldsToZoneName($0) } == true || exact?.file?.hasRecords == true
        // An instance's address adds PTR records to its reverse name, and makes that name exist for all other types.
        let dependsOnAddresses = zone != nil && (types == [.ptr] || exact == nil) && ReverseName.isReverse(folded)
        if dependsOnAddresses || (!hasOwnData && isSynthesized(folded, &lookup)) {
            return sections(asQueryFor: folded, types: types, chain: chain, &lookup)
        }
        // Which wildcard covers a missing name depends on its ancestors.
        if exact == nil, zone != nil { lookup.depend(on: .anyChange) }
        guard let location = exact ?? coveringWildcard(folded) else {
            return zone.map { missingSections(at: folded, zone: $0, &lookup) }
        }
        var sections = sections(at: location, owner: target, types: types, chain: chain + [folded], &lookup)
        if sections.answers.isEmpty, sections.end.hasRecords { sections.end = .denied(.noError, zone: zone) }
        return sections
    }

    /// Returns a zone file's alias followed by the records of its target. The alias is included even if the target does
    /// not resolve.
    package func sections(
        of alias: PlainRecord, types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        var sections = Sections()
        if !types.contains(.cname), let target = alias.target {
            sections = follow(target, types: types, chain: chain, &lookup)
        }
        sections.answers.insert(alias, at: 0)
        sections.unifiesTTL = false
        return sections
    }

    // MARK: Delegations and DNAMEs

    /// Returns the response for a name at or below a cut: either a referral, or the DNAME, its synthesized CNAME and
    /// the records of the new name (RFC 6672 section 3.2).
    func sections(
        beyond cut: ZoneNode, of name: [UInt8], types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        guard !cut.isDelegation, let set = cut[.dname], let target = data(set, of: cut.zone, &lookup).first else {
            lookup.notes?.note(cut, .ns, at: name)
            return Sections(end: .delegated(cut))
        }
        lookup.notes?.note(cut, .dname, at: name)
        let redirection = PlainRecord(owner: cut.node.name, type: .dname, ttl: set.ttl, data: .bytes(target))
        let renamed = name.dropLast(cut.node.nameLength) + target
        guard renamed.count <= TreeName.maxBytes else {
            return Sections(answers: [redirection], unifiesTTL: false, end: .denied(.yxDomain, zone: nil))
        }
        let alias = PlainRecord(owner: name, type: .cname, ttl: set.ttl, data: .name(Array(renamed)))
        var sections = sections(of: alias, types: types, chain: chain, &lookup)
        sections.answers.insert(redirection, at: 0)
        return sections
    }

    // MARK: Registrations

    /// Returns the CNAME for a registration whose host is a name, or nil if the host is an address or not a valid name.
    package func aliasRecord(of member: NameMember, owner: [UInt8]) -> PlainRecord? {
        guard case .name(let text) = member.registration.host, let target = TreeName.make(text: text),
            !TreeName.endsInNumber(target)
        else { return nil }
        return .init(
            owner: owner, type: .cname, ttl: ttl(of: member), deadlineSlot: member.entry.deadlineSlot,
            data: .name(target))
    }

    /// The response to a CNAME query: the alias that an A query for the same name returns. As in SkyDNS, a plain etcd
    /// key is an alias only at its own name.
    ///
    /// - Parameter depth: the label count of the name in the tree that was queried; nil for wildcards and other
    ///   synthesized names.
    func cnameSections(of members: [NameMember], owner: [UInt8], depth: Int?, _ lookup: inout Lookup) -> Sections {
        guard !configuration.flattensAliases else { return Sections() }
        let grouped = applyingPolicy(to: self.grouped(members, &lookup), &lookup).members
        guard grouped.count == 1, !lookup.locality.isNarrowed, let member = grouped.first,
            member.registration.instance != nil || (members.count == 1 && member.depth == depth),
            let alias = aliasRecord(of: member, owner: owner)
        else { return Sections() }
        lookup.notes?.use(member)
        return Sections(answers: [alias])
    }

    /// Whether to omit a registration's CNAME when its chain ends this way. SkyDNS returns NODATA for loops and for
    /// hosts in its own domain that lack the requested type.
    func isHidden(_ end: ChainEnd) -> Bool {
        switch end {
        case .denied(_, let zone): zone.flatMap { zones.zones[$0] }?.authority.isDomain ?? false
        case .loopOrTooLong: true
        case .records, .delegated, .notQueried, .unanswered: false
        }
    }

    /// Returns the CNAME and the target's records for a name whose only registration has no data of the queried type.
    func aliasSections(
        of member: NameMember, owner: [UInt8], chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        guard let alias = aliasRecord(of: member, owner: owner), let target = alias.target else { return Sections() }
        let folded = TreeName.folded(target)
        // As in SkyDNS, a registration with its own data is a service and has no other types. One that holds only an
        // external name is an alias for all types.
        let registration = member.registration
        let isService = registration.port != 0 || registration.mail || !registration.text.isEmpty
        guard !isService || zone(of: folded) != nil || location(of: folded, for: lookup.tenant) != nil else {
            return Sections()
        }
        // The records that define the host's zone are not valid at another name.
        guard !configuration.flattensAliases || DynamicRecord.supports(lookup.type) else { return Sections() }
        var sections = follow(target, types: [lookup.type], chain: chain, &lookup)
        if configuration.flattensAliases {
            switch sections.end {
            case .records, .denied, .loopOrTooLong:
                let answers = flattened(sections.answers, to: alias, types: [lookup.type], &lookup)
                if !answers.isEmpty { lookup.notes?.use(member) }
                return Sections(answers: answers, unifiesTTL: false)
            case .unanswered: return Sections(end: .unanswered)
            // Only the client can resolve the host.
            case .notQueried, .delegated: break
            }
        }
        if sections.answers.isEmpty, isHidden(sections.end) {
            // For these query types, return the CNAME as long as the host exists.
            guard case .denied(.noError, _) = sections.end else { return Sections() }
        }
        lookup.notes?.use(member)
        sections.answers.insert(alias, at: 0)
        sections.unifiesTTL = false
        return sections
    }

    // MARK: Targets of SRV, MX and NS records, and aliases that are resolved like a query

    /// Returns the records that this server has for the addresses of a target, or nil if it has no data at that name.
    package func localAddresses(of target: [UInt8], _ lookup: inout Lookup) -> [PlainRecord]? {
        let name = TreeName.folded(target)
        let isInZone: Bool = zone(of: name) != nil
        if isInZone || !lookup.dependencies.isEmpty { depend(onTarget: name, &lookup) }
        if isInZone, exactLocation(of: name) == nil { lookup.depend(on: .anyChange) }
        let route = route(of: name, types: Self.addressTypes, &lookup)
        let notes = lookup.suspendNotes()
        defer { lookup.notes = notes }
        if route == .hosts {
            guard domains.mayShow(name, lookup.tenant) else { return [] }
            return zones.hosts?.sections(of: target, types: Self.addressTypes, &lookup, using: self)?.answers ?? []
        }
        guard !hidesLocalData(route, of: name), let location = location(of: name, for: lookup.tenant) else {
            return nil
        }
        return sections(at: location, owner: target, types: Self.addressTypes, chain: [name], &lookup).answers
    }

    /// Returns the records for the addresses of a target from other servers. All have the same TTL, as in SkyDNS.
    package func externalAddresses(of target: [UInt8], _ lookup: inout Lookup) -> [PlainRecord] {
        let name = TreeName.folded(target)
        guard domains.mayShow(name, lookup.tenant) else { return [] }
        let route = route(of: name, types: Self.addressTypes, &lookup)
        if route.stubZone == nil, zone(of: name) != nil, !resolvesDelegation(through: route, &lookup) { return [] }
        let found = externalSections(
            of: target, through: route, types: Self.addressTypes, chain: [name], ttl: ExternalAnswer.maxTargetTTL,
            &lookup)
        return found.end.hasRecords ? found.answers : []
    }

    /// Returns the PTR records for an alias target outside our zones, or nil if the registry has none.
    func registeredPointers(
        at name: [UInt8], route: NameRoute, types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections? {
        guard types == [.ptr], route.stubZone == nil, zone(of: name) == nil else { return nil }
        return sections(asQueryFor: name, types: types, chain: chain, &lookup)
    }

    /// Resolves an alias target that has no node of its own, such as a wildcard pattern, a Consul name or the reverse
    /// name of an instance, exactly as if it were the query name. Returns nil if such a query would be forwarded.
    ///
    /// - Parameter chain: The lowercased names that were followed before `name`.
    func sections(
        asQueryFor name: [UInt8], types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections? {
        let outer = (queryName: lookup.queryName, type: lookup.type, chain: lookup.outerChain)
        // The notes describe how registrations match the query name, not this one.
        let notes = lookup.suspendNotes()
        defer {
            (lookup.queryName, lookup.type, lookup.outerChain) = outer
            lookup.notes = notes
        }
        // With client restrictions, another client may get PTR records that this one does not.
        if !domains.isOpenToAll, ReverseName.isReverse(name) { lookup.isCacheable = false }
        lookup.queryName = name
        lookup.outerChain += chain
        var combined: Sections?
        for type in types.sorted(by: { $0.rawValue < $1.rawValue }) {
            lookup.type = type
            switch find(&lookup) {
            case .forward: return nil
            case .nxdomain(let zone):
                lookup.depend(on: .anyChange)
                return missingSections(at: name, zone: zone, &lookup)
            case .sections(let found, let location):
                if location == nil { lookup.isCacheable = false }
                if combined?.answers.isEmpty ?? true { combined = found } else { combined?.answers += found.answers }
            }
        }
        if let found = combined, found.answers.isEmpty, found.end.hasRecords {
            combined?.end = .denied(.noError, zone: zone(of: name))
        }
        return combined
    }

    /// Returns the end of a chain whose last name was not found in one of our zones.
    func missingSections(at name: [UInt8], zone: Int, _ lookup: inout Lookup) -> Sections {
        // The zone file could not be read, so the name may exist.
        guard zones.zones[zone]?.authority.isKnown ?? true else { return Sections(end: .unanswered) }
        if mayBeUnknownEntry(name, lookup) {
            lookup.validUntil = min(lookup.validUntil, lookup.inputs.now + Self.sampleMilliseconds)
            return Sections(end: .unanswered)
        }
        let exists = isAboveOtherRoute(name) || isBetweenZones(name, lookup)
        return Sections(end: .denied(exists ? .noError : .nxDomain, zone: zone))
    }

    /// Whether a name that is missing from our zone exists nevertheless, because a forward zone or a name from the
    /// hosts files lies below it (RFC 8020).
    package func isAboveOtherRoute(_ name: [UInt8]) -> Bool {
        if zones.isAboveForwardZone(name, table) { return true }
        // A listed name gets here only if it is hidden from the client.
        return zones.hosts.map { $0.hasNames(atOrBelow: name.span) && !$0.contains(name) } ?? false
    }
}
