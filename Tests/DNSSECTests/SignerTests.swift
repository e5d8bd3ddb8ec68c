import DNSServer
import DNSWire
import SignedResponses
import Synchronization
import Testing

@testable import DNSSEC

struct SignerTests {
    private final class Counter: Sendable {
        let value = Atomic<Int64>(0)
    }

    private let clock = Counter()
    private let signer: OnlineSigner
    private let key: KeyPair
    private let zone: OwnerName

    init() throws {
        signer = OnlineSigner(storedCapacity: 16, synthesizedCapacity: 16) { [clock] in
            1_800_000_000 + clock.value.load(ordering: .relaxed)
        }
        key = try TestKeys.generate(zone: "skydns.test")
        zone = key.dnskey.zone
        signer.use([ZoneKeys(zone: zone, keys: [key], at: 0)], mode: .compact)
    }

    private func isCached(_ rrset: Zone.RRset, _ origin: RRsetOrigin = .stored) -> Bool {
        signer.cachedSignatures(for: rrset, in: zone, origin: origin) != nil
    }

    @Test("The signature of RFC 8080 §6.1 is reproduced, whatever the letter case and duplicates")
    func vector() throws {
        let rrset = try TestKeys.rrset("Example.com", .mx, "10 MAIL.example.com.", "10 mail.example.com.")
        let rdata = try CanonicalRRset(rrset).signature(by: TestKeys.read(), validity: 1_438_207_200...1_440_021_600)
        let expected = """
            MX 15 2 3600 1440021600 1438207200 3613 example.com. \
            oL9krJun7xfBOIWcGHi7mag5/hdZrKWw15jPGrHpjQeRAvTdszaPD+QLs3fx8A4M3e23mRZ9VrbpMngwcrqNAg==
            """
        #expect(rdata == (try RecordText.parse(type: .rrsig, text: expected)))
    }

    @Test("Names in newer types keep their case, and a leading wildcard is not counted")
    func canonicalForm() throws {
        let rrset = try TestKeys.rrset("*.a.test", .https, "1 CDN.test.")
        #expect(CanonicalRRset(rrset).wire.suffix(rrset.rdata[0].count) == rrset.rdata[0][...])
        #expect(CanonicalRRset(rrset).labels == 2)
    }

    @Test("A cached signature survives rotation and reloads, but not new data, new keys or its refresh time")
    func invalidation() throws {
        let changes = Counter()
        signer.observeChanges { _ in changes.value.add(1, ordering: .relaxed) }
        let rrset = try TestKeys.rrset("a.skydns.test", .a, "10.0.0.1", "10.0.0.2")
        #expect(!isCached(rrset))
        let first = try #require(signer.signatures(for: rrset, in: zone, origin: .stored))
        signer.use([ZoneKeys(zone: zone, keys: [key], at: 0)], mode: .compact)
        #expect(isCached(try TestKeys.rrset("a.skydns.test", .a, "10.0.0.2", "10.0.0.1")))
        #expect(!isCached(try TestKeys.rrset("a.skydns.test", .a, "10.0.0.1")))
        for offset in [-1, first.refreshAtSeconds - 1_800_000_000] {
            clock.value.store(offset, ordering: .relaxed)
            #expect(!isCached(rrset))
        }
        #expect(signer.signatures(for: rrset, in: zone, origin: .stored) != first)
        signer.use([ZoneKeys(zone: zone, keys: [try TestKeys.generate(zone: "skydns.test")], at: 0)], mode: .compact)
        #expect(!isCached(rrset))
        let count = changes.value.load(ordering: .relaxed)
        #expect(count == 1)
    }

    @Test("Random names evict neither stored names nor names that are in use")
    func flood() throws {
        let rrset = try TestKeys.rrset("a.skydns.test", .a, "10.0.0.1")
        _ = signer.signatures(for: rrset, in: zone, origin: .stored)
        for _ in 0..<2 { _ = signer.signatures(for: rrset, in: zone, origin: .synthesized) }
        let random = try (0..<100).map { try TestKeys.rrset("r\($0).skydns.test", .a, "10.0.0.1") }
        for other in random { _ = signer.signatures(for: other, in: zone, origin: .synthesized) }
        #expect(isCached(rrset) && isCached(rrset, .synthesized))
        #expect(random.count { isCached($0, .synthesized) } == 15)
    }

    private func proof(_ denial: Denial, _ mode: DenialMode) -> [String] {
        signer.denialRecords(for: denial, in: zone, mode: mode, ttl: 60).map {
            "\($0.owner) \(RecordText.format(type: $0.type, rdata: $0.rdata[0]))".replacing(".skydns.test.", with: "")
        }
    }

    @Test("Compact denial follows RFC 9824")
    func compact() throws {
        let name = try OwnerName("a.skydns.test")
        let missing = Denial.noName(name, closestEncloser: zone, encloserTypes: [])
        #expect(proof(missing, .compact) == [#"a \000.a RRSIG NSEC NXNAME"#])
        #expect(proof(.noData(name, type: .a, types: [.a, .srv]), .compact) == [#"a \000.a SRV RRSIG NSEC"#])
        #expect(proof(.unsignedDelegation(name), .compact) == [#"a a\000 NS RRSIG NSEC"#])
        let apex = proof(.noData(zone, type: .a, types: []), .compact)
        #expect(apex == [#"skydns.test. \000 NS SOA RRSIG NSEC DNSKEY CDS CDNSKEY"#])
    }

    @Test("The longest names have a successor", arguments: [UInt8(ascii: "a"), UInt8(ascii: "@"), 0xff], [48, 49])
    func longNames(byte: UInt8, firstLength: Int) throws {
        var name = zone
        for length in [63, 63, 63, firstLength] {
            name = try name.prepending(label: repeatElement(byte, count: length))
        }
        let rdata = CompactDenial(zone: zone, ttl: 0).record(at: name, types: []).rdata[0]
        // The bitmap of RRSIG and NSEC takes eight bytes.
        let next = try OwnerName(wire: rdata.dropLast(8))
        #expect(next.wire == rdata.dropLast(8))
        #expect(byte == 0xff && firstLength == 49 ? next == zone : name < next)
    }

    @Test("NSEC3 records equal those of SkyDNS")
    func hashed() throws {
        let name = try OwnerName("doesnotexist.skydns.test")
        let records = proof(.noName(name, closestEncloser: zone, encloserTypes: [.a, .aaaa, .srv]), .nsec3)
        let expected = [
            "44ohaq2njb0idnvolt9ggthvsk1e1uv8 1 0 0 - 44OHAQ2NJB0IDNVOLT9GGTHVSK1E1UVA",
            "ah4v7g5qoiri26armrb3bldqi1sng6a2 1 0 0 - AH4V7G5QOIRI26ARMRB3BLDQI1SNG6A3 A AAAA SRV RRSIG",
            "lksd858f4cldl7emdord75k5jeks49p8 1 0 0 - LKSD858F4CLDL7EMDORD75K5JEKS49PA",
        ]
        #expect(records.sorted() == expected)
        #expect(proof(.unsignedDelegation(name), .nsec3).map { $0.suffix(3) } == [" NS"])
        #expect(HashedDenial.add(1, to: [1, 0xff]) == [2, 0])
        #expect(HashedDenial.add(-1, to: [0, 0]) == [0xff, 0xff])
    }
}
