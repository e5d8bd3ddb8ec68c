import DNSClient
import DNSWire
import RegistryStore

/// Where the records of a name in one of our zones come from. The resolver tries the providers in this order, and the
/// first that has a result decides.
///
/// A feature does not add a case. It adds a `NameScheme`, which `featureDomain` consults.
enum NameProvider: CaseIterable {
    /// A delegation or a DNAME above the name in the zone file.
    case zoneCut
    /// Another server, for the DS records of a signed zone whose parent is not ours.
    case parentServer
    /// A zone file that was signed offline, which hides all other data.
    case presignedZone
    /// The domain of a feature, such as Consul's names or Kubernetes cluster DNS, unless its zone file has the name.
    case featureDomain
    /// `local.dns.<domain>`, for `--local`.
    case localAlias
    /// The PTR records of provided domains, instances and reverse keys.
    case reverseName
    /// SkyDNS's `*` and `any` in the query name.
    case queryWildcard
    /// RFC 2782 and DNS-SD names, such as `_web._tcp`.
    case serviceName
    /// The zone file's records, the dynamic records and the registrations at the name, or those of another site.
    case ownRecords
    /// `ZONE._zone.SERVICE` and its parent.
    case zoneName
    /// The names that `regdns doctor` looks up.
    case probeName
    /// A wildcard of the zone file or of a dynamic update (RFC 4592).
    case coveringWildcard

    static let ordered: [NameProvider] = allCases
}

/// The path of a cache miss, from top to bottom. `DNSView.resolve` calls it, and then signs and caches the response.
extension Resolver {
    /// Resolves a lowercased query name. Questions that must be forwarded first end up in `lookup.missing`.
    func resolve(_ lookup: inout Lookup) -> ComposedResult {
        // Hosts files override everything.
        let listed = findInHosts(&lookup)
        // A query that has been forwarded comes back if its CNAME chain leads to another route.
        if listed == nil, let sections = forwardedSections(&lookup) { return finish(sections, location: nil, &lookup) }
        lookup.acceptsAddressList =
            lookup.inputs.variant == .plain && lookup.notes == nil && (lookup.type == .a || lookup.type == .aaaa)
        // The most common names skip the providers, and get the same records as from `ownRecords`.
        if listed == nil, lookup.inputs.variant == .plain, let plain = plainAnswer(&lookup) { return plain }
        switch listed ?? (lookup.type == .any ? findAny(&lookup) : find(&lookup)) {
        case .sections(let sections, let location): return finish(sections, location: location, &lookup)
        case .nxdomain where isAboveOtherRoute(lookup.queryName): return finish(Sections(), location: nil, &lookup)
        case .nxdomain(let zone): return .nxdomain(zone: zone)
        case .forward:
            // Blocklists apply only to names that would be forwarded.
            guard let blocked = zones.hosts?.blockedResponse(&lookup, using: self) else { return .forward }
            // `finish` would turn an empty response into NODATA with an SOA, which only our zones have.
            var answer: ComposedAnswer = compose(blocked, &lookup)
            if case .denied(let rcode, _) = blocked.end { answer.rcode = rcode }
            answer.authoritative = true
            return .answer(answer, location: nil)
        }
    }

    /// Finds the records for a lowercased query name, or for an alias target that is resolved like one.
    package func find(_ lookup: inout Lookup) -> LookupResult {
        guard let number = zone(of: lookup.queryName), let zone = zones.zones[number] else {
            return ReverseName.isReverse(lookup.queryName) ? reverseNames.findOutsideZones(&lookup) : .forward
        }
        lookup.notes?.note(zone)
        let found = exactLocation(of: lookup.queryName)
        for provider in NameProvider.ordered {
            guard let result = find(in: provider, zone, number: number, found: found, &lookup) else { continue }
            if lookup.awaitsSite, case .nxdomain = result { break }
            return result
        }
        return lookup.awaitsSite ? .sections(Sections(end: .unanswered), nil) : .nxdomain(zone: number)
    }

    /// Returns nil if the name is not the provider's.
    ///
    /// - Parameter found: The data at exactly the query name.
    private func find(
        in provider: NameProvider, _ zone: ServedZone, number: Int, found: NameLocation?, _ lookup: inout Lookup
    ) -> LookupResult? {
        let name = lookup.queryName
        // With client restrictions, another client may get PTR records that this one does not.
        var isCacheable: Bool { domains.isOpenToAll || !ReverseName.isReverse(name) }
        switch provider {
        case .zoneCut:
            guard zone.hasCuts, let cut = zone.cut(above: name, types: [lookup.type], table) else { return nil }
            guard cut.isDelegation, resolvesDelegation(through: router.forwardRoute(of: name), &lookup) else {
                return .sections(sections(beyond: cut, of: name, types: [lookup.type], chain: [name], &lookup), nil)
            }
            lookup.notes?.note(cut, .ns, at: name, isSource: false)
            return .forward
        case .parentServer: return forwardsDSQuery(zone: number, &lookup) ? .forward : nil
        case .presignedZone: return zone.isPresigned ? findPresigned(found, zone: number, &lookup) : nil
        case .featureDomain:
            guard let scheme = zone.authority.scheme, name != zone.authority.apex, found?.file == nil else {
                return nil
            }
            return scheme.find(&lookup, zone: number, using: self)
        case .localAlias:
            guard let local = configuration.local, isLocalAlias(name) else { return nil }
            lookup.notes?.note(name, aliasOf: local.wire)
            guard domains.mayShow(local.wire, lookup.tenant), let location = exactLocation(of: local.wire) else {
                return .nxdomain(zone: number)
            }
            return find(at: location, isCacheable: false, &lookup)
        case .reverseName:
            guard ReverseName.isReverse(name) else { return nil }
            if let provided = reverseNames.providedPointers(&lookup) { return provided }
            return reverseNames.sections(inZoneAt: found, &lookup).map { .sections($0, nil) }
        case .queryWildcard:
            guard found?.file?.hasRecords != true, let pattern = WildcardPattern(name, in: zone),
                matches(pattern, zone, &lookup)
            else { return nil }
            return QueryWildcards(resolver: self).find(pattern, found: found, zone: number, &lookup)
        case .serviceName:
            guard let service = VirtualName(name, in: zone) else { return nil }
            lookup.notes?.note(service)
            let result = ServiceNames(resolver: self).find(service, found: found, zone: number, &lookup)
            // A dynamic wildcard covers such a name, unless it belongs to a service.
            guard case .nxdomain = result, coveringWildcard(name)?.dynamic != nil,
                !instanceNames(for: name).contains(where: { belongsToService($0) })
            else { return result }
            return nil
        case .ownRecords:
            guard let found, !yieldsToZoneName(found) else { return nil }
            return find(at: found, isCacheable: isCacheable, &lookup)
        case .zoneName:
            guard zone.authority.isDomain, !isForUpdate, let zoneName = ZoneName(name) else { return nil }
            return find(zoneName, &lookup)
        case .probeName:
            guard isProbeName(name, in: zone) else { return nil }
            lookup.isOpenEnded = true
            let record = PlainRecord(address: ServiceHost(text: ProbeName.address), owner: name, ttl: 0)
            return .sections(
                Sections(answers: record.map { lookup.type == .a ? [$0] : [] } ?? [], unifiesTTL: false), nil)
        case .coveringWildcard:
            lookup.isOpenEnded = true
            guard var wildcard = coveringWildcard(name) else { return nil }
            if wildcard.dynamic != nil {
                wildcard.synthesized = .registry
                lookup.depend(on: .anyChange)
            }
            return find(at: wildcard, isCacheable: isCacheable && wildcard.dynamic != nil, &lookup)
        }
    }

    /// Resolves the query name from the hosts files. Returns nil if it is not listed.
    package func findInHosts(_ lookup: inout Lookup) -> LookupResult? {
        let name = lookup.queryName
        guard var sections = zones.hosts?.sections(of: name, types: [lookup.type], &lookup, using: self) else {
            return nil
        }
        // There is no SOA for a negative response outside our zones.
        if zone(of: name) == nil, !sections.end.isInconclusive { sections.end = .notQueried }
        return .sections(sections, nil)
    }

    /// Finds the records for a query name that is in the pre-signed zone `number` and not beyond a cut.
    private func findPresigned(_ exact: NameLocation?, zone number: Int, _ lookup: inout Lookup) -> LookupResult {
        let (name, type) = (lookup.queryName, lookup.type)
        if exact == nil { lookup.isOpenEnded = true }
        guard let location = exact ?? coveringWildcard(name) else { return .nxdomain(zone: number) }
        // These types exist beside a CNAME, so the alias is not followed (RFC 4035 §2.5).
        if type == .rrsig || type == .nsec, let file = location.file, file[type] != nil {
            lookup.notes?.note(file, type, at: name)
            return .sections(Sections(answers: file.records(type, owner: name), unifiesTTL: false), nil)
        }
        return .sections(sections(at: location, owner: name, types: [type], chain: [name], &lookup), exact)
    }

    /// Returns the records of `location` under the query name.
    private func find(at location: NameLocation, isCacheable: Bool, _ lookup: inout Lookup) -> LookupResult {
        let name = lookup.queryName
        let sections = sections(at: location, owner: name, types: [lookup.type], chain: [name], &lookup)
        // A domain's SOA serial changes with time, so SOA responses are not cached.
        return .sections(sections, isCacheable && lookup.type != .soa ? location : nil)
    }

    /// Whether `*` and `any` act as SkyDNS wildcards. They always do in a registry domain. In other zones they do only
    /// if something is registered at or below the pattern's base.
    private func matches(_ pattern: WildcardPattern, _ zone: ServedZone, _ lookup: inout Lookup) -> Bool {
        if zone.authority.isDomain { return true }
        lookup.depend(onName: pattern.base)
        return hasMembers(pattern.base, &lookup)
    }

    /// Whether a name has a label that acts as a SkyDNS wildcard.
    package func isQueryWildcard(_ name: [UInt8], in zone: ServedZone, _ lookup: inout Lookup) -> Bool {
        WildcardPattern(name, in: zone).map { matches($0, zone, &lookup) } ?? false
    }

    /// Whether `find` may synthesize a response for a name that has no data of its own.
    package func isSynthesized(_ name: [UInt8], _ lookup: inout Lookup) -> Bool {
        guard let zone = servedZone(of: name), !zone.isPresigned else { return false }
        if isLocalAlias(name) || (zone.authority.scheme != nil && name != zone.authority.apex) { return true }
        if isQueryWildcard(name, in: zone, &lookup) { return true }
        return VirtualName(name, in: zone) != nil || isProbeName(name, in: zone)
            || zone.authority.isDomain && ZoneName(name) != nil
            || siteContent(at: name, beside: NameLocation(node: node(of: name)))?.exists == true
    }

    private func isProbeName(_ name: [UInt8], in zone: ServedZone) -> Bool {
        zone.authority.isDomain && ProbeName.matches(name, apex: zone.authority.apex)
    }

    // MARK: ANY queries, which get as many RRsets as fit in a small response (RFC 8482 section 4.1)

    /// The types to include, in priority order. Some programs use ANY to get both address types in one query.
    private static let wantedTypes: [RRType] = [.a, .aaaa, .srv, .mx, .txt, .ns, .soa, .ptr]
    /// RRsets after the first are added only while the response stays within this size.
    private static let maxAnyResponseBytes = UDPSizes.maxAnyResponse

    /// Looks up each candidate type in turn and combines the RRsets.
    package func findAny(_ lookup: inout Lookup) -> LookupResult {
        defer { lookup.type = .any }
        // Only reverse names are answered outside our zones.
        let types = zone(of: lookup.queryName) == nil ? [.ptr] : Self.wantedTypes + otherTypes(of: lookup.queryName)
        var combined = Sections()
        var cacheLocation: NameLocation?
        for type in types {
            // An alias has no other RRsets, and the client most likely wants the target's addresses.
            let isAlias = combined.answers.contains { $0.type == .cname }
            guard Self.addressTypes.contains(type) || (!isAlias && lookup.missing.isEmpty) else { break }
            lookup.type = type
            let found = find(&lookup)
            guard case .sections(let more, let location) = found else { return found }
            // Cache the response where a single-type one would be cached, because it is expensive for a large set.
            if type == types.first { cacheLocation = location }
            switch more.end {
            // This outcome applies to all types, even if the parent side has a DS record.
            case .delegated where more.answers.isEmpty, .denied(.yxDomain, _): return found
            default: break
            }
            guard !more.answers.isEmpty else {
                if combined.answers.isEmpty, more.end.isInconclusive { combined.end = more.end }
                continue
            }
            // Add only whole RRsets, because a cache would treat a partial one as complete. The first may be truncated,
            // with TC set.
            let answers = combined.answers + more.answers
            let messageSize = Self.messageSize(of: answers, queryName: lookup.queryName)
            guard combined.answers.isEmpty || messageSize <= Self.maxAnyResponseBytes else { continue }
            combined = Sections(
                answers: answers, unifiesTTL: combined.unifiesTTL && more.unifiesTTL,
                isAuthoritative: more.isAuthoritative)
            combined.rotates = more.rotates
            if messageSize > Self.maxAnyResponseBytes { break }
        }
        return .sections(combined, cacheLocation)
    }

    /// Returns the types at `name` that only a zone file or a dynamic update can provide.
    private func otherTypes(of name: [UInt8]) -> [RRType] {
        let location = location(of: name)
        var types = location?.file?.types ?? []
        types += (location?.dynamic?.dataTypes ?? []).filter { !types.contains($0) }
        return types.filter { !Self.wantedTypes.contains($0) && ![.cname, .rrsig, .nsec, .nsec3].contains($0) }
    }

    /// Returns the size in bytes of a message with `answers` and an OPT record.
    private static func messageSize(of answers: [PlainRecord], queryName: [UInt8]) -> Int {
        var writer = BodyWriter(queryName: queryName)
        for record in Set(answers) { writer.append(record) }
        // An OPT record without options takes 11 bytes.
        return writer.messageBytes + 11
    }
}
