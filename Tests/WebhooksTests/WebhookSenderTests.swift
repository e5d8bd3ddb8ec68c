import JSON
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import Webhooks

@Suite("What the nodes of a cluster send to a webhook")
struct WebhookSenderTests {
    let world: WebhookFixture
    let nodes: [WebhookSender]

    init() throws {
        world = try WebhookFixture()
        nodes = world.senders("n1", "n2", "n3")
    }

    /// Sets the services that are down, and returns the messages of the following seconds.
    private func messages(down: Set<String>, for seconds: Int, from senders: [WebhookSender]? = nil) async -> [String] {
        world.change { $0.down = down }
        await world.run(senders ?? nodes, seconds: seconds)
        return world.takeMessages()
    }

    @Test("An outage of 30 s is one message, and so is its recovery")
    func outage() async {
        #expect(await messages(down: ["web"], for: 30) == [])
        #expect(await messages(down: [], for: 60) == [])
        #expect(await messages(down: ["web"], for: 30) == [])
        #expect(await messages(down: ["web"], for: 4) == ["service_down web"])
        #expect(await messages(down: ["web"], for: 600) == [])
        #expect(await messages(down: [], for: 5) == [])
        #expect(await messages(down: ["web"], for: 60) == [])
        #expect(await messages(down: [], for: 14) == ["service_recovered web"])
        #expect(await messages(down: [], for: 1_000) == [])
        #expect(world.recordCount == 1)
    }

    @Test("Failures that are spread over 20 s are one message")
    func massFailure() async {
        var sent: [String] = []
        for second in 1...20 { sent += await messages(down: Set((0..<second * 10).map { "s\($0)" }), for: 1) }
        sent += await messages(down: Set((0..<200).map { "s\($0)" }), for: 120)
        #expect(sent.map { $0.split(separator: ",").count } == [200])
    }

    @Test("Failures that never stop delay a message by at most 30 s")
    func longestWait() async {
        var sent: [String] = []
        for second in 1...64 { sent += await messages(down: Set((0..<second).map { "s\($0)" }), for: 1) }
        #expect(sent.count == 1)
    }

    @Test("A flapping service is reported as down until it is stable")
    func flapping() async {
        var sent: [String] = []
        for _ in 0..<20 { sent += await messages(down: ["web"], for: 45) + messages(down: [], for: 30) }
        #expect(sent.count == 5 && sent.last == "service_down web")
        #expect(world.state.withLock { $0.attempts.map { $0.text("text").contains("flapping") }.last } == true)
        #expect(await messages(down: [], for: 600) == ["service_recovered web"])
        #expect(await messages(down: [], for: 1_000) == [])
        #expect(await messages(down: ["web"], for: 45) + messages(down: [], for: 30) == Array(sent.prefix(2)))
    }

    @Test("A crash loop is one outage")
    func crashLoop() async {
        var sent: [String] = []
        for _ in 0..<30 { sent += await messages(down: ["web"], for: 5) + messages(down: [], for: 2) }
        #expect(sent == ["service_down web"])
    }

    @Test("A service that fails again after a delete is reported again", arguments: [(3, 0), (15, 1)])
    func failureAfterDeletion(seconds: Int, count: Int) async {
        #expect(await messages(down: ["web"], for: 40).count == 1)
        world.change { $0.deleted = ["web"] }
        #expect(
            await messages(down: [], for: seconds) + messages(down: ["web"], for: 300)
                == repeatElement("service_down web", count: count).map { $0 })
    }

    @Test("A delete sends nothing, and a later registration is the recovery")
    func deletion() async {
        #expect(await messages(down: ["web"], for: 40).count == 1)
        world.change { $0.deleted = ["web"] }
        #expect(await messages(down: [], for: 600) == [])
        world.change { $0.deleted = [] }
        #expect(await messages(down: [], for: 20) == ["service_recovered web"])
    }

    @Test("Restarted nodes repeat nothing, and a new webhook learns of the outage")
    func restart() async {
        #expect(await messages(down: ["web"], for: 40).count == 1)
        #expect(await messages(down: ["web"], for: 120, from: world.senders("n1", "n2")) == [])
        let other = world.senders("n1", "n2", url: "http://192.0.2.1/other")
        #expect(await messages(down: ["web"], for: 120, from: other) == ["service_down web"])
    }

    @Test("Another node sends if the first fails at any point", arguments: 28...35)
    func senderFails(after seconds: Int) async {
        let sent =
            await messages(down: ["web"], for: seconds) + messages(down: ["web"], for: 60, from: Array(nodes[1...]))
        #expect(sent == ["service_down web"])
    }

    @Test("A node whose claim is replaced while it settles does not send")
    func lostClaim() async throws {
        #expect(await messages(down: ["web"], for: 31, from: [nodes[0]]) == [])
        let rival = NoticeStore(webhook: nodes[0].webhook.id, world.environment("n9"))
        try await rival.write(claim: rival.makeClaim(), over: rival.claim)
        #expect(await messages(down: ["web"], for: 12, from: [nodes[0]]) == [])
        #expect(await messages(down: ["web"], for: 5, from: [nodes[0]]) == ["service_down web"])
    }

    @Test("The only node that reaches the receiver gets its turn")
    func unreachable() async {
        world.change { $0.cutOff = ["n1", "n2"] }
        #expect(await messages(down: ["web"], for: 120) == ["service_down web"])
        #expect(nodes.map(\.status.delivered) == [0, 0, 1] && nodes.allSatisfy { $0.status.problem == nil })
    }

    @Test("An outage that ends while the receiver fails is delivered later, with the same ID")
    func retry() async {
        world.change { $0.cutOff = ["n1", "n2", "n3"] }
        #expect(await messages(down: ["web"], for: 60) + messages(down: [], for: 600) == [])
        #expect(nodes.allSatisfy { $0.status.problem == "refused the connection" && $0.status.queued == 1 })
        #expect(world.state.withLock { Set($0.attempts.map { $0.text("id") }).count } == 1)
        world.change { $0.cutOff = [] }
        #expect(await messages(down: [], for: 200) == ["service_down web", "service_recovered web"])
    }

    @Test("A node that was cut off drops what it saw, even if it needs time to sync")
    func isolation() async {
        world.change { ($0.cutOff, $0.isIsolated) = (["n1", "n2", "n3"], true) }
        #expect(await messages(down: ["web"], for: 300) == [])
        world.change { ($0.cutOff, $0.isIsolated) = ([], false) }
        #expect(await messages(down: ["web"], for: 25) + messages(down: [], for: 200) == [])
    }

    @Test("A node sends nothing while its data is in doubt, or right after it was suspended")
    func doubt() async {
        world.change { $0.inDoubt = ["n1", "n2", "n3"] }
        #expect(await messages(down: ["web"], for: 300) == [])
        world.change { $0.inDoubt = [] }
        #expect(await messages(down: ["web"], for: 25) == [])
        world.clock.advance(milliseconds: 60_000)
        #expect(await messages(down: ["web"], for: 25) == [])
        #expect(await messages(down: ["web"], for: 15) == ["service_down web"])
    }

    @Test("If the store refuses the records, each node sends once, and stores them later")
    func refusedRecords() async {
        world.change { $0.refusesWrites = true }
        #expect(await messages(down: ["web"], for: 300).count == 3)
        world.change { $0.refusesWrites = false }
        #expect(await messages(down: ["web"], for: 70) == [])
        #expect(await messages(down: ["web"], for: 70, from: world.senders("n4")) == [])
    }

    @Test("A clock that goes back repeats nothing")
    func clockStep() async {
        #expect(await messages(down: ["web"], for: 40).count == 1)
        world.clock.shiftWallClock(milliseconds: -3_600_000)
        #expect(await messages(down: [], for: 120) == ["service_recovered web"])
    }

    @Test("The records of a former webhook are removed after 30 days")
    func retention() async {
        #expect(await messages(down: ["web"], for: 40).count == 1)
        world.clock.advance(milliseconds: NoticeStore.retentionMilliseconds + 60_000)
        #expect(await messages(down: [], for: 70, from: world.senders("n1", url: "http://192.0.2.1/other")) == [])
        #expect(world.recordCount == 0)
    }

    @Test("Beyond the limit, the oldest notices whose incident is over are removed")
    func noticeLimit() async {
        world.change { $0.deleted = ["a", "b", "c", "d"] }
        for name in ["a", "b", "c", "d"] { #expect(await messages(down: [name], for: 40).count == 1) }
        var store = NoticeStore(webhook: nodes[0].webhook.id, world.environment("n1"))
        await store.sweep(limit: 2, inProgress: Observation.of(down: ["a"]).incidents)
        #expect(store.read().values.map(\.incident.name).sorted() == ["a", "d"])
    }
}
