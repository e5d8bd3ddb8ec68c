import DNSWire

/// Responses from pre-signed zones.
extension Resolver {
    /// Finds the records for a query name that is in the pre-signed zone `number` and not beyond a cut.
    func findPresigned(zone number: Int, _ lookup: inout Lookup) -> LookupResult {
        let (name, type) = (lookup.question, lookup.type)
        let exact = exactLocation(of: name)
        if exact == nil { lookup.isOpenEnded = true }
        guard let location = exact ?? coveringWildcard(name) else { return .nxdomain(zone: number) }
        // These types exist beside a CNAME, so the alias is not followed (RFC 4035 §2.5).
        if type == .rrsig || type == .nsec, let file = location.file, file[type] != nil {
            lookup.notes?.note(file, type, at: name)
            return .sections(Sections(answers: file.records(type, owner: name), unifiesTTL: false), nil)
        }
        return .sections(sections(at: location, owner: name, types: [type], chain: [name], &lookup), exact)
    }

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
            guard let zone = zones.zones[number] else { break }
            let name = lastName(of: sections.answers, from: lookup.question)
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
        guard let proofs = PresignedProofs(zone, table), lookup.canAfford(steps: proofs.steps, priority: .low) else {
            return []
        }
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
        guard let zone = zone(of: type == .ds ? TreeName.parent(of: name) ?? name : name).flatMap({ zones.zones[$0] }),
            zone.presigned != nil, zone.cut(above: name, types: [type], table) == nil,
            zones.hostsAnswer(for: name, types: [type], table) == nil,
            let node = zone.find(name, table) ?? coveringWildcard(name)?.file
        else { return nil }
        return type == .soa || node[type] != nil ? node : nil
    }

    /// Returns the lowercased name at the end of the CNAME chain that starts at `name`.
    private func lastName(of answers: [PlainRecord], from name: [UInt8]) -> [UInt8] {
        answers.reduce(name) { name, record in
            guard record.type == .cname, TreeName.folded(record.owner) == name else { return name }
            return record.target.map(TreeName.folded) ?? name
        }
    }
}
