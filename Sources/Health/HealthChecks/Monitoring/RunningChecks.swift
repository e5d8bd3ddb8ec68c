import RegistryStore

/// The active checks that this node runs, and their latest results. Keeps `CheckScheduler` in step with the instances.
struct RunningChecks {
    private struct Check {
        let target: ProbeTarget
        let run: UInt64
        var result: CheckResult
    }

    private struct Instance {
        let id: String
        /// Distinguishes the instance from an earlier one with the same key.
        let createRevision: Int64
        var checks: [String: Check] = [:]
    }

    private let scheduler: CheckScheduler
    private let inbox: HealthInbox
    private let registrants: LocalRegistrants
    private var instances: [EntryKey: Instance] = [:]
    private var lastRun: UInt64 = 0

    init(scheduler: CheckScheduler, inbox: HealthInbox, registrants: LocalRegistrants) {
        self.scheduler = scheduler
        self.inbox = inbox
        self.registrants = registrants
    }

    /// Returns the latest results of an instance's checks, by check ID.
    func results(of key: EntryKey) -> [String: CheckResult] { instances[key]?.checks.mapValues(\.result) ?? [:] }

    /// Like `results(of:)`, but empty unless the running checks are exactly the entry's active checks.
    func results(of key: EntryKey, ifRunningChecksOf entry: Entry) -> [String: CheckResult] {
        guard let known = instances[key], known.createRevision == entry.createRevision,
            let registration = entry.registration, let health = entry.health
        else { return [:] }
        let isLocal = registrants.isLocal(registration, in: key.namespace)
        let active = health.checks.filter(\.isActive)
        let isSame = active.allSatisfy {
            known.checks[$0.id]?.target == ProbeTarget($0, of: registration, hasLocalRegistrant: isLocal)
        }
        return isSame && active.count == known.checks.count ? results(of: key) : [:]
    }

    /// Starts the entry's new and changed checks from their stored results, and stops those that it no longer has.
    mutating func update(_ key: EntryKey, to entry: Entry, now: Int64) {
        guard let registration = entry.registration, let id = entry.identity?.id, let health = entry.health else {
            return remove(key)
        }
        if let known = instances[key], known.id != id || known.createRevision != entry.createRevision { remove(key) }
        var previous = instances[key]?.checks ?? [:]
        var instance = Instance(id: id, createRevision: entry.createRevision)
        let isLocal = registrants.isLocal(registration, in: key.namespace)
        for check in health.checks where check.isActive {
            let target = ProbeTarget(check, of: registration, hasLocalRegistrant: isLocal)
            if let running = previous.removeValue(forKey: check.id), running.target == target {
                instance.checks[check.id] = running
                continue
            }
            lastRun += 1
            let result = health.result(of: check) ?? .pending(check, since: now)
            instance.checks[check.id] = Check(target: target, run: lastRun, result: result)
            scheduler.set(Self.checkKey(key, check.id), target: target, initial: result) { [inbox, lastRun] in
                inbox.add(HealthInbox.Transition(run: lastRun, value: $0), of: key)
            }
        }
        for check in previous.keys { scheduler.remove(Self.checkKey(key, check)) }
        instances[key] = instance.checks.isEmpty ? nil : instance
    }

    mutating func remove(_ key: EntryKey) {
        guard let instance = instances.removeValue(forKey: key) else { return }
        for check in instance.checks.keys { scheduler.remove(Self.checkKey(key, check)) }
    }

    mutating func record(_ transition: HealthInbox.Transition, of key: EntryKey, now: Int64) {
        let id = transition.value.key.check
        guard let check = instances[key]?.checks[id], check.run == transition.run else { return }
        let result = CheckResult(
            id: id, type: check.target.check.kind.rawValue, state: transition.value.state,
            output: transition.value.output, since: now, isPending: transition.value.isPending)
        instances[key]?.checks[id]?.result = check.result.updated(to: result)
    }

    /// Uses the store key instead of the ID, because two entries can briefly have the same ID when an instance moves to
    /// another service.
    private static func checkKey(_ key: EntryKey, _ check: String) -> CheckKey {
        CheckKey(namespace: key.namespace, instance: String(decoding: key.key, as: UTF8.self), check: check)
    }
}

extension ProbeTarget {
    init(_ check: HealthCheck, of registration: Registration, hasLocalRegistrant: Bool) {
        self.init(
            check: check, instanceHost: registration.host, instancePort: registration.port,
            hasLocalRegistrant: hasLocalRegistrant)
    }
}
