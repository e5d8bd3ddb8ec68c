extension StoreCore {
    /// Everything as it is now. O(namespaces).
    func content() -> StoreContent {
        steps.add(namespaces.count)
        return StoreContent(
            spaces: namespaces.values.map { ($0.namespace, $0.byKey) }, leases: leases.facts,
            tombstones: tombstones.byKey, repeatedWrites: repeatedWrites.times)
    }

    /// The state that belongs to no key.
    func emptyGroup(now: Moment) -> KeptGroup {
        KeptGroup(
            context: context, floors: tombstones.floors,
            clock: KeptClock(
                hlc: clock.last, origin: clock.origin, sequence: clock.sequence,
                syncedAt: lastSync.map { now.unix &- max(0, now.monotonic &- $0) }),
            revision: revision,
            now: now)
    }

    /// Throws when a batch changed what has to be kept while that cannot be, or takes a number that is not reserved.
    func checkKeeping(_ batch: Batch) throws(RegistryError) {
        guard let keepingFailure, !batch.changes.isEmpty else { return }
        if batch.revision > equalPutsThrough || batch.changes.contains(where: \.contentChanged) { throw keepingFailure }
    }
}

/// All that a store had at one moment: copies, gone through while others use it.
struct StoreContent: Sendable {
    let spaces: [(namespace: Namespace, entries: OrderedTree<KeyOrder>)]
    let leases: LeaseTable
    let tombstones: OrderedTree<TombstoneOrder>
    let repeatedWrites: [EntryKey: UInt64]

    /// Makes a group that has only the store's numbers the whole content.
    func fill(_ group: inout KeptGroup) {
        group.isWhole = true
        for (_, entries) in spaces.sorted(by: { $0.namespace < $1.namespace }) {
            entries.forEach { entry in
                group.notes.append(.put(entry, ownLease: leases.ownLease(of: entry)))
                return true
            }
        }
        group.tombstones = tombstones.elements
        group.repeatedWrites = repeatedWrites
        group.leases = leases.keptShared()
    }
}
