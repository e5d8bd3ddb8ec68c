import DNSWire
import RegistryStore

/// Queries for the record types that DNSSEC adds.
extension Resolver {
    /// Returns the keys or the DS records at an apex. Returns nil for other names and types.
    func dnssecSections(
        at location: NameLocation, owner: [UInt8], types: Set<RRType>, _ lookup: inout Lookup
    ) -> Sections? {
        guard let file = location.file, file.isApex, let type = types.first else { return nil }
        let child = zones.signing?.onlineZone(file.zone)
        func records(_ signing: RRType) -> [PlainRecord] {
            (child?.apexRecords ?? []).filter { $0.type == signing }.flatMap { set in
                set.rdata.map { PlainRecord(owner: owner, type: type, ttl: set.ttl, data: .bytes($0)) }
            }
        }
        func records(in node: ZoneNode?, _ lookup: inout Lookup) -> [PlainRecord] {
            guard let node, let set = node[type] else { return [] }
            lookup.notes?.note(node, type, at: owner)
            return data(set, of: node.zone, &lookup).map {
                PlainRecord(owner: owner, type: type, ttl: set.ttl, data: .bytes($0))
            }
        }
        if type.isSigningMetadata, child != nil {
            return Sections(answers: records(type) + records(in: file, &lookup), unifiesTTL: false)
        }
        let apex = file.zone.authority.apex
        guard type == .ds, let parent = parentZone(ofApex: apex) else { return nil }
        lookup.dependsOnOthers = true
        var answers = records(in: zones.zones[parent]?.find(apex, table), &lookup)
        // If this server signs both zones, it maintains the chain of trust between them.
        if answers.isEmpty, onlineZone(parent) != nil { answers = records(.cds) }
        return Sections(
            answers: answers, unifiesTTL: false, end: answers.isEmpty ? .denied(.noError, zone: parent) : .records)
    }

    /// Resolves the queries whose records depend on the DO bit. Returns nil for any other query.
    func resolveDNSSECQuery(_ lookup: inout Lookup) -> Resolution? {
        guard lookup.variant == .dnssec, lookup.forwardedAnswer == nil else { return nil }
        switch lookup.type {
        case .ds: return resolveStubDelegation(&lookup)
        case .rrsig, .nsec: return resolveSignatureQuery(&lookup)
        default: return nil
        }
    }

    /// Resolves an RRSIG or NSEC query. Returns nil unless the zone is signed online.
    ///
    /// Neither type follows aliases. An RRSIG query gets the signatures of the records that an ANY query gets. For
    /// anything else the result is negative, and `addingProof` turns a compact denial into the answer.
    private func resolveSignatureQuery(_ lookup: inout Lookup) -> Resolution? {
        let (name, type) = (lookup.question, lookup.type)
        guard onlineZone(authoritativeZone(of: name, type: type)) != nil else { return nil }
        lookup.type = .any
        let found = findInHosts(&lookup) ?? findAny(&lookup)
        lookup.type = type
        guard lookup.missing.isEmpty else { return .external(lookup.missing) }
        switch found {
        case .nxdomain(let zone) where !isAboveOtherRoute(name): return .nxdomain(zone: zone)
        case .sections(var sections, _) where type == .rrsig && !sections.answers.isEmpty:
            sections.answers.removeAll { TreeName.folded($0.owner) != name }
            return .answer(
                compose(Sections(answers: sections.answers, unifiesTTL: sections.unifiesTTL), &lookup), location: nil)
        default: return .answer(.noData(type), location: nil)
        }
    }
}
