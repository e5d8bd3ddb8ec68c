import DNSWire

/// Makes a stub zone inside a signed zone look like a delegation to validators, which would otherwise reject its
/// records. The responses are not cached, because the view does not track stub zones.
extension Resolver {
    /// Resolves a validator's DS query for the apex of such a stub zone from the parent side (RFC 4035 §3.1.4.1).
    /// Returns nil for any other name.
    func resolveStubDelegation(_ lookup: inout Lookup) -> Resolution? {
        let name = lookup.question
        guard isStubApex(name, lookup), let parent = zones.signedParent(of: name, table) else { return nil }
        let records = parent.find(name, table)?.records(.ds, owner: name) ?? []
        let answer = records.isEmpty ? .noData(.ds) : compose(Sections(answers: records, unifiesTTL: false), &lookup)
        return .answer(answer, location: nil)
    }

    /// Whether a lowercased name is the apex of a stub zone that applies to the client.
    func isStubApex(_ name: [UInt8], _ lookup: Lookup) -> Bool {
        router.stubs?.zone(for: name, includingDefault: mayQuery(Domains.defaultTenant, lookup))?.name.wire == name
    }

    /// Whether a stub zone that applies to the client lies below a lowercased name.
    func isAboveStubZone(_ name: [UInt8], _ lookup: Lookup) -> Bool {
        router.stubs?.hasZone(below: name, includingDefault: mayQuery(Domains.defaultTenant, lookup)) == true
    }
}

extension ZoneTable {
    /// Returns the zone that is authoritative for the DS records at a lowercased name, if it is signed.
    fileprivate func signedParent(of name: [UInt8], _ names: NameTable) -> ServedZone? {
        guard let number = TreeName.parent(of: name).flatMap({ number(of: $0, names) }), isSigned(number),
            let zone = zones[number], zone.cut(above: name, types: [.ds], names) == nil
        else { return nil }
        return zone
    }
}

extension AnswerEngine {
    /// Whether `resolveStubDelegation` answers the query in the scratch buffer, instead of the stub zone's servers.
    @inline(never)
    func isStubDelegationQuery(_ parsed: ParsedQuery) -> Bool {
        guard parsed.qtype == .ds, parsed.dnssecOK else { return false }
        let name = foldedName(parsed)
        return stubs?.zone(for: name, client: client)?.name.wire == name
            && view.base.zones.signedParent(of: name, view.table) != nil
    }
}
