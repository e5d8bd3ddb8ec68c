import DNSServer
import DNSWire
import RegistryStore

/// Decides which zone signs an RRset, and gets the signatures.
extension SignedComposer {
    /// Returns the zone with this number if it is signed online.
    func onlineZone(_ number: Int?) -> OnlineZone? {
        number.flatMap { resolver.zones.zones[$0] }.flatMap(signing.onlineZone)
    }

    /// Returns the zone that is authoritative for the records of one type at a lowercased name. It is nil at and below
    /// a delegation, and below a DNAME. DS records belong to the parent zone (RFC 4035 §2.4).
    func authoritativeZone(of name: [UInt8], type: RRType) -> Int? {
        if type == .ds, let parent = resolver.parentZone(ofApex: name) { return parent }
        guard let number = resolver.zone(of: name),
            resolver.zones.zones[number]?.cut(above: name, types: [type], resolver.table) == nil
        else { return nil }
        return number
    }

    /// Signs an RRset if it is authoritative data of a zone that is signed online.
    ///
    /// - Parameter origin: Nil to derive it from the owner name.
    func sign(_ set: inout ResponseRRset, origin: RRsetOrigin? = nil, _ lookup: inout Lookup) {
        let name = TreeName.folded(set.owner)
        guard set.signatures.isEmpty, !set.records.contains(where: \.isExternal),
            let zone = onlineZone(authoritativeZone(of: name, type: set.type))
        else { return }
        sign(&set, in: zone, origin: origin ?? self.origin(of: name, exists: true, lookup), &lookup)
    }

    /// Adds the signatures to an RRset, or else sets `lookup.missingSignature`.
    func sign(_ set: inout ResponseRRset, in zone: OnlineZone, origin: RRsetOrigin, _ lookup: inout Lookup) {
        guard lookup.missingSignature == nil, lookup.slowPriority == nil else { return }
        set.ttl = min(set.ttl, ResponseRRset.maxSignedTTL)
        // Negative responses lower the TTL of these records, just as leases do for others.
        let isProof = set.type == .soa || set.type == .nsec || set.type == .nsec3
        let originalTTL = isProof ? max(set.ttl, zone.served.authority.ttl) : set.ttl
        let found = (try? OwnerName(wire: set.owner)).flatMap { owner in
            let rrset = Zone.RRset(
                owner: owner, type: set.type, ttl: originalTTL, rdata: set.records.map(\.data.uncompressed))
            return lookup.inputs.maySign
                ? zone.signer.signatures(for: rrset, in: zone.apex, origin: origin)
                : zone.signer.cachedSignatures(for: rrset, in: zone.apex, origin: origin)
        }
        guard let found else {
            lookup.missingSignature =
                lookup.inputs.maySign ? .signingFailed : .notCached(origin == .stored ? .high : .low)
            return
        }
        set.signatures = found.rdata
        set.isSignedOnline = true
        let seconds = min(found.refreshAtSeconds - lookup.inputs.unixSeconds, Self.maxSignedResponseSeconds)
        lookup.validUntil = min(lookup.validUntil, lookup.inputs.now + seconds * 1000)
    }

    /// How long a signed response is cached at most. Responses expire by the monotonic clock and signatures by the wall
    /// clock, which may be stepped.
    private static let maxSignedResponseSeconds: Int64 = 3600

    /// Returns `.synthesized` if a lowercased name in a response is one of any number that a client can make up. A
    /// flood of such names must not delay or evict the signatures of the others.
    func origin(of name: [UInt8], exists: Bool, _ lookup: Lookup) -> RRsetOrigin {
        // The aliases of a stored name have a limited number of targets.
        if isStored(lookup.queryName) || isStored(name) { return .stored }
        let isInvented =
            !exists || lookup.isOpenEnded || resolver.coveringWildcard(name) != nil
            || TreeName.labels(of: name).dropFirst().contains { WildcardPattern.isWildcard(Array($0)) }
        return isInvented ? .synthesized : .stored
    }

    /// Whether a lowercased name is in the registry, a zone file or a hosts file.
    private func isStored(_ name: [UInt8]) -> Bool {
        resolver.exactLocation(of: name) != nil || resolver.zones.hosts?.contains(name) == true
    }
}
