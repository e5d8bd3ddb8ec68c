import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSZones

/// Large and changing zone files while the server is running.
@Suite struct ZoneChangeTests {
    private static func serve(_ zones: [String], _ server: ViewHarness) throws {
        let parsed = try zones.map { try ZoneFileParser.parse(Array($0.utf8), file: "test.zone") }
        server.view.setZones(parsed.map { server.view.prepare($0) })
    }

    private static func soa(_ apex: String) -> String { "\(apex). 60 IN SOA ns h 1 1 1 1 30\n" }

    /// One edit removes a name and its child, while registrations add new names.
    @Test func aNameCanBeRemovedTogetherWithItsChild() throws {
        let server = try ViewHarness()
        let rest = Self.soa("example.test") + "www.example.test. 60 A 192.0.2.1\n"
        let both = "a.example.test. 60 A 192.0.2.2\nb.a.example.test. 60 A 192.0.2.3\n"
        for round in 0..<20 {
            try Self.serve([rest + both], server)
            #expect(try server.sendQuery("b.a.example.test", .a).texts == ["b.a.example.test. A 192.0.2.3"])
            try Self.serve([rest], server)
            try server.register("one\(round)", "i1", host: .ipv4(0x0A00_0001))
            try server.register("two\(round)", "i2", host: .ipv4(0x0A00_0002))
            #expect(try server.sendQuery("a.example.test", .a).rcode == .nxDomain)
            #expect(try server.sendQuery("b.a.example.test", .a).rcode == .nxDomain)
            #expect(try server.sendQuery("www.example.test", .a).texts == ["www.example.test. A 192.0.2.1"])
            #expect(
                try server.sendQuery("one\(round).skydns.local", .a).texts == ["one\(round).skydns.local. A 10.0.0.1"])
            #expect(
                try server.sendQuery("two\(round).skydns.local", .a).texts == ["two\(round).skydns.local. A 10.0.0.2"])
        }
        #expect(server.view.invariantViolations() == [])
    }

    /// The first response is composed before the target has the queried type.
    @Test func anAliasReflectsRecordsAddedToItsTarget() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/alias", #"{"host":"target.skydns.local"}"#)
        #expect(try server.sendQuery("alias.skydns.local", .txt).texts == [])
        try server.put("/skydns/local/skydns/target", #"{"host":"10.0.0.1","text":"here"}"#)
        #expect(
            try server.sendQuery("alias.skydns.local", .txt).texts == [
                "alias.skydns.local. CNAME target.skydns.local.", #"target.skydns.local. TXT "here""#,
            ])
    }

    /// An RRset too large for a message is truncated with TC, even over TCP and in any section.
    @Test(arguments: ["big.example.test", "sub.example.test", "host.sub.example.test", "example.test"])
    func oversizedRRsetsAreTruncated(name: String) throws {
        let server = try ViewHarness()
        let filler = String(repeating: "f", count: 60)
        var text = Self.soa("example.test")
        for number in 0..<1_500 {
            let target = "n\(number).\(filler).\(filler).\(filler)"
            text += "sub.example.test. 60 NS \(target).test.\nexample.test. 60 NS \(target).test.\n"
            text += "big.example.test. 60 NS \(target).sub.example.test.\n"
        }
        try Self.serve([text], server)
        for type in [RRType.ns, .a] {
            let answer = try server.sendQuery(name, type, tcp: true)
            #expect(answer.rcode == .noError)
            #expect(answer.octets <= 65_535)
            if name != "example.test" || type == .ns { #expect(answer.flags.contains(.truncated), "\(type.name)") }
        }
    }

    /// Zone numbers are reused, so a process can serve any number of zones over time.
    @Test func zoneNumbersAreReused() throws {
        let server = try ViewHarness()
        let retained = Self.soa("kept.test") + "www.kept.test. 60 A 192.0.2.1\n"
        var first = 0
        for count in [40_000, 1, 40_000] {
            let zones = (first..<first + count).map { Self.soa("z\($0).test") + "www.z\($0).test. 60 A 192.0.2.2\n" }
            try Self.serve([retained] + zones, server)
            let last = first + count - 1
            #expect(try server.sendQuery("www.kept.test", .a).texts == ["www.kept.test. A 192.0.2.1"])
            #expect(try server.sendQuery("www.z\(last).test", .a).texts == ["www.z\(last).test. A 192.0.2.2"])
            if first > 0 { #expect(try server.sendQuery("www.z\(first - 1).test", .a).rcode == .refused) }
            first += count
        }
    }
}
