/// Restoring persisted state at startup.
extension StoreCore {
    /// Restores persisted content as this process's first revision. Leases that this node owns restart with their full
    /// duration.
    ///
    /// - Parameters:
    ///   - content: Its tombstones are removed as they are restored.
    ///   - isRenamed: Whether the node's name has changed. If so, entries whose leases it owns get new versions, so
    ///     that peers learn the new name.
    /// - Returns: The outcome, and the number of entries that could not be restored.
    mutating func restore(
        _ content: inout DurableContent, isRenamed: Bool, now: Moment
    ) -> (outcome: Outcome, refused: Int) {
        if let persisted = content.clock {
            clock.restore(persisted.hlc)
            context.restore(origin: persisted.origin, head: persisted.sequence, gaps: [])
            lastSync = persisted.syncedAt.map { now.monotonic &- max(0, now.unix &- $0) }
        }
        for (origin, persisted) in content.origins.sorted(by: { $0.key < $1.key }) {
            context.restore(origin: origin, head: persisted.head, gaps: persisted.gaps)
            if persisted.floor > 0 { tombstones.restoreFloor(of: origin, to: persisted.floor) }
        }
        tombstones.restore(&content.tombstones, now: now)
        leasesExtendedAt = now.monotonic
        leases.beginRestoring(content)
        for lease in content.leases { _ = restoreLease(lease, now: now) }
        var batch = beginBatch()
        var (restoredCount, position) = (0, 0)
        batch.changes.reserveCapacity(content.entries.count)
        while position < content.entries.count {
            restoredCount += restoreNamespace(content.entries, from: &position, isRenamed: isRenamed, &batch, now: now)
        }
        leases.endRestoring()
        bases.load(content.bases, of: batch.changes)
        assignFreedIDs(&batch)
        updateOverlays(&batch)
        for (key, time) in content.repeatedWrites where self.entry(key.namespace, key: key.key) != nil {
            repeatedWrites.observe(key, at: time)
        }
        for lease in content.leases {
            guard let slot = leases.slot(of: lease.id), !leases.isOwnedLocally(slot), leases.attached(slot).isEmpty
            else { continue }
            guard lease.ownerNode == nil else {
                // Other nodes' leases are never persisted without keys, but a damaged file may have lost the keys.
                leases.release(slot)
                continue
            }
            // No peer knows a lease without keys, so it cannot be left to `restoredOwnerNode`.
            leases.setOwnerNode(slot, 0)
            leases.start(slot, length: lease.milliseconds, suspended: lease.isSuspended, now: now)
        }
        restoredBytes = usedBytes
        return (finishRestore(batch), content.entries.count - restoredCount)
    }

    private mutating func finishRestore(_ batch: Batch) -> Outcome {
        guard !batch.changes.isEmpty else { return Outcome(receipt: Receipt(revision: revision, changes: [])) }
        for notice in batch.skipped.values { skipped.add(notice) }
        setRevision(batch.revision)
        feed.restart(through: revision)
        let receipt = Receipt(revision: revision, changes: batch.changes)
        return Outcome(
            receipt: receipt, batch: ChangeBatch(revision: revision, changes: batch.changes, restarts: true),
            skipped: Array(batch.skipped.values))
    }

    /// Restores the consecutive entries of one namespace starting at index `position`, advances `position` past them,
    /// and returns the number restored. Entries from a file are sorted by key.
    ///
    /// Each entry is accessed once and in place, because there may be more than fit in the CPU caches.
    private mutating func restoreNamespace(
        _ all: [DurableEntry], from position: inout Int, isRenamed: Bool, _ batch: inout Batch, now: Moment
    ) -> Int {
        let persisted = all.span
        let namespace = persisted[position].namespace
        let index = ensureIndex(for: namespace)
        defer { dropEmpty(namespace) }
        let hadEntries = !index.isEmpty
        // Used to detect duplicates. Stays nil while the keys are in ascending order.
        var seen: Set<[UInt8]>?
        var entries: [Entry] = []
        // Usually one namespace has most or all of the entries.
        if persisted[persisted.count - 1].hasSameNamespace(persisted[position]) {
            entries.reserveCapacity(persisted.count - position)
        }
        let start = position
        while position < persisted.count {
            if position > start {
                guard persisted[position].hasSameNamespace(persisted[position - 1]) else { break }
                if seen == nil, ByteOrder.compare(persisted[position - 1].key, persisted[position].key) >= 0 {
                    seen = Set((start..<position).map { persisted[$0].key })
                }
            }
            position += 1
            guard seen?.insert(persisted[position - 1].key).inserted ?? true,
                !hadEntries || index.byKey.find(persisted[position - 1].key) == nil,
                let restored = self.entry(of: persisted[position - 1], isRenamed: isRenamed, &batch, now: now)
            else { continue }
            entries.append(restored)
        }
        add(all: seen == nil ? entries : KeyOrder.sorted(entries), to: index, &batch)
        return entries.count
    }

    /// Restores one entry and its lease. Returns nil if the key is invalid or the lease cannot be restored.
    private mutating func entry(
        of persisted: borrowing DurableEntry, isRenamed: Bool, _ batch: inout Batch, now: Moment
    ) -> Entry? {
        guard persisted.isRead else {
            return entry(of: persisted.read(by: SharedReader(reader)), isRenamed: isRenamed, &batch, now: now)
        }
        let entry = persisted.entry
        guard !entry.key.isEmpty, entry.key.count <= limits.maxKeyBytes else { return nil }
        var slot = LeaseDeadlines.none
        var version = entry.version
        if let lease = entry.lease {
            guard let found = persisted.ownLease.map({ restoreLease($0, now: now) }) ?? leases.slot(of: lease) else {
                return nil
            }
            slot = found
            // A granted lease's first key also determines its tenant.
            if leases.isShared(slot), leases.attached(slot).isEmpty { leases.reassign(slot, to: entry.namespace) }
            _ = leases.claimOwnership(slot, of: version)
            // The file may be an old copy, so this must lose to everything that clients have written since. With
            // `restoredOwnerNode`, a local lease already had this node's name, as on a copy of a peer's disk.
            if isRenamed, restoredOwnerNode == nil, leases.isOwnedLocally(slot) {
                version = clock.successor(.write, over: version.hlc)
            }
        }
        if let reason = persisted.skipReason {
            batch.skipped[batch.skipped.count] = SkippedValue(
                namespace: entry.namespace, key: entry.key, reason: reason)
        }
        if slot == entry.deadlineSlot, version == entry.version, persisted.isNumbered { return entry }
        return entry.moved(
            to: slot, version: version, persisted.revisions ?? EntryRevisions(firstPutAt: batch.revision))
    }

    /// Creates and starts a persisted lease. Returns nil if the lease is invalid, its ID is in use or the table is
    /// full.
    private mutating func restoreLease(_ lease: DurableLease, now: Moment) -> UInt32? {
        guard lease.id.rawValue != 0, lease.milliseconds >= 0, leases.slot(of: lease.id) == nil else { return nil }
        let ownerNode = (lease.ownerNode ?? restoredOwnerNode).map { leases.ownerNodeNumber($0) } ?? 0
        guard
            let slot = leases.allocate(
                id: lease.id, shared: lease.isShared, length: lease.milliseconds, ownerNode: ownerNode,
                of: lease.namespace)
        else { return nil }
        leases.start(slot, length: lease.milliseconds, suspended: lease.isSuspended, now: now)
        return slot
    }
}
