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
package struct DurableHistory: Hashable, Sendable {
    /// The last revision.
    package var revision: Int64
    package var revisionRanges: [RevisionRange]
    /// The history contains every change after this revision.
    package var compacted: Int64
    /// The batches, oldest first.
    package var batches: [DurableBatch]

    package init(revision: Int64, revisionRanges: [RevisionRange], compacted: Int64, batches: [DurableBatch]) {
        self.revision = revision
        self.revisionRanges = revisionRanges
        self.compacted = compacted
        self.batches = batches
    }
}

extension StoreCore {
    private struct Location: Hashable {
        let namespace: Namespace
        let key: [UInt8]
    }

    /// Restores the change feed from persisted history, by undoing changes backwards from the current entries.
    ///
    /// The history is truncated at the first change that does not match, as when an entry could not be restored because
    /// of a limit.
    mutating func restoreFeed(from history: DurableHistory) {
        var states: [Location: Entry?] = [:]
        states.reserveCapacity(history.batches.reduce(0) { $0 + $1.changes.count })
        var batches: [ChangeBatch] = []
        // Nothing changed at the first revision of a range, so a watch that starts there misses nothing.
        let isEmpty = history.revisionRanges.contains { $0.first == history.compacted }
        var through = isEmpty ? history.compacted - 1 : history.compacted
        reading: for batch in history.batches.reversed() {
            var changes: [Change] = []
            for persisted in batch.changes.reversed() {
                let location = Location(namespace: persisted.namespace, key: persisted.key)
                let after = states[location] ?? entry(persisted.namespace, key: persisted.key)
                guard after.map({ EntryRevisions($0) }) == persisted.after else {
                    through = batch.revision
                    break reading
                }
                let change = change(persisted, after: after, at: batch.revision)
                states[location] = .some(change.previous)
                changes.append(change)
            }
            batches.append(ChangeBatch(revision: batch.revision, changes: changes.reversed()))
        }
        feed.restart(through: through)
        for batch in batches.reversed() { feed.append(batch) }
    }

    private func change(_ persisted: DurableChange, after: Entry?, at revision: Int64) -> Change {
        let previous = persisted.before.map { entry(before: persisted, $0, after) }
        // Historical versions are never replicated. These placeholders only need to distinguish writes.
        return Change(
            kind: persisted.kind, previous: previous, current: after, contentChanged: persisted.contentChanged,
            version: after?.version
                ?? Version(hlc: UInt64(max(revision, 0)), kind: persisted.kind, origin: 0, sequence: 0),
            isRenewal: persisted.isRenewal)
    }

    /// Reconstructs the entry that a persisted change replaced. An unchanged value is taken from `after`.
    private func entry(before change: DurableChange, _ before: DurableChange.Before, _ after: Entry?) -> Entry {
        let revisions = before.revisions
        var content = after?.content ?? .opaque
        var storedValue = after?.storedValue
        var identity = after?.derivedIdentity
        var version = Version(hlc: UInt64(max(revisions.modified, 0)), kind: .write, origin: 0, sequence: 0)
        if let value = before.value {
            (content, storedValue) = (draft(value, key: change.key, in: change.namespace).content, value)
            identity = namespaces[change.namespace].flatMap {
                self.identity(
                    of: content, key: change.key, version: version, modRevision: revisions.modified, over: nil, in: $0)
            }
        } else if let after, !change.contentChanged {
            version = after.version
        }
        let namespaceBox =
            after?.namespaceBox ?? namespaces[change.namespace]?.namespaceBox ?? NamespaceBox(change.namespace)
        return Entry(
            in: namespaceBox, key: after?.key ?? change.key, content: content, storedValue: storedValue,
            lease: before.lease, deadlineSlot: LeaseDeadlines.none, version: version, createRevision: revisions.created,
            modRevision: revisions.modified, putCount: revisions.puts, registeredAt: after?.registeredAt ?? 0,
            derivedIdentity: identity)
    }
}
