import Basics
import RegistryStore

/// Follows the store, runs this node's checks, and writes what `CheckPlacement` and `HealthPlanner` decide.
///
/// One task owns it. Its tables have at most one row for each instance with health and each health record.
package struct HealthMonitor {
    private struct Write {
        let key: EntryKey
        let intent: Intent
        var isTakeover = false
        var isConfirmation = false
    }

    /// The most entries that are examined before their writes are applied.
    private static let batchSize = 256
    /// The delay after a write that the store rejected, as opposed to one that it could not process.
    private static let rejectionDelay: Int64 = 10_000
    /// Long waits are split, so that they follow changes of the wall clock.
    private static let longestWait: Int64 = 3_600_000
    /// The delay after a confirmation record could not be written.
    private static let confirmationDelay: Int64 = 1_000

    let service: HealthService
    var registry: Registry { service.registry }
    var placement: CheckPlacement
    var confirmationRecords: Set<EntryKey> = []
    private var schedule = WriteSchedule()
    /// The last seen state of each instance that has health.
    private var states: [EntryKey: HealthState] = [:]
    /// The entries that have appeared since the previous step. They may have been amended already.
    private var created: Set<EntryKey> = []
    private var drainRecords: Set<EntryKey> = []
    /// The instances with checks in `InstanceHealth`, whichever node runs them.
    private var checked: Set<EntryKey> = []
    /// The instances with a new result, which is written without delay.
    private var urgent: Set<EntryKey> = []
    /// The monotonic time since which an instance's drain has differed from the records.
    private var staleDrains: [EntryKey: Int64] = [:]
    private var backoff = RetryBackoff(longest: 2_000)
    /// Set while the store is unavailable. No write is attempted before this monotonic time.
    private var retryAt: Int64?
    private var hasLoaded = false

    package init(_ service: HealthService) {
        self.service = service
        placement = CheckPlacement(service)
        let (registry, inbox) = (service.registry, service.inbox)
        registry.addObserver(inbox)
        registry.setSeniority(service.membership.view.seniority)
        service.membership.onChange { [weak membership = service.membership] in
            if let membership { registry.setSeniority(membership.view.seniority) }
            inbox.membershipDidChange()
        }
    }

    /// Runs until the task is cancelled.
    mutating func run() async {
        let inbox = service.inbox
        var timer: (deadline: Int64, task: Task<Void, Never>)?
        defer { timer?.task.cancel() }
        inbox.wake()
        for await _ in inbox.signals {
            await step()
            let now = service.clock.monotonicMilliseconds()
            guard let deadline = schedule.nextDeadline, deadline != timer?.deadline || deadline <= now else { continue }
            timer?.task.cancel()
            let task = Task {
                // One more millisecond covers the rounding of `now`.
                let delay = Duration.milliseconds(deadline - now + 1)
                if (try? await ContinuousClock().sleepInSteps(for: delay)) != nil { inbox.wake() }
            }
            timer = (deadline, task)
        }
    }

    /// Handles everything that has changed or come due since the last call.
    package mutating func step() async {
        let work = service.inbox.take()
        let now = service.clock.now
        var keys = work.keys.union(schedule.takeDue(now: now.monotonic))
        created = work.created
        urgent.formUnion(work.probed)
        keys.formUnion(work.probed)
        // `recordState` follows keys, so it cannot see these transitions.
        for (entry, previous) in work.moves {
            service.statistics.recordTransition(of: entry, from: previous, to: entry.health?.state ?? .passing)
        }
        var scans: Set<Namespace> = []
        if work.needsFullScan || work.hasMembershipChanged {
            keys.formUnion(states.keys)
            keys.formUnion(drainRecords)
            keys.formUnion(confirmationRecords)
        }
        if work.needsFullScan {
            for namespace in registry.namespaces() {
                if namespace.kind == .registrations { scans.insert(namespace) }
                guard namespace.kind == .health else { continue }
                await registry.scan(namespace) { keys.formUnion($0.map { EntryKey(namespace, $0.key) }) }
            }
        }
        for key in keys.filter({ $0.namespace.kind == .health }) { expand(record: key, into: &keys) }
        for namespace in scans {
            await registry.scan(namespace) { [inbox = service.inbox] in
                keys.formUnion(inbox.relevant(among: $0).map { EntryKey(namespace, $0.key) })
            }
        }
        // The order makes a simulation repeatable.
        await process(keys.sorted())
        scheduleConfirmations()
        hasLoaded = service.writer.hasContent
        service.membership.setNeedsPresence(!checked.isEmpty, for: "checks")
        service.statistics.setDrainCount(drainRecords.count)
        service.statistics.update(from: placement)
        let unconfirmed = Dictionary(placement.unconfirmed.values) { first, _ in first }
        service.unstoredResults.set(unconfirmed, for: .unconfirmed)
    }

    /// Adds the instances that a record in the health namespace affects.
    private mutating func expand(record key: EntryKey, into keys: inout Set<EntryKey>) {
        if let confirmation = ConfirmationKey(key) {
            let instances = read(confirmation)
            urgent.formUnion(instances)
            return keys.formUnion(instances)
        }
        let namespace = key.namespace.with(.registrations)
        func instance(_ id: String) -> EntryKey? {
            registry.entry(namespace: namespace, id: id).map { EntryKey(namespace, $0.key) }
        }
        guard let target = DrainRecord.Target(key: key.key) else {
            keys.remove(key)
            guard let reported = CheckReport.instance(ofKey: key.key).flatMap(instance) else { return }
            keys.insert(reported)
            urgent.insert(reported)
            return
        }
        let exists = registry.entry(namespace: key.namespace, key: key.key) != nil
        if exists { drainRecords.insert(key) } else { drainRecords.remove(key) }
        // Set this first, so that the inbox queues every change that the lookup below misses.
        service.inbox.setDrained(exists, target, in: namespace)
        switch target {
        case .instance(let id): if let drained = instance(id) { keys.insert(drained) }
        case .host(let host):
            keys.formUnion(registry.instances(on: host, in: namespace).map { EntryKey(namespace, $0.key) })
        }
    }

    private mutating func process(_ keys: [EntryKey]) async {
        for start in stride(from: 0, to: keys.count, by: Self.batchSize) where !Task.isCancelled {
            let now = service.clock.now
            let planner = HealthPlanner(
                view: service.membership.view, now: now.unix, machine: service.machine, isMerged: registry.isReplicating
            )
            var writes: [Write] = []
            for key in keys[start...].prefix(Self.batchSize) {
                let write = examine(key, planner, now: now)
                let isUrgent = urgent.remove(key) != nil
                guard let write else { continue }
                if let retryAt, now.monotonic < retryAt {
                    retry(key, at: retryAt)
                } else if isUrgent || schedule.admitCorrection(of: key, now: now.monotonic) {
                    writes.append(write)
                }
            }
            // A store that refuses confirmation records must still get the results.
            await apply(writes.filter(\.isConfirmation))
            await apply(writes.filter { !$0.isConfirmation })
            await Task.yield()
        }
    }

    // MARK: Deciding

    private mutating func examine(_ key: EntryKey, _ planner: HealthPlanner, now: Moment) -> Write? {
        guard key.namespace.kind == .health else { return examine(instance: key, planner, now: now) }
        guard let confirmation = ConfirmationKey(key) else { return examine(drainRecord: key, planner, now: now) }
        guard let intent = examine(confirmation, planner) else {
            if !confirmationRecords.contains(key) { schedule.remove(key) }
            return nil
        }
        return Write(key: key, intent: intent, isConfirmation: true)
    }

    private mutating func examine(instance key: EntryKey, _ planner: HealthPlanner, now: Moment) -> Write? {
        let entry = registry.entry(namespace: key.namespace, key: key.key)
        recordState(of: key, entry)
        let (health, drain) = (entry?.health, entry.flatMap(registry.drain))
        if let health, !health.checks.isEmpty, entry?.storedValue == nil {
            checked.insert(key)
            // The lookup starts the wait after which a node that was never seen is absent.
            _ = service.membership.state(of: health.node)
            if let host = health.bridgeHost, host.machine == service.machine {
                _ = service.membership.state(of: host.node)
            }
        } else {
            checked.remove(key)
        }
        if let intent = service.membership.adoptions.reviewChecks(of: entry, at: key, view: planner.view) {
            return Write(key: key, intent: intent)
        }
        guard let entry, health != nil || drain != nil else {
            placement.remove(key)
            schedule.remove(key)
            staleDrains[key] = nil
            return nil
        }
        let role = planner.role(for: entry)
        var decision =
            role == .runner
            ? placement.run(entry, at: key, planner, now: now)
            : placement.standBy(for: entry, at: key, planner, now: now)
        if role == .runner {
            let hasReports = registry.isMirror ? service.writer.hasContent : planner.view.isSettled || service.lacksRoom
            let reported = CheckReport.results(of: entry, in: registry, detectsExpiry: hasReports, now: now.unix)
            decision.results.merge(reported) { probed, _ in probed }
        }
        if let time = decision.revisitAt { schedule.revisit(key, at: min(time, now.monotonic + Self.longestWait)) }
        if health?.drain != nil { service.membership.markInUse() }
        let dueDrain = self.drain(of: key, stored: health?.drain, recorded: drain, now: now.monotonic)
        return planner.amend(entry, drain: dueDrain, decision: decision).map {
            Write(key: key, intent: $0, isTakeover: role == .takingOver || decision.movesTo == planner.view.localNode)
        }
    }

    /// Returns the drain to store. A new drain applies immediately, but an existing one changes only after a delay.
    private mutating func drain(of key: EntryKey, stored: Drain?, recorded: Drain?, now: Int64) -> Drain? {
        guard stored != nil, stored != recorded else {
            staleDrains[key] = nil
            return recorded
        }
        let since = staleDrains[key] ?? now
        staleDrains[key] = since
        guard now < since + HealthPlanner.drainDelayMilliseconds else { return recorded }
        schedule.revisit(key, at: since + HealthPlanner.drainDelayMilliseconds)
        return stored
    }

    private mutating func examine(drainRecord key: EntryKey, _ planner: HealthPlanner, now: Moment) -> Write? {
        guard let entry = registry.entry(namespace: key.namespace, key: key.key), let record = DrainRecord(entry) else {
            schedule.remove(key)
            return nil
        }
        service.membership.markInUse()
        guard case .instance(let id) = record.target else { return nil }
        if let remaining = record.millisecondsUntilExpiry(now: now.unix), remaining > 0 {
            schedule.revisit(key, at: now.monotonic + min(remaining, Self.longestWait))
        }
        let instance = registry.entry(namespace: key.namespace.with(.registrations), id: id)
        return planner.amend(drainRecord: entry, service: instance?.indexedService).map { Write(key: key, intent: $0) }
    }

    /// Counts and logs a change of an instance's health state.
    private mutating func recordState(of key: EntryKey, _ entry: Entry?) {
        let (previous, current) = (states[key], entry?.health?.state)
        guard previous != current else { return }
        states[key] = current
        service.statistics.moveInstance(from: previous, to: current)
        guard let entry, hasLoaded, previous ?? .passing != current ?? .passing else { return }
        // A new instance has no earlier state. An existing one without health counts as passing.
        guard previous != nil || entry.modRevision != entry.createRevision && !created.contains(key) else { return }
        service.statistics.recordTransition(of: entry, from: previous ?? .passing, to: current ?? .passing)
    }

    // MARK: Writing

    private mutating func apply(_ writes: [Write]) async {
        guard !writes.isEmpty else { return }
        if writes.count > 1, service.writer.takesSingleWrites || registry.isMirror {
            let (writer, intents) = (service.writer, writes.map(\.intent))
            for (write, error) in zip(writes, await writer.applySeparately(intents)) { finish([write], error) }
            return
        }
        let error = await service.writer.failure(applying: writes.map(\.intent))
        switch error {
        case nil, .unavailable?: finish(writes, error)
        case _ where writes.count == 1: finish(writes, error)
        default:
            // One write failed the whole batch.
            await apply(Array(writes[..<(writes.count / 2)]))
            await apply(Array(writes[(writes.count / 2)...]))
        }
    }

    private mutating func finish(_ writes: [Write], _ error: RegistryError?) {
        let now = service.clock.monotonicMilliseconds()
        let time: Int64
        switch error {
        case nil:
            (retryAt, backoff) = (nil, RetryBackoff(longest: backoff.longest))
            return service.statistics.recordWrites(takeovers: writes.count(where: \.isTakeover))
        case .preconditionFailed?, .notFound?:
            // The entry has changed. A mirror may not have received the change yet, so do not rely on its event.
            time = now + WriteSchedule.shortestHold
        case let error? where writes.contains(where: \.isConfirmation):
            time = now + Self.confirmationDelay
            giveUp(onRequests: writes.map(\.key), after: error, now: now)
            service.statistics.recordFailure(error)
        case .unavailable?:
            if retryAt ?? now <= now {
                var random = SystemRandomNumberGenerator()
                retryAt = now + backoff.first + backoff.next(afterUse: 0, random: &random)
            }
            time = retryAt ?? now
            if let error { service.statistics.recordFailure(error) }
        case let error?:
            time = now + Self.rejectionDelay
            service.statistics.recordFailure(error)
        }
        for write in writes { retry(write.key, at: time) }
    }

    mutating func retry(_ key: EntryKey, at time: Int64) {
        schedule.revisit(key, at: time)
        // A write that was not applied does not count as a repeated correction.
        urgent.insert(key)
    }
}
