import HealthChecks
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Agents that fail, leave, return or are renamed", .timeLimit(.minutes(1)))
struct AgentFailureTests {
    private static let checked = #"{"Name":"web","Address":"10.1.0.1","Check":{"TCP":"10.1.0.1:80","Interval":"1s"}}"#
    private static let beating = #"{"Name":"db","Check":{"TTL":"10s","Status":"passing"}}"#

    private let clock = VirtualClock()
    private let agent: ConsulFixture
    private let peer: ConsulFixture
    private var failures: AgentFailures

    init() throws {
        agent = try ConsulFixture(clock: clock)
        peer = try ConsulFixture(origin: 2, node: "n2", membership: .shared("n2"), clock: clock)
        for fixture in [agent, peer] { fixture.registry.startReplicating() }
        failures = AgentFailures(
            changes: peer.api.changes, inventory: peer.api.inventory, membership: peer.api.membership)
    }

    /// Lets the peer see the agent in this state, or not at all, after some time.
    private mutating func peerSees(_ state: MemberList.State?, after milliseconds: Int64 = 10) async throws {
        clock.advance(milliseconds: milliseconds)
        peer.api.membership.update(MemberList(nodes: state.map { ["n1": $0] } ?? [:]), now: clock.registryClock.now)
        peer.api.inventory.refresh()
        try await failures.step()
    }

    /// Merges both ways, and lets the agent repair its services.
    private func heal() async throws {
        try agent.merge(from: peer)
        await agent.reconcile()
        clock.advance(milliseconds: AgentRecovery.delayMilliseconds)
        try await agent.api.recovery.step()
        await agent.reconcile()
        try peer.merge(from: agent)
    }

    private func register(_ bodies: String...) async throws {
        for body in bodies { try await agent.register(body) }
        await agent.probe(.passing)
        try peer.merge(from: agent)
    }

    @Test("A failed agent's services are critical until it returns, and catalog nodes are not affected")
    mutating func failure() async throws {
        try await register(Self.checked, #"{"Name":"plain"}"#)
        try await peer.put("/v1/catalog/register", #"{"Node":"far","Address":"10.9.0.1","Service":{"Service":"web"}}"#)
        try await peerSees(.failed)
        try await peerSees(.failed, after: 60_000)
        #expect(peer.entry("n1:plain")?.isAnswered == false && peer.entry("far:web")?.isAnswered == true)
        #expect(try await peer.json("/v1/health/service/web?passing").count == 1)
        #expect(try await peer.json("/v1/health/service/plain").at("0 Checks 0 CheckID")?.stringValue == "serfHealth")
        #expect(try await peer.json("/v1/health/state/critical").count == 1)
        try await heal()
        #expect(try await peer.json("/v1/health/service/web?passing").count == 2)
        #expect(peer.entry("n1:plain")?.isAnswered == true && peer.entry("n1:plain")?.health == nil)
    }

    private func announceRestart() async throws {
        try await register(Self.checked, #"{"Name":"near","Address":"10.2.0.1"}"#, #"{"Name":"plain"}"#)
        try await agent.api.announceRestart { $0.intersection(["10.2.0.1"]) }
        try peer.merge(from: agent)
    }

    @Test("After a shutdown, services on other machines stay healthy for two minutes, and then count as failed")
    mutating func restart() async throws {
        try await announceRestart()
        try await peerSees(.left)
        #expect(["web", "near", "plain"].map { peer.entry("n1:\($0)")?.isAnswered } == [true, false, false])
        try await peerSees(.left, after: RestartRecord.holdMilliseconds - 100)
        #expect(["web", "near", "plain"].map { peer.entry("n1:\($0)")?.isAnswered } == [true, nil, nil])
        try await peerSees(.left, after: 100)
        try await peerSees(.left, after: 3_600_000)
        #expect(peer.entry()?.isAnswered == false)
        try await heal()
        #expect(["web", "near", "plain"].map { peer.entry("n1:\($0)")?.isAnswered } == [true, true, true])
    }

    @Test("A node that hears of a restart only after it has marked the services clears the marks")
    mutating func lateRestart() async throws {
        try await register(Self.checked, #"{"Name":"plain"}"#)
        try await agent.api.announceRestart { _ in [] }
        try await peerSees(.failed)
        try await peerSees(.failed, after: 8_000)
        #expect(peer.entry()?.isAnswered == false)
        try peer.merge(from: agent)
        try await peerSees(.failed)
        #expect(["web", "plain"].map { peer.entry("n1:\($0)")?.isAnswered } == [true, false])
        try await peerSees(.failed, after: RestartRecord.holdMilliseconds - 8_000)
        #expect(peer.entry()?.isAnswered == false)
    }

    @Test("An agent that has returned is no longer restarting", arguments: [MemberList.State.failed, .left])
    mutating func goneAfterRestart(state: MemberList.State) async throws {
        try await announceRestart()
        try await agent.api.endRestart()
        try peer.merge(from: agent)
        try await peerSees(state)
        #expect(peer.entry()?.isAnswered == false)
    }

    @Test("The successor clears the mark of an agent that is alive, because an earlier version does not")
    mutating func clearedByPeer() async throws {
        try await register(Self.checked)
        try await peerSees(.failed)
        try await peerSees(.alive)
        #expect(peer.entry()?.isAnswered == false, "the agent may have newer results")
        try await peerSees(.alive, after: AgentFailures.returnMilliseconds)
        #expect(peer.entry()?.isAnswered == true)
    }

    @Test(
        "The successor does not mark a service again while gossip about its agent's return may be in flight",
        arguments: [MemberList.State.failed, .left])
    mutating func unmarked(state: MemberList.State) async throws {
        try await register(Self.checked)
        try await peerSees(state)
        try await heal()
        try await peerSees(state)
        #expect(peer.entry()?.isAnswered == true)
        try await peerSees(state, after: AgentFailures.returnMilliseconds)
        #expect(peer.entry()?.isAnswered == false)
    }

    @Test("A change of the membership is handled without waiting for the next interval")
    func immediate() async throws {
        try await register(Self.checked)
        let api = peer.api
        api.inventory.refresh()
        let supervisor = Task { await api.supervise(every: .seconds(3_600)) { _ in } }
        defer { supervisor.cancel() }
        for state in [MemberList.State.failed, .alive] {
            clock.advance(milliseconds: 10)
            var list = MemberList(nodes: ["n1": state])
            if state == .alive { list.legacyNodes = ["n1"] }
            api.membership.update(list, now: clock.registryClock.now)
            while peer.entry()?.isAnswered != (state == .alive) { try await Task.sleep(for: .milliseconds(1)) }
        }
    }

    @Test("A node without the Consul API is never the successor, and its former services are critical")
    mutating func nodesWithoutAPI() async throws {
        try await register(Self.checked)
        let small = (3...20).map { "n\($0)" }
        for (state, lacking, isAnswered) in [
            (MemberList.State.failed, small, false), (.alive, small, true), (.alive, small + ["n1"], false),
        ] {
            var list = MemberList(nodes: ["n1": state], successors: lacking + ["n2"])
            for node in small { list.nodes[node] = .alive }
            list.nodesWithoutAPI[.consul] = Set(lacking)
            for _ in 0..<2 {
                clock.advance(milliseconds: AgentFailures.returnMilliseconds)
                peer.api.membership.update(list, now: clock.registryClock.now)
                peer.api.inventory.refresh()
                try await failures.step()
            }
            #expect(peer.entry()?.isAnswered == isAnswered, "\(state), \(lacking.count) nodes without the API")
        }
    }

    @Test("An agent restores a removed service whose client had repeated the registration")
    mutating func repeatedRegistration() async throws {
        for _ in 0..<2 {
            clock.advance(milliseconds: 1_000)
            try await register(#"{"Name":"plain"}"#)
        }
        try await peerSees(.left)
        try await peerSees(.left, after: 60_000)
        #expect(peer.entry("n1:plain") == nil)
        try await heal()
        #expect(peer.entry("n1:plain")?.isAnswered == true)
    }

    @Test("An agent that this node has never seen counts as failed")
    mutating func absent() async throws {
        try await register(Self.checked)
        for _ in 0..<3 { try await peerSees(nil, after: 5_000) }
        #expect(peer.entry()?.isAnswered == false)
    }

    @Test("Services are removed after a leave or after 72 hours, and restored", arguments: [true, false])
    mutating func removal(hasLeft: Bool) async throws {
        try await agent.put("/v1/agent/check/register", #"{"Name":"disk","TTL":"1000h","Status":"passing"}"#)
        try await register(Self.checked)
        let state: MemberList.State = hasLeft ? .left : .failed
        try await peerSees(state)
        try await peerSees(
            state, after: (hasLeft ? AgentFailures.leaveMilliseconds : AgentFailures.reapMilliseconds) - 1)
        #expect(peer.entry()?.isAnswered == false)
        try await peerSees(state, after: 1)
        #expect(peer.entry() == nil && peer.api.changes.node("n1", in: .default) == nil)
        try await heal()
        #expect(try await peer.json("/v1/health/service/web?passing").at("0 Checks")?.count == 2)
        #expect(agent.api.checkCount == 1)
    }

    @Test(
        "A service that a client deregistered while its agent was unreachable stays deregistered",
        arguments: [#"{"Node":"n1","ServiceID":"web"}"#, #"{"Node":"n1"}"#], [true, false])
    mutating func deregistered(body: String, isAfterRemoval: Bool) async throws {
        try await register(Self.checked)
        try await peerSees(.left)
        if isAfterRemoval { try await peerSees(.left, after: AgentFailures.leaveMilliseconds) }
        try await peer.put("/v1/catalog/deregister", body)
        await agent.probe(.critical)
        try await heal()
        #expect(agent.entry() == nil && peer.entry() == nil)
    }

    @Test("What the other side of a partition wrote loses to clients and to the agent's own results")
    mutating func partition() async throws {
        try await register(Self.checked, Self.beating, Self.beating.replacing("db", with: "moved"))
        clock.advance(milliseconds: 10)
        try await agent.register(#"{"Name":"moved","Address":"10.1.0.2"}"#)
        await agent.probe(.warning, "slow")
        for id in ["db", "moved"] {
            try await peer.api.changes.edit(
                check: "service:\(id)", of: .service("n1:\(id)"), in: .default, cause: .health
            ) {
                $0.status = .critical
            }
        }
        try await peerSees(.failed)
        try await heal()
        #expect(peer.entry()?.health?.reason == "check service:web is warning: slow")
        #expect(peer.entry("n1:db")?.isAnswered == true)
        #expect(peer.entry("n1:moved")?.isAnswered == true && peer.entry("n1:moved")?.host?.text == "10.1.0.2")
    }

    @Test("A node that runs on a copy of another's data directory does not adopt its services when it fails")
    func copy() async throws {
        try await register(Self.checked)
        peer.registry.setFormerNode("n1")
        let membership = NodeMembership.shared("n2", adoptions: .init(formerNode: .init(name: "n1", origin: nil)))
        let copy = try ConsulFixture(node: "n2", membership: membership, clock: clock, registry: peer.registry)
        for state in [MemberList.State.alive, .failed] {
            clock.advance(milliseconds: AgentRecovery.renameMilliseconds + 1)
            membership.update(MemberList(nodes: ["n1": state]), now: clock.registryClock.now)
            await copy.api.recoverBeforeWrite()
        }
        #expect(copy.entry("n1:web") != nil && copy.entry("n2:web") == nil)
    }

    @Test("A renamed node adopts its services, checks, drains and node record")
    func renamed() async throws {
        let old = try ConsulFixture(node: "old")
        try await old.put("/v1/agent/check/register", #"{"Name":"disk","TTL":"1h","Status":"passing"}"#)
        for body in [Self.checked, Self.beating] { try await old.register(body) }
        try await old.put("/v1/catalog/register", #"{"Node":"far","Address":"10.9.0.1","Service":{"Service":"web"}}"#)
        let drain = DrainRecord(.instance(id: "old:db"), reason: "repairs", since: 1)
        try await old.api.changes.apply([
            .put(
                namespace: Namespace.default.with(.health), key: drain.target.key, value: .bytes(drain.value),
                lease: .permanent)
        ])
        old.registry.setFormerNode("old")
        let new = try ConsulFixture(clock: old.clock, registry: old.registry)
        try await new.put("/v1/agent/check/pass/disk")
        await new.probe(.passing)
        let ids = new.registry.instances(namespace: .default).compactMap { $0.identity?.id }
        #expect(ids.sorted() == ["far:web", "n1:db", "n1:web"])
        #expect(new.entry()?.isAnswered == true && new.entry("n1:db")?.health?.reason == "repairs")
        #expect(
            new.registry.range(namespace: Namespace.default.with(.consul), lower: [], upper: nil).entries.count == 4)
    }
}
