import RegistryStore
import Synchronization

/// Why a data directory cannot be used.
package struct DataDirectoryError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file or directory.
    package let path: String
    package let reason: String
    /// What the user can do about it.
    package let remedy: String
    /// Set if the cause is a full disk, which may clear without a restart.
    var outOfSpace: SQLiteError?

    package var description: String { "\(path): \(reason); \(remedy)" }
}

/// The directory that keeps a registry over restarts, taken by this process alone until it is let go of.
///
/// | file | what |
/// |---|---|
/// | `registry.db`, `-wal`, `-shm` | the SQLite file, its log, and the log's index |
/// | `lock` | locked by the process that uses the directory, and has its mark; then the seal of one that ended |
/// | `registry.db-damaged-<time>` | a file that could not be read whole, with what its log had |
/// | `discarded/<time>` | a data directory with the entries that replication discarded at that time |
/// | `registry.db.new`, `registry.db.salvaged` | on the way to becoming `registry.db` |
package final class DataDirectory: Sendable {
    package let path: String
    private let lock: Mutex<OpenFile>
    /// Whether the process before has ended in order and nobody has touched the file since: then it holds all that was
    /// ever told. A backup that was put back does not.
    package let wasSealed: Bool

    var file: String { path + "/registry.db" }
    private var newFile: String { file + ".new" }
    private var salvagedFile: String { file + ".salvaged" }

    /// What was found damaged.
    package struct Damage: Sendable, Hashable, CustomStringConvertible {
        /// Where the damaged file is now.
        package let movedTo: String
        package let problems: [String]
        package let entriesKept: Int

        package var description: String {
            "registry.db is damaged: \(problems.joined(separator: "; ")); recovered \(entriesKept) entries and moved "
                + "the damaged file to \(movedTo)"
        }
    }

    /// Makes the directory if need be, and takes it.
    package init(path: String) throws(DataDirectoryError) {
        self.path = path
        guard FileNames.makeFolder(path) else {
            throw DataDirectoryError(
                path: path, reason: "cannot be created: \(OpenFile.reason)",
                remedy: "use a directory that this user can create and write to")
        }
        let lock = try Self.takeLock(path)
        let seal = lock.text
        wasSealed = !seal.isEmpty && seal == Self.seal(of: path + "/registry.db")
        // Before anything is told that the file may not hold: a power cut must not bring the seal back.
        // On a full disk, removing the seal is enough; `takeAgain` writes the mark later.
        guard lock.replace(with: mark) || seal.isEmpty || lock.replace(with: "") else {
            throw DataDirectoryError(
                path: path + Self.lockName, reason: "cannot be written: \(OpenFile.reason)",
                remedy: "free some disk space or check the disk for errors")
        }
        self.lock = Mutex(lock)
    }

    /// What `lock` holds while this process uses the directory, so that it knows its own again.
    private let mark = "used by \(UInt64.random(in: 1 ... .max))"
    private static let lockName = "/lock"

    private static func takeLock(_ path: String) throws(DataDirectoryError) -> OpenFile {
        guard let lock = OpenFile(path + lockName, creating: true) else {
            throw DataDirectoryError(
                path: path + lockName, reason: "cannot be opened for writing: \(OpenFile.reason)",
                remedy: "check the directory's permissions and free space")
        }
        guard lock.lock() else {
            throw DataDirectoryError(
                path: path, reason: "is in use by another process",
                remedy: "stop that regdns process or use a different directory")
        }
        return lock
    }

    /// Takes what has the directory's name now, when that is another one and is empty, or has come back. What another
    /// process has kept there is not touched, whether that still runs or not.
    ///
    /// - Parameter last: the file that this process has written last.
    func takeAgain(_ last: FileTrace?) throws(DataDirectoryError) {
        try lock.withLock { (lock) throws(DataDirectoryError) in
            let named = FileTrace(path + Self.lockName)
            if let named, lock.trace?.isSame(as: named) == true {
                // There may have been no room for it.
                if lock.text != mark { _ = lock.replace(with: mark) }
                return
            }
            let isOwn = named == nil ? has(last) : OpenFile(path + Self.lockName, creating: false)?.text == mark
            guard isOwn || FileTrace(file) == nil else {
                throw DataDirectoryError(
                    path: path, reason: "was replaced by a directory with data from another process",
                    remedy: "restart regdns to use that data, or empty the directory")
            }
            lock = try Self.takeLock(path)
            _ = lock.replace(with: mark)
        }
    }

    /// Notes that the file is closed and holds all that was told.
    func seal() {
        // Without it the next process takes this one's end for a crash, and leaves out some revisions.
        if let seal = Self.seal(of: file) { _ = lock.withLock { $0.replace(with: seal) } }
    }

    /// Nil when there is no file, or when a part of it is in a log.
    private static func seal(of file: String) -> String? {
        guard FileTrace(file + "-wal").map({ $0.octets == 0 }) ?? true else { return nil }
        return FileTrace(file)?.description
    }

    // MARK: Opening

    /// Opens the file, or makes it, and reads it. A damaged file is moved aside, and what could be read of it kept.
    ///
    /// - Parameter reader: that of the registry which will have what is there.
    func open(
        for reader: ValueReader? = nil
    ) throws(DataDirectoryError) -> (file: RegistryFile, reading: FileReading, damage: Damage?) {
        do throws(SQLiteError) {
            try finishSalvage()
            var problem: String?
            if exists(file) {
                if let sound = try openSound(&problem, reader) { return (sound.file, sound.reading, nil) }
            } else if exists(file + "-wal") {
                return try salvage(FileReading(), problems: ["registry.db is missing but its write-ahead log exists"])
            } else {
                try make(KeptContent(), KeptFacts(), at: newFile)
                try move(newFile, to: file)
            }
            if let sound = try openSound(&problem, reader) { return (sound.file, sound.reading, nil) }
            let (reading, problems) = try readDamaged()
            return try salvage(reading, problems: Self.told(problems, first: problem))
        } catch {
            throw self.error(error)
        }
    }

    /// Reads as much of the file as possible without writing to the disk. A missing file counts as empty.
    func readInPlace(for reader: ValueReader?) throws(DataDirectoryError) -> FileReading {
        var reading = FileReading()
        guard let size = size(of: file) else { return reading }
        guard size > 0 else { return FileReading(problems: ["registry.db is empty"]) }
        do throws(SQLiteError) {
            let database = try SQLiteDatabase.readingInPlace(file)
            try check(database)
            reading = try database.readRegistry(for: reader)
        } catch {
            guard error.kind == .damaged else { throw self.error(error) }
            reading.problems = ["\(error)"]
        }
        return reading
    }

    /// Opens the file as it is; nil when it is damaged.
    func reopen(_ facts: KeptFacts) throws(SQLiteError) -> RegistryFile? {
        do throws(SQLiteError) {
            let database = try SQLiteDatabase(path: file, creating: false)
            try check(database)
            // A start on a full disk could not do this.
            try RegistryFile.upgrade(database)
            return try RegistryFile(database: database, facts: facts)
        } catch {
            guard error.kind == .damaged else { throw self.error(error).outOfSpace ?? error }
            return nil
        }
    }

    /// The log of the open file, and the disk knows where it is; nil when it is not there.
    func openLog() -> OpenFile? {
        guard let log = OpenFile(file + "-wal", creating: false), let directory = OpenFile(path, creating: false),
            directory.sync()
        else { return nil }
        return log
    }

    func error(_ error: SQLiteError) -> DataDirectoryError {
        if let refusal = Refusal(rawValue: error.message) {
            return DataDirectoryError(path: file, reason: refusal.reason, remedy: refusal.remedy)
        }
        // SQLite reports a file that cannot be created for lack of space like any other that it cannot open.
        let cause = [.denied, .other].contains(error.kind) && FileNames.isFull(path) ? SQLiteError.diskFull : error
        let remedy =
            switch cause.kind {
            case .denied: "give this user read and write access to the files in \(path)"
            case .busy: "close the program that holds the lock on it"
            case .full: "free some disk space"
            case .damaged, .other: "check the disk for errors or use a different directory"
            }
        return DataDirectoryError(
            path: file, reason: "cannot be used: \(cause)", remedy: remedy,
            outOfSpace: cause.kind == .full ? cause : nil)
    }

    /// Files that are nobody's to repair.
    private enum Refusal: String {
        /// None of SQLite's.
        private static let code: Int32 = -1

        case notOurs
        case newer

        var reason: String {
            switch self {
            case .notOurs: "is an SQLite database of another program"
            case .newer: "was written by a newer version of regdns"
            }
        }

        var remedy: String {
            switch self {
            case .notOurs: "use a directory that only regdns writes to"
            case .newer: "run that version or use a different directory"
            }
        }

        var error: SQLiteError { SQLiteError(code: Self.code, message: rawValue) }
    }

    /// What is wrong with a file: what was found when it was read as far as it can be, or else why it could not be
    /// opened before.
    static func told(_ problems: [String], first: String?) -> [String] {
        problems.isEmpty ? [first ?? "it could not be opened"] : problems
    }

    /// Nil when the file is damaged.
    ///
    /// - Parameter problem: why, unless it is known.
    private func openSound(
        _ problem: inout String?, _ reader: ValueReader?
    ) throws(SQLiteError) -> (file: RegistryFile, reading: FileReading)? {
        guard size(of: file) != 0 else { return nil }
        do throws(SQLiteError) {
            let database = try SQLiteDatabase(path: file, creating: false)
            try check(database)
            let reading = try database.readRegistry(for: reader)
            guard reading.problems.isEmpty else { return nil }
            // Not before: a damaged file is moved aside as it was.
            try RegistryFile.upgrade(database)
            return (try RegistryFile(database: database, facts: reading.facts), reading)
        } catch {
            guard error.kind == .damaged else { throw error }
            if problem == nil { problem = "\(error)" }
            return nil
        }
    }

    private func check(_ database: SQLiteDatabase) throws(SQLiteError) {
        let id = try database.integer("PRAGMA application_id") ?? 0
        let version = try database.integer("PRAGMA user_version") ?? 0
        guard id == RegistryFile.applicationID else { throw Refusal.notOurs.error }
        guard version <= RegistryFile.schemaVersion else { throw Refusal.newer.error }
    }

    // MARK: Damage

    /// What can be read of the file.
    private func readDamaged() throws(SQLiteError) -> (FileReading, [String]) {
        guard size(of: file) != 0 else { return (FileReading(), ["registry.db is empty"]) }
        do throws(SQLiteError) {
            let reading = try SQLiteDatabase(path: file, creating: false).readRegistry()
            return (reading, reading.problems)
        } catch {
            guard error.kind == .damaged else { throw error }
            return (FileReading(), ["\(error)"])
        }
    }

    /// Moves the damaged file aside and puts one with the sound part of it in its place. A crash at any point leaves
    /// the one or the other.
    private func salvage(
        _ reading: FileReading, problems: [String]
    ) throws(SQLiteError) -> (file: RegistryFile, reading: FileReading, damage: Damage?) {
        try make(reading.content, reading.facts, at: newFile)
        try move(newFile, to: salvagedFile)
        let aside = freeName(file + "-damaged-" + Self.timeText())
        let isThere = exists(file)
        // The file before its log: as long as it has its name, all of it can be read again.
        for suffix in ["", "-wal", "-shm"] where exists(file + suffix) { try move(file + suffix, to: aside + suffix) }
        try move(salvagedFile, to: file)
        let database = try SQLiteDatabase(path: file, creating: false)
        let damage = Damage(
            movedTo: isThere ? aside : aside + "-wal", problems: problems, entriesKept: reading.content.entries.count)
        return (try RegistryFile(database: database, facts: reading.facts), reading, damage)
    }

    /// Ends what a crash has interrupted.
    private func finishSalvage() throws(SQLiteError) {
        for suffix in ["", "-journal"] { FileNames.remove(newFile + suffix) }
        guard exists(salvagedFile) else { return }
        guard !exists(file) else {
            // The damaged file is still there and is read again.
            FileNames.remove(salvagedFile)
            return
        }
        // SQLite would take the damaged file's log for that of the new one.
        let aside = freeName(file + "-damaged-" + Self.timeText())
        for suffix in ["-wal", "-shm"] where exists(file + suffix) { try move(file + suffix, to: aside + suffix) }
        try move(salvagedFile, to: file)
    }

    private func make(_ content: KeptContent, _ facts: KeptFacts, at path: String) throws(SQLiteError) {
        FileNames.remove(path)
        try RegistryFile.create(path: path, content: content, facts: facts)
    }

    /// Moves a file, and has the disk know where it is.
    private func move(_ from: String, to: String) throws(SQLiteError) {
        guard FileNames.move(from, to: to) else {
            throw SQLiteError(code: 14, message: "cannot be moved to \(to): \(OpenFile.reason)")
        }
        guard let directory = OpenFile(path, creating: false), directory.sync() else {
            throw SQLiteError(code: 10, message: "cannot sync the directory: \(OpenFile.reason)")
        }
    }

    // MARK: Files

    private func exists(_ path: String) -> Bool { FileTrace(path) != nil }

    private func size(of path: String) -> Int? { FileTrace(path)?.octets }

    /// The file that has the name now; nil without one.
    var currentFile: FileTrace? { FileTrace(file) }

    /// Whether the file is still the one that it was, whatever was written to it.
    func has(_ last: FileTrace?) -> Bool {
        guard let now = currentFile, let last else { return false }
        return now.isSame(as: last)
    }

    func freeName(_ name: String) -> String {
        var free = name
        var count = 1
        while exists(free) {
            count += 1
            free = "\(name)-\(count)"
        }
        return free
    }

    /// The time in UTC as it stands in names of files: `20260131T235959Z`.
    static func timeText() -> String {
        let seconds = RegistryClock.system.unixMilliseconds() / 1000
        return CivilTime(unixMilliseconds: seconds * 1000).rfc3339.filter { $0 != "-" && $0 != ":" }
    }
}
