import DNSServer
import DNSWire

/// Responses from pre-signed zones.
extension SignedComposer {

    /// Adds the signatures and proofs of pre-signed zones to a response for a query with DO. The sections must already
    /// have the SOA or the referral that `sections.end` calls for.
    func addPresignedRecords(to sections: inout Sections, _ lookup: inout Lookup) {
        var proofs: [PlainRecord] = []
        sections.answers += signatures(for: sections.answers) { wildcard, name in
            proofs += proof(in: wildcard.zone, &lookup) { $0.expansion(of: wildcard, to: name) }
            return true
        }
        sections.authorities += signatures(for: sections.authorities) { _, _ in false }
        // Additional records are optional, so those from a wildcard stay unsigned instead of needing a proof.
        sections.additionals += signatures(for: sections.additionals) { _, _ in false }
        switch sections.end {
        case .denied(_, let number?):
            guard let zone = resolver.zones.zones[number] else { break }
            let name = sections.answers.lastName(from: lookup.queryName)
            proofs += proof(in: zone, &lookup) { $0.denial(of: name) }
        case .delegated(let cut): proofs += proof(in: cut.zone, &lookup) { $0.delegation(cut) }
        case .records, .denied, .notQueried, .unanswered, .loopOrTooLong: break
        }
        var seen = Set(sections.authorities)
        sections.authorities += proofs.filter { seen.insert($0).inserted }
    }

    /// Returns a proof, or nothing if the zone is not pre-signed or hashing its names needs the slow-query thread.
    private func proof(
        in zone: ServedZone, _ lookup: inout Lookup, _ select: (PresignedProofs) -> [PlainRecord]
    ) -> [PlainRecord] {
        guard let proofs = PresignedProofs(zone, resolver.table), lookup.canAfford(steps: proofs.steps, priority: .low)
        else { return [] }
        return select(proofs)
    }

    /// Returns the signatures that pre-signed zones have for the RRsets in `records`.
    ///
    /// - Parameter acceptsWildcard: Called with the wildcard and the lowercased owner of each expanded RRset. Returns
    ///   whether to include its signatures.
    private func signatures(
        for records: [PlainRecord], acceptsWildcard: (ZoneNode, [UInt8]) -> Bool
    ) -> [PlainRecord] {
        var seen: [[UInt8]: Set<RRType>] = [:]
        var signatures: [PlainRecord] = []
        for record in records where !record.isExternal && record.type != .rrsig {
            let name = TreeName.folded(record.owner)
            guard seen[name, default: []].insert(record.type).inserted,
                let source = source(of: record.type, at: name),
                source.node.name == name || acceptsWildcard(source, name)
            else { continue }
            signatures += source.signatures(of: record.type, owner: record.owner, ttl: record.ttl)
        }
        return signatures
    }

    /// Returns the name or wildcard of a pre-signed zone that an RRset comes from.
    private func source(of type: RRType, at name: [UInt8]) -> ZoneNode? {
        guard
            let zone = resolver.zone(of: type == .ds ? TreeName.parent(of: name) ?? name : name).flatMap({
                resolver.zones.zones[$0]
            }),
            zone.isPresigned, zone.cut(above: name, types: [type], resolver.table) == nil,
            resolver.zones.hostsAnswer(for: name, types: [type], resolver.table)?.isOverride != true,
            let node = zone.find(name, resolver.table) ?? resolver.coveringWildcard(name)?.file
        else { return nil }
        return type == .soa || node[type] != nil ? node : nil
    }

}
