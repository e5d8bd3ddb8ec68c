import HealthChecks
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI

/// n1 is the agent, n2 stays in contact with it, and n3 is cut off.
@Suite("Consul's checks when a partition heals", .timeLimit(.minutes(1)))
final class AgentHealingTests {
    private static let service =
        #"{"Name":"web","Check":{"TTL":"10s","Status":"passing","DeregisterCriticalServiceAfter":"1m"}}"#

    private let clock = VirtualClock()
    private var nodes: [ConsulFixture] = []
    private var steppers: [AgentStepper] = []

    init() async throws {
        for number in 1...3 {
            let node = try ConsulFixture(
                origin: UInt64(number), node: "n\(number)", membership: .shared("n\(number)"), clock: clock)
            node.registry.startReplicating()
            nodes.append(node)
            steppers.append(AgentStepper(node.api))
        }
        show([1, 2, 3])
        for number in 1...3 { await step(number) }
    }

    private subscript(number: Int) -> ConsulFixture { nodes[number - 1] }

    /// Lets the nodes of a group see each other, and no other node.
    private func show(_ group: [Int], withoutAPI: Set<String> = []) {
        var list = MemberList(successors: group.map { "n\($0)" })
        if !withoutAPI.isEmpty { list.nodesWithoutAPI[.consul] = withoutAPI }
        for number in 1...3 { list.nodes["n\(number)"] = group.contains(number) ? .alive : .failed }
        for number in group { list.origins["n\(number)"] = UInt64(number) }
        for number in group {
            self[number].api.membership.update(list, now: clock.registryClock.now)
            self[number].registry.setSeniority(self[number].api.membership.view.seniority)
        }
    }

    private func step(_ number: Int) async {
        for _ in 0..<2 { await steppers[number - 1].step() }
    }

    /// Spreads the agent's writes, and cuts n3 off until it has expired the heartbeat entries.
    private func partition() async throws {
        await step(1)
        for number in 2...3 {
            try self[number].merge(from: self[1])
            await step(number)
        }
        clock.advance(milliseconds: 1_000)
        show([1, 2])
        show([3])
        await step(3)
        for lease in self[3].registry.leases(ownedBy: "n1") { try self[3].registry.adopt(lease.id) }
        await passOnOtherSide(11_000)
    }

    private func passOnOtherSide(_ milliseconds: Int64) async {
        clock.advance(milliseconds: milliseconds)
        self[3].registry.expireDue()
        await step(3)
    }

    private func heal(into number: Int) async throws {
        show([1, 2, 3])
        try self[number].merge(from: self[3])
        await step(number)
    }

    @Test("A passing service changes nowhere and gets no lease", arguments: [1, 2], [false, true])
    func passingService(receiver: Int, isDeregistered: Bool) async throws {
        try await self[1].register(Self.service)
        try await partition()
        #expect(self[3].entry()?.health?.results.allSatisfy { !$0.state.isHealthy } == true)
        if isDeregistered { await passOnOtherSide(61_000) }
        #expect((self[3].entry() == nil) == isDeregistered)
        try await self[1].put("/v1/agent/check/pass/service:web")
        let revision = try #require(self[receiver].entry()).modRevision
        try await heal(into: receiver)
        #expect(self[receiver].entry()?.modRevision == revision && self[receiver].entry()?.lease == nil)
        try self[3].merge(from: self[receiver])
        #expect(self[3].entry()?.isAnswered == true && self[3].entry()?.lease == nil)
    }

    @Test("A node's own TTL check stays passing", arguments: [1, 2])
    func nodeCheck(receiver: Int) async throws {
        try await self[1].put("/v1/agent/check/register", #"{"Name":"disk","TTL":"10s","Status":"passing"}"#)
        try await partition()
        #expect(self[3].api.changes.node("n1", in: .default)?.checks.status == .critical)
        show([1, 2, 3])
        try self[receiver].merge(from: self[3])
        #expect(self[receiver].api.changes.node("n1", in: .default)?.checks.status == .passing)
    }

    @Test("The other side's copy of a result undoes neither a failure nor a recovery", arguments: ["pass", "fail"])
    func outdatedCopy(report: String) async throws {
        try await self[1].register(#"{"Name":"web","Check":{"TTL":"1h"}}"#)
        try await self[1].put("/v1/agent/check/\(report == "pass" ? "fail" : "pass")/service:web?note=old")
        try await partition()
        try await self[1].put("/v1/agent/check/\(report)/service:web?note=new")
        try self[2].merge(from: self[1])
        let expected = self[2].entry()?.health
        // n3 clears its mark before it has synced.
        if report == "fail" { try await self[3].api.changes.clearFailure(of: "n1:web") }
        try await heal(into: 2)
        #expect(self[2].entry()?.health == expected)
    }

    @Test("The agent keeps its own result, even if it has never missed the writer")
    func ownResult() async throws {
        try await self[1].register(#"{"Name":"web","Check":{"TTL":"1h","Status":"passing"}}"#)
        await step(1)
        try self[3].merge(from: self[1])
        show([3])
        await step(3)
        try await self[3].api.changes.clearFailure(of: "n1:web")
        try await self[1].put("/v1/agent/check/fail/service:web")
        try self[1].merge(from: self[3])
        #expect(self[1].entry()?.isAnswered == false)
    }

    @Test("A live node that lacks the Consul API accepts the failure of its former agent")
    func formerAgent() async throws {
        try await self[1].register(#"{"Name":"web","Check":{"TTL":"1h","Status":"passing"}}"#)
        try self[2].merge(from: self[1])
        show([1, 2], withoutAPI: ["n1"])
        await step(2)
        try self[1].merge(from: self[2])
        #expect(self[2].entry()?.isAnswered == false && self[1].entry()?.isAnswered == false)
    }

    @Test("The cut-off node accepts a correction, whichever peer it sees first")
    func converges() async throws {
        try await self[1].register(Self.service)
        try await partition()
        show([1, 3])
        show([1, 2])
        clock.advance(milliseconds: 1_000)
        try await heal(into: 2)
        try self[3].merge(from: self[2])
        #expect(self[3].entry()?.isAnswered == true && self[3].entry()?.version == self[2].entry()?.version)
    }

    @Test("A failure that a client reports to a node that has just returned is stored everywhere")
    func reportedFailure() async throws {
        func body(_ status: String, _ service: String = "") -> String {
            #"{"Node":"ext","Address":"10.2.0.1","Check":{"Name":"ping","Status":"\#(status)"}\#(service)}"#
        }
        try await self[1].put("/v1/catalog/register", body("passing", #","Service":{"Service":"db"}"#))
        try await partition()
        try await heal(into: 2)
        try await self[3].put("/v1/catalog/register", body("critical"))
        try self[2].merge(from: self[3])
        #expect(self[2].entry("ext:db")?.isAnswered == false)
    }

    @Test("Another node expires a check whose live agent does not")
    func idleAgent() async throws {
        try await self[1].register(Self.service)
        try self[2].merge(from: self[1])
        await step(2)
        clock.advance(milliseconds: 11_000)
        self[1].registry.expireDue()
        try self[2].merge(from: self[1])
        await step(2)
        #expect(self[2].entry()?.isAnswered == true && self[2].api.counts.deferredExpiries == 1)
        clock.advance(milliseconds: CheckExpiry.deferralMilliseconds)
        await step(2)
        #expect(self[2].api.counts.deferredExpiries == 0)
        #expect(self[2].entry()?.health?.reason == "check service:web is critical: TTL expired")
    }

    @Test("The agent removes the lease that an earlier release left on a passing service")
    func leftoverLease() async throws {
        try await self[1].register(Self.service)
        let entry = try #require(self[1].entry())
        let value = PutValue.registration(try #require(entry.registration))
        try self[1].registry.apply([
            .put(namespace: .default, key: entry.key, value: value, lease: .own(milliseconds: 60_000))
        ])
        await step(1)
        #expect(self[1].entry()?.isAnswered == true && self[1].entry()?.lease == nil)
    }

    @Test("A passing service that reaches its agent without a heartbeat entry expires")
    func missingHeartbeat() async throws {
        try await self[1].register(Self.service)
        let entry = try #require(self[1].entry())
        try await self[1].put("/v1/agent/service/deregister/web")
        await step(1)
        let value = PutValue.registration(try #require(entry.registration))
        try self[1].registry.apply([.put(namespace: .default, key: entry.key, value: value, lease: .permanent)])
        await step(1)
        clock.advance(milliseconds: 11_000)
        self[1].registry.expireDue()
        await step(1)
        #expect(self[1].entry()?.isAnswered == false)
    }
}

extension ConsulChanges {
    fileprivate func clearFailure(of storeID: String) async throws {
        try await update(service: storeID, in: .default, cause: .health) { record, _ in record.agentFailedSince = nil }
    }
}
