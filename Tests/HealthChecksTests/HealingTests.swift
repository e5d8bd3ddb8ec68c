import RegdnsTestKit
import RegistryStore
import Testing

@testable import HealthChecks

@Suite("Outages and healing partitions")
struct HealingTests {
    /// Returns two nodes that have each declared the other failed, after which n2 has taken the checks over.
    private func partitioned(check: HealthCheck = MonitorFixture.tcp) async throws -> ClusterFixture {
        let cluster = try await ClusterFixture(2, check: check)
        cluster.show([2: .failed])
        cluster.show([1: .failed])
        try await cluster.sync([2])
        return cluster
    }

    @Test("A returning node's failure and outdated drain are never visible", arguments: [true, false])
    func healing(wasDrained: Bool) async throws {
        let cluster = try await ClusterFixture(2)
        let (home, target) = (cluster[1], DrainRecord.Target.instance(id: "a"))
        if wasDrained { try await home.service.drain(target, reason: "", in: .default) }
        try await cluster.sync()
        cluster.show([2: .failed])
        cluster.show([1: .failed])
        try await cluster.sync([2])
        try await cluster.probe([2: .refused], times: 2, among: [2])
        #expect(try cluster[2].health().isFailing)
        if wasDrained {
            try await home.service.undrain(target, in: .default)
        } else {
            try await home.service.drain(target, reason: "", in: .default)
        }
        let expected = try home.entry()
        cluster.show()
        try cluster.merge(from: 2, into: 1)
        #expect(try home.entry().modRevision == expected.modRevision && home.health() == expected.health)
        try await cluster.sync(after: 4_000)
        #expect(try cluster[2].health() == expected.health && home.entry().modRevision == expected.modRevision)
    }

    @Test("An error response that a cut-off node got is an ordinary write")
    func errorResponse() async throws {
        let cluster = try await partitioned()
        try await cluster.probe([2: .serverError], times: 2, among: [2])
        cluster.show()
        try cluster.merge(from: 2, into: 1)
        #expect(try cluster.summary() == "critical n2")
    }

    @Test("Silence that a returned node has had confirmed is an ordinary write")
    func confirmedAfterReturn() async throws {
        let cluster = try await ClusterFixture()
        cluster.show([2: .failed])
        cluster.show()
        try await cluster.probe([1: .refused, 2: .success], times: 4, among: [1, 2])
        #expect(try cluster.summary() == "passing n2" && cluster.summary(at: 3) == "passing n1")
        cluster.show(released: [3])
        try await cluster.probe([1: .refused, 2: .refused], times: 3, among: [1, 2])
        try cluster.merge(from: 2, into: 3)
        #expect(try cluster.summary(at: 3) == "critical n2")
    }

    @Test("A pass that a cut-off node only took over does not bring back a dead backend", arguments: [1, 2])
    func inheritedPass(receiver: Int) async throws {
        let cluster = try await partitioned()
        try await cluster.probe([1: .refused], times: 2, among: [1])
        // Whichever write has the greater version, the failure stays.
        if receiver == 2 {
            try await cluster.probe([1: .serverError], among: [1])
            try await cluster.probe([1: .refused], among: [1])
        }
        cluster.show()
        try cluster.merge(from: 3 - receiver, into: receiver)
        #expect(try cluster.summary(at: receiver) == "critical n1")
    }

    @Test("A pass that the successor has seen itself outlasts the cut-off home's failure")
    func observedPass() async throws {
        let cluster = try await partitioned()
        try await cluster.probe([2: .success], among: [2])
        for outcome in [ProbeOutcome.refused, .refused, .stalled, .serverError, .refused] {
            try await cluster.probe([1: outcome], among: [1])
        }
        cluster.show()
        try cluster.merge(from: 1, into: 2)
        #expect(try cluster.summary(at: 2) == "passing n2")
    }

    @Test("A failure that a cut-off node only took over does not undo a recovery", arguments: [true, false])
    func inheritedFailure(hasProbed: Bool) async throws {
        let cluster = try await ClusterFixture(2)
        try await cluster.probe([1: .refused, 2: .refused], times: 3)
        cluster.show([2: .failed])
        cluster.show([1: .failed])
        try await cluster.sync([2])
        if hasProbed { try await cluster.probe([2: .refused], times: 2, among: [2]) }
        try await cluster.probe([1: .success], among: [1])
        cluster.show()
        try cluster.merge(from: 2, into: 1)
        #expect(try cluster.summary() == "passing n1")
    }

    @Test("A node that holds its own failure back does not defend the pass that it has stored")
    func heldFailure() async throws {
        let cluster = try await ClusterFixture()
        cluster.show([1: .failed])
        cluster.show([2: .failed], to: [1])
        try await cluster.probe([1: .refused], times: 2, among: [1])
        try await cluster.sync([2, 3])
        try await cluster.probe([2: .refused, 3: .refused], times: 3, among: [2, 3])
        #expect(try cluster.summary() == "passing n1" && cluster[2].health().isFailing)
        cluster.show([3: .failed], to: [1])
        cluster.show()
        try cluster.merge(from: 2, into: 1)
        #expect(try cluster[1].health().isFailing)
    }

    @Test("While no witness replies, a failure changes only this node's DNS responses", arguments: [true, false])
    func shortOutage(recovers: Bool) async throws {
        let cluster = try await ClusterFixture()
        try await cluster.probe([1: .refused], times: 2, among: [1])
        #expect(cluster[1].withheld.isEmpty)
        try await cluster.sync([1], after: 40_000)
        #expect(try cluster.summary() == "passing n1" && cluster[1].withheld == ["a"])
        try await cluster.sync()
        let outcome: ProbeOutcome = recovers ? .success : .refused
        try await cluster.probe([2: outcome])
        #expect(try cluster.summary(at: 2) == "passing n1" && cluster[1].withheld == ["a"])
        try await cluster.probe([1: outcome, 3: outcome])
        #expect(try cluster.summary(at: 2) == (recovers ? "passing n1" : "critical n1") && cluster[1].withheld.isEmpty)
    }

    @Test("The reply of one witness in three does not show that this node is connected")
    func minority() async throws {
        let cluster = try await ClusterFixture(4)
        try await cluster.probe([1: .refused, 2: .refused], times: 3, among: [1, 2])
        try await cluster.sync([1, 2], after: 10_000)
        #expect(try cluster.summary() == "passing n1")
        try await cluster.probe([3: .refused], times: 2, among: [1, 2, 3])
        try await cluster.sync([1, 2, 3], after: 7_000)
        #expect(try cluster.summary() == "critical n1")
    }

    @Test("A failure that its node wrote alone is probed again, unless the peer was paused", arguments: [true, false])
    func writtenAlone(wasPaused: Bool) async throws {
        let cluster = try await ClusterFixture(2)
        cluster.show([2: .failed])
        try await cluster.probe([1: .refused], times: 2, among: [1])
        #expect(try cluster.summary() == "critical n1")
        cluster.show()
        if wasPaused { cluster[2].registry.extendLeases(afterPause: 20_000) }
        try cluster.merge(from: 1, into: 2)
        #expect(try cluster.summary(at: 2) == (wasPaused ? "critical n1" : "passing n1"))
        try await cluster.probe([1: .refused, 2: .refused], times: 3)
        #expect(try cluster.summary(at: 2) == "critical n1")
    }

    @Test("A client's report survives the merge, and a missed heartbeat does not", arguments: [true, false])
    func reports(isReported: Bool) async throws {
        let cluster = try await ClusterFixture(2, check: MonitorFixture.ttl)
        func report(_ state: HealthState, _ output: String, to node: Int) async throws {
            try await cluster[node].service.report(check: "ttl", of: "a", in: .default, state: state, output: output)
        }
        try await report(.passing, "", to: 1)
        try await cluster.sync()
        cluster.show([2: .failed])
        cluster.show([1: .failed])
        try await cluster.sync([2])
        try await report(isReported ? .critical : .passing, "TTL expired: connection refused", to: 2)
        if !isReported {
            cluster.clock.advance(milliseconds: 6_000)
            cluster[2].registry.expireDue()
            try await report(.passing, "", to: 1)
        }
        try await cluster.sync([2])
        #expect(try cluster.summary(at: 2) == "critical n2")
        cluster.show()
        try cluster.merge(from: 2, into: 1)
        #expect(try cluster.summary() == (isReported ? "critical n2" : "passing n1"))
    }

    @Test("An expired report that a cut-off node brings back revives nothing, unlike the next one")
    func expiredReport() async throws {
        let cluster = try await ClusterFixture(2, check: MonitorFixture.ttl)
        func report() async throws {
            try await cluster[1].service.report(check: "ttl", of: "a", in: .default, state: .passing, output: "")
            try await cluster.sync()
        }
        for _ in 0..<2 { try await report() }
        cluster.show([2: .failed])
        cluster.show([1: .failed])
        cluster.clock.advance(milliseconds: 6_000)
        for lease in cluster[2].registry.leases(ownedBy: "n1") { try cluster[2].registry.adopt(lease.id) }
        cluster[1].registry.expireDue()
        for node in 1...2 { try await cluster.sync([node]) }
        #expect(try cluster.summary() == "critical n1" && cluster.summary(at: 2) == "passing n2")
        cluster.show()
        try await cluster.sync()
        #expect(try cluster.recordCount == 1 && cluster.summary(at: 2) == "critical n1")
        try await report()
        #expect(try cluster.summary(at: 2) == "passing n1")
    }
}
