import Dispatch
import Files
import Logging
import Metrics
import RegistryStore
import SQLite
import Synchronization

/// Queues changes, and owns the thread that writes and reads the `HistoryFile`. No write to the registry waits for it.
final class HistoryStore: Sendable {
    struct Counters: MetricSet {
        static let metricPrefix: String = "regdns_history_"

        @Metric(.counter("changes", "Changes written to the history.")) var written: Int = 0
        @Metric(.counter("lost_changes", "Changes missing from the history because of a full queue or a failed write."))
        var lost: Int = 0
        @Metric(.counter("evicted_changes", "Changes removed from the history because of its size limit."))
        var evicted: Int = 0
        @Metric(.counter("failed_reads", "Reads of the history that failed, timed out or found too many waiting."))
        var failedReads: Int = 0
        @Metric(.gauge("bytes", "Size of the history, in bytes.")) var bytes: Int = 0
        @Metric(.gauge("queue_bytes", "Memory of the changes that wait to be written to the history, in bytes."))
        var queuedBytes: Int = 0
    }

    struct Unreadable: Error {
        let reason: String
    }

    private struct Queue {
        var changes: [PendingChange] = []
        /// The delay of the earliest flush that is scheduled, in milliseconds.
        var flushDelay: Int?
        /// The gaps that the file does not have yet, by reason.
        var gaps: [String: HistoryGap] = [:]
        var lastDropped: HistoryID?
        var waitingReads: Int = 0
        var failure: String?
        var counters: Counters = Counters()

        mutating func add(_ gap: HistoryGap) { gaps[gap.reason, default: gap].extend(over: gap) }
    }

    private struct Disk {
        var file: HistoryFile?
        var isClosed: Bool = false
    }

    static let retentionMilliseconds: Int64 = 30 * 86_400_000
    private static let minRecordBytes: Int = 128
    static let maxWaitingReads: Int = 64
    /// In milliseconds. A delete is written sooner, so that a crash is unlikely to lose its author.
    private static let (flushDelay, urgentDelay): (Int, Int) = (1_000, 2)
    private static let readTimeout: Duration = .seconds(2)

    let limits: HistoryLimits
    private let process: HistoryRun
    private let clock: RegistryClock
    private let start: Moment
    private let logger: Logger
    private let thread = DispatchQueue(label: "regdns.history")
    private let queue = Mutex(Queue())
    /// Locked only on `thread`.
    private let disk = Mutex(Disk())

    init(_ limits: HistoryLimits, process: HistoryRun, clock: RegistryClock, logger: Logger) {
        self.limits = limits
        self.process = process
        self.clock = clock
        self.logger = logger
        start = clock.now
    }

    var counters: Counters { queue.withLock { $0.counters } }
    /// Why the last write failed, or nil if it succeeded.
    var failure: String? { queue.withLock { $0.failure } }

    /// The gaps that the file does not have, including the changes that wait for a failing disk.
    var unsavedGaps: [HistoryGap] {
        queue.withLock { queue in
            guard let reason = queue.failure, let first = queue.changes.first else { return Array(queue.gaps.values) }
            return queue.gaps.values + [
                HistoryGap(since: first.id.unixMilliseconds, until: clock.unixMilliseconds(), reason: reason)
            ]
        }
    }

    /// The oldest ID that is retained. A clock that jumps ahead does not move it.
    var oldestID: HistoryID {
        let now: Int64 = min(clock.unixMilliseconds(), start.unix + clock.monotonicMilliseconds() - start.monotonic)
        return HistoryID(unixMilliseconds: now - Self.retentionMilliseconds)
    }

    /// Queues a change, or records a gap if there is no room.
    ///
    /// - Parameter continuesEntry: Whether its request has made an earlier change. A large delete is queued whole if it
    ///   can be undone, because its instances were all in memory anyway.
    func add(_ change: PendingChange, continuesEntry: Bool) {
        queue.withLock { queue in
            let isUrgent: Bool = change.isDeliberate
            let hasRoom: Bool = queue.counters.queuedBytes < (isUrgent ? limits.queueBytes : limits.queueBytes / 4 * 3)
            let isContinued: Bool = continuesEntry && isUrgent && queue.lastDropped != change.id
            guard hasRoom || isContinued && queue.changes.count < limits.undoBytes / Self.minRecordBytes else {
                if isUrgent { queue.lastDropped = change.id }
                let time: Int64 = change.id.unixMilliseconds
                queue.counters.lost += 1
                return queue.add(
                    HistoryGap(since: time, until: time, reason: "changes came faster than it could write"))
            }
            queue.changes.append(change)
            queue.counters.queuedBytes += change.byteCount
            // A failed flush has scheduled the next attempt.
            guard queue.failure == nil || queue.flushDelay == nil else { return }
            let isFilling: Bool = queue.counters.queuedBytes > limits.queueBytes / 8
            // A command ends with a read, which flushes. A chunk for each of its changes would double their size.
            let isDue: Bool = change.isAudited && change.author?.isCommand != true
            schedule(after: isFilling ? 0 : isDue ? Self.urgentDelay : Self.flushDelay, &queue)
        }
    }

    /// Opens the file if necessary, and removes what is too old.
    func maintain() { queue.withLock { schedule(after: 0, &$0) } }

    private func schedule(after delay: Int, _ queue: inout Queue) {
        guard delay < queue.flushDelay ?? .max else { return }
        queue.flushDelay = delay
        thread.asyncAfter(deadline: .now() + .milliseconds(delay)) { [self] in
            if self.queue.withLock({ $0.flushDelay ?? .max <= delay }) { disk.withLock { flush(&$0) } }
        }
    }

    /// Writes what is queued, and then reads the file.
    func read<Value: Sendable>(
        _ body: @escaping @Sendable (HistoryFile) throws(SQLiteError) -> Value
    ) async throws(Unreadable) -> Value {
        let result: Result<Value, Unreadable>? = await run { [self] disk in
            flush(&disk)
            guard let file = disk.file else { return .failure(Unreadable(reason: failure ?? "it is shutting down")) }
            do throws(SQLiteError) {
                return .success(try body(file))
            } catch {
                if error.kind == .damaged { replaceDamagedFile(&disk, error) }
                return .failure(Unreadable(reason: "its history cannot be read: \(error)"))
            }
        }
        if case .success(let value)? = result { return value }
        queue.withLock { $0.counters.failedReads += 1 }
        return try (result ?? .failure(Unreadable(reason: "its history is busy, or its disk does not respond"))).get()
    }

    func close() async {
        await run { [self] disk in
            flush(&disk, isLast: true)
            disk = Disk(isClosed: true)
        }
    }

    /// Returns nil if the thread does not respond in time.
    @discardableResult
    private func run<Value: Sendable>(_ body: @escaping @Sendable (inout Disk) -> Value) async -> Value? {
        let isAdmitted: Bool = queue.withLock { queue in
            guard queue.waitingReads < Self.maxWaitingReads else { return false }
            queue.waitingReads += 1
            return true
        }
        guard isAdmitted else { return nil }
        let (results, continuation) = AsyncStream<Value>.makeStream()
        let deadline: ContinuousClock.Instant = .now + Self.readTimeout
        thread.async { [self] in
            if ContinuousClock.now < deadline { continuation.yield(disk.withLock { body(&$0) }) }
            queue.withLock { $0.waitingReads -= 1 }
        }
        let timer = Task { if (try? await Task.sleep(until: deadline)) != nil { continuation.finish() } }
        defer { timer.cancel() }
        return await results.first { _ in true }
    }

    // MARK: On the thread

    private func flush(_ disk: inout Disk, isLast: Bool = false) {
        guard !disk.isClosed else { return }
        let changes: [PendingChange] = queue.withLock { queue in
            queue.flushDelay = nil
            return exchange(&queue.changes, with: [])
        }
        var failure: String?
        do throws(SQLiteError) {
            do throws(SQLiteError) {
                try write(changes, to: &disk, isLast: isLast)
            } catch  where error.kind == .damaged {
                replaceDamagedFile(&disk, error)
                try write(changes, to: &disk, isLast: isLast)
            }
        } catch {
            failure = "its history cannot be written: \(error)"
            if self.failure == nil { logger.error("cannot write the history", metadata: ["reason": "\(error)"]) }
        }
        // Deletes wait for the disk to recover.
        let retained: [PendingChange] = failure == nil ? [] : changes.filter(\.isAudited)
        let released: [PendingChange] = failure == nil ? changes : changes.filter { !$0.isAudited }
        let bytes: Int = released.reduce(0) { $0 + $1.byteCount }
        queue.withLock { queue in
            queue.counters.queuedBytes -= bytes
            queue.failure = failure
            guard let failure else { return }
            schedule(after: Self.flushDelay, &queue)
            queue.changes.insert(contentsOf: retained, at: 0)
            queue.counters.lost += released.count
            for time in released.map(\.id.unixMilliseconds) {
                queue.add(HistoryGap(since: time, until: time, reason: failure))
            }
        }
    }

    private func write(_ changes: [PendingChange], to disk: inout Disk, isLast: Bool) throws(SQLiteError) {
        if disk.file?.isDetached == true { discardFile(&disk, because: "its history file was removed") }
        let isNew: Bool = disk.file == nil
        if isNew {
            disk.file = try HistoryFile(
                path: limits.path, maxBytes: limits.storedBytes, cacheBytes: limits.cacheBytes, process: process)
        }
        guard let file = disk.file else { return }
        let gaps: [HistoryGap] = queue.withLock { Array($0.gaps.values) }
        let expired: [Int64] = try file.chunks(before: oldestID)
        guard isNew || isLast || failure != nil || !changes.isEmpty || !gaps.isEmpty || !expired.isEmpty else { return }
        let limit: Int = try file.currentLimit()
        var (written, evicted, bytes): (Int, Int, Int) = (0, 0, 0)
        try file.write(at: clock.unixMilliseconds(), runningSince: start.unix, isLast: isLast) {
            () throws(SQLiteError) in
            for chunk in expired { try file.remove(chunk) }
            for gap in gaps { try file.add(gap) }
            written = try HistoryChunk.pack(changes) { chunk throws(SQLiteError) in try file.add(chunk) }
            evicted = try file.shrink(to: limit)
            bytes = try file.usedBytes()
        }
        queue.withLock { queue in
            queue.gaps = queue.gaps.filter { !gaps.contains($0.value) }
            queue.counters.written += written
            queue.counters.evicted += evicted
            queue.counters.bytes = bytes
        }
    }

    private func replaceDamagedFile(_ disk: inout Disk, _ error: SQLiteError) {
        discardFile(&disk, because: "its history file was damaged")
        guard let path = limits.path, FileOperations.move(path, to: path + ".damaged") else { return }
        FileOperations.remove(path + "-wal")
        logger.error(
            "the history was damaged and starts again", metadata: ["file": "\(path).damaged", "reason": "\(error)"])
    }

    private func discardFile(_ disk: inout Disk, because reason: String) {
        disk.file = nil
        let gap = HistoryGap(since: oldestID.unixMilliseconds, until: clock.unixMilliseconds() - 1, reason: reason)
        queue.withLock { $0.add(gap) }
    }
}
