import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSZones

/// CNAMEs and DNAMEs in zone files, and the response at the end of a chain.
@Suite struct ChainEndTests {
    struct Example: CustomTestStringConvertible {
        let name: String
        let type: RRType
        var rcode = RCODE.noError
        /// The expected answer types, in order.
        let answers: [RRType]
        /// The expected owner and type of each authority record.
        var authority: [String] = []

        var testDescription: String { "\(name) \(type)" }
    }

    /// Serves zones keyed by origin. `hidden` is an extra A record that bypasses the parser.
    private static func serve(_ zones: [String: String], hidden: String? = nil) throws -> ViewHarness {
        let server = try ViewHarness()
        server.view.setZones(
            try zones.sorted { $0.key < $1.key }.map { origin, text in
                let text = "$TTL 60\n@ IN SOA ns1 h 1 1h 30m 2w 30\n@ NS ns1\n" + text
                var zone = try ZoneFileParser.parse(Array(text.utf8), file: origin + ".zone")
                if let hidden {
                    zone.rrsets.append(
                        .init(owner: try OwnerName(hidden), type: .a, ttl: 60, rdata: [[192, 0, 2, 99]]))
                }
                return server.view.prepare(zone)
            })
        return server
    }

    private static func check(_ example: Example, _ server: ViewHarness) throws {
        let answer = try server.sendQuery(example.name, example.type)
        #expect(answer.rcode == example.rcode)
        #expect(answer.answers.map(\.type) == example.answers)
        #expect(answer.authorities.map { "\($0.owner) \($0.type)" } == example.authority)
        #expect(answer.flags.contains(.authoritative) == (example.rcode != .servFail))
    }

    @Test(arguments: [
        Example(
            name: "a.corp.test", type: .a, rcode: .nxDomain, answers: [.cname], authority: ["corp.test. SOA"]),
        Example(
            name: "c.corp.test", type: .a, rcode: .nxDomain, answers: [.cname, .cname], authority: ["corp.test. SOA"]),
        Example(name: "b.corp.test", type: .aaaa, answers: [.cname], authority: ["corp.test. SOA"]),
        Example(name: "b.corp.test", type: .a, answers: [.cname, .a]),
        Example(name: "a.corp.test", type: .cname, answers: [.cname]),
        Example(name: "x.wild.corp.test", type: .mx, answers: [.cname], authority: ["corp.test. SOA"]),
        Example(name: "web.corp.test", type: .a, answers: [.cname, .a]),
        Example(name: "web.corp.test", type: .mx, answers: [.cname], authority: ["skydns.local. SOA"]),
        Example(
            name: "gone.corp.test", type: .a, rcode: .nxDomain, answers: [.cname], authority: ["skydns.local. SOA"]),
        Example(name: "away.corp.test", type: .a, answers: [.cname]),
        Example(name: "below.corp.test", type: .a, answers: [.cname], authority: ["sub.corp.test. NS"]),
        Example(name: "circle.corp.test", type: .a, answers: [.cname, .cname]),
        // The targets are synthesized names.
        Example(
            name: "srv.corp.test", type: .srv, rcode: .nxDomain, answers: [.cname], authority: ["skydns.local. SOA"]),
        Example(name: "some.corp.test", type: .a, answers: [.cname, .a]),
    ])
    func theLastNameDecides(example: Example) throws {
        let server = try Self.serve([
            "corp.test": """
            ns1 A 192.0.2.1
            a CNAME missing
            b CNAME ns1
            c CNAME a
            *.wild CNAME ns1
            web CNAME web.skydns.local.
            gone CNAME gone.skydns.local.
            away CNAME www.example.test.
            below CNAME host.sub
            sub NS ns.example.test.
            srv CNAME _web._tcp.skydns.local.
            some CNAME any.web.skydns.local.
            circle CNAME round
            round CNAME circle

            """
        ])
        try server.put("/skydns/local/skydns/web", #"{"host":"10.0.0.1"}"#)
        try Self.check(example, server)
    }

    @Test func anAliasIntoAnUnloadedRegistryIsNotDenied() throws {
        let server = try Self.serve(["corp.test": "web CNAME web.skydns.local.\n"])
        let unknown = Example(name: "web.corp.test", type: .a, rcode: .servFail, answers: [])
        server.view.setHasContent(false)
        try Self.check(unknown, server)
        server.view.setHasContent(true)
        server.time.advance(51)
        let denied = Example(
            name: "web.corp.test", type: .a, rcode: .nxDomain, answers: [.cname], authority: ["skydns.local. SOA"])
        try Self.check(denied, server)
        try server.put("/skydns/local/skydns/web", #"{"host":"10.0.0.1"}"#)
        try Self.check(Example(name: "web.corp.test", type: .a, answers: [.cname, .a]), server)
        server.view.markCurrent(until: .min)
        try Self.check(unknown, server)
    }

    @Test(arguments: [false, true], [false, true])
    func aGapDeniesNoNameThatTheRegistryMayAddToAZoneFile(isLoading: Bool, allowsUpdates: Bool) throws {
        let server = try Self.serve(["corp.test": "there A 192.0.2.1\nalias CNAME laptop\n", "10.in-addr.arpa": ""])
        server.view.changeAuthority(rebuilding: true) { $0.allowsUpdates = allowsUpdates }
        func rcodes(hasGap: Bool) throws -> [RCODE] {
            if isLoading { server.view.setHasContent(!hasGap) } else { server.set(.refusedEntries, to: hasGap) }
            server.time.advance(51)
            let queries: [(String, RRType)] = [
                ("there.corp.test", .a), ("there.corp.test", .aaaa), ("laptop.corp.test", .a), ("alias.corp.test", .a),
                ("1.0.0.10.in-addr.arpa", .ptr),
            ]
            return try queries.map { try server.sendQuery($0, $1).rcode }
        }
        let dynamic: RCODE = allowsUpdates ? .servFail : .nxDomain
        #expect(try rcodes(hasGap: true) == [.noError, .noError, dynamic, dynamic, .servFail])
        #expect(try rcodes(hasGap: false) == [.noError, .noError, .nxDomain, .nxDomain, .nxDomain])
    }

    @Test func theSOAHasTheNegativeTTLAndTheCurrentSerial() throws {
        let server = try Self.serve(["corp.test": "a CNAME missing\ngone CNAME gone.skydns.local.\n"])
        let own = try server.sendQuery("a.corp.test", .a).authorities
        #expect(own.map(\.ttl) == [30])
        let chain = try server.sendQuery("gone.corp.test", .a).authorities
        #expect(chain == (try server.sendQuery("gone.skydns.local", .a).authorities))
    }

    @Test(arguments: [
        Example(
            name: "missing.skydns.local", type: .a, rcode: .nxDomain, answers: [.cname], authority: ["corp.test. SOA"]),
        Example(name: "there.skydns.local", type: .aaaa, answers: [.cname], authority: ["corp.test. SOA"]),
        Example(name: "there.skydns.local", type: .txt, answers: [.cname], authority: ["corp.test. SOA"]),
        Example(name: "there.skydns.local", type: .a, answers: [.cname, .a]),
        Example(
            name: "alias.skydns.local", type: .a, rcode: .nxDomain, answers: [.cname, .cname],
            authority: ["corp.test. SOA"]),
    ])
    func registrationsMayPointIntoZoneFiles(example: Example) throws {
        let server = try Self.serve(["corp.test": "there A 192.0.2.1\nalias CNAME missing\n"])
        for host in ["missing", "there", "alias"] {
            try server.put("/skydns/local/skydns/\(host)", #"{"host":"\#(host).corp.test"}"#)
        }
        try Self.check(example, server)
    }

    // MARK: DNAME

    @Test(arguments: [
        Example(name: "www.old.corp.test", type: .a, answers: [.dname, .cname, .a]),
        Example(
            name: "www.old.corp.test", type: .mx, answers: [.dname, .cname], authority: ["corp.test. SOA"]),
        Example(name: "www.old.corp.test", type: .cname, answers: [.dname, .cname]),
        Example(
            name: "gone.old.corp.test", type: .a, rcode: .nxDomain, answers: [.dname, .cname],
            authority: ["corp.test. SOA"]),
        Example(name: "old.corp.test", type: .dname, answers: [.dname]),
        Example(name: "old.corp.test", type: .txt, answers: [.txt]),
        Example(name: "old.corp.test", type: .a, answers: [], authority: ["corp.test. SOA"]),
        Example(name: "hidden.old.corp.test", type: .a, answers: [.dname, .cname, .a]),
        Example(name: "alias.corp.test", type: .a, answers: [.cname, .dname, .cname, .a]),
        Example(name: "www.before.test", type: .a, answers: [.dname, .cname, .a]),
        Example(name: "www.long.corp.test", type: .a, rcode: .yxDomain, answers: [.dname]),
        Example(name: "www.long.corp.test", type: .any, rcode: .yxDomain, answers: [.dname]),
        Example(name: "x.turn.corp.test", type: .a, answers: [.dname, .cname, .dname, .cname]),
    ])
    func namesBelowADNAMEAreRedirected(example: Example) throws {
        let label = String(repeating: "x", count: 60)
        let server = try Self.serve(
            [
                "corp.test": """
                old DNAME new
                old TXT "moved"
                www.new A 192.0.2.7
                hidden.new A 192.0.2.8
                alias CNAME www.old
                long DNAME \(label).\(label).\(label).\(label)
                turn DNAME again
                again DNAME turn

                """,
                // A DNAME at the apex redirects the whole domain.
                "before.test": "@ DNAME new.corp.test.\n",
            ], hidden: "hidden.old.corp.test")
        try Self.check(example, server)
    }

    @Test func aDNAMESynthesizesACNAMEForTheQueryName() throws {
        let server = try Self.serve(["corp.test": "old 600 DNAME new\na.b.new A 192.0.2.7\n"])
        let answer = try server.sendQuery("a.b.old.corp.test", .a)
        #expect(
            answer.texts == [
                "a.b.new.corp.test. A 192.0.2.7", "a.b.old.corp.test. CNAME a.b.new.corp.test.",
                "old.corp.test. DNAME new.corp.test.",
            ])
        #expect(answer.answers.map(\.ttl) == [600, 600, 60])
    }
}
