import Basics
import CSQLite
import Files

// This is the only file that calls SQLite.
//
// SAFETY (whole file):
// - `@unchecked Sendable`: connections are opened with SQLITE_OPEN_FULLMUTEX, so any thread may use them and their
//   statements. The owner of a statement uses its own lock to keep a sequence of calls together. A connection opened
//   with `isShared: false` must be used and released on one thread.
// - The `handle` of a connection or statement is valid from `init` to `deinit`. A statement retains its connection, so
//   the connection is closed after all its statements.
// - SQLite copies the bytes passed to `bind` (SQLITE_TRANSIENT) before the call returns.
// - Column data is copied before the next call on the statement, and its length is read after its address, as
//   sqlite3_column_blob requires.

/// A connection to an SQLite file.
@safe package final class SQLiteDatabase: @unchecked Sendable {
    fileprivate let handle: OpaquePointer
    package let path: String
    /// Whether other connections must not open the file while this one is open.
    package let isExclusive: Bool

    /// Opens a database. If `creating` is true, a missing file is created. If `isShared` is false, SQLite does not lock
    /// the connection, so only one thread may use it.
    package convenience init(path: String, creating: Bool, isShared: Bool = true) throws(SQLiteError) {
        // SQLite would create the file with mode 0644. It gives the WAL and the journal the mode of the database.
        if creating, path != ":memory:", FileStatus(path) == nil { _ = OpenFile(path, creating: true) }
        let mode = SQLITE_OPEN_READWRITE | (isShared ? SQLITE_OPEN_FULLMUTEX : SQLITE_OPEN_NOMUTEX)
        try self.init(path: path, name: path, flags: creating ? mode | SQLITE_OPEN_CREATE : mode, isExclusive: false)
    }

    /// Opens a file for reading without creating or growing any file. The caller must be the file's only user.
    package static func readingInPlace(_ path: String) throws(SQLiteError) -> SQLiteDatabase {
        guard FileStatus(path + "-wal") != nil else {
            // An immutable database needs neither a WAL nor its index.
            let escaped = String(
                decoding: PercentText.encode(path.utf8, where: PercentText.isUnreserved), as: UTF8.self)
            let flags = SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_FULLMUTEX
            return try SQLiteDatabase(path: path, name: "file:\(escaped)?immutable=1", flags: flags, isExclusive: true)
        }
        let database = try SQLiteDatabase(
            path: path, name: path, flags: SQLITE_OPEN_READWRITE | SQLITE_OPEN_FULLMUTEX, isExclusive: true)
        // In exclusive locking mode, the WAL index is kept on the heap instead of in the -shm file.
        try database.execute("PRAGMA locking_mode = EXCLUSIVE")
        return database
    }

    /// - Parameter name: the path or URI that SQLite opens.
    private init(path: String, name: String, flags: Int32, isExclusive: Bool) throws(SQLiteError) {
        self.path = path
        self.isExclusive = isExclusive
        var opened: OpaquePointer?
        let code = unsafe sqlite3_open_v2(name, &opened, flags | SQLITE_OPEN_EXRESCODE, nil)
        guard code == SQLITE_OK, let opened = unsafe opened else {
            let error = unsafe Self.error(code, opened)
            unsafe sqlite3_close_v2(opened)
            throw error
        }
        unsafe handle = opened
        unsafe sqlite3_busy_timeout(handle, 5_000)
    }

    deinit { unsafe sqlite3_close_v2(handle) }

    /// Executes SQL that returns no rows.
    package func execute(_ sql: String) throws(SQLiteError) {
        let code = unsafe sqlite3_exec(handle, sql, nil, nil, nil)
        guard code == SQLITE_OK else { throw unsafe Self.error(code, handle) }
    }

    /// The number in the first column of the first row; nil without a row.
    package func integer(_ sql: String) throws(SQLiteError) -> Int64? {
        let statement = try SQLiteStatement(self, sql)
        return try statement.step() ? statement.integer(0) : nil
    }

    /// Checkpoints as much of the WAL as readers allow, and returns the size of the WAL in pages.
    ///
    /// - Throws: A `busy` error if another process is checkpointing or, with `truncating`, if a reader prevents the WAL
    ///   from being reset.
    package func checkpoint(truncating: Bool) throws(SQLiteError) -> Int {
        let mode = truncating ? SQLITE_CHECKPOINT_TRUNCATE : SQLITE_CHECKPOINT_PASSIVE
        var pages: Int32 = 0
        let code = unsafe sqlite3_wal_checkpoint_v2(handle, nil, mode, &pages, nil)
        guard code & 0xff != SQLITE_BUSY else {
            throw SQLiteError(code: code, message: "another program is using the write-ahead log")
        }
        guard code == SQLITE_OK else { throw unsafe Self.error(code, handle) }
        return max(0, Int(pages))
    }

    /// Returns the number of pages that this connection has written to the WAL since the last call.
    package func takeWrittenPageCount() -> Int {
        var (pages, highWater): (Int32, Int32) = (0, 0)
        unsafe sqlite3_db_status(handle, SQLITE_DBSTATUS_CACHE_WRITE, &pages, &highWater, 1)
        return max(0, Int(pages))
    }

    /// Whether a transaction is open.
    package var isInTransaction: Bool { unsafe sqlite3_get_autocommit(handle) == 0 }

    fileprivate static func error(_ code: Int32, _ handle: OpaquePointer?) -> SQLiteError {
        let text = unsafe handle.map { unsafe String(cString: sqlite3_errmsg($0)) }
        return SQLiteError(code: code, message: text ?? (unsafe String(cString: sqlite3_errstr(code))))
    }
}

/// A prepared statement. Parameters count from 1, columns from 0.
@safe package final class SQLiteStatement: @unchecked Sendable {
    private let handle: OpaquePointer
    private let database: SQLiteDatabase

    package init(_ database: SQLiteDatabase, _ sql: String) throws(SQLiteError) {
        var prepared: OpaquePointer?
        let code = unsafe sqlite3_prepare_v3(
            database.handle, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &prepared, nil)
        guard code == SQLITE_OK, let prepared = unsafe prepared else {
            throw unsafe SQLiteDatabase.error(code, database.handle)
        }
        unsafe handle = prepared
        self.database = database
    }

    deinit { unsafe sqlite3_finalize(handle) }

    package func bind(_ index: Int32, _ number: Int64) throws(SQLiteError) {
        try check(unsafe sqlite3_bind_int64(handle, index, number))
    }

    package func bind(_ index: Int32, _ text: String?) throws(SQLiteError) {
        guard let text else { return try bindNull(index) }
        try check(unsafe sqlite3_bind_text(handle, index, text, Int32(clamping: text.utf8.count), Self.transient))
    }

    package func bind(_ index: Int32, _ bytes: [UInt8]?) throws(SQLiteError) {
        guard let bytes else { return try bindNull(index) }
        guard !bytes.isEmpty else { return try check(unsafe sqlite3_bind_zeroblob(handle, index, 0)) }
        let code = unsafe bytes.withUnsafeBytes {
            unsafe sqlite3_bind_blob(handle, index, $0.baseAddress, Int32(clamping: $0.count), Self.transient)
        }
        try check(code)
    }

    package func bindNull(_ index: Int32) throws(SQLiteError) { try check(unsafe sqlite3_bind_null(handle, index)) }

    /// Advances to the next row. Returns false if there is none.
    package func step() throws(SQLiteError) -> Bool {
        let code = unsafe sqlite3_step(handle)
        if code == SQLITE_ROW { return true }
        guard code == SQLITE_DONE else { throw unsafe SQLiteDatabase.error(code, database.handle) }
        return false
    }

    /// Executes a statement that returns no rows, and resets it.
    package func run() throws(SQLiteError) {
        defer { reset() }
        _ = try step()
    }

    /// Makes the statement ready to be run again.
    package func reset() {
        // The result only repeats the error of the last step, which was already thrown.
        _ = unsafe sqlite3_reset(handle)
    }

    package func integer(_ column: Int32) -> Int64 { unsafe sqlite3_column_int64(handle, column) }

    package func isNull(_ column: Int32) -> Bool { unsafe sqlite3_column_type(handle, column) == SQLITE_NULL }

    package func bytes(_ column: Int32) -> [UInt8] {
        guard let start = unsafe sqlite3_column_blob(handle, column) else { return [] }
        let count = Int(unsafe sqlite3_column_bytes(handle, column))
        return unsafe Array(UnsafeRawBufferPointer(start: start, count: count))
    }

    package func text(_ column: Int32) -> String {
        guard let start = unsafe sqlite3_column_blob(handle, column) else { return "" }
        let count = Int(unsafe sqlite3_column_bytes(handle, column))
        return unsafe String(decoding: UnsafeRawBufferPointer(start: start, count: count), as: UTF8.self)
    }

    private func check(_ code: Int32) throws(SQLiteError) {
        guard code == SQLITE_OK else { throw unsafe SQLiteDatabase.error(code, database.handle) }
    }

    /// SQLITE_TRANSIENT, which is a macro that Swift does not import.
    private static var transient: sqlite3_destructor_type {
        unsafe unsafeBitCast(Int(-1), to: sqlite3_destructor_type.self)
    }
}
