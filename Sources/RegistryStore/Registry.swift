import Basics
import Synchronization

/// Receives every batch of changes, in revision order and without gaps.
///
/// The writer calls observers while holding the store's lock. An observer therefore delays all writes and must not call
/// the `Registry`, although it may read `LeaseDeadlines`.
package protocol RegistryObserver: AnyObject, Sendable {
    /// Handles one batch. The first batch after `addObserver` contains all existing entries.
    func registryDidChange(_ batch: ChangeBatch)
    /// Whether the observer needs the existing entries. If false, the first batch is empty, which saves time in a large
    /// store.
    var readsContent: Bool { get }
    /// Called after a long batch (`ChangeBatch.isLong`), once the lock is released but before the write returns. Use it
    /// for work that should delay only that writer.
    func finishLongBatch()
    /// Takes entries that were replaced by copies with a newer version. Nothing that clients see has changed, and the
    /// revision stays. Observers that hold on to entries can release the old ones.
    func registryDidRestamp(_ changes: [Change])
    /// Takes entries whose leases this node has started or stopped to preserve. That is not a change of the store.
    func registryDidMark(_ entries: [Entry], preserved isPreserved: Bool)
}

extension RegistryObserver {
    package var readsContent: Bool { true }
    package func finishLongBatch() {}
    package func registryDidRestamp(_ changes: [Change]) {}
    package func registryDidMark(_ entries: [Entry], preserved isPreserved: Bool) {}
}

/// The thread-safe store behind all APIs. Writes are serialized.
///
/// Calls are synchronous and short: O(log n) per key unless noted otherwise. A write returns after every observer has
/// seen it. Long operations run in chunks or on a snapshot, so the work per lock hold is limited (see
/// `RegistryCounts.lockSteps`).
package final class Registry: Sendable {
    package let layout: KeyLayout
    /// The name of this node in the cluster, which is recorded as the owner of its leases.
    package let node: String
    /// The region of this node, which the APIs and sources add to a bare zone.
    package let region: String?
    /// The deadlines of all leases, to be read without a lock.
    package let deadlines: LeaseDeadlines
    /// The limits at startup. `setNamespaceCapacity` does not update this copy.
    package let limits: RegistryLimits
    /// Whether the registry mirrors an external store. If so, only `mirror` changes it, all other writes throw
    /// `invalid`, and revisions are the external store's.
    package let isMirror: Bool
    /// Whether the registry may lack data of its cluster or external store.
    package let completeness = Completeness()
    /// The check results that only this node has. Code that responds to clients applies them to what it reads.
    package let localHealth = LocalHealth()
    /// The state and the counters of `update`.
    package let updates = UpdateQueues()
    let clock: RegistryClock
    let currentMark: CurrentMark
    let state: YieldingMutex<State>
    /// The counter behind `journalPosition`, readable without the lock.
    let position = JournalPosition()
    /// Expired leases that `expireDue` has collected but not removed yet.
    let due = Mutex<ArraySlice<LeaseID>>([])
    let remoteNames = Mutex<(any RemoteNames)?>(nil)
    let onSkippedValue: (@Sendable (SkippedValue) -> Void)?

    struct State: ~Copyable {
        var core: StoreCore
        var observers: [any RegistryObserver] = []
        /// Per-tenant observers, keyed by the tenant's registrations namespace.
        var tenantObservers: [Namespace: [any RegistryObserver]] = [:]
        var recorders: [any ChangeRecorder] = []
        var waiters = ChangeWaiters()
        /// Nil if persistence is off.
        var journal: StoreJournal?
        var discardHandler: DiscardHandler?
        var lockSteps = LockSteps()
        var formerNode: String?
        var previousOrigin: UInt64?
    }

    /// - Parameters:
    ///   - origin: A random ID for this process, different on every start.
    ///   - isMirror: Whether the registry mirrors an external store.
    ///   - onSkippedValue: Called once for each value written under a service key that the DNS server cannot use. It
    ///     runs after the write, without the lock.
    package init(
        layout: KeyLayout, node: String, origin: UInt64, limits: RegistryLimits = .init(),
        clock: RegistryClock = .system, isMirror: Bool = false, region: String? = nil,
        onSkippedValue: (@Sendable (SkippedValue) -> Void)? = nil
    ) {
        let core = StoreCore(layout: layout, node: node, origin: origin, limits: limits, isMirror: isMirror)
        self.layout = layout
        self.node = node
        self.region = region
        self.limits = limits
        self.isMirror = isMirror
        self.clock = clock
        self.onSkippedValue = onSkippedValue
        deadlines = core.leases.deadlines
        currentMark = core.currentMark
        state = YieldingMutex(State(core: core))
    }

    // MARK: Writing

    /// Applies a batch of intents atomically, in one revision.
    @discardableResult
    package func apply(_ intents: [Intent]) throws(RegistryError) -> Receipt {
        let values =
            intents.haveLongValue ? LongValues(intents.lazy.compactMap(\.written), reader) : LongValues()
        return try write(values) { (core, now) throws(RegistryError) in
            try core.apply(intents, isOperatorRestore: OperatorRestore.isActive, now: now)
        }
    }

    /// Handles a heartbeat for an instance ID: renews the entry's lease, if it has one, without publishing a change.
    /// Throws `notFound` if the instance does not exist.
    package func renew(namespace: Namespace, id: String) throws(RegistryError) {
        try perform { (core, now) throws(RegistryError) -> ((), StoreCore.Outcome?) in
            ((), try core.renew(namespace, id: id, now: now))
        }
    }

    /// A non-blocking `renew`. Returns false and does nothing if the lock is busy or another node owns the lease.
    package func tryRenew(namespace: Namespace, id: String) throws(RegistryError) -> Bool {
        try checkWritable()
        return try state.withLockIfFree { (state) throws(RegistryError) -> Bool in
            try state.core.renewOwnedLease(namespace, id: id, now: clock.now)
        } ?? false
    }

    /// Like `tryRenew(namespace:id:)`, but also returns false if the instance is missing or `isAllowed` rejects it.
    package func tryRenew(namespace: Namespace, id: String, if isAllowed: @Sendable (Entry) -> Bool) -> Bool {
        guard !isMirror else { return false }
        return state.withLockIfFree { state in
            (try? state.core.renewOwnedLease(namespace, id: id, now: clock.now, if: isAllowed)) == true
        } ?? false
    }

    /// Whether a write would wait neither for the lock, nor for a disk or an external store. It does not block, so
    /// another thread may take the lock right afterwards.
    package var canWriteNow: Bool { !isMirror && state.withLockIfFree { $0.journal == nil } == true }

    /// Runs `body` under the store's lock and records the steps that it took.
    func locked<Value: Sendable, Failure: Error>(
        _ body: (inout State) throws(Failure) -> Value
    ) throws(Failure) -> Value {
        try state.withLock { (state) throws(Failure) -> Value in
            defer { state.lockSteps.record(state.core.steps.take()) }
            return try body(&state)
        }
    }

    /// Runs a write on the core under the lock, then notifies observers and waiters.
    func write(
        _ values: LongValues = LongValues(),
        _ body: (inout StoreCore, Moment) throws(RegistryError) -> StoreCore.Outcome
    ) throws(RegistryError) -> Receipt {
        try perform(values) { (core, now) throws(RegistryError) -> (Receipt, StoreCore.Outcome?) in
            let outcome = try body(&core, now)
            return (outcome.receipt, outcome)
        }
    }

    /// Like `write`, for calls that return another value and may not write anything.
    func perform<Value: Sendable>(
        _ values: LongValues = LongValues(),
        _ body: (inout StoreCore, Moment) throws(RegistryError) -> (Value, StoreCore.Outcome?)
    ) throws(RegistryError) -> Value {
        try checkWritable()
        let (value, notifications) = try locked { (state) throws(RegistryError) -> (Value, PendingNotifications?) in
            state.core.longValues = values
            defer { state.core.longValues = LongValues() }
            let (value, outcome) = try body(&state.core, clock.now)
            return (value, outcome.map { state.publish([$0]) })
        }
        if let notifications { finish(notifications) }
        return value
    }

    package var reader: ValueReader { ValueReader(layout: layout, maxTagCount: limits.maxTags) }

    /// Throws if this is a mirror, which must be written through its external store.
    func checkWritable() throws(RegistryError) {
        if isMirror { throw .registrationsOnly("elsewhere") }
    }

    /// The work that remains for a write after the lock is released.
    struct PendingNotifications: Sendable {
        let outcomes: [StoreCore.Outcome]
        /// The observers whose `finishLongBatch` must be called.
        let observers: [any RegistryObserver]
        var waiters: [ChangeWaiters.Continuation]
        let revision: Int64
    }

    /// Completes a write. Call this after releasing the lock.
    func finish(_ notifications: PendingNotifications) {
        for observer in notifications.observers { observer.finishLongBatch() }
        for waiter in notifications.waiters { waiter.resume(returning: notifications.revision) }
        guard let onSkippedValue else { return }
        for outcome in notifications.outcomes { for value in outcome.skipped { onSkippedValue(value) } }
    }

    // MARK: Observing

    /// Adds an observer. It immediately receives all entries as one batch, and then every later batch.
    package func addObserver(_ observer: any RegistryObserver) {
        state.withLock { state in
            let content =
                observer.readsContent
                ? state.core.snapshot() : ChangeBatch(revision: state.core.revision, changes: [])
            observer.registryDidChange(content)
            BackgroundResult.free(consume content)
            state.observers.append(observer)
        }
    }

    /// Adds an observer for one tenant.
    ///
    /// For the default tenant this equals `addObserver(_:)` and observes everything. Any other tenant's observer first
    /// receives an empty batch with the current revision, then the batches that affect the tenant or restart the
    /// history.
    package func addObserver(_ observer: any RegistryObserver, of namespace: Namespace) {
        guard namespace != .default else { return addObserver(observer) }
        state.withLock { state in
            observer.registryDidChange(ChangeBatch(revision: state.core.revision, changes: []))
            state.tenantObservers[namespace.with(.registrations), default: []].append(observer)
        }
    }

    /// Removes the observers of a tenant other than the default one.
    package func removeObservers(of namespace: Namespace) {
        // Return them from the closure, so that they are freed after the lock is released.
        _ = state.withLock { $0.tenantObservers.removeValue(forKey: namespace.with(.registrations)) }
    }

    /// Removes the observers that `addObserver(_:)` added. Many of them retain the registry, so it is not freed
    /// otherwise.
    package func removeObservers() { _ = state.withLock { exchange(&$0.observers, with: []) } }

    /// Returns whole batches after a revision, in order, until `limit` changes are reached. Throws `compacted` if some
    /// are no longer available, or `futureRevision`.
    package func changes(after: Int64, limit: Int = .max) throws(RegistryError) -> [ChangeBatch] {
        try locked { (state) throws(RegistryError) in try state.core.part(after: after, limit: limit) }.batches
    }

    /// Discards the history up to and including a revision. Throws `compacted` and `futureRevision` as etcd does.
    package func compact(through: Int64) throws(RegistryError) {
        try locked { (state) throws(RegistryError) in try state.core.compact(through: through) }
        while !locked({ $0.core.dropCompacted() }) { state.yieldToWaiters() }
    }

    /// The revision of the last batch, or 0 before the first.
    package var revision: Int64 { locked { $0.core.revision } }

    /// Returns a consistent snapshot of all sizes and counters.
    package func counts() -> RegistryCounts {
        state.withLock { state in
            var counts = state.core.counts()
            counts.observers = state.observers.count
            counts.waiters = state.waiters.count
            counts.lockSteps = state.lockSteps
            return counts
        }
    }
}

extension Registry.State {
    /// Journals the outcomes, notifies observers, and collects the waiters to resume after the lock is released.
    mutating func publish(_ outcomes: [StoreCore.Outcome]) -> Registry.PendingNotifications {
        var hasChanged = false
        var concerned: [any RegistryObserver] = []
        for outcome in outcomes {
            if let batch = outcome.batch {
                hasChanged = true
                journal?.record(batch.changes, leases: core.leases)
                core.markCrashes(in: batch)
                for recorder in recorders { core.record(batch, formerLeases: outcome.formerLeases, to: recorder) }
                let observers = observers(of: batch)
                for observer in observers { observer.registryDidChange(batch) }
                if batch.isLong { concerned = observers }
            }
            if !outcome.restamps.isEmpty {
                journal?.record(outcome.restamps, leases: core.leases)
                for observer in observers { observer.registryDidRestamp(outcome.restamps) }
            }
            if outcome.hasUnseenDeletes { journal?.advancePosition() }
        }
        enforceJournalLimit()
        let waiters = hasChanged ? waiters.take(before: core.revision) : []
        return Registry.PendingNotifications(
            outcomes: outcomes, observers: concerned, waiters: waiters, revision: core.revision)
    }
}

extension Registry.State {
    private func observers(of batch: ChangeBatch) -> [any RegistryObserver] {
        guard !tenantObservers.isEmpty else { return observers }
        let concerned =
            batch.restarts ? Array(tenantObservers.values) : batch.tenants.compactMap { tenantObservers[$0] }
        return observers + concerned.flatMap { $0 }
    }
}

extension Receipt {
    static func empty(at revision: Int64) -> Receipt { Receipt(revision: revision, changes: []) }
}
