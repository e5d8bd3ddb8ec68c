import RegdnsTestKit
import RegistryStore
import ServerRuntime
import Synchronization
import Testing

@testable import HealthChecks

@Suite("Confirming failures and moving checks")
struct ConfirmationTests {
    @Test("Silence counts once the witnesses fail too", arguments: [ProbeOutcome.refused, .stalled])
    func confirmed(outcome: ProbeOutcome) async throws {
        let cluster = try await ClusterFixture(6)
        try await cluster.probe([1: outcome], times: 2)
        let witnesses = (2...6).filter { cluster[$0].probes.count == 1 }
        #expect(try witnesses.count == 3 && cluster.summary() == "passing n1")
        for witness in witnesses { try await cluster.probe([witness: outcome]) }
        #expect(try cluster.summary(at: 2) == "critical n1" && cluster[2].health().results.first?.cause == .silence)
        try await cluster.sync()
        #expect(cluster.recordCount == 0 && cluster[1].service.degradations.isEmpty)
    }

    @Test("An error response needs no confirmation, and neither does a node that has only released peers")
    func unconfirmed() async throws {
        for (outcome, released) in [(ProbeOutcome.serverError, Set<Int>()), (.refused, [2, 3])] {
            let cluster = try await ClusterFixture()
            cluster.show(released: released)
            await cluster[1].probe(outcome)
            #expect(try cluster.summary() == "critical n1")
        }
    }

    @Test("A failure counts after a bounded time without a verdict, or while the backend passes only now and then")
    func bounded() async throws {
        for (passes, limit) in [(false, Int64(67_000)), (true, 27_000)] {
            let cluster = try await ClusterFixture()
            try await cluster.probe([1: .refused], times: 2)
            if passes {
                for outcome in [ProbeOutcome.success, .refused, .success] { try await cluster.probe([2: outcome]) }
            }
            try await cluster.sync(after: limit - 3_000)
            #expect(try cluster.summary() == "passing n1")
            try await cluster.sync(after: 2_000)
            #expect(try cluster.summary() == "critical n1")
        }
    }

    @Test("The runner has the store look for its witnesses' replies")
    func expectedReplies() async throws {
        let cluster = try await ClusterFixture()
        try await cluster.probe([1: .refused])
        let keys = cluster.nodes.map { $0.store.expectedKeys.withLock { $0.compactMap { ConfirmationKey($0) } } }
        #expect(keys.map { $0.map(\.writer).sorted() } == [["n2", "n3"], [], []])
    }

    @Test("A failure does not wait for the replies to a request that the store has rejected")
    func rejectedRequest() async throws {
        let cluster = try await ClusterFixture { intents in
            guard case .put(let namespace, let key, _, _, _)? = intents.first,
                ConfirmationKey(EntryKey(namespace, key)) != nil
            else { return nil }
            return .limitExceeded(limit: "namespace_capacity", value: 2, bound: 1)
        }
        try await cluster.probe([1: .refused], times: 2)
        #expect(try cluster.summary() == "passing n1" && cluster.recordCount == 0)
        try await cluster.sync(after: 7_000)
        #expect(try cluster.summary(at: 2) == "critical n1")
    }

    @Test("A witness for which the address is on its own container bridge does not probe")
    func bridge() async throws {
        let cluster = try await ClusterFixture(bridged: [1, 2, 3])
        try await cluster.probe([1: .refused, 2: .success, 3: .success], times: 6)
        #expect(try cluster.summary() == "critical n1")
        let names = ["docker0", "br-0123456789ab", "cni0", "br-lan", "br0", "eth0"]
        #expect(names.filter(ContainerBridges.isBridge) == Array(names[..<3]))
    }

    @Test("A successor with the address on its own bridge fails the check until its home returns")
    func bridgedSuccessor() async throws {
        let cluster = try await ClusterFixture(2, bridged: [1, 2])
        cluster.show([1: .failed])
        try await cluster.sync([2])
        try await cluster.probe([2: .success], times: 3, among: [2])
        #expect(try cluster.summary(at: 2) == "critical n2" && cluster[2].health().reason.contains("container bridge"))
        cluster.show()
        try await cluster.sync(after: 4_000)
        try await cluster.probe([1: .serverError, 2: .success], times: 3)
        #expect(try cluster.summary(at: 2) == "critical n1" && cluster[2].health().reason.contains("502"))
        try await cluster.probe([1: .success])
        #expect(try cluster.summary(at: 2) == "passing n1" && cluster.nodes.allSatisfy(\.service.degradations.isEmpty))
    }

    @Test("A successor with the address on its own bridge hands the check to a node without", arguments: [2, 3])
    func qualifiedSuccessor(qualified: Int) async throws {
        let cluster = try await ClusterFixture(bridged: Set([1, 2, 3]).subtracting([qualified]))
        cluster.show([1: .failed])
        for _ in 0..<5 {
            try await cluster.probe([2: .success, 3: .success], among: [2, 3])
            #expect(try !cluster[2].health().isFailing)
        }
        #expect(try cluster.summary(at: 2) == "passing n\(qualified)")
        let reasons = ["n1 failed", "n\(5 - qualified) was not allowed to probe the address"]
        #expect(try reasons.contains(cluster[2].health().moveReason ?? ""))
        #expect((2...3).allSatisfy { cluster[$0].service.degradations.isEmpty })
    }

    @Test("The cause decides, and the output only for a result of an earlier release")
    func storedCause() {
        func failure(_ output: String, _ cause: FailureCause? = nil) -> FailureCause? {
            CheckResult(id: "a", type: "http", state: .critical, output: output, since: 0, cause: cause).failure
        }
        #expect(failure("reworded", .silence) == .silence && failure("a: connection refused", .response) == .response)
        #expect(failure("a: no response within 5s") == .silence && failure("Not probed: a") == .blocked)
        #expect(failure(ProbeOutcome.serverError.output) == .response && failure("") == nil)
    }

    @Test("The output of a failing check changes when its probes start to connect")
    func newOutput() async throws {
        let cluster = try await ClusterFixture(1)
        var stalled = ProbeOutcome.stalled
        stalled.progress = .connected
        try await cluster.probe([1: .refused], times: 2)
        try await cluster.probe([1: stalled])
        #expect(try cluster[1].health().reason.contains("no response"))
    }

    @Test(
        "The check moves to a witness that passes, and returns when its home gets a response again",
        arguments: [ProbeOutcome.refused, .stalled])
    func moves(outcome: ProbeOutcome) async throws {
        let cluster = try await ClusterFixture()
        try await cluster.probe([1: outcome, 2: .refused, 3: .success], times: 4)
        #expect(try cluster.summary() == "passing n3" && cluster[1].health().home == "n1")
        #expect(cluster.nodes.map(\.service.degradations.count) == [1, 0, 0])
        try cluster[2].register("a", [MonitorFixture.tcp])
        try await cluster.sync()
        #expect(try cluster.summary(at: 2) == "passing n3" && cluster[2].health().home == "n1")
        #expect(try cluster[2].health().moveReason == "n1 got no response")
        #expect(cluster[1].service.degradations.map(\.code) == [.checksMoved])
        try await cluster.probe([1: .success])
        #expect(try cluster.summary() == "passing n1" && cluster[1].health().home == nil)
        #expect(try cluster[1].health().moveReason == nil)
        #expect(cluster[1].service.degradations.isEmpty && cluster.nodes.map(\.probes.count) == [1, 0, 0])
    }

    @Test("Another node takes over a failing check after one pass more than its runner would need")
    func rescued() async throws {
        let cluster = try await ClusterFixture()
        try await cluster.probe([1: .refused, 2: .refused, 3: .refused], times: 3)
        try await cluster.probe([2: .success])
        #expect(try cluster.summary() == "critical n1")
        try await cluster.probe([2: .success])
        #expect(try cluster.summary() == "passing n2" && cluster[1].health().moveReason == "n1 got no response")
    }

    @Test("Beyond 4,096 open requests in a namespace, failures wait unconfirmed and are counted")
    func requestLimit() {
        var (inquiries, view) = (Inquiries(), MembershipView(localNode: "n1"))
        view.witnesses = ["n2"]
        for number in 0...4_096 {
            let (id, now) = ("\(number)" + String(repeating: "x", count: 500), Moment(monotonic: 0, unix: 0))
            let key = EntryKey(.default, Array(id.utf8))
            let finding = inquiries.inquire(about: key, id: id, checks: [MonitorFixture.tcp], view: view, now: now)
            #expect(finding == (number < 4_096 ? .unanswered(from: 7_000, until: 67_000) : .counts(at: 7_000)))
        }
        #expect(inquiries.changed.count == 4_096 && inquiries.overflows == 1)
    }
}
