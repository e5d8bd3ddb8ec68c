import Catalogs
import ConsulAPI
import Synchronization
import Testing

@testable import DockerSource

@Suite("Container health checks", .timeLimit(.minutes(1)))
struct ContainerChecksTests {
    /// A fake service and clock that the test controls.
    private final class Fixture: Sendable {
        let isHealthy = Mutex(true)
        let passed = Mutex(Duration.zero)
        let probed = Mutex<[String]>([])
        let reported = Mutex<Set<String>>([])

        func checks(wasHealthy: Bool = false) -> ContainerChecks {
            let start = ContinuousClock.now
            return ContainerChecks(
                wasHealthy: { _ in wasHealthy },
                probe: { check in
                    self.probed.withLock { $0.append("\(check.kind)") }
                    return self.isHealthy.withLock { $0 } ? .passing("") : .critical("")
                }, now: { start + self.passed.withLock { $0 } })
        }

        func pass(_ seconds: Int) { passed.withLock { $0 += .seconds(seconds) } }

        func run(_ checks: ContainerChecks, _ body: () async throws -> Void) async throws {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { await checks.run { id in _ = self.reported.withLock { $0.insert(id) } } }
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
    func probing() async throws {
        let fixture = Fixture()
        let checks = fixture.checks()
        checks.take([item(#""check_http":"/h","check_deregister_after":"2m""#)], of: "c1")
        #expect(checks.results(of: "c1").unhealthy == ["h:web:80"])
        try await fixture.run(checks) {
            fixture.pass(1)
            try await until { checks.results(of: "c1").unhealthy.isEmpty }
            try await until { fixture.reported.withLock { $0 } == ["c1"] }
            #expect(fixture.probed.withLock { $0 }.first?.contains("http://10.0.0.1:80/h") == true)
            fixture.isHealthy.withLock { $0 = false }
            fixture.pass(10)
            try await until { checks.results(of: "c1").unhealthy == ["h:web:80"] }
            #expect(checks.results(of: "c1").deregistered.isEmpty)
            fixture.pass(120)
            try await until { checks.results(of: "c1").deregistered == ["h:web:80"] }
            checks.forget("c1")
            #expect(checks.results(of: "c1") == ContainerChecks.Results())
        }
    }

    @Test("A heartbeat keeps a TTL check passing until the TTL expires")
    func heartbeats() async throws {
        let fixture = Fixture()
        let checks = fixture.checks()
        let words = #""check_ttl":"30s""#
        checks.take([item(words)], of: "c1")
        #expect(
            !checks.recordHeartbeat("service:other", isHealthy: true)
                && !checks.recordHeartbeat("h:web:80", isHealthy: true))
        #expect(checks.recordHeartbeat("service:h:web:80", isHealthy: true))
        #expect(checks.results(of: "c1").unhealthy.isEmpty)
        // Submitting the same container again, as happens after each event, keeps its state.
        checks.take([item(words)], of: "c1")
        #expect(checks.results(of: "c1").unhealthy.isEmpty)
        try await fixture.run(checks) {
            fixture.pass(29)
            #expect(checks.recordHeartbeat("service:h:web:80", isHealthy: true))
            fixture.pass(29)
            #expect(checks.results(of: "c1").unhealthy.isEmpty)
            fixture.pass(1)
            try await until { checks.results(of: "c1").unhealthy == ["h:web:80"] }
        }
        #expect(
            checks.recordHeartbeat("service:h:web:80", isHealthy: true)
                && checks.recordHeartbeat("service:h:web:80", isHealthy: false))
        #expect(checks.results(of: "c1").unhealthy == ["h:web:80"])
        checks.forget("c1")
        #expect(!checks.recordHeartbeat("service:h:web:80", isHealthy: true))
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
    func start(_ words: String, _ wasHealthy: Bool, _ isUnhealthy: Bool) {
        let checks = Fixture().checks(wasHealthy: wasHealthy)
        checks.take([item(words)], of: "c1", predatesStartup: true)
        #expect(checks.results(of: "c1").unhealthy.isEmpty == !isUnhealthy)
        // A newly started container does not inherit the health stored in the registry.
        checks.take([item(words)], of: "c2")
        #expect(checks.results(of: "c2").unhealthy.isEmpty || !words.contains("initial"))
    }

    @Test("An unsupported check is reported and does not make the instance unhealthy")
    func refused() {
        let checks = Fixture().checks()
        checks.take([item(#""check_grpc":"true","check_grpc_use_tls":"true""#)], of: "c1")
        let results = checks.results(of: "c1")
        #expect(results.unhealthy.isEmpty)
        #expect(results.warnings.first?.hasPrefix("h:web:80: skipped the health check: GRPCUseTLS: ") == true)
    }
}
