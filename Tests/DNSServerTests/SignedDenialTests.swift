import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import SignedResponses

/// Signed denials, referrals and alias chains.
@Suite struct SignedDenialTests {
    private static let file = """
        host.ent A 192.0.2.1
        *.wild TXT text
        gone CNAME missing.skydns.local.
        between CNAME deep.example.org.
        old DNAME ent.example.org.
        secure NS ns.secure.example.org.
        secure DS 1 13 2 \(String(repeating: "00", count: 32))
        ns.secure A 192.0.2.2
        insecure NS ns.example.net.
        """

    private static func harness(_ mode: DenialMode = .compact) throws -> SigningHarness {
        let harness = try SigningHarness(
            signing: ["skydns.local", "example.org", "signed.example.org"], mode: mode,
            files: ["example.org": file, "signed.example.org": "", "unsigned.deep.example.org": ""])
        try harness.server.put("/skydns/local/skydns/t", #"{"host":"10.0.0.1","text":"a"}"#)
        return harness
    }

    @Test("Each RRset is signed by its own zone, except delegations, glue and synthesized CNAMEs")
    func sections() throws {
        let harness = try Self.harness()
        func check(_ name: String, _ type: RRType, _ expected: String) throws {
            let message = try harness.query("\(name).example.org", type).message
            let sections = try [message.answers, message.authorities, message.additionals].map {
                try SigningHarness.verified($0).joined(separator: ", ")
            }
            #expect(sections.joined(separator: "|").replacing("example.org", with: "@") == expected)
        }
        try check("a.b.wild", .txt, "a.b.wild.@ TXT by @||")
        try check("host.old", .a, "old.@ DNAME by @, host.old.@ CNAME, host.ent.@ A by @||")
        try check(
            "gone", .a, "gone.@ CNAME by @|skydns.local SOA by skydns.local, missing.skydns.local NSEC by skydns.local|"
        )
        try check("www.secure", .a, "|secure.@ NS, secure.@ DS by @|ns.secure.@ A")
        try check("www.insecure", .a, "|insecure.@ NS, insecure.@ NSEC by @|")
        try check("secure", .ds, "secure.@ DS by @||")
        try check("signed", .ds, "signed.@ DS by @||")
        try check("unsigned.deep", .ds, "|@ SOA by @, unsigned.deep.@ NSEC by @|")
        try check("x.unsigned.deep", .a, "|unsigned.deep.@ SOA|")
        try check("gone", .nsec, "gone.@ NSEC by @||")
        try check("host.ent", .any, "host.ent.@ A by @||")
        #expect(try harness.query("gone.example.org", .rrsig).message.answers.map(\.type) == [.rrsig])
    }

    @Test("A denial lists every type that the name has")
    func denials() throws {
        let harness = try Self.harness(.nsec3)
        func check(_ name: String, _ type: RRType, _ expected: (OwnerName) throws -> Denial) throws {
            _ = try harness.query(name, type)
            #expect(try harness.signer.lastDenial == expected(OwnerName(name)))
        }
        try check("ent.example.org", .a) { .noData($0, type: .a, types: []) }
        try check("host.ent.example.org", .mx) { .noData($0, type: .mx, types: [.a]) }
        try check("x.wild.example.org", .a) { .noData($0, type: .a, types: [.txt]) }
        try check("t.skydns.local", .mx) { .noData($0, type: .mx, types: [.a, .txt, .aaaa, .srv]) }
        try check("insecure.example.org", .ds) { .unsignedDelegation($0) }
        try check("unsigned.deep.example.org", .ds) { .unsignedDelegation($0) }
        try check("deep.example.org", .ds) { .noData($0, type: .ds, types: [.a, .aaaa, .srv]) }
        try check("between.example.org", .mx) { _ in
            .noData(try OwnerName("deep.example.org"), type: .mx, types: [.a, .aaaa, .srv])
        }
        try check("x.host.ent.example.org", .a) {
            .noName($0, closestEncloser: $0.droppingFirst(1), encloserTypes: [.a])
        }
    }

    @Test(
        "A compact denial has NXDOMAIN only for clients that set CO", arguments: ["x.skydns.local", "gone.example.org"])
    func responseCodes(name: String) throws {
        let harness = try Self.harness()
        for _ in 0..<2 {
            let (classic, compact) = (try harness.query(name, .a), try harness.query(name, .a, flags: 0xC0))
            #expect(classic.message.rcode == .noError && !classic.acceptsCompactAnswers)
            #expect(compact.message.rcode == .nxDomain && compact.acceptsCompactAnswers)
        }
        #expect(try harness.query(name, .a, flags: 0).message.rcode == .nxDomain)
        #expect(try Self.harness(.nsec3).query(name, .a).message.rcode == .nxDomain)
    }

    @Test("Names that a client can make up are signed last, and only once")
    func priorities() throws {
        let harness = try Self.harness()
        #expect(try harness.query("random.skydns.local", .a).signingPriority == .low)
        #expect(try harness.query("random.skydns.local", .a).signingPriority == nil)
        #expect(try harness.query("random.wild.example.org", .txt).signingPriority == .low)
        #expect(try harness.query("t.skydns.local", .txt).signingPriority == .high)
        #expect(try harness.query("t.skydns.local", .mx).signingPriority == .high)
        #expect(try !harness.query("t.skydns.local", .mx).isComposed)
        #expect(try !harness.query("other.skydns.local", .a, flags: 0).isComposed)
    }

    @Test("Names that a client cannot make up are signed first, even if they are not stored")
    func limitedNames() throws {
        let harness = try Self.harness()
        #expect(try harness.query("gone.example.org", .a).signingPriority == .high)
        #expect(try harness.query("random.old.example.org", .a).signingPriority == .low)

        let consul = try SigningHarness(signing: ["consul"], server: .withConsulNames())
        try consul.server.register("web", "i1", host: .ipv4(0x0A00_0001))
        #expect(try consul.query("web.service.consul", .aaaa).signingPriority == .high)
        #expect(try consul.query("0a000002.addr.consul", .aaaa).signingPriority == .low)
        #expect(try consul.query("random.service.consul", .aaaa).signingPriority == .low)
    }
}
