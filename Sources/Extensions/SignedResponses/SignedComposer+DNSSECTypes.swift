import DNSServer
import DNSWire
import RegistryStore

/// Queries for the record types that DNSSEC adds.
extension SignedComposer {
    /// See `ResponseSigner.apexSections`.
    func apexSections(at file: ZoneNode, owner: [UInt8], type: RRType, _ lookup: inout Lookup) -> Sections? {
        let child = signing.onlineZone(file.zone)
        func records(_ signing: RRType) -> [PlainRecord] {
            (child?.apexRecords ?? []).filter { $0.type == signing }.flatMap { set in
                set.rdata.map { PlainRecord(owner: owner, type: type, ttl: set.ttl, data: .bytes($0)) }
            }
        }
        func records(in node: ZoneNode?, _ lookup: inout Lookup) -> [PlainRecord] {
            guard let node, let set = node[type] else { return [] }
            lookup.notes?.note(node, type, at: owner)
            return resolver.data(set, of: node.zone, &lookup).map {
                PlainRecord(owner: owner, type: type, ttl: set.ttl, data: .bytes($0))
            }
        }
        if type.isSigningMetadata, child != nil {
            // The request to delete the DS records must be alone in its RRset, and both types must agree.
            if let rdata = Self.deleteRequests[type], let ttl = ttlOfDeleteRequest(at: file) {
                lookup.notes?.note(.name, "The zone file asks the parent zone to delete the DS records.")
                let record = PlainRecord(owner: owner, type: type, ttl: ttl, data: .bytes(rdata))
                return Sections(answers: [record], unifiesTTL: false)
            }
            return Sections(answers: records(type) + records(in: file, &lookup), unifiesTTL: false)
        }
        let apex = file.zone.authority.apex
        guard type == .ds, let parent = resolver.parentZone(ofApex: apex) else { return nil }
        lookup.depend(on: .anyChange)
        var answers = records(in: resolver.zones.zones[parent]?.find(apex, resolver.table), &lookup)
        // If this server signs both zones, it maintains the chain of trust between them.
        if answers.isEmpty, onlineZone(parent) != nil { answers = records(.cds) }
        return Sections(
            answers: answers, unifiesTTL: false, end: answers.isEmpty ? .denied(.noError, zone: parent) : .records)
    }

    /// `CDS 0 0 0 00` and `CDNSKEY 0 3 0 AA==` (RFC 8078 §4).
    private static let deleteRequests: [RRType: [UInt8]] = [.cds: [0, 0, 0, 0, 0], .cdnskey: [0, 0, 3, 0, 0]]

    /// Returns nil unless the zone file has one of `deleteRequests` at its apex.
    private func ttlOfDeleteRequest(at apex: ZoneNode) -> UInt32? {
        Self.deleteRequests.compactMap { type, rdata in
            apex[type].flatMap { set in (0..<set.count).contains { apex.zone.rdata(set, $0) == rdata } ? set.ttl : nil }
        }.min()
    }

    /// Resolves the queries whose records depend on the DO bit. Returns nil for any other query.
    func resolveDNSSECQuery(_ lookup: inout Lookup) -> ComposedResult? {
        guard lookup.forwardedAnswer == nil else { return nil }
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
    private func resolveSignatureQuery(_ lookup: inout Lookup) -> ComposedResult? {
        let (name, type) = (lookup.queryName, lookup.type)
        guard onlineZone(authoritativeZone(of: name, type: type)) != nil else { return nil }
        lookup.type = .any
        let found = resolver.findInHosts(&lookup) ?? resolver.findAny(&lookup)
        lookup.type = type
        guard lookup.missing.isEmpty else { return .external(MissingAnswers(lookup.missing)) }
        switch found {
        case .nxdomain(let zone) where !resolver.isAboveOtherRoute(name): return .nxdomain(zone: zone)
        case .sections(var sections, _) where type == .rrsig && !sections.answers.isEmpty:
            sections.answers.removeAll { TreeName.folded($0.owner) != name }
            return .answer(
                resolver.compose(Sections(answers: sections.answers, unifiesTTL: sections.unifiesTTL), &lookup),
                location: nil)
        default: return .answer(.noData(type), location: nil)
        }
    }
}

/// Makes a stub zone inside a signed zone look like a delegation to validators, which would otherwise reject its
/// records. The responses are not cached, because the view does not track stub zones.
extension SignedComposer {
    /// Resolves a validator's DS query for the apex of such a stub zone from the parent side (RFC 4035 §3.1.4.1).
    /// Returns nil for any other name.
    func resolveStubDelegation(_ lookup: inout Lookup) -> ComposedResult? {
        let name = lookup.queryName
        guard isStubApex(name, lookup), let parent = resolver.zones.signedParent(of: name, resolver.table) else {
            return nil
        }
        let records = parent.find(name, resolver.table)?.records(.ds, owner: name) ?? []
        let answer =
            records.isEmpty ? .noData(.ds) : resolver.compose(Sections(answers: records, unifiesTTL: false), &lookup)
        return .answer(answer, location: nil)
    }

    /// Whether a lowercased name is the apex of a stub zone that applies to the client.
    func isStubApex(_ name: [UInt8], _ lookup: Lookup) -> Bool {
        resolver.router.stubs?.zone(for: name, includingDefault: resolver.mayQuery(Domains.defaultTenant, lookup))?.name
            .wire == name
    }
}
