package import DNSServer
package import DNSWire

/// Signs RRsets and builds denial records for online DNSSEC signing. The `DNSSEC` module implements it.
///
/// Every method is thread-safe. `zone` is always an apex in `signedZones`. After a reload it may no longer be one; the
/// methods then return no records.
package protocol ZoneSigner: Sendable {
    /// The zones that are signed now.
    var signedZones: SignedZones { get }

    /// Registers a function that is called after the zones, the keys or the denial mode have changed. Responses that
    /// were signed earlier must then be discarded.
    func observeChanges(_ observer: @escaping @Sendable (SignedZones) -> Void)

    /// Returns the RRSIG records of an RRset, from the cache or by signing it. Signing blocks for 20 µs to a few
    /// milliseconds, so do not call this on a UDP thread or an event loop.
    ///
    /// - Parameter rrset: The order, letter case and duplicates of its records do not matter. Its TTL becomes the
    ///   original TTL and is part of the cache key, so pass the TTL before any lease lowers it. A response may use any
    ///   TTL up to this one. Sign a wildcard expansion under the query name, so that it needs no denial record.
    /// - Returns: Nil if the zone is not signed or signing failed.
    func signatures(for rrset: Zone.RRset, in zone: OwnerName, origin: RRsetOrigin) -> RRsetSignatures?

    /// Like `signatures(for:in:origin:)`, but returns nil instead of signing. It hashes the RRset and takes a short
    /// lock.
    func cachedSignatures(for rrset: Zone.RRset, in zone: OwnerName, origin: RRsetOrigin) -> RRsetSignatures?

    /// Returns the unsigned NSEC or NSEC3 RRsets that prove `denial`, for the authority section.
    ///
    /// - Parameters:
    ///   - mode: The mode from the same `SignedZones` that decides the response code.
    ///   - ttl: The TTL of the negative response (RFC 9077).
    func denialRecords(for denial: Denial, in zone: OwnerName, mode: DenialMode, ttl: UInt32) -> [Zone.RRset]
}

/// The signed zones at one time.
package struct SignedZones: Hashable, Sendable {
    /// For each apex, the RRsets that signing adds there: DNSKEY, CDS, CDNSKEY and, in `nsec3` mode, NSEC3PARAM.
    package var apexRecords: [OwnerName: [Zone.RRset]]
    package var denialMode: DenialMode

    package init(apexRecords: [OwnerName: [Zone.RRset]] = [:], denialMode: DenialMode = .compact) {
        self.apexRecords = apexRecords
        self.denialMode = denialMode
    }

    package var isEmpty: Bool { apexRecords.isEmpty }

    package func contains(_ apex: OwnerName) -> Bool { apexRecords[apex] != nil }
}

/// How a signed zone proves that a name or a type does not exist.
package enum DenialMode: String, Sendable {
    /// One NSEC record at the query name (RFC 9824). A nonexistent name gets NOERROR and the type NXNAME.
    case compact
    /// Minimally covering NSEC3 records, known as white lies (RFC 7129 appendix B). A nonexistent name gets NXDOMAIN.
    case nsec3
}

/// The fact that a negative response or a referral must prove.
///
/// A list of types names the RRsets that exist or may exist at a name. It must not omit one that exists, because
/// resolvers deny other types from the cached record (RFC 8198). The signer adds RRSIG, NSEC and, at the apex, SOA, NS
/// and the types in `SignedZones.apexRecords`.
package enum Denial: Hashable, Sendable {
    /// The name does not exist. `closestEncloser` is its longest existing ancestor; `compact` mode ignores it.
    /// An encloser at the apex gets the apex types only if `encloserTypes` has SOA, because SkyDNS omits them.
    ///
    /// `cachesEncloser` gives the encloser's record a form that resolvers retain together with the rest of the proof.
    case noName(OwnerName, closestEncloser: OwnerName, encloserTypes: [RRType], cachesEncloser: Bool = false)
    /// The name exists but has no records of `type`. The signer removes `type` and CNAME from `types`.
    case noData(OwnerName, type: RRType, types: [RRType])
    /// The name is a delegation without a DS record. This also proves the NODATA response to a DS query.
    case unsignedDelegation(OwnerName)
}

/// Where an RRset's owner name comes from. The signature cache has a separate limit for each origin, so that queries
/// for random names cannot evict the signatures of stored records.
package enum RRsetOrigin: Sendable {
    /// The name exists in the registry or a zone file.
    case stored
    /// The client chose the name, as with denial records and wildcard expansions.
    case synthesized
}

/// The signatures of one RRset.
package struct RRsetSignatures: Hashable, Sendable {
    /// The RDATA of one RRSIG record per signing key.
    package var rdata: [[UInt8]]
    /// When to stop serving these signatures and request new ones, in seconds since 1970. They remain valid for days
    /// after that.
    package var refreshAtSeconds: Int64

    package init(rdata: [[UInt8]], refreshAtSeconds: Int64) {
        self.rdata = rdata
        self.refreshAtSeconds = refreshAtSeconds
    }
}
