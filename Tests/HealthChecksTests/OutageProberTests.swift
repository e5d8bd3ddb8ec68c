import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import HealthChecks

@Suite("Probing other nodes' instances while the store is down")
struct OutageProberTests {
    private final class Store: Sendable { let isCurrent = Atomic(true) }

    private let store = Store()
    private let node: MonitorFixture
    private var prober: OutageProber

    init() throws {
        node = try MonitorFixture(
            membership: .shared("n1"), isStoreCurrent: { [store] in store.isCurrent.load(ordering: .relaxed) })
        try node.register("a", [MonitorFixture.tcp], node: "n2")
        try node.overwrite {
            $0.results = [CheckResult(id: "tcp", type: "tcp", state: .passing, output: "ok", since: 1)]
        }
        prober = OutageProber(node.service)
    }

    private mutating func step(isCurrent: Bool, for milliseconds: Int64) async {
        store.isCurrent.store(isCurrent, ordering: .relaxed)
        await prober.step()
        node.clock.advance(milliseconds: milliseconds)
        await prober.step()
    }

    @Test(
        "Silence counts only with evidence that this node's network works",
        arguments: [
            ([.refused], true), ([.serverError], true), ([.stalled], false), ([.success, .stalled], true),
        ] as [([ProbeOutcome], Bool)])
    mutating func evidence(outcomes: [ProbeOutcome], counts: Bool) async {
        await step(isCurrent: false, for: 2_000)
        for outcome in outcomes { for _ in 0..<HealthCheck.defaultFall { node.probes.probe(outcome) } }
        await prober.step()
        #expect(node.withheld == (counts ? ["a"] : []))
    }

    @Test("The probes start after a short delay, and end once the runners have had time to store their results")
    mutating func duration() async {
        await step(isCurrent: false, for: 1_000)
        #expect(node.probes.count == 0)
        await step(isCurrent: false, for: 1_000)
        for _ in 0..<HealthCheck.defaultFall { node.probes.probe(.refused) }
        await step(isCurrent: true, for: 10_000)
        #expect(node.withheld == ["a"])
        await step(isCurrent: true, for: 5_000)
        #expect(node.withheld.isEmpty && node.probes.count == 0)
    }
}
