import Catalogs
import ConsulAPI
import Synchronization
import Testing

@testable import DockerSource

@Suite("Container health checks", .timeLimit(.minutes(1)))
struct ContainerChecksTests {
    /// A fake service and clock that the test controls.
    private final class Bench: Sendable {
        let isHealthy = Mutex(true)
        let passed = Mutex(Duration.zero)
        let asked = Mutex<[String]>([])
        let told = Mutex<Set<String>>([])

        func checks(wasHealthy: Bool = false) -> ContainerChecks {
            let start = ContinuousClock.now
            return ContainerChecks(
                wasHealthy: { _ in wasHealthy },
                ask: { question in
                    self.asked.withLock { $0.append("\(question.kind)") }
                    return self.isHealthy.withLock { $0 } ? .passing("") : .critical("")
                }, now: { start + self.passed.withLock { $0 } })
        }

        func pass(_ seconds: Int) { passed.withLock { $0 += .seconds(seconds) } }

        func run(_ checks: ContainerChecks, _ body: () async throws -> Void) async throws {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { await checks.run { id in _ = self.told.withLock { $0.insert(id) } } }
                try await body()
                group.cancelAll()
            }
        }
    }

    private func item(_ words: String, id: String = "h:web:80") -> CatalogItem {
        CatalogItem(service: "web", id: id, endpoint: "10.0.0.1:80", metadata: Array("{\(words)}".utf8))
    }

    private func until(_ condition: () -> Bool) async throws {
        while !condition() { try await Task.sleep(for: .milliseconds(10)) }
    }

    @Test("A probed instance is healthy while probes pass, and is removed after failing for too long")
    func asking() async throws {
        let bench = Bench()
        let checks = bench.checks()
        checks.take([item(#""check_http":"/h","check_deregister_after":"2m""#)], of: "c1")
        #expect(checks.findings(of: "c1").ill == ["h:web:80"])
        try await bench.run(checks) {
            bench.pass(1)
            try await until { checks.findings(of: "c1").ill.isEmpty }
            try await until { bench.told.withLock { $0 } == ["c1"] }
            #expect(bench.asked.withLock { $0 }.first?.contains("http://10.0.0.1:80/h") == true)
            bench.isHealthy.withLock { $0 = false }
            bench.pass(10)
            try await until { checks.findings(of: "c1").ill == ["h:web:80"] }
            #expect(checks.findings(of: "c1").over.isEmpty)
            bench.pass(120)
            try await until { checks.findings(of: "c1").over == ["h:web:80"] }
            checks.forget("c1")
            #expect(checks.findings(of: "c1") == ContainerChecks.Findings())
        }
    }

    @Test("A heartbeat keeps a TTL check passing until the TTL expires")
    func heartbeats() async throws {
        let bench = Bench()
        let checks = bench.checks()
        let words = #""check_ttl":"30s""#
        checks.take([item(words)], of: "c1")
        #expect(!checks.beat("service:other", isHealthy: true) && !checks.beat("h:web:80", isHealthy: true))
        #expect(checks.beat("service:h:web:80", isHealthy: true))
        #expect(checks.findings(of: "c1").ill.isEmpty)
        // Submitting the same container again, as happens after each event, keeps its state.
        checks.take([item(words)], of: "c1")
        #expect(checks.findings(of: "c1").ill.isEmpty)
        try await bench.run(checks) {
            bench.pass(29)
            #expect(checks.beat("service:h:web:80", isHealthy: true))
            bench.pass(29)
            #expect(checks.findings(of: "c1").ill.isEmpty)
            bench.pass(1)
            try await until { checks.findings(of: "c1").ill == ["h:web:80"] }
        }
        #expect(checks.beat("service:h:web:80", isHealthy: true) && checks.beat("service:h:web:80", isHealthy: false))
        #expect(checks.findings(of: "c1").ill == ["h:web:80"])
        checks.forget("c1")
        #expect(!checks.beat("service:h:web:80", isHealthy: true))
    }

    @Test(
        "The initial health comes from the initial status or the previous state",
        arguments: [
            (#""check_tcp":"true""#, false, true),
            (#""check_tcp":"true","check_initial_status":"passing""#, false, false),
            (#""check_tcp":"true""#, true, false), (#""region":"eu""#, false, false),
            // Script checks are never run, so they do not affect health.
            (#""check_script":"true""#, false, false),
        ])
    func start(_ words: String, _ wasHealthy: Bool, _ isIll: Bool) {
        let checks = Bench().checks(wasHealthy: wasHealthy)
        checks.take([item(words)], of: "c1", predatesStartup: true)
        #expect(checks.findings(of: "c1").ill.isEmpty == !isIll)
        // A newly started container does not inherit the health stored in the registry.
        checks.take([item(words)], of: "c2")
        #expect(checks.findings(of: "c2").ill.isEmpty || !words.contains("initial"))
    }

    @Test("An unsupported check is reported and does not make the instance unhealthy")
    func refused() {
        let checks = Bench().checks()
        checks.take([item(#""check_grpc":"true","check_grpc_use_tls":"true""#)], of: "c1")
        let findings = checks.findings(of: "c1")
        #expect(findings.ill.isEmpty)
        #expect(findings.complaints.first?.hasPrefix("h:web:80: skipped the health check: GRPCUseTLS: ") == true)
    }
}
