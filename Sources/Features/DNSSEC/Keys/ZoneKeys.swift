import DNSServer
import DNSWire
import SignedResponses

/// The roles of one zone's keys at one time: which are published, which sign what, and which belong in the parent.
struct ZoneKeys: Sendable {
    /// The TTL of the apex records in seconds, unless a key file has one.
    static let defaultTTL: UInt32 = 3_600

    let zone: OwnerName
    /// The keys in the DNSKEY RRset. The zone is unsigned if there are none.
    private(set) var published: [KeyPair] = []
    /// The keys that sign DNSKEY, CDS and CDNSKEY. They include the zone-signing keys, because the DS record of a
    /// SkyDNS zone refers to one.
    private(set) var keySetSigners: [KeyPair] = []
    /// The keys that sign all other RRsets.
    private(set) var dataSigners: [KeyPair] = []
    /// The keys in CDS and CDNSKEY (RFC 7344).
    private(set) var delegated: [DNSKEY] = []
    /// Where the keys' schedule cannot be followed.
    private(set) var problems: [String] = []

    init(zone: OwnerName, keys: [KeyPair], at now: Int64) {
        self.zone = zone
        for var key in keys where key.timing.isPublished(at: now) {
            if key.timing.isRevoked(at: now) { key.dnskey = key.dnskey.revoked }
            published.append(key)
        }
        let usable = published.filter { !$0.dnskey.isRevoked }
        guard !usable.isEmpty else {
            published = []
            problems = [
                "\(zone.textWithoutFinalDot) is not signed, because all of its keys are unpublished, revoked or "
                    + "deleted; add a key, or correct the times in the .private file"
            ]
            return
        }
        // Every RRset needs a signature of every algorithm in the DNSKEY RRset (RFC 4035 §2.2).
        for algorithm in KeyAlgorithm.allCases { assignRoles(usable.filter { $0.dnskey.algorithm == algorithm }, now) }
        // A revoked key proves its revocation by signing the DNSKEY RRset (RFC 5011 §2.1).
        keySetSigners += published.filter(\.dnskey.isRevoked)
    }

    /// Assigns the roles among the published keys of one algorithm.
    private mutating func assignRoles(_ keys: [KeyPair], _ now: Int64) {
        let hasKSK = keys.contains(where: \.dnskey.isKeySigningKey)
        let entryKeys = keys.filter { $0.dnskey.isKeySigningKey == hasKSK }
        var entrySigners = entryKeys.filter { $0.timing.isActive(at: now) }
        if entrySigners.isEmpty {
            // Following the schedule would make validation fail for the whole zone.
            entrySigners = entryKeys
            problems += entryKeys.map {
                "\($0.basename) is not active, but signs \(zone.textWithoutFinalDot) because no active key can "
                    + "replace it; add a key, or correct the times in the .private file"
            }
        }
        let zoneSigners = hasKSK ? keys.filter { !$0.dnskey.isKeySigningKey && $0.timing.isActive(at: now) } : []
        keySetSigners += entrySigners + zoneSigners
        dataSigners += zoneSigners.isEmpty ? entrySigners : zoneSigners
        for key in entryKeys {
            let isSigning = entrySigners.contains { $0.dnskey == key.dnskey }
            if key.timing.requestsDS(at: now, isSigning: isSigning) { delegated.append(key.dnskey) }
        }
    }

    func signers(of type: RRType) -> [KeyPair] {
        type == .dnskey || type == .cds || type == .cdnskey ? keySetSigners : dataSigners
    }

    /// The RRsets that signing adds at the apex.
    func apexRecords(_ mode: DenialMode) -> [Zone.RRset] {
        let ttl = published.compactMap(\.ttl).min() ?? Self.defaultTTL
        let records: [(RRType, [[UInt8]])] = [
            (.dnskey, published.map(\.dnskey.rdata)), (.cds, delegated.map(\.delegationSigner)),
            (.cdnskey, delegated.map(\.rdata)), (.nsec3param, mode == .nsec3 ? [HashedDenial.parameters] : []),
        ]
        return records.filter { !$0.1.isEmpty }.map { Zone.RRset(owner: zone, type: $0.0, ttl: ttl, rdata: $0.1) }
    }

    func hasSameRoles(as other: ZoneKeys) -> Bool {
        published.map(\.dnskey) == other.published.map(\.dnskey) && delegated == other.delegated
            && keySetSigners.map(\.dnskey) == other.keySetSigners.map(\.dnskey)
            && dataSigners.map(\.dnskey) == other.dataSigners.map(\.dnskey)
    }

    /// Each published key with its role, such as `12345 CSK, 23456 published`.
    var summary: String {
        published.map(\.dnskey).map { "\($0.tag) \(role(of: $0))" }.joined(separator: ", ")
    }

    private func role(of key: DNSKEY) -> String {
        if key.isRevoked { return "revoked" }
        if dataSigners.contains(where: { $0.dnskey == key }) { return key.isKeySigningKey ? "CSK" : "ZSK" }
        return keySetSigners.contains { $0.dnskey == key } ? "KSK" : "published"
    }
}
