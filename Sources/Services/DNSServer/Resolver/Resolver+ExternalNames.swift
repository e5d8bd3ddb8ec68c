package import DNSWire

/// The parts of a response that come from other servers, and the rules for which clients get them.
extension Resolver {
    /// Returns the route of a lowercased name for the client of `lookup`. See `mayUse` for whether it may be taken.
    package func route(of name: [UInt8], types: Set<RRType>, usesHosts: Bool = true, _ lookup: inout Lookup)
        -> NameRoute
    {
        let usesHosts = usesHosts && isListedForClient(name, &lookup)
        let route = router.route(of: name, types: types, usesHosts: usesHosts)
        guard route.stubZone != nil, !mayQuery(Domains.defaultTenant, lookup) else { return route }
        lookup.isCacheable = false
        return router.route(of: name, types: types, usesHosts: usesHosts, usesDefaultStubZones: false)
    }

    /// Whether an external route takes a name away from the registrations that spell it. The default upstreams do not:
    /// as in SkyDNS, an alias may lead to a key outside all zones.
    func hidesLocalData(_ route: NameRoute, of name: [UInt8]) -> Bool {
        switch route {
        case .stubZone: true
        case .forwardZone: zone(of: name) == nil
        case .hosts, .zone, .upstreams, .unavailable: false
        }
    }

    /// Whether the client may have a name resolved through an external route. If other clients may, the response is
    /// not cached.
    package func mayUse(_ route: NameRoute, _ lookup: inout Lookup) -> Bool {
        guard route.isExternal else { return false }
        lookup.isCacheable = false
        // A query from another server's stub zone is never passed on to a stub zone, where it could loop.
        if route.stubZone != nil { return !lookup.flags.isFromStubZone }
        return isAllowedRecursion(&lookup)
    }

    /// Whether the client is in the networks of `--allow-recursion`. A response that depends on this is not cached.
    func isAllowedRecursion(_ lookup: inout Lookup) -> Bool {
        lookup.isCacheable = false
        return router.rules.allows(lookup.inputs.caller?.client ?? lookup.inputs.client)
    }

    /// Whether a delegated name is resolved for the client, which otherwise gets a referral (RFC 1034 section 4.3.2).
    func resolvesDelegation(through route: NameRoute, _ lookup: inout Lookup) -> Bool {
        mayUse(route, &lookup) && lookup.flags.isRecursionDesired
    }

    /// Removes an alias chain whose target could not be resolved, so that a client that gets recursion gets SERVFAIL.
    /// Stub resolvers do not follow aliases, and would take the chain alone for NODATA (RFC 2308 §2.2).
    func failingUnresolvedAlias(_ found: Sections, _ lookup: inout Lookup) -> Sections {
        guard case .unanswered = found.end, !found.answers.isEmpty else { return found }
        let type = lookup.type
        guard !found.answers.contains(where: { $0.type == type }), isAllowedRecursion(&lookup),
            lookup.flags.isRecursionDesired
        else { return found }
        return Sections(end: .unanswered)
    }

    /// Whether this is a validator's DS query for the apex of a signed zone whose parent is on another server. The
    /// child cannot answer it, so it is forwarded if the client is allowed recursion (RFC 4035 §3.1.4.1).
    func forwardsDSQuery(zone number: Int, _ lookup: inout Lookup) -> Bool {
        guard lookup.type == .ds, lookup.inputs.variant == .dnssec, zones.isSigned(number),
            let parent = TreeName.parent(of: lookup.queryName), zone(of: parent) == nil
        else { return false }
        return resolvesDelegation(through: router.forwardRoute(of: parent), &lookup)
    }

    /// Whether the client may query the domains of a tenant.
    package func mayQuery(_ tenant: Int, _ lookup: Lookup) -> Bool {
        domains.isOpenToAll
            || (lookup.inputs.caller?.mayQuery(tenant, in: domains)
                ?? domains.clients.allow(lookup.inputs.client, tenant))
    }

    /// Returns the records of a target from the servers of its route. If they have not been fetched yet, adds the
    /// questions to `lookup.missing`.
    ///
    /// - Parameters:
    ///   - chain: The lowercased names followed so far, including this one.
    ///   - ttl: Replaces the TTL of the external records.
    func externalSections(
        of name: [UInt8], through route: NameRoute, types: Set<RRType>, chain: [[UInt8]], ttl: UInt32? = nil,
        _ lookup: inout Lookup
    ) -> Sections {
        var sections = Sections(end: .notQueried)
        guard mayUse(route, &lookup) else {
            lookup.notes?.note(unresolved: name, route: route)
            return sections
        }
        if let blocked = zones.hosts?.blockedSections(of: name, types: types, &lookup, using: self) { return blocked }
        let isShort: Bool = route == .upstreams && TreeName.labelCount(name) < configuration.ndots
        for type in types.sorted(by: { $0.rawValue < $1.rawValue }) {
            let question = ExternalQuestion(name: name, type: type, stubZone: route.stubZone)
            guard let answer = lookup.inputs.externals[question] else {
                lookup.missing.insert(question)
                continue
            }
            lookup.notes?.note(target: name, route: route, answer: answer)
            // The client may know a short name that the upstreams do not, for example from its hosts file.
            if isShort, answer.rcode != .noError { continue }
            let found = self.sections(of: answer, to: question, through: route, chain: chain, ttl: ttl, &lookup)
            // The records of one type outweigh a denial or a failure for another.
            if !sections.end.hasRecords { sections.end = found.end }
            sections.answers += found.answers
            sections.authorities = found.authorities
            if types.count == 1 { (sections.additionals, sections.policy) = (found.additionals, found.policy) }
        }
        return sections
    }

    /// Returns the response to a forwarded query whose CNAME chain must be checked, or nil for any other query.
    func forwardedSections(_ lookup: inout Lookup) -> Sections? {
        guard let answer = lookup.forwardedAnswer, !reverseNames.hasDerivedPointers(lookup) else { return nil }
        let (name, type) = (lookup.queryName, lookup.type)
        let route = route(of: name, types: [type], &lookup)
        // The chain may enter the first tenant's domain that it reaches, if the client could query that name itself.
        if let owner = answer.chain(from: name).dropFirst().lazy.compactMap(domains.owner(of:)).first,
            mayQuery(owner, lookup)
        {
            lookup.tenant = owner
            if let notes = lookup.notes, notes.caller.tenant != owner { lookup.notes = nil }
        }
        var sections = sections(
            of: answer, to: ExternalQuestion(name: name, type: type), through: route, chain: [name], ttl: nil, &lookup)
        sections.isAuthoritative = answer.isAuthoritative
        sections.unifiesTTL = false
        return sections
    }

    /// Takes an external response up to the first name of its chain that has another route, and continues from there.
    private func sections(
        of answer: ExternalAnswer, to question: ExternalQuestion, through route: NameRoute, chain: [[UInt8]],
        ttl: UInt32?,
        _ lookup: inout Lookup
    ) -> Sections {
        guard answer.rcode != .servFail else { return Sections(end: .unanswered) }
        func plain(_ record: ExternalAnswer.Record) -> PlainRecord { PlainRecord(external: record, ttl: ttl) }
        let names = question.type == .cname ? [] : answer.chain(from: TreeName.folded(question.name))
        for index in names.indices.dropFirst() where leaves(route, at: names[index], question.type, &lookup) {
            var sections = follow(
                names[index], types: [question.type], chain: chain, aliasOwner: names[index - 1], &lookup)
            sections.answers.insert(contentsOf: answer.records(of: names[..<index]).map(plain), at: 0)
            sections.authorities += answer.proofs.map(plain).filter { !sections.authorities.contains($0) }
            return sections
        }
        var sections = Sections(answers: answer.records.map(plain))
        if answer.rcode == .nxDomain || answer.records.isEmpty { sections.end = .denied(answer.rcode, zone: nil) }
        if lookup.forwardedAnswer != nil || answer.hasProofs { sections.authorities = answer.authorities.map(plain) }
        return sections
    }

    /// Whether a chain that came through `origin` continues on another route at `name`. If the client has no other
    /// route for the name, it gets the records that the first server sent.
    private func leaves(_ origin: NameRoute, at name: [UInt8], _ type: RRType, _ lookup: inout Lookup) -> Bool {
        let route = route(of: name, types: [type], &lookup)
        // This check has no chain that limits it, so it must not follow the aliases of a forward zone.
        let flags = lookup.flags
        lookup.flags.isRecursionDesired = false
        let pointers = registeredPointers(at: name, route: route, types: [type], chain: [], &lookup)
        lookup.flags = flags
        if pointers != nil { return true }
        switch route {
        case .zone, .hosts: return true
        case .stubZone, .forwardZone, .upstreams:
            return (route != origin || router.blocks(name, queryName: lookup.queryName))
                && mayUse(route, &lookup)
        case .unavailable: return false
        }
    }

    /// Whether a lowercased name is in the hosts files and the client may see it. Outside our zones, that requires
    /// recursion, like any external name. For other clients, the name resolves as if it were not listed.
    package func isListedForClient(_ name: [UInt8], _ lookup: inout Lookup) -> Bool {
        guard let hosts = zones.hosts, let listing = hosts.listing(of: name.span),
            zone(of: name) != nil || isAllowedRecursion(&lookup)
        else { return false }
        // The target of a PTR record may be in a domain that the client may not query.
        guard listing.isReverse, !domains.isOpenToAll, let owner = domains.owner(of: Array(hosts.name(of: listing)))
        else { return true }
        lookup.isCacheable = false
        return mayQuery(owner, lookup)
    }
}
