import DNSWire
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import DNSServer

/// Consul-style names for registrations.
@Suite struct ConsulNameTests {
    private static let directory = FixedConsulDirectory(
        nodes: [
            "far.away": .init(host: .ipv4(0x0A00_0909), texts: ["os=linux"]),
            "dual": .init(host: .ipv4(0x0A00_0908), taggedHosts: [.ipv6(0, 8)]),
            "hosted": .init(host: .name("i2.web.skydns.local")), "circle": .init(host: .name("circle.node.consul")),
        ],
        instances: [
            "alone": .init(addressNode: "far.away"), "on-dual": .init(addressNode: "dual"),
            "on-hosted": .init(addressNode: "hosted"), "tagged": .init(addressNode: nil, taggedHosts: [.ipv6(0, 7)]),
        ], weights: ["on-hosted": 0], servers: [("dual", 8300)])

    private static func server() throws -> ViewHarness {
        let name = try OwnerName("consul")
        let server = try ViewHarness {
            $0.serve(ConsulDomain(name: name, datacenter: "DC1", directory: directory))
        }
        try server.register("web", "i1", host: .ipv4(0x0A00_0001), port: 8001, tags: ["blue", "V1.2"])
        try server.register("web", "i2", host: .ipv4(0x0A00_0002), port: 8002)
        try server.register("web", "i3", host: .ipv4(0x0A00_0003), status: "DOWN")
        try server.register("six", "i4", host: .ipv6(0x2001_0db8_0000_0000, 9), port: 1)
        try server.register("lone", "alone", host: .ipv4(0x0A00_0909), port: 99)
        try server.register("Mixed", "i6", host: .ipv4(0x0A00_0006), tags: ["Red"])
        try server.register("SEARCH", "s1", host: .ipv4(0x0A00_0011))
        try server.register("Search", "s2", host: .ipv4(0x0A00_0012))
        try server.register("search", "s3", host: .ipv4(0x0A00_0013))
        try server.register("both", "on-dual", host: .ipv4(0x0A00_0908), port: 1)
        try server.register("both", "tagged", host: .ipv4(0x0A00_0007), port: 2)
        try server.register("sql", "on-hosted", host: .name("i2.web.skydns.local"), port: 5432)
        try server.register("renamed", "r1", host: .name("mixed.service.consul"), port: 1)
        // A tag with the name of a service.
        try server.register("other", "i5", host: .ipv4(0x0A00_0005), tags: ["web"])
        return server
    }

    @Test(
        arguments: [
            ("web.service.consul", RRType.a, "A 10.0.0.1|A 10.0.0.2"),
            ("WEB.Service.dc1.consul", .a, "A 10.0.0.1|A 10.0.0.2"),
            ("mixed.service.consul", .a, "A 10.0.0.6"), ("red.MIXED.service.consul", .a, "A 10.0.0.6"),
            ("web.service.dc2.consul", .a, "NXDOMAIN"), ("none.service.consul", .a, "NXDOMAIN"),
            ("blue.web.service.consul", .a, "A 10.0.0.1"), ("v1.2.web.service.consul", .a, "A 10.0.0.1"),
            ("red.web.service.consul", .a, "NXDOMAIN"),
            ("_web._tcp.service.consul", .a, "A 10.0.0.1|A 10.0.0.2"),
            ("_web._tcp.consul", .a, "A 10.0.0.1|A 10.0.0.2"),
            ("_web._blue.service.dc1.consul", .srv, "SRV 1 1 8001 0a000001.addr.dc1.consul."),
            ("web.service.consul", .aaaa, ""), ("six.service.consul", .aaaa, "AAAA 2001:db8::9"),
            ("six.service.consul", .srv, "SRV 1 1 1 20010db8000000000000000000000009.addr.dc1.consul."),
            ("lone.service.consul", .srv, "SRV 1 1 99 far.away.node.dc1.consul."),
            ("far.away.node.consul", .a, "A 10.0.9.9"), ("far.away.node.dc1.consul", .txt, "TXT \"os=linux\""),
            ("none.node.consul", .a, "NXDOMAIN"), ("0a000001.addr.consul", .a, "A 10.0.0.1"),
            ("0a000001.addr.dc1.consul", .aaaa, ""), ("0a0001.addr.consul", .a, "NXDOMAIN"),
            ("zz.addr.consul", .a, "NXDOMAIN"), ("service.consul", .a, ""), ("web.consul", .a, "NXDOMAIN"),
            ("web.skydns.local", .a, "A 10.0.0.1|A 10.0.0.2"),
            ("search.service.consul", .a, "A 10.0.0.17|A 10.0.0.18|A 10.0.0.19"),
            ("both.service.consul", .aaaa, "AAAA ::7|AAAA ::8"), ("both.service.consul", .a, "A 10.0.0.7|A 10.0.9.8"),
            ("dual.node.consul", .aaaa, "AAAA ::8"), ("dual.node.consul", .a, "A 10.0.9.8"),
            ("_web._blue.dc1.consul", .a, "A 10.0.0.1"), ("_web._udp.service.consul", .a, "NXDOMAIN"),
            ("_tcp.service.consul", .a, ""), ("_tcp.dc1.consul", .a, ""), ("2.web.service.consul", .a, ""),
            ("away.node.consul", .a, ""), ("way.node.consul", .a, "NXDOMAIN"), ("_tcp.node.consul", .a, "NXDOMAIN"),
            ("consul.service.consul", .a, "A 10.0.9.8"), ("red.consul.service.consul", .a, "NXDOMAIN"),
            ("consul.service.consul", .srv, "SRV 1 1 8300 dual.node.dc1.consul."),
            ("sql.service.consul", .srv, "SRV 1 0 5432 i2.web.skydns.local."),
            ("circle.node.consul", .a, "CNAME circle.node.consul."),
            ("8.9.0.10.in-addr.arpa", .ptr, "PTR dual.node.dc1.consul.|PTR on-dual.both.skydns.local."),
        ])
    func names(name: String, type: RRType, expected: String) throws {
        let answer = try Self.server().sendQuery(name, type)
        let texts = answer.texts.map { $0.split(separator: " ").dropFirst().joined(separator: " ") }
        #expect((answer.rcode == .nxDomain ? "NXDOMAIN" : texts.joined(separator: "|")) == expected)
        #expect(answer.flags.contains(.authoritative))
        #expect(answer.answers.isEmpty == !answer.authorities.isEmpty)
    }

    @Test(
        arguments: [
            ("many.service.consul", RRType.a, nil, false, 3), ("many.service.consul", .srv, nil, false, 3),
            ("many.service.consul", .a, 512, false, 9), ("many.service.consul", .a, nil, true, 9),
            ("many.skydns.local", .a, nil, false, 9), ("web.service.consul", .a, nil, false, 2),
        ] as [(String, RRType, Int?, Bool, Int)])
    func clientsWithoutEDNSGetThreeAnswers(name: String, type: RRType, edns: Int?, tcp: Bool, count: Int) throws {
        let server = try Self.server()
        for number in 1...9 {
            try server.register("many", "m\(number)", host: .ipv4(0x0A00_0100 + UInt32(number)), port: number)
        }
        var seen: Set<String> = []
        for _ in 0..<200 {
            let answer = try server.sendQuery(name, type, edns: edns, tcp: tcp)
            #expect(Set(answer.texts).count == count && answer.answers.count == count)
            #expect(answer.flags.contains(.truncated) == (count == 3))
            seen.formUnion(answer.texts)
        }
        #expect(seen.count == (count == 3 ? 9 : count), "later responses rotate through the other instances")
    }

    @Test("An instance without an address uses its node's current address and is not merged with others")
    func movedNode() throws {
        let server = try Self.server()
        try server.register("moved", "alone", host: .ipv4(0x0A00_0001))
        try server.register("moved", "other", host: .ipv4(0x0A00_0001))
        for _ in 0..<2 {
            let answer = try server.sendQuery("moved.service.consul", .a)
            #expect(Set(answer.answers.map(\.rdata)) == [[10, 0, 9, 9], [10, 0, 0, 1]])
        }
    }

    @Test(
        "Host names are followed, in the Consul domain too",
        arguments: [("hosted.node.consul", 2), ("sql.service.consul", 2), ("renamed.service.consul", 6)]
            as [(String, UInt8)])
    func hostNames(name: String, lastByte: UInt8) throws {
        let server = try Self.server()
        let answer = try server.sendQuery(name, .a)
        #expect(answer.answers.map(\.type) == [.cname, .a] && answer.answers.last?.rdata == [10, 0, 0, lastByte])
        guard name.hasSuffix("service.consul") else { return }
        #expect(try server.sendQuery(name, .srv).additionals.map(\.rdata) == [[10, 0, 0, lastByte]])
    }

    @Test func consulResponsesHaveATTLOfZero() throws {
        let server = try Self.server()
        let answer = try server.sendQuery("web.service.consul", .srv)
        #expect((answer.answers + answer.additionals).allSatisfy { $0.ttl == 0 })
        #expect(answer.additionals.count == 2)
        let denial = try server.sendQuery("none.service.consul", .a)
        let soa = try #require(denial.authorities.first.map(ViewHarness.text))
        #expect(soa.hasPrefix("consul. SOA ns.consul. hostmaster.consul. ") && soa.hasSuffix(" 3600 600 86400 0"))
        // A missing name resolves as soon as it is registered.
        try server.register("none", "i9", host: .ipv4(0x0A00_0007))
        #expect(try server.sendQuery("none.service.consul", .a).texts == ["none.service.consul. A 10.0.0.7"])
    }
}
