import HTTPServer
import RegistryStore
import Synchronization

/// Schedules the active checks of this agent's services, each at its own interval.
final class CheckScheduler: Sendable {
    /// The maximum number of concurrent probes. Further probes wait, even if that makes them late.
    static let maxConcurrentProbes = 64
    /// How often the scheduler looks for due checks, and how often it wakes while there are no checks.
    private static let (step, idleStep) = (Duration.milliseconds(250), Duration.seconds(1))

    private struct CheckKey: Hashable {
        let namespace: Namespace
        let service: String
        let check: String
    }

    /// The schedule of one check: when its next probe is due, and whether a probe is running.
    private struct Plan {
        var activeCheck: ActiveCheck
        var next: ContinuousClock.Instant
        var isRunning = false
    }

    private let catalog: ConsulCatalog
    private let changes: ConsulChanges
    private let index: ChangeIndex
    private let plans = Mutex<[CheckKey: Plan]>([:])
    private let blocked = Atomic(0)

    init(catalog: ConsulCatalog, changes: ConsulChanges, index: ChangeIndex) {
        self.catalog = catalog
        self.changes = changes
        self.index = index
    }

    var count: Int { plans.withLock { $0.count } }
    /// Probes that were not sent because their target is not allowed.
    var blockedCount: Int { blocked.load(ordering: .relaxed) }

    /// Runs until the task is cancelled.
    func run(_ send: @escaping @Sendable (ActiveCheck) async -> CheckOutcome) async {
        await withDiscardingTaskGroup { group in
            while !Task.isCancelled {
                if index.takeActiveChecksChanged() { read() }
                for (key, activeCheck) in takeDue() {
                    group.addTask {
                        if let outcome = await self.probe(key, send) { await self.saveOutcome(outcome, at: key) }
                        self.finish(key, activeCheck)
                    }
                }
                try? await Task.sleep(for: count == 0 ? Self.idleStep : Self.step)
            }
            group.cancelAll()
        }
    }

    /// Probes a check as it is stored now, if its target is allowed; nil if the check is gone.
    ///
    /// The target is verified here and not only at registration, because other APIs can write the entry too, and
    /// because a service can change its address and keep its checks.
    private func probe(_ key: CheckKey, _ send: (ActiveCheck) async -> CheckOutcome) async -> CheckOutcome? {
        guard let record = changes.record(ofService: key.service, in: key.namespace),
            let check = record.checks.first(where: { $0.id == key.check }), let activeCheck = ActiveCheck(check)
        else { return nil }
        let isLocal =
            activeCheck.needsLocalRegistrant && changes.registrants.isLocal(check, of: record, in: key.namespace)
        do throws(APIError) {
            try activeCheck.check(isAt: record.effectiveAddress, isLocalRequest: isLocal)
        } catch {
            blocked.add(1, ordering: .relaxed)
            return .critical("Not probed: \(error.detail)")
        }
        return await send(activeCheck)
    }

    /// Reloads the active checks from the store. A new check starts at a random point in its interval, so that services
    /// registered together are not probed together.
    private func read() {
        var found: [CheckKey: ActiveCheck] = [:]
        for namespace in changes.registry.namespaces() where namespace.kind == .registrations {
            for record in catalog.localServices(namespace, where: ServiceRecord.hasActiveChecks)
            where record.node == changes.agent.node {
                for check in record.checks {
                    guard let activeCheck = ActiveCheck(check) else { continue }
                    found[CheckKey(namespace: namespace, service: record.storeID, check: check.id)] = activeCheck
                }
            }
        }
        plans.withLock { plans in
            plans = plans.filter { found[$0.key] != nil }
            for (key, activeCheck) in found {
                let next = ContinuousClock.now + activeCheck.interval * Double.random(in: 0..<1)
                plans[key, default: Plan(activeCheck: activeCheck, next: next)].activeCheck = activeCheck
            }
        }
    }

    /// Marks the most overdue checks as running, up to `maxConcurrentProbes` in total, and returns them.
    private func takeDue() -> [(CheckKey, ActiveCheck)] {
        plans.withLock { plans in
            let now = ContinuousClock.now
            let freeSlots = Self.maxConcurrentProbes - plans.values.count { $0.isRunning }
            let due = plans.filter { !$0.value.isRunning && $0.value.next <= now }
                .sorted { $0.value.next < $1.value.next }.prefix(max(0, freeSlots))
            for (key, _) in due { plans[key]?.isRunning = true }
            return due.map { ($0.key, $0.value.activeCheck) }
        }
    }

    private func finish(_ key: CheckKey, _ activeCheck: ActiveCheck) {
        plans.withLock { plans in
            plans[key]?.isRunning = false
            plans[key]?.next = ContinuousClock.now + activeCheck.interval
        }
    }

    private func saveOutcome(_ outcome: CheckOutcome, at key: CheckKey) async {
        do throws(APIError) {
            try await changes.edit(check: key.check, of: .service(key.service), in: key.namespace) { check in
                (check.status, check.output) = (outcome.status, Check.truncated(output: outcome.output))
            }
        } catch {
            // Either the service was deregistered, or the next probe will write the result.
        }
    }
}
