import Basics
import RegistryStore
import SQLite

/// The contents read from a database file.
struct FileContents: Sendable {
    var content = DurableContent()
    var metadata = DatabaseMetadata()
    /// The changes that led to `content`, or nil if they are unknown, as in format 1.
    var history: DurableHistory?
    /// Per-key metadata stored by the APIs.
    var notes: [[UInt8]: [UInt8]] = [:]
    /// Human-readable descriptions of the damage found. Empty if the file is intact.
    var problems: [String] = []
}

extension SQLiteDatabase {
    /// Reads as much of the registry as possible.
    ///
    /// Damaged data is skipped and reported in `problems`. Other errors, such as I/O errors or a locked file, are
    /// thrown.
    ///
    /// - Parameter reader: The value reader of the registry that will load the entries.
    func readRegistry(for reader: ValueReader? = nil) throws(SQLiteError) -> FileContents {
        var loaded = FileContents()
        try loaded.recordingDamage("metadata") { (loaded) throws(SQLiteError) in try readMetadata(&loaded) }
        if isExclusive || !readEntriesInParallel(&loaded, reader) { try readEntries(&loaded) }
        try loaded.recordingDamage("leases") { (loaded) throws(SQLiteError) in try readLeases(&loaded) }
        try loaded.recordingDamage("origins") { (loaded) throws(SQLiteError) in try readOrigins(&loaded) }
        try loaded.recordingDamage("write times") { (loaded) throws(SQLiteError) in
            try RepeatedWriteTable.read(from: self, into: &loaded)
        }
        try loaded.recordingDamage("amendments") { (loaded) throws(SQLiteError) in
            try AmendmentTable.read(from: self, into: &loaded)
        }
        if try format >= 2 {
            try loaded.recordingDamage("history") { (loaded) throws(SQLiteError) in try readHistory(&loaded) }
            try loaded.recordingDamage("notes") { (loaded) throws(SQLiteError) in try readNotes(&loaded) }
        }
        if !loaded.problems.isEmpty { loaded.content.forgetLostOperations() }
        // The pages in SQLite's cache are not read again.
        try? execute("PRAGMA shrink_memory")
        return loaded
    }

    private var format: Int64 { get throws(SQLiteError) { try integer("PRAGMA user_version") ?? 0 } }

    private func readMetadata(_ loaded: inout FileContents) throws(SQLiteError) {
        let statement = try SQLiteStatement(self, "SELECT name, value, checksum FROM facts")
        while try statement.step() {
            let (name, value) = (statement.text(0), statement.text(1))
            var sum = Checksum()
            sum.add(name)
            sum.add(value)
            guard sum.value == statement.integer(2) else {
                loaded.problems.append("the metadata field \(name) has a wrong checksum")
                continue
            }
            switch name {
            case "clock": loaded.content.clock = Self.clock(value)
            case "reserved": loaded.metadata.reserved = Int64(value) ?? 0
            case "node": loaded.metadata.node = value
            case "layout": loaded.metadata.layout = value
            case "revisions": loaded.metadata.revisionRanges = RevisionRangeText.ranges(value) ?? []
            default: break
            }
        }
    }

    private static func clock(_ text: String) -> DurableClock? {
        let fields = text.split(separator: " ")
        guard fields.count == 4, let hlc = UInt64(fields[0]), let origin = UInt64(fields[1]),
            let sequence = UInt64(fields[2]), let synced = Int64(fields[3])
        else { return nil }
        return DurableClock(hlc: hlc, origin: origin, sequence: sequence, syncedAt: synced < 0 ? nil : synced)
    }

    // MARK: Entries

    private struct EntryKey: Hashable {
        let namespace: String
        let key: [UInt8]
    }

    /// The minimum number of entries for which reading on two threads is faster.
    static let minEntriesForParallelRead: Int64 = 2_000

    /// Reads the entries from both ends of the table in parallel, on two separate connections.
    ///
    /// Returns false if the table is small or anything is wrong with it. The caller then uses `readEntries`, which
    /// diagnoses the damage.
    private func readEntriesInParallel(_ loaded: inout FileContents, _ reader: ValueReader?) -> Bool {
        guard let count = try? integer("SELECT count(*) FROM entries"), count >= Self.minEntriesForParallelRead else {
            return false
        }
        let reader = reader.map { SharedReader($0) }
        let last = BackgroundResult { [path] in
            Self.read(path, fromEnd: true, Int(count - count / 2), capacity: Int(count - count / 2), reader)
        }
        let first = Self.read(path, fromEnd: false, Int(count / 2), capacity: Int(count), reader)
        guard var rest = last.take(), var content = first else { return false }
        if let last = content.entries.last, let next = rest.entries.last, !last.precedes(next) { return false }
        if let last = content.tombstones.last, let next = rest.tombstones.last, !last.precedes(next) { return false }
        // Popping moves each entry, which avoids the cost of copying it.
        while let entry = rest.entries.popLast() { content.entries.append(entry) }
        content.tombstones += rest.tombstones.reversed()
        loaded.content.entries = content.entries
        loaded.content.tombstones = content.tombstones
        return true
    }

    /// Reads `count` rows from one end of the table and returns them in reading order, or nil if any is damaged or out
    /// of order.
    private static func read(
        _ path: String, fromEnd: Bool, _ count: Int, capacity: Int, _ reader: SharedReader?
    ) -> DurableContent? {
        var loaded = FileContents()
        loaded.content.entries.reserveCapacity(capacity)
        var isIntact = true
        do throws(SQLiteError) {
            let order = fromEnd ? "ORDER BY 1 DESC, 2 DESC" : "ORDER BY 1, 2"
            let database = try SQLiteDatabase(path: path, creating: false, isShared: false)
            try database.forEachRow("\(order) LIMIT \(count)") { row, hasValidChecksum in
                isIntact = loaded.add(row, isIntact: hasValidChecksum, reader) && loaded.isLastInOrder(fromEnd: fromEnd)
                return isIntact
            }
        } catch {
            return nil
        }
        return isIntact ? loaded.content : nil
    }

    /// Reads the entries in key order. If a page is damaged, also reads backwards from the end to that page.
    private func readEntries(_ loaded: inout FileContents) throws(SQLiteError) {
        var seen: EntryKey?
        var corruptCount = 0
        do throws(SQLiteError) {
            try forEachRow("ORDER BY 1, 2") { row, isIntact in
                seen = EntryKey(namespace: row.namespace, key: row.key)
                corruptCount += loaded.add(row, isIntact: isIntact) ? 0 : 1
                return true
            }
            if !loaded.isInOrder {
                loaded.problems.append("the entries table has a misplaced page")
                loaded.removeDuplicates()
            }
        } catch {
            guard error.kind == .damaged else { throw error }
            loaded.problems.append("the entries table has a damaged page: \(error)")
            try loaded.recordingDamage("entries") { (loaded) throws(SQLiteError) in
                try forEachRow("ORDER BY 1 DESC, 2 DESC") { row, isIntact in
                    guard EntryKey(namespace: row.namespace, key: row.key) != seen else { return false }
                    corruptCount += loaded.add(row, isIntact: isIntact) ? 0 : 1
                    return true
                }
            }
            loaded.removeDuplicates()
        }
        if corruptCount > 0 { loaded.problems.append("\(corruptCount) entries or tombstones are corrupt") }
    }

    /// Calls `body` with each entry row and whether its checksum matches, until `body` returns false.
    private func forEachRow(_ order: String, _ body: (Row, Bool) -> Bool) throws(SQLiteError) {
        let hasRevisions = try format >= 2
        // Select columns by position, so that the rows are still readable if a column name is corrupt.
        let statement = try SQLiteStatement(self, "SELECT * FROM entries \(order)")
        while try statement.step() {
            let row = Row(
                namespace: statement.text(0), key: statement.bytes(1), kind: statement.integer(2),
                flags: statement.integer(3), value: statement.isNull(4) ? nil : statement.bytes(4),
                hlc: UInt64(bitPattern: statement.integer(5)), origin: UInt64(bitPattern: statement.integer(6)),
                sequence: UInt64(bitPattern: statement.integer(7)), time: statement.integer(8),
                lease: statement.integer(9), length: statement.integer(10),
                ownerNode: statement.isNull(11) ? nil : statement.text(11),
                revisions: hasRevisions ? Self.revisions(statement) : nil)
            guard body(row, row.checksum == statement.integer(12)) else { return }
        }
    }

    private static func revisions(_ statement: SQLiteStatement) -> EntryRevisions? {
        let revisions = EntryRevisions(
            created: statement.integer(13), modified: statement.integer(14), puts: statement.integer(15))
        return revisions == EntryRevisions(created: 0, modified: 0, puts: 0) ? nil : revisions
    }

    // MARK: Leases and origins

    private func readLeases(_ loaded: inout FileContents) throws(SQLiteError) {
        let statement = try SQLiteStatement(self, "SELECT id, length, suspended, home, checksum FROM leases")
        while try statement.step() {
            let lease = DurableLease(
                id: LeaseID(statement.integer(0)), milliseconds: statement.integer(1), isShared: true,
                isSuspended: statement.integer(2) != 0, ownerNode: statement.isNull(3) ? nil : statement.text(3))
            guard RegistryFile.checksum(of: lease) == statement.integer(4), lease.id.rawValue != 0 else {
                loaded.problems.append("lease \(lease.id.rawValue) has a wrong checksum")
                continue
            }
            loaded.content.leases.append(lease)
        }
        try readTenants(of: &loaded.content.leases)
    }

    /// Reads the namespaces of leases outside the default namespace. A row whose checksum does not match its lease is
    /// ignored: an older version without tenants left it behind.
    private func readTenants(of leases: inout [DurableLease]) throws(SQLiteError) {
        guard try integer("SELECT count(*) FROM sqlite_master WHERE name = 'lease_tenants'") == 1 else { return }
        let statement = try SQLiteStatement(self, "SELECT id, tenant, checksum FROM lease_tenants")
        var tenants: [Int64: (tenant: Namespace, checksum: Int64)] = [:]
        while try statement.step() {
            tenants[statement.integer(0)] = (Namespace(text: statement.text(1)), statement.integer(2))
        }
        for index in leases.indices {
            guard let (tenant, checksum) = tenants[leases[index].id.rawValue] else { continue }
            var lease = leases[index]
            lease.namespace = tenant
            if RegistryFile.checksumWithTenant(of: lease) == checksum { leases[index] = lease }
        }
    }

    private func readNotes(_ loaded: inout FileContents) throws(SQLiteError) {
        let statement = try SQLiteStatement(self, "SELECT key, value, checksum FROM notes")
        while try statement.step() {
            let (key, note) = (statement.bytes(0), statement.bytes(1))
            guard RegistryFile.checksum(of: note, key) == statement.integer(2) else {
                loaded.problems.append("a row of the notes table has a wrong checksum")
                continue
            }
            loaded.notes[key] = note
        }
    }

    private func readOrigins(_ loaded: inout FileContents) throws(SQLiteError) {
        let statement = try SQLiteStatement(self, "SELECT origin, head, gaps, floor, checksum FROM origins")
        while try statement.step() {
            let origin = UInt64(bitPattern: statement.integer(0))
            let stored = OriginText.gaps(statement.text(2)).map {
                DurableOrigin(
                    head: UInt64(bitPattern: statement.integer(1)), gaps: $0,
                    floor: UInt64(bitPattern: statement.integer(3)))
            }
            guard let stored, OriginText.checksum(origin, stored) == statement.integer(4) else {
                loaded.problems.append("the replication state of origin \(String(origin, radix: 16)) is corrupt")
                continue
            }
            loaded.content.origins[origin] = stored
        }
    }
}

extension FileContents {
    /// Runs `body`, and records damage as a problem instead of throwing.
    fileprivate mutating func recordingDamage(
        _ part: String, _ body: (inout FileContents) throws(SQLiteError) -> Void
    ) throws(SQLiteError) {
        do throws(SQLiteError) {
            try body(&self)
        } catch {
            guard error.kind == .damaged else { throw error }
            problems.append("\(part): \(error)")
        }
    }

    /// Adds a row to the content. Returns false if the row is damaged and was skipped.
    fileprivate mutating func add(_ row: Row, isIntact: Bool, _ reader: SharedReader? = nil) -> Bool {
        guard isIntact, let decoded = row.decode(for: reader, beside: content.entries.last, or: content.tombstones.last)
        else { return false }
        switch decoded {
        case .entry(let entry): content.entries.append(entry)
        case .tombstone(let tombstone): content.tombstones.append(tombstone)
        }
        return true
    }

    /// Whether the rows are in strict key order. If not, some rows were read twice and others were missed.
    fileprivate var isInOrder: Bool {
        zip(content.entries, content.entries.dropFirst()).allSatisfy { $0.precedes($1) }
            && zip(content.tombstones, content.tombstones.dropFirst()).allSatisfy { $0.precedes($1) }
    }

    /// Returns whether the row added last is in order, given that all earlier rows are.
    fileprivate func isLastInOrder(fromEnd: Bool) -> Bool {
        func isInOrder<Element>(_ all: [Element], _ precedes: (Element, Element) -> Bool) -> Bool {
            guard all.count > 1 else { return true }
            let (last, new) = (all[all.count - 2], all[all.count - 1])
            return fromEnd ? precedes(new, last) : precedes(last, new)
        }
        return isInOrder(content.entries) { $0.precedes($1) } && isInOrder(content.tombstones) { $0.precedes($1) }
    }

    /// Removes duplicates, which occur when two corrupt pointers lead to the same page.
    fileprivate mutating func removeDuplicates() {
        var seen: Set<[UInt8]> = []
        func isNew(_ namespace: Namespace, _ key: [UInt8]) -> Bool {
            seen.insert(Array(namespace.text.utf8) + [0] + key).inserted
        }
        content.entries = content.entries.filter { isNew($0.namespace, $0.key) }
        content.tombstones = content.tombstones.filter { isNew($0.namespace, $0.key) }
    }
}
