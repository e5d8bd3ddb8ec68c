/// One key's transition inside a revision.
package struct Change: Sendable {
    /// Why it happened; `.write` for puts.
    package let kind: OperationKind
    /// The entry before; nil when the key was absent.
    package let previous: Entry?
    /// The entry after; nil when the key is gone.
    package let current: Entry?
    /// False for an equal put, which changes only revisions and, in a cluster, possibly the version.
    package let contentChanged: Bool
    /// Version of a removal (the tombstone's); equals `current.version` for writes.
    package let version: Version
    /// A write that kept value and lease and only set how long the lease is or who counts it, or no write at all
    /// (`isReshown`): who watches values has nothing to be told.
    package let isRenewal: Bool

    /// When it was made. Nil for the end of a lease, to which all nodes have to give the same version, and for removals
    /// that an earlier process has kept.
    package var unixMilliseconds: Int64? {
        kind == .expiry || version.origin == 0 ? nil : Int64(clamping: version.hlc >> 16)
    }

    package init(
        kind: OperationKind, previous: Entry?, current: Entry?, contentChanged: Bool, version: Version,
        isRenewal: Bool = false
    ) {
        self.isRenewal = isRenewal
        self.kind = kind
        self.previous = previous
        self.current = current
        self.contentChanged = contentChanged
        self.version = version
    }

    /// The entry is as it was, and the HTTP dialects show it under another id, because of another change of the batch.
    package var isReshown: Bool { contentChanged && current != nil && previous?.version == current?.version }

    /// Whether the change is a new operation, which has to be persisted and replicated.
    package var hasNewVersion: Bool { current == nil || previous?.version != current?.version }

    package var namespace: Namespace { (current ?? previous)?.namespace ?? .default }
    package var key: [UInt8] { (current ?? previous)?.key ?? [] }
}

/// All changes of one atomic batch. Revisions are this node's and grow, mostly by one (`RevisionRow`); in a mirror of
/// an external store they are that store's. There are no changes where a revision was left out.
package struct ChangeBatch: Sendable {
    package let revision: Int64
    package let changes: [Change]
    /// In a mirror: the content was listed anew, nothing is known of how it came to be, and the revision may have gone
    /// back. There may be no changes then.
    package let restarts: Bool
    /// That of all changes, where it is known.
    private let namespace: Namespace?

    package init(revision: Int64, changes: [Change], restarts: Bool = false, namespace: Namespace? = nil) {
        self.namespace = namespace
        self.revision = revision
        self.changes = changes
        self.restarts = restarts
    }

    /// Whether it has so many changes that others should not wait for all that follows from them.
    package var isLong: Bool { changes.count > Self.longCount }

    /// The most changes of a batch that is not long.
    static let longCount = 100

    /// Whether all its changes are removals.
    package var onlyRemoves: Bool {
        let changes = changes.span
        return changes.indices.allSatisfy { changes[$0].current == nil }
    }

    /// The tenants whose entries it changes, by the namespaces of their registrations.
    var tenants: Set<Namespace> {
        if let namespace { return [namespace.with(.registrations)] }
        var tenants: Set<Namespace> = []
        var last: Namespace?
        let changes = changes.span
        for index in changes.indices where changes[index].namespace != last {
            last = changes[index].namespace
            if let last { tenants.insert(last.with(.registrations)) }
        }
        return tenants
    }

    /// Whether any change is in a namespace.
    package func concerns(_ namespace: Namespace) -> Bool {
        if let own = self.namespace { return own == namespace }
        // Looked at where they lie: copies would touch every entry of a long batch.
        let changes = changes.span
        return changes.indices.contains { changes[$0].namespace == namespace }
    }
}

/// What applying a batch did.
package struct Receipt: Sendable {
    /// Revision of the store after the batch. Unchanged when the batch wrote nothing.
    package let revision: Int64
    /// Changes in the order of the intents; a `renew` adds none, nor does an entry that is only shown under another id.
    package let changes: [Change]

    package init(revision: Int64, changes: [Change]) {
        self.revision = revision
        self.changes = changes
    }
}
