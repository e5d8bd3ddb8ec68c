import RegistryStore
import SQLite

extension HistoryFile {
    /// Returns the chunks that may have records of an entry, those with deletes first.
    func chunks(with id: HistoryID, in tenant: Namespace) throws(SQLiteError) -> [(id: Int64, lane: Int64)] {
        var chunks: [(id: Int64, lane: Int64)] = []
        let sql: String = """
            SELECT id, lane FROM chunks INDEXED BY chunks_by_tenant WHERE tenant = ?1 AND own IN (0, 1)
            AND last BETWEEN ?2 AND ?2 + \(HistoryChunk.maxSpan) AND first <= ?2
            """
        try run(sql, [.text(tenant.text), .number(id.number)]) { row in
            chunks.append((row.integer(0), row.integer(1)))
            return true
        }
        return chunks.sorted { ($1.lane, $0.id) < ($0.lane, $1.id) }
    }

    func records(of chunk: Int64) throws(SQLiteError) -> [RecordBytes] {
        var records: [RecordBytes] = []
        try run("SELECT records FROM chunks WHERE id = ?", [.number(chunk)]) { row in
            records = RecordBytes.split(row.bytes(0))
            return false
        }
        return records
    }

    /// Returns all records of an entry, which has none if it is unknown.
    func entry(_ id: HistoryID, in tenant: Namespace, maxBytes: Int) throws(SQLiteError) -> StoredEntry {
        var entry = StoredEntry()
        var bytes: Int = 0
        var lanes: Set<Int64> = []
        for chunk in try chunks(with: id, in: tenant) {
            for encoded in try records(of: chunk.id) where encoded.id == id {
                bytes += encoded.byteCount
                guard bytes <= maxBytes else { return StoredEntry(condition: .tooLarge) }
                lanes.insert(chunk.lane)
                entry.encoded.append(encoded)
            }
        }
        if try losses(in: tenant).mayInclude(id, lanes: lanes) { entry.condition = .mayBeIncomplete }
        return entry
    }

    /// The changes of a tenant that were evicted or never written.
    struct Losses {
        /// The greatest ID that each lane has evicted.
        fileprivate var evicted: [Int64: Int64] = [:]
        fileprivate var gaps: [HistoryGap]

        /// - Parameter lanes: The lanes that have records of the entry. An undo needs no check results.
        func mayInclude(_ id: HistoryID, lanes: Set<Int64>) -> Bool {
            lanes.contains { $0 != HistoryRecord.Lane.health.rawValue && evicted[$0, default: 0] >= id.number }
                || gaps.contains { $0.since <= id.unixMilliseconds && id.unixMilliseconds <= $0.until }
        }
    }

    func losses(in tenant: Namespace) throws(SQLiteError) -> Losses {
        var losses = Losses(gaps: try gaps(in: nil))
        try run("SELECT lane, evicted FROM usage WHERE tenant = ?", [.text(tenant.text)]) { row in
            losses.evicted[row.integer(0)] = row.integer(1)
            return true
        }
        return losses
    }

    /// Returns the node's gaps, and the time up to which it has evicted changes of a tenant.
    func gaps(in tenant: Namespace?) throws(SQLiteError) -> [HistoryGap] {
        var gaps: [HistoryGap] = []
        try run("SELECT since, until, reason FROM gaps") { row in
            gaps.append(HistoryGap(since: row.integer(0), until: row.integer(1), reason: row.text(2)))
            return true
        }
        guard let tenant else { return gaps }
        return try gaps
            + numbers("SELECT max(evicted) FROM usage WHERE tenant = ? AND evicted > 0", [.text(tenant.text)]).map {
                HistoryGap(since: 0, until: HistoryID(number: $0).unixMilliseconds, reason: "its history is full")
            }
    }

    /// The processes that have written to this file.
    func origins() throws(SQLiteError) -> [UInt64] {
        try numbers("SELECT origin FROM runs").map(UInt64.init(bitPattern:))
    }
}
