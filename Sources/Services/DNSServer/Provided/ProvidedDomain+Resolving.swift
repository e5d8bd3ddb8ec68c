import DNSWire
import RegistryStore

/// Resolves the names and reverse names of a `ProvidedDomain`. The results have no location, because their responses
/// are cached in `ProvidedResponses`.
extension ProvidedDomain {
    /// Resolves a name below the domain.
    package func find(_ lookup: inout Lookup, zone: Int, using resolver: Resolver) -> LookupResult {
        let owner = lookup.queryName
        let labels = TreeName.labels(of: owner).dropLast(name.labelCount).map {
            String(decoding: $0, as: UTF8.self)
        }
        let count: UInt64 = changes.count
        let answer = provider.find(labels, type: lookup.type)
        if let notes = lookup.notes {
            notes.setSource(source)
            notes.note(.name, provider.explain(labels))
        }
        var key = ProvidedResponses.Key(owner: changes, name: owner, scope: answer.scope, changes: count, zone: zone)
        switch answer.content {
        case .notLoaded:
            lookup.awaitsProvider = true
            return .sections(Sections(end: .unanswered), nil)
        case .missing(let labelCount):
            key.name = TreeName.stripped(owner, max(0, labels.count - labelCount))
            key.isMissing = true
            // A zone file or another zone may have names below the missing one.
            if !resolver.zones.isAboveZone(key.name), resolver.zones.zones[zone]?.find(key.name, resolver.table) == nil
            {
                lookup.cache(as: key)
            }
            return .nxdomain(zone: zone)
        case .alias(let target):
            lookup.cache(as: key)
            let alias = PlainRecord(owner: owner, type: .cname, ttl: ttl, data: .name(target.wire))
            return .sections(resolver.sections(of: alias, types: [lookup.type], chain: [owner], &lookup), nil)
        case .records(let records):
            guard lookup.canAfford(steps: records.count) else { return .sections(Sections(), nil) }
            lookup.cache(as: key)
            return .sections(self.records(records, owner: owner, ttl: ttl), nil)
        }
    }

    /// Returns the provider's records for a PTR query, or nil if it has none.
    func findPointers(_ lookup: inout Lookup, using resolver: Resolver) -> LookupResult? {
        let owner = lookup.queryName
        guard let address = ReverseName.address(owner) else { return nil }
        let count: UInt64 = changes.count
        guard let (targets, scope) = provider.pointers(to: address), resolver.exactLocation(of: owner) == nil,
            let zone = resolver.zone(of: owner) ?? resolver.zone(of: name.wire)
        else { return nil }
        guard lookup.canAfford(steps: targets.count) else { return .sections(Sections(), nil) }
        lookup.notes?.setSource(source)
        lookup.notes?.note(.name, "The address \(address.text) belongs to \(summary).")
        if resolver.domains.isOpenToAll {
            lookup.cache(
                as: ProvidedResponses.Key(owner: changes, name: owner, scope: scope, changes: count, zone: zone))
        }
        let records = targets.map { PlainRecord(owner: owner, type: .ptr, ttl: ttl, data: .name($0.wire)) }
        return .sections(Sections(answers: records, unifiesTTL: false), nil)
    }

    /// Whether a reverse name may exist because of the provider's PTR records. It must then get NODATA, because
    /// NXDOMAIN would deny those records too (RFC 8020). Providers have no index of networks, so every network counts.
    func mayHavePointers(atOrBelow name: [UInt8]) -> Bool {
        guard let address = ReverseName.address(name) else { return ReverseName.exactNetwork(name) != nil }
        return provider.pointers(to: address) != nil
    }

    private func records(_ records: [ProvidedRecord], owner: [UInt8], ttl: UInt32) -> Sections {
        var sections = Sections(unifiesTTL: false)
        for record in records {
            switch record {
            case .address(let address):
                if let record = PlainRecord(address: address, owner: owner, ttl: ttl) {
                    sections.answers.append(record)
                }
            case .service(let weight, let port, let target, let addresses):
                sections.answers.append(
                    PlainRecord(owner: owner, type: .srv, ttl: ttl, data: .srv(0, weight, port, target.wire)))
                sections.additionals += addresses.compactMap { PlainRecord(address: $0, owner: target.wire, ttl: ttl) }
            case .text(let text, let ttl):
                sections.answers.append(
                    PlainRecord(
                        owner: owner, type: .txt, ttl: ttl, data: .bytes(Resolver.characterStrings(Array(text.utf8)))))
            }
        }
        return sections
    }
}

extension Lookup {
    /// Records where the response is cached, unless the name is an alias target. An ANY query looks its name up several
    /// times, and the first lookup has the oldest data.
    mutating func cache(as key: ProvidedResponses.Key) {
        if outerChain.isEmpty, providedKey == nil { providedKey = key }
    }
}
