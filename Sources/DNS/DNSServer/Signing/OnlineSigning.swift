import DNSWire

/// The signer, and the zones that it signed when a `ZoneTable` was built. A response uses one such snapshot throughout.
struct OnlineSigning: Sendable {
    let signer: any ZoneSigner
    let denialMode: DenialMode
    /// The name and the apex RRsets of each signed zone, by its apex in wire format.
    private let apexes: [[UInt8]: (name: OwnerName, records: [Zone.RRset])]

    init(_ signer: any ZoneSigner, zones: SignedZones) {
        self.signer = signer
        denialMode = zones.denialMode
        apexes = Dictionary(uniqueKeysWithValues: zones.apexRecords.map { ($0.key.wire, ($0.key, $0.value)) })
    }

    /// Whether there is a key for the zone with this apex.
    func hasKey(for apex: [UInt8]) -> Bool { apexes[apex] != nil }

    /// Returns nil if the zone is not signed online. A pre-signed zone never is.
    func onlineZone(_ zone: ServedZone) -> OnlineZone? {
        guard zone.presigned == nil, let apex = apexes[zone.authority.apex] else { return nil }
        return OnlineZone(served: zone, apex: apex.name, apexRecords: apex.records, signer: signer, mode: denialMode)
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

extension RRType {
    /// Whether signing may add records of this type at an apex.
    var isSigningMetadata: Bool { self == .dnskey || self == .cds || self == .cdnskey || self == .nsec3param }
}
