import RegistryStore
import SQLite

/// The table `amendments`: the write that each amended entry derives from.
///
/// Older versions ignore it. The rows that they leave behind match no entry, and go with the next full snapshot.
struct AmendmentTable: Sendable {
    private let put: SQLiteStatement
    private let delete: SQLiteStatement

    static let schema: String = """
        CREATE TABLE IF NOT EXISTS amendments(origin INTEGER NOT NULL, sequence INTEGER NOT NULL,
          base_origin INTEGER NOT NULL, base_sequence INTEGER NOT NULL, checksum INTEGER NOT NULL,
          PRIMARY KEY(origin, sequence)) WITHOUT ROWID;
        """

    init(_ database: SQLiteDatabase) throws(SQLiteError) {
        put = try SQLiteStatement(database, "INSERT OR REPLACE INTO amendments VALUES(?1,?2,?3,?4,?5)")
        delete = try SQLiteStatement(database, "DELETE FROM amendments WHERE origin=?1 AND sequence=?2")
    }

    /// Stores the base of each amendment. Nil deletes its row.
    func write(_ bases: [Dot: Dot?]) throws(SQLiteError) {
        for (dot, base) in bases {
            var columns: [Int64] = Self.columns(dot)
            if let base { columns += Self.columns(base) + [Self.checksum(dot, base: base)] }
            let statement: SQLiteStatement = base == nil ? delete : put
            for (index, value) in zip(Int32(1)..., columns) { try statement.bind(index, value) }
            try statement.run()
        }
    }

    static func read(from database: SQLiteDatabase, into loaded: inout FileContents) throws(SQLiteError) {
        guard try database.integer("SELECT count(*) FROM sqlite_master WHERE name = 'amendments'") == 1 else { return }
        let statement = try SQLiteStatement(database, "SELECT * FROM amendments")
        func number(_ column: Int32) -> UInt64 { UInt64(bitPattern: statement.integer(column)) }
        var damaged = 0
        while try statement.step() {
            let dot = Dot(origin: number(0), sequence: number(1))
            let base = Dot(origin: number(2), sequence: number(3))
            if checksum(dot, base: base) == statement.integer(4) {
                loaded.content.bases[dot] = base
            } else {
                damaged += 1
            }
        }
        if damaged > 0 { loaded.problems.append("\(damaged) amendments have a wrong checksum") }
    }

    private static func columns(_ dot: Dot) -> [Int64] {
        [Int64(bitPattern: dot.origin), Int64(bitPattern: dot.sequence)]
    }

    private static func checksum(_ dot: Dot, base: Dot) -> Int64 {
        var sum = Checksum()
        for value in columns(dot) + columns(base) { sum.add(value) }
        return sum.value
    }
}
