import Files
import RegistryStore
import SQLite

/// The history's SQLite database, in a file or in memory. Use it on one thread at a time.
final class HistoryFile {
    enum Value {
        case number(Int64)
        case text(String)
        case bytes([UInt8])
    }

    static let name: String = "history.db"
    static let pageBytes: Int = 4_096
    private static let format: Int64 = 1
    /// The most rows in one segment of `names`. Only the newest segment is written, and it fits in the page cache.
    private static let segmentRows: Int = 16_384
    /// The most gaps and earlier processes that are retained.
    static let maxGaps: Int64 = 100
    private static let maxRuns: Int64 = 1_000

    private static let schema: String = """
        CREATE TABLE chunks (id INTEGER PRIMARY KEY, tenant TEXT NOT NULL, lane INTEGER NOT NULL, own INTEGER NOT NULL,
            first INTEGER NOT NULL, last INTEGER NOT NULL, segment INTEGER NOT NULL, size INTEGER NOT NULL,
            records BLOB NOT NULL);
        CREATE INDEX chunks_by_time ON chunks (own, last, first);
        CREATE INDEX chunks_by_tenant ON chunks (tenant, own, last, first);
        CREATE INDEX chunks_by_lane ON chunks (tenant, lane, last);
        CREATE TABLE names (segment INTEGER, name INTEGER, own INTEGER, last INTEGER, chunk INTEGER,
            PRIMARY KEY (segment, name, own, last, chunk)) WITHOUT ROWID;
        CREATE TABLE usage (tenant TEXT, lane INTEGER, size INTEGER NOT NULL, evicted INTEGER NOT NULL,
            PRIMARY KEY (tenant, lane)) WITHOUT ROWID;
        CREATE TABLE gaps (id INTEGER PRIMARY KEY, since INTEGER NOT NULL, until INTEGER NOT NULL,
            reason TEXT NOT NULL);
        CREATE TABLE runs (id INTEGER PRIMARY KEY, origin INTEGER UNIQUE, written INTEGER NOT NULL,
            closed INTEGER NOT NULL);
        PRAGMA user_version = \(format);
        """

    let database: SQLiteDatabase
    /// Nil in memory.
    let path: String?
    /// The limit on the database, without its write-ahead log.
    let maxBytes: Int
    private let origin: Int64
    private let process: HistoryRun
    private let status: FileStatus?
    private var statements: [String: SQLiteStatement] = [:]
    private var segment: (number: Int64, rows: Int) = (0, 0)

    /// Opens or creates the database, and locks it.
    init(path: String?, maxBytes: Int, cacheBytes: Int, process: HistoryRun) throws(SQLiteError) {
        let logPages: Int = path == nil ? 0 : min(1_000, maxBytes / 16 / Self.pageBytes)
        database = try SQLiteDatabase(path: path ?? ":memory:", creating: true, isShared: false)
        self.path = path
        self.process = process
        // The log also holds the whole transaction that takes it past `logPages`.
        self.maxBytes = maxBytes - 2 * logPages * Self.pageBytes
        origin = Int64(bitPattern: process.origin)
        status = path.flatMap { FileStatus($0) }
        try database.execute("PRAGMA busy_timeout = 0; PRAGMA locking_mode = EXCLUSIVE")
        let format: Int64 = try database.integer("PRAGMA user_version") ?? 0
        guard format <= Self.format else { throw SQLiteError(code: 14, message: "a later release wrote the file") }
        if format == 0 {
            try database.execute("PRAGMA page_size = \(Self.pageBytes); PRAGMA auto_vacuum = INCREMENTAL")
        }
        try database.execute(
            """
            PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = \(logPages);
            PRAGMA journal_size_limit = \(logPages * Self.pageBytes); PRAGMA cache_size = -\(cacheBytes >> 10);
            PRAGMA temp_store = MEMORY; PRAGMA secure_delete = FAST
            """)
        if format == 0 { try database.execute("BEGIN; \(Self.schema) COMMIT") }
        let newest: Int64 = try numbers("SELECT max(segment) FROM names").first ?? 0
        segment = (
            newest, Int(try numbers("SELECT count(*) FROM names WHERE segment = ?", [.number(newest)]).first ?? 0)
        )
    }

    /// Whether the file was deleted or replaced, so that further writes would be lost.
    var isDetached: Bool {
        guard let path, let status else { return false }
        return FileStatus(path)?.isSame(as: status) != true
    }

    // MARK: Writing

    /// Runs `body` in a transaction, which also records how far this process has written.
    func write(at now: Int64, runningSince start: Int64, isLast: Bool = false, _ body: () throws(SQLiteError) -> Void)
        throws(SQLiteError)
    {
        try run("BEGIN IMMEDIATE")
        defer { if database.isInTransaction { try? database.execute("ROLLBACK") } }
        if try numbers("SELECT 1 FROM runs WHERE origin = ?", [.number(origin)]).isEmpty { try beginRun(at: start) }
        try body()
        try run(
            "UPDATE runs SET written = ?, closed = ? WHERE origin = ?",
            [.number(now), .number(isLast ? 1 : 0), .number(origin)])
        try run("COMMIT")
    }

    private func beginRun(at start: Int64) throws(SQLiteError) {
        let recorded: [UInt64] = try origins()
        let hasMissedRun: Bool = process.previousOrigin.map(recorded.contains) == false
        try run("SELECT written, closed FROM runs ORDER BY id DESC LIMIT 1") { row throws(SQLiteError) in
            let isClosed: Bool = row.integer(1) != 0
            let reason: String =
                hasMissedRun
                ? "the node ran without this history"
                : isClosed ? "the node was not running" : "the node did not shut down cleanly"
            if hasMissedRun || process.isMirror || !isClosed {
                try add(HistoryGap(since: row.integer(0) &+ 1, until: start - 1, reason: reason))
            }
            return false
        }
        try run("INSERT INTO runs VALUES (NULL, ?, 0, 0)", [.number(origin)])
        try run("DELETE FROM runs WHERE id <= last_insert_rowid() - \(Self.maxRuns)")
    }

    func add(_ chunk: HistoryChunk) throws(SQLiteError) {
        if segment.rows >= Self.segmentRows { segment = (segment.number &+ 1, 0) }
        segment.rows += chunk.names.count
        let (tenant, lane): (Value, Value) = (.text(chunk.group.tenant.text), .number(chunk.group.lane.rawValue))
        let (own, last): (Value, Value) = (.number(chunk.group.isOwn ? 1 : 0), .number(chunk.last.number))
        let size: Value = .number(Int64(chunk.storedBytes))
        try run(
            "INSERT INTO chunks VALUES (NULL, ?, ?, ?, ?, ?, ?, ?, ?)",
            [
                tenant, lane, own, .number(chunk.first.number), last, .number(segment.number), size,
                .bytes(chunk.records.bytes),
            ])
        try run(
            "INSERT OR IGNORE INTO names VALUES (?1, ?4, ?2, ?3, last_insert_rowid())",
            [.number(segment.number), own, last], forEachName: chunk.names, of: chunk.group.tenant)
        try run(
            "INSERT INTO usage VALUES (?1, ?2, ?3, 0) ON CONFLICT (tenant, lane) DO UPDATE SET size = size + ?3",
            [tenant, lane, size])
    }

    /// Records a gap, and joins it with one that ended just before for the same reason.
    func add(_ gap: HistoryGap) throws(SQLiteError) {
        let values: [Value] = [.number(gap.since), .number(gap.until), .text(gap.reason)]
        try run(
            "UPDATE gaps SET until = ?2 WHERE until BETWEEN ?1 - 2000 AND ?2 AND since <= ?1 AND reason = ?3", values)
        try run("INSERT INTO gaps SELECT NULL, ?1, ?2, ?3 WHERE changes() = 0", values)
        try run("DELETE FROM gaps WHERE id <= (SELECT max(id) FROM gaps) - \(Self.maxGaps)")
    }

    /// Returns the key of a tenant's name in `names`.
    static func key(of name: Int64, in tenant: Namespace) -> Int64 { name ^ RecordBytes.nameHash("/" + tenant.text) }

    // MARK: Statements

    /// Runs a statement, and calls `body` for each row until it returns false.
    func run(
        _ sql: String, _ values: [Value] = [], _ body: (SQLiteStatement) throws(SQLiteError) -> Bool = { _ in true }
    ) throws(SQLiteError) {
        let statement: SQLiteStatement = try prepared(sql, values)
        defer { statement.reset() }
        while try statement.step(), try body(statement) {}
    }

    /// Runs a statement for each name, whose key is the parameter after `values`.
    func run(_ sql: String, _ values: [Value], forEachName names: Set<Int64>, of tenant: Namespace) throws(SQLiteError)
    {
        let statement: SQLiteStatement = try prepared(sql, values)
        let salt: Int64 = Self.key(of: 0, in: tenant)
        for name in names {
            try statement.bind(Int32(values.count + 1), name ^ salt)
            try statement.run()
        }
    }

    /// Returns the first column of each row, unless it is null.
    func numbers(_ sql: String, _ values: [Value] = []) throws(SQLiteError) -> [Int64] {
        var numbers: [Int64] = []
        try run(sql, values) { row in
            if !row.isNull(0) { numbers.append(row.integer(0)) }
            return true
        }
        return numbers
    }

    private func prepared(_ sql: String, _ values: [Value]) throws(SQLiteError) -> SQLiteStatement {
        guard let statement = statements[sql] else {
            statements[sql] = try SQLiteStatement(database, sql)
            return try prepared(sql, values)
        }
        for (index, value) in zip(Int32(1)..., values) {
            switch value {
            case .number(let number): try statement.bind(index, number)
            case .text(let text): try statement.bind(index, text)
            case .bytes(let bytes): try statement.bind(index, bytes)
            }
        }
        return statement
    }
}
