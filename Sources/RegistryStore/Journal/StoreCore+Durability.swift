extension StoreCore {
    /// Returns a snapshot of the whole store. O(namespaces).
    func content() -> StoreContent {
        steps.add(namespaces.count)
        return StoreContent(
            spaces: namespaces.values.map { ($0.namespace, $0.byKey) }, leases: leases.readOnlyCopy,
            tombstones: tombstones.byKey, repeatedWrites: repeatedWrites.times, bases: bases.dots)
    }

    /// Returns a `CommitGroup` with only the store-wide state and no per-key changes.
    func emptyCommitGroup(now: Moment) -> CommitGroup {
        CommitGroup(
            context: context, floors: tombstones.floors,
            clock: DurableClock(
                hlc: clock.last, origin: clock.origin, sequence: clock.sequence,
                syncedAt: lastSync.map { now.unix &- max(0, now.monotonic &- $0) }),
            revision: revision,
            now: now)
    }

    /// While persistence is failing, throws if the batch changes content or needs a revision that has not been reserved
    /// on disk. Health updates are exempt, like expiries.
    func checkPersistence(_ batch: Batch) throws(RegistryError) {
        guard let persistenceFailure, !batch.changes.isEmpty, !batch.ignoresPersistenceFailure else { return }
        if batch.revision > sameValuePutsThrough || batch.changes.contains(where: \.contentChanged) {
            throw persistenceFailure
        }
    }
}

/// A snapshot of the whole store, which can be read without the lock.
struct StoreContent: Sendable {
    let spaces: [(namespace: Namespace, entries: OrderedTree<KeyOrder>)]
    let leases: LeaseTable
    let tombstones: OrderedTree<TombstoneOrder>
    let repeatedWrites: [EntryKey: UInt64]
    let bases: [Dot: Dot]

    /// Turns a group from `emptyCommitGroup` into a full snapshot.
    func fill(_ group: inout CommitGroup) {
        group.isFullSnapshot = true
        for (_, entries) in spaces.sorted(by: { $0.namespace < $1.namespace }) {
            entries.forEach { entry in
                group.notes.append(.put(entry, ownLease: leases.ownLease(of: entry)))
                return true
            }
        }
        group.tombstones = tombstones.elements
        group.repeatedWrites = repeatedWrites
        group.bases = bases
        group.leases = leases.persistedGrantedLeases()
    }
}
