/// The result of a simulation run.
package struct ClusterResult: Sendable {
    package let scenario: ClusterScenario
    package let violation: ClusterViolation?
    package let figures: ClusterStatistics
    package let trace: UInt64
    package let timeline: ClusterTimeline
}

package enum ClusterRunner {
    package static func run(
        _ scenario: ClusterScenario, bug: ClusterBug? = nil, hooks: ClusterHooks = ClusterHooks()
    ) async throws -> ClusterResult {
        let world = try ClusterWorld(scenario, bug: bug, hooks: hooks)
        let violation = await world.run()
        return ClusterResult(
            scenario: scenario, violation: violation, figures: world.figures, trace: world.trace,
            timeline: world.timeline)
    }

    /// Runs the seeds on several threads, each world on a single one.
    ///
    /// - Returns: The combined statistics, and the failed runs sorted by seed.
    package static func run(
        seeds: Range<UInt64>, threads: Int, draw: @escaping @Sendable (UInt64) throws -> ClusterScenario
    ) async throws -> (figures: ClusterStatistics, failed: [ClusterResult]) {
        try await withThrowingTaskGroup(of: (ClusterStatistics, [ClusterResult]).self) { group in
            for thread in 0..<UInt64(threads) {
                group.addTask {
                    var figures = ClusterStatistics()
                    var failed: [ClusterResult] = []
                    for seed in seeds where seed % UInt64(threads) == thread {
                        let result = try await run(draw(seed))
                        figures.add(result.figures)
                        if result.violation != nil { failed.append(result) }
                    }
                    return (figures, failed)
                }
            }
            var figures = ClusterStatistics()
            var failed: [ClusterResult] = []
            for try await (part, broken) in group {
                figures.add(part)
                failed += broken
            }
            return (figures, failed.sorted { $0.scenario.seed < $1.scenario.seed })
        }
    }
}

/// Minimises a failing scenario.
package struct ClusterShrinker {
    private let fails: (ClusterScenario) async throws -> ClusterViolation?
    private let invariant: ClusterViolation.Invariant
    package private(set) var scenario: ClusterScenario
    package private(set) var violation: ClusterViolation
    package private(set) var runs = 0
    private let maxRuns: Int

    /// - Parameter maxRuns: The maximum number of scenarios to try.
    package init(
        _ scenario: ClusterScenario, _ violation: ClusterViolation, maxRuns: Int = 150,
        fails: @escaping (ClusterScenario) async throws -> ClusterViolation?
    ) {
        self.scenario = scenario
        self.violation = violation
        invariant = violation.invariant
        self.maxRuns = maxRuns
        self.fails = fails
    }

    /// Removes fault kinds, single faults, nodes, time and other features for as long as the same invariant is
    /// violated.
    package mutating func shrink() async throws {
        var hasShrunk = true
        while hasShrunk, runs < maxRuns {
            hasShrunk = false
            for kind in ClusterFault.Kind.allCases {
                hasShrunk = try await attempt { $0.faults.removeAll { $0.kind == kind } } || hasShrunk
            }
            for index in scenario.faults.indices.reversed() {
                hasShrunk = try await attempt { $0.faults.remove(at: index) } || hasShrunk
            }
            hasShrunk = try await attempt { $0.dropNode() } || hasShrunk
            hasShrunk = try await attempt { $0.shorten() } || hasShrunk
            for path in Self.counts {
                hasShrunk = try await attempt { $0[keyPath: path] = 0 } || hasShrunk
                hasShrunk = try await attempt { $0[keyPath: path] /= 2 } || hasShrunk
            }
            hasShrunk = try await attempt { $0.isSealed = false } || hasShrunk
            hasShrunk = try await attempt { $0.hasConsulChecks = false } || hasShrunk
            hasShrunk = try await attempt { $0.isSerf = false } || hasShrunk
            hasShrunk = try await attempt { $0.hasDisk = false } || hasShrunk
            hasShrunk = try await attempt { $0.tombstones = 86_400 } || hasShrunk
            hasShrunk = try await attempt { $0.preservation = 0 } || hasShrunk
        }
    }

    private static var counts: [WritableKeyPath<ClusterScenario, Int>] {
        [\.renewing, \.putting, \.permanent, \.granted, \.contested, \.writers, \.checked, \.sourced]
    }

    /// Tries a smaller scenario, and adopts it if it violates the same invariant.
    ///
    /// - Returns: Whether it was adopted.
    private mutating func attempt(_ change: (inout ClusterScenario) -> Void) async throws -> Bool {
        var smaller = scenario
        change(&smaller)
        guard smaller != scenario, runs < maxRuns else { return false }
        runs += 1
        guard let found = try await fails(smaller), found.invariant == invariant else { return false }
        (scenario, violation) = (smaller, found)
        return true
    }
}

extension ClusterScenario {
    fileprivate mutating func dropNode() {
        guard nodes > 2 else { return }
        nodes -= 1
        let nodes = nodes
        faults.removeAll { $0.node >= nodes || $0.other >= nodes }
        for index in faults.indices where faults[index].kind == .split { faults[index].amount &= (1 << nodes) - 1 }
    }

    fileprivate mutating func shorten() {
        chaos = chaos * 2 / 3
        let calmAt = calmAt
        faults.removeAll { $0.at >= calmAt }
        for index in faults.indices where faults[index].end > calmAt && faults[index].kind != .babble {
            faults[index].length = calmAt - faults[index].at
        }
    }
}
