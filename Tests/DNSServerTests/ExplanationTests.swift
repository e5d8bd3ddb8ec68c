import DNSWire
import RegistryStore
import Testing

@testable import APISupport
@testable import DNSForwarder
@testable import DNSServer
@testable import HTTPAdmin

/// Explanations of responses. The `openapi` conformance suite compares the responses themselves with dig.
@Suite("Explanations")
struct ExplanationTests {
    private let limiter = LargeListLimiter(1)

    private func explain(
        _ server: ViewHarness, _ name: String, _ type: RRType = .a, for namespace: Namespace = .default,
        from client: [UInt8] = [127, 0, 0, 1], allowed: [IPNetwork] = []
    ) async throws -> AnswerExplanation {
        func engine() throws -> EngineBox { try server.anotherReader().engine }
        let time = server.time
        let clock = RegistryClock(
            monotonicMilliseconds: { time.milliseconds }, unixMilliseconds: { 1_700_000_000_000 + time.milliseconds })
        let forwarder = forwarder(to: [])
        let deferred = DeferredAnswers(
            view: server.view, engine: try engine(), slowQueries: try server.slowQueries(), forwarder: forwarder,
            stubs: nil, allowed: allowed, clock: clock,
            udpSizes: UDPSizes())
        let explainer = Explainer(
            registry: server.registry, engine: try engine(), deferred: deferred, limiter: limiter)
        return await explainer.explain(
            Question(name: try DomainName(name), type: type), for: namespace, from: IPAddress(octets: client))
    }

    @Test(arguments: [true, false])
    func explainsThatAResponseIsSigned(isSigned: Bool) async throws {
        let server = try SigningHarness(signing: isSigned ? ["skydns.local"] : []).server
        let texts = try await explain(server, "web.skydns.local").reasons.map(\.text)
        #expect(texts.contains { $0.hasPrefix("The response is signed with the keys of skydns.local") } == isSigned)
    }

    @Test func explainsWhyATaggedInstanceIsExcluded() async throws {
        let server = try ViewHarness()
        try server.register("redis", "r", host: .ipv4(1), status: "DOWN")
        try server.register("exporter", "e", host: .ipv4(2), tags: ["redis"])
        let texts = try await explain(server, "redis.skydns.local").reasons.map(\.text)
        #expect(texts.contains { $0.hasPrefix("exporter/e is omitted: redis.skydns.local belongs to a service") })
        #expect(texts.contains { $0.contains("stays reserved") })
    }

    @Test(arguments: ["web.skydns.local", "web.service.consul"])
    func explainsHealthAndFailOpen(name: String) async throws {
        let server = try ViewHarness.withConsulNames()
        try server.set("web", 1, .passing, output: "200 OK")
        try server.set("web", 2, .critical, output: "connection\nrefused")
        try server.set("web", 3, .pending)
        try server.drain("web", 4, reason: "kernel upgrade")
        try server.setPolicy("web", #"{"fail_open":50}"#)
        var texts = try await explain(server, name).reasons.map(\.text)
        let since = "(since 2023-11-14T22:13:20Z)"
        for expected in [
            "The health of web/i1 is passing.", "Check http of web/i1 is passing \(since): 200 OK",
            "web/i2 is omitted: its health is critical.",
            "Check http of web/i2 is critical \(since): connection refused",
            "web/i3 is omitted: it is waiting for its first successful check.", "web/i4 is omitted: it is drained.",
            "web/i4 is drained \(since): kernel upgrade",
            "web is not failing open: 1 of 2 eligible instances are healthy, and the threshold is 50 %.",
        ] {
            #expect(texts.contains(expected), "\(texts)")
        }
        try server.setPolicy("web", #"{"fail_open":51}"#)
        texts = try await explain(server, name).reasons.map(\.text)
        #expect(texts.contains("web/i2 is included only because its service is failing open."))
        #expect(texts.contains { $0.hasPrefix("web is failing open: 1 of 2") })
        #expect(!texts.contains { $0.hasPrefix("web/i2 is omitted") })
    }

    @Test(arguments: [RRType.a, .srv])
    func explainsFailoverWeightsAndTheLimit(type: RRType) async throws {
        let server = try ViewHarness()
        try server.set("web", 1, weight: 9, port: 1)
        try server.set("web", 2, weight: 1, port: 2)
        try server.set("web", 3, priority: 20)
        try server.setPolicy("web", #"{"failover":true,"weighted":true,"max_answers":1}"#)
        let explanation = try await explain(server, "web.skydns.local", type)
        let rdata = try #require(explanation.message.answers.first).rdata
        let included = Int(rdata[type == .a ? 3 : 5])
        func text(_ subject: NoteSubject, _ number: Int) throws -> String {
            try #require(explanation.reasons.first { $0.subject == subject && $0.entry?.identity?.id == "i\(number)" })
                .text
        }
        #expect(try text(.instance, included).contains("first in \(included == 1 ? 90 : 10) % of the responses"))
        #expect(try text(.leftOut, 3 - included).contains("1 of 2 records (max-answers)"))
        #expect(try text(.leftOut, 3).contains("its priority 20 is a fallback for priority 10"))
    }

    @Test func explainsThatNoResponseHasAWeightOfZero() async throws {
        let server = try ViewHarness()
        try server.set("web", 1, weight: 9)
        let instance = InstanceAttributes(service: "web", id: "i2", endpointType: "tcp", endpoint: "endpoint")
        var canary = Registration(host: .ipv4(0x0A00_0002), port: 80, instance: instance)
        canary.srvWeight = 0
        let key = server.registry.layout.primaryKey(service: "web", id: "i2")
        try server.apply([.put(namespace: .default, key: key, value: .registration(canary), lease: .permanent)])
        try server.setPolicy("web", #"{"weighted":true,"max_answers":1}"#)
        let reasons = try await explain(server, "web.skydns.local", .a).reasons
        #expect(reasons.contains { $0.subject == .leftOut && $0.text.contains("keeps it out of every response") })
    }

    @Test("A namespace sees details of its own registrations and only the public responses for other namespaces")
    func tenants() async throws {
        let (open, guarded) = (Namespace("open"), Namespace("guarded"))
        let server = try ViewHarness { configuration in
            guard let first = try? OwnerName("open.test"), let second = try? OwnerName("guarded.test") else { return }
            var tenant = Tenant(guarded, domain: second)
            tenant.clients = [IPNetwork(octets: [10, 0, 0, 0], prefixLength: 8)].compactMap { $0 }
            configuration.otherTenants = [Tenant(open, domain: first), tenant]
        }
        for namespace in [open, guarded] {
            try server.register("web", "a", host: .ipv4(0x0a00_0001), in: namespace)
            try server.register("web", "b", host: .ipv4(0x0a00_0002), status: "DOWN", in: namespace)
        }
        for (name, namespace, rcode, entries) in [
            ("web.open.test", open, RCODE.noError, 2), ("web.open.test", .default, .noError, 0),
            ("web.open.test", Namespace("none"), .noError, 0), ("none.open.test", .default, .nxDomain, 0),
            ("web.guarded.test", guarded, .noError, 2), ("web.guarded.test", .default, .refused, 0),
            ("none.guarded.test", open, .refused, 0), ("1.0.0.10.in-addr.arpa", guarded, .noError, 1),
        ] {
            let type: RRType = name.hasSuffix("arpa") ? .ptr : .a
            let explanation = try await explain(server, name, type, for: namespace)
            #expect(explanation.message.rcode == rcode, "\(name) for \(namespace)")
            #expect(
                explanation.reasons.compactMap(\.entry).count == entries,
                "\(name) for \(namespace): \(explanation.reasons)")
            #expect(explanation.reasons.allSatisfy { $0.entry.map { $0.namespace == namespace } ?? true })
            #expect(!explanation.reasons.isEmpty)
        }
        let reasons = try await explain(server, "web.guarded.test", for: guarded).reasons
        #expect(reasons.contains { $0.subject == .access && $0.text.contains("10.0.0.0/8") })
    }

    @Test("An explanation reports recently expired instances")
    func gone() async throws {
        let server = try ViewHarness()
        try server.register("web", "a", host: .ipv4(0x0a00_0001), leaseSeconds: 10)
        try server.register("web", "b", host: .ipv4(0x0a00_0002), leaseSeconds: 1000)
        let before = try await explain(server, "web.skydns.local")
        #expect(before.reasons.contains { $0.text.contains("web/a matches") && $0.text.contains("10 s") })
        server.advance(seconds: 20)
        let after = try await explain(server, "web.skydns.local")
        #expect(after.message.answers.count == 1)
        #expect(after.reasons.contains { $0.subject == .leftOut && $0.text.hasSuffix("its lease was not renewed.") })
        // A re-registered instance is no longer reported as expired.
        try server.register("web", "a", host: .ipv4(0x0a00_0001))
        #expect(try await !explain(server, "web.skydns.local").reasons.contains { $0.text.contains("renewed") })
    }

    @Test("A large service gets a limited number of individual reasons and a count of the rest")
    func bounded() async throws {
        let server = try ViewHarness()
        for number in 0..<6000 {
            try server.register("many", "i\(number)", host: .ipv4(0x0a00_0000 + UInt32(number)))
        }
        let explanation = try await explain(server, "many.skydns.local")
        #expect(explanation.message.flags.contains(.truncated) && explanation.message.answers.count > 1000)
        #expect(explanation.reasons.count < 120)
        #expect(explanation.reasons.contains { $0.subject == .part && $0.text.contains("6000 instances") })
        #expect(explanation.reasons.contains { $0.text.contains("more instances are included") })
    }

    @Test("External names are forwarded only for callers that are allowed recursion")
    func recursion() async throws {
        let server = try ViewHarness { $0.forwards = true }
        let networks = [IPNetwork(octets: [10, 0, 0, 0], prefixLength: 8)].compactMap { $0 }
        // There are no upstreams, so SERVFAIL shows that the query was forwarded.
        for (client, allowed, rcode, why) in [
            ([10, 1, 2, 3] as [UInt8], networks, RCODE.servFail, "Only clients in 10.0.0.0/8"),
            ([192, 0, 2, 1], networks, .refused, "Your address, 192.0.2.1/32,"),
            ([], networks, .refused, "Only clients in 10.0.0.0/8"), ([10, 1, 2, 3], [], .refused, "No client may"),
        ] {
            let explanation = try await explain(server, "www.elsewhere.test", from: client, allowed: allowed)
            #expect(explanation.message.rcode == rcode, "\(client)")
            #expect(
                explanation.reasons.contains { $0.subject == .access && $0.text.contains(why) },
                "\(explanation.reasons)")
        }
        // Local names need no recursion.
        #expect(try await explain(server, "none.skydns.local", from: [192, 0, 2, 1]).message.rcode == .nxDomain)
    }

    @Test("A lookup waits for a thread of its own tenant only", .timeLimit(.minutes(1)))
    func waitsForItsTenant() async throws {
        let busy = Namespace("looking-up")
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<2 {
                group.addTask { await limiter.run(for: busy) { _ = try? await Task.sleep(for: .seconds(300)) } }
            }
            while limiter.waitingCount == 0 { await Task.yield() }
            let other = try await explain(ViewHarness(), "web.skydns.local").message.rcode
            let queued = Task { try await explain(ViewHarness(), "web.skydns.local", for: busy).message.rcode }
            queued.cancel()
            let own = try await queued.value
            #expect(other == .nxDomain && own == .servFail)
            group.cancelAll()
        }
    }

    @Test("An explanation reports that the registry has not loaded")
    func notReady() async throws {
        let server = try ViewHarness()
        server.view.setHasContent(false)
        let explanation = try await explain(server, "web.skydns.local")
        #expect(explanation.message.rcode == .servFail && explanation.source == .none)
        #expect(explanation.reasons.contains { $0.text.contains("has not finished loading") })
    }
}
