import DNSServer
package import DNSWire

/// The signer, and the zones that it signed when a `ZoneTable` was built. A response uses one such snapshot throughout.
struct Signing: ResponseSigner {
    /// Nil if only pre-signed zones are served.
    let signer: (any ZoneSigner)?
    let denialMode: DenialMode
    /// The name and the apex RRsets of each signed zone, by its apex in wire format.
    private let apexes: [[UInt8]: (name: OwnerName, records: [Zone.RRset])]

    init(_ signer: (any ZoneSigner)?, zones: SignedZones) {
        self.signer = signer
        denialMode = zones.denialMode
        apexes = Dictionary(uniqueKeysWithValues: zones.apexRecords.map { ($0.key.wire, ($0.key, $0.value)) })
    }

    /// Whether there is a key for the zone with this apex.
    func hasKey(for apex: [UInt8]) -> Bool { apexes[apex] != nil }

    /// Returns nil if the zone is not signed online. A pre-signed zone never is.
    func onlineZone(_ zone: ServedZone) -> OnlineZone? {
        guard let signer, !zone.isPresigned, let apex = apexes[zone.authority.apex] else { return nil }
        return OnlineZone(served: zone, apex: apex.name, apexRecords: apex.records, signer: signer, mode: denialMode)
    }

    // MARK: ResponseSigner

    var denialName: String { denialMode.rawValue }

    func signsOnline(_ zone: ServedZone) -> Bool { onlineZone(zone) != nil }

    func resolve(_ lookup: inout Lookup, using resolver: Resolver) -> ComposedResult? {
        SignedComposer(resolver: resolver, signing: self).resolveDNSSECQuery(&lookup)
    }

    func apexSections(at apex: ZoneNode, owner: [UInt8], type: RRType, _ lookup: inout Lookup, using resolver: Resolver)
        -> Sections?
    {
        SignedComposer(resolver: resolver, signing: self).apexSections(at: apex, owner: owner, type: type, &lookup)
    }

    func addingProof(to resolution: ComposedResult, _ lookup: inout Lookup, using resolver: Resolver) -> ComposedResult
    {
        SignedComposer(resolver: resolver, signing: self).addingProof(to: resolution, &lookup)
    }

    func compose(_ sections: Sections, _ lookup: inout Lookup, using resolver: Resolver) -> ComposedAnswer? {
        SignedComposer(resolver: resolver, signing: self).composeSigned(sections, &lookup)
    }
}

/// A zone whose responses this server signs.
struct OnlineZone {
    let served: ServedZone
    let apex: OwnerName
    /// The RRsets that signing adds at the apex.
    let apexRecords: [Zone.RRset]
    let signer: any ZoneSigner
    let mode: DenialMode
}

extension DNSView {
    /// Serves the signatures of pre-signed zones, and the DS records of inner zones. `use(signer:)` includes this.
    package func serveSignatures() { if base.zones.signing == nil { setSigning(Signing(nil, zones: SignedZones())) } }

    /// Signs the zones of `signer`, and follows its changes. Call this once, before the signer is reloaded.
    package func use(signer: any ZoneSigner) {
        setSigning(Signing(signer, zones: signer.signedZones))
        signer.observeChanges { [weak self] zones in
            // The view retains the signer, so capturing it here would be a cycle.
            guard let self, let signer = (base.zones.signing as? Signing)?.signer else { return }
            setSigning(Signing(signer, zones: zones))
        }
    }

    /// Whether `--dnssec-key` has a key for a zone.
    package func hasSigningKey(for apex: OwnerName) -> Bool {
        (base.zones.signing as? Signing)?.hasKey(for: apex.wire) == true
    }
}
