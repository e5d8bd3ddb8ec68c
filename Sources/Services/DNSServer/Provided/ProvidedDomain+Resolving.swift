import DNSWire
import RegistryStore

/// Resolves the names and reverse names of a `ProvidedDomain`.
extension ProvidedDomain {
    /// Resolves a name below the domain.
    package func find(_ lookup: inout Lookup, zone: Int, using resolver: Resolver) -> LookupResult {
        let owner = lookup.queryName
        let labels = TreeName.labels(of: owner).dropLast(name.labelCount).map {
            String(decoding: $0, as: UTF8.self)
        }
        let answer = provider.find(labels, type: lookup.type)
        if let notes = lookup.notes {
            notes.setSource(source)
            notes.note(.name, provider.explain(labels))
        }
        lookup.depend(on: own(answer.scope))
        switch answer.content {
        case .notLoaded:
            lookup.awaitsProvider = true
            return .sections(Sections(end: .unanswered), nil)
        case .missing(let labelCount):
            let missing: [UInt8] = TreeName.stripped(owner, max(0, labels.count - labelCount))
            // A zone file or another zone may have names below the missing one.
            if lookup.outerChain.isEmpty, !resolver.zones.isAboveZone(missing),
                resolver.zones.zones[zone]?.find(missing, resolver.table) == nil
            {
                lookup.deniedName = missing
            }
            return .nxdomain(zone: zone)
        case .alias(let target):
            let alias = PlainRecord(owner: owner, type: .cname, ttl: ttl, data: .name(target.wire))
            return .sections(resolver.sections(of: alias, types: [lookup.type], chain: [owner], &lookup), .provided)
        case .records(let records):
            guard lookup.canAfford(steps: records.count) else { return .sections(Sections(), nil) }
            return .sections(self.records(records, owner: owner, ttl: ttl), .provided)
        }
    }

    /// Returns the provider's records for a PTR query, or nil if it has none.
    func findPointers(_ lookup: inout Lookup, using resolver: Resolver) -> LookupResult? {
        let owner = lookup.queryName
        guard let address = ReverseName.address(owner) else { return nil }
        guard let (targets, scope) = provider.pointers(to: address), resolver.exactLocation(of: owner) == nil else {
            return nil
        }
        guard lookup.canAfford(steps: targets.count) else { return .sections(Sections(), nil) }
        lookup.notes?.setSource(source)
        lookup.notes?.note(.name, "The address \(address.text) belongs to \(summary).")
        lookup.depend(on: own(scope))
        let records = targets.map { PlainRecord(owner: owner, type: .ptr, ttl: ttl, data: .name($0.wire)) }
        return .sections(Sections(answers: records, unifiesTTL: false), resolver.domains.isOpenToAll ? .provided : nil)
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
