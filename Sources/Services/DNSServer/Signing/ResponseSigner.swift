package import DNSWire

/// Adds signatures and proofs to responses. The `SignedResponses` module implements it.
///
/// It is immutable and is published with the zone table, so a response uses one set of keys throughout.
package protocol ResponseSigner: Sendable {
    /// Whether this server has keys for the zone. It never signs a pre-signed zone.
    func signsOnline(_ zone: ServedZone) -> Bool
    /// The value of `--dnssec-denial`, for explanations.
    var denialName: String { get }

    /// Resolves the queries with the DO bit whose records depend on that bit. Returns nil for any other query.
    func resolve(_ lookup: inout Lookup, using resolver: Resolver) -> ComposedResult?
    /// Returns the keys or the DS records at an apex. Returns nil for other types.
    func apexSections(at apex: ZoneNode, owner: [UInt8], type: RRType, _ lookup: inout Lookup, using resolver: Resolver)
        -> Sections?
    /// Turns NXDOMAIN or NODATA in a signed zone into a complete response. Other results are returned unchanged.
    func addingProof(to resolution: ComposedResult, _ lookup: inout Lookup, using resolver: Resolver) -> ComposedResult
    /// Signs and encodes the sections. Returns nil if they have nothing to sign and no signatures.
    func compose(_ sections: Sections, _ lookup: inout Lookup, using resolver: Resolver) -> ComposedAnswer?
}

/// Why a response lacks a signature. It must then be discarded.
package enum MissingSignature {
    /// The signature is not cached, and the calling thread may not sign.
    case notCached(SlowQueryQueue.Priority)
    case signingFailed
}

extension ZoneTable {
    /// Returns the zone that is authoritative for the DS records at a lowercased name, if it is signed.
    package func signedParent(of name: [UInt8], _ names: NameTable) -> ServedZone? {
        guard let number = TreeName.parent(of: name).flatMap({ number(of: $0, names) }), isSigned(number),
            let zone = zones[number], zone.cut(above: name, types: [.ds], names) == nil
        else { return nil }
        return zone
    }
}

extension AnswerEngine {
    /// Whether the `ResponseSigner` answers the query in the scratch buffer, instead of the stub zone's servers.
    @inline(never)
    func isStubDelegationQuery(_ parsed: ParsedQuery) -> Bool {
        guard parsed.qtype == .ds, parsed.dnssecOK else { return false }
        let name = foldedName(parsed)
        return stubs?.zone(for: name, client: client)?.name.wire == name
            && view.base.zones.signedParent(of: name, view.table) != nil
    }
}
