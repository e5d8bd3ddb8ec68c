import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

@Suite struct SRVWeightTests {
    private static let names = ["web", "*.web", "_web._tcp", "web.v1", "web.any"]

    private func weights(_ server: ViewHarness, _ name: String) throws -> [Int] {
        let records = try server.sendQuery(name + ".skydns.local", .srv, tcp: true).answers
        return records.map { Int($0.rdata[2]) << 8 | Int($0.rdata[3]) }.sorted()
    }

    @Test func aScaledWeightIsNeverZero() throws {
        let server = try ViewHarness()
        for number in 1...101 { try server.add("web", number, tags: ["v1"]) }
        for name in Self.names { #expect(try weights(server, name) == Array(repeating: 1, count: 101), "\(name)") }
        try server.put("/skydns/local/skydns/shop/a", #"{"host":"10.1.0.1","weight":1000}"#)
        try server.put("/skydns/local/skydns/shop/b", #"{"host":"10.1.0.2","weight":5}"#)
        #expect(try weights(server, "shop") == [1, 99])
    }

    @Test(arguments: [
        ("amalgam8", [100, 900, 9000]), ("files@node1", [100, 900, 9000]), ("consul", [1, 9, 90]),
        ("consul@dc1", [1, 9, 90]), ("etcd", [1, 9, 90]),
    ])
    func onlyExplicitWeightsAreUnscaled(origin: String, expected: [Int]) throws {
        let server = try ViewHarness()
        for (index, weight) in [9000, 900, 0].enumerated() {
            try server.add("web", index + 1, tags: ["v1"], weight: weight, origin: origin)
        }
        for name in Self.names { #expect(try weights(server, name) == expected, "\(name)") }
    }

    @Test func eachPriorityIsScaledSeparately() throws {
        let server = try ViewHarness()
        try server.add("web", 1, weight: 7)
        try server.add("web", 2, priority: 10)
        for number in 3...4 { try server.add("web", number, priority: 20) }
        #expect(try weights(server, "web") == [7, 50, 50, 100])
    }

    @Test func cachedResponsesFollowChanges() throws {
        let server = try ViewHarness()
        for number in 2...10 { try server.add("web", number) }
        for (weight, origin, own, others) in [
            (0, "amalgam8", 100, 10), (100, "amalgam8", 100, 100), (100, "consul", 100, 10), (7, "amalgam8", 7, 100),
        ] {
            try server.add("web", 1, weight: weight, origin: origin)
            #expect(try weights(server, "i1.web") == [own])
            #expect(try weights(server, "web").last == others)
        }
        #expect(server.view.invariantViolations() == [])
    }

    @Test func samplesWithoutTheWeightedInstanceAreUnscaledToo() throws {
        let server = try ViewHarness()
        try server.add("web", 1, weight: 500)
        for number in 2...4_200 { try server.add("web", number) }
        for name in ["web", "*.web"] {
            let found = try weights(server, name)
            #expect(found.first == 100, "\(name)")
        }
    }

    @Test func zoneFileWeightsAreExplicit() throws {
        let server = try ViewHarness()
        try server.serveZone("skydns.local", "web SRV 10 300 80 other.example.")
        for number in 1...2 { try server.add("web", number) }
        #expect(try weights(server, "web") == [100, 100, 300])
    }
}
