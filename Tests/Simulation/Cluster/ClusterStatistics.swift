import Replication

/// The statistics of a run. For several runs, counts are summed and the worst case of each limit is retained.
package struct ClusterStatistics: Sendable {
    package var runs = 0
    package var virtualSeconds: Int64 = 0
    package var events = 0
    package var packets = 0
    package var packetBytes = 0
    /// The bytes of push/pulls and pulls, without the handshakes of pulls.
    package var streamBytes = 0
    package var flipped = 0
    package var unreadable = 0
    package var babbled = 0
    package var pulls = 0
    package var pullsFailed = 0
    package var pages = 0
    package var sessions = 0
    package var packetSessions = 0
    package var packetSessionsFailed = 0
    package var resets = 0
    package var repairs = 0
    package var divergences = 0
    package var rejoins = 0
    package var operations = 0
    package var lateKeys = 0
    package var adopted = 0
    package var expiredAsSuccessor = 0
    /// Runs with preservation, leases preserved, and expiries checked against the preservation rules.
    package var preservingRuns = 0
    package var preserved = 0
    package var preservationChecks = 0
    package var stickChecks = 0
    /// Times that a node did not know a previously acknowledged client.
    package var lostRegistrations = 0
    /// Writes that the APIs acknowledged to writers, and reads that checked them.
    package var acknowledgedWrites = 0
    package var writeChecks = 0
    /// Rounds in which a node wrote health, and comparisons of a stored health with its backend.
    package var amendments = 0
    package var healthChecks = 0
    package var faults: [ClusterFault.Kind: Int] = [:]
    // The worst cases across all runs.
    package var healMilliseconds: Int64 = 0
    package var convergenceMilliseconds: Int64 = 0
    package var staleMilliseconds: Int64 = 0
    package var readyMilliseconds: Int64 = 0
    package var maxQueued = 0
    package var maxGaps = 0
    /// A histogram of replication delays, with the buckets of `delayBounds` plus an overflow bucket.
    package var delays = [Int](repeating: 0, count: delayBounds.count + 1)

    package static let delayBounds: [Int64] = [10, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000]

    package init() {}

    /// Collects the final counters of all processes.
    mutating func finish(_ world: ClusterWorld) {
        runs = 1
        preservingRuns = world.scenario.preservation > 0 ? 1 : 0
        virtualSeconds = world.now / 1_000_000
        operations = world.ledger.made.count
        lateKeys = world.ledger.late.count
        for delay in world.ledger.delays {
            delays[Self.delayBounds.firstIndex { delay <= $0 } ?? Self.delayBounds.count] += 1
        }
        for node in world.nodes {
            guard let replicator = node.process?.replicator else { continue }
            packetSessions += replicator.counters.packetSessions
            packetSessionsFailed += replicator.counters.packetSessionsFailed
            divergences += replicator.counters.divergences
            rejoins += replicator.counters.freshStarts
            repairs += replicator.counters.repairs
            adopted += replicator.leaseManager.counts.adopted
            expiredAsSuccessor += replicator.leaseManager.counts.expiredAsSuccessor
            preserved += replicator.leaseManager.counts.preserved
        }
    }

    package mutating func add(_ other: ClusterStatistics) {
        for path in Self.sums { self[keyPath: path] += other[keyPath: path] }
        virtualSeconds += other.virtualSeconds
        for (kind, count) in other.faults { faults[kind, default: 0] += count }
        for index in delays.indices { delays[index] += other.delays[index] }
        for path in Self.worsts { self[keyPath: path] = max(self[keyPath: path], other[keyPath: path]) }
        maxQueued = max(maxQueued, other.maxQueued)
        maxGaps = max(maxGaps, other.maxGaps)
    }

    private static var sums: [WritableKeyPath<ClusterStatistics, Int>] {
        [
            \.runs, \.events, \.packets, \.packetBytes, \.flipped, \.unreadable, \.babbled, \.pulls, \.pullsFailed,
            \.pages, \.sessions, \.packetSessions, \.packetSessionsFailed, \.resets, \.repairs, \.divergences,
            \.rejoins, \.operations, \.lateKeys, \.adopted, \.expiredAsSuccessor, \.stickChecks, \.lostRegistrations,
            \.preservingRuns, \.preserved, \.preservationChecks, \.acknowledgedWrites, \.writeChecks,
            \.amendments, \.healthChecks, \.streamBytes,
        ]
    }

    private static var worsts: [WritableKeyPath<ClusterStatistics, Int64>] {
        [\.healMilliseconds, \.convergenceMilliseconds, \.staleMilliseconds, \.readyMilliseconds]
    }

    /// Returns the upper bound in milliseconds of the bucket that contains a quantile, or nil for the overflow bucket.
    private func delay(share: Double) -> Int64? {
        let wanted = Double(delays.reduce(0, +)) * share
        var sum = 0
        for (index, count) in delays.enumerated() {
            sum += count
            if Double(sum) >= wanted { return index < Self.delayBounds.count ? Self.delayBounds[index] : nil }
        }
        return nil
    }

    package var text: String {
        let names = faults.sorted { $0.key.rawValue < $1.key.rawValue }.map { "\($0.key.rawValue) \($0.value)" }
        func share(_ share: Double) -> String { delay(share: share).map { "\($0)" } ?? "over 10000" }
        return """
            \(runs) runs, \(virtualSeconds) virtual s, \(events) events, \(packets) packets, \(operations) operations
            faults: \(names.joined(separator: ", ")); \(flipped) bits flipped, \(unreadable) packets unreadable, \
            \(babbled) old or senseless messages
            sessions: \(packetSessions) by packets (\(packetSessionsFailed) given up), \(pulls) pulls \
            (\(pullsFailed) failed), \(pages) pages, \(sessions) whole, \(resets) resets, \(divergences) divergences, \
            \(repairs) repairs, \(rejoins) rejoins
            leases: \(adopted) adopted, \(expiredAsSuccessor) expired by successors, \
            \(lostRegistrations) registered again, \(stickChecks) checks of clients that stay with one node
            APIs: \(acknowledgedWrites) writes acknowledged, \(writeChecks) reads checked
            health: \(amendments) writes, \(healthChecks) comparisons
            preservation: \(preservingRuns) runs, \(preserved) leases preserved, \(preservationChecks) expiries checked
            arrival of operations, ms: p50 \(share(0.5)), p90 \(share(0.9)), p99 \(share(0.99)); keys set aside: \
            \(lateKeys)
            worst: heal \(healMilliseconds) ms, equal after \(convergenceMilliseconds) ms (I3), stopped and there \
            \(staleMilliseconds) ms (I7), ready after \(readyMilliseconds) ms (I12), queue \(maxQueued) bytes, gaps \
            \(maxGaps) (I10)
            """
    }
}
