import DNSWire

/// Names from the hosts files, as query names and as targets.
extension Resolver {
    /// Whether a lowercased name is in the hosts files and the client may see it. Outside our zones, that requires
    /// recursion, like any external name. For other clients, the name resolves as if it were not listed.
    func isListedForClient(_ name: [UInt8], _ lookup: inout Lookup) -> Bool {
        guard let hosts = zones.hosts, let listing = hosts.listing(of: name.span),
            zone(of: name) != nil || isAllowedRecursion(&lookup)
        else { return false }
        // The target of a PTR record may be in a domain that the client may not query.
        guard listing.isReverse, !domains.isOpenToAll, let owner = domains.owner(of: hosts.name(of: listing)) else {
            return true
        }
        lookup.isCacheable = false
        return mayQuery(owner, lookup)
    }

    /// Returns the records of a name, or nil if it is not listed or the client may not see it.
    func hostsSections(of owner: [UInt8], types: Set<RRType>, _ lookup: inout Lookup) -> Sections? {
        let name = TreeName.folded(owner)
        guard isListedForClient(name, &lookup), let answer = zones.hostsAnswer(for: owner, types: types, table) else {
            return nil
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
