import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer

/// The clients of zone N are in 192.N.0.0/16. Those of the last zone are in no network.
private let zones: [Locality?] = ["eu/a", "eu/b", "us/c", "us/a", "ap/d", ""].map { Locality($0) }

extension ViewHarness {
    fileprivate static func located(node: String = "", responseBytes: Int = 1 << 24) throws -> ViewHarness {
        let networks: [LocalityMap.Network] = try zones.compactMap(\.self).enumerated().map {
            LocalityMap.Network(network: try #require(IPNetwork.parse("192.\($0).0.0/16")), locality: $1)
        }
        return try ViewHarness(responseBytes: responseBytes) {
            $0.localities = LocalityMap(node: Locality(node), networks: networks)
        }
    }

    fileprivate func place(
        _ number: Int, in zone: Int, _ check: Check? = nil, priority: Int = 0, host: ServiceHost? = nil,
        lease: LeaseRequest = .permanent
    ) throws {
        var instance = InstanceAttributes(service: "web", id: "i\(number)", endpointType: "tcp", endpoint: "endpoint")
        instance.explicitLocality = zones[zone]
        let registration = Registration(
            host: host ?? .ipv4(0x0A00_0000 + UInt32(number)), port: 80, priority: priority,
            instance: instance)
        let key = registry.layout.primaryKey(service: "web", id: instance.id)
        try apply([
            .put(
                namespace: .default, key: key, value: .registration(registration.withHealth(check?.health())),
                lease: lease)
        ])
    }

    fileprivate func numbers(for zone: Int, _ name: String = "web", _ type: RRType = .a) throws -> [Int] {
        try sendQuery("\(name).skydns.local.", type, tcp: true, client: [192, UInt8(zone), 0, 1]).numbers.sorted()
    }
}

struct LocalityTests {
    /// The rules of the guide, without indexes or caches.
    private struct Model {
        struct Instance {
            let zone: Int
            let priority: Int
            let isCritical: Bool
            /// When its lease ends, in seconds.
            let end: Int?
        }

        var instances: [Int: Instance] = [:]
        var now = 0
        var failOpen = 1
        var failover = false
        var minLocal = 1

        var policy: String {
            #"{"prefer_local":true,"fail_open":\#(failOpen),"failover":\#(failover),"min_local":\#(minLocal)}"#
        }

        func numbers(for zone: Int) -> [Int] {
            let registered = instances.filter { $1.end ?? .max > now }
            let isOpen = registered.values.count { !$0.isCritical } * 100 < failOpen * registered.count
            var served = registered.filter { isOpen || !$1.isCritical }
            let healthy = served.filter { !$1.isCritical }
            var deciding = healthy.isEmpty ? served : healthy
            var all = instances.filter { $1.end ?? .max > now - 600 }
            if failover, let best = deciding.values.map(\.priority).min() {
                served = served.filter { $1.priority == best }
                deciding = deciding.filter { $1.priority == best }
                all = all.filter { $1.priority == best }
            }
            guard let client = zones[zone] else { return served.keys.sorted() }
            let unlocated = deciding.values.count { zones[$0.zone] == nil }
            let areas: [(Instance) -> Bool] = [{ $0.zone == zone }, { zones[$0.zone]?.region == client.region }]
            for isNear in areas {
                let near = deciding.values.count(where: isNear)
                if near > 0, near * 100 >= minLocal * (all.values.count(where: isNear) + unlocated) {
                    return served.filter { isNear($1) }.keys.sorted()
                }
            }
            return served.keys.sorted()
        }
    }

    @Test(arguments: [1, 2, 3] as [UInt64])
    func cachedResponsesFollowEveryChange(seed: UInt64) throws {
        let server = try ViewHarness.located()
        var random = SeededRandom(seed: seed)
        var model = Model()
        func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }
        try server.store(policy: model.policy)
        for step in 0..<300 {
            let number = pick(12)
            switch pick(10) {
            case 0:
                model.failOpen = [1, 70][pick(2)]
                model.failover = pick(2) == 0
                model.minLocal = [1, 50, 100][pick(3)]
                try server.store(policy: model.policy)
            case 1, 2:
                model.now += 200
                server.advance(seconds: 200)
                server.view.reclaim()
            case 3 where model.instances[number]?.end ?? .max > model.now:
                if model.instances.removeValue(forKey: number) != nil { try server.remove("web", number) }
            default:
                let instance = Model.Instance(
                    zone: [0, 0, 1, 1, 2, 3, 5][pick(7)], priority: 1 + pick(2), isCritical: pick(3) == 0,
                    end: pick(3) == 0 ? model.now + 199 : nil)
                model.instances[number] = instance
                try server.place(
                    number, in: instance.zone, instance.isCritical ? .critical : .passing, priority: instance.priority,
                    lease: instance.end == nil ? .permanent : .own(milliseconds: 199_000))
            }
            for zone in zones.indices {
                for name in ["web", "any.web", "_web._tcp"] {
                    try #require(
                        try server.numbers(for: zone, name) == model.numbers(for: zone), "step \(step), \(name)")
                }
            }
            guard model.instances.values.contains(where: { $0.zone < 5 && $0.end == nil }) else { continue }
            try #require(try server.numbers(for: 2, "b._zone.web") == model.numbers(for: 1), "step \(step)")
        }
    }

    @Test func clientsThatGetTheSameInstancesShareAResponseThatOutlastsOtherChanges() throws {
        let server = try ViewHarness.located()
        for zone in 0...1 { try server.place(zone, in: zone) }
        try server.store(policy: #"{"prefer_local":true}"#)
        for round in 0..<3 {
            #expect(try zones.indices.map { try server.numbers(for: $0).count } == [1, 1, 2, 2, 2, 2])
            #expect(try server.numbers(for: round, "b._zone.web") == [1])
            try server.set("other", 100 + round)
        }
        #expect(server.composedCount == 4)
    }

    @Test func aZoneWithoutTheAddressFamilyIsPassedOver() throws {
        let server = try ViewHarness.located()
        try server.place(1, in: 0, host: .ipv6(0xfd << 56, 1))
        try server.place(2, in: 1)
        try server.place(3, in: 2)
        try server.store(policy: #"{"prefer_local":true}"#)
        #expect(try server.numbers(for: 0) == [2])
        #expect(try server.numbers(for: 2, "web", .aaaa) == [1])
    }

    @Test func anEndpointThatReturnsUnderAnotherIDIsNotMissing() throws {
        let server = try ViewHarness.located()
        for zone in 0...1 { try server.place(zone, in: zone) }
        try server.place(2, in: 0, lease: .own(milliseconds: 1_000))
        try server.store(policy: #"{"prefer_local":true,"min_local":100}"#)
        server.advance(seconds: 2)
        #expect(try server.numbers(for: 0) == [0, 1])
        try server.place(3, in: 0, host: .ipv4(0x0A00_0002))
        #expect(try server.numbers(for: 0) == [0, 2])
    }

    @Test func theZoneIsSelectedBeforeALargeServiceIsSampled() throws {
        let server = try ViewHarness.located()
        for number in 0..<9_000 { try server.place(number, in: number % 4_000 == 7 ? 0 : number == 8 ? 1 : 2) }
        #expect(try server.numbers(for: 2, "b._zone.web") == [8])
        try server.store(policy: #"{"prefer_local":true,"min_local":70,"max_answers":5}"#)
        #expect(try server.numbers(for: 0) == [7, 4_007, 8_007])
        #expect(try server.numbers(for: 2).count == 5)
        try server.place(7, in: 0, .critical)
        #expect(try server.numbers(for: 0) == [8, 4_007, 8_007])
    }

    @Test func failingInstancesDoNotMakeAZoneOfALargeServiceEligible() throws {
        let server = try ViewHarness.located()
        for number in 0..<9_000 { try server.place(number, in: 0, .critical) }
        try server.place(9_000, in: 2)
        try server.place(9_001, in: 3)
        try server.store(policy: #"{"prefer_local":true,"fail_open":50}"#)
        #expect(try server.numbers(for: 2) == [9_000])
        // The client's region has no healthy instance, so it gets a sample of all.
        #expect(try server.numbers(for: 0).count > 1_000)
    }

    @Test func anUnhealthyEndpointCountsInEachZoneThatLacksIt() throws {
        let server = try ViewHarness.located()
        try server.store(policy: #"{"prefer_local":true,"min_local":60}"#)
        for zone in 0...1 {
            try server.place(zone, in: zone)
            try server.place(10 + zone, in: zone, .critical, host: .ipv4(9))
        }
        #expect(try server.numbers(for: 0) == [0, 1] && server.numbers(for: 1) == [0, 1])
    }

    @Test func zoneNames() throws {
        let server = try ViewHarness.located(node: "us/c")
        func rcode(_ name: String) throws -> RCODE { try server.sendQuery("\(name).skydns.local.", .a).rcode }
        try server.place(5, in: 5)
        #expect(try [rcode("_zone.web"), rcode("a._zone.web")] == [.nxDomain, .nxDomain])
        for zone in 0...3 { try server.place(zone, in: zone) }
        #expect(try rcode("_zone.web") == .noError && server.numbers(for: 0, "_zone.web").isEmpty)
        #expect(
            try ["A", "b", "unknown"].map { try server.numbers(for: 0, "\($0)._zone.web") } == [[3], [1], [2, 3]])
        for name in ["x.a._zone.web", "a._zone", "a._zone.i1.web", "a._zone.db"] {
            #expect(try rcode(name) == .nxDomain)
        }
        try server.put("/skydns/local/skydns/web/_zone/b", #"{"host":"10.0.0.99"}"#)
        #expect(try server.numbers(for: 0, "b._zone.web") == [99])
        #expect(try server.numbers(for: 0, "a._zone.web") == [3])
    }

    @Test func expiredInstancesHaveAMemoryLimit() throws {
        let server = try ViewHarness.located(responseBytes: 40_000)
        for number in 0..<100 { try server.place(number, in: 0, lease: .own(milliseconds: 1_000)) }
        let fitting = 10_000 / (try #require(server.registry.entry(namespace: .default, id: "i50")).cost)
        server.advance(seconds: 2)
        let (count, dropped) = server.view.read { ($0.absent.expiredCount, $0.absent.dropCount) }
        #expect(abs(count - fitting) <= 1 && dropped == 100 - count && dropped > 0)
        server.advance(seconds: 600)
        server.view.reclaim()
        #expect(server.view.read { $0.absent.expiredCount } == 0)
    }

    @Test func aNameHasALimitedNumberOfResponses() throws {
        let networks: [LocalityMap.Network] = try (0...512).map {
            .init(
                network: try #require(IPNetwork.parse("fd00:\($0)::/32")), locality: try #require(Locality("eu/z\($0)"))
            )
        }
        let server = try ViewHarness { $0.localities = LocalityMap(node: nil, networks: networks) }
        try server.place(1, in: 0)
        for zone in 0...512 { #expect(try server.numbers(for: 0, "z\(zone)._zone.web") == [1]) }
        #expect(server.view.answerMemory.dropped == 512)
    }

    @Test(arguments: [1, 2, 3] as [UInt64])
    func theLongestPrefixWinsAndAScopeHasOneLocality(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let texts = (0..<25).map { _ in
            "255.255.255.\(UInt8.random(in: 0...255, using: &random))/\(Int.random(in: 25...32, using: &random))"
        }
        let networks: [IPNetwork] = (texts + ["::/0"]).compactMap(IPNetwork.parse)
        let table = NetworkTable(networks.map { ($0.addressRange, 1 + $0.prefixLength) })
        let addresses: [IPAddress] = (0...255).map { IPAddress(octets: [255, 255, 255, $0]) }
        for address in addresses + [IPAddress(bits: .max), IPAddress(bits: 1)] {
            let number = table.number(of: address)
            #expect(number == networks.filter { $0.contains(address) }.map { 1 + $0.prefixLength }.max() ?? 0)
            let scope = table.uniformPrefixLength(at: address)
            #expect(
                addresses.allSatisfy {
                    ($0.bits ^ address.bits).leadingZeroBitCount < scope || table.number(of: $0) == number
                })
        }
    }
}
