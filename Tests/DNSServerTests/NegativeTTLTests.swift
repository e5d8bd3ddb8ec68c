import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import SignedResponses

extension ViewHarness {
    /// Returns the TTL of the SOA in the authority section, or nil if there is none. The name is relative to the domain
    /// unless it ends with a dot. The query is repeated, so that a cached response is checked too.
    func negativeTTL(_ name: String, _ type: RRType = .a) throws -> UInt32? {
        let ttls: [UInt32?] = try (0..<2).map { _ in
            try sendQuery(name.hasSuffix(".") ? name : name + ".skydns.local", type).authorities.first {
                $0.type == .soa
            }?
            .ttl
        }
        #expect(ttls[0] == ttls[1], "\(name)")
        return ttls[0]
    }
}

/// The short TTL of negative responses for failing and drained instances.
@Suite struct NegativeTTLTests {
    private static let names: [String] = [
        "web", "i1.web", "v1", "web.v1", "i1.web.v1", "*.web", "any.web.v1", "web.*", "_web._tcp", "_web._tcp.v1",
        "i1._web._tcp", "_tcp.v1",
    ]
    private static let ipv6: ServiceHost = .ipv6(0x2001_0db8 << 32, 2)

    @Test("Every name of the service has the short TTL", arguments: ["critical", "pending", "drained", "withheld"])
    func nameForms(cause: String) throws {
        let server: ViewHarness = try ViewHarness()
        try server.set("other", 9)
        func expect(_ ttl: UInt32, sourceLocation: SourceLocation = #_sourceLocation) throws {
            for name in Self.names {
                for type in [RRType.a, .srv, .any] {
                    #expect(try server.negativeTTL(name, type) == ttl, "\(name)", sourceLocation: sourceLocation)
                }
            }
        }
        try expect(60)
        if cause == "drained" { try server.writeDrain(.instance(id: "i1"), reason: "upgrade") }
        if cause == "withheld" { server.view.withhold([.default: ["i1"]], in: server.registry) }
        try server.set("web", 1, cause == "critical" ? .critical : cause == "pending" ? .pending : nil, tags: ["v1"])
        try expect(5)
        #expect(try server.sendQuery("web.skydns.local", .a).rcode == .nxDomain)
        for name in ["nosuch", "i2.web", "web.v2", "*.nosuch", "_nosuch._tcp", "i2._web._tcp"] {
            #expect(try server.negativeTTL(name) == 60, "\(name)")
        }
        #expect(try server.negativeTTL("other", .aaaa) == 60)
        try server.remove("web", 1)
        try expect(5)
        server.advance(seconds: 300)
        server.view.reclaim()
        try expect(60)
    }

    @Test("The short TTL lasts for five minutes after a service's last instance is removed")
    func removed() throws {
        let server: ViewHarness = try ViewHarness()
        try server.serveZone("skydns.local", "www CNAME web")
        for number in 1...2 { try server.set("web", number, tags: ["v1"]) }
        try server.remove("web", 2)
        #expect(try server.negativeTTL("i2.web") == 30)
        try server.remove("web", 1)
        for (seconds, ttl) in [(0, 5), (299, 5), (1, 30)] as [(Int64, UInt32)] {
            server.advance(seconds: .init(seconds))
            server.view.reclaim()
            for name in Self.names + ["www"] { #expect(try server.negativeTTL(name) == ttl, "\(name)") }
            #expect(try server.negativeTTL("nosuch") == 30)
        }
        #expect(server.view.departedNames == (0, 0) && server.view.invariantViolations() == [])
    }

    @Test("The last of the nested keys below a name counts as its last instance")
    func removedKey() throws {
        let server: ViewHarness = try ViewHarness()
        let keys: [[UInt8]] = ["x1", "x2"].map { Array("/skydns/local/skydns/east/db/\($0)".utf8) }
        let value: PutValue = .bytes(Array(#"{"host":"10.0.0.1"}"#.utf8))
        try server.apply(keys.map { .put(namespace: .default, key: $0, value: value, lease: .permanent) })
        for key in keys { try server.apply([.delete(namespace: .default, key: key)]) }
        #expect(try ["x1.db.east", "x2.db.east", "db.east"].map { try server.negativeTTL($0) } == [60, 5, 5])
    }

    @Test("A zone file's wildcard covers a removed service at once", arguments: ["web", "WEB"])
    func removedUnderWildcard(service: String) throws {
        let server: ViewHarness = try ViewHarness()
        try server.serveZone("skydns.local", "* A 10.9.9.9")
        for status in ["UP", "DOWN", "DOWN"] {
            try server.add(service, 1, status: status)
            #expect(try server.sendQuery("web.skydns.local", .a).answers.map(\.rdata) != [[10, 9, 9, 9]])
            try server.remove(service, 1)
            #expect(try server.sendQuery("web.skydns.local", .a).answers.map(\.rdata) == [[10, 9, 9, 9]])
        }
    }

    @Test func theOldestRemovedServiceOfTheSameTenantIsEvictedAtTheLimit() throws {
        let team: Namespace = Namespace("team")
        let tenant: Tenant = Tenant(team, domain: try OwnerName("team.test"))
        let server: ViewHarness = try ViewHarness { $0.otherTenants = [tenant] }
        try server.set("web", 1, in: team)
        let key: [UInt8] = try #require(server.registry.entry(namespace: team, id: "i1")).key
        try server.apply([.delete(namespace: team, key: key)])
        // Each service has three names with the domain, so the last one finds no room.
        for number in 0...2_731 {
            try server.set("s\(number)", 1)
            try server.remove("s\(number)", 1)
        }
        #expect(try server.view.departedNames == (8_196, 1) && server.negativeTTL("s2731") == 60)
        server.advance(seconds: 1)
        try server.set("web", 1)
        try server.remove("web", 1)
        #expect(try ["s0", "s1", "web", "web.team.test."].map { try server.negativeTTL($0) } == [60, 5, 5, 5])
        #expect(server.view.departedNames == (8_196, 2))
    }

    @Test func followsTheAddressFamily() throws {
        let server: ViewHarness = try ViewHarness()
        try server.set("web", 1)
        try server.set("web", 3, .critical)
        let names: [String] = ["web", "*.web", "_web._tcp"]
        for name in names { #expect(try server.negativeTTL(name, .aaaa) == 60) }
        try server.set("web", 2, .pending, host: Self.ipv6)
        for name in names { #expect(try server.negativeTTL(name, .aaaa) == 5) }
        #expect(try server.negativeTTL("web", .txt) == 60)
        try server.set("web", 2, .pending)
        for name in names { #expect(try server.negativeTTL(name, .aaaa) == 60) }
    }

    @Test func coversAliasesAndZoneFileNames() throws {
        let server: ViewHarness = try ViewHarness.withConsulNames()
        try server.serveZone("skydns.local", "web TXT text", "www CNAME web", "to-db CNAME db", "gone CNAME nosuch")
        try server.set("front", 7, host: .name("db.skydns.local"))
        try server.set("legacy", 8, host: .name("db.service.consul"))
        let names: [String] = ["web", "www", "to-db", "front", "legacy"]
        for name in names { #expect(try server.negativeTTL(name) == 30, "\(name)") }
        try server.set("web", 1, .critical)
        try server.set("db", 2, .critical)
        for name in names { #expect(try server.negativeTTL(name) == 5, "\(name)") }
        #expect(try server.negativeTTL("gone") == 30)
        #expect(try server.negativeTTL("db.service.consul.") == 0)
        try server.remove("web", 1)
        try server.remove("db", 2)
        server.view.expireReservations(now: .max)
        for name in names { #expect(try server.negativeTTL(name) == 30, "\(name)") }
    }

    @Test func coversDerivedNamesAndANameThatATagShares() throws {
        let server: ViewHarness = try ViewHarness()
        try server.set("My_App", 1, .critical)
        try server.set("web", 2, .critical)
        try server.set("other", 3, tags: ["web"])
        for name in ["my_app", "my-app", "i1.my-app", "web"] {
            for type in [RRType.a, .aaaa] { #expect(try server.negativeTTL(name, type) == 5, "\(name)") }
        }
    }

    @Test func staysInItsNamespaceAndBelowTheConfiguredTTL() throws {
        let team: Namespace = Namespace("team")
        let tenant: Tenant = Tenant(team, domain: try OwnerName("team.test"))
        let server: ViewHarness = try ViewHarness { $0.otherTenants = [tenant] }
        try server.set("web", 1, .critical, in: team)
        #expect(try server.negativeTTL("web.team.test.") == 5)
        #expect(try server.negativeTTL("web") == 60)
        let low: ViewHarness = try ViewHarness { $0.minTTL = 2 }
        try low.set("web", 1, .critical)
        for name in ["web", "*.web"] { #expect(try low.negativeTTL(name) == 2) }
    }

    @Test("A view that starts from a snapshot knows the failing names", arguments: [0, ViewState.longCount])
    func snapshot(otherInstances: Int) throws {
        let server: ViewHarness = try ViewHarness()
        try server.apply((0..<otherInstances).map { server.instanceIntent("other", 2 + $0) })
        try server.set("web", 1, .pending)
        let view: DNSView = DNSView(configuration: server.view.configuration, layout: server.registry.layout)
        server.registry.addObserver(view)
        let name: [UInt8] = try OwnerName("web.skydns.local").wire
        #expect(view.read { $0.unavailable?[name] } != nil)
        try server.set("web", 1, .passing)
        #expect(view.read { $0.unavailable?[name] } == nil)
    }

    @Test("Proofs are valid and expire with the SOA", arguments: [DenialMode.compact, .nsec3])
    func signed(mode: DenialMode) throws {
        let harness: SigningHarness = try SigningHarness(
            signing: ["skydns.local", "example.org"], mode: mode, files: ["example.org": "www CNAME web.skydns.local."])
        func expect(_ ttl: UInt32, sourceLocation: SourceLocation = #_sourceLocation) throws {
            for name in ["web.skydns.local", "db.skydns.local", "www.example.org"] {
                let records: [ResourceRecord] = try harness.query(name, .aaaa).message.authorities
                #expect(records.map(\.ttl) == [ttl, ttl, ttl, ttl], "\(name)", sourceLocation: sourceLocation)
                #expect(try SigningHarness.verified(records).allSatisfy { $0.hasSuffix("by skydns.local") })
            }
        }
        try harness.server.set("db", 3)
        try expect(60)
        try harness.server.set("web", 1, .critical)
        try harness.server.set("db", 2, .critical, host: Self.ipv6)
        try expect(5)
        try harness.server.remove("web", 1)
        try harness.server.remove("db", 2)
        harness.server.view.expireReservations(now: .max)
        try expect(60)
    }
}
