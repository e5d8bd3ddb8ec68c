import Metrics
import RegdnsTestKit
import RegistryStore
import Testing

@testable import HealthChecks

@Suite("Limits of the health monitor")
struct MonitorLimitTests {
    @Test("Too many changed instances request a scan of the store, which is counted")
    func changedInstances() throws {
        let node = try MonitorFixture()
        let inbox = HealthInbox(maxKeys: 3)
        node.registry.addObserver(inbox)
        _ = inbox.take()
        for count in [3, 5] {
            for number in 0..<count { try node.register("i\(count)-\(number)", [MonitorFixture.tcp]) }
            let work = inbox.take()
            #expect(work.keys.count == 3 && work.needsFullScan == (count > 3))
        }
        #expect(inbox.overflows == 1)
    }

    @Test("At most 50 transitions are logged per second, and the others are counted")
    func loggedTransitions() throws {
        let node = try MonitorFixture()
        try node.register()
        let (entry, statistics) = (try node.entry(), node.service.statistics)
        func unlogged(after count: Int) -> Double? {
            for _ in 0..<count { statistics.recordTransition(of: entry, from: .passing, to: .critical) }
            return statistics.metrics().first { $0.name == "regdns_health_transitions_unlogged_total" }?.samples[0]
                .value
        }
        #expect(unlogged(after: 50) == 0)
        #expect(unlogged(after: 7) == 7)
        node.clock.advance(milliseconds: 1_000)
        #expect(unlogged(after: 50) == 7)
    }

    @Test("Beyond 4,096 remembered nodes, the departed ones are absent")
    func departedNodes() {
        let membership = NodeMembership.shared("n1")
        let now = Moment(monotonic: 1, unix: 1)
        var departed = MemberList(nodes: ["left": .left])
        for number in 1..<4_096 { departed.nodes["failed\(number)"] = .failed }
        for list in [departed, MemberList()] { membership.update(list, now: now) }
        #expect(["left", "failed1"].map(membership.state) == [.left, .failed(since: 1)])
        membership.update(MemberList(nodes: ["new": .alive]), now: now)
        #expect(["left", "failed1", "new"].map(membership.state) == [.absent, .absent, .alive])
    }
}
