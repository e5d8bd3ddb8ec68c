import DNSWire
import RegistryStore

/// Resolves the names and reverse names of the `ProvidedDomain`. The results have no location, because their responses
/// are cached in `ProvidedResponses`.
extension Resolver {
    /// Resolves a name below the domain.
    func findProvided(in domain: ProvidedDomain, zone: Int, _ lookup: inout Lookup) -> LookupResult {
        let owner = lookup.question
        let labels = TreeName.labels(of: owner).dropLast(domain.name.labelCount).map {
            String(decoding: $0, as: UTF8.self)
        }
        let changes = domain.changeCount
        let answer = domain.provider.find(labels, type: lookup.type)
        if let notes = lookup.notes {
            notes.setSource(domain.source)
            notes.note(.name, domain.provider.explain(labels))
        }
        var key = ProvidedResponses.Key(name: owner, scope: answer.scope, changes: changes, zone: zone)
        switch answer.content {
        case .notLoaded:
            lookup.awaitsProvider = true
            return .sections(Sections(end: .unanswered), nil)
        case .missing(let labelCount):
            key.name = TreeName.stripped(owner, max(0, labels.count - labelCount))
            key.isMissing = true
            // A zone file or another zone may have names below the missing one.
            if !zones.isAboveZone(key.name), zones.zones[zone]?.find(key.name, table) == nil { lookup.cache(as: key) }
            return .nxdomain(zone: zone)
        case .alias(let target):
            lookup.cache(as: key)
            let alias = PlainRecord(owner: owner, type: .cname, ttl: domain.ttl, data: .name(target.wire))
            return .sections(sections(of: alias, types: [lookup.type], chain: [owner], &lookup), nil)
        case .records(let records):
            guard lookup.canAfford(steps: records.count) else { return .sections(Sections(), nil) }
            lookup.cache(as: key)
            return .sections(Self.sections(of: records, owner: owner, ttl: domain.ttl), nil)
        }
    }

    /// Returns the provider's PTR records for the query name, or nil if it has none. They hide those of instances with
    /// the same address, but not the records that a zone file, a dynamic update or a reverse key has at that name.
    func findProvidedPointers(_ lookup: inout Lookup) -> LookupResult? {
        let owner = lookup.question
        guard lookup.type == .ptr, let domain = configuration.providedDomain, !isForUpdate,
            let address = ReverseName.address(owner), mayQuery(Domains.defaultTenant, lookup)
        else { return nil }
        let changes = domain.changeCount
        guard let (targets, scope) = domain.provider.pointers(to: address), exactLocation(of: owner) == nil,
            let zone = zone(of: owner) ?? zone(of: domain.name.wire)
        else { return nil }
        guard lookup.canAfford(steps: targets.count) else { return .sections(Sections(), nil) }
        lookup.notes?.setSource(domain.source)
        lookup.notes?.note(.name, "The address \(address.text) belongs to \(domain.summary).")
        if domains.isOpenToAll {
            lookup.cache(as: ProvidedResponses.Key(name: owner, scope: scope, changes: changes, zone: zone))
        }
        let records = targets.map { PlainRecord(owner: owner, type: .ptr, ttl: domain.ttl, data: .name($0.wire)) }
        return .sections(Sections(answers: records, unifiesTTL: false), nil)
    }

    /// Whether a reverse name may exist because of the provider's PTR records. It must then get NODATA, because
    /// NXDOMAIN would deny those records too (RFC 8020). Providers have no index of networks, so every network counts.
    func mayHaveProvidedPointers(atOrBelow name: [UInt8], _ lookup: Lookup) -> Bool {
        guard let domain = configuration.providedDomain, !isForUpdate, mayQuery(Domains.defaultTenant, lookup) else {
            return false
        }
        guard let address = ReverseName.address(name) else { return ReverseName.exactNetwork(name) != nil }
        return domain.provider.pointers(to: address) != nil
    }

    private static func sections(of records: [ProvidedRecord], owner: [UInt8], ttl: UInt32) -> Sections {
        func addressRecord(_ address: ServiceHost, at owner: [UInt8]) -> PlainRecord? {
            let type: RRType = if case .ipv4 = address { .a } else { .aaaa }
            return address.recordData.map { PlainRecord(owner: owner, type: type, ttl: ttl, data: $0) }
        }
        var sections = Sections(unifiesTTL: false)
        for record in records {
            switch record {
            case .address(let address):
                if let record = addressRecord(address, at: owner) { sections.answers.append(record) }
            case .service(let weight, let port, let target, let addresses):
                sections.answers.append(
                    PlainRecord(owner: owner, type: .srv, ttl: ttl, data: .srv(0, weight, port, target.wire)))
                sections.additionals += addresses.compactMap { addressRecord($0, at: target.wire) }
            case .text(let text, let ttl):
                sections.answers.append(
                    PlainRecord(owner: owner, type: .txt, ttl: ttl, data: .bytes(characterStrings(Array(text.utf8)))))
            }
        }
        return sections
    }
}

extension Lookup {
    /// Records where the response is cached, unless the name is an alias target. An ANY query looks its name up several
    /// times, and the first lookup has the oldest data.
    fileprivate mutating func cache(as key: ProvidedResponses.Key) {
        if outerChain.isEmpty, providedKey == nil { providedKey = key }
    }
}
