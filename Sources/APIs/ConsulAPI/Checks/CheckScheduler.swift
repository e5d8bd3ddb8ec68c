import HTTPServer
import RegistryStore
import Synchronization

/// Schedules the active checks of this agent's services, each at its own interval.
final class CheckScheduler: Sendable {
    /// The maximum number of concurrent probes. Further probes wait, even if that makes them late.
    static let questionsMax = 64
    /// How often the scheduler looks for due checks, and how often it wakes while there are no checks.
    private static let (step, idleStep) = (Duration.milliseconds(250), Duration.seconds(1))

    private struct Place: Hashable {
        let namespace: Namespace
        let service: String
        let check: String
    }

    private struct Plan {
        var question: ActiveCheck
        var next: ContinuousClock.Instant
        var isAsked = false
    }

    private let catalog: ConsulCatalog
    private let changes: ConsulChanges
    private let index: ChangeIndex
    private let plans = Mutex<[Place: Plan]>([:])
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
    func run(_ ask: @escaping @Sendable (ActiveCheck) async -> CheckOutcome) async {
        await withDiscardingTaskGroup { group in
            while !Task.isCancelled {
                if index.takeActiveChecksChanged() { read() }
                for (place, question) in takeDue() {
                    group.addTask {
                        if let outcome = await self.probe(place, ask) { await self.note(outcome, at: place) }
                        self.finish(place, question)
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
    private func probe(_ place: Place, _ ask: (ActiveCheck) async -> CheckOutcome) async -> CheckOutcome? {
        guard let record = changes.record(ofService: place.service, in: place.namespace),
            let check = record.checks.first(where: { $0.id == place.check }), let question = ActiveCheck(check)
        else { return nil }
        let isLocal =
            question.needsLocalRegistrant && changes.registrants.isLocal(check, of: record, in: place.namespace)
        do throws(APIError) {
            try question.check(isAt: record.effectiveAddress, isLocalRequest: isLocal)
        } catch {
            blocked.add(1, ordering: .relaxed)
            return .critical("Not probed: \(error.detail)")
        }
        return await ask(question)
    }

    /// Reloads the active checks from the store. A new check starts at a random point in its interval, so that services
    /// registered together are not probed together.
    private func read() {
        var found: [Place: ActiveCheck] = [:]
        for namespace in changes.registry.namespaces() where namespace.kind == .registrations {
            for record in catalog.ownServices(namespace, where: ServiceRecord.hasActiveChecks)
            where record.node == changes.agent.node {
                for check in record.checks {
                    guard let question = ActiveCheck(check) else { continue }
                    found[Place(namespace: namespace, service: record.storeID, check: check.id)] = question
                }
            }
        }
        plans.withLock { plans in
            plans = plans.filter { found[$0.key] != nil }
            for (place, question) in found {
                let next = ContinuousClock.now + question.interval * Double.random(in: 0..<1)
                plans[place, default: Plan(question: question, next: next)].question = question
            }
        }
    }

    private func takeDue() -> [(Place, ActiveCheck)] {
        plans.withLock { plans in
            let now = ContinuousClock.now
            let room = Self.questionsMax - plans.values.count { $0.isAsked }
            let due = plans.filter { !$0.value.isAsked && $0.value.next <= now }
                .sorted { $0.value.next < $1.value.next }.prefix(max(0, room))
            for (place, _) in due { plans[place]?.isAsked = true }
            return due.map { ($0.key, $0.value.question) }
        }
    }

    private func finish(_ place: Place, _ question: ActiveCheck) {
        plans.withLock { plans in
            plans[place]?.isAsked = false
            plans[place]?.next = ContinuousClock.now + question.interval
        }
    }

    private func note(_ outcome: CheckOutcome, at place: Place) async {
        do throws(APIError) {
            try await changes.edit(check: place.check, of: .service(place.service), in: place.namespace) { check in
                (check.status, check.output) = (outcome.status, Check.kept(output: outcome.output))
            }
        } catch {
            // Either the service was deregistered, or the next probe will write the result.
        }
    }
}
