import DNSWire
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import DNSServer

/// The route of a name. `Tests/Conformance/resolver/test_routes.py` follows aliases between all routes.
@Suite struct RouteSelectorTests {
    private static func server(zones: [String], hasUpstreams: Bool = true) throws -> ViewHarness {
        let policy = RecursionPolicy(
            isAvailable: hasUpstreams, clients: [try #require(IPNetwork(octets: [10, 0, 0, 0], prefixLength: 8))],
            zones: try zones.map { try OwnerName($0) })
        return try ViewHarness { $0.use(policy) }
    }

    private static func router(_ server: ViewHarness) -> RouteSelector {
        let view = server.view
        return RouteSelector(zones: view.base.zones, table: view.table, stubs: nil, configuration: view.configuration)
    }

    private static func wire(_ name: String) throws -> [UInt8] { try OwnerName(name).wire }

    @Test func theLongestMatchWins() throws {
        let router = Self.router(
            try Self.server(zones: ["local", "skydns.local", "a.b.skydns.local"], hasUpstreams: false))
        let expected: [(String, NameRoute)] = [
            ("x.local", .forwardZone(try Self.wire("local"))), ("skydns.local", .zone), ("b.skydns.local", .zone),
            ("x.b.skydns.local", .zone), ("x.a.b.skydns.local", .forwardZone(try Self.wire("a.b.skydns.local"))),
            ("example.org", .unavailable),
        ]
        for (name, route) in expected {
            #expect(router.route(of: try Self.wire(name), types: [.a]) == route, "\(name)")
        }
    }

    @Test func aNewForwardZoneHidesCachedResponses() throws {
        let server = try Self.server(zones: [])
        try server.put("/skydns/local/skydns/lab/web", #"{"host":"10.0.0.1"}"#)
        #expect(try server.sendQuery("web.lab.skydns.local", .a).answers.count == 1)
        server.view.use(try Self.server(zones: ["lab.skydns.local"]).view.configuration)
        #expect(throws: ViewHarness.HarnessError.deferred) { try server.sendQuery("web.lab.skydns.local", .a) }
    }

    @Test func anAliasIsResolvedOnlyForClientsWithRecursion() throws {
        let server = try Self.server(zones: [])
        try server.put("/skydns/local/skydns/web", #"{"host":"www.example.org"}"#)
        for (client, types) in [([192, 0, 2, 1], [.cname]), ([10, 0, 0, 1], [.cname, .a])] as [([UInt8], [RRType])] {
            let answer = try server.sendQuery("web.skydns.local", .a, client: client) {
                ExternalAnswer(
                    rcode: .noError, records: [.init(owner: $0.name, type: .a, ttl: 9, rdata: [1, 2, 3, 4])])
            }
            #expect(answer.answers.map(\.type) == types)
        }
    }

    @Test func anAliasLeadsToAConsulName() throws {
        let server = try ViewHarness.withConsulNames()
        try server.register("web", "1", host: .ipv4(0x0A00_0001))
        try server.put("/skydns/local/skydns/shop", #"{"host":"web.service.consul"}"#)
        #expect(try server.sendQuery("shop.skydns.local", .a).answers.map(\.type) == [.cname, .a])
    }

    @Test func findsAliasTargetsInAnyPrefixOfAMessage() throws {
        let (name, target) = (try DomainName("www.example.org"), try DomainName("CDN.example.org"))
        var writer = ResponseWriter(limit: 512, id: 1, flags: .response, question: Question(name: name, type: .a))
        _ = writer.append(.answer, ResourceRecord(owner: target, type: .a, ttl: 9, rdata: [1, 2, 3, 4]))
        _ = writer.append(.answer, ResourceRecord(owner: name, type: .cname, ttl: 9, rdata: target.wire))
        let message = writer.finish()
        for length in 0...message.count {
            let targets = AliasTargets.of(Array(message.prefix(length)), questionEnd: 16 + name.wire.count)
            #expect(targets == (length == message.count ? [target.folded.wire] : []))
        }
    }
}
