import DequeModule
import HTTPServer
import Metrics
import RegistryStore
import Synchronization

/// The instance changes of the last three minutes, per namespace: the source of `apps/delta`.
///
/// The store's change history is shared by all tenants and all kinds of keys, so any writer can overflow or compact
/// it. This log observes the store instead, and applies its limits to each namespace separately.
final class DeltaLog: RegistryObserver {
    /// How long a change is retained, as in Netflix's server: a client that polls every 30 seconds misses none.
    static let windowMilliseconds: Int64 = 180_000
    /// Changes retained per namespace.
    static let maxChanges = 4096
    /// The default limit per namespace on the estimated memory of entries that have been replaced or deleted.
    static let maxBytes = 16 << 20
    private static let sweepIntervalMilliseconds: Int64 = 10_000

    private struct Record {
        let time: Int64
        let bytes: Int
        let change: Change
    }

    private struct NamespaceLog {
        var records = Deque<Record>()
        var bytes = 0
        /// The log is incomplete before this time, because it dropped a change that is still within the window.
        var completeFrom = Int64.min

        /// Returns the number of changes dropped to stay within the limits.
        mutating func append(_ change: Change, now: Int64, maxBytes: Int) -> Int {
            // A change made at the same time as a dropped one expires before the log is complete again.
            guard now + DeltaLog.windowMilliseconds > completeFrom else { return 1 }
            expire(now: now)
            let record = Record(time: now, bytes: change.previous?.cost ?? 0, change: change)
            records.append(record)
            bytes += record.bytes
            var dropped = 0
            while records.count > DeltaLog.maxChanges || bytes > maxBytes {
                completeFrom = removeOldest().time + DeltaLog.windowMilliseconds
                dropped += 1
            }
            return dropped
        }

        mutating func expire(now: Int64) {
            while let oldest = records.first, now - oldest.time >= DeltaLog.windowMilliseconds { _ = removeOldest() }
        }

        private mutating func removeOldest() -> Record {
            let record = records.removeFirst()
            bytes -= record.bytes
            return record
        }
    }

    private struct State {
        var logs: [Namespace: NamespaceLog] = [:]
        /// All logs are incomplete before this time, because the store's content changed in an unknown way.
        var completeFrom = Int64.min
        /// The revision that the initial history ends with. Nil once the store has reported its first batch.
        var initialRevision: Int64?
        var nextSweep = Int64.min
        var dropped = 0

        /// Frees expired changes, including those of namespaces that are no longer written to.
        mutating func sweep(now: Int64) {
            guard now >= nextSweep else { return }
            nextSweep = now + DeltaLog.sweepIntervalMilliseconds
            for index in logs.values.indices { logs.values[index].expire(now: now) }
            logs = logs.filter { !$0.value.records.isEmpty || now < $0.value.completeFrom }
        }
    }

    private let clock: RegistryClock
    private let maxBytes: Int
    private let state = Mutex(State())

    init(observing registry: Registry, clock: RegistryClock, maxBytes: Int = maxBytes) {
        self.clock = clock
        self.maxBytes = maxBytes
        // Clients may have fetched their lists from an earlier process, so the first window needs the whole history.
        if let history = try? registry.changesAndRevision(after: 0, limit: .max) {
            for batch in history.batches { registryDidChange(batch) }
            state.withLock { $0.initialRevision = history.through }
        } else {
            markIncomplete()
        }
        registry.addObserver(self)
    }

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        let initialRevision = state.withLock { $0.initialRevision.take() }
        // After an external store has been listed again, it is unknown which instances were deleted meanwhile.
        if batch.restarts || batch.revision != initialRevision ?? batch.revision { return markIncomplete() }
        guard batch.changes.contains(where: Self.changesInstance) else { return }
        state.withLock { state in
            let now = clock.monotonicMilliseconds()
            state.sweep(now: now)
            for change in batch.changes where Self.changesInstance(change) {
                let dropped = state.logs[change.namespace, default: NamespaceLog()]
                    .append(change, now: now, maxBytes: maxBytes)
                state.dropped += dropped
            }
        }
    }

    private static func changesInstance(_ change: Change) -> Bool {
        change.contentChanged
            && (change.current?.isVisibleInstance == true || change.previous?.isVisibleInstance == true)
    }

    private func markIncomplete() {
        state.withLock { $0.completeFrom = clock.monotonicMilliseconds() + Self.windowMilliseconds }
    }

    /// The changes within the window, oldest first, or nil if some of them are unknown.
    func changes(in namespace: Namespace) -> [Change]? {
        state.withLock { state -> [Change]? in
            let now = clock.monotonicMilliseconds()
            state.logs[namespace]?.expire(now: now)
            let log = state.logs[namespace] ?? NamespaceLog()
            guard now >= max(state.completeFrom, log.completeFrom) else { return nil }
            return log.records.map(\.change)
        }
    }

    func metrics() -> [MetricFamily] {
        let (retained, dropped) = state.withLock { state -> (Int, Int) in
            state.sweep(now: clock.monotonicMilliseconds())
            return (state.logs.values.reduce(0) { $0 + $1.records.count }, state.dropped)
        }
        return [
            .gauge("regdns_eureka_delta_changes", "Instance changes retained for Eureka's apps/delta.", retained),
            .counter(
                "regdns_eureka_delta_dropped_total",
                "Instance changes dropped from Eureka's apps/delta because their namespace exceeded its limit.", dropped
            ),
        ]
    }
}
