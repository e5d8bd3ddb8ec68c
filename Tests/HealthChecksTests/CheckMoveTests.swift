import RegdnsTestKit
import RegistryStore
import Testing

@testable import HealthChecks

@Suite("Checks during restarts and repeated registrations")
struct CheckMoveTests {
    private static let slowToRise = {
        var check = MonitorFixture.tcp
        check.rise = 3
        return check
    }()

    @Test("Registering again on another node makes that node the home of a failing check")
    func registeredAgain() async throws {
        let cluster = try await ClusterFixture()
        try await cluster.probe([1: .serverError], times: 2)
        try cluster[2].register("a", [MonitorFixture.tcp])
        #expect(try cluster.summary(at: 2) == "critical n2" && cluster[2].health().home == nil)
    }

    @Test("Only a clean shutdown starts a grace period", arguments: [MemberList.State.left, .failed])
    func grace(state: MemberList.State) async throws {
        let cluster = try await ClusterFixture(2)
        cluster.show([1: state])
        try await cluster.sync([2])
        try await cluster.probe([2: .refused], times: 3, among: [2])
        #expect(try cluster.summary(at: 2) == (state == .left ? "passing n2" : "critical n2"))
        #expect(try cluster[2].health().moveReason == (state == .left ? "n1 left the cluster" : "n1 failed"))
        cluster.clock.advance(milliseconds: MembershipTracker.graceMilliseconds)
        cluster.show([1: state])
        try await cluster.sync([2])
        #expect(try cluster.summary(at: 2) == "critical n2")
    }

    @Test("A check that has moved gets a grace period too", arguments: [MemberList.State.left, .failed])
    func graceOfMovedCheck(state: MemberList.State) async throws {
        let cluster = try await ClusterFixture(2)
        try await cluster.probe([1: .refused, 2: .success], times: 4)
        #expect(try cluster.summary() == "passing n2")
        cluster.show([2: state])
        try await cluster.sync([1])
        try await cluster.probe([1: .refused], times: 3, among: [1])
        #expect(try cluster.summary() == (state == .left ? "passing n1" : "critical n1"))
    }

    @Test("The grace period ends when the restarted node fails too, however many other witnesses there are")
    func graceEndsWithVerdict() async throws {
        let (cluster, others) = (try await ClusterFixture(8), Array(2...8))
        let refusals = Dictionary(uniqueKeysWithValues: others.map { ($0, ProbeOutcome.refused) })
        cluster.show([1: .left])
        try await cluster.probe(refusals, times: 5, among: others)
        cluster.show()
        try await cluster.probe(refusals, times: 3)
        try await cluster.sync(after: 10_000)
        #expect(try !cluster[2].health().isFailing)
        try await cluster.probe([1: .refused], times: 2)
        #expect(try cluster[2].health().isFailing)
    }

    @Test("A check gets a second grace period only if it has passed since the first", arguments: [true, false])
    func secondGrace(hasPassed: Bool) async throws {
        let cluster = try await ClusterFixture()
        cluster.show([1: .left])
        try await cluster.sync([2, 3])
        let (second, last) = try cluster[2].health().node == "n2" ? (2, 3) : (3, 2)
        if hasPassed { try await cluster.probe([second: .success], among: [2, 3]) }
        try cluster[last].register("a", [MonitorFixture.tcp])
        try await cluster.sync([2, 3], after: 40_000)
        cluster.show([1: .left, second: .left])
        try await cluster.probe([last: .refused], times: 4, among: [last])
        #expect(try cluster.summary(at: last) == "passing n\(last)")
        try await cluster.sync([last], after: 20_000)
        #expect(try cluster[last].health().isFailing == !hasPassed)
    }

    @Test("The home gets no grace period when it fails the check that another node has not passed")
    func graceOnHome() async throws {
        let cluster = try await ClusterFixture(2)
        cluster.show([1: .left])
        try await cluster.sync([2])
        cluster.show()
        try await cluster.sync()
        cluster.show([2: .left])
        try await cluster.probe([1: .refused], times: 4, among: [1])
        #expect(try cluster.summary() == "critical n1")
    }

    @Test("With an external store, a home that has just started takes back a failing check that it passes")
    func returnsBeforeSettling() async throws {
        let home = try MonitorFixture(membership: .shared("n1"), isStoreCurrent: { true })
        try home.register("a", [MonitorFixture.tcp])
        try home.overwrite { $0.move(to: "n2") }
        await home.settle()
        await home.probe(.success, times: 1)
        #expect(try home.health().node == "n1" && !home.health().isFailing)
    }

    @Test("Registrations at other nodes do not delay recovery")
    func registeredInTurn() async throws {
        let cluster = try await ClusterFixture(check: Self.slowToRise)
        try await cluster.probe([1: .serverError], times: 2)
        for _ in 0..<Self.slowToRise.rise {
            #expect(try cluster[1].health().isFailing)
            // Several registrations arrive during each probe.
            for number in [2, 3, 1] {
                try cluster[number].register("a", [Self.slowToRise])
                try await cluster.sync()
                #expect(try cluster[1].health().node == "n2")
            }
            try await cluster.probe([2: .success])
        }
        #expect(try cluster.summary() == "passing n2" && cluster[1].health().results.first?.passes == nil)
    }

    @Test("A check that fails again after a move can move again")
    func movesAgain() async throws {
        let cluster = try await ClusterFixture(check: Self.slowToRise)
        try await cluster.probe([1: .serverError], times: 2)
        try cluster[2].register("a", [Self.slowToRise])
        try await cluster.sync()
        for outcome in [ProbeOutcome.success, .serverError] { try await cluster.probe([2: outcome]) }
        try cluster[3].register("a", [Self.slowToRise])
        #expect(try cluster.summary(at: 3) == "critical n3")
    }

    @Test("A successor continues the count of passes")
    func countSurvivesTakeover() async throws {
        let cluster = try await ClusterFixture(2, check: Self.slowToRise)
        try await cluster.probe([1: .serverError], times: 2)
        try await cluster.probe([1: .success], times: 2)
        cluster.show([1: .failed])
        try await cluster.sync([2])
        #expect(try cluster.summary(at: 2) == "critical n2")
        try await cluster.probe([2: .success], among: [2])
        #expect(try cluster.summary(at: 2) == "passing n2")
    }
}
