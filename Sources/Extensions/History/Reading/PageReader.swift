import RegistryStore
import SQLite

/// Reads one page from the file: first the IDs of the newest matching entries, and then their records.
struct PageReader {
    /// A scan that has not filled the page by then returns what it has, so that writes are not held up.
    static let scanMilliseconds: Int64 = 100

    private let file: HistoryFile
    private let query: HistoryQuery
    private let limits: HistoryLimits
    private let name: Int64?
    private let clock: RegistryClock
    private var found: [HistoryID: Namespace] = [:]
    /// No ID below this can be on the page.
    private var floor: HistoryID
    private var hasMore: Bool = false
    private var lastChunk: (id: Int64, records: [RecordBytes])?
    private var losses: [Namespace: HistoryFile.Losses] = [:]

    init(_ file: HistoryFile, _ query: HistoryQuery, limits: HistoryLimits, clock: RegistryClock) {
        self.file = file
        self.query = query
        self.limits = limits
        self.clock = clock
        name = query.name.isEmpty ? nil : RecordBytes.nameHash(query.name)
        floor = query.since
    }

    /// - Parameter covered: The origins whose copies are omitted. Nil omits all copies.
    mutating func page(node: String, covered: Set<UInt64>?) throws(SQLiteError) -> EntryPage {
        try scan(isOwn: true, skipping: [])
        if let covered { try scan(isOwn: false, skipping: covered) }
        var page = EntryPage()
        page.next = hasMore ? floor : nil
        var bytes: Int = 0
        for (id, tenant) in found.sorted(by: { $0.key > $1.key }) where id >= floor {
            guard bytes < limits.pageBytes else {
                page.next = page.entries.last?.id
                break
            }
            guard let entry = try entry(id, in: tenant, node: node) else { continue }
            page.entries.append(entry)
            bytes += entry.byteCount
        }
        return page
    }

    private mutating func scan(isOwn: Bool, skipping origins: Set<UInt64>) throws(SQLiteError) {
        let columns: String = "SELECT chunks.last, tenant, records FROM"
        let range: String = "BETWEEN ?1 AND ?2 + \(HistoryChunk.maxSpan) AND first < ?2"
        let own: Int = isOwn ? 1 : 0
        guard let tenant = query.tenant else {
            return try scan("\(columns) chunks WHERE own = \(own) AND last \(range) ORDER BY last DESC", [], origins)
        }
        guard let name else {
            let sql: String =
                "\(columns) chunks WHERE tenant = ?3 AND own = \(own) AND last \(range) ORDER BY last DESC"
            return try scan(sql, [.text(tenant.text)], origins)
        }
        let sql: String = """
            \(columns) names CROSS JOIN chunks ON chunks.id = chunk WHERE names.segment = ?3 AND name = ?4
            AND names.own = \(own) AND tenant = ?5 AND names.last \(range) ORDER BY names.last DESC
            """
        let key: Int64 = HistoryFile.key(of: name, in: tenant)
        var end: Int64 = .max
        while let segment = try file.numbers("SELECT max(segment) FROM names WHERE segment < ?", [.number(end)]).first {
            try scan(sql, [.number(segment), .number(key), .text(tenant.text)], origins)
            end = segment
        }
    }

    /// Reads chunks by their last ID, newest first. Their ranges overlap, so it continues down to the floor.
    private mutating func scan(_ sql: String, _ values: [HistoryFile.Value], _ skipped: Set<UInt64>) throws(SQLiteError)
    {
        let deadline: Int64 = clock.monotonicMilliseconds() + Self.scanMilliseconds
        try file.run(sql, [.number(floor.number), .number(query.before.number)] + values) { row in
            let last: Int64 = row.integer(0)
            guard last >= floor.number else { return false }
            if last < query.before.number - 1, clock.monotonicMilliseconds() > deadline {
                raiseFloor(to: HistoryID(number: last + 1))
                return false
            }
            let tenant = Namespace(text: row.text(1))
            for record in RecordBytes.split(row.bytes(2))
            where record.id >= floor && record.id < query.before && !skipped.contains(record.origin) && matches(record)
            {
                found[record.id] = tenant
            }
            if found.count > query.limit { raiseFloor(to: found.keys.sorted(by: >)[query.limit - 1]) }
            return true
        }
    }

    private mutating func raiseFloor(to id: HistoryID) {
        floor = id
        hasMore = true
        found = found.filter { $0.key >= id }
    }

    private func matches(_ record: RecordBytes) -> Bool {
        name ?? record.name == record.name && query.matchesSearch(record)
    }

    private mutating func entry(_ id: HistoryID, in tenant: Namespace, node: String) throws(SQLiteError)
        -> HistoryEntry?
    {
        var listed: [HistoryRecord] = []
        var (count, bytes, isUndoable): (Int, Int, Bool) = (0, 0, false)
        var totalBytes: Int = 0
        var lanes: Set<Int64> = []
        for chunk in try file.chunks(with: id, in: tenant) {
            if lastChunk?.id != chunk.id { lastChunk = (chunk.id, try file.records(of: chunk.id)) }
            for encoded in lastChunk?.records ?? [] where encoded.id == id {
                count += 1
                lanes.insert(chunk.lane)
                totalBytes += encoded.byteCount
                if !isUndoable, count <= HistoryEntry.maxChanges { isUndoable = encoded.record?.isUndoable == true }
                guard listed.count < HistoryEntry.maxChanges, bytes < limits.pageBytes, matches(encoded),
                    let record = encoded.record
                else { continue }
                listed.append(record)
                bytes += encoded.byteCount
            }
        }
        if losses[tenant] == nil { losses[tenant] = try file.losses(in: tenant) }
        if totalBytes > limits.undoBytes || losses[tenant]?.mayInclude(id, lanes: lanes) == true { isUndoable = false }
        return HistoryEntry(listed, count: count, isUndoable: isUndoable, in: tenant, node: node)
    }
}
