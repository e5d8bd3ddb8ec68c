import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSZones

/// Registrations whose host is a name: alone or with other members, and inside or outside our zones.
@Suite struct AliasTests {
    /// Creates a server with some target hosts and a service whose members have the given hosts.
    private static func server(
        _ hosts: [String], _ change: (inout ViewConfiguration) -> Void = { _ in }
    ) throws -> ViewHarness {
        let server = try ViewHarness(change)
        try server.put("/skydns/local/skydns/lb/1", #"{"host":"10.0.0.21"}"#)
        try server.put("/skydns/local/skydns/lb/2", #"{"host":"10.0.0.22"}"#)
        try server.put("/skydns/local/skydns/six", #"{"host":"2001:db8::6"}"#)
        for (number, host) in hosts.enumerated() {
            try server.put("/skydns/local/skydns/shop/m\(number)", #"{"host":"\#(host)","port":80}"#)
        }
        return server
    }

    @Test(arguments: [
        (["10.0.0.1", "lb.skydns.local"], ["A 10.0.0.1", "A 10.0.0.21", "A 10.0.0.22"]),
        (["1.lb.skydns.local", "2.lb.skydns.local"], ["A 10.0.0.21", "A 10.0.0.22"]),
        (["lb.skydns.local", "1.lb.skydns.local"], ["A 10.0.0.21", "A 10.0.0.22"]),
        (["10.0.0.1", "gone.skydns.local", "six.skydns.local"], ["A 10.0.0.1"]),
        (["10.0.0.1", "lb.example.test"], ["A 10.0.0.1"]),
        (["lb2.example.test", "lb1.example.test"], ["CNAME lb2.example.test."]),
        (["lb.example.test"], ["CNAME lb.example.test."]),
        (["gone.skydns.local"], []), (["127.0.0.257"], []), (["10.0.0.1", "127.0.0.257"], ["A 10.0.0.1"]),
    ])
    func aCNAMEStandsAlone(hosts: [String], expected: [String]) throws {
        let answer = try Self.server(hosts).sendQuery("shop.skydns.local", .a)
        #expect(answer.texts == expected.map { "shop.skydns.local. " + $0 })
        #expect(answer.authorities.isEmpty == !expected.isEmpty)
    }

    @Test func aCNAMEOfOneFamilyDoesNotHideTheOther() throws {
        let server = try Self.server(["10.0.0.1", "lb.example.test"])
        let answer = try server.sendQuery("shop.skydns.local", .aaaa)
        #expect(answer.rcode == .noError && answer.answers.isEmpty)
    }

    @Test func aSingleHostNameKeepsItsOwnAddresses() throws {
        let server = try Self.server(["1.lb.skydns.local"])
        let expected = ["1.lb.skydns.local. A 10.0.0.21", "shop.skydns.local. CNAME 1.lb.skydns.local."]
        #expect(try server.sendQuery("shop.skydns.local", .a).texts == expected)
        #expect(try server.sendQuery("shop.skydns.local", .srv).answers.map(\.type) == [.srv])
    }

    @Test func anApexAndNamesOfAZoneFileHaveNoAlias() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/web", #"{"host":"lb.example.test"}"#)
        let apex = try server.sendQuery("skydns.local", .a)
        #expect(apex.rcode == .noError && apex.answers.isEmpty)
        #expect(apex.authorities.isEmpty, "without an SOA, resolvers cannot cache the negative answer")
        let zone = try ZoneFileParser.parse(
            Array("@ 60 IN SOA ns1 h 1 1 1 1 30\nweb 60 IN TXT \"x\"\n".utf8), file: "skydns.local.zone")
        server.view.setZones([server.view.prepare(zone)])
        #expect(try server.sendQuery("web.skydns.local", .a).answers.isEmpty)
        #expect(try server.sendQuery("web.skydns.local", .cname).answers.isEmpty)
        #expect(try server.sendQuery("web.skydns.local", .txt).texts == [#"web.skydns.local. TXT "x""#])
    }

    @Test func aFlattenedAddressHasTheShortestTTLOfItsChain() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/shop/a", #"{"host":"10.0.0.1"}"#)
        try server.put("/skydns/local/skydns/shop/b", #"{"host":"lb.skydns.local"}"#, leaseSeconds: 20)
        try server.put("/skydns/local/skydns/lb", #"{"host":"10.0.0.2"}"#, leaseSeconds: 50)
        func ttls() throws -> [UInt32] { try server.sendQuery("shop.skydns.local", .a).answers.map(\.ttl) }
        #expect(try ttls() == [20, 20])
        server.advance(seconds: 15)
        try server.put("/skydns/local/skydns/shop/b", #"{"host":"lb.skydns.local"}"#, leaseSeconds: 60)
        #expect(try ttls() == [35, 35])
        server.advance(seconds: 36)
        #expect(try server.sendQuery("shop.skydns.local", .a).texts == ["shop.skydns.local. A 10.0.0.1"])
    }

    // MARK: External hosts

    @Test(arguments: [RRType.a, .aaaa, .txt, .mx, .https, .caa, .cname])
    func anExternalHostIsNeverDenied(type: RRType) throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/elb", #"{"host":"lb.example.test"}"#)
        let answer = try server.sendQuery("elb.skydns.local", type)
        #expect(answer.rcode == .noError)
        #expect(answer.texts == ["elb.skydns.local. CNAME lb.example.test."])
        #expect(answer.authorities.isEmpty)
    }

    @Test(arguments: [
        (RCODE.noError, RCODE.noError, ["elb.skydns.local. CNAME lb.example.test.", "lb.example.test. A 192.0.2.1"]),
        (.servFail, .servFail, []),
        (.nxDomain, .nxDomain, ["elb.skydns.local. CNAME lb.example.test."]),
    ])
    func theUpstreamResultDeterminesTheResponseForAnExternalHost(theirs: RCODE, ours: RCODE, expected: [String]) throws
    {
        let server = try ViewHarness { $0.forwards = true }
        try server.put("/skydns/local/skydns/elb", #"{"host":"lb.example.test"}"#)
        let answer = try server.sendQuery("elb.skydns.local", .a) { question in
            let record = ExternalAnswer.Record(owner: question.name, type: .a, ttl: 60, rdata: [192, 0, 2, 1])
            return ExternalAnswer(rcode: theirs, records: theirs == .noError ? [record] : [])
        }
        #expect(answer.rcode == ours)
        #expect(answer.texts == expected)
        #expect(answer.authorities.isEmpty)
    }

    @Test func anIncompleteAddressSetHasAShortTTL() throws {
        let server = try Self.server(["10.0.0.1", "lb.example.test"]) { $0.forwards = true }
        let answer = try server.sendQuery("shop.skydns.local", .a) { _ in ExternalAnswer(rcode: .servFail) }
        #expect(answer.texts == ["shop.skydns.local. A 10.0.0.1"])
        #expect(answer.answers.map(\.ttl) == [60])
    }

    @Test func severalUnresolvableExternalHostsGiveServFail() throws {
        let server = try Self.server(["lb1.example.test", "lb2.example.test"]) { $0.forwards = true }
        let answer = try server.sendQuery("shop.skydns.local", .a) { _ in ExternalAnswer(rcode: .servFail) }
        #expect(answer.rcode == .servFail && answer.answers.isEmpty && answer.authorities.isEmpty)
    }

    @Test func aCNAMEQueryReturnsTheAliasOfASingleInstance() throws {
        let server = try ViewHarness()
        try server.register("ext", "a", host: .name("db.other.test"), tags: ["v1"])
        for name in ["ext", "ext.v1", "a.ext", "any.ext", "_ext._tcp"].map({ $0 + ".skydns.local" }) {
            #expect(try server.sendQuery(name, .cname).texts == ["\(name). CNAME db.other.test."])
        }
        try server.register("ext", "b", host: .ipv4(1))
        #expect(try server.sendQuery("ext.skydns.local", .cname).answers.isEmpty)
        // As in SkyDNS, a folder of plain keys is not an alias.
        try server.put("/skydns/local/skydns/keys/a", #"{"host":"db.other.test"}"#)
        #expect(try server.sendQuery("keys.skydns.local", .cname).answers.isEmpty)
    }
}
