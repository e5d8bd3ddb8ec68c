import RegdnsTestKit
import RegistryStore

@testable import HealthChecks

/// Nodes n1, n2, … whose registries exchange their writes in `sync`. Instance `a` is registered at n1 and passes.
final class ClusterFixture {
    let clock = VirtualClock()
    private(set) var nodes: [MonitorFixture] = []

    /// - Parameter bridged: The nodes that have the instance's address on a container bridge.
    /// - Parameter machines: The machine of each node that does not have one to itself.
    init(
        _ count: Int = 3, bridged: Set<Int> = [], machines: [Int: String] = [:],
        check: HealthCheck = MonitorFixture.tcp,
        refusal: @escaping FakeExternalStore.Refusal = { _ in nil }
    ) async throws {
        for number in 1...count {
            let node = try MonitorFixture(
                node: "n\(number)", origin: UInt64(number), clock: clock, membership: .shared("n\(number)"),
                bridges: bridged.contains(number) ? [.init(address: 0xffff_0a00_00fe, mask: ~0xff)] : [],
                machine: machines[number] ?? "m\(number)", refusal: refusal)
            node.registry.startReplicating()
            nodes.append(node)
        }
        show()
        try self[1].register("a", [check])
        try await sync()
        try await probe([1: .success], times: check.rise)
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
