import Basics

/// The store's deterministic state machine. It has no clock, threads or randomness: it takes intents and `now`, and
/// returns changes.
///
/// Every call either succeeds completely or leaves the state unchanged. `Registry` is the only owner; it guards the
/// core with a lock, reads the clock and notifies observers.
struct StoreCore: ~Copyable {
    /// Makes the compiler pass this struct by address. Otherwise, ownership checking takes half of this module's
    /// compile time.
    private let isIndirect: (any Sendable)? = nil
    let layout: KeyLayout
    let isMirror: Bool
    var limits: RegistryLimits
    /// The budget that borrows the memory which the entries do not use.
    var borrower: MemoryBudget?
    /// See `Registry.countViewBytes`.
    var viewBytes: @Sendable () -> Int = { 0 }
    private(set) var namespaces: [Namespace: NamespaceIndex] = [:]
    /// The most recently written namespace, cached because the next write usually goes there too.
    private var lastIndex: NamespaceIndex?
    /// The number of namespaces of each tenant, keyed by the tenant's registrations namespace.
    private(set) var tenants: [Namespace: Int] = [:]
    var leases: LeaseTable
    var tombstones: TombstoneTable
    /// The recent changes, from which watches resume.
    var feed: ChangeFeed
    /// The index of the change feed by key, for reads at earlier revisions.
    var historyIndex = HistoryIndex()
    /// The large values of the current write, parsed before the lock was taken.
    var longValues = LongValues()
    /// The work done during the current lock hold.
    let steps = StepCount()
    var skipped: SkippedValues
    var clock: HybridClock
    /// The operations of other processes that have been applied.
    var context: CausalContext
    /// The error to return while persistence is failing. Nil if persistence works or is off.
    var persistenceFailure: RegistryError?
    /// While persistence is failing, the highest revision that a same-value put may still use.
    var sameValuePutsThrough = Int64.max
    /// Whether health updates are accepted while persistence is failing.
    var acceptsHealthUpdates = true
    /// For each origin in the context that has no entries or tombstones, since when, in monotonic milliseconds.
    var idleOrigins: [UInt64: Int64] = [:]
    /// The time of the last scan for idle origins, in monotonic milliseconds.
    var lastSweep: Int64 = 0
    /// When a sync session last completed or a peer had nothing new, in monotonic milliseconds. Nil if neither has
    /// happened.
    var lastSync: Int64?
    /// See `Registry.setRejoining`.
    var isRejoining = false
    var repeatedWrites = RepeatedWrites()
    var bases = AmendmentBases()
    var silentOperations = SilentOperations()
    /// The number of reset sessions completed. A reset removes entries without tombstones, so it voids this node's own
    /// outgoing sessions.
    var resetsJoined = 0
    /// The index of entries by dot. Nil until replication starts.
    var replica: ReplicaIndex?
    private(set) var catalogs = CatalogIndex()
    var drains = DrainIndex()
    var seniority = NodeSeniority()
    /// The monotonic time at which the process last continued after a long pause.
    var resumedAt: Int64?
    let currentMark = CurrentMark()
    var hasPeers: Bool = false
    /// The queue of heartbeats for leases that other nodes own. If nil, such a heartbeat makes this node take
    /// ownership.
    var forwarding: HeartbeatQueue?
    /// By slot, the last key of each granted lease of this node that a remote write gave to another lease.
    var displacedKeys: [UInt32: EntryKey] = [:]
    var expectedWrites: ExpectedWrites = ExpectedWrites()
    /// Set while this node must not issue versions because of clock skew.
    var fence: WriteFence?
    /// When this process last extended leases without a heartbeat, after a restart or a pause. For a lease not renewed
    /// since, there is no evidence that its client is alive.
    var leasesExtendedAt = Int64.min
    /// The node that gets the leases which persisted content lists as its own, if that is not this node.
    var restoredOwnerNode: String?
    /// The revision of the last batch, as etcd clients see it. 0 before the first batch.
    private(set) var revision: Int64 = 0
    /// The source of this node's revisions.
    var revisionSequence = RevisionSequence()
    private(set) var entryCount = 0
    /// The sum of all entries' `cost`.
    private(set) var totalCost = 0
    private(set) var scopeRecords: ScopeRecordLedger
    /// See `Registry.setHasOlderPeers`.
    var hasOlderPeers = false
    var hasOmittedScopeRecords = false
    /// Stays empty without `RegistryLimits.ceilings`.
    private(set) var overhead: EntryOverhead
    /// The part of `overhead.bytes` in each namespace. Stays empty without `RegistryLimits.hasTenants`.
    private(set) var namespaceOverheads: [Namespace: Int] = [:]
    /// For each tenant that is using the reserve, the bytes that it held when it began to.
    var reserveBaselines: [Namespace: Int] = [:]
    /// For each origin, the highest sequence number of a write that did not fit.
    var refusedThrough: [UInt64: UInt64] = [:]
    /// The value of `usedBytes` after the persisted state was restored.
    var restoredBytes = 0
    private(set) var instanceCount = 0
    /// The number of instances that etcd clients wrote.
    private(set) var rawInstanceCount = 0
    var serviceCount = 0
    var counters = Counters()

    /// Operation counts since startup.
    struct Counters {
        var puts = 0
        var deletes = 0
        var renewals = 0
        var expirations = 0
        var refusals = 0
        var remoteRefused = 0
        var remoteBeyondLimit = 0

        /// Counts changes by kind. Takes a span, because copying a change would retain its entries.
        fileprivate mutating func add(_ changes: Span<Change>) {
            for index in changes.indices where !changes[index].isSideEffect {
                if changes[index].current != nil {
                    puts += 1
                } else if changes[index].kind == .expiry {
                    if changes[index].previous?.isDownRecord != true { expirations += 1 }
                } else {
                    deletes += 1
                }
            }
        }
    }

    /// `origin` must differ between any two processes that ever share a cluster.
    init(layout: KeyLayout, node: String, origin: UInt64, limits: RegistryLimits, isMirror: Bool = false) {
        self.layout = layout
        self.isMirror = isMirror
        self.limits = limits
        overhead = EntryOverhead(apis: limits.apis)
        scopeRecords = ScopeRecordLedger(layout: layout, limits: limits)
        leases = LeaseTable(node: node, origin: origin, maxSlots: limits.maxLeases)
        tombstones = TombstoneTable(limits: limits)
        feed = ChangeFeed(limits: limits)
        skipped = SkippedValues(limits: limits)
        clock = HybridClock(origin: origin)
        context = CausalContext(limits: limits)
    }

    /// The changes of a batch in progress, and the state needed to roll it back.
    struct Batch {
        /// The revision the batch will have when it changes anything.
        let revision: Int64
        fileprivate let clockBefore: HybridClock
        var changes: [Change] = []
        /// Values that could not be decoded, keyed by their change's index.
        var skipped: [Int: SkippedValue] = [:]
        /// The leases that the batch allocated, modified, and will release on commit.
        var allocated: [UInt32] = []
        var changed: [LeaseRecord] = []
        var slotsToRelease: [UInt32] = []
        var renewals = 0
        /// The granted leases that lost their last entry.
        var emptiedSlots: [UInt32] = []
        /// Freed instance IDs that other entries are waiting for.
        var freedIDs: [(namespace: Namespace, id: String)] = []
        /// The slots of other nodes' leases whose heartbeats will be forwarded on commit.
        var forwarded: [UInt32] = []
        /// Keys of `Intent.reassert`, which takes effect on commit.
        var reasserted: [EntryKey] = []
        /// Entries that got a new version and nothing else. These are not among `changes`.
        var restamps: [Change] = []
        /// Times of same-value puts for `repeatedWrites`.
        var repeats: [(EntryKey, UInt64)] = []
        /// The bases of the batch's amendments. See `AmendmentBases`.
        var bases: [Dot: Dot] = [:]
        /// Tombstones of missing keys, which are stored on commit.
        var unseenDeletes: [(EntryKey, Version)] = []
        /// Whether the batch has a removal. A later put of the same key needs a newer version than the removal.
        var hasRemovals = false
        /// Whether tombstones were already stored with each change. Only a batch that is never rolled back may do this.
        var hasTombstones = false
        /// The index range of removals in `changes` that are in one namespace and sorted by key.
        var run = 0..<0
        /// Objects to free with the outcome, after the lock is released.
        var garbage: [any Sendable] = []
        /// Whether this is a dry run, which is always rolled back.
        var isDryRun = false
        /// Whether this is a health update that is accepted although persistence is failing.
        var ignoresPersistenceFailure = false
        /// Whether the batch's puts may use `MemoryCeilings.reserveBytes`.
        var usesReserve = false
        /// Whether the batch is part of an `OperatorRestore`.
        var isOperatorRestore = false
        /// The number of changes made by `Intent.amend` and `Intent.expire`, whose versions do not use the clock.
        var clocklessChanges = 0
        /// The greatest timestamp of an `Intent.expire`, which a later put of the same key must exceed.
        var latestExpiry: UInt64 = 0
    }

    /// The effects of a call, for `Registry` to publish.
    struct Outcome: Sendable {
        var receipt: Receipt
        /// Nil when nothing changed.
        var batch: ChangeBatch?
        var skipped: [SkippedValue] = []
        /// Operations of other nodes that had not been seen before.
        var fresh: [RemoteOperation] = []
        /// The number of remote operations that this node rejected.
        var refused = 0
        /// See `MergeReceipt.outdated`.
        var outdated: [Dot] = []
        /// Objects that the batch discarded. They are freed with the outcome, after the lock is released.
        var garbage: [any Sendable] = []
        /// Entries that got a new version and nothing else.
        var restamps: [Change] = []
        /// Whether there are new tombstones that no change accounts for.
        var hasUnseenDeletes = false
        /// The leases that the batch changed in place, as they were before.
        var formerLeases: [LeaseRecord] = []
    }

    func beginBatch() -> Batch { Batch(revision: nextRevision, clockBefore: clock) }

    func beginBatch(of intents: [Intent]) -> Batch {
        var batch = beginBatch()
        batch.ignoresPersistenceFailure = persistenceFailure != nil && acceptsHealthUpdates && intents.isHealthUpdate
        batch.usesReserve = usesReserve(intents)
        return batch
    }

    var nextRevision: Int64 { revisionSequence.next(after: revision) }

    /// Begins a batch in a mirror, whose revisions come from the external store.
    func beginBatch(revision: Int64) -> Batch { Batch(revision: revision, clockBefore: clock) }

    /// Sets the revision without a change, for example to follow an external store.
    mutating func setRevision(_ revision: Int64) { self.revision = revision }

    /// Commits a batch: releases ended leases, stores tombstones and appends to the change feed.
    mutating func commit(_ batch: consuming Batch, now: Moment) -> Outcome {
        for key in batch.reasserted { reassert(key, &batch, now: now) }
        assignFreedIDs(&batch)
        updateOverlays(&batch)
        if !reserveBaselines.isEmpty { endReserveUse(after: batch) }
        for slot in batch.slotsToRelease {
            leases.release(slot)
            if !displacedKeys.isEmpty { displacedKeys[slot] = nil }
        }
        releaseEmptyRemoteLeases(batch.emptiedSlots)
        counters.renewals += batch.renewals
        for slot in batch.forwarded { _ = forward(slot, now: now) }
        if !batch.hasTombstones { updateTombstones(batch.changes[...], run: batch.run, now: now) }
        commitUnseenDeletes(batch, now: now)
        bases.commit(batch)
        let restamps = commitSameValuePuts(batch)
        let hasUnseenDeletes = !batch.unseenDeletes.isEmpty
        guard !batch.changes.isEmpty else {
            return Outcome(
                receipt: Receipt(revision: revision, changes: []), restamps: restamps,
                hasUnseenDeletes: hasUnseenDeletes)
        }
        counters.add(batch.changes.span)
        let notices = recordSkipped(batch)
        revision = batch.revision
        let isOneRun = batch.changes.count == 1 || batch.run == batch.changes.indices
        let result = ChangeBatch(
            revision: revision, changes: batch.changes, namespace: isOneRun ? batch.changes.first?.namespace : nil)
        if let garbage = append(result) { batch.garbage.append(garbage) }
        return Outcome(
            receipt: Receipt(revision: revision, changes: Self.requestedChanges(batch.changes)), batch: result,
            skipped: notices, garbage: batch.garbage, restamps: restamps, hasUnseenDeletes: hasUnseenDeletes,
            formerLeases: batch.changed)
    }

    /// Records the batch's skipped values, and clears those that it replaced.
    private mutating func recordSkipped(_ batch: Batch) -> [SkippedValue] {
        guard !skipped.isEmpty || !batch.skipped.isEmpty else { return [] }
        var notices: [SkippedValue] = []
        for (index, change) in batch.changes.enumerated() {
            if change.contentChanged, !change.isSideEffect { skipped.remove(change.namespace, change.key) }
            if let notice = batch.skipped[index] {
                skipped.add(notice)
                notices.append(notice)
            }
        }
        return notices
    }

    /// Appends a batch to the change feed. Returns evicted events for the caller to free later.
    private mutating func append(_ batch: ChangeBatch) -> (any Sendable)? {
        let before = feed.dropped
        let garbage = feed.append(batch)
        // Evicting one change per new change is amortized. Count only the excess, which a large change can cause.
        steps.add(max(0, feed.dropped - before - batch.changes.count))
        // Remove more than were added, so that the index drains when historical reads stop.
        historyIndex.forget(feed, max: min(2 * batch.changes.count, limits.stepsPerHold), steps)
        return garbage
    }

    /// Releases other nodes' granted leases that no longer have a key here. Leases are replicated only through their
    /// keys, so this node would never learn that they ended.
    private mutating func releaseEmptyRemoteLeases(_ slots: [UInt32]) {
        for slot in slots
        where leases.attached(slot).isEmpty && !leases.isOwnedLocally(slot) && !leases.isMirrored(slot) {
            leases.release(slot)
            displacedKeys[slot] = nil
        }
    }

    /// Returns the changes that were requested, omitting their side effects on other entries.
    static func requestedChanges(_ changes: [Change]) -> [Change] {
        let span = changes.span
        return span.indices.contains { span[$0].isSideEffect } ? changes.filter { !$0.isSideEffect } : changes
    }

    /// Undoes all of the batch's changes.
    mutating func rollBack(_ batch: Batch, now: Moment) {
        for change in batch.changes.reversed() {
            swap(change.current, for: change.previous, in: ensureIndex(for: change.namespace))
        }
        for slot in batch.allocated { leases.release(slot) }
        for record in batch.changed.reversed() { leases.restore(record, now: now.monotonic) }
        clock = batch.clockBefore
        counters.refusals += 1
    }

    /// Returns a namespace's index, creating it if necessary. `dropEmpty` removes it again.
    mutating func ensureIndex(for namespace: Namespace) -> NamespaceIndex {
        if let lastIndex, lastIndex.namespace == namespace { return lastIndex }
        if let index = namespaces[namespace] {
            lastIndex = index
            return index
        }
        let index = NamespaceIndex(namespace: namespace, ranksByRevision: isMirror)
        add(index)
        return index
    }

    /// Registers the index of a namespace that does not have one yet.
    mutating func add(_ index: NamespaceIndex) {
        namespaces[index.namespace] = index
        tenants[index.namespace.with(.registrations), default: 0] += 1
    }

    /// Removes a namespace's index if it is empty.
    mutating func dropEmpty(_ namespace: Namespace) {
        guard let index = namespaces[namespace], index.isEmpty else { return }
        namespaces[namespace] = nil
        lastIndex = nil
        let tenant = namespace.with(.registrations)
        tenants[tenant] = tenants[tenant].flatMap { $0 > 1 ? $0 - 1 : nil }
    }

    /// Replaces `previous` with `current` in all indexes, totals and leases. Either may be nil.
    ///
    /// - Parameter neighbor: Passed on to `NamespaceIndex.replace`.
    mutating func swap(
        _ previous: Entry?, for current: Entry?, beside neighbor: Entry? = nil, in index: NamespaceIndex
    ) {
        serviceCount -= index.serviceCount
        index.replace(previous, by: current, beside: neighbor)
        serviceCount += index.serviceCount
        if let previous, previous.lease != current?.lease { leases.detach(previous) }
        if let current { leases.attach(current) }
        count(previous, for: current)
    }

    /// Removes entries, sorted by key, from the indexes, the totals and their leases.
    mutating func drop(_ entries: [Entry], from index: NamespaceIndex) {
        serviceCount -= index.serviceCount
        index.remove(all: entries)
        serviceCount += index.serviceCount
        leases.detach(all: entries)
        for entry in entries { count(entry, for: nil) }
    }

    /// Updates the totals and the replica, catalog and drain indexes when `current` replaces `previous`.
    mutating func count(_ previous: Entry?, for current: Entry?) {
        steps.add()
        if let replica { Self.updateReplicaIndex(previous, current, in: replica) }
        catalogs.replace(previous, by: current)
        scopeRecords.replace(previous, by: current)
        let overheadBefore = overhead.bytes
        if let previous {
            entryCount -= 1
            totalCost -= previous.cost
            if limits.ceilings != nil { overhead.remove(previous) }
            if previous.isVisibleInstance { instanceCount -= 1 } else { drains.remove(previous) }
            if previous.isRawInstance { rawInstanceCount -= 1 }
        }
        if let current {
            entryCount += 1
            totalCost += current.cost
            if limits.ceilings != nil { overhead.add(current) }
            if current.isVisibleInstance { instanceCount += 1 } else { drains.insert(current) }
            if current.isRawInstance { rawInstanceCount += 1 }
        }
        if overhead.bytes != overheadBefore, limits.hasTenants, let namespace = (current ?? previous)?.namespace {
            let bytes = namespaceOverheads[namespace, default: 0] + overhead.bytes - overheadBefore
            namespaceOverheads[namespace] = bytes == 0 ? nil : bytes
        }
    }

    private static func updateReplicaIndex(_ previous: Entry?, _ current: Entry?, in replica: ReplicaIndex) {
        if let previous, let current, previous.version == current.version { return replica.replace(by: current) }
        if let previous { replica.remove(previous) }
        if let current { replica.insert(current) }
    }
}
