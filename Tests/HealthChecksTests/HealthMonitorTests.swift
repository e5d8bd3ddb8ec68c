import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import HealthChecks

@Suite("The health monitor")
struct HealthMonitorTests {
    private let tcp = MonitorFixture.tcp
    private let ttl = MonitorFixture.ttl

    @Test("Transitions are stored, and a check stops with its instance")
    func transitions() async throws {
        let node = try MonitorFixture()
        try node.register("a", [tcp])
        await node.settle()
        #expect(node.probes.count == 1)
        #expect(try node.entry().status == "DOWN")
        for (state, status) in [(ProbeOutcome.Kind.passing, "UP"), (.critical, "DOWN"), (.warning, "UP")] {
            await node.probe(ProbeOutcome(state, "probed"))
            #expect(try node.entry().status == status)
        }
        #expect(node.service.statistics.summary == "1 warning")
        try node.deregister()
        await node.settle()
        #expect(node.probes.count == 0 && node.service.statistics.summary == nil)
    }

    @Test("An instance that is registered again after a delete does not inherit the old result")
    func replacedInstance() async throws {
        let node = try MonitorFixture()
        try node.register("a", [tcp])
        await node.settle()
        node.probes.probe(.success)
        try node.deregister()
        try node.register("a", [tcp])
        await node.settle()
        #expect(try node.health().results.map(\.isPending) == [true])
    }

    @Test("Unchecked instances cause no work")
    func uncheckedInstances() async throws {
        let node = try MonitorFixture()
        try node.register("drained")
        try await node.service.drain(.instance(id: "drained"), reason: "", in: .default)
        await node.settle()
        try node.register("plain")
        try node.deregister("plain")
        #expect(node.service.inbox.take().keys.isEmpty)
    }

    @Test("A wrong stored result is corrected, and repeated corrections slow down")
    func corrections() async throws {
        let node = try MonitorFixture()
        try node.register("a", [tcp])
        await node.settle()
        node.probes.probe(.serverError)
        var corrections = 0
        for _ in 0..<200 {
            await node.settle(after: 100)
            guard try node.health().state == .critical else { continue }
            corrections += 1
            try node.overwrite { $0.results[0].state = .passing }
        }
        #expect((5...12).contains(corrections))
        await node.settle(after: WriteSchedule.longestHold + 100)
        #expect(try node.health().state == .critical)
    }

    @Test("Writes are retried after an outage, and a rejected one does not block the others")
    func failedWrites() async throws {
        let isDown = Mutex(true)
        let node = try MonitorFixture(refusal: { intents in
            if isDown.withLock({ $0 }) { return .unavailable(reason: "no leader", retryAfterSeconds: 1) }
            for case .amend(_, _, .registration(let value), _, _) in intents where value.instance?.id == "b" {
                return .limitExceeded(limit: "registration_bytes", value: 2, bound: 1)
            }
            return nil
        })
        for id in ["a", "b", "c"] { try node.register(id, [tcp], node: "former") }
        await node.settle()
        #expect(node.service.statistics.writeProblem == "no leader")
        isDown.withLock { $0 = false }
        await node.settle(after: 3_000)
        #expect(try ["a", "b", "c"].map { try node.health($0).node } == ["n1", "former", "n1"])
    }

    @Test("A TTL check is pending until its first report, and critical when the report expires")
    func reports() async throws {
        let node = try MonitorFixture()
        try node.register("a", [ttl])
        await node.settle(after: 60_000)
        #expect(try node.health().results.map(\.isPending) == [true])
        try await node.service.report(check: "ttl", of: "a", in: .default, state: .warning, output: "busy")
        #expect(try node.health().reason == "check ttl is warning: busy")
        await node.settle(after: 4_000)
        try await node.service.report(check: "ttl", of: "a", in: .default, state: .warning, output: "busy")
        await node.settle(after: 4_000)
        #expect(try node.health().state == .warning)
        await node.settle(after: 2_000)
        #expect(try node.health().reason == "check ttl is critical: TTL expired")
        await #expect(throws: RegistryError.self) {
            try await node.service.report(check: "other", of: "a", in: .default, state: .passing, output: "")
        }
    }

    @Test("A TTL check stays pending until it passes, so that fail-open does not serve an instance that is starting")
    func criticalFirstReport() async throws {
        let node = try MonitorFixture()
        try node.register("a", [MonitorFixture.ttl])
        try await node.service.report(check: "ttl", of: "a", in: .default, state: .critical, output: "starting")
        for elapsed: Int64 in [1_000, 10_000] {
            await node.settle(after: elapsed)
            #expect(try node.health().reason == "check ttl has not passed yet: starting")
            #expect(try !node.health().allowsFailOpen)
        }
        for state in [HealthState.passing, .critical] {
            try await node.service.report(check: "ttl", of: "a", in: .default, state: state, output: "")
        }
        #expect(try node.health().allowsFailOpen)
    }

    @Test("A new instance does not pass on the report of an earlier one")
    func staleReport() async throws {
        let node = try MonitorFixture()
        try node.register("a", [ttl])
        try await node.service.report(check: "ttl", of: "a", in: .default, state: .passing, output: "")
        try node.deregister()
        node.clock.advance(milliseconds: 10)
        try node.register("a", [ttl])
        await node.settle()
        #expect(try node.health().results.map(\.isPending) == [true])
    }

    @Test("Checks move when their node is gone, except those of loopback", arguments: [MemberList.State.failed, .left])
    func nodeFailure(state: MemberList.State) async throws {
        let node = try MonitorFixture(membership: .shared("n1"))
        try node.register("a", [tcp], node: "n2")
        try node.register("local", host: "127.0.0.1", [tcp], node: "n2")
        node.see(["n2": .alive])
        await node.settle()
        #expect(node.probes.count == 0)
        node.see(["n2": state])
        await node.settle()
        #expect(try node.health().node == "n1" && node.probes.count == 1)
        #expect(try node.health("local").node == "n2")
        #expect(try node.health("local").results.map(\.type) == ["tcp", "node"])
    }

    @Test("A node removes its failure result, and stops the checks that another node took over")
    func nodeReturns() async throws {
        let node = try MonitorFixture(membership: .shared("n1"))
        node.see(["n2": .alive])
        try node.register("a", [tcp])
        try node.register("local", host: "127.0.0.1", [tcp])
        await node.settle()
        try node.overwrite("a") { $0.node = "n2" }
        try node.overwrite("local") {
            $0.results.append(CheckResult(id: "node", type: "node", state: .critical, output: "", since: 1))
        }
        await node.settle()
        #expect(try node.health().node == "n2" && node.probes.count == 1)
        #expect(try node.health("local").results.map(\.type) == ["tcp"])
    }

    @Test("A renamed node adopts its loopback checks, but not before it has settled")
    func renamedNode() async throws {
        let node = try MonitorFixture(
            membership: .shared("n1", adoptions: .init(formerNode: .init(name: "old", origin: nil))))
        try node.register("a", host: "127.0.0.1", [tcp], node: "old")
        await node.settle(after: 60_000)
        #expect(try node.health().node == "old")
        node.see(["old": .failed])
        await node.settle()
        #expect(try node.service.hasLocalRegistrant(node.entry()))
    }

    @Test("Raw etcd values are never probed or rewritten")
    func rawValues() async throws {
        let node = try MonitorFixture()
        try node.register("a", [tcp], node: "other")
        // The space makes it another value. An equal put would leave the entry a registration.
        let bytes = node.registry.value(of: try node.entry()) + [UInt8(ascii: " ")]
        try node.registry.apply([.put(namespace: .default, key: node.key(), value: .bytes(bytes), lease: .permanent)])
        let revision = node.registry.revision
        await node.settle()
        #expect(node.probes.count == 0 && node.registry.revision == revision)
    }
}
