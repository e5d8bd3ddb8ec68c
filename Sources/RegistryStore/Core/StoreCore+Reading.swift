extension StoreCore {
    /// Entries that are read at once; more are read from a copy when the store is free again.
    static let shortRead = 256

    /// Entries with keys in `lower ..< upper` (`upper` nil: to the end), all read at once.
    func range(_ namespace: Namespace, lower: [UInt8], upper: [UInt8]?, limit: Int) -> RangeResult {
        let keys = namespaces[namespace]?.byKey ?? OrderedTree()
        let result = keys.range(lower, upper, limit: limit, revision: revision)
        steps.add(result.entries.count)
        return result
    }

    /// The same for who can wait until the store is free again. O(log n).
    ///
    /// - Parameter shortMax: entries that may be read at once.
    func read(
        _ namespace: Namespace, lower: [UInt8], upper: [UInt8]?, limit: Int, shortMax: Int = StoreCore.shortRead
    ) -> RangeReading {
        let keys = namespaces[namespace]?.byKey ?? OrderedTree()
        guard limit > shortMax, keys.count(from: lower, to: upper) > shortMax else {
            return .read(range(namespace, lower: lower, upper: upper, limit: limit))
        }
        return .open(
            RangeRead(
                namespace: namespace, lower: lower, upper: upper, limit: limit, revision: revision, keys: keys))
    }

    /// Changes taken into the index of the past in one go.
    private static let pastSteps = 500

    /// As `read`, but as the store was after a revision, and not while a batch is under way. Nil when the index of the
    /// past is not up to date yet: ask again. Throws `compacted` when changes since then are not kept, and
    /// `futureRevision`.
    mutating func read(
        _ namespace: Namespace, lower: [UInt8], upper: [UInt8]?, limit: Int, at revision: Int64,
        shortMax: Int = StoreCore.shortRead
    ) throws(RegistryError) -> RangeReading? {
        guard revision <= self.revision else { throw .futureRevision(current: self.revision) }
        guard revision < self.revision else {
            return read(namespace, lower: lower, upper: upper, limit: limit, shortMax: shortMax)
        }
        guard revision >= feed.compactedRevision else { throw .compacted(oldest: feed.compactedRevision) }
        guard past.follow(feed, max: Self.pastSteps, steps) else { return nil }
        let recent = past.changes(after: revision, max: Self.pastSteps)
        steps.add(recent?.count ?? 0)
        return .open(
            RangeRead(
                namespace: namespace, lower: lower, upper: upper, limit: limit, revision: self.revision,
                keys: namespaces[namespace]?.byKey ?? OrderedTree(),
                past: .init(tree: past.tree, revision: revision, recent: recent)))
    }

    func entry(_ namespace: Namespace, key: [UInt8]) -> Entry? { namespaces[namespace]?.byKey.find(key) }

    func entry(_ namespace: Namespace, id: String) -> Entry? { namespaces[namespace]?.find(id: id) }

    /// Everything as one batch of writes at the present revision, ordered by namespace and key.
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

    /// Whole batches after a revision, until `limit` changes are reached.
    func changes(after: Int64, limit: Int) throws(RegistryError) -> [ChangeBatch] {
        try part(after: after, limit: limit).batches
    }

    /// The same, to be made batches when others can use the store again.
    func part(after: Int64, limit: Int) throws(RegistryError) -> ChangeFeed.Part {
        guard after <= revision else { throw .futureRevision(current: revision) }
        guard after >= feed.compactedRevision else { throw .compacted(oldest: feed.oldestRevision) }
        let part = feed.part(after: after, limit: limit)
        steps.add(part.count)
        return part
    }

    /// Forgets the history up to and including a revision; `dropCompacted` frees what it took.
    mutating func compact(through: Int64) throws(RegistryError) {
        guard through <= revision else { throw .futureRevision(current: revision) }
        guard through > feed.compactedRevision else { throw .compacted(oldest: feed.oldestRevision) }
        feed.compact(through: through, max: 0)
    }

    /// False when there is more to free.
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
