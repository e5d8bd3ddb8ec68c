import RegistryStore

/// Applies the follower's lists and events to this node's registry. Nothing else modifies the mirrored keys.
struct ClusterMirror: Sendable {
    let registry: Registry
    let keys: ClusterKeyMapping

    /// The longest lease whose length is taken from its ID. The low bits of nearly all of etcd's own IDs exceed it.
    static let maxEncodedSeconds: Int64 = 86_400

    /// The result of an update.
    struct Outcome {
        var newLeases: [LeaseID] = []
        /// The number of keys skipped because of a size or capacity limit.
        var refused = 0
        /// Whether any of them was skipped for lack of room.
        var lacksRoom = false
        /// The number of changes applied.
        var changed = 0
    }

    /// Returns all mirrored entries of a namespace.
    private func entries(_ namespace: Namespace) -> [Entry] {
        let followed = namespace == .default ? keys.range : .all
        return registry.range(namespace: namespace, lower: followed.lower, upper: followed.upper).entries
    }

    /// Applies the events of one revision. Duplicates are dropped, because some etcd versions repeat events.
    func apply(_ batch: FollowerCore.Batch) -> Outcome {
        var updates: [Namespace: [MirrorChange]] = [:]
        for change in batch.changes {
            let (namespace, change) = local(change)
            let entry = registry.entry(namespace: namespace, key: change.key)
            let isNew =
                switch change {
                case .put(let value): entry.map { value.modRevision > $0.modRevision } ?? true
                case .delete: entry.map { batch.revision > $0.modRevision } ?? false
                }
            if isNew { updates[namespace, default: []].append(change) }
        }
        return mirror(updates, revision: batch.revision, restarts: false)
    }

    /// Returns the lease whose expiry a revision would be, unless there is more evidence.
    func endedLease(by batch: FollowerCore.Batch) -> LeaseID? {
        let entries: [Entry] = unexplainedRemovals(in: batch)
        return entries.isEmpty ? nil : registry.leaseEnded(byRemoving: entries)
    }

    /// Adds the causes that the mirror's entries show.
    ///
    /// - Parameter isMissed: Whether other nodes saw the revision while this one was cut off. The lease of a key that a
    ///   client deleted directly may have ended since, whereas regdns marks the deletes of its registrations.
    func explain(_ batch: FollowerCore.Batch, isMissed: Bool) -> FollowerCore.Batch {
        let entries: [Entry] = unexplainedRemovals(in: batch)
        guard let first = entries.first else { return batch }
        // etcd ends each lease in a revision of its own.
        guard entries.allSatisfy({ $0.lease != nil && $0.lease == first.lease }) else {
            return batch.explained(by: .deleted)
        }
        let isForeign: Bool = entries.contains { $0.isVisibleInstance && $0.storedValue != nil }
        return isMissed && isForeign ? batch.explained(by: .missed) : batch
    }

    private func unexplainedRemovals(in batch: FollowerCore.Batch) -> [Entry] {
        batch.changes.compactMap { change in
            guard case .delete(let remote, .unknown) = change else { return nil }
            let (namespace, key) = keys.local(remote)
            return registry.entry(namespace: namespace, key: key)
        }
    }

    /// Replaces the registry's content with a list, in one batch.
    ///
    /// - Parameter cause: Why the list lacks keys.
    func replace(_ values: [MirroredValue], revision: Int64, restarts: Bool, cause: RemovalCause = .unknown) -> Outcome
    {
        let changes = differences(to: values, cause: cause) { _ in true }
        return mirror(changes, revision: revision, restarts: restarts)
    }

    /// Applies the changes that an audit list shows the watch to have missed.
    ///
    /// Changes newer than the list are preserved: puts above its revision, and deletions since it started.
    func repair(_ values: [MirroredValue], revision: Int64, deletedSince: [[UInt8]: Int64]) -> Outcome {
        var deletions: [Namespace: [[UInt8]: Int64]] = [:]
        for (key, revision) in deletedSince {
            let (namespace, key) = keys.local(key)
            deletions[namespace, default: [:]][key] = revision
        }
        let changes = differences(to: values, cause: .unknown) { difference in
            switch difference {
            case .missing(let namespace, let value): deletions[namespace]?[value.key] ?? 0 <= value.modRevision
            // After a restore, the listed value can be older than the entry that it must replace.
            case .different(let entry), .surplus(let entry): entry.modRevision <= revision
            }
        }
        return mirror(changes, revision: registry.revision, restarts: false)
    }

    private func mirror(_ changes: [Namespace: [MirrorChange]], revision: Int64, restarts: Bool) -> Outcome {
        if changes.isEmpty, !restarts, revision <= registry.revision { return Outcome() }
        let spaces = keys.ordered(Set(changes.keys)).compactMap { namespace in
            changes[namespace].map { MirroredSpace(namespace, $0.map(Self.addingLeaseLength)) }
        }
        let result = registry.mirror(spaces: spaces, revision: revision, restarts: restarts)
        return Outcome(
            newLeases: result.newLeases, refused: result.refused, lacksRoom: result.lacksRoom,
            changed: spaces.reduce(0) { $0 + $1.changes.count } - result.refused)
    }

    private static func addingLeaseLength(to change: MirrorChange) -> MirrorChange {
        guard case .put(var value) = change, let seconds = value.lease?.encodedSeconds, seconds <= maxEncodedSeconds
        else { return change }
        value.ownLeaseMilliseconds = seconds * 1_000
        return .put(value)
    }

    private func local(_ change: MirrorChange) -> (Namespace, MirrorChange) {
        let (namespace, key) = keys.local(change.key)
        switch change {
        case .put(var value):
            value.key = key
            return (namespace, .put(value))
        case .delete(_, let cause): return (namespace, .delete(key: key, cause: cause))
        }
    }

    /// A key that differs between the registry and a list.
    private enum Difference {
        case missing(Namespace, MirroredValue)
        case different(Entry)
        /// The key is in the registry but not in the list.
        case surplus(Entry)
    }

    /// Returns the changes, by namespace, that make the registry match `values`. Differences for which `counts` returns
    /// false are ignored.
    private func differences(
        to values: [MirroredValue], cause: RemovalCause, where counts: (Difference) -> Bool
    ) -> [Namespace: [MirrorChange]] {
        var wanted: [Namespace: [MirroredValue]] = [:]
        for value in values {
            let (namespace, key) = keys.local(value.key)
            var value = value
            value.key = key
            wanted[namespace, default: []].append(value)
        }
        var changes: [Namespace: [MirrorChange]] = [:]
        for namespace in Set(wanted.keys).union(registry.namespaces()) {
            var values = wanted[namespace] ?? []
            // The cluster's key order can differ from the registry's after mapping.
            if namespace != .default { values.sort { $0.key.lexicographicallyPrecedes($1.key) } }
            let found = difference(to: values, of: namespace, cause: cause, where: counts)
            if !found.isEmpty { changes[namespace] = found }
        }
        return changes
    }

    /// Returns the changes that make a namespace match `values`, which must be in key order. Removals come first, then
    /// puts in revision order, so that every node assigns the same names.
    private func difference(
        to values: [MirroredValue], of namespace: Namespace, cause: RemovalCause, where counts: (Difference) -> Bool
    ) -> [MirrorChange] {
        let entries = entries(namespace)
        var puts: [MirroredValue] = []
        var removals: [MirrorChange] = []
        var index = 0
        func surplus(_ entry: Entry) {
            if counts(.surplus(entry)) { removals.append(.delete(key: entry.key, cause: cause)) }
        }
        for value in values {
            while index < entries.count, entries[index].key.lexicographicallyPrecedes(value.key) {
                surplus(entries[index])
                index += 1
            }
            guard index < entries.count, entries[index].key == value.key else {
                if counts(.missing(namespace, value)) { puts.append(value) }
                continue
            }
            if !isSame(entries[index], value), counts(.different(entries[index])) { puts.append(value) }
            index += 1
        }
        for entry in entries[index...] { surplus(entry) }
        puts.sort { $0.modRevision < $1.modRevision }
        return removals + puts.map { .put($0) }
    }

    private func isSame(_ entry: Entry, _ value: MirroredValue) -> Bool {
        entry.modRevision == value.modRevision && entry.createRevision == value.createRevision
            && entry.putCount == value.putCount && entry.lease == value.lease
            && registry.value(of: entry) == value.value
    }
}
