import RegistryStore
import SQLite

/// The table `repeated_writes`: when each periodically rewritten entry was last written. Older versions ignore it.
struct RepeatedWriteTable: Sendable {
    private let put: SQLiteStatement
    private let delete: SQLiteStatement

    static let schema = """
        CREATE TABLE IF NOT EXISTS repeated_writes(namespace TEXT NOT NULL, key BLOB NOT NULL, hlc INTEGER NOT NULL,
          checksum INTEGER NOT NULL, PRIMARY KEY(namespace, key)) WITHOUT ROWID;
        """

    init(_ database: SQLiteDatabase) throws(SQLiteError) {
        put = try SQLiteStatement(database, "INSERT OR REPLACE INTO repeated_writes VALUES(?1,?2,?3,?4)")
        delete = try SQLiteStatement(database, "DELETE FROM repeated_writes WHERE namespace=?1 AND key=?2")
    }

    /// Stores hybrid times. A time of 0 deletes the key's row.
    func write(_ times: [EntryKey: UInt64]) throws(SQLiteError) {
        for (key, time) in times {
            let statement = time == 0 ? delete : put
            try statement.bind(1, key.namespace.text)
            try statement.bind(2, key.key)
            if time != 0 {
                try statement.bind(3, Int64(bitPattern: time))
                try statement.bind(4, Self.checksum(key, time))
            }
            try statement.run()
        }
    }

    static func read(from database: SQLiteDatabase, into loaded: inout FileContents) throws(SQLiteError) {
        guard try database.integer("SELECT count(*) FROM sqlite_master WHERE name = 'repeated_writes'") == 1 else {
            return
        }
        let statement = try SQLiteStatement(database, "SELECT * FROM repeated_writes")
        var damaged = 0
        while try statement.step() {
            let key = EntryKey(Namespace(text: statement.text(0)), statement.bytes(1))
            let time = UInt64(bitPattern: statement.integer(2))
            if checksum(key, time) == statement.integer(3) {
                loaded.content.repeatedWrites[key] = time
            } else {
                damaged += 1
            }
        }
        if damaged > 0 { loaded.problems.append("\(damaged) write times have a wrong checksum") }
    }

    private static func checksum(_ key: EntryKey, _ time: UInt64) -> Int64 {
        var sum = Checksum()
        sum.add(key.namespace.text)
        sum.add(key.key)
        sum.add(Int64(bitPattern: time))
        return sum.value
    }
}
