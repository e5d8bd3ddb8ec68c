import RegistryStore

/// Joins the parts in which another node's delete of a service arrives, so that one undo restores all of it.
struct RemoteDeletes: Sendable {
    private struct Run {
        let id: HistoryID
        let namespace: Namespace
        let service: String
        /// The revision of the first part. An instance that was created later is not part of the same request.
        let revision: Int64
        /// The version of the latest delete. In a mirror, its time is that of the arrival.
        var version: Version
        var count: Int = 1
    }

    private static let maxRuns: Int = 32
    /// An external store does not show requests, but only a large delete is split into several transactions.
    private static let minSplitCount: Int = 32
    private static let maxPauseMilliseconds: Int64 = 2_000

    private let isMirror: Bool
    private var runs: [Run] = []

    init(isMirror: Bool) { self.isMirror = isMirror }

    /// Returns the ID of the entry that a delete continues.
    mutating func join(deleteOf entry: Entry, _ version: Version, revision: Int64) -> HistoryID? {
        let service: String? = entry.indexedService
        let index: Int? = runs.lastIndex { run in
            let pause: Int64 = abs(version.milliseconds - run.version.milliseconds)
            let isSplit: Bool =
                run.count >= Self.minSplitCount && pause <= Self.maxPauseMilliseconds
                && entry.createRevision < run.revision
            // The deletes of one batch have the same timestamp, unless one had to pass its entry's.
            let continues: Bool =
                isMirror ? revision == run.revision || isSplit : version.origin == run.version.origin && pause <= 1
            return continues && run.service == service && run.namespace == entry.namespace
        }
        guard let index else { return nil }
        if isMirror { runs[index].version = version }
        runs[index].count += 1
        return runs[index].id
    }

    mutating func start(_ id: HistoryID, deleteOf entry: Entry, _ version: Version, revision: Int64) {
        guard let service = entry.indexedService else { return }
        if runs.count == Self.maxRuns { runs.removeFirst() }
        runs.append(Run(id: id, namespace: entry.namespace, service: service, revision: revision, version: version))
    }
}
