import Basics
import CDatagram
package import Logging
package import RegistryStore
import Synchronization

/// Follows one source and keeps the registry in sync with it. All entries from sources are written by this type.
///
/// `SourceCore` and `SourceDifference` make the decisions; this type runs the timers and the I/O.
package final class SourceFollower: Sendable {
    /// The follower's clock and timer. Tests use virtual time.
    package struct Time: Sendable {
        let clock: RegistryClock
        /// Returns after the given milliseconds, or when the task is cancelled.
        let sleep: @Sendable (Int64) async -> Void

        package init(clock: RegistryClock, sleep: @escaping @Sendable (Int64) async -> Void) {
            self.clock = clock
            self.sleep = sleep
        }

        package static func system(_ clock: RegistryClock) -> Time {
            // Only cancellation throws, and every caller checks for it.
            Time(clock: clock) { try? await ContinuousClock().sleepInSteps(for: .milliseconds($0)) }
        }
    }

    private enum SessionEnd {
        /// The source finished its listing and has no event stream.
        case finished
        /// The next full listing is due.
        case due
        case lost(SourceError)
    }

    private typealias EventHandler = @Sendable (SourceEvent<SourceReading>) -> Void

    let rules: SourceRules
    private let follow: @Sendable (@escaping EventHandler) async throws(SourceError) -> Void
    /// Nil for a source that only this node can see.
    private let shared: (any SharedSourceFeed)?
    private let initialLoad: InitialLoad?
    private let registry: Registry
    private let writer: any RegistryWriter
    private let isComplete: @Sendable () -> Bool
    private let members: @Sendable (Bool) -> [String]
    let time: Time
    private let logger: Logger
    let core: Mutex<SourceCore>
    /// Whether startup can stop waiting for this source. See `SourceStatus.isSettled`.
    private let isSettled = Atomic<Bool>(false)
    /// When the registry first finished its initial sync; `Int64.min` before that.
    private let completeAt = Atomic<Int64>(.min)
    /// When this node last changed an entry; `Int64.min` before that.
    private let lastWriteAt = Atomic<Int64>(.min)
    /// Whether a large difference has been written since freed memory was last returned to the system.
    private let hasMemoryToRelease = Atomic<Bool>(false)
    /// Wakes the write loop. Pending wake-ups are coalesced.
    private let wakeups: AsyncStream<Void>
    private let wakeup: AsyncStream<Void>.Continuation
    /// Interrupts the wait for the next listing.
    private let relistWakeup = Mutex<AsyncStream<Void>.Continuation?>(nil)

    /// The maximum number of immediate attempts when writes conflict with concurrent changes.
    private static let maxAttempts = 5
    /// The number of changes, renewals included, from which a difference leaves megabytes of freed memory behind.
    private static let largeDifference = 5_000

    /// - Parameters:
    ///   - isComplete: Whether the registry has synced with the other nodes. Nothing is written until this has been
    ///     true once, to avoid overwriting their entries for the same instances.
    ///   - members: For shared sources. Takes whether this node can reach the source, and returns the nodes that can.
    ///     If none can, it returns the nodes that follow the source. It returns no nodes on a standalone server.
    ///   - initialLoad: Notified when the source has been loaded once; nil if nothing depends on that.
    ///   - admit: Prepares the registrations that have check definitions.
    package init<Source: SourceFeed>(
        _ source: Source, _ rules: SourceRules, registry: Registry, writer: any RegistryWriter, time: Time,
        isComplete: @escaping @Sendable () -> Bool = { true },
        members: @escaping @Sendable (_ hasSource: Bool) -> [String] = { _ in [] },
        initialLoad: InitialLoad? = nil, admit: @escaping CheckAdmission = { _, registration, _ in registration },
        logger: Logger
    ) {
        self.rules = rules
        shared = source as? any SharedSourceFeed
        self.initialLoad = initialLoad
        follow = { emit throws(SourceError) in
            try await source.follow { event in
                emit(event.map { source.read($0).withDefault(region: registry.region).admittingChecks(with: admit) })
            }
        }
        self.registry = registry
        self.writer = writer
        self.isComplete = isComplete
        self.members = members
        self.time = time
        self.logger = logger
        core = Mutex(SourceCore(rules))
        (wakeups, wakeup) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Follows the source until the task is cancelled. Its entries stay in the registry, so they survive a restart.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.followSource() }
            group.addTask { await self.probeSource() }
            group.addTask {
                while !Task.isCancelled {
                    self.wakeup.yield()
                    await self.waitForNextCheck()
                }
            }
            group.addTask {
                for await _ in self.wakeups {
                    await self.settle()
                    if self.hasMemoryToRelease.exchange(false, ordering: .relaxed) { _ = malloc_trim(0) }
                }
            }
        }
    }

    package var status: SourceStatus {
        if isStalled { isSettled.store(true, ordering: .releasing) }
        let isSettled = isSettled.load(ordering: .acquiring)
        let entries = registry.entryCount(ownedBy: rules.witness, of: rules.source)
        return SourceStatus(
            core.withLock { $0 }, entries: entries, isSettled: isSettled, awaitsInitialLoad: awaitsInitialLoad)
    }

    private var awaitsInitialLoad: Bool { initialLoad?.isDone == false }

    /// Whether neither listing nor writing has made progress for `SourceRules.startupStallTime`.
    private var isStalled: Bool {
        let completeAt = completeAt.load(ordering: .acquiring)
        guard completeAt != .min else { return false }
        let progressAt = max(completeAt, lastWriteAt.load(ordering: .relaxed), shared?.lastListProgress ?? .min)
        return time.clock.monotonicMilliseconds() - progressAt >= rules.startupStallTime
    }

    // MARK: The source

    private func followSource() async {
        var random = SystemRandomNumberGenerator()
        while !Task.isCancelled {
            let relist = core.withLock { $0.relistTime(random: &random) }
            let end = await session(relist)
            guard !Task.isCancelled else { return }
            switch end {
            case .due: continue
            case .finished: await waitForList(relist)
            case .lost(let error):
                let pause = core.withLock { core in
                    let isChange = core.problem != error.reason
                    let pause = core.lose(error, now: time.clock.now, random: &random)
                    if isChange {
                        logger.error(
                            "\(rules.source): \(error.reason); keeping the last known instances",
                            metadata: ["next_try_ms": "\(pause)"])
                    }
                    return pause
                }
                // Startup does not wait for an unreachable source.
                isSettled.store(true, ordering: .releasing)
                await time.sleep(pause)
            }
        }
    }

    /// Follows the source until it finishes, fails, or the next full listing is due.
    private func session(_ relist: Int64) async -> SessionEnd {
        let hasOtherWriters = core.withLock { core in
            core.beginSession()
            return core.hasOtherWriters
        }
        // Cached state may be older than what another node has written in the meantime.
        if hasOtherWriters { shared?.discardCache() }
        return await withTaskGroup(of: SessionEnd.self) { group in
            group.addTask {
                do throws(SourceError) {
                    try await self.follow { self.take($0) }
                    return .finished
                } catch {
                    return .lost(error)
                }
            }
            group.addTask {
                await self.waitForList(relist)
                return .due
            }
            let end = await group.next() ?? .finished
            // Both tasks finish before the next session begins, so stale events never follow newer ones.
            group.cancelAll()
            return end
        }
    }

    /// Probes the source, so that this node stops writing, and another can take over, soon after it is cut off.
    private func probeSource() async {
        guard let shared else { return }
        while !Task.isCancelled {
            await time.sleep(Self.memberPause)
            guard core.withLock({ $0.needsProbes }) else { continue }
            let sentAt = time.clock.monotonicMilliseconds()
            let succeeded = await shared.isReachable(within: .milliseconds(rules.breakTime))
            guard !Task.isCancelled else { return }
            let now = time.clock.monotonicMilliseconds()
            let isChanged = core.withLock { core in
                let wasUnreachable = core.isUnreachable
                core.recordProbe(succeeded: succeeded, sentAt: sentAt, now: now)
                return core.isUnreachable != wasUnreachable
            }
            if isChanged { wakeup.yield() }
        }
    }

    /// Returns after the given milliseconds, or earlier if a listing is needed immediately.
    private func waitForList(_ milliseconds: Int64) async {
        let (wakeups, wakeup) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        relistWakeup.withLock { $0 = wakeup }
        guard !core.withLock({ $0.needsList }) else { return }
        await withTaskGroup { group in
            group.addTask { await self.time.sleep(milliseconds) }
            group.addTask { for await _ in wakeups { return } }
            await group.next()
            group.cancelAll()
        }
    }

    private func take(_ event: SourceEvent<SourceReading>) {
        let now = time.clock.now
        let (warnings, hasReconnected) = core.withLock { core in
            let known = Set(core.warnings)
            let hasReconnected = core.phase != .connected
            core.take(event, now: now)
            return (core.warnings.filter { !known.contains($0) }, hasReconnected && core.phase == .connected)
        }
        if hasReconnected { logger.info("\(rules.source): connected") }
        for warning in warnings.prefix(Self.maxLoggedWarnings) { logger.warning("\(warning)") }
        if warnings.count > Self.maxLoggedWarnings {
            logger.warning("\(rules.source): \(warnings.count - Self.maxLoggedWarnings) more warnings not shown")
        }
        wakeup.yield()
    }

    private static let maxLoggedWarnings = 20

    // MARK: The registry

    /// Milliseconds between checks for the registry's initial sync.
    private static let shortPause: Int64 = 250

    /// Whether the registry has loaded its initial state and can be compared with a listing.
    var canWrite: Bool {
        guard writer.hasContent else { return false }
        if completeAt.load(ordering: .acquiring) != .min { return true }
        guard isComplete() else { return false }
        completeAt.store(time.clock.monotonicMilliseconds(), ordering: .releasing)
        return true
    }

    /// Milliseconds between checks of which nodes can reach the source.
    static let memberPause: Int64 = 1_000

    /// Returns when the next comparison is due, or when this node gains or loses the writer role.
    private func waitForNextCheck() async {
        let clock = time.clock
        let end = clock.monotonicMilliseconds() + (canWrite ? rules.check : Self.shortPause)
        while !Task.isCancelled, case let rest = end - clock.monotonicMilliseconds(), rest > 0 {
            await time.sleep(rules.scope == .node && !awaitsInitialLoad ? rest : min(rest, Self.memberPause))
            checkInitialLoad()
            if isRoleChanging() { return }
        }
    }

    /// Reads the member list, and returns whether this node gains or loses the writer role.
    func isRoleChanging() -> Bool { sharers.map { members in core.withLock { $0.isChange(members) } } ?? false }

    /// The nodes that can reach the source; nil for a per-node source and before the initial sync.
    private var sharers: [String]? {
        guard rules.scope != .node, canWrite else { return nil }
        let now = time.clock.monotonicMilliseconds()
        let hasSource = core.withLock { core in
            core.recordMemberCheck(now: now)
            return core.hasSource(now: now)
        }
        return members(hasSource)
    }

    private func checkInitialLoad() {
        guard let initialLoad, awaitsInitialLoad, canWrite else { return }
        // Nodes that share an external store learn about each other only from its entries.
        let trustsNewEntries = rules.scope == .node && core.withLock { $0.phase == .lost }
        initialLoad.check(trustsNewEntries: trustsNewEntries) {
            registry.instances(namespace: .default).contains { $0.sourceOrigin?.source == rules.source }
        }
    }

    /// Writes the difference between the listing and the registry.
    func settle() async {
        guard canWrite else { return }
        checkInitialLoad()
        let members = sharers ?? []
        let (isWriter, needsList) = core.withLock { core in
            core.take(members)
            return (core.isWriter == true, core.needsList)
        }
        guard isWriter else {
            // Another node is the writer.
            return isSettled.store(true, ordering: .releasing)
        }
        if needsList { relistWakeup.withLock { _ = $0?.yield() } }
        let services: Set<String> = core.withLock { $0.policyDependentServices }
            .filter { registry.policy(of: $0, in: .default)?.minLocalPercent != nil }
        core.withLock { $0.take(minLocalServices: services) }
        for attempt in 0..<Self.maxAttempts where !Task.isCancelled {
            let core = self.core.withLock { $0 }
            let now = time.clock.monotonicMilliseconds()
            let changes = registry.catalogChanges
            if core.isUpToDate(changes, now: now) { return }
            let owned = registry.entries(ownedBy: rules.witness, of: rules.source) + replaced(core)
            let drains: StickyIDs.Drains = rules.hasIDSuffixes ? StickyIDs.drains(in: registry) : [:]
            let difference = core.difference(
                registry.layout, owned: owned, drains: drains, now: now, writesFullEntries: writer.takesSingleWrites
            ) { self.find($0) }
            if core.undoesOtherWriter(difference) {
                self.core.withLock { $0.markListOutdated() }
                wakeup.yield()
                return
            }
            switch await write(difference, core, size: attempt == 0 ? rules.maxBatchSize : 1) {
            case .done:
                self.core.withLock { $0.settled(difference, of: core, changes, at: now) }
                if difference.changes.count >= Self.largeDifference {
                    hasMemoryToRelease.store(true, ordering: .relaxed)
                }
                guard core.wanted != nil, !core.isOutdated else { return }
                initialLoad?.finish()
                return isSettled.store(true, ordering: .releasing)
            case .conflicted: continue
            case .unavailable: return
            }
        }
    }

    /// Returns the client registrations that the source's instances replace.
    private func replaced(_ core: SourceCore) -> [Entry] {
        guard let replaces = rules.replaces, let wanted = core.wanted else { return [] }
        let isReplaced = replaces(Array(wanted.values))
        return registry.instances(namespace: .default).filter { entry in
            entry.sourceOrigin == nil && entry.instance.map { isReplaced($0) } ?? false
        }
    }

    /// Returns the entry that has an item's ID or its store key.
    private func find(_ item: SourceItem) -> Entry? {
        registry.entry(namespace: item.namespace, id: item.id)
            ?? registry.entry(
                namespace: item.namespace, key: registry.layout.primaryKey(service: item.service, id: item.id))
    }

    private enum Outcome {
        case done
        /// An entry changed concurrently, so the difference must be recomputed.
        case conflicted
        /// The store is not accepting writes.
        case unavailable
    }

    /// Writes a difference in batches.
    ///
    /// - Parameter size: The number of changes per batch. Retries use 1, so a change that keeps failing does not block
    ///   others.
    private func write(_ difference: SourceDifference, _ core: SourceCore, size: Int) async -> Outcome {
        let size = writer.takesSingleWrites ? 1 : size
        var outcome = Outcome.done
        var rest = difference.changes[...]
        while !rest.isEmpty, !Task.isCancelled {
            let group = rest.prefix(rest.first?.isAmendment == true ? 1 : size)
            rest = rest.dropFirst(group.count)
            switch await apply(group, core) {
            case .done: continue
            case .conflicted: outcome = .conflicted
            case .unavailable: return .unavailable
            }
        }
        return outcome
    }

    private func apply(_ group: ArraySlice<SourceDifference.Change>, _ core: SourceCore) async -> Outcome {
        do throws(RegistryError) {
            try await writer.apply(group.flatMap(\.intents))
        } catch {
            return await refuse(group, error, core)
        }
        self.core.withLock { state in for change in group { state.recordWrite(change) } }
        if group.contains(where: { !$0.isRenewal }) {
            lastWriteAt.store(time.clock.monotonicMilliseconds(), ordering: .relaxed)
        }
        return .done
    }

    /// Handles a batch that the store rejected: as a conflict, as an outage, or by isolating the rejected changes.
    private func refuse(
        _ group: ArraySlice<SourceDifference.Change>, _ error: RegistryError, _ core: SourceCore
    ) async -> Outcome {
        switch error {
        case .preconditionFailed, .notFound, .unknownLease, .leaseExists, .compacted, .futureRevision, .denied:
            self.core.withLock { $0.counters.races += 1 }
            return .conflicted
        case .unavailable(let reason, _):
            let isChange = self.core.withLock { state in
                defer { state.storeProblem = "the store is not accepting writes: \(reason)" }
                return state.storeProblem.isEmpty
            }
            if isChange { logger.error("\(rules.source): the store is not accepting writes: \(reason)") }
            return .unavailable
        case .invalid, .limitExceeded: break
        }
        guard group.count == 1, let change = group.first else {
            // Retry one by one, so that a rejected change does not block the others.
            var outcome = Outcome.done
            for index in group.indices {
                switch await apply(group[index...index], core) {
                case .done: continue
                case .conflicted: outcome = .conflicted
                case .unavailable: return .unavailable
                }
            }
            return outcome
        }
        let now = time.clock.monotonicMilliseconds()
        let reason = error.shortText
        self.core.withLock { $0.refused(core.wanted?[change.key], change.key, reason, now: now) }
        logger.warning("\(rules.source): failed to register \(change.key.id): \(reason)")
        return .done
    }
}

extension RegistryError {
    /// The reason for a permanent rejection, for logs.
    package var shortText: String {
        switch self {
        case .invalid(let field, let value, let expected): "\(field) is \"\(value)\", expected \(expected)"
        case .limitExceeded(let limit, let value, let bound):
            memoryLimitText ?? "\(limit) would be \(value), over the limit of \(bound)"
        default: "\(self)"
        }
    }
}
