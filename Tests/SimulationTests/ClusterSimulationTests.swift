import Foundation
import RegdnsTestKit
import Simulation
import Synchronization
import Testing

@testable import RegistryStore

/// Simulates the replicated registry under random faults in virtual time. Tests/Simulation/README.md explains how to
/// replay and shrink a failure.
@Suite(.serialized)
struct ClusterSimulationTests {
    private static func variable(_ name: String) -> String? { ProcessInfo.processInfo.environment[name] }

    /// Plants the bugs that live inside the store.
    static let hooks = ClusterHooks { registry, bug in
        let fault: HybridClock.PlantedFault?
        switch bug {
        case .expiryNow: fault = .expiryNow
        case .noCausalBump: fault = .noCausalBump
        case .noReassert: fault = .noReassert
        default: fault = nil
        }
        registry.state.withLock { $0.core.clock.plantedFault = fault }
    }

    /// Seeds 1 and up by default, so that every run gives the same result; `make sim` draws fresh ones.
    @Test("No generated scenario violates an invariant")
    func drawnScenarios() async throws {
        let given = SeededRandom.givenSeed
        let count = Self.variable("REGDNS_SIM_SEEDS").flatMap { UInt64($0) } ?? (given == nil ? 50 : 1)
        let base = given ?? (SeededRandom.usesFreshSeeds ? UInt64.random(in: 1...1 << 48) : 1)
        if let text = Self.variable("REGDNS_SCENARIO") { return try await replay(text) }
        if let nodes = Self.variable("REGDNS_SIM_NODES") { return try await runLarge(nodes: nodes, seed: base) }
        print("simulator: \(count) seeds from REGDNS_SEED=\(base) on")
        let start = ContinuousClock.now
        let changes = Self.variable("REGDNS_SIM_SET") ?? ""
        let (figures, failed) = try await ClusterRunner.run(seeds: base..<base + count, threads: 2) {
            try #require(ClusterScenario(text: ClusterScenario.draw(seed: $0).text + " " + changes))
        }
        let seconds = Double((ContinuousClock.now - start).components.seconds) + 0.5
        print(figures.text)
        print("simulator: \(Int(Double(count) / seconds * 100)) seeds in 100 s")
        for result in failed.prefix(5) { try await report(result) }
        for result in failed.dropFirst(5) {
            print("REGDNS_SEED=\(result.scenario.seed): \(result.violation?.description ?? "")")
        }
        // A failed expectation prints its operands, and a whole result takes tens of kilobytes.
        let failedSeeds = failed.map(\.scenario.seed)
        #expect(failedSeeds.isEmpty)
    }

    private func report(_ result: ClusterResult) async throws {
        guard let violation = result.violation else { return }
        print("REGDNS_SEED=\(result.scenario.seed): \(violation)\n  REGDNS_SCENARIO='\(result.scenario.text)'")
        let runs = Self.variable("REGDNS_SHRINK").flatMap { Int($0) } ?? 0
        var shrinker = ClusterShrinker(result.scenario, violation, maxRuns: runs) {
            try await ClusterRunner.run($0).violation
        }
        try await shrinker.shrink()
        if runs > 0 {
            print(
                "shrunk by \(shrinker.runs) runs: \(shrinker.violation)\n  REGDNS_SCENARIO='\(shrinker.scenario.text)'")
        }
    }

    /// Runs the scenario of a large cluster, and prints its convergence times and traffic.
    private func runLarge(nodes: String, seed: UInt64) async throws {
        let count = try #require(Int(nodes), "the number of nodes is not a number")
        try #require(count >= ClusterScenario.minLargeNodes, "use at least \(ClusterScenario.minLargeNodes) nodes")
        let changes = Self.variable("REGDNS_SIM_SET") ?? ""
        let text = ClusterScenario.large(nodes: count, seed: seed).text + " " + changes
        let scenario = try #require(ClusterScenario(text: text), "not a valid scenario: \(text)")
        print("simulator: \(count) nodes with REGDNS_SEED=\(seed)")
        let result = try await ClusterRunner.run(scenario)
        print(result.figures.text)
        print(result.timeline.report(of: scenario))
        if let violation = result.violation { print("\(violation)\n  REGDNS_SCENARIO='\(scenario.text)'") }
        #expect(result.violation == nil)
    }

    /// Runs one scenario and prints its event log.
    private func replay(_ text: String) async throws {
        let scenario = try #require(ClusterScenario(text: text), "REGDNS_SCENARIO is not a valid scenario")
        var hooks = Self.hooks
        hooks.log = { line in print(line) }
        let bug = Self.variable("REGDNS_BUG").flatMap { ClusterBug(rawValue: $0) }
        print("simulator: replaying REGDNS_SCENARIO")
        let result = try await ClusterRunner.run(scenario, bug: bug, hooks: hooks)
        print(result.figures.text)
        print(result.violation?.description ?? "nothing is wrong")
        #expect(result.violation == nil)
    }

    @Test("The same seed gives the same trace, and a different seed a different one")
    func sameTrace() async throws {
        var seeds = SeededRandom(test: "cluster traces")
        for _ in 0..<3 {
            let scenario = ClusterScenario.draw(seed: seeds.next())
            let first = try await ClusterRunner.run(scenario)
            let second = try await ClusterRunner.run(scenario)
            #expect(first.trace == second.trace, "seed \(scenario.seed)")
            #expect(first.figures.events == second.figures.events)
            var other = scenario
            other.seed += 1
            #expect(try await ClusterRunner.run(other).trace != first.trace, "seed \(scenario.seed)")
        }
    }

    @Test("A finished run frees its registries, so that thousands of seeds fit in memory")
    func freesRegistries() async throws {
        struct Reference { weak var registry: Registry? }
        let references = Mutex<[Reference]>([])
        let hooks = ClusterHooks { registry, _ in references.withLock { $0.append(Reference(registry: registry)) } }
        _ = try await ClusterRunner.run(.draw(seed: 1), hooks: hooks)
        #expect(references.withLock { !$0.isEmpty && $0.allSatisfy { $0.registry == nil } })
    }

    @Test("Scenarios round-trip through their text form")
    func text() {
        var seeds = SeededRandom(test: "cluster texts")
        for _ in 0..<200 {
            let scenario = ClusterScenario.draw(seed: seeds.next())
            #expect(ClusterScenario(text: scenario.text) == scenario)
        }
        for nodes in [ClusterScenario.minLargeNodes, 250, 1_000] {
            let scenario = ClusterScenario.large(nodes: nodes, seed: seeds.next())
            #expect(ClusterScenario(text: scenario.text) == scenario)
        }
        for bad in ["nodes=0", "seed=x", "faults=cut@1", "faults=cut@1+2:9,9,9", "colour=red", "seed"] {
            #expect(ClusterScenario(text: bad) == nil, "\(bad)")
        }
    }

    // MARK: Planted bugs

    private static let maxSeeds: UInt64 = 40

    /// Returns the first seed whose run violates an invariant with the bug and none without it.
    private static func find(_ bug: ClusterBug) async throws -> (seeds: UInt64, result: ClusterResult)? {
        for seed in 1...maxSeeds {
            var scenario = ClusterScenario.drawWithoutAPIs(seed: seed)
            bug.prepare(&scenario)
            let broken = try await ClusterRunner.run(scenario, bug: bug, hooks: hooks)
            guard broken.violation != nil else { continue }
            let sound = try await ClusterRunner.run(scenario, hooks: hooks)
            if let violation = sound.violation {
                print("without \(bug.rawValue), seed \(seed): \(violation)\n  \(scenario.text)")
                continue
            }
            return (seed, broken)
        }
        return nil
    }

    @Test("Every planted bug is detected")
    func plantedBugs() async throws {
        let only = Self.variable("REGDNS_BUG").flatMap { ClusterBug(rawValue: $0) }
        let bugs = only.map { [$0] } ?? ClusterBug.allCases
        let rows = try await withThrowingTaskGroup(of: [(Int, String, Bool)].self) { group in
            for thread in 0..<2 {
                group.addTask {
                    var rows: [(Int, String, Bool)] = []
                    for (index, bug) in bugs.enumerated() where index % 2 == thread {
                        let found = try await Self.find(bug)
                        let name = bug.rawValue.padding(toLength: 20, withPad: " ", startingAt: 0)
                        let text = found.map { "\($0.seeds)  \($0.result.violation?.description ?? "")" }
                        rows.append((index, "\(name) \(text ?? "not found in \(Self.maxSeeds) seeds")", found != nil))
                    }
                    return rows
                }
            }
            return try await group.reduce(into: []) { $0 += $1 }.sorted { $0.0 < $1.0 }
        }
        print("planted bug          seeds, and what was found")
        for row in rows { print(row.1) }
        let found = rows.count { $0.2 }
        print("\(found) of \(bugs.count) planted bugs found")
        #expect(found == bugs.count)
    }

    @Test("A failing scenario shrinks to one that violates the same invariant")
    func shrinking() async throws {
        var scenario = ClusterScenario.drawWithoutAPIs(seed: 7)
        ClusterBug.operationLeftOut.prepare(&scenario)
        func fails(_ scenario: ClusterScenario) async throws -> ClusterViolation? {
            try await ClusterRunner.run(scenario, bug: .operationLeftOut).violation
        }
        let violation = try #require(try await fails(scenario))
        var shrinker = ClusterShrinker(scenario, violation, maxRuns: 60, fails: fails)
        try await shrinker.shrink()
        #expect(shrinker.scenario.faults.count < scenario.faults.count)
        let read = try #require(ClusterScenario(text: shrinker.scenario.text))
        #expect(try await fails(read) == shrinker.violation)
        #expect(shrinker.violation.invariant == violation.invariant)
    }
}
