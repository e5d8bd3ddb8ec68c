import Basics
import Files
import FoundationEssentials
import RegistryStore
import SQLite
import Synchronization

/// An error that makes a data directory unusable.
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

/// The directory in which the registry is persisted. It is locked exclusively until this object is released.
///
/// It contains:
/// - `registry.db`, `-wal` and `-shm`: the SQLite database, its write-ahead log (WAL) and the WAL index.
/// - `lock`: locked by the running process. It holds a random marker that identifies that process or, after a clean
///   shutdown, the seal: a fingerprint of the database file's status that reveals later modifications.
/// - `registry.db-damaged-<time>`: a damaged database that was moved aside, with its WAL.
/// - `discarded/<time>`: a data directory with the entries that replication discarded at that time.
/// - `registry.db.new` and `registry.db.salvaged`: temporary files that are renamed to `registry.db`.
package final class DataDirectory: Sendable {
    package let path: String
    private let lock: Mutex<OpenFile>
    /// Whether the previous process shut down cleanly and the database has not been modified since.
    ///
    /// If so, it contains every revision that clients have seen. False for a restored backup.
    package let wasSealed: Bool

    var file: String { path + "/registry.db" }
    private var newFile: String { file + ".new" }
    private var salvagedFile: String { file + ".salvaged" }

    /// A report on a damaged database.
    package struct Damage: Sendable, Hashable, CustomStringConvertible {
        /// The path to which the damaged file was moved.
        package let movedTo: String
        package let problems: [String]
        package let entriesRecovered: Int

        package var description: String {
            "registry.db is damaged: \(problems.joined(separator: "; ")); recovered \(entriesRecovered) entries and "
                + "moved the damaged file to \(movedTo)"
        }
    }

    /// Creates the directory if necessary and locks it.
    package init(path: String) throws(DataDirectoryError) {
        self.path = path
        guard FileOperations.makeDirectory(path) else {
            throw DataDirectoryError(
                path: path, reason: "cannot be created: \(OpenFile.reason)",
                remedy: "use a directory that this user can create and write to")
        }
        let lock = try Self.takeLock(path)
        let seal = lock.text
        wasSealed = !seal.isEmpty && seal == Self.seal(of: path + "/registry.db")
        // Remove the seal durably before clients can see unpersisted changes, so that a power failure cannot bring it
        // back. On a full disk it is enough to empty the file; `relock` writes the marker later.
        guard lock.replace(with: ownerMarker) || seal.isEmpty || lock.replace(with: "") else {
            throw DataDirectoryError(
                path: path + Self.lockName, reason: "cannot be written: \(OpenFile.reason)",
                remedy: "free some disk space or check the disk for errors")
        }
        self.lock = Mutex(lock)
    }

    /// The marker that this process writes to `lock`, so that it can recognise its own directory later.
    private let ownerMarker = "used by \(UInt64.random(in: 1 ... .max))"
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

    /// Locks the directory again after it or its lock file was replaced.
    ///
    /// Succeeds if the directory at `path` has no database or belongs to this process. Throws if it holds another
    /// process's data, whether or not that process is still running.
    ///
    /// - Parameter last: The database file that this process last wrote.
    func relock(_ last: FileStatus?) throws(DataDirectoryError) {
        try lock.withLock { (lock) throws(DataDirectoryError) in
            let named = FileStatus(path + Self.lockName)
            if let named, lock.status?.isSame(as: named) == true {
                // The disk may have been too full to write the marker earlier.
                if lock.text != ownerMarker { _ = lock.replace(with: ownerMarker) }
                return
            }
            let isOwn = named == nil ? has(last) : OpenFile(path + Self.lockName, creating: false)?.text == ownerMarker
            guard isOwn || FileStatus(file) == nil else {
                throw DataDirectoryError(
                    path: path, reason: "was replaced by a directory with data from another process",
                    remedy: "restart regdns to use that data, or empty the directory")
            }
            lock = try Self.takeLock(path)
            _ = lock.replace(with: ownerMarker)
        }
    }

    /// Records a clean shutdown: the database is closed and contains every revision that clients have seen.
    func seal() {
        // Failure is harmless: without a seal, the next process assumes a crash and skips some revisions.
        if let seal = Self.seal(of: file) { _ = lock.withLock { $0.replace(with: seal) } }
    }

    /// Returns the seal for a database file, or nil if the file is missing or its WAL is not empty.
    private static func seal(of file: String) -> String? {
        guard FileStatus(file + "-wal").map({ $0.size == 0 }) ?? true else { return nil }
        return FileStatus(file)?.description
    }

    /// Makes the files with registry data private to their owner. Those of an earlier release or a restored copy may
    /// be readable by other users. The directory itself may be shared, so its mode stays.
    ///
    /// - Returns: An error for each file whose mode cannot be changed.
    func restrictToOwner() -> [DataDirectoryError] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? ["registry.db", "registry.db-wal"]
        return names.filter { $0.hasPrefix("registry.db") || $0 == "discarded" }.compactMap { name in
            guard !FileOperations.restrictToOwner(path + "/" + name) else { return nil }
            return DataDirectoryError(
                path: path + "/" + name, reason: "is accessible to other users, and chmod failed: \(OpenFile.reason)",
                remedy: "make the user that runs regdns its owner")
        }
    }

    // MARK: Opening

    /// Opens or creates the database and reads it. A damaged file is moved aside after its readable rows are salvaged.
    ///
    /// - Parameter reader: The value reader of the registry that will load the entries.
    func open(
        for reader: ValueReader? = nil
    ) throws(DataDirectoryError) -> (file: RegistryFile, reading: FileContents, damage: Damage?) {
        do throws(SQLiteError) {
            try finishSalvage()
            var problem: String?
            if exists(file) {
                if let opened = try openIfIntact(&problem, reader) { return (opened.file, opened.reading, nil) }
            } else if exists(file + "-wal") {
                return try salvage(FileContents(), problems: ["registry.db is missing but its write-ahead log exists"])
            } else {
                try make(DurableContent(), DatabaseMetadata(), at: newFile)
                try move(newFile, to: file)
            }
            if let opened = try openIfIntact(&problem, reader) { return (opened.file, opened.reading, nil) }
            let (reading, problems) = try readDamaged()
            return try salvage(reading, problems: Self.problemSummary(problems, first: problem))
        } catch {
            throw self.error(error)
        }
    }

    /// Reads as much of the file as possible without writing to the disk. A missing file counts as empty.
    func readInPlace(for reader: ValueReader?) throws(DataDirectoryError) -> FileContents {
        var reading = FileContents()
        guard let size = size(of: file) else { return reading }
        guard size > 0 else { return FileContents(problems: ["registry.db is empty"]) }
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

    /// Opens the database without reading its rows. Returns nil if it is damaged.
    func reopen(_ metadata: DatabaseMetadata) throws(SQLiteError) -> RegistryFile? {
        do throws(SQLiteError) {
            let database = try SQLiteDatabase(path: file, creating: false)
            try check(database)
            // The upgrade is still pending if the server started on a full disk.
            try RegistryFile.upgrade(database)
            return try RegistryFile(database: database, metadata: metadata)
        } catch {
            guard error.kind == .damaged else { throw self.error(error).outOfSpace ?? error }
            return nil
        }
    }

    /// Opens the WAL and syncs the directory so that the WAL's directory entry is durable. Returns nil if either fails.
    func openLog() -> OpenFile? {
        guard let log = OpenFile(file + "-wal", creating: false), let directory = OpenFile(path, creating: false),
            directory.sync()
        else { return nil }
        return log
    }

    /// Converts an SQLite error to one that tells the user what to do.
    func error(_ error: SQLiteError) -> DataDirectoryError {
        if let rejection = RejectionReason(rawValue: error.message) {
            return DataDirectoryError(path: file, reason: rejection.reason, remedy: rejection.remedy)
        }
        // SQLite reports a file that cannot be created for lack of space like any other that it cannot open.
        let cause =
            [.denied, .other].contains(error.kind) && FileOperations.isFull(path) ? SQLiteError.diskFull : error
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

    /// The reasons for rejecting a database that is intact but must not be used or salvaged.
    private enum RejectionReason: String {
        /// A result code that SQLite never returns.
        private static let code: Int32 = -1

        case foreignDatabase
        case newer

        var reason: String {
            switch self {
            case .foreignDatabase: "is an SQLite database of another program"
            case .newer: "was written by a newer version of regdns"
            }
        }

        var remedy: String {
            switch self {
            case .foreignDatabase: "use a directory that only regdns writes to"
            case .newer: "run that version or use a different directory"
            }
        }

        var error: SQLiteError { SQLiteError(code: Self.code, message: rawValue) }
    }

    /// Returns the problems to report: those found while salvaging or, if there are none, the error from the first
    /// attempt to open the file.
    static func problemSummary(_ problems: [String], first: String?) -> [String] {
        problems.isEmpty ? [first ?? "it could not be opened"] : problems
    }

    /// Opens and reads the database. Returns nil if it is damaged.
    ///
    /// - Parameter problem: Set to the SQLite error that revealed the damage, unless it is already set.
    private func openIfIntact(
        _ problem: inout String?, _ reader: ValueReader?
    ) throws(SQLiteError) -> (file: RegistryFile, reading: FileContents)? {
        guard size(of: file) != 0 else { return nil }
        do throws(SQLiteError) {
            let database = try SQLiteDatabase(path: file, creating: false)
            try check(database)
            let reading = try database.readRegistry(for: reader)
            guard reading.problems.isEmpty else { return nil }
            // Upgrade only after a successful read, so that a damaged file is moved aside unmodified.
            try RegistryFile.upgrade(database)
            return (try RegistryFile(database: database, metadata: reading.metadata), reading)
        } catch {
            guard error.kind == .damaged else { throw error }
            if problem == nil { problem = "\(error)" }
            return nil
        }
    }

    /// Throws if the database belongs to another program or has a newer format.
    private func check(_ database: SQLiteDatabase) throws(SQLiteError) {
        let id = try database.integer("PRAGMA application_id") ?? 0
        let version = try database.integer("PRAGMA user_version") ?? 0
        guard id == RegistryFile.applicationID else { throw RejectionReason.foreignDatabase.error }
        guard version <= RegistryFile.schemaVersion else { throw RejectionReason.newer.error }
    }

    // MARK: Damage

    /// Returns the readable part of a damaged database and the problems found.
    private func readDamaged() throws(SQLiteError) -> (FileContents, [String]) {
        guard size(of: file) != 0 else { return (FileContents(), ["registry.db is empty"]) }
        do throws(SQLiteError) {
            let reading = try SQLiteDatabase(path: file, creating: false).readRegistry()
            return (reading, reading.problems)
        } catch {
            guard error.kind == .damaged else { throw error }
            return (FileContents(), ["\(error)"])
        }
    }

    /// Moves the damaged database aside and replaces it with one that holds the salvaged rows. A crash at any point
    /// leaves one of the two.
    private func salvage(
        _ reading: FileContents, problems: [String]
    ) throws(SQLiteError) -> (file: RegistryFile, reading: FileContents, damage: Damage?) {
        try make(reading.content, reading.metadata, at: newFile)
        try move(newFile, to: salvagedFile)
        let damagedPath = unusedName(file + "-damaged-" + Self.timeText())
        let fileExists = exists(file)
        // Move the database before its WAL: while it still has its name, a restart must be able to read both again.
        for suffix in ["", "-wal", "-shm"] where exists(file + suffix) {
            try move(file + suffix, to: damagedPath + suffix)
        }
        try move(salvagedFile, to: file)
        let database = try SQLiteDatabase(path: file, creating: false)
        let damage = Damage(
            movedTo: fileExists ? damagedPath : damagedPath + "-wal", problems: problems,
            entriesRecovered: reading.content.entries.count)
        return (try RegistryFile(database: database, metadata: reading.metadata), reading, damage)
    }

    /// Completes or rolls back a salvage that a crash interrupted.
    private func finishSalvage() throws(SQLiteError) {
        for suffix in ["", "-journal"] { FileOperations.remove(newFile + suffix) }
        guard exists(salvagedFile) else { return }
        guard !exists(file) else {
            // The damaged file was not moved yet, so the salvage starts again.
            FileOperations.remove(salvagedFile)
            return
        }
        // Otherwise SQLite would apply the damaged file's WAL to the new database.
        let damagedPath = unusedName(file + "-damaged-" + Self.timeText())
        for suffix in ["-wal", "-shm"] where exists(file + suffix) { try move(file + suffix, to: damagedPath + suffix) }
        try move(salvagedFile, to: file)
    }

    private func make(_ content: DurableContent, _ metadata: DatabaseMetadata, at path: String) throws(SQLiteError) {
        FileOperations.remove(path)
        try RegistryFile.create(path: path, content: content, metadata: metadata)
    }

    /// Renames a file and syncs the directory to make the rename durable.
    private func move(_ from: String, to: String) throws(SQLiteError) {
        // The codes are SQLITE_CANTOPEN (14) and SQLITE_IOERR (10).
        guard FileOperations.move(from, to: to) else {
            throw SQLiteError(code: 14, message: "cannot be moved to \(to): \(OpenFile.reason)")
        }
        guard let directory = OpenFile(path, creating: false), directory.sync() else {
            throw SQLiteError(code: 10, message: "cannot sync the directory: \(OpenFile.reason)")
        }
    }

    // MARK: Files

    private func exists(_ path: String) -> Bool { FileStatus(path) != nil }

    private func size(of path: String) -> Int? { FileStatus(path)?.size }

    /// The identity of the file currently named `registry.db`, or nil if there is none.
    var currentFile: FileStatus? { FileStatus(file) }

    /// Returns whether `registry.db` is still the same file as `last`, regardless of its contents.
    func has(_ last: FileStatus?) -> Bool {
        guard let now = currentFile, let last else { return false }
        return now.isSame(as: last)
    }

    /// Returns `name`, with `-2`, `-3` and so on appended if that path exists.
    func unusedName(_ name: String) -> String {
        var free = name
        var count = 1
        while exists(free) {
            count += 1
            free = "\(name)-\(count)"
        }
        return free
    }

    /// Returns the current UTC time in the format used in file names: `20260131T235959Z`.
    static func timeText() -> String {
        let seconds = RegistryClock.system.unixMilliseconds() / 1000
        return CivilTime(unixMilliseconds: seconds * 1000).rfc3339.filter { $0 != "-" && $0 != ":" }
    }
}
