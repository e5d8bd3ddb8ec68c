import DNSServer
import DNSWire

/// Names from the hosts files and blocklists, as query names and as targets.
extension HostsTable {
    func sections(of owner: [UInt8], types: Set<RRType>, _ lookup: inout Lookup, using resolver: Resolver) -> Sections?
    {
        let name = TreeName.folded(owner)
        guard resolver.isListedForClient(name, &lookup),
            let answer = resolver.zones.hostsAnswer(for: owner, types: types, resolver.table)
        else { return nil }
        if let notes = lookup.notes {
            let what = answer.isOverride ? "all other records of this type" : "only its addresses"
            notes.note(
                .record, "\(notes.text(name)) is listed in \(answer.location), which overrides \(what) (--hosts).")
        }
        defer { if name == lookup.queryName { lookup.notes?.setSource(.hosts) } }
        var sections = Sections(answers: answer.records, unifiesTTL: false)
        if !answer.isOverride, let type = types.first {
            sections = otherSections(of: owner, type: type, &lookup, using: resolver)
        }
        if sections.answers.isEmpty, sections.end.hasRecords {
            sections.end = .denied(.noError, zone: resolver.zone(of: name))
        }
        return sections
    }

    /// Returns a listed name's records of a type that the hosts files do not override. Registrations and aliases are
    /// omitted, because the listed addresses replace them.
    private func otherSections(of owner: [UInt8], type: RRType, _ lookup: inout Lookup, using resolver: Resolver)
        -> Sections
    {
        let name = TreeName.folded(owner)
        let route = resolver.route(of: name, types: [type], usesHosts: false, &lookup)
        if route.isExternal {
            return forwardedSections(ofListed: owner, type: type, through: route, &lookup, using: resolver)
        }
        guard let zone = resolver.servedZone(of: name),
            zone.cut(above: name, types: [type], resolver.table) == nil,
            let location = resolver.exactLocation(of: name), location.file?[.cname] == nil
        else { return Sections() }
        var sections = resolver.exactSections(
            at: location, owner: owner, types: [type], chain: [name], mayAlias: false, &lookup)
        sections.unifiesTTL = false
        return sections
    }

    /// Returns another server's records for a listed name. NXDOMAIN becomes NODATA and CNAMEs are flattened, because a
    /// cache would apply either of them to the listed addresses too.
    private func forwardedSections(
        ofListed owner: [UInt8], type: RRType, through route: NameRoute, _ lookup: inout Lookup,
        using resolver: Resolver
    ) -> Sections {
        let name = TreeName.folded(owner)
        guard resolver.mayUse(route, &lookup), name != lookup.queryName || lookup.flags.isRecursionDesired,
            route != .upstreams || TreeName.labelCount(name) >= resolver.configuration.ndots
        else { return Sections() }
        let question = ExternalQuestion(name: owner, type: type, stubZone: route.stubZone)
        guard let answer = lookup.inputs.externals[question] else {
            lookup.missing.insert(question)
            return Sections(end: .notQueried)
        }
        lookup.notes?.note(target: name, route: route, answer: answer)
        if name == lookup.queryName { lookup.notes?.setSource(.forward) }
        guard answer.rcode != .servFail else { return Sections(end: .unanswered) }
        var sections = Sections(unifiesTTL: false, isAuthoritative: false)
        guard answer.rcode == .noError else { return sections }
        if answer.chain(from: name).count == 1 {
            sections.answers = answer.records.map { PlainRecord(external: $0) }
            if resolver.zone(of: name) == nil {
                sections.authorities = answer.authorities.map { PlainRecord(external: $0) }
            }
        } else if !type.definesZone {
            sections.answers = answer.records.filter { $0.type == type }.map { PlainRecord(external: $0, owner: owner) }
        }
        return sections
    }

    func blockedResponse(_ lookup: inout Lookup, using resolver: Resolver) -> Sections? {
        guard let rule = blocklists.match(lookup.queryName.span),
            resolver.mayUse(resolver.router.forwardRoute(of: lookup.queryName), &lookup)
        else { return nil }
        if !rule.action.blocks { note(rule, at: lookup.queryName, lookup) }
        return blockedSections(of: lookup.queryName, types: [lookup.type], &lookup, using: resolver)
    }

    func blockedSections(of owner: [UInt8], types: Set<RRType>, _ lookup: inout Lookup, using resolver: Resolver)
        -> Sections?
    {
        let name = TreeName.folded(owner)
        guard resolver.router.blocks(name, queryName: lookup.queryName), let rule = blocklists.match(name.span) else {
            return nil
        }
        note(rule, at: name, lookup)
        if rule.response == .nxDomain {
            return Sections(end: .denied(hasNames(atOrBelow: name.span) ? .noError : .nxDomain, zone: nil))
        }
        var sections = Sections(unifiesTTL: false)
        for type in [RRType.a, .aaaa] where types.contains(type) || (types.contains(.any) && type == .a) {
            let address = HostsAddress.unspecified(isIPv4: type == .a)
            sections.answers.append(PlainRecord(owner: owner, type: type, ttl: ttl, data: address.recordData))
        }
        if sections.answers.isEmpty { sections.end = .denied(.noError, zone: nil) }
        return sections
    }

    /// Records the rule that blocks or allows a name.
    private func note(_ rule: Blocklists.Match, at name: [UInt8], _ lookup: Lookup) {
        guard let notes = lookup.notes else { return }
        if name == notes.queryName, rule.action.blocks { notes.setSource(.blocklist) }
        let (verb, flag) = (
            rule.action.blocks ? "blocked" : "allowed", rule.action == .allow ? "allow" : "block"
        )
        notes.note(
            .record, "\(notes.text(name)) is \(verb) by \(blocklists.location(of: rule)) (--\(flag)list).")
    }
}
