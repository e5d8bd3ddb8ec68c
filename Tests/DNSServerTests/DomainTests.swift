import DNSWire
import NIOCore
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSZones

/// Several domains in the default namespace, like the zones of CoreDNS's etcd plugin.
@Suite struct DomainTests {
    private static func server(_ change: (inout ViewConfiguration) -> Void = { _ in }) throws -> ViewHarness {
        let other = try OwnerName("miek.nl")
        let server = try ViewHarness(domain: "skydns.test") {
            $0.tenant.otherDomains = [other]
            change(&$0)
        }
        for path in ["test/skydns", "nl/miek", "org/example"] {
            try server.put("/skydns/\(path)/region1/dev/server1/a", #"{"host":"dev.server1","port":8080}"#)
        }
        try server.put("/skydns/nl/miek/dns/ns/n1", #"{"host":"10.0.0.53"}"#)
        try server.register("web", "i1", host: .ipv4(0x0A00_0001))
        return server
    }

    /// Queries with their expected answers (without the owner name) or RCODE.
    private static let answers: [(String, RRType, String)] = [
        ("a.server1.dev.region1.skydns.test", .srv, "SRV 10 100 8080 dev.server1."),
        ("a.server1.dev.region1.miek.nl", .srv, "SRV 10 100 8080 dev.server1."),
        ("region1.miek.nl", .srv, "SRV 10 100 8080 dev.server1."),
        ("*.dev.region1.miek.nl", .srv, "SRV 10 100 8080 dev.server1."),
        ("miek.nl", .ns, "NS n1.ns.dns.miek.nl."), ("skydns.test", .ns, ""),
        ("miek.nl", .a, "A 10.0.0.53"), ("skydns.test", .a, "A 10.0.0.1"),
        ("web.skydns.test", .a, "A 10.0.0.1"), ("web.miek.nl", .a, "NXDOMAIN"), ("_web._tcp.miek.nl", .srv, "NXDOMAIN"),
        ("local.dns.miek.nl", .a, "A 10.0.0.1"), ("local.dns.skydns.test", .a, "A 10.0.0.1"),
    ]

    @Test(arguments: answers)
    func keysAreAnsweredBelowEachDomain(name: String, type: RRType, expected: String) throws {
        let local = try OwnerName("web.skydns.test")
        #expect(try Self.server { $0.local = local }.summary(name, type) == expected)
    }

    @Test(arguments: ["skydns.test", "miek.nl"]) func eachDomainHasItsSOA(domain: String) throws {
        let server = try Self.server()
        let soa = try server.sendQuery(domain, .soa)
        #expect(soa.texts.first?.hasPrefix("\(domain). SOA ns.dns.\(domain). hostmaster.\(domain). ") == true)
        for (name, rcode) in [("none.\(domain)", RCODE.nxDomain), ("server1.dev.region1.\(domain)", .noError)] {
            let answer = try server.sendQuery(name, .mx)
            #expect(answer.rcode == rcode)
            #expect(answer.authorities.map { "\($0.owner)" } == ["\(domain)."])
        }
    }

    @Test func namesOutsideAllDomainsAreRefused() throws {
        #expect(try Self.server().sendQuery("a.server1.dev.region1.example.org", .srv).rcode == .refused)
    }
}

/// Tenants with identical keys, services and IDs, including one whose domain is nested in another's.
@Suite struct TenantTests {
    static let blue = Namespace("blue")
    static let inner = Namespace("inner")

    /// - Parameter clients: The networks that may query `blue`. Empty allows all clients.
    static func server(clients: [IPNetwork] = [], forwards: Bool = false) throws -> ViewHarness {
        var blue = Tenant(blue, domain: try OwnerName("blue.test"))
        blue.clients = clients
        let inner = Tenant(inner, domain: try OwnerName("b.team.skydns.local"))
        let server = try ViewHarness {
            $0.otherTenants = [blue, inner]
            $0.forwards = forwards
        }
        for (number, namespace) in [Namespace.default, Self.blue, Self.inner, Namespace("unseen")].enumerated() {
            let own = UInt32(number + 1)
            try server.register("web", "i1", host: .ipv4(0x0A00_0000 + own), port: Int(own), in: namespace)
            try server.register("same", "i2", host: .ipv4(0x0A00_0009), tags: ["t"], in: namespace)
            // Each tenant writes keys in every tenant's domain.
            for path in ["local/skydns", "test/blue", "local/skydns/team/b"] {
                try server.put("/skydns/\(path)/key/k", #"{"host":"10.0.1.\#(own)","port":80}"#, in: namespace)
            }
        }
        return server
    }

    private static let answers: [(String, RRType, String)] = [
        ("web.skydns.local", .a, "A 10.0.0.1"), ("web.blue.test", .a, "A 10.0.0.2"),
        ("web.b.team.skydns.local", .a, "A 10.0.0.3"), ("i1.web.blue.test", .a, "A 10.0.0.2"),
        ("key.skydns.local", .a, "A 10.0.1.1"), ("key.blue.test", .a, "A 10.0.1.2"),
        ("key.b.team.skydns.local", .a, "A 10.0.1.3"),
        // A domain's apex returns only its own tenant's registrations.
        ("skydns.local", .a, "A 10.0.0.1, A 10.0.0.9, A 10.0.1.1"),
        ("blue.test", .a, "A 10.0.0.2, A 10.0.0.9, A 10.0.1.2"),
        ("b.team.skydns.local", .a, "A 10.0.0.3, A 10.0.0.9, A 10.0.1.3"),
        ("*.skydns.local", .a, "A 10.0.0.1, A 10.0.0.9, A 10.0.1.1"),
        // The parent of a nested domain exists but reveals nothing below it.
        ("team.skydns.local", .a, ""), ("team.skydns.local", .txt, ""), ("*.team.skydns.local", .a, ""),
        ("b.*.skydns.local", .a, ""), ("none.team.skydns.local", .a, "NXDOMAIN"),
        ("_b._tcp.team.skydns.local", .srv, "NXDOMAIN"), ("i1._b._tcp.team.skydns.local", .srv, "NXDOMAIN"),
        ("_web._tcp.blue.test", .srv, "SRV 10 100 2 i1.web.blue.test."),
        ("_services._dns-sd._udp.blue.test", .ptr, "PTR _same._tcp.blue.test., PTR _web._tcp.blue.test."),
        ("same.t.blue.test", .a, "A 10.0.0.9"), ("web.unseen", .a, "REFUSED"),
    ]

    @Test(arguments: answers)
    func eachTenantHasItsOwnNames(name: String, type: RRType, expected: String) throws {
        let server = try Self.server()
        for _ in 0..<2 { #expect(try server.summary(name, type) == expected) }
        #expect(server.view.invariantViolations() == [])
    }

    @Test("The HTTP APIs list a key as a service only for the tenant whose domain serves it")
    func dialectsAgree() throws {
        let server = try Self.server()
        let names = ServedNames(server.view)
        for (namespace, own) in [
            (Namespace.default, "local/skydns"), (Self.blue, "test/blue"), (Self.inner, "local/skydns/team/b"),
            (Namespace("unseen"), ""),
        ] {
            for path in ["local/skydns", "test/blue", "local/skydns/team/b"] {
                let key = Array("/skydns/\(path)/key/k".utf8)
                let entry = try #require(server.registry.entry(namespace: namespace, key: key))
                #expect(!names.of(entry).isEmpty == (path == own), "\(namespace) \(path)")
                #expect(entry.identity?.service == (path == own ? "key" : nil), "\(namespace) \(path)")
            }
        }
    }

    /// Aliases and targets may point to another tenant's names but never include their data.
    @Test(arguments: ["web.blue.test", "none.blue.test", "web.b.team.skydns.local", "none.b.team.skydns.local"])
    func aliasesAreNotFollowedIntoAnotherTenantsDomain(host: String) throws {
        let server = try Self.server()
        try server.put("/skydns/local/skydns/alias", #"{"host":"\#(host)","port":80}"#)
        let zone = try ZoneFileParser.parse(
            Array("@ 60 SOA ns h 1 1 1 1 30\nalias 60 CNAME \(host).\nmail 60 MX 1 \(host).\n".utf8),
            file: "skydns.local.zone")
        for zones in [[], [server.view.prepare(zone)]] {
            server.view.setZones(zones)
            let address = try server.sendQuery("alias.skydns.local", .a)
            #expect(address.rcode == .noError && address.authorities.isEmpty)
            #expect(address.texts == ["alias.skydns.local. CNAME \(host)."])
            for (name, type) in [
                ("alias.skydns.local", RRType.srv), ("alias.skydns.local", .any), ("mail.skydns.local", .mx),
            ] {
                let answer = try server.sendQuery(name, type)
                #expect(answer.additionals.isEmpty, "\(name) \(type.name)")
                #expect(!answer.texts.contains { $0.contains("10.0.") }, "\(name) \(type.name)")
            }
        }
    }

    /// Derived names and stripped targets never cross into another tenant's domain.
    @Test func derivedNamesAndTargetsStayWithTheirTenant() throws {
        let server = try Self.server()
        try server.register("B", "x", host: .ipv4(0x0A00_0063), tags: ["team"])
        try server.put("/skydns/local/skydns/team/B/y", #"{"host":"10.0.0.99"}"#)
        for name in ["x.b.team.skydns.local", "y.b.team.skydns.local"] {
            #expect(try server.sendQuery(name, .a).rcode == .nxDomain, "\(name)")
        }
        #expect(try server.sendQuery("b.team.skydns.local", .a).texts.count == 3)
        for target in try server.sendQuery("team.skydns.local", .srv).additionals {
            #expect(try server.sendQuery("\(target.owner)", .a).texts == ["\(target.owner) A 10.0.0.99"])
        }
        try server.put("/skydns/test/blue/deep/er", #"{"host":"10.0.0.7","targetstrip":3}"#, in: Self.blue)
        let stripped = try server.sendQuery("er.deep.blue.test", .srv)
        #expect(stripped.additionals.map(ViewHarness.text) == ["er.deep.blue.test. A 10.0.0.7"])
        #expect(server.view.invariantViolations() == [])
    }

    @Test func oneKeyOfTwoTenantsIsTwoEntries() throws {
        let server = try Self.server()
        let reverse = "9.0.0.10.in-addr.arpa"
        func pointers() throws -> [String] {
            try server.sendQuery(reverse, .ptr).texts.map { String($0.dropFirst(reverse.count + 6)) }
        }
        #expect(try pointers() == ["i2.same.b.team.skydns.local.", "i2.same.blue.test.", "i2.same.skydns.local."])
        let key = String(decoding: server.registry.layout.primaryKey(service: "same", id: "i2"), as: UTF8.self)
        try server.delete(key, in: Self.blue)
        #expect(try pointers() == ["i2.same.b.team.skydns.local.", "i2.same.skydns.local."])
        #expect(try server.sendQuery("same.blue.test", .a).rcode == .nxDomain)
        #expect(try server.sendQuery("same.skydns.local", .a).answers.count == 1)
        let names = ServedNames(server.view)
        let entry = try #require(server.registry.entry(namespace: Self.inner, key: Array(key.utf8)))
        #expect(names.of(entry).first == "same.b.team.skydns.local")
        #expect(names.of(service: "same", in: Self.inner) == ["same.b.team.skydns.local"])
        #expect(names.of(service: "same", in: Self.blue) == [])
        #expect(names.of(service: "same", in: Namespace("unseen")) == [])
    }

    // MARK: Client restrictions

    private static let friend: [UInt8] = [10, 1, 2, 3]
    private static let stranger: [UInt8] = [192, 0, 2, 1]

    private static func guarded(forwards: Bool = false) throws -> ViewHarness {
        try server(clients: [try #require(IPNetwork(octets: [10, 0, 0, 0], prefixLength: 8))], forwards: forwards)
    }

    /// Summarizes everything that lets a client distinguish responses, apart from the question.
    private static func shape(_ answer: ViewHarness.Answer) -> String {
        let records = answer.answers.count + answer.authorities.count + answer.additionals.count
        return "\(answer.rcode) \(answer.flags) \(records) \(answer.hasOPT) \(answer.options)"
    }

    @Test(arguments: [false, true]) func disallowedClientsGetTheSameRefusalForEveryName(forwards: Bool) throws {
        let server = try Self.guarded(forwards: forwards)
        var shapes: [Bool: Set<String>] = [:]
        for name in ["", "web.", "i1.web.", "none.", "*.", "any.", "_web._tcp.", "_tcp.", "local.dns."] {
            for type in [RRType.a, .srv, .soa, .ns, .txt, .ds, .any, .ptr] {
                // Query before and after an allowed client has cached the response.
                for _ in 0..<2 {
                    let answer = try server.sendQuery(name + "blue.test", type, edns: 1232, client: Self.stranger)
                    #expect(answer.rcode == .refused, "\(name) \(type.name)")
                    shapes[type == .any, default: []].insert(Self.shape(answer))
                    _ = try? server.sendQuery(name + "blue.test", type, edns: 1232, client: Self.friend)
                }
            }
        }
        #expect(shapes.values.allSatisfy { $0.count == 1 }, "\(shapes)")
        guard !forwards else { return }
        for type in [RRType.a, .any] {
            let others = try server.sendQuery("nobodys.test", type, edns: 1232, client: Self.stranger)
            #expect(shapes[type == .any] == [Self.shape(others)], "the same response as for an external name")
        }
    }

    @Test func allowedClientsAreAnswered() throws {
        let server = try Self.guarded()
        for _ in 0..<2 {
            #expect(
                try server.sendQuery("web.blue.test", .a, client: Self.friend).texts == ["web.blue.test. A 10.0.0.2"])
            #expect(try server.sendQuery("none.blue.test", .a, client: Self.friend).rcode == .nxDomain)
            #expect(try server.sendQuery("web.skydns.local", .a, client: Self.stranger).answers.count == 1)
            #expect(try server.sendQuery("none.skydns.local", .a, client: Self.stranger).rcode == .nxDomain)
        }
    }

    @Test func clientRestrictionsCanChangeAtRunTime() throws {
        let server = try Self.guarded()
        var configuration = server.view.configuration
        func isAnswered(_ client: [UInt8]) throws -> Bool {
            try server.sendQuery("web.blue.test", .a, client: client).rcode == .noError
        }
        #expect(try isAnswered(Self.friend) && !isAnswered(Self.stranger))
        configuration.otherTenants[0].clients = [
            try #require(IPNetwork(octets: [192, 0, 2, 0], prefixLength: 24))
        ]
        server.view.use(configuration)
        #expect(try !isAnswered(Self.friend) && isAnswered(Self.stranger))
        // Removing the last network is ignored, because the tree's shape depends on the tenant being restricted.
        configuration.otherTenants[0].clients = []
        server.view.use(configuration)
        #expect(try !isAnswered(Self.friend) && isAnswered(Self.stranger))
    }

    @Test func reverseResponsesRespectClientRestrictions() throws {
        let server = try Self.guarded()
        let (both, own) = ("9.0.0.10.in-addr.arpa", "2.0.0.10.in-addr.arpa")
        #expect(try server.sendQuery(both, .ptr, client: Self.friend).answers.count == 3)
        #expect(try server.sendQuery(both, .ptr, client: Self.stranger).answers.count == 2)
        #expect(try server.sendQuery(own, .ptr, client: Self.friend).answers.count == 1)
        let hidden = try server.sendQuery(own, .ptr, edns: 1232, client: Self.stranger)
        let missing = try server.sendQuery("77.0.0.10.in-addr.arpa", .ptr, edns: 1232, client: Self.stranger)
        #expect(Self.shape(hidden) == Self.shape(missing))
    }

    /// When the default namespace is restricted, enclosing zones reveal nothing about it.
    @Test func theDefaultNamespaceCanBeRestricted() throws {
        let network = try #require(IPNetwork(octets: [10, 0, 0, 0], prefixLength: 8))
        let server = try ViewHarness { $0.tenant.clients = [network] }
        try server.register("web", "i1", host: .ipv4(0x0A00_0001))
        try server.put("/skydns/test/example/x", #"{"host":"10.0.0.2"}"#)
        try server.put("/skydns/arpa/in-addr/10/0/0/3", #"{"host":"web.skydns.local"}"#)
        let zones = try [("local", "www 60 CNAME web.skydns.local.\n"), ("example.test", "")].map { apex, text in
            try ZoneFileParser.parse(
                Array("@ 60 SOA ns h 1 1 1 1 30\n\(text)".utf8), file: "\(apex).zone")
        }
        server.view.setZones(zones.map { server.view.prepare($0) })
        #expect(try server.sendQuery("web.skydns.local", .a, client: Self.friend).answers.count == 1)
        #expect(try server.sendQuery("web.skydns.local", .a, client: Self.stranger).rcode == .refused)
        #expect(try server.sendQuery("local", .a, client: Self.stranger).answers.isEmpty)
        #expect(try server.sendQuery("*.local", .a, client: Self.stranger).answers.isEmpty)
        #expect(try server.sendQuery("x.example.test", .a, client: Self.stranger).rcode == .nxDomain)
        #expect(
            try server.sendQuery("www.local", .a, client: Self.stranger).texts == ["www.local. CNAME web.skydns.local."]
        )
        for (client, count) in [(Self.friend, 1), (Self.stranger, 0)] {
            #expect(try server.sendQuery("1.0.0.10.in-addr.arpa", .ptr, client: client).answers.count == count)
            #expect(try server.sendQuery("3.0.0.10.in-addr.arpa", .ptr, client: client).answers.count == count)
        }
    }

    // MARK: Stub zones

    /// `number` is the last byte of the expected stub server's address, or 0 if no stub zone applies.
    @Test(arguments: [
        ("x.corp.test", 1, true), ("x.corp.test", 0, false), ("x.web.blue.test", 2, true),
        ("web.skydns.local", 0, true),
        ("x.part.skydns.local", 1, true), ("x.other.test", 0, true), ("web.b.team.skydns.local", 0, true),
    ])
    func stubZonesAreForTheirTenantsNames(name: String, server number: Int, isFriend: Bool) throws {
        let network = try #require(IPNetwork(octets: [10, 0, 0, 0], prefixLength: 8))
        var configuration = ViewConfiguration(Tenant(.default, domain: try OwnerName("skydns.local")))
        configuration.tenant.clients = [network]
        configuration.otherTenants = [
            Tenant(Self.blue, domain: try OwnerName("blue.test")),
            Tenant(Self.inner, domain: try OwnerName("b.team.skydns.local")),
        ]
        let harness = try ViewHarness()
        let stubs = StubMatcher(configuration, layout: harness.registry.layout)
        harness.registry.addObserver(stubs)
        let keys: [(Namespace, String, String, Int)] = [
            (Namespace.default, "local/skydns", "test/corp", 1), (.default, "local/skydns", "local/skydns/part", 1),
            (.default, "local/skydns", "test/blue", 1), (.default, "local/skydns", "local/skydns/team", 1),
            (Self.blue, "test/blue", "test/blue/web", 2), (Self.blue, "test/blue", "local/skydns", 2),
            (Self.blue, "test/blue", "test/other", 2), (Self.blue, "local/skydns", "local/skydns", 2),
        ]
        for (tenant, domain, zone, address) in keys {
            let key = "/skydns/\(domain)/dns/stub/\(zone)/a"
            try harness.put(key, #"{"host":"192.0.2.\#(address)"}"#, in: tenant)
        }
        let client = IPAddress(octets: isFriend ? Self.friend : Self.stranger)
        let found = stubs.zone(for: try OwnerName(name).wire, client: client)
        let addresses = found?.servers.map { $0.ipAddress ?? "?" } ?? []
        #expect(addresses == (number == 0 ? [] : ["192.0.2.\(number)"]))
    }
}

extension ViewHarness {
    /// Returns the answers without their owner name, or the RCODE on failure.
    fileprivate func summary(_ name: String, _ type: RRType) throws -> String {
        let answer = try sendQuery(name, type)
        guard answer.rcode == .noError else { return "\(answer.rcode)" }
        return answer.texts.map { String($0.dropFirst(name.count + 2)) }.joined(separator: ", ")
    }
}
