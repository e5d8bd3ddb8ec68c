import HealthChecks
import NIOCore
import NIOPosix
import RegdnsTestKit
import RegistryStore
import Testing

@testable import Discovery
@testable import DockerSource

@Suite("Container health checks", .timeLimit(.minutes(1)))
struct ContainerChecksTests {
    private let clock = VirtualClock()
    private let scheduler = CheckScheduler()
    private let running: RunningChecks
    private static let id = "h:web:80"

    init() { running = RunningChecks(scheduler: scheduler, clock: clock.registryClock) }

    private func heartbeat(_ state: HealthState, _ output: String = "", of id: String = Self.id) -> Bool {
        running.report(state, output: output, of: id, in: .default)
    }

    private func makeChecks(stored: InstanceAttributes? = nil, acceptsHeartbeats: Bool = true) -> ContainerChecks {
        ContainerChecks(running: running, clock: clock.registryClock, acceptsHeartbeats: acceptsHeartbeats) { _ in
            stored
        }
    }

    private func item(_ words: String, endpoint: String = "127.0.0.1:80") -> SourceItem {
        SourceItem(service: "web", id: Self.id, endpoint: endpoint, metadata: Array("{\(words)}".utf8))
    }

    private func result(_ checks: ContainerChecks, of container: String = "c1") -> CheckResult? {
        checks.results(of: container).byInstance[Self.id]
    }

    private func until(_ condition: () -> Bool) async throws {
        while !condition() { try await Task.sleep(for: .milliseconds(10)) }
    }

    @Test("A probed instance is healthy while probes pass, and is removed after failing for too long")
    func probing() async throws {
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(host: "127.0.0.1", port: 0).get()
        let endpoint = "127.0.0.1:\(try #require(listener.localAddress?.port))"
        let checks = makeChecks()
        let words = #""check_tcp":"true","check_interval":"1s","check_deregister_after":"2m""#
        checks.setChecks(from: [item(words, endpoint: endpoint)], of: "c1")
        #expect(result(checks)?.isPending == true)
        let (reports, report) = AsyncStream.makeStream(of: String.self)
        try await withThrowingDiscardingTaskGroup { [running] group in
            defer { group.cancelAll() }
            group.addTask { await running.run() }
            group.addTask { await checks.run { report.yield($0) } }
            #expect(await reports.first { _ in true } == "c1")
            #expect(result(checks)?.state == .passing)
            try await listener.close()
            try await until { result(checks)?.state == .critical }
            #expect(result(checks)?.reason == "check tcp is critical: TCP connect \(endpoint): connection refused")
        }
        #expect(running.applyDeadlines() == 120_000)
        clock.advance(milliseconds: 120_000)
        running.applyDeadlines()
        #expect(checks.results(of: "c1").deregistered == [Self.id])
        #expect(scheduler.count == 0)
        checks.forget("c1")
        #expect(checks.results(of: "c1") == ContainerChecks.Results())
    }

    @Test("A removal by a check is announced before the container's change")
    func announcedRemoval() async {
        let (events, event) = AsyncStream.makeStream(of: String.self)
        let checks = ContainerChecks(running: running, clock: clock.registryClock, willDeregister: { event.yield($0) })
        checks.setChecks(from: [item(#""check_ttl":"30s","check_deregister_after":"2m""#)], of: "c1")
        #expect(heartbeat(.critical))
        clock.advance(milliseconds: 120_000)
        running.applyDeadlines()
        let task = Task { await checks.run { event.yield($0) } }
        defer { task.cancel() }
        #expect(await events.first { _ in true } == Self.id)
    }

    @Test("A heartbeat keeps a TTL check passing until the TTL expires")
    func heartbeats() {
        let checks = makeChecks()
        let items = [item(#""check_ttl":"30s""#)]
        checks.setChecks(from: items, of: "c1")
        #expect(!heartbeat(.passing, of: "other"))
        #expect(heartbeat(.warning, "slow"))
        // Submitting the same container again, as happens after each event, keeps its state.
        checks.setChecks(from: items, of: "c1")
        #expect(result(checks)?.reason == "check ttl is warning: slow")
        for _ in 0..<2 {
            #expect(heartbeat(.passing))
            clock.advance(milliseconds: 29_000)
            #expect(running.applyDeadlines() == 1_000)
            #expect(result(checks)?.state == .passing)
        }
        clock.advance(milliseconds: 1_000)
        running.applyDeadlines()
        #expect(result(checks)?.reason == "check ttl is critical: TTL expired")
        checks.forget("c1")
        #expect(!heartbeat(.passing))
    }

    @Test(
        "The initial health comes from the initial status, or else from the status that an earlier release stored",
        arguments: [
            (#""check_tcp":"true""#, "OUT_OF_SERVICE", .critical), (#""check_tcp":"true""#, "UP", .passing),
            (#""check_tcp":"true","check_initial_status":"passing""#, "OUT_OF_SERVICE", .passing),
            (#""region":"eu""#, "UP", nil),
            // Script checks are never run, so they do not affect health.
            (#""check_script":"true""#, "UP", nil),
        ] as [(String, String, HealthState?)])
    func start(_ words: String, _ status: String, _ expected: HealthState?) {
        let stored = InstanceAttributes(service: "web", id: Self.id, status: status, endpointType: "tcp", endpoint: "")
        let checks = makeChecks(stored: stored)
        checks.setChecks(from: [item(words)], of: "c1", predatesStartup: true)
        #expect(result(checks)?.state == expected)
    }

    @Test("A stored result survives a restart of the server, but not one of the container")
    func restart() {
        let known = CheckResult(id: "tcp", type: "tcp", state: .passing, output: "Success", since: 7)
        let item = item(#""check_tcp":"true""#)
        let checks = makeChecks(stored: item.withHealth(InstanceHealth(results: [known])).registration.instance)
        checks.setChecks(from: [item], of: "c1", predatesStartup: true)
        checks.setChecks(from: [item], of: "c2")
        #expect(result(checks) == known)
        #expect(result(checks, of: "c2")?.isPending == true)
        #expect(scheduler.count == 2)
        checks.forget("c1")
        #expect(scheduler.count == 1)
    }

    @Test(
        "An unusable check is reported and does not make the instance unhealthy",
        arguments: [
            (#""check_tcp":"true","check_interval":"soon""#, #"SERVICE_CHECK_INTERVAL is "soon""#),
            (#""check_tcp":"true","check_initial_status":"up""#, #"SERVICE_CHECK_INITIAL_STATUS is "up""#),
            (#""check_http":"@other.test/""#, "expected a path that starts with /"),
            (#""check_ttl":"30s""#, "cannot receive heartbeats"),
        ])
    func refused(_ words: String, _ warning: String) {
        let checks = makeChecks(acceptsHeartbeats: false)
        checks.setChecks(from: [item(words)], of: "c1")
        #expect(result(checks) == nil)
        #expect(checks.results(of: "c1").warnings.first?.contains(warning) == true)
    }

    @Test("A critical or drained instance is published as out of service")
    func publishing() {
        let failed = CheckResult(id: "tcp", type: "tcp", state: .critical, output: "", since: 7)
        #expect(PublishedService(item(""))?.isOutOfService == false)
        for health in [InstanceHealth(results: [failed]), InstanceHealth(drain: Drain(reason: "", since: 7))] {
            #expect(PublishedService(item("").withHealth(health))?.isOutOfService == true)
        }
    }
}
