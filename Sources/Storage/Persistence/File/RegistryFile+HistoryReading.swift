import RegistryStore

extension SQLiteDatabase {
    /// Reads the persisted history, and updates the entries whose rows have older revisions than the history.
    func readHistory(_ reading: inout FileContents) throws(SQLiteError) {
        var batches: [DurableBatch] = []
        var (compacted, through): (Int64?, Int64?)
        let statement = try SQLiteStatement(
            self, "SELECT revision, after, changes, checksum FROM history ORDER BY revision")
        while try statement.step() {
            let (revision, after, bytes) = (statement.integer(0), statement.integer(1), statement.bytes(2))
            guard HistoryTable.checksum(revision, after: after, bytes) == statement.integer(3),
                let decoded = HistoryBytes.decode(bytes)
            else {
                reading.problems.append("the history up to revision \(revision) is corrupt")
                return
            }
            // Only the rows after the last gap form a usable history.
            if after != through { (batches, compacted) = ([], after) }
            batches += decoded
            through = revision
        }
        guard let compacted, let through else { return }
        let stretches = reading.metadata.takeStretches(through: through)
        guard !stretches.isEmpty else { return }
        reading.history = DurableHistory(
            revision: through, stretches: stretches, compacted: compacted, batches: batches)
        reading.content.correct(by: batches)
    }
}

extension DatabaseMetadata {
    /// Returns the revision ranges as of `revision`. The history of later ranges is lost, so they count as reserved:
    /// clients may have seen them.
    fileprivate mutating func takeStretches(through revision: Int64) -> [RevisionStretch] {
        reserved = max(reserved, stretches.last?.first ?? 0)
        var known = stretches.filter { $0.first <= revision }
        if let last = known.indices.last, known.count < stretches.count { known[last].last = nil }
        return known
    }
}

extension DurableContent {
    /// Updates entries with the revisions of their latest unchanged-value puts, which do not rewrite the entry's row.
    fileprivate mutating func correct(by batches: [DurableBatch]) {
        struct EntryKey: Hashable {
            let namespace: Namespace
            let key: [UInt8]
        }
        var equalPuts: [EntryKey: EntryRevisions] = [:]
        for batch in batches {
            for change in batch.changes {
                let entryKey = EntryKey(namespace: change.namespace, key: change.key)
                if change.contentChanged {
                    if !equalPuts.isEmpty { equalPuts[entryKey] = nil }
                } else {
                    equalPuts[entryKey] = change.after
                }
            }
        }
        guard !equalPuts.isEmpty else { return }
        for index in entries.indices {
            if let revisions = equalPuts[EntryKey(namespace: entries[index].namespace, key: entries[index].key)] {
                entries[index].revisions = revisions
            }
        }
    }
}
