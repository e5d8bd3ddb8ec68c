/// The store without time, threads or chance: state and wishes and `now` go in, changes come out.
///
/// Every call either does all it was asked for or leaves the state as it was. `Registry` is the only owner; it guards
/// the core with a lock, reads the clock, and tells the observers.
struct StoreCore: ~Copyable {
    /// Has the compiler handle this structure by its address: as a value, the check of who owns it takes half of the
    /// time that this module needs.
    private let isIndirect: (any Sendable)? = nil
    let layout: KeyLayout
    let isMirror: Bool
    var limits: RegistryLimits
    private(set) var namespaces: [Namespace: NamespaceIndex] = [:]
    /// The one that was written last: mostly it is written next as well.
    private var recent: NamespaceIndex?
    /// How many namespaces each tenant has, by that of its registrations.
    private(set) var tenants: [Namespace: Int] = [:]
    var leases: LeaseTable
    var tombstones: TombstoneTable
    var feed: ChangeFeed
    var past = PastIndex()
    /// Of what is being written.
    var longValues = LongValues()
    /// What is being done under the present hold of the lock.
    let steps = StepCount()
    var skipped: SkippedValues
    var clock: HybridClock
    /// Operations of other processes that have been taken over.
    var context: CausalContext
    /// Why nothing can be kept on the disk now; nil when it can, or need not be.
    var keepingFailure: RegistryError?
    /// As long as that is so: the last revision that an equal put may take.
    var equalPutsThrough = Int64.max
    /// Since when an origin of the context has had neither entry nor tombstone, in monotonic milliseconds.
    var idleOrigins: [UInt64: Int64] = [:]
    /// When origins were looked through last, in monotonic milliseconds.
    var lastSweep: Int64 = 0
    /// When a session with a peer was completed, or a peer had nothing new, in monotonic milliseconds; nil before that.
    var lastSync: Int64?
    /// See `Registry.setRejoining`.
    var isRejoining = false
    var repeatedWrites = RepeatedWrites()
    var silentOperations = SilentOperations()
    /// Reset sessions completed here: what they removed has left no trace for those whom this node tells.
    var resetsJoined = 0
    /// What replication looks entries up by; nil until the node is one of a cluster.
    var replica: ReplicaIndex?
    private(set) var catalogs = CatalogIndex()
    /// Heartbeats for leases that other nodes count; nil when such a heartbeat makes this node the home.
    var forwarding: HeartbeatQueue?
    /// Why this node must not make versions now; nil when it may.
    var fence: WriteFence?
    /// When this process last gave leases time by itself, after a start or a pause: one that was not renewed since then
    /// runs without anybody having said that its owner is there.
    var gaveTimeAt = Int64.min
    /// That of the last batch, as etcd's clients know it; 0 before the first.
    private(set) var revision: Int64 = 0
    /// Which revisions this node gives.
    var row = RevisionRow()
    private(set) var entryCount = 0
    private(set) var entryBytes = 0
    private(set) var instanceCount = 0
    var serviceCount = 0
    var counters = Counters()

    /// What has been done since the start.
    struct Counters {
        var puts = 0
        var deletes = 0
        var renewals = 0
        var expirations = 0
        var refusals = 0
        var remoteRefused = 0
        var remoteBeyondLimit = 0

        /// Counts changes by what they did. They are looked at where they lie: a copy of each would touch its entries.
        fileprivate mutating func note(_ changes: Span<Change>) {
            for index in changes.indices where !changes[index].isReshown {
                if changes[index].current != nil {
                    puts += 1
                } else if changes[index].kind == .expiry {
                    expirations += 1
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
        leases = LeaseTable(node: node, origin: origin, slotsMax: limits.maxLeases)
        tombstones = TombstoneTable(limits: limits)
        feed = ChangeFeed(limits: limits)
        skipped = SkippedValues(limits: limits)
        clock = HybridClock(origin: origin)
        context = CausalContext(limits: limits)
    }

    /// What has happened in a batch so far, and what takes it back.
    struct Batch {
        /// The revision the batch will have when it changes anything.
        let revision: Int64
        fileprivate let clockBefore: HybridClock
        var changes: [Change] = []
        /// Values that do not decode, by the place of their change.
        var skipped: [Int: SkippedValue] = [:]
        /// Leases taken, changed, and to be ended when the batch is done.
        var allocated: [UInt32] = []
        var changed: [LeaseRecord] = []
        var ended: [UInt32] = []
        var renewals = 0
        /// Granted leases whose last entry has left them.
        var left: [UInt32] = []
        /// Ids that entries have left and that others wait for.
        var freed: [(namespace: Namespace, id: String)] = []
        /// Slots of leases counted elsewhere whose heartbeats are to be passed on.
        var forwarded: [UInt32] = []
        /// Keys of `Intent.reassert`, which takes effect on commit.
        var reasserted: [EntryKey] = []
        /// Entries that got a new version and nothing else. These are not among `changes`.
        var restamps: [Change] = []
        /// Times of equal writes for `repeatedWrites`.
        var repeats: [(EntryKey, UInt64)] = []
        /// Tombstones of missing keys, which are stored on commit.
        var unseenDeletes: [(EntryKey, Version)] = []
        /// A removal in this batch: a later put of the key must be newer than it.
        var hasRemovals = false
        /// Tombstones were kept as the changes came, as a batch can that is never taken back.
        var hasTombstones = false
        /// The places of removals that are of one namespace and in the order of their keys.
        var run = 0..<0
        /// What is freed with the outcome.
        var gone: [any Sendable] = []
        /// The batch is only tried and always taken back.
        var isRehearsal = false
    }

    /// What a call did, for the owner to pass on.
    struct Outcome: Sendable {
        var receipt: Receipt
        /// Nil when nothing changed.
        var batch: ChangeBatch?
        var skipped: [SkippedValue] = []
        /// Operations of other nodes that had not been seen before.
        var fresh: [RemoteOperation] = []
        /// Operations of other nodes that this node could not take over.
        var refused = 0
        /// What the batch made the store forget; freed with the outcome.
        var gone: [any Sendable] = []
        /// Entries that got a new version and nothing else.
        var restamps: [Change] = []
        /// Whether there are new tombstones that no change accounts for.
        var hasUnseenDeletes = false
    }

    func beginBatch() -> Batch { Batch(revision: nextRevision, clockBefore: clock) }

    var nextRevision: Int64 { row.next(after: revision) }

    /// A batch of a mirror, whose revisions are the external store's.
    func beginBatch(revision: Int64) -> Batch { Batch(revision: revision, clockBefore: clock) }

    /// Takes over the revision of an external store where no change of ours says it.
    mutating func setRevision(_ revision: Int64) { self.revision = revision }

    /// Makes a batch final: ends leases, keeps tombstones, appends to the feed.
    mutating func commit(_ batch: consuming Batch, now: Moment) -> Outcome {
        for key in batch.reasserted { reassert(key, &batch, now: now) }
        settleIDs(&batch)
        for slot in batch.ended { leases.release(slot) }
        releaseLeft(batch.left)
        counters.renewals += batch.renewals
        for slot in batch.forwarded { _ = forward(slot, now: now) }
        if !batch.hasTombstones { bury(batch.changes[...], run: batch.run, now: now) }
        commitUnseenDeletes(batch, now: now)
        let restamps = commitEqualWrites(batch)
        let hasUnseenDeletes = !batch.unseenDeletes.isEmpty
        guard !batch.changes.isEmpty else {
            return Outcome(
                receipt: Receipt(revision: revision, changes: []), restamps: restamps,
                hasUnseenDeletes: hasUnseenDeletes)
        }
        counters.note(batch.changes.span)
        let notices = noteSkipped(batch)
        revision = batch.revision
        let isOneRun = batch.changes.count == 1 || batch.run == batch.changes.indices
        let result = ChangeBatch(
            revision: revision, changes: batch.changes, namespace: isOneRun ? batch.changes.first?.namespace : nil)
        if let gone = append(result) { batch.gone.append(gone) }
        return Outcome(
            receipt: Receipt(revision: revision, changes: Self.asked(batch.changes)), batch: result,
            skipped: notices, gone: batch.gone, restamps: restamps, hasUnseenDeletes: hasUnseenDeletes)
    }

    /// Remembers the values of a batch that are skipped, and forgets those that it replaces.
    private mutating func noteSkipped(_ batch: Batch) -> [SkippedValue] {
        guard !skipped.isEmpty || !batch.skipped.isEmpty else { return [] }
        var notices: [SkippedValue] = []
        for (index, change) in batch.changes.enumerated() {
            if change.contentChanged, !change.isReshown { skipped.remove(change.namespace, change.key) }
            if let notice = batch.skipped[index] {
                skipped.add(notice)
                notices.append(notice)
            }
        }
        return notices
    }

    /// Keeps a batch for those who resume; what it leaves no room for goes.
    private mutating func append(_ batch: ChangeBatch) -> (any Sendable)? {
        let before = feed.dropped
        let gone = feed.append(batch)
        // Each change goes once; only a large one can take many with it.
        steps.add(max(0, feed.dropped - before - batch.changes.count))
        // More than come in, so that it ends when nobody reads the past any more.
        past.forget(feed, max: min(2 * batch.changes.count, limits.stepsPerHold), steps)
        return gone
    }

    /// Forgets granted leases that others count and that have no key here any more. What becomes of them is known only
    /// where they are counted, and never told here: there is no operation for a lease.
    private mutating func releaseLeft(_ slots: [UInt32]) {
        for slot in slots where leases.owner(slot).isEmpty && !leases.isHome(slot) && !leases.isMirrored(slot) {
            leases.release(slot)
        }
    }

    /// Changes without those of entries that are only shown under another id because of them.
    static func asked(_ changes: [Change]) -> [Change] {
        let span = changes.span
        return span.indices.contains { span[$0].isReshown } ? changes.filter { !$0.isReshown } : changes
    }

    /// Takes everything in the batch back.
    mutating func rollBack(_ batch: Batch, now: Moment) {
        for change in batch.changes.reversed() {
            swap(change.current, for: change.previous, in: space(change.namespace))
        }
        for slot in batch.allocated { leases.release(slot) }
        for record in batch.changed.reversed() { leases.restore(record, now: now.monotonic) }
        clock = batch.clockBefore
        counters.refusals += 1
    }

    /// The index of a namespace, made when it is missing; `dropEmpty` takes it away again.
    mutating func space(_ namespace: Namespace) -> NamespaceIndex {
        if let recent, recent.namespace == namespace { return recent }
        if let index = namespaces[namespace] {
            recent = index
            return index
        }
        let index = NamespaceIndex(namespace: namespace, ranksByRevision: isMirror)
        add(index)
        return index
    }

    /// Takes the index of a namespace that has none.
    mutating func add(_ index: NamespaceIndex) {
        namespaces[index.namespace] = index
        tenants[index.namespace.with(.registrations), default: 0] += 1
    }

    /// Forgets a namespace without entries.
    mutating func dropEmpty(_ namespace: Namespace) {
        guard let index = namespaces[namespace], index.isEmpty else { return }
        namespaces[namespace] = nil
        recent = nil
        let tenant = namespace.with(.registrations)
        tenants[tenant] = tenants[tenant].flatMap { $0 > 1 ? $0 - 1 : nil }
    }

    /// Puts `current` in the place of `previous`, either of which may be nil, in all indexes and sums, and hangs it on
    /// its lease.
    ///
    /// - Parameter neighbour: as `NamespaceIndex.replace` takes it.
    mutating func swap(
        _ previous: Entry?, for current: Entry?, beside neighbour: Entry? = nil, in index: NamespaceIndex
    ) {
        serviceCount -= index.serviceCount
        index.replace(previous, by: current, beside: neighbour)
        serviceCount += index.serviceCount
        if let previous, previous.lease != current?.lease { leases.detach(previous) }
        if let current { leases.attach(current) }
        count(previous, for: current)
    }

    /// Takes entries that are given in the order of their keys out of the indexes, the sums and their leases.
    mutating func drop(_ entries: [Entry], from index: NamespaceIndex) {
        serviceCount -= index.serviceCount
        index.remove(all: entries)
        serviceCount += index.serviceCount
        leases.detach(all: entries)
        for entry in entries { count(entry, for: nil) }
    }

    /// Counts `current` in the place of `previous`.
    mutating func count(_ previous: Entry?, for current: Entry?) {
        steps.add()
        if let replica { Self.note(previous, current, in: replica) }
        catalogs.replace(previous, by: current)
        if let previous {
            entryCount -= 1
            entryBytes -= previous.cost
            if previous.isVisibleInstance { instanceCount -= 1 }
        }
        if let current {
            entryCount += 1
            entryBytes += current.cost
            if current.isVisibleInstance { instanceCount += 1 }
        }
    }

    private static func note(_ previous: Entry?, _ current: Entry?, in replica: ReplicaIndex) {
        if let previous, let current, previous.version == current.version { return replica.replace(by: current) }
        if let previous { replica.remove(previous) }
        if let current { replica.insert(current) }
    }
}
