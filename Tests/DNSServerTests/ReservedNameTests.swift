import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer

/// A service's name returns that service only, whatever tags and Kubernetes namespaces have the same name.
@Suite struct ReservedNameTests {
    @Test(arguments: [("redis", "redis"), ("REDIS", "redis"), ("redis", "Redis"), ("REDIS", "Redis")])
    func aServiceWinsOverATag(service: String, tag: String) throws {
        let server = try ViewHarness()
        func expect(_ numbers: [Int], source: SourceLocation = #_sourceLocation) throws {
            for name in ["redis", "*.redis", "any.redis"] {
                #expect(try server.numbers(name) == numbers, "\(name)", sourceLocation: source)
            }
            let targets = try server.sendQuery("redis.skydns.local", .srv).additionals.map { Int($0.rdata[3]) }
            #expect(targets == numbers, sourceLocation: source)
            let any = try server.sendQuery("redis.skydns.local", .any, tcp: true).answers.filter { $0.type == .a }
            #expect(any.map { Int($0.rdata[3]) } == numbers, sourceLocation: source)
            #expect(try server.numbers("exporter.redis") == [2], sourceLocation: source)
            #expect(try server.numbers("i2.exporter.redis") == [2], sourceLocation: source)
            #expect(server.view.invariantViolations() == [], sourceLocation: source)
        }
        try server.add("exporter", 2, tags: [tag])
        try expect([2])
        try server.add(service, 1, status: "STARTING")
        try expect([])
        try server.add(service, 1)
        try expect([1])
        #expect(try server.sendQuery("_redis._tcp.skydns.local", .srv).answers.count == 1)
        #expect(ServedNames(server.view).of(service: service).first == "redis.skydns.local")
        try server.add(service, 1, status: "DOWN")
        try expect([])
        #expect(ServedNames(server.view).of(service: service) == [])
        try server.remove(service, 1)
        server.advance(seconds: 3599)
        server.view.reclaim()
        try expect([])
        #expect(server.view.retainedNames.count == 1)
        server.advance(seconds: 1)
        server.view.reclaim()
        try expect([2])
        #expect(server.view.retainedNames.count == 0)
    }

    @Test func theHourStartsAgainWhenTheServiceReturns() throws {
        let server = try ViewHarness()
        try server.add("exporter", 2, tags: ["redis"])
        for _ in 0..<200 {
            try server.add("redis", 1)
            try server.remove("redis", 1)
            server.advance(seconds: 3000)
            server.view.reclaim()
            #expect(try server.numbers("redis") == [])
        }
        try server.add("redis", 1)
        server.advance(seconds: 3600)
        server.view.reclaim()
        #expect(try server.numbers("redis") == [1])
    }

    @Test func aNewViewRestoresRecentReservations() throws {
        let server = try ViewHarness()
        for (number, service) in ["old", "recent", "back"].enumerated() {
            try server.add(service, number)
            try server.remove(service, number)
            server.advance(seconds: 1500)
        }
        try server.add("back", 9)
        let time = server.time
        let clock = RegistryClock(monotonicMilliseconds: { time.milliseconds }, unixMilliseconds: { 0 })
        let view = DNSView(configuration: server.view.configuration, layout: server.registry.layout, clock: clock)
        view.restoreReservations(from: server.registry)
        server.registry.addObserver(view)
        #expect(view.retainedNames.count == 1)
        server.advance(seconds: 600)
        view.reclaim()
        #expect(view.retainedNames.count == 0)
    }

    @Test func aReservedNameWithNothingBelowDoesNotExist() throws {
        let server = try ViewHarness()
        try server.add("redis", 1, status: "DOWN")
        #expect(try server.numbers("redis") == nil)
    }

    @Test func anUnhealthyServiceKeepsItsNameFromADerivedName() throws {
        let server = try ViewHarness()
        try server.add("web.api", 2)
        #expect(try server.numbers("web-api") == [2])
        try server.add("web-api", 1, status: "DOWN")
        #expect(try server.numbers("web-api") == [])
        #expect(try server.numbers("i2.web-api") == [2])
    }

    @Test func etcdKeysKeepTheSubtreeRule() throws {
        let server = try ViewHarness()
        try server.add("exporter", 2, tags: ["redis"])
        try server.put("/skydns/local/skydns/redis/exporter/k", #"{"host":"10.0.0.3"}"#)
        #expect(try server.numbers("redis") == [2, 3])
        // This key is an instance of the service redis.
        try server.put("/skydns/local/skydns/redis/one", #"{"host":"10.0.0.1"}"#)
        #expect(try server.numbers("redis") == [1, 3])
        #expect(try server.numbers("exporter.redis") == [2, 3])
    }

    @Test func anInstanceNameWinsOverATag() throws {
        let server = try ViewHarness()
        try server.add("i1", 2, tags: ["redis"])
        try server.add("redis", 1)
        #expect(try server.numbers("i1.redis") == [1])
    }

    @Test func aKubernetesNamespaceWinsOverATag() throws {
        let server = try ViewHarness()
        try server.add("web", 3, tags: ["staging"], kubernetesNamespace: "shop")
        try server.add("db", 5, tags: ["staging"])
        #expect(try server.numbers("web.staging") == [3])
        try server.add("web", 4, tags: ["staging"], kubernetesNamespace: "staging")
        for name in ["web.staging", "*.web.staging", "staging", "*.staging"] {
            #expect(try server.numbers(name) == [4], "\(name)")
        }
        #expect(try server.sendQuery("_web._tcp.staging.skydns.local", .srv).answers.count == 1)
        #expect(try server.numbers("web") == [3, 4])
        #expect(try server.numbers("db.staging") == [5], "the namespace has no such service")
        let tagged = try #require(server.registry.entry(namespace: .default, id: "i3"))
        let names = ServedNames(server.view).of(tagged)
        #expect(!names.contains("web.staging.skydns.local") && names.contains("i3.web.staging.skydns.local"))
        try server.remove("web", 4)
        #expect(try server.numbers("web.staging") == [] && server.numbers("staging") == [])
        server.view.expireReservations(now: .max)
        #expect(try server.numbers("web.staging") == [3] && server.numbers("staging") == [3, 5])
        // The tag becomes the namespace without a change of names.
        try server.add("web", 3, kubernetesNamespace: "staging")
        #expect(try server.numbers("staging") == [3] && server.view.invariantViolations() == [])
    }

    @Test func aKubernetesServiceWithoutReadyPodsKeepsItsName() throws {
        let server = try ViewHarness()
        try server.add("payments-api", 2, tags: ["api"], kubernetesNamespace: "shop")
        #expect(try server.numbers("api") == [2])
        server.view.setKubernetesService("api", namespace: "shop", exists: true)
        server.view.expireReservations(now: .max)
        #expect(try server.numbers("api") == [] && server.numbers("payments-api.api") == [2])
        server.view.setKubernetesService("api", namespace: "shop", exists: false)
        #expect(try server.numbers("api") == [])
        server.view.expireReservations(now: .max)
        #expect(try server.numbers("api") == [2])
    }

    @Test func manyTaggedInstancesDoNotCrowdOutTheService() throws {
        let server = try ViewHarness()
        for number in 2...4_200 { try server.add("app\(number % 3)", number, tags: ["kubernetes"]) }
        // This leaves the sampling cursor inside a subtree that the next query skips.
        #expect(try server.sendQuery("kubernetes.skydns.local", .a, tcp: true).flags.contains(.truncated))
        try server.add("kubernetes", 1)
        let response = try server.sendQuery("kubernetes.skydns.local", .a)
        #expect(response.texts == ["kubernetes.skydns.local. A 10.0.0.1"] && !response.flags.contains(.truncated))
    }

    @Test func manyTaggedServicesDoNotCrowdOutTheService() throws {
        let server = try ViewHarness()
        try server.add("prod", 1)
        for number in 2...ViewTree.maxNamesPerRead + 10 { try server.add("app\(number)", number, tags: ["prod"]) }
        let response = try server.sendQuery("prod.skydns.local", .a)
        #expect(response.texts == ["prod.skydns.local. A 10.0.0.1"] && !response.flags.contains(.truncated))
    }

    @Test func theOldestNameOfTheSameTenantIsEvictedAtTheLimit() throws {
        let tenants = [
            Tenant(.default, domain: try OwnerName("a.test")), Tenant(Namespace("b"), domain: try OwnerName("b.test")),
        ]
        var reserved = ReservedNames(derivedNames: DerivedNames(domains: Domains(tenants)), limit: 2)
        let all = try ["one.b.test", "one.a.test", "two.a.test", "three.a.test"].map {
            Reservation(.service, try OwnerName($0).wire)
        }
        for reservation in all {
            _ = reserved.hold(reservation)
            _ = reserved.release(reservation) { 0 }
        }
        #expect(all.map { reserved.contains($0) } == [true, false, true, true])
        #expect(reserved.retainedCount == 3 && reserved.evictions == 1)
    }

    /// Every step queries all names, so a cached response that should have been invalidated fails the test.
    @Test func responsesFollowAModel() throws {
        var random = SeededRandom(seed: 25)
        let server = try ViewHarness()
        let labels = ["a", "b", "c"]
        var instances: [Int: (service: String, tag: String, isUp: Bool)] = [:]
        var reserved: Set<String> = []
        for step in 0..<1_500 {
            let number = 1 + random.below(5)
            if random.oneIn(8) {
                server.view.expireReservations(now: .max)
                reserved = Set(instances.values.map(\.service))
            } else if random.oneIn(3), let gone = instances.removeValue(forKey: number) {
                try server.remove(gone.service, number)
            } else {
                let (service, tag, isUp) = (labels[random.below(3)], labels[random.below(3)], random.oneIn(2))
                try server.add(service, number, tags: [tag], status: isUp ? "UP" : "DOWN")
                instances[number] = (service, tag, isUp)
                reserved.insert(service)
            }
            for label in labels {
                let expected = instances.filter { _, each in
                    each.isUp && label == (reserved.contains(label) ? each.service : each.tag)
                }
                let found = try server.numbers(label) ?? []
                try #require(found == expected.keys.sorted(), "step \(step): \(label)")
            }
        }
        #expect(server.view.invariantViolations() == [])
    }
}
