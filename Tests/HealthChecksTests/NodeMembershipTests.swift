import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import HealthChecks

@Suite("Node membership")
struct NodeMembershipTests {
    private func moment(_ time: Int64) -> Moment { Moment(monotonic: time, unix: time) }

    @Test("Failed and left nodes are remembered after the member list forgets them")
    func departures() {
        let membership = NodeMembership.shared("n1")
        membership.update(MemberList(nodes: ["a": .failed, "b": .left, "c": .alive]), now: moment(1))
        membership.update(MemberList(nodes: ["a": .failed]), now: moment(2))
        let generation = membership.generation
        membership.update(MemberList(), now: moment(3))
        #expect(["a", "b", "c"].map(membership.state) == [.failed(since: 1), .left, .failed(since: 2)])
        #expect(membership.generation == generation)
    }

    @Test("A node is absent only after this node has settled and waited for it")
    func absence() {
        let membership = NodeMembership.shared("n1")
        #expect(membership.state(of: "a") == .unknown && !membership.isSuccessor(for: "key"))
        membership.update(nil, now: moment(0))
        membership.update(MemberList(), now: moment(60_000))
        #expect(membership.state(of: "a") == .unknown)
        membership.update(MemberList(), now: moment(60_000 + MembershipTracker.absenceMilliseconds))
        #expect(membership.state(of: "a") == .absent && membership.state(of: "b") == .unknown)
    }

    @Test("A former name that stays alive belongs to another node", arguments: [true, false])
    func formerName(staysAlive: Bool) {
        let membership = NodeMembership.shared("n1", adoptions: .init(formerNode: .init(name: "old", origin: nil)))
        let end = MembershipTracker.renameMilliseconds + (staysAlive ? 1 : 0)
        for time in [0, end] { membership.update(MemberList(nodes: ["old": .alive]), now: moment(time)) }
        membership.update(MemberList(nodes: ["old": .left]), now: moment(end + 1))
        #expect(membership.state(of: "old") == (staysAlive ? .left : .formerSelf))
    }

    @Test("Each key has one successor, and the keys are spread over the nodes")
    func successors() {
        let names = ["n1", "n2", "n3"]
        let views = names.map { MembershipView(localNode: $0, successors: names) }
        let keys = (0..<300).map { "key\($0)" }
        #expect(keys.allSatisfy { key in views.count { $0.isSuccessor(for: key) } == 1 })
        #expect(views.allSatisfy { keys.count(where: $0.isSuccessor) > 60 })
    }

    @Test("A node acts for a failed one only after its suspicion of all other peers has ended")
    func suspicion() {
        let membership = NodeMembership.shared("n1")
        func acts(_ nodes: [String: MemberList.State], suspects: Set<String>) -> Bool {
            var list = MemberList(nodes: nodes, successors: ["n1"] + nodes.keys.filter { nodes[$0] == .alive })
            list.suspects = suspects
            membership.update(list, now: moment(0))
            return (0..<50).contains { membership.isSuccessor(for: "key\($0)") }
        }
        #expect(!acts(["a": .failed, "b": .alive], suspects: ["b"]))
        #expect(acts(["a": .failed, "b": .alive], suspects: []))
        #expect(acts(["a": .failed, "b": .failed], suspects: []))
        #expect(acts(["a": .failed, "b": .alive, "c": .alive], suspects: ["b"]))
        #expect(acts(["a": .left, "b": .alive], suspects: ["b"]))
    }

    @Test("An expired presence record is a failure only while this node reaches the store")
    func presence() async throws {
        let node = try MonitorFixture(membership: .shared("n1"))
        let isReachable = Mutex(true)
        func monitor(_ membership: NodeMembership) -> PresenceMonitor {
            membership.setNeedsPresence(true, for: "test")
            return PresenceMonitor(
                registry: node.registry, writer: node.registry, membership: membership, clock: node.clock.registryClock,
                isStoreCurrent: { isReachable.withLock { $0 } }, onFailure: { Issue.record("\($0)") })
        }
        var (first, second) = (monitor(node.service.membership), monitor(.shared("n2")))
        func run(seconds: Int, withSecond: Bool) async -> Set<NodeStatus> {
            var seen: Set<NodeStatus> = []
            for _ in 0..<seconds {
                node.clock.advance(milliseconds: 1_000)
                node.registry.expireDue()
                await first.step()
                if withSecond { await second.step() }
                seen.insert(first.membership.state(of: "n2"))
            }
            return seen
        }
        #expect(await run(seconds: 30, withSecond: true) == [.unknown, .alive])
        isReachable.withLock { $0 = false }
        #expect(await run(seconds: 30, withSecond: true) == [.unknown])
        isReachable.withLock { $0 = true }
        #expect(await run(seconds: 3, withSecond: false) == [.unknown])
        #expect(await run(seconds: 30, withSecond: true) == [.unknown, .alive])
        _ = await run(seconds: 12, withSecond: false)
        #expect(first.membership.state(of: "n2").isGone && first.membership.isSuccessor(for: "key"))
    }
}
