import Basics
package import RegistryStore
import Synchronization

/// The checks that this node runs for any API or source, with their latest results and deadlines.
///
/// A caller translates its checks into `Definition`s, and stores the results in its own format.
package final class RunningChecks: Sendable {
    /// The checks of one instance or Consul node.
    package struct Group: Hashable, Sendable {
        let namespace: Namespace
        /// Unique among all callers.
        let name: String

        package init(_ namespace: Namespace, _ name: String) {
            self.namespace = namespace
            self.name = name
        }
    }

    package struct Definition: Sendable {
        /// A TTL check is not probed, and gets its results from `report`.
        let target: ProbeTarget
        /// The result that a new or changed check starts with.
        let initial: CheckResult
        /// How long the check may be critical before `Status.isDeregistered`; nil means never.
        let deregisterAfter: Duration?

        package init(_ target: ProbeTarget, initial: CheckResult, deregisterAfter: Duration? = nil) {
            self.target = target
            self.initial = initial
            self.deregisterAfter = deregisterAfter
        }
    }

    package struct Status: Sendable {
        package var result: CheckResult
        package var history = ProbeHistory()
        /// Whether the check has been critical for too long, and has stopped.
        package var isDeregistered = false
    }

    private struct Check {
        let target: ProbeTarget
        let deregisterAfter: Duration?
        /// Distinguishes this check from those that it replaced, whose last result may still arrive.
        let run: UInt64
        var status: Status
    }

    private struct Tracked {
        let instance: InstanceID?
        let generation: [Int64]
        let onChange: @Sendable () -> Void
        var checks: [String: Check] = [:]
    }

    private struct State {
        var groups: [Group: Tracked] = [:]
        /// When a healthy TTL check expires, or a critical check is deregistered, in monotonic milliseconds.
        var deadlines: [CheckKey: Int64] = [:]
        var ttlChecks: [InstanceID: CheckKey] = [:]
        var unstoredExpiries: [InstanceID: [CheckResult]] = [:]
        var lastRun: UInt64 = 0

        subscript(key: CheckKey) -> Check? {
            get { groups[key.group]?.checks[key.check] }
            set { groups[key.group]?.checks[key.check] = newValue }
        }
    }

    package let scheduler: any ProbeScheduling
    private let clock: RegistryClock
    private let shorten: @Sendable (String, Namespace) -> String
    private let state = Mutex(State())
    /// Yields when a deadline is set that may be earlier than all others.
    private let (newDeadlines, newDeadline) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    /// - Parameter shorten: Returns as much of a probe's output as can be stored.
    package init(
        scheduler: any ProbeScheduling = CheckScheduler(), clock: RegistryClock = .system,
        shorten: @escaping @Sendable (String, Namespace) -> String = { output, _ in output }
    ) {
        self.scheduler = scheduler
        self.clock = clock
        self.shorten = shorten
    }

    /// Starts a group's new and changed checks, stops those that it no longer has, and returns their status by ID.
    ///
    /// - Parameters:
    ///   - instance: The ID of the instance whose health the results decide, if any.
    ///   - generation: All checks start again when it changes, as when an instance is deleted and registered again.
    ///   - onChange: Called after a status has changed. It must not block.
    @discardableResult
    package func set(
        _ group: Group, to definitions: [Definition], instance: String?, generation: [Int64] = [],
        onChange: @escaping @Sendable () -> Void
    ) -> [String: Status] {
        let instance = instance.map { InstanceID(group.namespace, $0) }
        return state.withLock { state in
            let old = state.groups.removeValue(forKey: group)
            var new = Tracked(instance: instance, generation: generation, onChange: onChange)
            for definition in definitions where old?.generation == generation && old?.instance == instance {
                let id = definition.target.check.id
                guard let check = old?.checks[id], check.target == definition.target else { continue }
                if check.deregisterAfter == definition.deregisterAfter { new.checks[id] = check }
            }
            for id in old?.checks.keys.filter({ new.checks[$0] == nil }) ?? [] {
                let key = CheckKey(group, check: id)
                scheduler.remove(key)
                state.deadlines[key] = nil
                if let former = old?.instance, state.ttlChecks[former] == key { state.ttlChecks[former] = nil }
            }
            for definition in definitions where new.checks[definition.target.check.id] == nil {
                let key = CheckKey(group, check: definition.target.check.id)
                new.checks[key.check] = start(definition, at: key, &state)
                if let instance, !definition.target.check.isActive { state.ttlChecks[instance] = key }
            }
            if !new.checks.isEmpty { state.groups[group] = new }
            return new.checks.mapValues(\.status)
        }
    }

    package func remove(_ group: Group) { set(group, to: [], instance: nil) {} }

    /// Returns the status of a group's checks, by check ID.
    package func status(of group: Group) -> [String: Status] {
        state.withLock { $0.groups[group]?.checks.mapValues(\.status) ?? [:] }
    }

    /// The latest results of the checks that decide an instance's health, in the order of their IDs.
    var resultsByInstance: [InstanceID: [CheckResult]] {
        let (groups, expiries) = state.withLock { ($0.groups, $0.unstoredExpiries) }
        return groups.values.reduce(into: expiries) { results, group in
            guard let instance = group.instance else { return }
            results[instance, default: []] += group.checks.values.map(\.status.result).sorted { $0.id < $1.id }
        }
    }

    /// Replaces the TTL checks whose expiry an API has seen in the store and failed to record. They count as results.
    package func setUnstoredExpiries(_ checks: [(instance: Entry, check: String)]) {
        var expiries: [InstanceID: [CheckResult]] = [:]
        for (entry, check) in checks {
            guard let id = entry.indexedID, let stored = entry.health?.results.first(where: { $0.id == check })
            else { continue }
            // A constant time keeps the result the same from call to call.
            expiries[InstanceID(entry.namespace, id), default: []].append(stored.expiring(now: stored.since))
        }
        state.withLock { $0.unstoredExpiries = expiries }
    }

    /// Records a heartbeat for an instance's TTL check. Returns false if this node runs no such check.
    package func report(_ reported: HealthState, output: String, of instance: String, in namespace: Namespace) -> Bool {
        var exists = false
        change { state in
            guard let key = state.ttlChecks[InstanceID(namespace, instance)], let known = state[key]?.status.result
            else { return [] }
            exists = true
            // Only transitions are stored, so the output of a heartbeat that confirms the state is dropped.
            let isTransition = known.state != reported || known.isPending && known.output.isEmpty
            let text = String(decoding: output.utf8.prefix(CheckReport.maxOutputBytes), as: UTF8.self)
            record(at: key, &state) { $0.reporting(reported, output: isTransition ? text : known.output, now: $1) }
            return isTransition ? [key] : []
        }
        return exists
    }

    /// Runs the probes and applies the deadlines until the task is cancelled.
    package func run() async {
        async let probes: Void = scheduler.run()
        var timer: Task<Void, Never>?
        for await _ in newDeadlines {
            timer?.cancel()
            timer = applyDeadlines().map { delay in
                Task { if (try? await Task.sleep(for: .milliseconds(delay))) != nil { newDeadline.yield() } }
            }
        }
        timer?.cancel()
        await probes
    }

    /// Expires overdue heartbeats, and deregisters checks that have been critical for too long. Returns the
    /// milliseconds until the next deadline.
    @discardableResult
    package func applyDeadlines() -> Int64? {
        let now = clock.monotonicMilliseconds()
        change { state in
            let due = state.deadlines.filter { $0.value <= now }.map(\.key)
            for key in due {
                state.deadlines[key] = nil
                if state[key]?.status.result.state.isHealthy == true {
                    record(at: key, &state) { $0.expiring(now: $1) }
                } else {
                    state[key]?.status.isDeregistered = true
                    scheduler.remove(key)
                }
            }
            return due
        }
        return state.withLock { $0.deadlines.values.min() }.map { $0 - now }
    }

    private func start(_ definition: Definition, at key: CheckKey, _ state: inout State) -> Check {
        state.lastRun += 1
        let check = Check(
            target: definition.target, deregisterAfter: definition.deregisterAfter, run: state.lastRun,
            status: Status(result: definition.initial))
        setDeadline(of: check, at: key, &state)
        guard check.target.check.isActive else { return check }
        scheduler.set(key, target: check.target, initial: definition.initial) { [weak self, run = check.run] in
            self?.record($0, ofRun: run)
        }
        return check
    }

    private func record(_ transition: CheckTransition, ofRun run: UInt64) {
        let output: String? = transition.output.map { shorten($0, transition.key.namespace) }
        change { state in
            guard state[transition.key]?.run == run else { return [] }
            state[transition.key]?.status.history = transition.history
            if let output {
                record(at: transition.key, &state) {
                    $0.recording(transition.state, output: output, cause: transition.history.failure, now: $1)
                }
            }
            return [transition.key]
        }
    }

    /// - Parameter next: Returns the new result, given the known one and the time in Unix milliseconds.
    private func record(at key: CheckKey, _ state: inout State, _ next: (CheckResult, Int64) -> CheckResult) {
        guard var check = state[key], !check.status.isDeregistered else { return }
        let known = check.status.result
        check.status.result = next(known, clock.unixMilliseconds())
        let observed: HealthState = check.status.result.state
        state[key] = check
        if observed.isHealthy != known.state.isHealthy { state.deadlines[key] = nil }
        if observed.isHealthy || known.state.isHealthy { setDeadline(of: check, at: key, &state) }
    }

    private func setDeadline(of check: Check, at key: CheckKey, _ state: inout State) {
        let current: HealthState = check.status.result.state
        let ttl: Int64? =
            check.target.check.isActive || !current.isHealthy ? nil : check.target.check.ttl.wholeMilliseconds
        let limit: Int64? = check.deregisterAfter?.wholeMilliseconds
        guard let delay = ttl ?? CheckExpiry.deregistrationDelay(of: [(current, limit)]) else { return }
        let deadline = clock.monotonicMilliseconds() + delay
        if state.deadlines.updateValue(deadline, forKey: key) == nil { newDeadline.yield() }
    }

    /// Calls `body` under the lock, and afterwards the observers of the checks that it returns.
    private func change(_ body: (inout State) -> [CheckKey]) {
        let observers = state.withLock { state in body(&state).compactMap { state.groups[$0.group]?.onChange } }
        for observer in observers { observer() }
    }
}

extension CheckKey {
    fileprivate init(_ group: RunningChecks.Group, check: String) {
        self.init(namespace: group.namespace, instance: group.name, check: check)
    }

    fileprivate var group: RunningChecks.Group { RunningChecks.Group(namespace, instance) }
}
