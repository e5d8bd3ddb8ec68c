import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import DNSServer
@testable import HTTPAdmin

extension ViewHarness {
    /// Returns a response from the cache or the fast paths, and the same response from the general path.
    func servedAndRecomposed(_ name: String, _ type: RRType, client: [UInt8] = [192, 0, 2, 1]) throws
        -> (served: [String], recomposed: [String])
    {
        func lines(_ answer: Answer) -> [String] {
            let sections = [answer.answers, answer.authorities, answer.additionals]
            return ["\(answer.rcode) \(answer.isTruncated)"]
                + sections.enumerated().flatMap { number, records in
                    records.map { "\(number) \($0.ttl) \(Self.text($0))" }.sorted()
                }
        }
        let notes = AnswerNotes(
            try DomainName(name).folded.wire, domains: view.domains, derivedNames: view.names.derivedNames, tenant: 0,
            client: IPAddress(octets: client))
        let served = try sendQuery(name, type, tcp: true, client: client)
        return (lines(served), lines(try sendQuery(name, type, tcp: true, client: client, notes: notes)))
    }
}

/// A change invalidates every response that it affects, and no other.
@Suite struct DependencyTests {
    private static func server(isOnlyPassing: Bool = false) throws -> ViewHarness {
        let consul = ConsulDomain(
            name: try OwnerName("consul"), datacenter: "dc1", directory: FixedConsulDirectory(),
            isOnlyPassing: isOnlyPassing)
        let server = try ViewHarness {
            $0.serve(consul)
            $0.localities = LocalityMap(node: Locality("eu/a"), networks: [])
        }
        try server.serveZone(
            "z.test", "www CNAME web.skydns.local.", "mail MX 1 api.skydns.local.", "c CNAME api.service.consul.",
            "new CNAME x.dyn.skydns.local.", "key CNAME k.z.test.")
        return server
    }

    private static func put(
        _ service: String, _ id: String, host: ServiceHost, tags: [String] = [], type: String = "tcp",
        zone: String = "eu/a", priority: Int = 0, check: ViewHarness.Check? = nil, on server: ViewHarness
    ) throws {
        var instance = InstanceAttributes(service: service, id: id, tags: tags, endpointType: type, endpoint: "e")
        instance.explicitLocality = Locality(zone)
        let registration = Registration(host: host, port: 80, priority: priority, instance: instance)
        try server.apply([
            .put(
                namespace: .default, key: server.registry.layout.primaryKey(service: service, id: id),
                value: .registration(registration.withHealth(check?.health())), lease: .permanent)
        ])
    }

    private static let queries: [(name: String, type: RRType)] = [
        ("web.service.consul", .a), ("web.service.consul", .aaaa), ("web.service.consul", .srv),
        ("blue.web.service.dc1.consul", .a), ("_web._tcp.consul", .srv), ("_web._tcp.skydns.local", .srv),
        ("_web._tcp.blue.skydns.local", .srv), ("w1._web._tcp.skydns.local", .srv), ("*.web.skydns.local", .txt),
        ("web.*.skydns.local", .a), ("*.web.*.skydns.local", .srv), ("unknown._zone.web.skydns.local", .a),
        ("alias.skydns.local", .a), ("alias.skydns.local", .srv), ("www.z.test", .a),
    ]

    @Test("A response outlasts changes to other services, even with the same tag", arguments: queries, [false, true])
    func otherServices(query: (name: String, type: RRType), isOnlyPassing: Bool) throws {
        let server = try Self.server(isOnlyPassing: isOnlyPassing)
        for number: UInt32 in 1...2 {
            try Self.put("web", "w\(number)", host: .ipv4(number), tags: ["blue"], on: server)
        }
        try Self.put("alias", "a", host: .name("web.skydns.local"), on: server)
        func isComposed() throws -> Bool {
            let before = server.composedCount
            #expect(try server.sendQuery(query.name, query.type, tcp: true).rcode == .noError)
            return server.composedCount > before
        }
        #expect(try isComposed())
        for check in ViewHarness.Check.allCases { try server.set("other", 7, check, tags: ["blue"]) }
        try server.set("other", 8, tags: ["blue"])
        try server.setPolicy("other", #"{"failover":true}"#)
        try server.remove("other", 8)
        try server.addRecords("printer A 10.0.0.9")
        server.view.changeAuthority(rebuilding: false) { _ in }
        #expect(try !isComposed())
        try Self.put("web", "w3", host: .ipv4(3), tags: ["blue"], on: server)
        #expect(try isComposed())
    }

    @Test("The responses of 5,000 Consul names are all cached")
    func manyNames() throws {
        let server = try Self.server()
        try server.apply((0..<5_000).map { server.instanceIntent("s\($0)", $0 + 1) })
        for _ in 0..<2 { for number in 0..<5_000 { _ = try server.sendQuery("s\(number).service.consul", .a) } }
        #expect(server.composedCount == 5_000)
    }

    private static let services = ["web", "WEB", "api", "a_b", "a.b", "blue"]
    private static let targets = [
        "web.skydns.local", "api.skydns.local", "api.service.consul", "_api._tcp.skydns.local", "a-b.skydns.local",
        "i0.api.skydns.local", "x.dyn.skydns.local", "dyn.skydns.local", "www.z.test", "web.*.skydns.local",
        "b._zone.api.skydns.local",
    ]
    private static let names: [String] =
        targets + [
            "web.service.consul", "blue.web.service.consul", "a-b.service.consul", "blue.service.consul",
            "_web._tcp.skydns.local", "_web._udp.skydns.local", "_web._tcp.blue.skydns.local", "_tcp.blue.skydns.local",
            "i0._web._tcp.skydns.local", "_services._dns-sd._udp.skydns.local", "_a-b._tcp.skydns.local",
            "*.web.skydns.local", "i1.*.skydns.local", "i1.*.*.skydns.local", "i0.a-b.*.skydns.local",
            "api.*.blue.skydns.local", "*.*.skydns.local", "x._zone.web.skydns.local", "_zone.web.skydns.local",
            "blue.skydns.local", "mail.z.test", "c.z.test", "new.z.test", "key.z.test", "any.z.test",
        ]
    private static let records = [
        "x.dyn A 10.0.0.9", "*.dyn A 10.0.0.8", "y.x.dyn A 10.0.0.7", "dyn CNAME web", "* A 10.0.0.6",
    ]
    private static let keys = ["test/z/k", "example/out", "local/skydns/x/web/i1", "local/skydns/y/web/i1"]

    /// Makes a random change, and returns its description.
    private static func change(_ server: ViewHarness, _ random: inout SeededRandom) throws -> String {
        func pick<Value>(_ values: [Value]) -> Value { values[random.below(values.count)] }
        let (service, id, address) = (pick(services), pick(["i0", "i1"]), UInt32(1 + random.below(5)))
        switch random.below(12) {
        case 0...4:
            let alias: ServiceHost = .name(pick(targets + ["out.example"]))
            let host: ServiceHost = pick([.ipv4(address), .ipv4(1), .ipv4(1), .ipv6(1, 1), alias])
            try put(
                service, id, host: host, tags: pick([["blue"], ["blue"], [], ["web", "blue"]]),
                type: pick(["tcp", "tcp", "udp"]), zone: pick(["eu/a", "eu/a", "eu/b"]), priority: pick([0, 0, 20]),
                check: pick([nil, nil, .passing, .warning, .critical]), on: server)
            return "put \(service) \(id) \(host)"
        case 5:
            // Only the protocol or the health changes, which plain names ignore.
            let (type, check) = (pick(["tcp", "udp"]), pick([ViewHarness.Check.passing, .warning]))
            try put("web", "i0", host: .ipv4(1), type: type, check: check, on: server)
            return "put web i0 \(type) \(check)"
        case 6, 7:
            let key = server.registry.layout.primaryKey(service: service, id: id)
            try server.apply([.delete(namespace: .default, key: key)])
            return "delete \(service) \(id)"
        case 8:
            let policy = pick([nil, #"{"failover":true}"#, #"{"fail_open":100}"#])
            try server.setPolicy(service.lowercased(), policy)
            return "policy \(service) \(policy ?? "none")"
        case 9:
            let line = pick(records)
            if random.oneIn(2) { try server.addRecords(line) } else { try server.removeRecords(line) }
            return line
        case 10:
            let (key, value) = ("/skydns/" + pick(keys), #"{"host":"10.0.1.\#(address)","priority":\#(address)}"#)
            if random.oneIn(3) { try server.delete(key) } else { try server.put(key, value) }
            return key
        default:
            server.advance(seconds: pick([1, 400, 4_000]))
            server.view.reclaim()
            return "advance"
        }
    }

    @Test("No change leaves an outdated response in the cache", arguments: [false, true])
    func randomChanges(isOnlyPassing: Bool) throws {
        var random = SeededRandom(test: "dependencies \(isOnlyPassing)")
        for _ in 0..<2 * SeededRandom.effort {
            let server = try Self.server(isOnlyPassing: isOnlyPassing)
            let others: [RRType] = [.aaaa, .srv, .ptr, .mx]
            let queries = Self.names.flatMap { [($0, RRType.a), ($0, others[random.below(4)])] }
            for _ in 0..<100 {
                let change = try Self.change(server, &random)
                for (name, type) in queries {
                    let (served, recomposed) = try server.servedAndRecomposed(name, type)
                    try #require(served == recomposed, "\(name) \(type) after \(change), seed \(random.seed)")
                }
            }
            #expect(server.view.answerMemory.bytes == server.view.countedAnswerBytes)
        }
    }
}
