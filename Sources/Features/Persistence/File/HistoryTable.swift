import RegistryStore
import SQLite

/// The `history` table, which holds the changes that the store still retains, with one row per group commit.
///
/// It covers the store's change feed (its in-memory log of recent changes) plus up to `pruneThreshold` older changes,
/// so that rows are deleted in batches.
struct HistoryTable: Sendable {
    private let put: SQLiteStatement
    private let read: SQLiteStatement
    private let drop: SQLiteStatement
    /// The latest revision in the table, or nil if it is empty.
    private(set) var through: Int64?
    /// The number of changes written since the last prune. It starts at the threshold, so that the first write prunes.
    private var changesSincePrune = HistoryTable.pruneThreshold
    private static let pruneThreshold = 4096

    /// A row holds the changes of the revisions above `after`, up to and including `revision`.
    static let schema = """
        CREATE TABLE history(revision INTEGER PRIMARY KEY, after INTEGER NOT NULL, count INTEGER NOT NULL,
          changes BLOB NOT NULL, checksum INTEGER NOT NULL);
        """

    init(_ database: SQLiteDatabase) throws(SQLiteError) {
        put = try SQLiteStatement(database, "INSERT OR REPLACE INTO history VALUES(?1,?2,?3,?4,?5)")
        read = try SQLiteStatement(database, "SELECT changes FROM history WHERE revision<=?1 ORDER BY revision")
        drop = try SQLiteStatement(database, "DELETE FROM history WHERE revision<=?1")
        through = try database.integer("SELECT revision FROM history ORDER BY revision DESC LIMIT 1")
    }

    /// Makes the next write replace all existing rows.
    mutating func forget() { through = nil }

    /// Writes a row of changes.
    mutating func add(_ changes: HistoryPage) throws(SQLiteError) {
        let bytes = HistoryBytes.encode(changes.batches.map { DurableBatch($0) })
        let count = changes.batches.reduce(0) { $0 + $1.changes.count }
        try put.bind(1, changes.through)
        try put.bind(2, changes.after)
        try put.bind(3, Int64(count))
        try put.bind(4, bytes)
        try put.bind(5, Self.checksum(changes.through, after: changes.after, bytes))
        try put.run()
        through = changes.through
        changesSincePrune += max(count, 1)
    }

    static func checksum(_ revision: Int64, after: Int64, _ bytes: [UInt8]) -> Int64 {
        var sum = Checksum()
        sum.add(revision)
        sum.add(after)
        sum.add(bytes)
        return sum.value
    }

    /// An entry whose latest revision may have been recorded only in a deleted history row. This happens because a put
    /// of an unchanged value does not rewrite the entry's row.
    typealias PrunedEntry = (namespace: Namespace, key: [UInt8], modified: Int64)

    /// Deletes the rows of compacted changes, once enough new changes have been written. Returns the entries whose
    /// revisions must now be written to their own rows.
    mutating func prune(through compacted: Int64) throws(SQLiteError) -> [PrunedEntry] {
        guard changesSincePrune > Self.pruneThreshold, let through else { return [] }
        changesSincePrune = 0
        // Always retain the last row, because it records the latest revision.
        return try deleteRows(through: min(compacted, through - 1))
    }

    /// Deletes all rows if `changes` does not directly follow them, since the history must have no gaps.
    func clearUnlessContiguous(with changes: HistoryPage) throws(SQLiteError) -> [PrunedEntry] {
        changes.after == through ? [] : try deleteRows(through: .max)
    }

    /// Deletes the rows up to revision `last`, and returns the entries of their same-value puts.
    private func deleteRows(through last: Int64) throws(SQLiteError) -> [PrunedEntry] {
        var entries: [PrunedEntry] = []
        try read.bind(1, last)
        defer { read.reset() }
        while try read.step() {
            for batch in HistoryBytes.decode(read.bytes(0)) ?? [] {
                for change in batch.changes where !change.contentChanged && change.after != nil {
                    entries.append((change.namespace, change.key, batch.revision))
                }
            }
        }
        try drop.bind(1, last)
        try drop.run()
        return entries
    }
}
