/// Removal of entries within a batch.
extension StoreCore {
    /// Removes an entry, and its lease if that is a single-entry lease.
    mutating func remove(_ entry: Entry, version: Version, in index: NamespaceIndex, _ batch: inout Batch) {
        replace(entry, by: nil, in: index, &batch)
        record(removalOf: entry, version, &batch)
    }

    /// Removes entries of one namespace, sorted by key. This is faster than removing them one by one, which shortens
    /// the lock hold.
    ///
    /// - Parameter version: Creates the version of each removal.
    mutating func remove(
        all entries: [Entry], in index: NamespaceIndex, _ batch: inout Batch,
        version: (inout HybridClock, Entry) -> Version
    ) {
        guard entries.count > 1 else {
            for entry in entries { remove(entry, version: version(&clock, entry), in: index, &batch) }
            return
        }
        // Retain the old trees, so that their nodes are freed after the lock is released.
        if entries.count > ChangeBatch.longCount { batch.garbage.append(index.treeSnapshot) }
        drop(entries, from: index)
        let start = batch.changes.count
        batch.changes.reserveCapacity(start + entries.count)
        for entry in entries {
            recordFollowUps(by: entry, for: nil, in: index, &batch)
            record(removalOf: entry, version(&clock, entry), &batch)
        }
        batch.run = start..<batch.changes.count
    }

    /// Removes all entries of a lease, in the order of namespaces and keys.
    mutating func removeEntries(
        of slot: UInt32, _ batch: inout Batch, version: (inout HybridClock, Entry) -> Version
    ) {
        var rest = leases.attached(slot).entries[...]
        while let namespace = rest.first?.namespace {
            let part = rest.prefix { $0.namespace == namespace }
            remove(all: Array(part), in: ensureIndex(for: namespace), &batch, version: version)
            dropEmpty(namespace)
            rest = rest[part.endIndex...]
        }
    }

    private func record(removalOf entry: Entry, _ version: Version, _ batch: inout Batch) {
        if entry.lease != nil, !leases.isShared(entry.deadlineSlot) { batch.slotsToRelease.append(entry.deadlineSlot) }
        batch.changes.append(
            Change(kind: version.kind, previous: entry, current: nil, contentChanged: true, version: version))
        batch.hasRemovals = true
    }

    /// Records follow-up work for a replaced or removed entry: a granted lease left without keys, or a freed ID that
    /// another entry is waiting for.
    func recordFollowUps(by previous: Entry, for current: Entry?, in index: NamespaceIndex, _ batch: inout Batch) {
        let slot = previous.deadlineSlot
        if let lease = previous.lease, lease != current?.lease, leases.isShared(slot), leases.attached(slot).isEmpty,
            batch.emptiedSlots.last != slot
        {
            batch.emptiedSlots.append(slot)
        }
        if index.hasWaiting, let id = previous.indexedID, index.firstWaiting(for: id) != nil {
            batch.freedIDs.append((index.namespace, id))
        }
    }

    /// Creates tombstones for removals, and deletes the tombstones of keys that were recreated.
    ///
    /// - Parameter run: See `Batch.run`.
    mutating func updateTombstones(_ changes: ArraySlice<Change>, run: Range<Int> = 0..<0, now: Moment) {
        var position = changes.startIndex
        while position < changes.endIndex {
            let end = changes[position...].indices.first { changes[$0].current != nil } ?? changes.endIndex
            if end > position {
                tombstones.insert(changes[position..<end], isInOrder: run == position..<end, at: now.monotonic)
            }
            if end < changes.endIndex, changes[end].previous == nil {
                tombstones.supersede(changes[end].namespace, changes[end].key)
            }
            position = end + 1
        }
    }
}
