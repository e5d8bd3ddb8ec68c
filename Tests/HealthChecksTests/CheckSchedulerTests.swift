import Dispatch
import Metrics
import RegistryStore
import Synchronization
import Testing

@testable import HealthChecks

@Suite("Check scheduler", .timeLimit(.minutes(2)))
struct CheckSchedulerTests {
    private func key(_ tenant: String, _ instance: Int = 0) -> CheckKey {
        CheckKey(namespace: Namespace(tenant), instance: "\(instance)", check: "http")
    }

    private func until(_ condition: () -> Bool) async throws {
        while !condition() { try await Task.sleep(for: .milliseconds(10)) }
    }

    private func running(
        slots: Int = 8, network: ProbeNetwork = .loopback(), _ body: (CheckScheduler) async throws -> Void
    ) async throws {
        let scheduler = CheckScheduler(policy: TargetPolicy(), slots: slots, network: network)
        try await withThrowingDiscardingTaskGroup { group in
            defer { group.cancelAll() }
            group.addTask { await scheduler.run() }
            try await body(scheduler)
        }
    }

    @Test("A tenant's transitions are reported while another's probes hang")
    func transitions() async throws {
        let status = Atomic(200)
        let web = try await ProbeServer { _ in ProbeServer.response(status.load(ordering: .relaxed)) }
        let silent = try await ProbeServer()
        try await running { scheduler in
            for number in 0..<64 {
                scheduler.set(key("a", number), target: silent.target(.http), initial: nil) { _ in }
            }
            try await until { silent.requests.count == 4 }
            let (stream, report) = AsyncStream.makeStream(of: CheckTransition.self)
            let target = web.target(.http) { $0.interval = .milliseconds(100) }
            scheduler.set(key("b"), target: target, initial: nil) { report.yield($0) }
            var transitions = stream.makeAsyncIterator()
            #expect(await transitions.next()?.state == .passing)
            status.store(500, ordering: .relaxed)
            #expect(await transitions.next()?.output?.hasSuffix("500 Internal Server Error") == true)
            #expect(silent.requests.count == 4)
            let gauge = scheduler.metrics().first { $0.name == "regdns_check_scheduled" }
            #expect(gauge?.samples.first?.value == 65)
        }
        try await until { silent.openConnections == 0 && web.openConnections == 0 }
    }

    @Test("Removing a check closes its connection", arguments: [HealthCheck.Kind.http, .grpc])
    func removal(_ kind: HealthCheck.Kind) async throws {
        let silent = try await ProbeServer()
        try await running { scheduler in
            scheduler.set(key("a"), target: silent.target(kind), initial: nil) { _ in Issue.record("a transition") }
            try await until { silent.openConnections == 1 }
            scheduler.remove(key("a"))
            try await until { silent.openConnections == 0 }
            #expect(scheduler.statistics.running == 0)
        }
    }

    @Test("Blocked checks finish immediately and are counted, however many wait for one slot")
    func blocked() async throws {
        let server = try await ProbeServer()
        var target = server.target(.tcp)
        target.hasLocalRegistrant = false
        try await running(slots: 1) { [target] scheduler in
            for number in 0..<300 { scheduler.set(key("a", number), target: target, initial: nil) { _ in } }
            try await until { scheduler.blockedCount >= 300 }
        }
        #expect(server.openConnections == 0)
    }

    @Test("One tenant's hanging name lookups do not delay another's")
    func slowLookups() async throws {
        let server = try await ProbeServer()
        let gate = DispatchGroup()
        let hanging = Atomic(0)
        gate.enter()
        defer { gate.leave() }
        let network = ProbeNetwork.loopback(resolve: { name in
            if name.hasPrefix("slow") {
                hanging.add(1, ordering: .relaxed)
                gate.wait()
            }
            return ["127.0.0.1"]
        })
        try await running(slots: 256, network: network) { scheduler in
            for number in 0..<32 {
                let target = server.target(.tcp) { $0.host = "slow\(number).test" }
                scheduler.set(key("a", number), target: target, initial: nil) { _ in }
            }
            try await until { hanging.load(ordering: .relaxed) == NameResolver.maxConcurrentLookups / 2 }
            let (transitions, report) = AsyncStream.makeStream(of: CheckTransition.self)
            scheduler.set(key("b"), target: server.target(.tcp) { $0.host = "web.test" }, initial: nil) {
                report.yield($0)
            }
            #expect(await transitions.first { _ in true }?.state == .passing)
        }
    }
}
