import Basics
import Dispatch
import Files
import Glibc
package import Logging
package import RegistryStore
import SQLite
import Synchronization

/// Persists a registry to disk with group commits, and notifies writers when their changes are durable.
///
/// A caller of `settle` resumes once the group containing its write is in SQLite's write-ahead log (WAL), where it
/// survives a process crash. With `Sync.always` the WAL is synced first, so the write also survives a power failure.
/// With `.interval` the WAL is synced once a second, so a power failure can lose up to a second of writes. Writes that
/// arrive during a commit form the next group, so a slower disk leads to larger groups.
///
/// If the disk fails, the registry rejects writes that need persisting with `unavailable`. Reads, DNS, heartbeats,
/// same-value puts, health updates and expiry continue. The failed group, which has no acknowledged client write,
/// is retried every second. The SQLite codes used below are 14 (SQLITE_CANTOPEN) and 1034 (SQLITE_IOERR_FSYNC).
package final class RegistryPersister: Sendable {
    /// When the log is synced, relative to the reply.
    package enum Sync: String, Sendable {
        case always
        case interval
    }

    /// A summary of what was loaded at startup.
    package struct Start: Sendable {
        package let entries: Int
        package let tombstones: Int
        /// The number of persisted entries that did not fit within the registry's limits.
        package let refused: Int
        package let damage: DataDirectory.Damage?
        /// False if the file was damaged, even if a full disk has delayed its salvage.
        package let isIntact: Bool
        /// The metadata that the file had before this start.
        package let metadata: DatabaseMetadata
    }

    /// Limits and intervals.
    package struct Settings: Sendable {
        package var sync: Sync
        package var isGossipNode: Bool = false
        /// The number of unwritten entries at which API writes start to wait.
        package var maxPendingEntries = 65_536
        /// The hard limit on unwritten entries from any source. Above it, the whole registry is rewritten instead.
        package var maxJournalEntries = 1_048_576
        /// The WAL size, in bytes, that triggers a checkpoint.
        package var checkpointThreshold = 16 << 20
        /// How often the WAL is synced with `Sync.interval`, and a failed disk is retried.
        package var syncInterval: Duration = .seconds(1)
        package var flushInterval: Duration = .milliseconds(100)
        /// How long a commit is delayed to batch concurrent writes, with `Sync.interval`.
        package var gatheringMicroseconds: UInt32 = 100
        /// How many revisions are reserved at a time. More are reserved when fewer than `reservedLeft` remain.
        package var reservedAhead: Int64 = 200_000
        package var reservedLeft: Int64 = 100_000
        /// The reserved revisions held back for expiry and replicated operations while the disk is failing.
        /// Same-value puts may not use them.
        package var reservedForOthers: Int64 = 10_000

        package init(sync: Sync) { self.sync = sync }
    }

    let registry: Registry
    let settings: Settings
    package let directory: DataDirectory
    let logger: Logger
    let state = Mutex(State())
    /// Writes groups, one at a time.
    private let writing = DispatchQueue(label: "regdns.data.write")
    /// Syncs the WAL in the background, with `Sync.interval`.
    let syncing = DispatchQueue(label: "regdns.data.sync")
    let stalls = StallTracker()
    /// Held while a group is written.
    let disk: Mutex<Disk>
    /// The position in the journal (the registry's queue of unwritten changes) up to which everything is persisted.
    private let persistedPosition = Atomic<Int>(0)
    /// The highest revision reserved in the file. After a crash, numbering resumes above it, so none is used twice.
    private let reserved: Atomic<Int64>

    struct State {
        var isScheduled = false
        var isClosed = false
        /// Whether shutdown has begun. Writes stay rejected even if the disk recovers.
        var isClosing = false
        /// The number of groups started.
        var begun = 0
        var waiters: [Waiter] = []
        /// Why the disk cannot be written; nil when it can.
        var failure: String?
        /// The last group started before the disk failed. Its success does not show that the disk has recovered.
        var lastBeforeFailure = 0
        /// Whether more than one caller waited for the previous group.
        var hadConcurrentWriters = false
        var counts = PersisterStatistics()
        var hasUnsynced = false
        /// Changed API notes, to be written with the next group.
        var notes: [[UInt8]: [UInt8]?] = [:]
        /// All current API notes, which are needed if the file has to be recreated.
        var allNotes: [[UInt8]: [UInt8]] = [:]
    }

    struct Waiter {
        /// The number of the group that this caller is waiting for.
        let group: Int
        let done: @Sendable (RegistryError?) -> Void
    }

    /// Opens the database in `directory` and loads it into `registry`, which must be new.
    ///
    /// - Parameter layout: The key prefix and domain of services. It is stored so that a changed layout can be
    ///   detected.
    package static func open(
        _ directory: DataDirectory, registry: Registry, layout: String, settings: Settings, logger: Logger
    ) throws(DataDirectoryError) -> (persister: RegistryPersister, start: Start) {
        let (file, damage, outOfSpace): (RegistryFile?, DataDirectory.Damage?, SQLiteError?)
        var reading: FileContents
        (file, reading, damage, outOfSpace) = try directory.openOrRead(for: registry.reader)
        let isIntact = damage == nil && reading.problems.isEmpty
        let isRenamed = reading.metadata.node.map { $0 != registry.node } ?? false
        if isRenamed { registry.setFormerNode(reading.metadata.node) }
        if isRenamed, settings.isGossipNode { registry.restoreLeases(asOwnedBy: reading.metadata.node) }
        let (entries, tombstones): (Int, Int) = (reading.content.entries.count, reading.content.tombstones.count)
        let isFullSnapshot: Bool = isRenamed || reading.content.hasUnnumbered
        // After a crash, clients may have seen revisions that were not persisted: same-value puts, and recent
        // changes that no caller waited for. All of them are within the reserved range, so skip past it.
        let refused = registry.restore(
            exchange(&reading.content, with: DurableContent()), history: isIntact ? reading.history.take() : nil,
            isRenamed: isRenamed,
            above: directory.wasSealed && isIntact ? nil : reading.metadata.reserved)
        registry.startJournal(maxCount: settings.maxJournalEntries, isFullSnapshot: isFullSnapshot)
        var metadata = reading.metadata
        (metadata.node, metadata.layout) = (registry.node, layout)
        // Without a `fileStatus`, `reopen` salvages the file and writes the whole registry.
        let disk = Disk(
            file: nil, log: nil, fileStatus: isIntact ? directory.currentFile : nil, unwritten: nil, metadata: metadata)
        let persister = RegistryPersister(registry, directory, disk, reading.notes, settings, logger)
        // The salvaged file does not contain the notes.
        if damage != nil { persister.writeAllNotes() }
        if let file { try persister.begin(with: file) }
        if let outOfSpace { _ = persister.finish(0, outOfSpace, isScheduled: false) }
        let start = Start(
            entries: entries - refused, tombstones: tombstones, refused: refused, damage: damage, isIntact: isIntact,
            metadata: reading.metadata)
        return (persister, start)
    }

    private init(
        _ registry: Registry, _ directory: DataDirectory, _ disk: Disk, _ notes: [[UInt8]: [UInt8]],
        _ settings: Settings, _ logger: Logger
    ) {
        self.registry = registry
        self.directory = directory
        self.settings = settings
        self.logger = logger
        self.disk = Mutex(disk)
        reserved = Atomic(disk.metadata.reserved)
        state.withLock { $0.allNotes = notes }
    }

    private func writeAllNotes() {
        state.withLock { state in
            state.notes.merge(state.allNotes.mapValues { .some($0) }) { waiting, _ in waiting }
        }
    }

    /// Prepares the file for group commits.
    private func begin(with file: RegistryFile) throws(DataDirectoryError) {
        do {
            try file.prepareForGroupCommits(syncsAlways: settings.sync == .always)
        } catch {
            return try tolerateFullDisk(error)
        }
        let fileStatus = directory.currentFile
        disk.withLock { disk in
            disk.file = file
            disk.file?.addRecoveredLog(bytes: FileStatus(directory.file + "-wal")?.size ?? 0)
            disk.fileStatus = fileStatus
        }
    }

    package var isSettled: Bool { persistedPosition.load(ordering: .acquiring) == registry.journalPosition }

    // MARK: Revisions

    /// Reserves revisions. Call it before exposing any revision to clients. On a full disk, writes are refused until
    /// the reservation succeeds.
    package func reserve() throws(DataDirectoryError) {
        let error = disk.withLock { disk in write(&disk) }
        if let error, failure == nil { try tolerateFullDisk(error) }
    }

    /// Starts in the failed state if the disk is full. Any other error prevents the start.
    private func tolerateFullDisk(_ error: SQLiteError) throws(DataDirectoryError) {
        let failure = directory.error(error)
        guard failure.outOfSpace != nil else { throw failure }
        _ = finish(0, error, isScheduled: false)
    }

    private func reserve(for revision: Int64, _ metadata: inout DatabaseMetadata) {
        if revision > metadata.reserved &- settings.reservedLeft {
            metadata.reserved = revision &+ settings.reservedAhead
        }
    }

    /// The highest revision that a same-value put may use while no more can be reserved. There is no limit in a
    /// cluster, where revisions follow the clock, also after a restart.
    private var sameValuePutsThrough: Int64 {
        registry.followsClock ? .max : reserved.load(ordering: .relaxed) &- settings.reservedForOthers
    }

    /// Returns the history after `known` and up to `revision`, which is not yet in the file.
    private func changes(through revision: Int64, after known: Int64?) -> [HistoryPage] {
        var parts: [HistoryPage] = []
        var known = known
        while known.map({ $0 < revision }) ?? true {
            let part = registry.historyToPersist(after: known, through: revision)
            parts.append(part)
            known = part.through
        }
        return parts
    }

    /// The number of entries looked up per acquisition of the store's lock.
    private static let lookupBatchSize = 256

    private func entries(at prunedEntries: [HistoryTable.PrunedEntry]) -> [JournalRecord] {
        stride(from: 0, to: prunedEntries.count, by: Self.lookupBatchSize).flatMap { start in
            registry.notes(of: Array(prunedEntries[start..<min(start + Self.lookupBatchSize, prunedEntries.count)]))
        }
    }

    // MARK: Groups

    /// Schedules a group commit, unless one is already scheduled.
    func schedule() {
        let isNew = state.withLock { state in
            if state.isScheduled || state.isClosed { return false }
            state.isScheduled = true
            return true
        }
        if isNew { writing.async { self.writeGroups() } }
    }

    /// Waits briefly to batch concurrent writes, because a commit costs as much as several writes.
    ///
    /// A lone writer is not delayed. With `Sync.always`, the sync itself already batches enough.
    private func waitForOthers() {
        guard settings.sync == .interval, state.withLock({ $0.hadConcurrentWriters || $0.waiters.count > 1 }) else {
            return
        }
        usleep(settings.gatheringMicroseconds)
    }

    private func writeGroups() {
        while true {
            waitForOthers()
            let written = disk.withLock { disk -> (group: Int, error: SQLiteError?)? in
                beginGroup().map { ($0, stalls.track { write(&disk) }) }
            }
            guard let written else { return }
            let isDone = finish(written.group, written.error)
            if isDone { break }
        }
        stalls.track(checkpointLog)
    }

    /// Returns the number of the next group, or nil after closing. The caller must hold the `disk` lock, so that groups
    /// are ordered with respect to failures.
    private func beginGroup() -> Int? {
        state.withLock { state in
            guard !state.isClosed else { return nil }
            state.begun += 1
            return state.begun
        }
    }

    /// Writes the pending changes. Returns the error, or nil on success.
    private func write(_ disk: inout Disk) -> SQLiteError? {
        do throws(SQLiteError) {
            if disk.file == nil { try reopen(&disk) }
            guard disk.file != nil else { return nil }
            if disk.needsFullRewrite { try rewriteFile(&disk) }
            if let unwritten = disk.unwritten {
                try write(unwritten, &disk)
                disk.unwritten = nil
            }
            guard let group = registry.takeCommitGroup(after: disk.file?.history.through) else { return nil }
            do throws(SQLiteError) {
                try write(group, &disk)
            } catch {
                disk.unwritten = group
                throw error
            }
            return nil
        } catch {
            // A full disk leaves the file intact, so it can stay open.
            if error.kind != .full { (disk.file, disk.log) = (nil, nil) }
            if error.isUnsynced { disk.needsFullRewrite = true }
            return error
        }
    }

    /// Resets the WAL, rewrites the whole registry and syncs it.
    private func rewriteFile(_ disk: inout Disk) throws(SQLiteError) {
        // Truncate the WAL first: recovery stops at the first invalid frame, so old frames could hide the new group.
        try disk.file?.checkpointLog(truncating: true)
        registry.requestFullSnapshot()
        disk.unwritten = nil
        guard let group = registry.takeCommitGroup() else { return }
        do throws(SQLiteError) {
            try write(group, &disk)
            guard disk.log?.sync() == true else { throw Self.unsynced }
        } catch {
            // The group was taken from the journal but not persisted, so request it again.
            registry.requestFullSnapshot()
            throw error
        }
        disk.needsFullRewrite = false
    }

    static var unsynced: SQLiteError {
        SQLiteError(code: 1034, message: "cannot sync the write-ahead log: \(OpenFile.reason)")
    }

    private func write(_ group: CommitGroup, _ disk: inout Disk) throws(SQLiteError) {
        var metadata = disk.metadata
        reserve(for: group.revision, &metadata)
        guard let file = disk.file else { return }
        let changes = changes(through: group.revision, after: file.history.through)
        if let revisionRanges = changes.last?.revisionRanges { metadata.revisionRanges = revisionRanges }
        let notes = state.withLock { $0.notes }
        guard file.needs(group, metadata) || !changes.isEmpty || !notes.isEmpty else {
            return persistedPosition.store(group.position, ordering: .releasing)
        }
        try disk.file?.write(group, metadata: metadata, changes: changes, notes: notes) { entries(at: $0) }
        state.withLock { state in for (key, note) in notes where state.notes[key] == note { state.notes[key] = nil } }
        disk.metadata = metadata
        reserved.store(metadata.reserved, ordering: .relaxed)
        if disk.log == nil {
            guard let log = directory.openLog() else {
                throw SQLiteError(code: 14, message: "cannot open the write-ahead log: \(OpenFile.reason)")
            }
            disk.log = log
        }
        persistedPosition.store(group.position, ordering: .releasing)
        let rows = (disk.file?.rowsWritten ?? 0) - file.rowsWritten
        state.withLock { state in
            state.hasUnsynced = settings.sync == .interval
            state.counts.groups += 1
            state.counts.rows += rows
            if settings.sync == .always { state.counts.syncs += 1 }
        }
    }

    /// Reopens the database after a failure. A missing or damaged file is recreated from the registry.
    private func reopen(_ disk: inout Disk) throws(SQLiteError) {
        do throws(DataDirectoryError) {
            try directory.relock(disk.fileStatus)
        } catch {
            throw SQLiteError(code: 14, message: "\(error)")
        }
        var file = directory.has(disk.fileStatus) ? try directory.reopen(disk.metadata) : nil
        if file == nil {
            do throws(DataDirectoryError) {
                let found = try directory.open()
                if let damage = found.damage { logger.error("\(damage)", metadata: ["file": "\(directory.file)"]) }
                file = found.file
                file?.forgetHistory()
            } catch {
                throw error.outOfSpace ?? SQLiteError(code: 14, message: "\(error)")
            }
            registry.requestFullSnapshot()
            writeAllNotes()
            disk.unwritten = nil
        }
        try file?.prepareForGroupCommits(syncsAlways: settings.sync == .always)
        disk.fileStatus = directory.currentFile
        disk.file = file
    }

    /// Records the result of a group and resumes its waiters. Returns false if other callers are still waiting.
    func finish(_ group: Int, _ error: SQLiteError?, isScheduled: Bool = true) -> Bool {
        let (ready, isDone, healthChange) = state.withLock { state -> ([Waiter], Bool, HealthChange?) in
            var healthChange: HealthChange?
            // Update the registry under the lock, so that failures and recoveries from two threads stay in order.
            if let error {
                if state.failure == nil {
                    registry.setPersistenceFailure(Self.refusal("\(error)"), sameValuePutsThrough: sameValuePutsThrough)
                    healthChange = .failed("\(error)")
                }
                state.failure = "\(error)"
                state.lastBeforeFailure = max(state.lastBeforeFailure, group)
                state.counts.failures += 1
            } else if state.failure != nil, group > state.lastBeforeFailure {
                if !state.isClosing { registry.setPersistenceFailure(nil) }
                state.failure = nil
                healthChange = .recovered
            }
            let ready = error == nil ? state.waiters.filter { $0.group <= group } : state.waiters
            state.waiters = error == nil ? state.waiters.filter { $0.group > group } : []
            state.hadConcurrentWriters = ready.count > 1
            let isDone = state.waiters.isEmpty
            if isDone, isScheduled { state.isScheduled = false }
            return (ready, isDone, healthChange)
        }
        logHealthChange(healthChange)
        let refusal = error.map { Self.refusal("\($0)") }
        for waiter in ready { waiter.done(refusal) }
        return isDone
    }

    private enum HealthChange {
        case failed(String)
        case recovered
    }

    private func logHealthChange(_ healthChange: HealthChange?) {
        switch healthChange {
        case .failed(let reason):
            logger.error(
                "cannot write to the data directory; refusing writes until it recovers, still serving reads",
                metadata: ["file": "\(directory.file)", "reason": "\(reason)"])
        case .recovered:
            logger.notice("data directory is writable again; accepting writes", metadata: ["file": "\(directory.file)"])
        case nil: break
        }
    }

    private static func refusal(_ reason: String) -> RegistryError {
        .unavailable(
            reason: "writes are refused because the data directory cannot be written: \(reason)", retryAfterSeconds: 1)
    }

    // MARK: The file

    /// Enters the failed state if `registry.db` was deleted or replaced.
    func checkFile() {
        // Check under the lock, because a slow group in progress may reopen a file that has reappeared.
        let isSame = disk.withLock { $0.file == nil || directory.has($0.fileStatus) }
        if !isSame { fail(SQLiteError(code: 14, message: "registry.db was deleted or replaced")) }
    }

    /// Marks the database as unwritable. The next group reopens it.
    ///
    /// - Parameter needsFullRewrite: Whether earlier writes may not have reached the disk, so that everything must be
    ///   rewritten.
    func fail(_ error: SQLiteError, needsFullRewrite: Bool = false) {
        let group = disk.withLock { disk in
            disk.file = nil
            disk.log = nil
            if needsFullRewrite { disk.needsFullRewrite = true }
            return state.withLock { $0.begun }
        }
        _ = finish(group, error, isScheduled: false)
    }

    /// Writes the remaining changes and closes the database. Nothing is persisted afterwards.
    func close() {
        writing.sync { writeGroups() }
        // From here on, clients must not see any revision that will not be in the file.
        state.withLock { state in
            state.isClosing = true
            registry.setPersistenceFailure(
                Self.stopping, sameValuePutsThrough: registry.revision, acceptsHealthUpdates: false)
        }
        writing.sync { writeGroups() }
        let late = state.withLock { state in
            state.isClosed = true
            defer { state.waiters = [] }
            return state.waiters
        }
        // These callers arrived after the final group, so their writes will not be persisted.
        for waiter in late { waiter.done(Self.stopping) }
        // Wait for any group that started meanwhile, which would otherwise reopen the closed file.
        writing.sync {}
        let isComplete = disk.withLock { disk -> Bool in
            let isComplete = disk.unwritten == nil && disk.file?.history.through == registry.revision && isSettled
            do throws(SQLiteError) {
                try disk.file?.checkpointLog(truncating: true)
            } catch {
                logger.warning("failed to checkpoint the write-ahead log", metadata: ["reason": "\(error)"])
            }
            disk.file = nil
            disk.log = nil
            return isComplete
        }
        if isComplete { directory.seal() }
    }
}
