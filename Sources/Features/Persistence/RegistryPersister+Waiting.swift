import Dispatch
import Metrics
package import RegistryStore
import Synchronization

/// Persistence statistics.
package struct PersisterStatistics: Hashable, Sendable, MetricSet {
    package static let metricPrefix: String = "regdns_data_"

    @Metric(.counter("groups", "Transactions committed to the data directory. Each contains a batch of writes."))
    package var groups = 0
    @Metric(.counter("rows", "Rows written to the data directory.")) package var rows = 0
    @Metric(.counter("syncs", "Syncs of the write-ahead log to disk.")) package var syncs = 0
    @Metric(.counter("checkpoints", "Checkpoints of the write-ahead log into the database file."))
    package var checkpoints = 0
    @Metric(.counter("failures", "Transactions that could not be written to the data directory."))
    package var failures = 0
    @Metric(.counter("waits_for_room", "Writes that were delayed because the queue for the disk was full."))
    package var backpressureWaits = 0
    @Metric(.gauge("log_bytes", "Size of the write-ahead log at the last checkpoint, in bytes."))
    package var logBytes = 0
    @Metric(.gauge("waiting", "Changed entries waiting to be written to the data directory.")) package var waiting = 0
    @Metric(.gauge("waiters", "Write requests waiting for their data to be persisted.")) package var waiters = 0

    package init() {}
}

/// Lets the APIs wait until their writes are durable, and applies backpressure when too many writes are pending.
extension RegistryPersister: RegistryDurability {
    static let stopping = RegistryError.unavailable(reason: "the node is shutting down", retryAfterSeconds: 1)

    package var position: Int { registry.journalPosition }

    package var hasRoom: Bool { registry.journalCount < settings.maxPendingEntries }

    package func waitForRoom() async throws(RegistryError) {
        guard !hasRoom else { return }
        state.withLock { $0.counts.backpressureWaits += 1 }
        while !hasRoom { try await settle() }
    }

    package var persistedNotes: [[UInt8]: [UInt8]] { state.withLock { $0.allNotes } }

    /// Stores a small record of an API's own, outside the registry, with the next commit. Nil deletes it. `notes` holds
    /// the changes that await that commit, and `allNotes` the current records.
    package func persist(note: [UInt8]?, of key: [UInt8]) {
        state.withLock { state in
            state.notes[key] = .some(note)
            state.allNotes[key] = note
        }
    }

    /// Calls `done` once all earlier writes are committed, which includes the fsync with `--sync always`.
    package func whenSettled(_ done: @escaping @Sendable (RegistryError?) -> Void) {
        let isClosed = state.withLock { state in
            // The group in progress may have been taken before this write, so wait for the next one.
            if !state.isClosed { state.waiters.append(Waiter(group: state.begun + 1, done: done)) }
            return state.isClosed
        }
        if isClosed { done(Self.stopping) } else { schedule() }
    }
}

extension RegistryPersister {
    /// A snapshot of the statistics.
    package var counts: PersisterStatistics {
        var counts = state.withLock { state in
            var counts = state.counts
            counts.waiters = state.waiters.count
            return counts
        }
        counts.waiting = registry.journalCount
        return counts
    }

    /// The reason why writes cannot be persisted at the moment, or nil if they can.
    package var failure: String? { state.withLock { $0.failure } }

    /// For how many seconds the disk has not completed an operation, or nil if that is too short to report.
    package var stalledSeconds: Int64? {
        let duration: Duration = stalls.longest
        return duration < Self.stallThreshold ? nil : duration.components.seconds
    }

    private static let stallThreshold: Duration = .seconds(5)

    /// Periodically writes the changes that no caller waits for, and syncs the WAL. When the task is cancelled, writes
    /// the remaining changes and closes the database.
    package func run() async {
        var written = -1
        var lastSync = ContinuousClock.now
        while (try? await Task.sleep(for: settings.flushInterval)) != nil {
            let isSyncDue = ContinuousClock.now - lastSync >= settings.syncInterval
            if isSyncDue {
                lastSync = .now
                await onSyncQueue { self.checkFile() }
            }
            let position = registry.journalPosition
            // Write once per `syncInterval` (a second by default) even without changes: a put that leaves the value
            // unchanged still consumes a revision, and a failed disk must be retried.
            if position != written || isSyncDue {
                written = position
                if isSyncDue || failure == nil { schedule() }
            }
            if isSyncDue, settings.sync == .interval { await onSyncQueue { self.syncLog() } }
        }
        close()
    }

    private func onSyncQueue(_ work: @escaping @Sendable () -> Void) async {
        await withCheckedContinuation { done in
            syncing.async {
                self.stalls.track(work)
                done.resume()
            }
        }
    }
}
