import DNSWire
import Testing

@testable import DNSServer
@testable import DNSZones
@testable import SignedResponses

/// Loading pre-signed zones. The `authoritative` conformance suite validates the responses.
@Suite struct PresignedZoneTests {
    /// The signatures are valid for the first 30 days of 2024.
    private static let start: Int64 = 1_704_067_200
    private static let day: Int64 = 86_400

    private static func zone(_ records: String = "@ NSEC @ SOA NS RRSIG NSEC") throws -> Zone {
        let text = """
            $ORIGIN example.
            $TTL 300
            @ SOA ns hostmaster 1 7200 900 1209600 60
            @ 900 NS ns
            @ RRSIG SOA 13 1 300 20240131000000 20240101000000 1 example. AAAA
            @ 900 RRSIG NS 13 1 900 20240331000000 20240101000000 1 example. AAAA
            \(records)
            """
        return try ZoneFileParser.parse(Array(text.utf8), file: "example.zone")
    }

    @Test func signaturesRetainTheirOwnTTLs() throws {
        let zone = try Self.zone()
        #expect(zone.warnings.isEmpty)
        #expect(zone.rrsets.filter { $0.type == .rrsig }.map(\.ttl) == [300, 900])
    }

    @Test func nsec3HashesMatchRFC5155() throws {
        let parameters = try #require(DenialChain.HashParameters([1, 0, 0, 12, 4, 0xaa, 0xbb, 0xcc, 0xdd]))
        let label = parameters.label(for: try OwnerName("a.example").wire)
        #expect(String(decoding: label, as: UTF8.self) == "35mthgpgcu1qg68fab165klnsnk3dpvl")
        #expect(DenialChain.HashParameters([1, 0, 0, 12, 4, 0xaa]) == nil)
    }

    @Test func theChainIsInCanonicalOrder() throws {
        // The example of RFC 4034 §6.1, and a label with a zero byte.
        let labels = ["a", "yljkjljk.a", "z.a", "zabc.a", #"a\000"#, "z", #"\001.z"#, "*.z", #"\200.z"#]
        let names = try labels.map { try OwnerName("\($0).example") }
        for (index, name) in names.enumerated() {
            let others = labels.filter { $0 != labels[index] } + ["@"]
            let zone = try Self.zone(others.reversed().map { "\($0) NSEC @ NSEC" }.joined(separator: "\n"))
            let found = try #require(zone.presigned?.chain.find(name.wire))
            #expect(found.owner == (index == 0 ? zone.origin : names[index - 1]).wire && !found.isMatch, "\(name)")
        }
    }

    @Test func anIncompleteNSEC3ChainYieldsToTheNSECChain() throws {
        let both = "@ NSEC @ NSEC\n35mthgpgcu1qg68fab165klnsnk3dpvl NSEC3 1 0 0 - 35mthgpgcu1qg68fab165klnsnk3dpvl A"
        #expect(try Self.zone(both).presigned?.chain.type == .nsec)
        #expect(try Self.zone(both + "\n@ NSEC3PARAM 1 0 0 -").presigned?.chain.type == .nsec3)
    }

    @Test func theFirstSignatureToExpireIsReported() throws {
        func problems(day: Int64, _ zone: Zone) throws -> [SignedFileProblem.Kind] {
            let (presigned, now) = (try #require(zone.presigned), Self.start + day * Self.day)
            return SignedFileProblem.find(in: presigned, of: zone.origin, file: "example.zone", now: now).map(\.kind)
        }
        let zone = try Self.zone()
        #expect(try problems(day: -1, zone) == [.notYetValid])
        #expect(try problems(day: 26, zone) == [])
        #expect(try problems(day: 28, zone) == [.expiring])
        #expect(try problems(day: 31, zone) == [.expired])
        #expect(try problems(day: 1, Self.zone("")) == [.noDenialChain])
    }

    @Test func registrationsAreHiddenAndReported() throws {
        let server = try ViewHarness(domain: "registry.example")
        let file = try Self.zone("www A 192.0.2.1\n*.wild A 192.0.2.2\nalias CNAME any.web")
        let zone = ZoneFile(file, server.view).served
        server.view.setZones([zone])
        try server.put("/skydns/example/registry/web", #"{"host":"10.0.0.1"}"#)
        #expect(server.view.hiddenName(in: zone) == nil)
        for key in ["www", "web/a", "wild/x"] { try server.put("/skydns/example/\(key)", #"{"host":"10.0.0.1"}"#) }
        #expect(server.view.hiddenName(in: zone) != nil)
        #expect(try server.sendQuery("www.example", .a).texts == ["www.example. A 192.0.2.1"])
        #expect(try server.sendQuery("y.x.wild.example", .a).texts == ["y.x.wild.example. A 192.0.2.2"])
        for name in ["a.web", "any.web", "alias"] {
            #expect(try server.sendQuery("\(name).example", .a).rcode == .nxDomain)
        }
        #expect(try server.sendQuery("web.registry.example", .a).answers.count == 1)
    }
}
