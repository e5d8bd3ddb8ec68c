extension Registry {
    private static let changesPerPage = 1_024

    /// The entries that were removed since a time and have not returned, oldest first, as far as the change history
    /// still has them. This includes removals that were restored from the data directory.
    ///
    /// - Parameter start: monotonic milliseconds, like the returned times.
    package func removals(since start: Int64) -> [(entry: Entry, time: Int64, kind: OperationKind)] {
        var removals: [(entry: Entry, time: Int64, kind: OperationKind)] = []
        var revision = locked { $0.core.feed.compactedRevision }
        while let batches = try? changes(after: revision, limit: Self.changesPerPage), let last = batches.last {
            revision = last.revision
            for change in batches.flatMap(\.changes) where change.current == nil {
                guard let entry = change.previous,
                    let time = locked({ $0.core.tombstones.find(entry.namespace, entry.key)?.removedAt }), time >= start
                else { continue }
                removals.append((entry, time, change.kind))
            }
        }
        return removals.sorted { $0.time < $1.time }
    }
}
