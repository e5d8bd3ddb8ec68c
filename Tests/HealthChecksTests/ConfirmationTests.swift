import RegdnsTestKit
import RegistryStore
import Testing

@testable import HealthChecks

/// Nodes n1, n2, … whose registries exchange their writes in `sync`. Instance `a` is registered at n1 and passes.
final class ClusterFixture {
    let clock = VirtualClock()
    private(set) var nodes: [MonitorFixture] = []

    init(_ count: Int = 3, bridges: [ContainerBridges.Network] = [], check: HealthCheck = MonitorFixture.tcp)
        async throws
    {
        for number in 1...count {
            let node = try MonitorFixture(
                node: "n\(number)", origin: UInt64(number), clock: clock, membership: .shared("n\(number)"),
                bridges: bridges)
            node.registry.startReplicating()
            nodes.append(node)
        }
        show()
        try self[1].register("a", [check])
        try await sync()
        try await probe([1: .success])
    }

    subscript(number: Int) -> MonitorFixture { nodes[number - 1] }

    /// Gives nodes a member list in which all others are alive, apart from those in `states`.
    func show(_ states: [Int: MemberList.State] = [:], to viewers: [Int]? = nil, released: Set<Int> = []) {
        var list = MemberList()
        for number in 1...nodes.count {
            list.nodes["n\(number)"] = states[number] ?? .alive
            guard states[number] == nil else { continue }
            list.successors.append("n\(number)")
            list.origins["n\(number)"] = UInt64(number)
            if !released.contains(number) { list.witnesses.append("n\(number)") }
        }
        for number in viewers ?? Array(1...nodes.count) where states[number] == nil {
            self[number].service.membership.update(list, now: clock.registryClock.now)
        }
    }

    func merge(from: Int, into: Int) throws {
        var session = self[into].registry.beginSession()
        var source = self[from].registry.openSync(to: session.context)
        while let page = self[from].registry.nextPage(of: &source) {
            try self[into].registry.receive(page, in: &session)
        }
    }

    /// Lets the nodes work and exchange their writes for 400 ms, after a delay.
    func sync(_ numbers: [Int]? = nil, after milliseconds: Int64 = 0) async throws {
        let numbers = numbers ?? Array(1...nodes.count)
        clock.advance(milliseconds: milliseconds)
        for _ in 0..<4 {
            clock.advance(milliseconds: 100)
            for from in numbers {
                await self[from].settle()
                for into in numbers where into != from { try merge(from: from, into: into) }
            }
        }
    }

    /// Lets the given nodes, and only those, probe and then sync.
    func probe(_ outcomes: [Int: ProbeOutcome], times: Int = 1, among numbers: [Int]? = nil) async throws {
        for _ in 0..<times {
            for (number, outcome) in outcomes { self[number].probes.probe(outcome) }
            try await sync(numbers)
        }
    }

    /// The state and the runner, as one node has them.
    func summary(at number: Int = 1) throws -> String {
        try "\(self[number].health().state) \(self[number].health().node)"
    }

    var recordCount: Int {
        self[1].registry.range(namespace: Namespace.default.with(.health), lower: [], upper: nil).totalCount
    }
}

@Suite("Confirming failures and moving checks")
struct ConfirmationTests {
    @Test("A connection failure counts once the witnesses fail too")
    func confirmed() async throws {
        let cluster = try await ClusterFixture(6)
        try await cluster.probe([1: .refused], times: 2)
        let witnesses = (2...6).filter { cluster[$0].probes.count == 1 }
        #expect(try witnesses.count == 3 && cluster.summary() == "passing n1")
        for witness in witnesses { try await cluster.probe([witness: .refused]) }
        #expect(try cluster.summary(at: 2) == "critical n1")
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
        for (passes, limit) in [(false, Int64(7_000)), (true, 27_000)] {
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

    @Test("A witness for which the address is on its own container bridge does not probe")
    func bridge() async throws {
        let cluster = try await ClusterFixture(bridges: [.init(address: 0xffff_0a00_00fe, mask: ~0xff)])
        try await cluster.probe([1: .refused], times: 2)
        #expect(try cluster.summary() == "critical n1" && cluster[2].probes.count == 0)
        let names = ["docker0", "br-0123456789ab", "cni0", "br-lan", "br0", "eth0"]
        #expect(names.filter(ContainerBridges.isBridge) == Array(names[..<3]))
    }

    @Test("The check moves to a witness that passes, and returns when its home can connect again")
    func moves() async throws {
        let cluster = try await ClusterFixture()
        try await cluster.probe([1: .refused, 2: .refused, 3: .success], times: 4)
        #expect(try cluster.summary() == "passing n3" && cluster[1].health().home == "n1")
        #expect(cluster.nodes.map(\.service.degradations.count) == [1, 0, 0])
        try cluster[2].register("a", [MonitorFixture.tcp])
        try await cluster.sync()
        #expect(try cluster.summary(at: 2) == "passing n3" && cluster[2].health().home == "n1")
        try await cluster.probe([1: .success])
        #expect(try cluster.summary() == "passing n1" && cluster[1].health().home == nil)
        #expect(cluster[1].service.degradations.isEmpty && cluster.nodes.map(\.probes.count) == [1, 0, 0])
    }

    @Test("Another node takes over a failing check after one pass more than its runner would need")
    func rescued() async throws {
        let cluster = try await ClusterFixture()
        try await cluster.probe([1: .refused, 2: .refused, 3: .refused], times: 3)
        try await cluster.probe([2: .success])
        #expect(try cluster.summary() == "critical n1")
        try await cluster.probe([2: .success])
        #expect(try cluster.summary() == "passing n2")
    }

    @Test("Registering again elsewhere makes that node the home of a failing check")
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

    @Test("Beyond 4,096 open requests in a namespace, failures wait unconfirmed and are counted")
    func requestLimit() {
        var (inquiries, view) = (Inquiries(), MembershipView(localNode: "n1"))
        view.witnesses = ["n2"]
        for number in 0...4_096 {
            let (id, now) = ("\(number)" + String(repeating: "x", count: 500), Moment(monotonic: 0, unix: 0))
            let key = EntryKey(.default, Array(id.utf8))
            let finding = inquiries.inquire(about: key, id: id, checks: [MonitorFixture.tcp], view: view, now: now)
            #expect(finding == .counts(at: 7_000))
        }
        #expect(inquiries.changed.count == 4_096 && inquiries.overflows == 1)
    }
}
