import DNSWire
import RegistryStore
import Synchronization
import Testing

@testable import DNSServer
@testable import DNSZones
@testable import SignedResponses

/// A signer whose signatures are hashes, so that a test can check them without cryptography.
final class FakeSigner: ZoneSigner {
    struct State {
        var zones: SignedZones
        var observers: [@Sendable (SignedZones) -> Void] = []
        var cache: [[UInt8]: RRsetSignatures] = [:]
        /// The RRsets that were signed, as opposed to found in the cache.
        var signed: [Zone.RRset] = []
        var denials: [Denial] = []
        var refreshAtSeconds: Int64 = 1_800_000_000
        var fails = false
    }

    let state: Mutex<State>

    init(_ apexes: [String], mode: DenialMode) throws {
        state = Mutex(State(zones: try Self.zones(apexes, mode: mode)))
    }

    private static func zones(_ apexes: [String], mode: DenialMode) throws -> SignedZones {
        var zones = SignedZones(denialMode: mode)
        for apex in try apexes.map({ try OwnerName($0) }) {
            zones.apexRecords[apex] = [
                Zone.RRset(owner: apex, type: .dnskey, ttl: 7200, rdata: [[1, 1, 3, 13, 7], [1, 0, 3, 13, 8]]),
                Zone.RRset(owner: apex, type: .cds, ttl: 7200, rdata: [[0, 1, 13, 99] + apex.wire]),
            ]
        }
        return zones
    }

    func reload(_ apexes: [String], mode: DenialMode = .compact) throws {
        let zones = try Self.zones(apexes, mode: mode)
        let observers = state.withLock { state in
            (state.zones, state.cache) = (zones, [:])
            return state.observers
        }
        for observer in observers { observer(zones) }
    }

    var signedZones: SignedZones { state.withLock { $0.zones } }
    var signatureCount: Int { state.withLock { $0.signed.count } }
    var lastDenial: Denial? { state.withLock { $0.denials.last } }

    func observeChanges(_ observer: @escaping @Sendable (SignedZones) -> Void) {
        state.withLock { $0.observers.append(observer) }
    }

    func signatures(for rrset: Zone.RRset, in zone: OwnerName, origin: RRsetOrigin) -> RRsetSignatures? {
        let rdata = Self.signature(of: rrset, by: zone)
        return state.withLock { state in
            if state.cache[rdata] == nil, !state.fails {
                state.signed.append(rrset)
                state.cache[rdata] = RRsetSignatures(rdata: [rdata], refreshAtSeconds: state.refreshAtSeconds)
            }
            return state.cache[rdata]
        }
    }

    func cachedSignatures(for rrset: Zone.RRset, in zone: OwnerName, origin: RRsetOrigin) -> RRsetSignatures? {
        state.withLock { $0.cache[Self.signature(of: rrset, by: zone)] }
    }

    /// Returns one NSEC record at the denied name in both modes. Tests check `lastDenial` instead of its contents.
    func denialRecords(for denial: Denial, in zone: OwnerName, mode: DenialMode, ttl: UInt32) -> [Zone.RRset] {
        state.withLock { $0.denials.append(denial) }
        switch denial {
        case .noName(let name, _, _, _), .noData(let name, _, _), .unsignedDelegation(let name):
            return [Zone.RRset(owner: name, type: .nsec, ttl: ttl, rdata: [name.wire + [0, 6, 0, 0, 0, 0, 0, 3]])]
        }
    }

    /// Returns RRSIG RDATA that depends on the canonical form of the RRset (RFC 4034 §6).
    static func signature(of rrset: Zone.RRset, by zone: OwnerName) -> [UInt8] {
        var hasher = Hasher()
        hasher.combine(rrset.owner)
        hasher.combine(Set(rrset.rdata.map { RDATA.canonical(type: rrset.type, $0) }))
        let hash = hasher.finalize()
        var rdata: [UInt8] = [UInt8(rrset.type.rawValue >> 8), UInt8(rrset.type.rawValue & 255), 13, 0]
        for shift in [24, 16, 8, 0] { rdata.append(UInt8(truncatingIfNeeded: rrset.ttl >> shift)) }
        rdata += [UInt8](repeating: 0, count: 10) + zone.wire
        for index in 0..<64 { rdata.append(UInt8(truncatingIfNeeded: hash >> index)) }
        return rdata
    }
}

/// A view with signed zones. Its engine defers signing to a second engine, as a UDP thread does.
struct SigningHarness {
    let server: ViewHarness
    let signer: FakeSigner
    private let signing: ViewHarness

    struct Response {
        let message: Message
        /// The queue that the query went through, or nil if it was answered immediately.
        let signingPriority: SlowQueryQueue.Priority?
        let isComposed: Bool
        let acceptsCompactAnswers: Bool
    }

    /// - Parameter files: The text of each zone file after its SOA record, by apex.
    init(
        signing apexes: [String] = ["skydns.local"], mode: DenialMode = .compact, files: [String: String] = [:],
        server: ViewHarness? = nil
    ) throws {
        let server = try server ?? ViewHarness()
        self.server = server
        signing = try server.anotherReader()
        signing.engine.value.maySign = true
        signer = try FakeSigner(apexes, mode: mode)
        let view = server.view
        view.setZones(try files.map { view.prepare(try Self.zone($0.key, $0.value)) })
        view.use(signer: signer)
    }

    private static func zone(_ apex: String, _ records: String) throws -> Zone {
        let text = "$ORIGIN \(apex).\n$TTL 60\n@ SOA ns root 1 1 1 1 30\n\(records)\n"
        return try ZoneFileParser.parse(Array(text.utf8), file: "test.zone")
    }

    /// - Parameter flags: The high byte of the EDNS flags: 0x80 for DO, and 0x40 for CO.
    func query(
        _ name: String, _ type: RRType, flags: UInt8 = 0x80, tcp: Bool = false,
        externals: [ExternalQuestion: ExternalAnswer] = [:]
    ) throws -> Response {
        var query: [UInt8] = [0x12, 0x34, 1, 0, 0, 1, 0, 0, 0, 0, 0, 1] + (try DomainName(name).wire)
        query += [UInt8(type.rawValue >> 8), UInt8(type.rawValue & 255), 0, 1, 0, 0, 41, 4, 208, 0, 0, flags, 0, 0, 0]
        func answer(with engine: EngineBox) -> EngineBox.Outcome {
            let now = server.time.milliseconds
            engine.value.enter(now: now, unixSeconds: server.time.clock.unixMilliseconds() / 1000)
            defer { engine.value.leave() }
            let (transport, client) = (tcp ? AnswerEngine.Transport.tcp : .udp, IPAddress(octets: [127, 0, 0, 1]))
            if externals.isEmpty { return engine.answer(query, transport: transport, client: client) }
            return engine.answer(query, externals: externals, transport: transport, client: client)
        }
        let before = (composed: server.engine.value.counters.composed, signed: signer.signatureCount)
        var outcome = answer(with: server.engine)
        #expect(signer.signatureCount == before.signed, "the engine of a UDP thread computed a signature")
        var priority: SlowQueryQueue.Priority?
        if case .deferred(.sign(let found)) = outcome { (priority, outcome) = (found, answer(with: signing.engine)) }
        let bytes = outcome.bytes
        return Response(
            message: try Message(reading: bytes), signingPriority: priority,
            isComposed: priority != nil || server.engine.value.counters.composed > before.composed,
            acceptsCompactAnswers: bytes[bytes.count - 4] & 0x40 != 0)
    }

    /// Checks the signatures and TTLs of a section. Returns `owner type` for each RRset, followed by `by zone` if it is
    /// signed.
    static func verified(_ records: [ResourceRecord], sourceLocation: SourceLocation = #_sourceLocation) throws
        -> [String]
    {
        var sets: [Zone.RRset] = []
        for record in records where record.type != .rrsig {
            if let last = sets.last, last.owner == record.owner.folded, last.type == record.type {
                #expect(last.ttl == record.ttl, sourceLocation: sourceLocation)
                sets[sets.count - 1].rdata.append(record.rdata)
            } else {
                sets.append(
                    Zone.RRset(owner: record.owner.folded, type: record.type, ttl: record.ttl, rdata: [record.rdata]))
            }
        }
        return try sets.map { set in
            let found = records.first {
                $0.type == .rrsig && $0.owner.folded == set.owner && $0.rdata[1] == UInt8(set.type.rawValue & 255)
            }
            let text = "\(set.owner.textWithoutFinalDot) \(set.type.name)"
            guard let found else { return text }
            var original = set
            original.ttl = found.rdata[4..<8].reduce(0) { $0 << 8 | UInt32($1) }
            let zone = try OwnerName(wire: Array(found.rdata.dropFirst(18).dropLast(64)))
            #expect(found.rdata == FakeSigner.signature(of: original, by: zone), sourceLocation: sourceLocation)
            #expect(found.ttl == set.ttl && set.ttl <= original.ttl, sourceLocation: sourceLocation)
            return "\(text) by \(zone.textWithoutFinalDot)"
        }
    }
}
