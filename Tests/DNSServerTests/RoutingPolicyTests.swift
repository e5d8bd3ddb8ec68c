import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

/// Failover, weights and max-answers.
@Suite struct RoutingPolicyTests {
    private static let web = "web.skydns.local"
    private static let weighted = #"{"weighted":true}"#

    @Test("Weights of 9 and 1 put the heavier address first in 90 ± 2 % of 10,000 responses")
    func ninetyPercent() async throws {
        let server = try ViewHarness()
        for (number, weight) in [(1, 1), (2, 9)] {
            try server.set("web", number, weight: weight)
            try server.set("web", 2 + number, weight: weight, host: .ipv6(1 << 61, UInt64(number)))
        }
        try server.setPolicy("web", Self.weighted)
        // Four threads alternate between the address types.
        let readers = try (0..<4).map { _ in try server.anotherReader() }
        let heavierFirst = try await withThrowingTaskGroup(of: SIMD2<Int>.self) { group in
            for reader in readers {
                group.addTask {
                    var counts = SIMD2<Int>.zero
                    for round in 0..<5_000 {
                        let numbers = try reader.sendQuery(Self.web, round.isMultiple(of: 2) ? .a : .aaaa).numbers
                        try #require(numbers.sorted() == [1, 2])
                        if numbers[0] == 2 { counts[round % 2] += 1 }
                    }
                    return counts
                }
            }
            return try await group.reduce(SIMD2<Int>.zero) { $0 &+ $1 }
        }
        #expect((8_800...9_200).contains(heavierFirst.x) && (8_800...9_200).contains(heavierFirst.y))
    }

    /// Each case has the weights, the limit, and the percentage of the responses that contain each instance.
    @Test(
        "Weights decide the first record and the subset",
        arguments: [
            ([40, 30, 20, 10], 2, [80, 60, 40, 20]), ([90, 5, 5], 2, [100, 50, 50]), ([9, 1], 1, [90, 10]),
            ([45, 45, 10], 5, [100, 100, 100]), ([5, 5, 5, 5], 3, [75, 75, 75, 75]),
        ] as [([Int], Int, [Int])])
    func subsets(weights: [Int], limit: Int, percentages: [Int]) throws {
        let server = try ViewHarness()
        for (number, weight) in weights.enumerated() { try server.set("web", number, weight: weight) }
        try server.setPolicy("web", #"{"weighted":true,"max_answers":\#(limit)}"#)
        var (first, included) = (weights.map { _ in 0 }, weights.map { _ in 0 })
        server.engine.value.random = 0x1234_5678_9abc_def1
        for _ in 0..<2_000 {
            let numbers = try server.sendQuery(Self.web, .a).numbers
            try #require(Set(numbers).count == numbers.count && numbers.count == min(limit, weights.count))
            first[numbers[0]] += 1
            for number in numbers { included[number] += 1 }
        }
        let total = weights.reduce(0, +)
        for (number, weight) in weights.enumerated() {
            #expect(abs(first[number] - 2_000 * weight / total) <= 90)
            #expect(abs(included[number] - 20 * percentages[number]) <= 90)
        }
    }

    @Test("The selection has distinct candidates for extreme weights and random numbers", arguments: [2, 7, 1_001])
    func extremes(count: Int) {
        let shapes: [(Int) -> Double] = [{ $0 == 0 ? 65_535 : 0 }, { Double(count - $0) }, { 1 / Double(1 + $0 * $0) }]
        let randoms: [UInt64] = [0, .max, 0xffff_ffff, 0xffff_ffff << 32, 0x8000_0000_8000_0000]
        for shape in shapes {
            for limit in Set([1, count / 2, count - 1, count]) {
                var answer = ComposedAnswer(type: .a)
                answer.addresses = (0..<count).map { _ in .init(address: 1, ttl: 1, deadlineSlot: LeaseDeadlines.none) }
                (answer.answerCount, answer.rotating) = (count, 0..<count)
                answer.selection = SelectionPlan(
                    weights: (0..<count).map(shape), isWeighted: true, limit: limit,
                    additionals: Array(repeating: 0..<0, count: count))
                // A copy must include the table, which AddressSanitizer checks.
                let original = AnswerBlock.make(answer)
                let block = original.copy(next: 0)
                unsafe original.free()
                defer { unsafe block.free() }
                for random in randoms {
                    var chosen: [Int] = []
                    block.selection.select(random: random) { chosen.append($0) }
                    #expect(chosen.count == limit && Set(chosen).count == limit)
                    #expect(chosen.allSatisfy((0..<count).contains))
                }
            }
        }
    }

    @Test(
        "A policy applies to every name of its service, and ends with its removal",
        arguments: [
            "web.skydns.local", "WEB.skydns.local", "web.v1.skydns.local", "web.shop.skydns.local",
            "*.web.skydns.local",
            "web.any.skydns.local", "_web._tcp.skydns.local", "web.service.consul", "v1.web.service.consul",
            "www.example.test", "alias.skydns.local",
        ])
    func names(name: String) throws {
        let server = try ViewHarness.withConsulNames()
        for number in 1...5 {
            try server.add("web", number, tags: ["v1"], priority: number == 5 ? 20 : 0, kubernetesNamespace: "shop")
        }
        try server.set("alias", 9, host: .name(Self.web))
        try server.serveZone("example.test", "www CNAME web.skydns.local.")
        #expect(try server.sendQuery(name, .a, tcp: true).numbers.count == 5)
        try server.setPolicy("web", #"{"failover":true,"max_answers":2}"#)
        var seen: Set<Int> = []
        for round in 0..<60 {
            let response = try server.sendQuery(name, .a, tcp: round.isMultiple(of: 2))
            #expect(response.numbers.count == 2 && !response.isTruncated)
            #expect(response.answers.dropLast(2).allSatisfy { $0.type == .cname })
            seen.formUnion(response.numbers)
        }
        #expect(seen == [1, 2, 3, 4])
        #expect(try server.numbers("i5.web") == [5])
        try server.setPolicy("web", nil)
        #expect(try server.sendQuery(name, .a, tcp: true).numbers.count == 5)
    }

    @Test func aWeightOfZeroComesLastInASample() throws {
        let plan = SelectionPlan(
            weights: [10, 10, 0, 0], isWeighted: true, limit: 3, additionals: Array(repeating: 0..<0, count: 4))
        let starts = plan.draw(atMost: 64).selections.map { Array($0.prefix(2)) }
        #expect(Set(starts) == [[0, 1], [1, 0]])
    }

    @Test func failoverChoosesBeforeFailOpenWeightsAndTheLimitApply() throws {
        let server = try ViewHarness()
        try server.setPolicy("web", #"{"fail_open":50,"failover":true,"weighted":true,"max_answers":1}"#)
        try server.set("web", 1, .passing, weight: 1, priority: 1)
        try server.set("web", 2, .passing, weight: 60_000, priority: 2)
        try server.set("web", 3, .passing, weight: 60_000)
        #expect(try server.numbers("web") == [1])
        try server.set("web", 1, .critical, weight: 1, priority: 1)
        #expect(try server.numbers("web") == [2])
        try server.set("web", 2, .critical, weight: 60_000, priority: 2)
        #expect(try server.numbers("web") == [3])
        // Without a healthy instance, failover chooses among the failing ones.
        try server.set("web", 3, .critical, weight: 60_000)
        #expect(try server.numbers("web") == [1])
        try server.set("web", 3, .passing, weight: 60_000)
        try server.setPolicy("web", #"{"failover":true}"#)
        try server.set("web", 4, priority: 11)
        // Priority 0 means the default of 10.
        #expect(try server.numbers("web") == [3])
    }

    @Test func namesWithSeveralServicesAreNotLimited() throws {
        let server = try ViewHarness()
        for number in 1...3 { try server.set("web", number, priority: number, tags: ["prod"]) }
        try server.setPolicy("web", #"{"failover":true}"#)
        #expect(try server.numbers("prod") == [1])
        try server.set("api", 4, tags: ["prod"])
        #expect(try server.numbers("prod") == [1, 2, 3, 4] && server.numbers("web.prod") == [1])
    }

    @Test func appliesToEtcdKeysBelowAnyName() throws {
        let server = try ViewHarness()
        for number in 1...3 {
            try server.put("/skydns/local/skydns/prod/east/rails/\(number)", #"{"host":"10.0.0.\#(number)"}"#)
        }
        #expect(try server.numbers("rails.east.prod")?.count == 3)
        try server.setPolicy("rails", #"{"max_answers":1}"#)
        #expect(try server.numbers("rails.east.prod")?.count == 1)
    }

    @Test func eachTenantHasItsOwnPolicies() throws {
        let blue = Tenant(Namespace("blue"), domain: try OwnerName("blue.test"))
        let server = try ViewHarness { $0.otherTenants = [blue] }
        for namespace in [.default, blue.namespace] {
            for number in 1...3 { try server.set("web", number, number == 1 ? .critical : .passing, in: namespace) }
        }
        try server.setPolicy("web", #"{"max_answers":1}"#, in: blue.namespace)
        try server.setPolicy("web", #"{"fail_open":100}"#)
        try server.setPolicy("web", #"{"max_answers":2}"#, in: Namespace("without-domain"))
        #expect(try server.sendQuery("web.blue.test", .a).numbers.count == 1)
        #expect(try server.numbers("web") == [1, 2, 3])
    }

    @Test("SRV responses have the additional records of exactly the selected targets", arguments: [1, 2, 4])
    func additionals(limit: Int) throws {
        let server = try ViewHarness.withConsulNames()
        try server.serveZone(
            "example.test", "db A 192.0.2.1", "db AAAA 2001:db8::1", "srv CNAME web.skydns.local.")
        for number in 1...2 { try server.set("web", number) }
        for number in 3...4 { try server.set("web", number, host: .name("db.example.test"), port: number) }
        try server.set("web", 5, host: .ipv6(1 << 61, 5))
        for name in [Self.web, "_web._tcp.skydns.local", "web.service.consul", "srv.example.test"] {
            try server.setPolicy("web", nil)
            let all = try server.sendQuery(name, .srv, tcp: true)
            try server.setPolicy("web", #"{"max_answers":\#(limit)}"#)
            for _ in 0..<30 {
                let response = try server.sendQuery(name, .srv, edns: 1_232)
                let records = response.answers.filter { $0.type == .srv }.map(ViewHarness.text)
                #expect(records.count == limit && Set(records).isSubset(of: all.texts) && !response.isTruncated)
                let expected = all.additionals.filter { additional in
                    records.contains { $0.hasSuffix(" \(additional.owner)") }
                }
                #expect(response.additionals.map(ViewHarness.text).sorted() == expected.map(ViewHarness.text).sorted())
            }
        }
    }

    @Test func ttlsFollowTheLeasesOfTheSelectedInstances() throws {
        let server = try ViewHarness()
        try server.register("web", "a", host: .ipv4(1), leaseSeconds: 10)
        try server.register("web", "b", host: .ipv4(2), leaseSeconds: 20)
        try server.setPolicy("web", #"{"max_answers":1}"#)
        for _ in 0..<20 {
            let response = try server.sendQuery(Self.web, .a)
            #expect(response.answers.map { Int($0.ttl) } == response.numbers.map { 10 * $0 })
            let service = try server.sendQuery(Self.web, .srv)
            #expect(service.answers.map(\.ttl) == service.additionals.map(\.ttl))
        }
        try server.setPolicy("web", Self.weighted)
        #expect(try server.sendQuery(Self.web, .a).answers.map(\.ttl) == [10, 10])
    }

    @Test func responsesThatDoNotFitAreTruncated() throws {
        let server = try ViewHarness.withConsulNames()
        try server.apply((1...600).map { server.instanceIntent("web", $0, weight: $0) })
        try server.setPolicy("web", #"{"weighted":true,"max_answers":500}"#)
        for type in [RRType.a, .srv] {
            for size in [nil, 513, 1_232] {
                let response = try server.sendQuery(Self.web, type, edns: size)
                #expect(response.isTruncated && response.octets <= size ?? 512 && response.answers.count > 5)
                #expect(response.additionals.isEmpty)
            }
            let response = try server.sendQuery(Self.web, type, tcp: true)
            #expect(Set(response.texts).count == 500 && !response.isTruncated)
        }
        #expect(try server.sendQuery("web.service.consul", .a).answers.count == AnswerBlock.maxAnswersWithoutEDNS)
        #expect(server.view.countedAnswerBytes == server.view.answerMemory.bytes)
    }

    @Test func servicesAboveTheSampleSize() throws {
        let server = try ViewHarness()
        let count = ViewTree.sampleMembers + 500
        try server.apply((1...count).map { server.instanceIntent("web", $0, priority: $0 % 2_000 == 1 ? 1 : 2) })
        try server.setPolicy("web", #"{"max_answers":3}"#)
        for type in [RRType.a, .srv] {
            let response = try server.sendQuery(Self.web, type)
            #expect(response.answers.count == 3 && !response.isTruncated)
        }
        try server.setPolicy("web", #"{"failover":true}"#)
        for name in [Self.web, "*.web.skydns.local", "_web._tcp.skydns.local"] {
            let response = try server.sendQuery(name, .a)
            #expect(response.numbers.sorted() == [1, 2_001, 4_001] && !response.isTruncated)
        }
        #expect(server.view.maxReadSteps <= ViewTree.maxNamesPerRead)
    }

    @Test func routedResponsesAreCached() throws {
        let server = try ViewHarness { $0.roundRobin = false }
        for number in 1...3 { try server.set("web", number) }
        _ = try server.sendQuery("i1.web.skydns.local", .a)
        try server.setPolicy("web", #"{"max_answers":1}"#)
        let composed = server.composedCount
        var seen: Set<Int> = []
        for _ in 0..<60 { seen.formUnion(try server.sendQuery(Self.web, .a).numbers) }
        _ = try server.sendQuery("i1.web.skydns.local", .a)
        #expect(seen == [1, 2, 3] && server.composedCount == composed + 1)
    }
}
