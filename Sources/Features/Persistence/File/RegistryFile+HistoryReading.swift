import RegistryStore
import SQLite

extension SQLiteDatabase {
    /// Reads the `history` table, the log of recent changes from which etcd watches resume after a restart. Also
    /// updates the entries whose rows have older revisions than the log.
    ///
    /// Each row holds the changes above the revision in its `after` column, up to and including its `revision`.
    func readHistory(_ loaded: inout FileContents) throws(SQLiteError) {
        var pages: [DurableHistory.Page] = []
        var latestRevisions: [EntryKey: EntryRevisions] = [:]
        var (historyStart, latestRevision): (Int64?, Int64?)
        let statement = try SQLiteStatement(
            self, "SELECT revision, after, changes, checksum FROM history ORDER BY revision")
        while try statement.step() {
            let (revision, previousRevision, bytes) = (statement.integer(0), statement.integer(1), statement.bytes(2))
            guard HistoryTable.checksum(revision, after: previousRevision, bytes) == statement.integer(3),
                let decoded = HistoryBytes.decode(bytes)
            else {
                loaded.problems.append("the history up to revision \(revision) is corrupt")
                return
            }
            // Only the rows after the last gap form a usable history.
            if previousRevision != latestRevision {
                (pages, latestRevisions, historyStart) = ([], [:], previousRevision)
            }
            pages.append { HistoryBytes.decode(bytes) ?? [] }
            for batch in decoded { latestRevisions.record(batch) }
            latestRevision = revision
        }
        guard let historyStart, let latestRevision else { return }
        let ranges = loaded.metadata.recoverRevisionRanges(upTo: latestRevision)
        guard !ranges.isEmpty else { return }
        loaded.history = DurableHistory(
            revision: latestRevision, revisionRanges: ranges, compacted: historyStart, pages: pages)
        loaded.content.updateRevisions(to: latestRevisions)
    }
}

extension DatabaseMetadata {
    /// Returns the ranges of revision numbers that this node had used up to `revision`. A range is a run
    /// of revisions in which no change is missing.
    ///
    /// The changes of later ranges were lost, but clients may have seen their revisions. `reserved`, the highest
    /// revision that must not be used again, is therefore raised to the start of the last range.
    fileprivate mutating func recoverRevisionRanges(upTo revision: Int64) -> [RevisionRange] {
        reserved = max(reserved, revisionRanges.last?.first ?? 0)
        var recovered = revisionRanges.filter { $0.first <= revision }
        if let last = recovered.indices.last, recovered.count < revisionRanges.count { recovered[last].last = nil }
        return recovered
    }
}

extension [EntryKey: EntryRevisions] {
    /// Collects the revisions of the keys whose last change was a put that left the value unchanged.
    fileprivate mutating func record(_ batch: DurableBatch) {
        for change in batch.changes where !change.contentChanged || !isEmpty {
            self[EntryKey(change.namespace, change.key)] = change.contentChanged ? nil : change.after
        }
    }
}

extension DurableContent {
    /// Brings the entries' revisions up to date. A put that leaves the value unchanged gets a new revision but does not
    /// rewrite the entry's row, so only the history records that revision.
    fileprivate mutating func updateRevisions(to latestRevisions: [EntryKey: EntryRevisions]) {
        guard !latestRevisions.isEmpty else { return }
        for index in entries.indices {
            if let revisions = latestRevisions[EntryKey(entries[index].namespace, entries[index].key)] {
                entries[index].revisions = revisions
            }
        }
    }
}
