import Basics
import Synchronization

/// Told of every batch, in revision order and without gaps.
///
/// Called by the writer while it holds the store: what it does delays all writes, and it must not call the `Registry`
/// (reading `LeaseDeadlines` is fine).
package protocol RegistryObserver: AnyObject, Sendable {
    /// Takes one batch. The first one after `addObserver` is the whole content.
    func registryDidChange(_ batch: ChangeBatch)
    /// Whether the first batch is looked at; else it has no changes, for a million takes its time.
    var readsContent: Bool { get }
    /// Called after a long batch (`ChangeBatch.isLong`), when others can use the store again and before its writer is
    /// answered: for work that only the writer has to wait for.
    func finishLongBatch()
    /// Takes entries that were replaced by copies with a newer version. Nothing that clients see has changed, and the
    /// revision stays. Observers that hold on to entries can release the old ones.
    func registryDidRestamp(_ changes: [Change])
}

extension RegistryObserver {
    package var readsContent: Bool { true }
    package func finishLongBatch() {}
    package func registryDidRestamp(_ changes: [Change]) {}
}

/// The registry: the one store of all doors, with one serial writer.
///
/// All calls are synchronous, safe from any thread, and short: O(log n) per key unless said otherwise. A write returns
/// after every observer has seen it. What takes long is done in parts or from a copy, so that others never wait for
/// more than a bounded number of steps (`RegistryCounts.lockSteps`).
package final class Registry: Sendable {
    package let layout: KeyLayout
    /// The name of this node in the cluster, and the home of the leases it counts.
    package let node: String
    /// The deadlines of all leases, to be read without a lock.
    package let deadlines: LeaseDeadlines
    /// At the start: `setNamespaceCapacity` changes one of them.
    package let limits: RegistryLimits
    /// Whether an external store holds the truth: then only `mirror` changes this copy of it, every other write throws
    /// `invalid`, and revisions are that store's.
    package let isMirror: Bool
    let clock: RegistryClock
    let state: SharedStore<State>
    let position = JournalPosition()
    /// Leases that have run out and wait for their end.
    let due = Mutex<ArraySlice<LeaseID>>([])
    let onSkippedValue: (@Sendable (SkippedValue) -> Void)?

    struct State: ~Copyable {
        var core: StoreCore
        var observers: [any RegistryObserver] = []
        /// Those of one tenant, by that of its registrations.
        var tenantObservers: [Namespace: [any RegistryObserver]] = [:]
        var waiters = ChangeWaiters()
        /// Nil while nobody keeps the registry on a disk.
        var journal: StoreJournal?
        var discardHandler: DiscardHandler?
        var lockSteps = LockSteps()
    }

    /// - Parameters:
    ///   - origin: random per process start.
    ///   - isMirror: whether the registry is the copy of an external store.
    ///   - onSkippedValue: called once for each value put that the DNS cannot use although it lies where it looks;
    ///     outside the store, after the write.
    package init(
        layout: KeyLayout, node: String, origin: UInt64, limits: RegistryLimits = .init(),
        clock: RegistryClock = .system, isMirror: Bool = false,
        onSkippedValue: (@Sendable (SkippedValue) -> Void)? = nil
    ) {
        let core = StoreCore(layout: layout, node: node, origin: origin, limits: limits, isMirror: isMirror)
        self.layout = layout
        self.node = node
        self.limits = limits
        self.isMirror = isMirror
        self.clock = clock
        self.onSkippedValue = onSkippedValue
        deadlines = core.leases.deadlines
        state = SharedStore(State(core: core))
    }

    // MARK: Writing

    /// Applies a batch of wishes, all or nothing, under one revision.
    @discardableResult
    package func apply(_ intents: [Intent]) throws(RegistryError) -> Receipt {
        let values =
            intents.haveLongValue ? LongValues(intents.lazy.compactMap(\.written), reader) : LongValues()
        return try write(values) { (core, now) throws(RegistryError) in try core.apply(intents, now: now) }
    }

    /// Heartbeat by the id of the HTTP dialects: restarts the entry's lease if it has one and publishes nothing.
    /// Throws `notFound` when there is no such instance (any more).
    package func renew(namespace: Namespace, id: String) throws(RegistryError) {
        try perform { (core, now) throws(RegistryError) -> ((), StoreCore.Outcome?) in
            ((), try core.renew(namespace, id: id, now: now))
        }
    }

    /// The same for those who may not wait: false when somebody else has the store just now, or when the lease is
    /// counted elsewhere.
    package func renewAtOnce(namespace: Namespace, id: String) throws(RegistryError) -> Bool {
        try checkWritable()
        return try state.withLockIfFree { (state) throws(RegistryError) -> Bool in
            try state.core.renewOwn(namespace, id: id, now: clock.now)
        } ?? false
    }

    /// Runs something while nobody else uses the store, and notes how much that is.
    func locked<Value: Sendable, Failure: Error>(
        _ body: (inout State) throws(Failure) -> Value
    ) throws(Failure) -> Value {
        try state.withLock { (state) throws(Failure) -> Value in
            defer { state.lockSteps.note(state.core.steps.take()) }
            return try body(&state)
        }
    }

    /// Runs a write of the core and everything that belongs to one.
    func write(
        _ values: LongValues = LongValues(),
        _ body: (inout StoreCore, Moment) throws(RegistryError) -> StoreCore.Outcome
    ) throws(RegistryError) -> Receipt {
        try perform(values) { (core, now) throws(RegistryError) -> (Receipt, StoreCore.Outcome?) in
            let outcome = try body(&core, now)
            return (outcome.receipt, outcome)
        }
    }

    /// As `write`, for calls that give something else and need not have written.
    func perform<Value: Sendable>(
        _ values: LongValues = LongValues(),
        _ body: (inout StoreCore, Moment) throws(RegistryError) -> (Value, StoreCore.Outcome?)
    ) throws(RegistryError) -> Value {
        try checkWritable()
        let (value, told) = try locked { (state) throws(RegistryError) -> (Value, Told?) in
            state.core.longValues = values
            defer { state.core.longValues = LongValues() }
            let (value, outcome) = try body(&state.core, clock.now)
            return (value, outcome.map { state.tell([$0]) })
        }
        if let told { finish(told) }
        return value
    }

    package var reader: ValueReader { ValueReader(layout: layout, tagsMax: limits.maxTags) }

    /// Throws when only an external store may be written.
    func checkWritable() throws(RegistryError) {
        if isMirror { throw .registrationsOnly("elsewhere") }
    }

    /// What is left to do of writes once the store is free again.
    struct Told: Sendable {
        let outcomes: [StoreCore.Outcome]
        /// Those with work that has waited until now.
        let observers: [any RegistryObserver]
        var waiters: [ChangeWaiters.Continuation]
        let revision: Int64
    }

    func finish(_ told: Told) {
        for observer in told.observers { observer.finishLongBatch() }
        for waiter in told.waiters { waiter.resume(returning: told.revision) }
        guard let onSkippedValue else { return }
        for outcome in told.outcomes { for value in outcome.skipped { onSkippedValue(value) } }
    }

    // MARK: Following

    /// Adds an observer, which sees the whole content as one batch at once and every later batch as it happens.
    package func addObserver(_ observer: any RegistryObserver) {
        state.withLock { state in
            let content =
                observer.readsContent
                ? state.core.snapshot() : ChangeBatch(revision: state.core.revision, changes: [])
            observer.registryDidChange(content)
            Ahead.free(consume content)
            state.observers.append(observer)
        }
    }

    /// Adds an observer of one tenant. Of the default one it sees everything, as `addObserver` says. Of another it sees
    /// the batches that change anything of that tenant, or restart the history, after an empty one of this moment.
    package func addObserver(_ observer: any RegistryObserver, of namespace: Namespace) {
        guard namespace != .default else { return addObserver(observer) }
        state.withLock { state in
            observer.registryDidChange(ChangeBatch(revision: state.core.revision, changes: []))
            state.tenantObservers[namespace.with(.registrations), default: []].append(observer)
        }
    }

    /// Lets go of the observers of a tenant that is not the default one.
    package func removeObservers(of namespace: Namespace) {
        // What they hold is freed when others can use the store again.
        _ = state.withLock { $0.tenantObservers.removeValue(forKey: namespace.with(.registrations)) }
    }

    /// The batches after a revision, whole and in order, until `limit` changes are reached. Throws `compacted` when
    /// some are not kept any more, and `futureRevision`.
    package func changes(after: Int64, limit: Int = .max) throws(RegistryError) -> [ChangeBatch] {
        try locked { (state) throws(RegistryError) in try state.core.part(after: after, limit: limit) }.batches
    }

    /// Forgets the history up to and including a revision. Throws `compacted` and `futureRevision` as etcd does.
    package func compact(through: Int64) throws(RegistryError) {
        try locked { (state) throws(RegistryError) in try state.core.compact(through: through) }
        while !locked({ $0.core.dropCompacted() }) { state.giveWay() }
    }

    /// Revision of the last batch; 0 before the first.
    package var revision: Int64 { locked { $0.core.revision } }

    /// One consistent reading of all sizes and counters.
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
    /// Shows batches to the observers and collects who waits for them.
    mutating func tell(_ outcomes: [StoreCore.Outcome]) -> Registry.Told {
        var hasChanged = false
        var concerned: [any RegistryObserver] = []
        for outcome in outcomes {
            if let batch = outcome.batch {
                hasChanged = true
                journal?.note(batch.changes, leases: core.leases)
                let observers = observers(of: batch)
                for observer in observers { observer.registryDidChange(batch) }
                if batch.isLong { concerned = observers }
            }
            if !outcome.restamps.isEmpty {
                journal?.note(outcome.restamps, leases: core.leases)
                for observer in observers { observer.registryDidRestamp(outcome.restamps) }
            }
            if outcome.hasUnseenDeletes { journal?.noteOther() }
        }
        boundJournal()
        let waiters = hasChanged ? waiters.take(before: core.revision) : []
        return Registry.Told(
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
    static func nothing(at revision: Int64) -> Receipt { Receipt(revision: revision, changes: []) }
}
