import Logging
import Metrics
import RESP
import RegistryStore
import Synchronization

/// Finds out why keys are missing from Redis, and notices when Redis loses data.
///
/// A delete through regdns leaves one of the `ChangeMarks`. The *dataset key* holds a random number that stays the same
/// for as long as Redis has all its data. Every node therefore notices a loss, whichever one replaces the number.
final class RemovalEvidence: Sendable {
    static let datasetKey: [UInt8] = Array("regdns:dataset".utf8)

    private struct State {
        /// The dataset that the mirror has been scanned from, or nil if Redis does not let this node store one.
        var dataset: [UInt8]?
        var needsScan: Bool = false
        /// Whether other nodes have had contact during an absence that this one has not yet caught up with.
        var hasMissedChanges: Bool = false
    }

    /// The state at the start of a scan.
    struct Scan {
        fileprivate let dataset: [UInt8]?
        fileprivate let hasMissedChanges: Bool
    }

    let evictions: EvictionMonitor
    private let table: InstanceTable
    private let counters: RedisCounters
    private let logger: Logger
    private let state = Mutex(State())

    init(table: InstanceTable, counters: RedisCounters, clock: RegistryClock, logger: Logger) {
        self.table = table
        self.counters = counters
        self.logger = logger
        evictions = EvictionMonitor(clock: clock, logger: logger)
    }

    /// Whether the mirror may have keys that are gone without an event.
    var needsScan: Bool { state.withLock { $0.needsScan } }

    /// Adds a cause to the readings that find a mirrored key missing.
    func explain(
        _ readings: [InstanceTable.Reading], over connection: RESPConnection
    ) async throws(RESPError) -> [InstanceTable.Reading] {
        let missing: [(index: Int, registeredAt: Int64)] = table.missingRows(among: readings)
        guard !missing.isEmpty else { return readings }
        let keys: [[UInt8]] = missing.map { ChangeMarks.key(of: readings[$0.index].key) }
        let values: [RESPValue] = try await read([Self.datasetKey] + keys, over: connection)
        if evictions.hasEvictingPolicy { try await evictions.poll(over: connection) }
        let isLost: Bool = values.first.map { hasReplaced(dataset: $0.bytes) } == true || evictions.problem != nil
        let fallback: RemovalCause = isLost ? .lost : state.withLock { $0.hasMissedChanges } ? .missed : .unknown
        var readings: [InstanceTable.Reading] = readings
        for (position, row) in missing.enumerated() {
            let mark: Int64? = values.dropFirst(position + 1).first?.string.flatMap { Int64($0) }
            // The mark of a delete is 1 ms ahead, also of a registration that follows it in the same millisecond.
            readings[row.index].cause = mark ?? .min > row.registeredAt + 1 ? .deleted : fallback
        }
        return readings
    }

    /// Looks for a loss that no missing key has revealed yet.
    func poll(over connection: RESPConnection) async throws(RESPError) {
        if let value = try await read([Self.datasetKey], over: connection).first { hasReplaced(dataset: value.bytes) }
        try await evictions.poll(over: connection)
    }

    /// Takes the ages of the contact mark and of this node's last contact, in milliseconds, before it renews the mark.
    func noteContact(idle: Int64?, away: Int64, over connection: RESPConnection) async throws(RESPError) {
        guard let idle else { return }
        if idle > away + StoreOutage.slackMilliseconds {
            // The mark lacks a renewal that this node has seen, so Redis has gone back to a snapshot or a replica.
            _ = try await connection.send([Self.newDataset("")])
        } else if away >= StoreOutage.minMilliseconds, idle < StoreOutage.minMilliseconds {
            state.withLock { ($0.hasMissedChanges, $0.needsScan) = (true, true) }
        }
    }

    func beginScan(over connection: RESPConnection) async throws(RESPError) -> Scan {
        var dataset: [UInt8]? = try await read([Self.datasetKey], over: connection).first?.bytes
        if dataset == nil {
            _ = try await connection.send([Self.newDataset("NX")])
            dataset = try await read([Self.datasetKey], over: connection).first?.bytes
        }
        hasReplaced(dataset: dataset)
        return Scan(dataset: dataset, hasMissedChanges: state.withLock { $0.hasMissedChanges })
    }

    /// Records that the mirror has no key that was missing at the start of a scan.
    func finish(_ scan: Scan) {
        let hasLostData: Bool = state.withLock { state in
            defer { state.dataset = scan.dataset }
            if scan.hasMissedChanges { state.hasMissedChanges = false }
            state.needsScan = state.hasMissedChanges
            return state.dataset != nil && state.dataset != scan.dataset
        }
        guard hasLostData else { return }
        counters.historyChanges.count()
        logger.critical("Redis was emptied or went back to an earlier state; loaded its current data")
    }

    @discardableResult
    private func hasReplaced(dataset current: [UInt8]?) -> Bool {
        state.withLock { state in
            guard let known = state.dataset, known != current else { return false }
            state.needsScan = true
            return true
        }
    }

    private static func newDataset(_ condition: String) -> RESPCommand {
        RESPCommand("SET", [datasetKey], "\(UInt64.random(in: 1 ... .max)) \(condition)")
    }

    /// Returns no values for a user without access to `regdns:*`.
    private func read(_ keys: [[UInt8]], over connection: RESPConnection) async throws(RESPError) -> [RESPValue] {
        try await connection.send([RESPCommand("MGET", keys)]).values.first?.elements ?? []
    }
}
