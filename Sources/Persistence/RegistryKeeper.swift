import Basics
import Dispatch
import Glibc
package import Logging
package import RegistryStore
import Synchronization

/// Keeps a registry on a disk: writes what changed in groups, each one transaction, and says when a write is safe.
///
/// Whoever has applied a write and waits in `settle` is told when the group with it is in SQLite's log: then it
/// survives the end of the process. With `Sync.always` the log was synced before, and it survives the loss of power;
/// with `.interval` the log is synced once a second, so that this long may be lost to one. Writes that come while a
/// group is written make the next one, so that a group is as large as the disk is slow.
///
/// When the disk fails the registry refuses what would have to be kept (`unavailable`) and goes on with the rest:
/// reads, DNS, heartbeats, equal puts, expiry. The group that failed is tried again every second; nothing that was
/// acknowledged waits in it.
package final class RegistryKeeper: Sendable {
    /// When the log is synced, relative to the reply.
    package enum Sync: String, Sendable {
        case always
        case interval
    }

    /// How the registry came back.
    package struct Start: Sendable {
        package let entries: Int
        package let tombstones: Int
        /// Kept entries that found no room in the registry.
        package let refused: Int
        package let damage: DataDirectory.Damage?
        /// The facts that the file had before.
        package let facts: KeptFacts
    }

    /// Bounds and times.
    package struct Settings: Sendable {
        package var sync: Sync
        /// Entries that wait to be written; doors wait for room beyond it.
        package var waitingMax = 65_536
        /// Entries that wait at most, whoever wrote them: with more, all of the registry is written anew.
        package var notedMax = 1_048_576
        /// Bytes of the log, as an estimate, from which on it is copied into the file.
        package var logBytesMax = 16 << 20
        /// How often the log is synced with `Sync.interval`, and what waits without anybody waiting for it is written.
        package var syncPause: Duration = .seconds(1)
        package var groupPause: Duration = .milliseconds(100)
        /// How long a group waits for others who write at the same time, with `Sync.interval`.
        package var gatheringMicroseconds: UInt32 = 100
        /// How many revisions are reserved ahead, and how few may be left.
        package var reservedAhead: Int64 = 200_000
        package var reservedLeft: Int64 = 100_000
        /// How few are left when equal puts take no more while the disk fails. Expiry and other nodes' operations do.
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
    /// Waits for the disk where groups do not.
    let syncing = DispatchQueue(label: "regdns.data.sync")
    /// Held while a group is written.
    let disk: Mutex<Disk>
    /// The journal's position up to which everything is kept.
    private let keptPosition = Atomic<Int>(0)
    /// The greatest revision that the file has reserved.
    private let reserved: Atomic<Int64>

    /// What only the writing queue needs.
    struct Disk: Sendable {
        /// Nil after a failure, until it can be opened again.
        var file: RegistryFile?
        /// The log, for syncs.
        var log: OpenFile?
        /// The identity of the file.
        var trace: FileTrace?
        /// A group that could not be written.
        var unwritten: KeptGroup?
        /// The disk has refused what the system had taken: after such an error Linux may take pages for written that
        /// are not, so that nothing written before is sure.
        var isDoubtful = false
        /// The log has outgrown what is usual, and somebody was told.
        var hasWarnedOfLog = false
        var facts: KeptFacts
    }

    struct State {
        var isScheduled = false
        var isClosed = false
        /// Nothing new is taken any more, whatever the disk does.
        var isClosing = false
        /// Groups begun.
        var begun = 0
        var waiters: [Waiter] = []
        /// Why the disk cannot be written; nil when it can.
        var failure: String?
        /// The last group that had begun when the disk failed. That it was written tells nothing of the disk since.
        var lastBeforeFailure = 0
        /// Whether several waited for the last group.
        var hadCompany = false
        var counts = KeeperCounts()
        var hasUnsynced = false
        /// Of doors, to be written with the next group.
        var notes: [[UInt8]: [UInt8]?] = [:]
        /// All that hold, also for a file that is made anew.
        var allNotes: [[UInt8]: [UInt8]] = [:]
    }

    struct Waiter {
        /// The group that has all that this one waits for.
        let group: Int
        let done: @Sendable (RegistryError?) -> Void
    }

    /// Opens the directory's file and gives the registry what it holds. The registry must be new.
    ///
    /// - Parameter layout: where keys of services lie, by which a file of another place is told.
    package static func open(
        _ directory: DataDirectory, registry: Registry, layout: String, settings: Settings, logger: Logger
    ) throws(DataDirectoryError) -> (keeper: RegistryKeeper, start: Start) {
        let (file, reading, damage, outOfSpace) = try directory.openOrRead(for: registry.reader)
        let isSound = damage == nil && reading.problems.isEmpty
        let isRenamed = reading.facts.node.map { $0 != registry.node } ?? false
        // A process that was killed may have told more than it kept: the last changes, in so far as nobody waited for
        // them, and equal puts. All of it is within what it had reserved.
        let refused = registry.restore(
            reading.content, history: isSound ? reading.history : nil, isRenamed: isRenamed,
            above: directory.wasSealed && isSound ? nil : reading.facts.reserved)
        registry.startJournal(countMax: settings.notedMax, isWhole: isRenamed || reading.content.hasUnnumbered)
        var facts = reading.facts
        (facts.node, facts.layout) = (registry.node, layout)
        // Without a trace, `reopen` salvages the file and writes the whole registry.
        let disk = Disk(file: nil, log: nil, trace: isSound ? directory.currentFile : nil, unwritten: nil, facts: facts)
        let keeper = RegistryKeeper(registry, directory, disk, reading.notes, settings, logger)
        // A file that was made anew has them not.
        if damage != nil { keeper.writeAllNotes() }
        if let file { try keeper.begin(with: file) }
        if let outOfSpace { _ = keeper.finish(0, outOfSpace, isScheduled: false) }
        let start = Start(
            entries: reading.content.entries.count - refused, tombstones: reading.content.tombstones.count,
            refused: refused, damage: damage, facts: reading.facts)
        Ahead.free(consume reading)
        return (keeper, start)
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
        reserved = Atomic(disk.facts.reserved)
        state.withLock { $0.allNotes = notes }
    }

    private func writeAllNotes() {
        state.withLock { state in
            state.notes.merge(state.allNotes.mapValues { .some($0) }) { waiting, _ in waiting }
        }
    }

    /// Makes the file ready for groups.
    private func begin(with file: RegistryFile) throws(DataDirectoryError) {
        do {
            try file.prepareForGroups(syncsAlways: settings.sync == .always)
        } catch {
            return try tolerateFullDisk(error)
        }
        let trace = directory.currentFile
        disk.withLock { disk in
            disk.file = file
            disk.trace = trace
        }
    }

    package var isSettled: Bool { keptPosition.load(ordering: .acquiring) == registry.journalPosition }

    // MARK: Revisions

    /// Reserves revisions. To be called before any is shown. On a full disk, writes are refused until this succeeds.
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

    private func reserve(for revision: Int64, _ facts: inout KeptFacts) {
        if revision > facts.reserved &- settings.reservedLeft { facts.reserved = revision &+ settings.reservedAhead }
    }

    /// The last revision that an equal put may take while no more can be reserved. Those of a cluster follow the clock,
    /// and so does the next process.
    private var equalPutsThrough: Int64 {
        registry.followsClock ? .max : reserved.load(ordering: .relaxed) &- settings.reservedForOthers
    }

    /// The changes through a group's revision that the file does not have.
    private func changes(through revision: Int64, after known: Int64?) -> [ChangesToKeep] {
        var parts: [ChangesToKeep] = []
        var known = known
        while known.map({ $0 < revision }) ?? true {
            let part = registry.changesToKeep(after: known, through: revision)
            parts.append(part)
            known = part.through
        }
        return parts
    }

    /// Entries looked up while the store is locked.
    private static let entriesAtOnce = 256

    private func entries(at places: [HistoryTable.Told]) -> [EntryNote] {
        stride(from: 0, to: places.count, by: Self.entriesAtOnce).flatMap { start in
            registry.notes(of: Array(places[start..<min(start + Self.entriesAtOnce, places.count)]))
        }
    }

    // MARK: Groups

    /// Has what waits written soon.
    func schedule() {
        let isNew = state.withLock { state in
            if state.isScheduled || state.isClosed { return false }
            state.isScheduled = true
            return true
        }
        if isNew { writing.async { self.writeGroups() } }
    }

    /// Gives others who write at the same time a moment to join: a group costs as much as several writes. Who writes
    /// alone waits for nobody, and a disk that is waited for gathers enough.
    private func waitForOthers() {
        guard settings.sync == .interval, state.withLock({ $0.hadCompany || $0.waiters.count > 1 }) else { return }
        usleep(settings.gatheringMicroseconds)
    }

    private func writeGroups() {
        while true {
            waitForOthers()
            let written = disk.withLock { disk -> (group: Int, error: SQLiteError?)? in
                beginGroup().map { ($0, write(&disk)) }
            }
            guard let written else { return }
            let isDone = finish(written.group, written.error)
            if isDone { break }
        }
        shortenLog()
    }

    /// The number of the next group; nil: there is none any more. Only who has the disk begins one, so that it is known
    /// which came before a failure.
    private func beginGroup() -> Int? {
        state.withLock { state in
            guard !state.isClosed else { return nil }
            state.begun += 1
            return state.begun
        }
    }

    /// Writes what waits; nil when nothing was in the way.
    private func write(_ disk: inout Disk) -> SQLiteError? {
        do throws(SQLiteError) {
            if disk.file == nil { try reopen(&disk) }
            guard disk.file != nil else { return nil }
            if disk.isDoubtful { try writeWhole(&disk) }
            if let unwritten = disk.unwritten {
                try write(unwritten, &disk)
                disk.unwritten = nil
            }
            guard let group = registry.takeGroup(after: disk.file?.history.through) else { return nil }
            do throws(SQLiteError) {
                try write(group, &disk)
            } catch {
                disk.unwritten = group
                throw error
            }
            return nil
        } catch {
            // A full disk leaves the file as it is.
            if error.kind != .full { (disk.file, disk.log) = (nil, nil) }
            if error.isUnsynced { disk.isDoubtful = true }
            return error
        }
    }

    /// Writes all of the registry anew, to a log that begins anew, and waits for the disk.
    private func writeWhole(_ disk: inout Disk) throws(SQLiteError) {
        // What is left of the log would be in front of the new group, which counts only if all before it is sound.
        try disk.file?.shortenLog(truncating: true)
        registry.keepWhole()
        disk.unwritten = nil
        guard let group = registry.takeGroup() else { return }
        do throws(SQLiteError) {
            try write(group, &disk)
            guard disk.log?.sync() == true else { throw Self.unsynced }
        } catch {
            // Taken from the journal, and not kept.
            registry.keepWhole()
            throw error
        }
        disk.isDoubtful = false
    }

    static var unsynced: SQLiteError {
        SQLiteError(code: 1034, message: "cannot sync the write-ahead log: \(OpenFile.reason)")
    }

    private func write(_ group: KeptGroup, _ disk: inout Disk) throws(SQLiteError) {
        var facts = disk.facts
        reserve(for: group.revision, &facts)
        guard let file = disk.file else { return }
        let changes = changes(through: group.revision, after: file.history.through)
        if let stretches = changes.last?.stretches { facts.stretches = stretches }
        let notes = state.withLock { $0.notes }
        guard file.needs(group, facts) || !changes.isEmpty || !notes.isEmpty else {
            return keptPosition.store(group.position, ordering: .releasing)
        }
        try disk.file?.write(group, facts: facts, changes: changes, notes: notes) { entries(at: $0) }
        state.withLock { state in for (key, note) in notes where state.notes[key] == note { state.notes[key] = nil } }
        disk.facts = facts
        reserved.store(facts.reserved, ordering: .relaxed)
        if disk.log == nil {
            guard let log = directory.openLog() else {
                throw SQLiteError(code: 14, message: "cannot open the write-ahead log: \(OpenFile.reason)")
            }
            disk.log = log
        }
        keptPosition.store(group.position, ordering: .releasing)
        let rows = (disk.file?.rowsWritten ?? 0) - file.rowsWritten
        state.withLock { state in
            state.hasUnsynced = settings.sync == .interval
            state.counts.groups += 1
            state.counts.rows += rows
            if settings.sync == .always { state.counts.syncs += 1 }
        }
    }

    /// Opens the file again after a failure. One that is gone or damaged is made anew of what the registry has.
    private func reopen(_ disk: inout Disk) throws(SQLiteError) {
        do throws(DataDirectoryError) {
            try directory.takeAgain(disk.trace)
        } catch {
            throw SQLiteError(code: 14, message: "\(error)")
        }
        var file = directory.has(disk.trace) ? try directory.reopen(disk.facts) : nil
        if file == nil {
            do throws(DataDirectoryError) {
                let found = try directory.open()
                if let damage = found.damage { logger.error("\(damage)", metadata: ["file": "\(directory.file)"]) }
                file = found.file
                file?.forgetHistory()
            } catch {
                throw error.outOfSpace ?? SQLiteError(code: 14, message: "\(error)")
            }
            registry.keepWhole()
            writeAllNotes()
            disk.unwritten = nil
        }
        try file?.prepareForGroups(syncsAlways: settings.sync == .always)
        disk.trace = directory.currentFile
        disk.file = file
    }

    /// Tells who waited for a group; false when there is more to do at once.
    func finish(_ group: Int, _ error: SQLiteError?, isScheduled: Bool = true) -> Bool {
        let (ready, isDone, news) = state.withLock { state -> ([Waiter], Bool, News?) in
            var news: News?
            // The registry hears of it under the lock: two threads' news may not overtake each other.
            if let error {
                if state.failure == nil {
                    registry.refuseKeeping(Self.refusal("\(error)"), equalPutsThrough: equalPutsThrough)
                    news = .failed("\(error)")
                }
                state.failure = "\(error)"
                state.lastBeforeFailure = max(state.lastBeforeFailure, group)
                state.counts.failures += 1
            } else if state.failure != nil, group > state.lastBeforeFailure {
                if !state.isClosing { registry.refuseKeeping(nil) }
                state.failure = nil
                news = .recovered
            }
            let ready = error == nil ? state.waiters.filter { $0.group <= group } : state.waiters
            state.waiters = error == nil ? state.waiters.filter { $0.group > group } : []
            state.hadCompany = ready.count > 1
            let isDone = state.waiters.isEmpty
            if isDone, isScheduled { state.isScheduled = false }
            return (ready, isDone, news)
        }
        tell(news)
        let refusal = error.map { Self.refusal("\($0)") }
        for waiter in ready { waiter.done(refusal) }
        return isDone
    }

    private enum News {
        case failed(String)
        case recovered
    }

    private func tell(_ news: News?) {
        switch news {
        case .failed(let reason):
            logger.error(
                "cannot write to the data directory; refusing writes until it recovers, still serving reads",
                metadata: ["file": "\(directory.file)", "reason": "\(reason)"])
        case .recovered:
            logger.notice("data directory is writable again; accepting writes", metadata: ["file": "\(directory.file)"])
        case nil: break
        }
    }

    static let stopping = RegistryError.unavailable(reason: "the node is shutting down", retryAfterSeconds: 1)

    private static func refusal(_ reason: String) -> RegistryError {
        .unavailable(
            reason: "writes are refused because the data directory cannot be written: \(reason)", retryAfterSeconds: 1)
    }

    // MARK: The file

    /// Looks whether the file is still the one that has its name.
    func checkFile() {
        // Looked at under the lock: while this waits for a slow group, that one may open a file that has come back.
        let isSame = disk.withLock { $0.file == nil || directory.has($0.trace) }
        if !isSame { fail(SQLiteError(code: 14, message: "registry.db was deleted or replaced")) }
    }

    /// Treats the file as one that cannot be written; it is opened again with the next group.
    ///
    /// - Parameter isDoubtful: whether what was written before may not be on the disk: all of it is written anew.
    func fail(_ error: SQLiteError, isDoubtful: Bool = false) {
        let group = disk.withLock { disk in
            disk.file = nil
            disk.log = nil
            if isDoubtful { disk.isDoubtful = true }
            return state.withLock { $0.begun }
        }
        _ = finish(group, error, isScheduled: false)
    }

    /// Writes what is left and closes the file. Nothing is kept afterwards.
    func close() {
        writing.sync { writeGroups() }
        // Nothing may be told any more that the file does not hold.
        state.withLock { state in
            state.isClosing = true
            registry.refuseKeeping(Self.stopping, equalPutsThrough: registry.revision)
        }
        writing.sync { writeGroups() }
        let late = state.withLock { state in
            state.isClosed = true
            defer { state.waiters = [] }
            return state.waiters
        }
        // Those who came after that group have no other.
        for waiter in late { waiter.done(Self.stopping) }
        // One that began meanwhile must not find the file closed, and open it again.
        writing.sync {}
        let isWhole = disk.withLock { disk -> Bool in
            let isWhole = disk.unwritten == nil && disk.file?.history.through == registry.revision && isSettled
            do throws(SQLiteError) {
                try disk.file?.shortenLog(truncating: true)
            } catch {
                logger.warning("failed to checkpoint the write-ahead log", metadata: ["reason": "\(error)"])
            }
            disk.file = nil
            disk.log = nil
            return isWhole
        }
        if isWhole { directory.seal() }
    }
}
