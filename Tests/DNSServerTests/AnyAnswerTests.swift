import DNSWire
import RegistryStore
import Testing

@testable import DNSForwarder
@testable import DNSServer
@testable import DNSZones

/// Responses to ANY queries (RFC 8482).
@Suite struct AnyAnswerTests {
    private static let zone = """
        $TTL 60
        @ IN SOA ns1 h 1 1h 30m 2w 30
        @ NS ns1
        ns1 A 192.0.2.1
        info HINFO "a" "b"
        alias CNAME ns1
        dangling CNAME gone
        sub NS ns.sub
        sub DS 1 8 2 ABCD
        *.wild MX 10 ns1

        """

    private func server() throws -> ViewHarness {
        let server = try ViewHarness()
        let zone = try ZoneFileParser.parse(Array(Self.zone.utf8), file: "corp.test.zone")
        server.view.setZones([server.view.prepare(zone)])
        try server.put("/skydns/local/skydns/db/4", #"{"host":"10.0.0.5"}"#)
        try server.put("/skydns/local/skydns/db/6", #"{"host":"2001:db8::5"}"#)
        try server.put("/skydns/local/skydns/note", #"{"text":"hello"}"#)
        try server.put("/skydns/local/skydns/elb", #"{"host":"lb.example.test"}"#)
        try server.register("web", "w1", host: .ipv4(0x0A00_0001))
        return server
    }

    @Test(arguments: [
        ("db.skydns.local", [RRType.a, .aaaa]), ("4.db.skydns.local", [.a]), ("note.skydns.local", [.txt]),
        ("elb.skydns.local", [.cname]), ("*.db.skydns.local", [.a, .aaaa]), ("_web._tcp.skydns.local", [.a, .srv]),
        ("1.0.0.10.in-addr.arpa", [.ptr]), ("skydns.local", [.a]),
        ("corp.test", [.ns, .soa]), ("info.corp.test", [.hinfo]), ("alias.corp.test", [.a, .cname]),
        ("dangling.corp.test", [.cname]), ("x.wild.corp.test", [.mx]),
    ])
    func anANYQueryReturnsSomeRRsets(name: String, expected: [RRType]) throws {
        let answer = try server().sendQuery(name, .any)
        #expect(answer.rcode == .noError)
        let types = Set(answer.answers.map(\.type))
        #expect(types.isSuperset(of: expected), "\(answer.texts)")
        #expect(answer.octets <= 512 && !answer.flags.contains(.truncated))
        #expect(!answer.flags.contains(.recursionDesired) && !answer.flags.contains(.recursionAvailable))
    }

    @Test func missingNamesAreDeniedAndDelegationsAreReferred() throws {
        let server = try server()
        for name in ["gone.skydns.local", "gone.corp.test"] {
            let answer = try server.sendQuery(name, .any)
            #expect(answer.rcode == .nxDomain && answer.authorities.map(\.type) == [.soa], "\(name)")
        }
        #expect(try server.sendQuery("www.example.test", .any).rcode == .refused)
        for name in ["sub.corp.test", "x.sub.corp.test"] {
            let referral = try server.sendQuery(name, .any)
            #expect(referral.answers.isEmpty && referral.authorities.map(\.type) == [.ns], "\(name)")
            #expect(!referral.flags.contains(.authoritative))
        }
    }

    @Test func recordsOfAZoneFileKeepTheirTTLs() throws {
        let server = try ViewHarness()
        let text = "@ 7200 IN SOA ns1 h 1 1h 30m 2w 30\n@ 9000 NS ns1\nns1 7200 A 192.0.2.1\nns1 9000 TXT x\n"
        server.view.setZones([server.view.prepare(try ZoneFileParser.parse(Array(text.utf8), file: "corp.test.zone"))])
        #expect(try server.sendQuery("ns1.corp.test", .any).answers.map(\.ttl).sorted() == [7200, 9000])
    }

    @Test func anAnswerIsComposedOnce() throws {
        let server = try server()
        for name in ["db.skydns.local", "ns1.corp.test", "skydns.local"] {
            let first = try server.sendQuery(name, .any).texts
            let before = server.engine.value.counters.composed
            for _ in 0..<5 { #expect(try server.sendQuery(name, .any).texts == first) }
            let after = server.engine.value.counters.composed
            #expect(after == before, "\(name)")
        }
        try server.put("/skydns/local/skydns/db/7", #"{"host":"10.0.0.7"}"#)
        let types = try server.sendQuery("db.skydns.local", .any).answers.map(\.type)
        #expect(types.count { $0 == .a } == 2 && types.contains(.aaaa))
    }

    @Test func largeSetsAreTruncatedOverUDP() throws {
        let server = try ViewHarness()
        for number in 0..<200 { try server.register("big", "i\(number)", host: .ipv4(UInt32(number) + 1)) }
        let answer = try server.sendQuery("big.skydns.local", .any, edns: 4096)
        #expect(answer.octets <= 512 && answer.flags.contains(.truncated))
        #expect(try server.sendQuery("big.skydns.local", .any, tcp: true).answers.count == 200)
    }

    @Test func forwardedANYResponsesAreTruncatedOverUDP() async throws {
        try await ScriptedUpstream.run {
            [$0.message.reply((1...35).map { record("www.example.org", .a, "192.0.2.\($0)") })]
        } _: { upstream in
            try await ResolverHarness.run(forwarder(to: [upstream.address])) { resolver in
                for (type, isCut) in [(RRType.any, true), (.a, false)] {
                    let query = ClientQuery("www.example.org", type).with { $0.edns = EDNS() }
                    let answer = try await resolver.sendQuery(query)
                    #expect(answer.flags.contains(.truncated) == isCut)
                    #expect((answer.answers.count == 35) != isCut)
                }
            }
        }
    }

    @Test func addressesOfExternalHostsAreResolved() throws {
        let server = try ViewHarness { $0.forwards = true }
        try server.put("/skydns/local/skydns/elb", #"{"host":"lb.example.test"}"#)
        var queriedTypes: Set<RRType> = []
        let answer = try server.sendQuery("elb.skydns.local", .any) { question in
            queriedTypes.insert(question.type)
            guard question.type == .a else { return ExternalAnswer(rcode: .noError) }
            return ExternalAnswer(
                rcode: .noError, records: [.init(owner: question.name, type: .a, ttl: 60, rdata: [192, 0, 2, 1])])
        }
        #expect(answer.texts == ["elb.skydns.local. CNAME lb.example.test.", "lb.example.test. A 192.0.2.1"])
        #expect(queriedTypes == [.a, .aaaa])
    }
}
