package import RegistryStore
import SQLite

/// The metadata that the database stores in its `facts` table.
package struct DatabaseMetadata: Hashable, Sendable {
    /// The highest revision that clients may have seen, or 0 if there is none.
    package var reserved: Int64 = 0
    /// The name of the node that wrote the file, which owns every lease stored without an owner. Nil in a new file.
    package var node: String?
    /// The key prefix and domain under which services are stored. A file with a different layout is still loaded, but
    /// its keys then have a different meaning.
    package var layout: String?
    /// The ranges of revision numbers that have been used.
    package var revisionRanges: [RevisionRange] = []

    package init(reserved: Int64 = 0, node: String? = nil, layout: String? = nil) {
        self.reserved = reserved
        self.node = node
        self.layout = layout
    }
}

/// Writes the registry to an SQLite database, one transaction per group of changes. It must have a single owner.
///
/// In the schema, `home` is the node that owns a lease, `length` is a lease's duration in milliseconds, and `hlc`,
/// `origin` and `sequence` are parts of an entry's version.
struct RegistryFile: Sendable {
    /// The SQLite application ID that identifies regdns databases: "regd" in ASCII.
    static let applicationID: Int64 = 0x7265_6764
    /// The file format version that this program writes.
    ///
    /// Format 2 added the revisions of entries, the `history` table and the `notes` table to format 1.
    static let schemaVersion: Int64 = 2
    /// The SQLite page size, which is the minimum that a change adds to the WAL.
    private static let pageBytes = 4_096
    /// How far, in milliseconds, the persisted time of the last cluster sync may lag behind.
    private static let maxSyncTimeLag: Int64 = 600_000

    let database: SQLiteDatabase
    private let begin: SQLiteStatement
    private let commit: SQLiteStatement
    private let putRow: SQLiteStatement
    private let dropRow: SQLiteStatement
    private let dropTombstoneRow: SQLiteStatement
    private let putLease: SQLiteStatement
    private let dropLease: SQLiteStatement
    private let putTenant: SQLiteStatement
    private let dropTenant: SQLiteStatement
    private let putOrigin: SQLiteStatement
    private let dropOrigin: SQLiteStatement
    private let putMetadata: SQLiteStatement
    private let putNote: SQLiteStatement
    private let dropNote: SQLiteStatement
    private let repeatedWrites: RepeatedWriteTable
    private let amendments: AmendmentTable
    private(set) var history: HistoryTable
    /// The metadata as currently stored in the file.
    private(set) var metadata: DatabaseMetadata
    /// The replication state that was last written, here and in the next two properties, to skip unchanged rows.
    private var contextOrigins: [UInt64: CausalContext.Origin] = [:]
    private var floors: [UInt64: UInt64] = [:]
    private var clock: DurableClock?
    private(set) var rowsWritten = 0
    /// The growth of the WAL since the last checkpoint, in bytes.
    private(set) var logGrowth = 0
    /// The size of the WAL at the last checkpoint, in bytes.
    private(set) var logBytes = 0

    private static let notesSchema = """
        CREATE TABLE notes(key BLOB PRIMARY KEY, value BLOB NOT NULL, checksum INTEGER NOT NULL) WITHOUT ROWID;
        """

    /// The namespaces of leases outside the default namespace. Older versions ignore this table.
    private static let tenantsSchema = """
        CREATE TABLE IF NOT EXISTS lease_tenants(id INTEGER PRIMARY KEY, tenant TEXT NOT NULL,
          checksum INTEGER NOT NULL);
        """

    private static let schema = """
        \(notesSchema)
        \(tenantsSchema)
        \(RepeatedWriteTable.schema)
        \(AmendmentTable.schema)
        CREATE TABLE entries(namespace TEXT NOT NULL, key BLOB NOT NULL, kind INTEGER NOT NULL, flags INTEGER NOT NULL,
          value BLOB, hlc INTEGER NOT NULL, origin INTEGER NOT NULL, sequence INTEGER NOT NULL, time INTEGER NOT NULL,
          lease INTEGER NOT NULL, length INTEGER NOT NULL, home TEXT, checksum INTEGER NOT NULL,
          created INTEGER NOT NULL DEFAULT 0, modified INTEGER NOT NULL DEFAULT 0, puts INTEGER NOT NULL DEFAULT 0,
          PRIMARY KEY(namespace, key)) WITHOUT ROWID;
        \(HistoryTable.schema)
        CREATE TABLE leases(id INTEGER PRIMARY KEY, length INTEGER NOT NULL, suspended INTEGER NOT NULL, home TEXT,
          checksum INTEGER NOT NULL);
        CREATE TABLE origins(origin INTEGER PRIMARY KEY, head INTEGER NOT NULL, gaps TEXT NOT NULL,
          floor INTEGER NOT NULL, checksum INTEGER NOT NULL);
        CREATE TABLE facts(name TEXT PRIMARY KEY, value TEXT NOT NULL, checksum INTEGER NOT NULL) WITHOUT ROWID;
        PRAGMA application_id = \(applicationID);
        PRAGMA user_version = \(schemaVersion);
        """

    /// Upgrades a file from an older format to the current one, atomically.
    static func upgrade(_ database: SQLiteDatabase) throws(SQLiteError) {
        try database.execute(tenantsSchema + RepeatedWriteTable.schema + AmendmentTable.schema)
        guard try database.integer("PRAGMA user_version") == 1 else { return }
        do throws(SQLiteError) {
            try database.execute(
                """
                BEGIN IMMEDIATE;
                ALTER TABLE entries ADD COLUMN created INTEGER NOT NULL DEFAULT 0;
                ALTER TABLE entries ADD COLUMN modified INTEGER NOT NULL DEFAULT 0;
                ALTER TABLE entries ADD COLUMN puts INTEGER NOT NULL DEFAULT 0;
                \(HistoryTable.schema)
                \(notesSchema)
                PRAGMA user_version = 2;
                COMMIT;
                """)
        } catch {
            if database.isInTransaction { try? database.execute("ROLLBACK") }
            throw error
        }
    }

    /// Creates a database with the given content. It is complete and synced when the call returns.
    static func create(path: String, content: DurableContent, metadata: DatabaseMetadata) throws(SQLiteError) {
        let database = try SQLiteDatabase(path: path, creating: true)
        // Use a rollback journal and a full sync, so that the result is one durable file with no WAL.
        try database.execute("PRAGMA journal_mode = DELETE; PRAGMA synchronous = FULL; BEGIN IMMEDIATE;")
        try database.execute(schema)
        var file = try RegistryFile(database: database, metadata: DatabaseMetadata())
        try file.fill(content)
        try file.setMetadata(metadata)
        try database.execute("COMMIT")
    }

    /// - Parameter metadata: The metadata currently stored in the file.
    init(database: SQLiteDatabase, metadata: DatabaseMetadata) throws(SQLiteError) {
        self.database = database
        self.metadata = metadata
        begin = try SQLiteStatement(database, "BEGIN IMMEDIATE")
        commit = try SQLiteStatement(database, "COMMIT")
        putRow = try SQLiteStatement(
            database,
            """
            INSERT OR REPLACE INTO entries VALUES(?1,?2,?3,?4,?5,?6,?7,?8,?9,?10,?11,?12,?13,?14,?15,?16)
            """)
        dropRow = try SQLiteStatement(database, "DELETE FROM entries WHERE namespace=?1 AND key=?2")
        dropTombstoneRow = try SQLiteStatement(
            database,
            "DELETE FROM entries WHERE namespace=?1 AND key=?2 AND kind=?3 AND hlc=?4 AND origin=?5 AND sequence=?6")
        putLease = try SQLiteStatement(database, "INSERT OR REPLACE INTO leases VALUES(?1,?2,?3,?4,?5)")
        dropLease = try SQLiteStatement(database, "DELETE FROM leases WHERE id=?1")
        putTenant = try SQLiteStatement(database, "INSERT OR REPLACE INTO lease_tenants VALUES(?1,?2,?3)")
        dropTenant = try SQLiteStatement(database, "DELETE FROM lease_tenants WHERE id=?1")
        putOrigin = try SQLiteStatement(database, "INSERT OR REPLACE INTO origins VALUES(?1,?2,?3,?4,?5)")
        dropOrigin = try SQLiteStatement(database, "DELETE FROM origins WHERE origin=?1")
        putMetadata = try SQLiteStatement(database, "INSERT OR REPLACE INTO facts VALUES(?1,?2,?3)")
        putNote = try SQLiteStatement(database, "INSERT OR REPLACE INTO notes VALUES(?1,?2,?3)")
        dropNote = try SQLiteStatement(database, "DELETE FROM notes WHERE key=?1")
        repeatedWrites = try RepeatedWriteTable(database)
        amendments = try AmendmentTable(database)
        history = try HistoryTable(database)
    }

    /// Switches the database to WAL mode for group commits.
    ///
    /// - Parameter syncsAlways: Whether each commit is synced to disk, or only written to the page cache.
    func prepareForGroupCommits(syncsAlways: Bool) throws(SQLiteError) {
        // Automatic checkpoints are off: `RegistryPersister` checkpoints after it has notified the waiting clients.
        try database.execute(
            """
            PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = 67108864;
            PRAGMA synchronous = \(syncsAlways ? "FULL" : "NORMAL");
            """)
    }

    /// Makes the next write replace the stored history, which may belong to a different registry.
    mutating func forgetHistory() { history.forget() }

    // MARK: Writing

    /// Writes a group in one transaction. If it throws, nothing was written.
    ///
    /// - Parameters:
    ///   - changes: The history up to the group's revision that is not yet in the file.
    ///   - notes: Per-key metadata from the APIs. A nil value deletes the note.
    ///   - entries: Looks up the current state of entries, omitting those modified after the given revision.
    mutating func write(
        _ group: CommitGroup, metadata: DatabaseMetadata, changes: [HistoryPage], notes: [[UInt8]: [UInt8]?],
        entries: ([HistoryTable.PrunedEntry]) -> [JournalRecord]
    ) throws(SQLiteError) {
        let before = (self.metadata, contextOrigins, floors, clock, history)
        do throws(SQLiteError) {
            try begin.run()
            try fill(group)
            func preserveEntries(_ pruned: [HistoryTable.PrunedEntry]) throws(SQLiteError) {
                for record in entries(pruned) { try put(FinalState(record: record, tombstone: nil), group.now) }
            }
            for part in changes {
                try preserveEntries(try history.clearUnlessContiguous(with: part))
                try history.add(part)
            }
            for (key, note) in notes { try put(note, of: key) }
            if let compacted = changes.last?.compacted {
                try preserveEntries(try history.prune(through: compacted))
            }
            try setMetadata(metadata)
            try commit.run()
            logGrowth += database.takeWrittenPageCount() * Self.pageBytes
        } catch {
            (self.metadata, contextOrigins, floors, clock, history) = before
            // Some errors have already rolled the transaction back. A rollback error adds nothing to the original one.
            if database.isInTransaction { try? database.execute("ROLLBACK") }
            throw error
        }
    }

    /// Returns whether the group or the metadata contains anything that is not yet in the file.
    func needs(_ group: CommitGroup, _ metadata: DatabaseMetadata) -> Bool {
        group.isFullSnapshot || group.changeCount > 0 || metadata != self.metadata
            || group.context.origins != contextOrigins
            || group.floors != floors || isSyncTimeOutdated(group)
    }

    /// Returns whether the persisted time of the last cluster sync is so old that a restart would overestimate how long
    /// the node was isolated.
    private func isSyncTimeOutdated(_ group: CommitGroup) -> Bool {
        guard let synced = group.clock.syncedAt else { return false }
        return synced &- (clock?.syncedAt ?? 0) >= Self.maxSyncTimeLag
    }

    /// Counts the WAL that a crash left behind towards the next checkpoint, so that repeated crashes cannot grow it
    /// without limit.
    mutating func addRecoveredLog(bytes: Int) { logGrowth += bytes }

    /// Checkpoints as much of the WAL as readers allow. With `truncating`, the WAL is empty afterwards.
    mutating func checkpointLog(truncating: Bool) throws(SQLiteError) {
        logBytes = try database.checkpoint(truncating: truncating) * Self.pageBytes
        logGrowth = 0
    }

    private mutating func fill(_ group: CommitGroup) throws(SQLiteError) {
        if group.isFullSnapshot {
            try database.execute(
                "DELETE FROM entries; DELETE FROM leases; DELETE FROM lease_tenants; DELETE FROM origins;")
            try database.execute("DELETE FROM repeated_writes; DELETE FROM amendments;")
            (contextOrigins, floors) = ([:], [:])
        }
        try putFinalStates(group)
        try repeatedWrites.write(group.repeatedWrites)
        try amendments.write(group.bases)
        for tombstone in group.forgotten { try forget(tombstone) }
        for lease in group.leases { try put(lease) }
        for id in group.endedLeases {
            for statement in [dropLease, dropTenant] {
                try statement.bind(1, id.rawValue)
                try statement.run()
            }
            rowsWritten += 1
        }
        try putOrigins(group)
        try put(group.clock)
    }

    private mutating func fill(_ content: DurableContent) throws(SQLiteError) {
        for entry in content.entries { try put(Row(entry)) }
        for tombstone in content.tombstones { try put(Row(tombstone)) }
        try repeatedWrites.write(content.repeatedWrites)
        try amendments.write(content.bases)
        for lease in content.leases { try put(lease) }
        for (origin, stored) in content.origins { try put(origin, stored) }
        if let clock = content.clock { try put(clock) }
    }

    /// The final state of a key within a group.
    private struct FinalState {
        /// The key's last journal record. `CommitGroup.notes` holds these records, not rows of the `notes` table.
        var record: JournalRecord?
        var tombstone: Tombstone?
    }

    private mutating func putFinalStates(_ group: CommitGroup) throws(SQLiteError) {
        if group.notes.count + group.tombstones.count == 1 {
            // A single change needs no deduplication.
            return try put(FinalState(record: group.notes.first, tombstone: group.tombstones.first), group.now)
        }
        var finalStates: [EntryKey: FinalState] = [:]
        finalStates.reserveCapacity(group.notes.count + group.tombstones.count)
        for record in group.notes {
            finalStates[EntryKey(record.entry.namespace, record.entry.key), default: FinalState()].record = record
        }
        for tombstone in group.tombstones {
            finalStates[EntryKey(tombstone.namespace, tombstone.key), default: FinalState()].tombstone = tombstone
        }
        for finalState in finalStates.values { try put(finalState, group.now) }
    }

    private mutating func put(_ finalState: FinalState, _ now: Moment) throws(SQLiteError) {
        if case .put(let entry, let lease)? = finalState.record {
            return try put(Row(DurableEntry(entry, ownLease: lease)))
        }
        if let tombstone = finalState.tombstone,
            tombstone.version >= finalState.record?.entry.version ?? tombstone.version
        {
            return try put(Row(DurableTombstone(tombstone, now: now)))
        }
        // The entry was removed without a tombstone.
        if let entry = finalState.record?.entry { try drop(entry.namespace, entry.key) }
    }

    private mutating func put(_ row: Row) throws(SQLiteError) {
        try putRow.bind(1, row.namespace)
        try putRow.bind(2, row.key)
        try putRow.bind(3, row.kind)
        try putRow.bind(4, row.flags)
        try putRow.bind(5, row.value)
        try putRow.bind(6, Int64(bitPattern: row.hlc))
        try putRow.bind(7, Int64(bitPattern: row.origin))
        try putRow.bind(8, Int64(bitPattern: row.sequence))
        try putRow.bind(9, row.time)
        try putRow.bind(10, row.lease)
        try putRow.bind(11, row.length)
        try putRow.bind(12, row.ownerNode)
        try putRow.bind(13, row.checksum)
        try putRow.bind(14, row.revisions?.created ?? 0)
        try putRow.bind(15, row.revisions?.modified ?? 0)
        try putRow.bind(16, row.revisions?.puts ?? 0)
        try putRow.run()
        rowsWritten += 1
    }

    private mutating func drop(_ namespace: Namespace, _ key: [UInt8]) throws(SQLiteError) {
        try dropRow.bind(1, namespace.text)
        try dropRow.bind(2, key)
        try dropRow.run()
        rowsWritten += 1
    }

    /// Deletes a tombstone's row, unless another version of the key has replaced it.
    private mutating func forget(_ tombstone: Tombstone) throws(SQLiteError) {
        try dropTombstoneRow.bind(1, tombstone.namespace.text)
        try dropTombstoneRow.bind(2, tombstone.key)
        try dropTombstoneRow.bind(3, Int64(tombstone.version.kind.rawValue))
        try dropTombstoneRow.bind(4, Int64(bitPattern: tombstone.version.hlc))
        try dropTombstoneRow.bind(5, Int64(bitPattern: tombstone.version.origin))
        try dropTombstoneRow.bind(6, Int64(bitPattern: tombstone.version.sequence))
        try dropTombstoneRow.run()
        rowsWritten += 1
    }

    private mutating func put(_ lease: DurableLease) throws(SQLiteError) {
        try putLease.bind(1, lease.id.rawValue)
        try putLease.bind(2, lease.milliseconds)
        try putLease.bind(3, lease.isSuspended ? 1 : 0)
        try putLease.bind(4, lease.ownerNode)
        try putLease.bind(5, Self.checksum(of: lease))
        try putLease.run()
        rowsWritten += 1
        guard lease.namespace != .default else {
            try dropTenant.bind(1, lease.id.rawValue)
            return try dropTenant.run()
        }
        try putTenant.bind(1, lease.id.rawValue)
        try putTenant.bind(2, lease.namespace.text)
        try putTenant.bind(3, Self.checksumWithTenant(of: lease))
        try putTenant.run()
    }

    static func checksumWithTenant(of lease: DurableLease) -> Int64 {
        var sum = Checksum()
        sum.add(checksum(of: lease))
        sum.add(lease.namespace.text)
        return sum.value
    }

    static func checksum(of lease: DurableLease) -> Int64 {
        var sum = Checksum()
        sum.add(lease.id.rawValue)
        sum.add(lease.milliseconds)
        sum.add(lease.isSuspended ? 1 : 0)
        sum.add(lease.ownerNode)
        return sum.value
    }

    private mutating func put(_ note: [UInt8]?, of key: [UInt8]) throws(SQLiteError) {
        if let note {
            try putNote.bind(1, key)
            try putNote.bind(2, note)
            try putNote.bind(3, Self.checksum(of: note, key))
            try putNote.run()
        } else {
            try dropNote.bind(1, key)
            try dropNote.run()
        }
        rowsWritten += 1
    }

    static func checksum(of note: [UInt8], _ key: [UInt8]) -> Int64 {
        var sum = Checksum()
        sum.add(key)
        sum.add(note)
        return sum.value
    }

    // MARK: Origins and metadata

    private mutating func putOrigins(_ group: CommitGroup) throws(SQLiteError) {
        let origins = group.context.origins
        // Dictionaries that share storage compare in O(1), so this is free while nothing is replicated from other
        // nodes.
        guard origins != contextOrigins || group.floors != floors else { return }
        for origin in Set(origins.keys).union(group.floors.keys).sorted() {
            guard origins[origin] != contextOrigins[origin] || group.floors[origin] != floors[origin] else { continue }
            try put(
                origin,
                DurableOrigin(
                    head: origins[origin]?.head ?? 0, gaps: origins[origin]?.gaps ?? [],
                    floor: group.floors[origin] ?? 0))
        }
        for origin in Set(contextOrigins.keys).union(floors.keys)
        where origins[origin] == nil && group.floors[origin] == nil {
            try dropOrigin.bind(1, Int64(bitPattern: origin))
            try dropOrigin.run()
        }
        (contextOrigins, floors) = (origins, group.floors)
    }

    private mutating func put(_ origin: UInt64, _ stored: DurableOrigin) throws(SQLiteError) {
        let gaps = OriginText.text(of: stored.gaps)
        try putOrigin.bind(1, Int64(bitPattern: origin))
        try putOrigin.bind(2, Int64(bitPattern: stored.head))
        try putOrigin.bind(3, gaps)
        try putOrigin.bind(4, Int64(bitPattern: stored.floor))
        try putOrigin.bind(5, OriginText.checksum(origin, stored))
        try putOrigin.run()
        rowsWritten += 1
    }

    private mutating func put(_ clock: DurableClock) throws(SQLiteError) {
        guard clock != self.clock else { return }
        try putMetadata("clock", "\(clock.hlc) \(clock.origin) \(clock.sequence) \(clock.syncedAt ?? -1)")
        self.clock = clock
    }

    private mutating func setMetadata(_ new: DatabaseMetadata) throws(SQLiteError) {
        if new.reserved != metadata.reserved { try putMetadata("reserved", String(new.reserved)) }
        if let node = new.node, node != metadata.node { try putMetadata("node", node) }
        if let layout = new.layout, layout != metadata.layout { try putMetadata("layout", layout) }
        if new.revisionRanges != metadata.revisionRanges {
            try putMetadata("revisions", RevisionRangeText.text(of: new.revisionRanges))
        }
        metadata = new
    }

    private mutating func putMetadata(_ name: String, _ value: String) throws(SQLiteError) {
        var sum = Checksum()
        sum.add(name)
        sum.add(value)
        try putMetadata.bind(1, name)
        try putMetadata.bind(2, value)
        try putMetadata.bind(3, sum.value)
        try putMetadata.run()
        rowsWritten += 1
    }
}

/// Encodes the sequence gaps of an origin as comma-separated `first-last` pairs.
enum OriginText {
    static func text(of gaps: [ClosedRange<UInt64>]) -> String {
        gaps.map { "\($0.lowerBound)-\($0.upperBound)" }.joined(separator: ",")
    }

    /// Parses the gaps, or returns nil if the text is malformed.
    static func gaps(_ text: String) -> [ClosedRange<UInt64>]? {
        var gaps: [ClosedRange<UInt64>] = []
        for part in text.split(separator: ",") {
            let bounds = part.split(separator: "-").map { UInt64($0) }
            guard bounds.count == 2, let lower = bounds[0], let upper = bounds[1], lower <= upper else { return nil }
            gaps.append(lower...upper)
        }
        return gaps
    }

    static func checksum(_ origin: UInt64, _ stored: DurableOrigin) -> Int64 {
        var sum = Checksum()
        sum.add(Int64(bitPattern: origin))
        sum.add(Int64(bitPattern: stored.head))
        sum.add(text(of: stored.gaps))
        sum.add(Int64(bitPattern: stored.floor))
        return sum.value
    }
}
