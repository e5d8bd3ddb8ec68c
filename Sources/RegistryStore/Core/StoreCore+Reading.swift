extension StoreCore {
    /// The most entries that are read under the lock. Larger ranges are read from a snapshot after the lock is
    /// released.
    static let shortRead = 256

    /// Immediately reads the entries with keys in `lower ..< upper`. A nil `upper` means no upper bound.
    func range(_ namespace: Namespace, lower: [UInt8], upper: [UInt8]?, limit: Int) -> RangeResult {
        let keys = namespaces[namespace]?.byKey ?? OrderedTree()
        let result = keys.range(lower, upper, limit: limit, revision: revision)
        steps.add(result.entries.count)
        return result
    }

    /// Like `range`, but returns a snapshot for a large range, to be read after the lock is released. O(log n).
    ///
    /// - Parameter maxImmediateCount: The most entries to read immediately.
    func read(
        _ namespace: Namespace, lower: [UInt8], upper: [UInt8]?, limit: Int,
        maxImmediateCount: Int = StoreCore.shortRead
    ) -> RangeReading {
        let keys = namespaces[namespace]?.byKey ?? OrderedTree()
        guard limit > maxImmediateCount, keys.count(from: lower, to: upper) > maxImmediateCount else {
            return .read(range(namespace, lower: lower, upper: upper, limit: limit))
        }
        return .open(
            RangeRead(
                namespace: namespace, lower: lower, upper: upper, limit: limit, revision: revision, keys: keys))
    }

    /// The most changes added to the history index per lock hold.
    private static let maxIndexedChanges = 500

    /// Like `read`, but at an earlier revision. Must not be called during a batch.
    ///
    /// - Returns: Nil if the history index has not caught up yet; call again.
    /// - Throws: `compacted` if the changes since the revision are no longer available, or `futureRevision`.
    mutating func read(
        _ namespace: Namespace, lower: [UInt8], upper: [UInt8]?, limit: Int, at revision: Int64,
        maxImmediateCount: Int = StoreCore.shortRead
    ) throws(RegistryError) -> RangeReading? {
        guard revision <= self.revision else { throw .futureRevision(current: self.revision) }
        guard revision < self.revision else {
            return read(namespace, lower: lower, upper: upper, limit: limit, maxImmediateCount: maxImmediateCount)
        }
        guard revision >= feed.compactedRevision else { throw .compacted(oldest: feed.compactedRevision) }
        guard historyIndex.follow(feed, max: Self.maxIndexedChanges, steps) else { return nil }
        let recent = historyIndex.changes(after: revision, max: Self.maxIndexedChanges)
        steps.add(recent?.count ?? 0)
        return .open(
            RangeRead(
                namespace: namespace, lower: lower, upper: upper, limit: limit, revision: self.revision,
                keys: namespaces[namespace]?.byKey ?? OrderedTree(),
                history: .init(tree: historyIndex.tree, revision: revision, recent: recent)))
    }

    func entry(_ namespace: Namespace, key: [UInt8]) -> Entry? { namespaces[namespace]?.byKey.find(key) }

    func entry(_ namespace: Namespace, id: String) -> Entry? { namespaces[namespace]?.find(id: id) }

    /// Returns all entries as one batch of writes at the current revision, sorted by namespace and key.
    func snapshot() -> ChangeBatch {
        var changes: [Change] = []
        changes.reserveCapacity(entryCount)
        for namespace in namespaces.keys.sorted() {
            namespaces[namespace]?.byKey.forEach { entry in
                changes.append(Change(added: entry))
                return true
            }
        }
        return ChangeBatch(revision: revision, changes: changes)
    }

    /// Returns whole batches after a revision, until `limit` changes are reached.
    func changes(after: Int64, limit: Int) throws(RegistryError) -> [ChangeBatch] {
        try part(after: after, limit: limit).batches
    }

    /// Like `changes`, but returns raw events, to be grouped into batches after the lock is released.
    func part(after: Int64, limit: Int) throws(RegistryError) -> ChangeFeed.Part {
        guard after <= revision else { throw .futureRevision(current: revision) }
        guard after >= feed.compactedRevision else { throw .compacted(oldest: feed.oldestRevision) }
        let part = feed.part(after: after, limit: limit)
        steps.add(part.count)
        return part
    }

    /// Compacts the history up to and including a revision. Call `dropCompacted` afterwards to free the memory.
    mutating func compact(through: Int64) throws(RegistryError) {
        guard through <= revision else { throw .futureRevision(current: revision) }
        guard through > feed.compactedRevision else { throw .compacted(oldest: feed.oldestRevision) }
        feed.compact(through: through, max: 0)
    }

    /// Frees a limited number of compacted changes. Returns false if more remain.
    mutating func dropCompacted() -> Bool {
        let before = feed.dropped
        defer { steps.add(feed.dropped - before) }
        return feed.compact(through: feed.compactedRevision, max: limits.stepsPerHold)
    }

    func counts() -> RegistryCounts {
        var counts = RegistryCounts()
        counts.revision = revision
        counts.compactedRevision = feed.compactedRevision
        counts.namespaces = tenants.count
        counts.entries = entryCount
        counts.instances = instanceCount
        counts.services = serviceCount
        counts.entryBytes = entryBytes
        counts.usedBytes = usedBytes
        counts.leases = leases.count
        counts.tombstones = tombstones.count
        counts.tombstoneBytes = tombstones.bytes
        counts.unseenTombstones = tombstones.unseenCount
        counts.unseenTombstonesEvicted = tombstones.unseenEvicted
        counts.repeatedWrites = repeatedWrites.times.count
        counts.feedEvents = feed.count
        counts.feedBytes = feed.bytes
        counts.skippedValues = skipped.count
        counts.skippedValuesTotal = skipped.total
        counts.puts = counters.puts
        counts.deletes = counters.deletes
        counts.renewals = counters.renewals
        counts.expirations = counters.expirations
        counts.refusals = counters.refusals
        counts.remoteRefused = counters.remoteRefused
        counts.remoteBeyondLimit = counters.remoteBeyondLimit
        counts.origins = context.origins.count
        counts.gaps = context.origins.values.reduce(0) { $0 + $1.gaps.count }
        counts.tombstonesEvicted = tombstones.evicted
        counts.feedEventsDropped = feed.dropped
        return counts
    }
}
