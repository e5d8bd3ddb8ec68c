import DNSWire

/// The addresses of SRV, MX and NS targets, and the alias targets that are resolved like a query of their own.
extension Resolver {
    /// Returns the records that this server has for the addresses of a target, or nil if it has no data at that name.
    func localAddresses(of target: [UInt8], _ lookup: inout Lookup) -> [PlainRecord]? {
        let name = TreeName.folded(target)
        let route = route(of: name, types: Self.addressTypes, &lookup)
        let notes = lookup.suspendNotes()
        defer { lookup.notes = notes }
        if route == .hosts {
            guard domains.mayShow(name, lookup.tenant) else { return [] }
            return hostsSections(of: target, types: Self.addressTypes, &lookup)?.answers ?? []
        }
        guard !hidesLocalData(route, of: name), let location = location(of: name, for: lookup.tenant) else {
            return nil
        }
        return sections(at: location, owner: target, types: Self.addressTypes, chain: [name], &lookup).answers
    }

    /// Returns the records for the addresses of a target from other servers. All have the same TTL, as in SkyDNS.
    func externalAddresses(of target: [UInt8], _ lookup: inout Lookup) -> [PlainRecord] {
        let name = TreeName.folded(target)
        guard domains.mayShow(name, lookup.tenant) else { return [] }
        let route = route(of: name, types: Self.addressTypes, &lookup)
        if route.stubZone == nil, zone(of: name) != nil, !resolvesDelegation(through: route, &lookup) { return [] }
        let found = externalSections(
            of: target, through: route, types: Self.addressTypes, chain: [name], ttl: ExternalAnswer.maxTargetTTL,
            &lookup)
        return found.end.hasRecords ? found.answers : []
    }

    /// Returns the registry's PTR records for an alias target outside our zones, or nil if it has none. They override
    /// forward zones and the upstreams.
    func registeredPointers(
        at name: [UInt8], route: Route, types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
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
        let outer = (question: lookup.question, type: lookup.type, chain: lookup.outerChain)
        // The notes describe how registrations match the query name, not this one.
        let notes = lookup.suspendNotes()
        defer {
            (lookup.question, lookup.type, lookup.outerChain) = outer
            lookup.notes = notes
        }
        // With client restrictions, another client may get PTR records that this one does not.
        if !domains.isOpenToAll, ReverseName.isReverse(name) { lookup.isCacheable = false }
        lookup.question = name
        lookup.outerChain += chain
        var combined: Sections?
        for type in types.sorted(by: { $0.rawValue < $1.rawValue }) {
            lookup.type = type
            switch find(&lookup) {
            case .forward: return nil
            case .nxdomain(let zone): return missingSections(at: name, zone: zone, &lookup)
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
        if mayBeInUnreadSource(name, lookup) {
            lookup.validUntil = min(lookup.validUntil, lookup.now + Self.sampleMilliseconds)
            return Sections(end: .unanswered)
        }
        let exists = isAboveOtherRoute(name) || isBetweenZones(name, lookup)
        return Sections(end: .denied(exists ? .noError : .nxDomain, zone: zone))
    }

    /// Whether a name that is missing from our zone exists nevertheless, because a forward zone or a name from the
    /// hosts files lies below it (RFC 8020).
    func isAboveOtherRoute(_ name: [UInt8]) -> Bool {
        if zones.isAboveForwardZone(name, table) { return true }
        // A listed name gets here only if it is hidden from the client.
        return zones.hosts.map { $0.hasNames(atOrBelow: name.span) && !$0.contains(name) } ?? false
    }
}
