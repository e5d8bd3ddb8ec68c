import Cryptography
import DNSServer
import DNSWire
import Metrics
import SignedResponses
import Synchronization

/// Signs RRsets with the current keys of their zones, and caches the signatures.
final class OnlineSigner: ZoneSigner {
    /// The keys in use. It is a class so that readers can take it from the lock cheaply.
    private final class Keys: Sendable {
        let zones: [OwnerName: ZoneKeys]
        let signed: SignedZones
        /// Part of every cache key, so that signatures of earlier keys are never returned.
        let generation: UInt32

        init(_ zones: [ZoneKeys], mode: DenialMode, generation: UInt32) {
            let signing = zones.filter { !$0.published.isEmpty }
            self.zones = Dictionary(signing.map { ($0.zone, $0) }) { first, _ in first }
            signed = SignedZones(apexRecords: self.zones.mapValues { $0.apexRecords(mode) }, denialMode: mode)
            self.generation = generation
        }

        func isEquivalent(to other: Keys) -> Bool {
            signed == other.signed && zones.allSatisfy { other.zones[$0.key]?.hasSameRoles(as: $0.value) == true }
        }
    }

    /// As in SkyDNS, signatures are valid from three hours ago, for validators with slow clocks, and for seven days.
    static let backdatingSeconds: Int64 = 3 * 3_600
    static let validitySeconds: Int64 = 7 * 86_400
    /// Signatures are replaced after one to two times this age, so that they do not all become due together.
    static let refreshSeconds: Int64 = 86_400

    private let nowSeconds: @Sendable () -> Int64
    private let keys = Mutex(Keys([], mode: .compact, generation: 0))
    private let observers = Mutex<[@Sendable (SignedZones) -> Void]>([])
    private let storedCache: Mutex<SignatureCache>
    private let synthesizedCache: Mutex<SignatureCache>
    private let signatureCount = Atomic(0)
    private let errorCount = Atomic(0)

    /// - Parameters:
    ///   - storedCapacity: The maximum number of cached RRsets with `RRsetOrigin.stored`.
    ///   - synthesizedCapacity: The same for `RRsetOrigin.synthesized`.
    ///   - nowSeconds: Returns the seconds since 1970.
    init(storedCapacity: Int = 65_536, synthesizedCapacity: Int = 16_384, nowSeconds: @escaping @Sendable () -> Int64) {
        storedCache = Mutex(SignatureCache(capacity: storedCapacity))
        synthesizedCache = Mutex(SignatureCache(capacity: synthesizedCapacity))
        self.nowSeconds = nowSeconds
    }

    /// Switches to new keys and notifies the observers, unless nothing has changed. Calls must not overlap.
    func use(_ zones: [ZoneKeys], mode: DenialMode) {
        let old = keys.withLock { $0 }
        let new = Keys(zones, mode: mode, generation: old.generation &+ 1)
        guard !new.isEquivalent(to: old) else { return }
        keys.withLock { $0 = new }
        for observer in observers.withLock({ $0 }) { observer(new.signed) }
    }

    // MARK: ZoneSigner

    var signedZones: SignedZones { keys.withLock { $0.signed } }

    func observeChanges(_ observer: @escaping @Sendable (SignedZones) -> Void) {
        observers.withLock { $0.append(observer) }
    }

    func signatures(for rrset: Zone.RRset, in zone: OwnerName, origin: RRsetOrigin) -> RRsetSignatures? {
        guard let (canonical, key, signers) = prepare(rrset, in: zone) else { return nil }
        let now = nowSeconds()
        if let cached = withCache(origin, { $0.signatures(for: key, nowSeconds: now) }) { return cached }
        let validity = (now - Self.backdatingSeconds)...(now + Self.validitySeconds)
        guard let rdata = try? signers.map({ try canonical.signature(by: $0, validity: validity) }) else {
            errorCount.add(1, ordering: .relaxed)
            return nil
        }
        signatureCount.add(rdata.count, ordering: .relaxed)
        let refreshAt = now + Self.refreshSeconds + key.jitter(below: Self.refreshSeconds)
        let signatures = RRsetSignatures(rdata: rdata, refreshAtSeconds: refreshAt)
        withCache(origin) { $0.insert(signatures, for: key, nowSeconds: now) }
        return signatures
    }

    func cachedSignatures(for rrset: Zone.RRset, in zone: OwnerName, origin: RRsetOrigin) -> RRsetSignatures? {
        guard let key = prepare(rrset, in: zone)?.key else { return nil }
        let now = nowSeconds()
        return withCache(origin) { $0.signatures(for: key, nowSeconds: now) }
    }

    func denialRecords(for denial: Denial, in zone: OwnerName, mode: DenialMode, ttl: UInt32) -> [Zone.RRset] {
        guard let apexRecords = signedZones.apexRecords[zone] else { return [] }
        let apexTypes = [.soa, .ns] + apexRecords.map(\.type)
        let (compact, hashed) = (CompactDenial(zone: zone, ttl: ttl), HashedDenial(zone: zone, ttl: ttl))
        // An empty non-terminal has no RRSIG in an NSEC3 zone (RFC 5155 §7.1).
        func withRRSIG(_ types: [RRType]) -> [RRType] { types.isEmpty ? [] : types + [.rrsig] }
        switch denial {
        case .noName(let name, let encloser, let types, let cachesEncloser):
            if mode == .compact { return [compact.record(at: name, types: [.nxname])] }
            let types = encloser == zone && types.contains(.soa) ? types + apexTypes : types
            return hashed.records(
                denying: name, closestEncloser: encloser, encloserTypes: withRRSIG(types),
                cachesEncloser: cachesEncloser)
        case .noData(let name, let type, let types):
            // A compact record is also the answer to an NSEC query, which denies nothing.
            let denied: [RRType] = mode == .compact && type == .nsec ? [] : [type, .cname]
            let types = (name == zone ? types + apexTypes : types).filter { !denied.contains($0) }
            if mode == .compact { return [compact.record(at: name, types: types)] }
            return hashed.records(matching: name, types: withRRSIG(types).filter { $0 != type })
        case .unsignedDelegation(let name):
            return mode == .compact
                ? [compact.record(atDelegation: name)] : hashed.records(matching: name, types: [.ns])
        }
    }

    /// Returns what signing needs, or nil if the zone is not signed or the RRset is empty.
    private func prepare(
        _ rrset: Zone.RRset, in zone: OwnerName
    ) -> (canonical: CanonicalRRset, key: SignatureCache.Key, signers: [KeyPair])? {
        let keys = keys.withLock { $0 }
        guard let signers = keys.zones[zone]?.signers(of: rrset.type), !rrset.rdata.isEmpty else { return nil }
        let canonical = CanonicalRRset(rrset)
        // Parent and child can both have an RRset at a zone cut, so the zone is part of the key.
        var identity = zone.wire
        identity.append(bigEndian: keys.generation)
        return (canonical, SignatureCache.Key(hashing: identity + canonical.wire), signers)
    }

    private func withCache<Result: Sendable>(_ origin: RRsetOrigin, _ body: (inout SignatureCache) -> Result) -> Result
    {
        switch origin {
        case .stored: storedCache.withLock { body(&$0) }
        case .synthesized: synthesizedCache.withLock { body(&$0) }
        }
    }

    // MARK: Metrics

    func metrics() -> [MetricFamily] {
        func perCache(_ value: (SignatureCache) -> Int) -> [MetricSample] {
            [("stored", RRsetOrigin.stored), ("synthesized", .synthesized)].map { name, origin in
                MetricSample(withCache(origin) { value($0) }, labels: [("cache", name)])
            }
        }
        return [
            .counter(
                "regdns_dnssec_signatures_total", "RRSIG records created.", signatureCount.load(ordering: .relaxed)),
            .counter(
                "regdns_dnssec_signing_errors_total", "RRsets that could not be signed.",
                errorCount.load(ordering: .relaxed)),
            MetricFamily(
                "regdns_dnssec_cache_entries", .gauge,
                help: "RRsets in the signature cache. The synthesized cache holds the names that clients can invent.",
                samples: perCache(\.count)),
            MetricFamily(
                "regdns_dnssec_cache_hits_total", .counter, help: "RRsets whose signatures were found in the cache.",
                samples: perCache(\.hits)),
            MetricFamily(
                "regdns_dnssec_cache_evictions_total", .counter, help: "RRsets evicted from the full signature cache.",
                samples: perCache(\.evictions)),
        ]
    }
}
