import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import DNSServer
@testable import DNSTransfer

/// The responses of large services follow their changes without reading the other instances again.
@Suite struct LargeSetTests {
    /// The clients of zone N are in 192.N.0.0/16.
    private static let zones = ["eu/a", "eu/b", "us/c"].compactMap { Locality($0) }

    private static func server(responseBytes: Int = AnswerMemory.defaultLimit, isOnlyPassing: Bool = false) throws
        -> ViewHarness
    {
        let networks = try zones.enumerated().map {
            LocalityMap.Network(network: try #require(IPNetwork.parse("192.\($0).0.0/16")), locality: $1)
        }
        let consul = ConsulDomain(
            name: try OwnerName("consul"), datacenter: "dc1", directory: FixedConsulDirectory(),
            isOnlyPassing: isOnlyPassing)
        return try ViewHarness(responseBytes: responseBytes) {
            $0.localities = LocalityMap(node: nil, networks: networks)
            $0.serve(consul)
        }
    }

    private static func instance(
        _ number: Int, of service: String = "web", zone: Int? = nil, host: ServiceHost? = nil, port: Int = 80,
        priority: Int = 0, weight: Int = 0, tags: [String] = [], check: ViewHarness.Check? = nil,
        lease: LeaseRequest = .permanent, endpointType: String = "tcp", text: String = "", on server: ViewHarness
    ) -> Intent {
        var instance = InstanceAttributes(
            service: service, id: "i\(number)", tags: tags, endpointType: endpointType, endpoint: "e")
        instance.explicitLocality = zones.dropFirst(zone ?? number % 3).first
        var registration = Registration(
            host: host ?? .ipv4(0x0A00_0000 + UInt32(number)), port: port, priority: priority, weight: weight,
            instance: instance)
        registration.text = text
        return .put(
            namespace: .default, key: server.registry.layout.primaryKey(service: service, id: instance.id),
            value: .registration(registration.withHealth(check?.health())), lease: lease)
    }

    @Test(
        "After a change, an address query is answered on the thread that received it",
        arguments: [
            ("web", "{}", 2_000), ("web", "{}", 6_000), ("a._zone.web", "{}", 12_600),
            ("web", #"{"prefer_local":true}"#, 12_600), ("web", #"{"failover":true,"max_answers":8}"#, 6_000),
        ])
    func inline(name: String, policy: String, count: Int) throws {
        let server = try Self.server()
        try server.apply((0..<count).map { Self.instance($0, on: server) })
        try server.store(policy: policy)
        let (name, client): (String, [UInt8]) = ("\(name).skydns.local", [192, 0, 0, 1])
        _ = try server.sendQuery(name, .a, tcp: true, client: client)
        server.engine.value.stepBudget = AnswerEngine.inlineStepBudget
        try server.remove("web", 0)
        try server.apply([Self.instance(30_000, on: server)])
        #expect(try server.sendQuery(name, .aaaa, client: client).rcode == .noError)
        let answer = try server.sendQuery(name, .a, tcp: true, client: client)
        let isLimited = policy.contains("max_answers")
        #expect(Set(answer.numbers).count == (isLimited ? 8 : min(count, 4_062)) && !answer.numbers.contains(0))
        #expect(answer.isTruncated == (count > 4_062 && !isLimited))
        if !isLimited { #expect(answer.numbers.allSatisfy { $0.isMultiple(of: 3) } == (count == 12_600)) }
    }

    @Test("Every instance appears in some sample, and each zone has its share")
    func samples() throws {
        let server = try Self.server()
        try server.apply((0..<6_000).map { Self.instance($0, on: server) })
        var seen: Set<Int> = []
        for _ in 0..<40 where seen.count < 6_000 {
            let numbers = try server.sendQuery("web.skydns.local", .a, tcp: true).numbers
            #expect((0..<3).allSatisfy { zone in abs(numbers.count { $0 % 3 == zone } - 1_354) < 40 })
            // A client that uses only the first few records gets several zones.
            let first = try server.sendQuery("web.skydns.local", .a).numbers
            #expect(Set(first.prefix(8).map { $0 % 3 }).count == 3)
            seen.formUnion(numbers)
            server.advance(seconds: 1)
        }
        #expect(seen.count == 6_000)
    }

    @Test("Without round robin, the truncated responses of a large service still vary")
    func withoutRoundRobin() throws {
        let server = try ViewHarness { $0.roundRobin = false }
        try server.apply((0..<1_500).map { Self.instance($0, on: server) })
        let responses: [[Int]] = try (0..<5).map { _ in
            server.advance(seconds: 1)
            return try server.sendQuery("web.skydns.local", .a).numbers
        }
        #expect(Set(responses).count > 1)
    }

    @Test("The fast path gives the same responses as the general one", arguments: [false, true])
    func agree(isMixed: Bool) throws {
        var random = SeededRandom(test: "large sets \(isMixed)")
        func pick<Value>(_ values: [Value]) -> Value { values[random.below(values.count)] }
        let server = try Self.server()
        func change(_ number: Int) -> Intent {
            // Instances share addresses, and in a mixed service also ports.
            let shared: ServiceHost = .ipv4(0x0A01_0000 + UInt32(random.below(9)))
            let odd: [ServiceHost] = [.ipv6(1, 1), .name("x.test"), .none]
            let host: ServiceHost? = isMixed && random.oneIn(60) ? pick(odd) : pick([nil, nil, shared])
            return Self.instance(
                number, zone: pick([0, 0, 0, 1, 1, 2, 3]), host: host,
                port: isMixed && random.oneIn(10) ? 1 : 100 + number, priority: pick([0, 0, 0, 20]),
                weight: pick([0, 5]), check: pick([nil, nil, .passing, .warning, .critical]),
                lease: pick([.permanent, .own(milliseconds: 20_000), .own(milliseconds: 90_000)]), on: server)
        }
        try server.apply((0..<130).map(change))
        for _ in 0..<80 * SeededRandom.effort {
            switch random.below(8) {
            case 0:
                let (failover, share) = (random.oneIn(2), pick([1, 60, 70, 80]))
                try server.store(
                    policy: #"{"prefer_local":\#(!random.oneIn(4)),"failover":\#(failover),"min_local":\#(share),"#
                        + #""fail_open":\#(pick([1, 85]))}"#)
            case 1: try server.remove("web", random.below(130))
            case 2: server.advance(seconds: 3)
            default: try server.apply((0..<pick([1, 1, 6])).map { change($0 * 20 + random.below(20)) })
            }
            for (name, zone) in [("web", 0), ("web", 2), ("web", 7), ("b._zone.web", 0), ("*.web", 1)] {
                for type in [RRType.a, .aaaa] {
                    let (served, recomposed) = try server.servedAndRecomposed(
                        "\(name).skydns.local", type, client: [192, UInt8(zone), 0, 1])
                    try #require(served == recomposed, "\(name) \(type) from \(zone), seed \(random.seed)")
                }
            }
        }
        #expect(server.view.read { $0.tree.largeSets.memberCount } > 64)
    }

    @Test("Each form of name follows the changes of its own instances")
    func filters() throws {
        let server = try Self.server()
        try server.apply((0..<5_000).map { Self.instance($0, priority: 20, on: server) })
        try server.store(policy: #"{"failover":true}"#)
        func numbers() throws -> [[Int]] {
            try ["web.service.consul", "blue.web.service.consul", "_web._tcp.skydns.local"].map {
                try server.sendQuery($0, .a, tcp: true).numbers.sorted()
            }
        }
        try server.apply([Self.instance(1, priority: 5, on: server), Self.instance(2, tags: ["blue"], on: server)])
        #expect(try numbers() == [[1], [2], [1]])
        try server.apply([Self.instance(3, priority: 5, tags: ["blue"], on: server)])
        #expect(try numbers() == [[1, 3], [3], [1, 3]])
        for number in [1, 3] { try server.remove("web", number) }
        try server.apply([Self.instance(4, host: .ipv6(1, 4), on: server)])
        #expect(try numbers() == [[2], [2], [2]])
        #expect(try server.sendQuery("web.service.consul", .aaaa).numbers == [4])
    }

    @Test("Every query finds the few instances that have its tag, protocol or record type", arguments: [false, true])
    func rareInstances(hasPolicy: Bool) throws {
        let server = try Self.server()
        try server.apply((0..<5_000).map { Self.instance($0, tags: ["v1"], on: server) })
        if hasPolicy { try server.store(policy: #"{"max_answers":8}"#) }
        try server.apply([
            Self.instance(10, tags: ["canary"], on: server), Self.instance(20, endpointType: "udp", on: server),
            Self.instance(30, host: .ipv6(1, 30), tags: ["v1"], on: server), Self.instance(40, text: "t", on: server),
        ])
        let queries: [(name: String, type: RRType)] = [
            ("canary.web.service.consul", .a), ("_web._canary.service.consul", .srv), ("web.service.consul", .aaaa),
            ("_web._udp.skydns.local", .srv), ("_web._udp.skydns.local", .ptr), ("i50._web._tcp.skydns.local", .srv),
            ("web.skydns.local", .aaaa), ("v1.skydns.local", .aaaa), ("*.web.skydns.local", .aaaa),
            ("web.skydns.local", .txt),
        ]
        for (name, type) in queries {
            for round in 0..<2 {
                try server.apply([Self.instance(100 + round, port: Int(type.rawValue), tags: ["v1"], on: server)])
                let response = try server.sendQuery(name, type, tcp: true)
                #expect(response.answers.count == 1 && !response.isTruncated, "\(name) \(type)")
            }
        }
        #expect(try server.sendQuery("canary.web.service.consul", .aaaa).rcode == .noError)
        try server.remove("web", 10)
        #expect(try server.sendQuery("canary.web.service.consul", .a).rcode == .nxDomain)
    }

    @Test("With only-passing, a Consul name follows the few instances that pass")
    func onlyPassing() throws {
        let server = try Self.server(isOnlyPassing: true)
        try server.apply((0..<5_000).map { Self.instance($0, check: .warning, on: server) })
        for number in [1, 4_999] {
            try server.apply([Self.instance(number, check: .passing, on: server)])
            let response = try server.sendQuery("web.service.consul", .a, tcp: true)
            #expect(response.numbers == [number] && !response.isTruncated)
            try server.apply([Self.instance(number, check: .warning, on: server)])
            #expect(try server.sendQuery("web.service.consul", .a).rcode == .nxDomain)
        }
    }

    @Test("A zone transfer has both address families of a large service's best priority")
    func transfer() throws {
        let server = try Self.server()
        try server.apply((0..<4_200).map { Self.instance($0, priority: $0 < 5 ? 5 : 20, on: server) })
        try server.apply((0..<5).map { Self.instance(5_000 + $0, host: .ipv6(1, UInt64($0)), priority: 5, on: server) })
        try server.store(policy: #"{"failover":true}"#)
        let owner = try DomainName("web.skydns.local")
        let types = try server.makeSnapshotter().snapshot().records.filter { $0.owner == owner }.map(\.type)
        #expect([RRType.a, .aaaa].map { type in types.count { $0 == type } } == [5, 5])
    }

    @Test("A name with too many instances is not searched for a rare record type")
    func largestSearch() throws {
        let server = try Self.server(responseBytes: 2 * 4_200 * MemberGroups.memberBytes)
        try server.apply((0..<4_200).map { Self.instance($0, on: server) })
        #expect(try server.sendQuery("web.skydns.local", .txt).rcode == .noError)
        #expect(server.view.read { $0.tree.largeSets.memberCount } == 4_200)
        try server.apply([Self.instance(5_000, on: server)])
        #expect(try server.sendQuery("web.skydns.local", .txt).rcode == .noError)
        #expect(server.view.read { $0.tree.largeSets.evictions } == 0)
    }

    @Test("A scan continues if the node at its cursor is removed")
    func scanDuringChanges() throws {
        let server = try Self.server()
        try server.apply((0..<5_000).map { Self.instance($0, on: server) })
        let node = try #require(server.view.names.node(of: try DomainName("web.skydns.local").wire))
        let key = LargeSets.Key(scope: .init(top: node.number), filter: [], localities: .empty, defaultPriority: 10)
        let set = server.view.readTree { $0.largeSets.add(key) }
        func read() -> Set<String> {
            Set(server.view.readTree { $0.takeUpdate(for: set)?.found.compactMap(\.entry.instance?.id) } ?? [])
        }
        let first = read()
        let rest = (0..<5_000).filter { !first.contains("i\($0)") }
        for number in rest.suffix(10) { try server.remove("web", number) }
        try server.apply([Self.instance(8_000, of: "other", on: server), Self.instance(9_000, on: server)])
        #expect(read() == Set((rest.dropLast(10) + [9_000]).map { "i\($0)" }))
    }

    @Test("Sets are dropped at the limits on memory, unread changes and filters")
    func limits() throws {
        func counts(_ server: ViewHarness) -> [Int] {
            server.view.read { [$0.tree.largeSets.memberCount, $0.tree.largeSets.evictions] }
        }
        let small = try Self.server(responseBytes: 2 * 250 * MemberGroups.memberBytes)
        for (service, first) in [("a", 0), ("b", 300), ("c", 600)] {
            try small.apply((0..<100).map { Self.instance(first + $0, of: service, on: small) })
            #expect(try small.numbers("a._zone.\(service)")?.count == 34)
        }
        #expect(counts(small) == [200, 1])

        let server = try Self.server()
        try server.apply((0..<4_200).map { Self.instance($0, tags: $0 < 40 ? ["t\($0)"] : [], on: server) })
        try server.store(policy: #"{"failover":true}"#)
        for tag in 0...LargeSets.maxPerName {
            #expect(try server.sendQuery("t\(tag).web.service.consul", .a).numbers == [tag])
        }
        #expect(counts(server) == [LargeSets.maxPerName, 1])
        try server.apply((0...LargeSets.maxChanges).map { Self.instance($0, port: 81, on: server) })
        #expect(counts(server) == [0, 1])
    }
}
