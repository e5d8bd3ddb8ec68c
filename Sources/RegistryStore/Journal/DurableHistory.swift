/// The revisions of an entry, as etcd reports them.
package struct EntryRevisions: Hashable, Sendable {
    /// The revision of the put that most recently created the key.
    package var created: Int64
    /// The revision of the last put.
    package var modified: Int64
    /// The number of puts since the key was created, starting at 1.
    package var puts: Int64

    package init(created: Int64, modified: Int64, puts: Int64) {
        self.created = created
        self.modified = modified
        self.puts = puts
    }

    package init(_ entry: Entry) {
        self.init(created: entry.createRevision, modified: entry.modRevision, puts: entry.putCount)
    }

    /// Creates the revisions of a newly created key.
    init(firstPutAt revision: Int64) { self.init(created: revision, modified: revision, puts: 1) }
}

/// A persisted change, holding what is needed to reconstruct the previous entry from the next one.
///
/// The current entries are persisted separately and the history is read backwards, so only replaced or removed values
/// need to be stored.
package struct DurableChange: Hashable, Sendable {
    /// The entry before a change.
    package struct Before: Hashable, Sendable {
        package var revisions: EntryRevisions
        package var lease: LeaseID?
        /// Nil when the change left the value as it was.
        package var value: [UInt8]?

        package init(revisions: EntryRevisions, lease: LeaseID?, value: [UInt8]?) {
            self.revisions = revisions
            self.lease = lease
            self.value = value
        }
    }

    package var namespace: Namespace
    package var key: [UInt8]
    package var kind: OperationKind
    package var contentChanged: Bool
    package var isRenewal: Bool
    /// Nil if the key did not exist before.
    package var before: Before?
    /// Nil if the change removed the key.
    package var after: EntryRevisions?

    package init(
        namespace: Namespace, key: [UInt8], kind: OperationKind, contentChanged: Bool, isRenewal: Bool,
        before: Before?, after: EntryRevisions?
    ) {
        self.namespace = namespace
        self.key = key
        self.kind = kind
        self.contentChanged = contentChanged
        self.isRenewal = isRenewal
        self.before = before
        self.after = after
    }

    package init(_ change: Change) {
        let isSameValue = change.current != nil && (!change.contentChanged || change.isRenewal)
        self.init(
            namespace: change.namespace, key: change.key, kind: change.kind, contentChanged: change.contentChanged,
            isRenewal: change.isRenewal,
            before: change.previous.map { entry in
                Before(
                    revisions: EntryRevisions(entry), lease: entry.lease,
                    value: isSameValue ? nil : StoreCore.value(of: entry))
            },
            after: change.current.map { EntryRevisions($0) })
    }
}

/// The persisted changes of one revision.
package struct DurableBatch: Hashable, Sendable {
    package var revision: Int64
    package var changes: [DurableChange]

    package init(revision: Int64, changes: [DurableChange]) {
        self.revision = revision
        self.changes = changes
    }

    /// Omits side effects, which can be derived from the other changes.
    package init(_ batch: ChangeBatch) {
        self.init(
            revision: batch.revision, changes: batch.changes.filter { !$0.isSideEffect }.map { DurableChange($0) })
    }
}

/// The persisted change history of a registry.
package struct DurableHistory: Sendable {
    /// Decodes some consecutive batches, oldest first. All batches at once would take more memory than the change feed.
    package typealias Page = @Sendable () -> [DurableBatch]

    /// The last revision.
    package var revision: Int64
    package var revisionRanges: [RevisionRange]
    /// The history contains every change after this revision.
    package var compacted: Int64
    /// The pages, oldest first.
    package var pages: [Page]

    package init(revision: Int64, revisionRanges: [RevisionRange], compacted: Int64, pages: [Page]) {
        self.revision = revision
        self.revisionRanges = revisionRanges
        self.compacted = compacted
        self.pages = pages
    }
}
