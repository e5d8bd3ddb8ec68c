import DNSWire

/// Names from the hosts files, as query names and as targets.
extension Resolver {
    /// Whether the client may see a listed name. Outside our zones, that requires recursion, like any external name.
    func mayUseHosts(at name: [UInt8], _ lookup: inout Lookup) -> Bool {
        zone(of: name) != nil || isAllowedRecursion(&lookup)
    }

    /// Returns the records of a name, or nil if it is not listed or the client may not see it.
    func hostsSections(of owner: [UInt8], types: Set<RRType>, _ lookup: inout Lookup) -> Sections? {
        guard let answer = zones.hostsAnswer(for: owner, types: types, table) else { return nil }
        let name = TreeName.folded(owner)
        guard mayUseHosts(at: name, &lookup) else { return nil }
        // The target of a PTR record may be in a domain that the client may not query.
        if !domains.isOpenToAll, let owner = answer.records.first?.target.flatMap(domains.owner(of:)) {
            lookup.isCacheable = false
            guard mayQuery(owner, lookup) else { return nil }
        }
        lookup.notes?.note(answer, at: name)
        var sections = Sections(answers: answer.records, unifiesTTL: false)
        if answer.records.isEmpty { sections.end = .denied(.noError, zone: zone(of: name)) }
        return sections
    }

    /// Resolves the query name from the hosts files. Returns nil if it is not listed.
    func findInHosts(_ lookup: inout Lookup) -> LookupResult? {
        let name = lookup.question
        guard zones.hosts != nil, var sections = hostsSections(of: name, types: [lookup.type], &lookup) else {
            return nil
        }
        // There is no SOA for a negative response outside our zones.
        if zone(of: name) == nil { sections.end = .notQueried }
        return .sections(sections, nil)
    }
}
