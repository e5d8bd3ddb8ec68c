/// Establishes why an external store has removed a key. Events, metrics, the history and down services all read the
/// result from the `Change`.
extension StoreCore {
    /// How long before its reported deadline a lease must have ended to count as revoked. The report arrives later than
    /// the store has made it.
    private static let revocationMarginMilliseconds: Int64 = 500

    /// Returns the slots of the leases that expire in a batch.
    func endedLeases(by spaces: [MirroredSpace], now: Moment) -> Set<UInt32> {
        var removed: [Entry] = []
        for space in spaces {
            guard let index = namespaces[space.namespace] else { continue }
            for case .delete(let key, .unknown) in space.changes {
                if let entry = index.byKey.find(key) { removed.append(entry) }
            }
        }
        var ended: Set<UInt32> = endedLeases(removing: removed, now: now)
        // A list can show that a lease has moved to another key.
        for space in spaces where !ended.isEmpty {
            for case .put(let value) in space.changes {
                if let slot = value.lease.flatMap(leases.slot) { ended.remove(slot) }
            }
        }
        return ended
    }

    /// Returns the slots of the leases that lose all their keys, and may have reached their deadline.
    func endedLeases(removing entries: [Entry], now: Moment) -> Set<UInt32> {
        var counts: [UInt32: Int] = [:]
        for entry in entries {
            if let slot = entry.lease.flatMap(leases.slot) { counts[slot, default: 0] += 1 }
        }
        let due: [UInt32: Int] = counts.filter { slot, count in
            count == leases.attached(slot).count
                && leases.deadlines.deadline(slot) <= now.monotonic &+ Self.revocationMarginMilliseconds
        }
        return Set(due.keys)
    }

    /// Removes an entry that the external store no longer has.
    mutating func removeMirrored(
        _ entry: Entry, _ found: RemovalCause, _ mirror: inout MirrorBatch, _ batch: inout Batch, now: Moment
    ) {
        let request: OwnRequest? = expectedWrites.take(for: entry, isRemoval: true, now: now.monotonic)
        let hasEnded: Bool = entry.lease != nil && mirror.expired.contains(entry.deadlineSlot)
        let cause: RemovalCause = request != nil || found == .unknown && !hasEnded ? .deleted : found
        let isExpiry: Bool = cause == .unknown || cause == .lost && entry.isVisibleInstance
        let version: Version =
            isExpiry
            ? clock.expiry(of: entry.version, now: now) : clock.next(.delete, over: entry.version.hlc, now: now)
        if cause == .unknown { leases.endMirrored(entry.deadlineSlot, now: now) }
        if entry.lease != nil { mirror.touched.insert(entry.deadlineSlot) }
        mirror.requests[version.dot] = request
        let position: Int = batch.changes.count
        remove(entry, version: version, in: ensureIndex(for: entry.namespace), &batch)
        batch.changes[position].removalCause = cause
    }
}
