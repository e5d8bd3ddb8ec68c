/// The cumulative traffic of a run at each sample, from which the report of a large cluster is computed.
package struct ClusterTimeline: Sendable {
    private struct Sample: Sendable {
        let milliseconds: Int64
        let packets: Int
        let packetBytes: Int
        let streamBytes: Int
        let pulls: Int
        let operations: Int
        /// The milliseconds that each operation took which has arrived at a node since the previous sample.
        let delays: [Int64]
        /// Whether no fault is active and all nodes are ready and see each other.
        let isHealthy: Bool
    }

    private var samples: [Sample] = []
    private var delayCount = 0
    /// The first time after the fault phase at which the cluster was healthy and all registries were equal.
    private var convergedAt: Int64?

    mutating func record(_ world: ClusterWorld) {
        let (figures, delays, now) = (world.figures, world.ledger.delays, world.now / 1_000)
        let isHealthy = world.watch.calmSince != nil
        samples.append(
            Sample(
                milliseconds: now, packets: figures.packets, packetBytes: figures.packetBytes,
                streamBytes: figures.streamBytes, pulls: figures.pulls, operations: world.ledger.made.count,
                delays: Array(delays[delayCount...]), isHealthy: isHealthy))
        delayCount = delays.count
        if convergedAt == nil, isHealthy, world.watch.equalAt == world.now { convergedAt = now }
    }

    /// Returns the convergence times, and a table of the traffic that one node sends per second in each phase.
    package func report(of scenario: ClusterScenario) -> String {
        let formedAt = samples.first(where: \.isHealthy)?.milliseconds
        let healedAt = samples.first { $0.isHealthy && $0.milliseconds >= scenario.calmAt }?.milliseconds
        let end = samples.last?.milliseconds ?? 0
        func seconds(_ time: Int64?, since start: Int64) -> String {
            time.map { "\(Double($0 - start) / 1_000) s" } ?? "never"
        }
        let phases = [
            ("startup", 0, scenario.warmUp / 2), ("writes", scenario.warmUp / 2, scenario.warmUp),
            ("faults", scenario.warmUp, scenario.calmAt), ("recovery", scenario.calmAt, convergedAt ?? end),
            ("last 10 s", end - 10_000, end),
        ]
        let lines = [
            "\(scenario.nodes) nodes are ready and see each other after: \(seconds(formedAt, since: 0))",
            "after the last fault, member lists are complete after: \(seconds(healedAt, since: scenario.calmAt))",
            "after the last fault, all registries are equal after: \(seconds(convergedAt, since: scenario.calmAt))",
            Self.columns("phase", "changes/s", "packets/s", "UDP B/s", "TCP B/s", "pulls/s", "p50 ms", "p99 ms"),
        ]
        return (lines + phases.compactMap { row($0, from: $1, to: $2, nodes: scenario.nodes) }).joined(separator: "\n")
    }

    /// Changes are counted for the whole cluster, and the other rates per node.
    private func row(_ name: String, from start: Int64, to end: Int64, nodes: Int) -> String? {
        let before = samples.last { $0.milliseconds <= start }
        let within = samples.filter { $0.milliseconds > start && $0.milliseconds <= end }
        guard let last = within.last else { return nil }
        let seconds = Double(last.milliseconds - (before?.milliseconds ?? 0)) / 1_000
        func rate(_ counter: KeyPath<Sample, Int>, per count: Int) -> String {
            let rate = Double(last[keyPath: counter] - (before?[keyPath: counter] ?? 0)) / seconds / Double(count)
            return rate < 100 ? "\((rate * 10).rounded() / 10)" : "\(Int(rate.rounded()))"
        }
        let delays = within.flatMap(\.delays).sorted()
        func delay(percentile: Int) -> String { delays.isEmpty ? "-" : "\(delays[delays.count * percentile / 100])" }
        return Self.columns(
            name, rate(\.operations, per: 1), rate(\.packets, per: nodes), rate(\.packetBytes, per: nodes),
            rate(\.streamBytes, per: nodes), rate(\.pulls, per: nodes), delay(percentile: 50), delay(percentile: 99))
    }

    private static func columns(_ cells: String...) -> String {
        cells.map { String(repeating: " ", count: max(11 - $0.count, 1)) + $0 }.joined()
    }
}
