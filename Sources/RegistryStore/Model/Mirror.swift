/// A key and its value in an external store, such as an etcd cluster.
package struct MirroredValue: Hashable, Sendable {
    package var key: [UInt8]
    package var value: [UInt8]
    /// The key's lease, or nil if it is permanent.
    package var lease: LeaseID?
    /// The length that the lease has if regdns granted it for this value.
    package var ownLeaseMilliseconds: Int64?
    /// The store's revision of the first put since the key was last absent.
    package var createRevision: Int64
    /// The store's revision of the last put.
    package var modRevision: Int64
    /// The number of puts since the key was created, starting at 1.
    package var putCount: Int64

    package init(
        key: [UInt8], value: [UInt8], lease: LeaseID?, createRevision: Int64, modRevision: Int64, putCount: Int64
    ) {
        self.key = key
        self.value = value
        self.lease = lease
        self.createRevision = createRevision
        self.modRevision = modRevision
        self.putCount = putCount
    }
}

/// What an external store's client has found out about the removal of a key.
package enum RemovalCause: UInt8, Sendable {
    /// The key has expired, unless it was permanent, this node has deleted it, or its lease was still running.
    case unknown
    /// There is evidence that someone deleted it.
    case deleted
    /// The store has lost or evicted it.
    case lost
    /// It happened while only this node was cut off, so the others have established the cause.
    case missed
}

/// A change to one key in an external store.
package enum MirrorChange: Sendable {
    case put(MirroredValue)
    case delete(key: [UInt8], cause: RemovalCause = .unknown)

    package var key: [UInt8] {
        switch self {
        case .put(let value): return value.key
        case .delete(let key, _): return key
        }
    }
}

/// The external changes for one namespace of the mirror, with keys in their local form.
package struct MirroredSpace: Sendable {
    package let namespace: Namespace
    package let changes: [MirrorChange]

    package init(_ namespace: Namespace, _ changes: [MirrorChange]) {
        self.namespace = namespace
        self.changes = changes
    }
}

/// Maps the keys of a non-default namespace into an external store, where they share the default namespace's key space
/// under a prefix that no service uses.
package struct MirrorKeyMapping: Sendable, Hashable {
    package let namespace: Namespace
    /// The key prefix within the namespace.
    package let prefix: [UInt8]
    /// The prefix that replaces it in the external store.
    package let storePrefix: [UInt8]

    package init(namespace: Namespace, prefix: [UInt8], storePrefix: [UInt8]) {
        self.namespace = namespace
        self.prefix = prefix
        self.storePrefix = storePrefix
    }
}

/// The result of applying a batch from an external store.
package struct MirrorReceipt: Sendable {
    package var receipt: Receipt
    /// Newly seen leases, whose durations the caller must fetch.
    package var newLeases: [LeaseID]
    /// The number of puts rejected by a local limit. The previous entries under their keys have been removed.
    package var refused: Int
    /// Whether any of those puts was rejected for lack of room, so that it may succeed later.
    package var lacksRoom = false
}

/// What one intent would write to an external store.
package enum PlannedWrite: Sendable {
    /// Writes a key. `previous` is the entry that the plan is based on. A nil `value` retains the current value.
    case put(key: [UInt8], value: [UInt8]?, lease: LeaseRequest, previous: Entry?, planned: Entry, isGuarded: Bool)
    /// Deletes a key. A guarded write applies only if the key has not changed since the plan was made.
    case delete(Entry, isGuarded: Bool)
    /// Deletes a range. The entries are those that the mirror currently has in it.
    case deleteRange(Namespace, lower: [UInt8], upper: [UInt8]?, [Entry])
    /// Renews the lease of an entry.
    case renew(Entry)
    /// Makes the batch conditional on keys that it does not write.
    case require(ReadKeys)

    var expectedWrites: [ExpectedWrite] {
        switch self {
        case .put(_, _, let lease, _, let planned, _): [.put(planned, lease)]
        case .delete(let entry, _): [.delete(entry)]
        case .deleteRange(_, _, _, let entries): entries.map { .delete($0) }
        case .renew, .require: []
        }
    }
}

extension Entry {
    /// Returns a planned entry under the key that the external store uses for it.
    package func stored(at key: [UInt8]) -> Entry {
        Entry(
            in: namespaceBox, key: key, content: content, storedValue: storedValue, lease: lease,
            deadlineSlot: deadlineSlot,
            version: version, createRevision: createRevision, modRevision: modRevision, putCount: putCount,
            registeredAt: registeredAt, derivedIdentity: derivedIdentity)
    }

    /// Returns the entry as the external store holds it after accepting the write at `revision`.
    package func written(over previous: Entry?, at revision: Int64, lease: LeaseID?) -> Entry {
        Entry(
            in: namespaceBox, key: key, content: content, storedValue: storedValue, lease: lease,
            deadlineSlot: LeaseDeadlines.none, version: version, createRevision: previous?.createRevision ?? revision,
            modRevision: revision, putCount: (previous?.putCount ?? 0) &+ 1, registeredAt: registeredAt,
            derivedIdentity: derivedIdentity)
    }
}
