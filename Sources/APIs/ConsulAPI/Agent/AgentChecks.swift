import HTTPServer
import HealthChecks
import RegistryStore
import Synchronization

/// Runs this agent's active checks on the server's scheduler, and keeps the stored checks equal to what it knows.
///
/// Writes are level-triggered: every change of a service or node is compared with the agent's own results. That also
/// repairs a service that other nodes marked as critical during a network partition.
final class AgentChecks: Sendable {
    private struct Outcome {
        var status: Check.Status
        var output: String

        init(_ check: Check) { (status, output) = (check.status, check.output) }
    }

    private struct Probe {
        /// Distinguishes this probe from those that it replaced, whose last result may still arrive.
        let number: Int
        let target: ProbeTarget
        var warningPeriod: Duration
        var outcome: Outcome
        /// Whether `outcome` comes from a transition that the store does not show yet.
        var isUnwritten = false
        /// When a failing check turns from warning to critical, in monotonic milliseconds.
        var criticalAt: Int64?
    }

    /// What the agent knows about one service or node.
    private struct Tracked {
        let createRevision: Int64
        var probes: [String: Probe] = [:]
        /// The last stored outcome of each TTL check that agreed with its heartbeat entry.
        var reports: [String: Outcome] = [:]
        /// For a node, the statuses that its services have been compared with.
        var statuses: [String: Check.Status] = [:]
    }

    private struct State {
        var records: [RecordKey: Tracked] = [:]
        /// The records that may have a probe with `criticalAt`.
        var failing: Set<RecordKey> = []
        /// The records whose last write failed, and the last error.
        var unwritten: Set<RecordKey> = []
        var failure: APIError?
        var probeCount = 0
        var lastProbeNumber = 0
    }

    private let changes: ConsulChanges
    private let inventory: AgentInventory
    private let scheduler: any ProbeScheduling
    private let state = Mutex(State())

    init(changes: ConsulChanges, inventory: AgentInventory, scheduler: any ProbeScheduling) {
        self.changes = changes
        self.inventory = inventory
        self.scheduler = scheduler
    }

    /// The number of active checks.
    var count: Int { state.withLock { $0.probeCount } }

    /// Schedules the checks of a service or node of this agent, and amends it if it differs from their results.
    func reconcile(_ key: RecordKey) async {
        do throws(APIError) {
            try await write(key)
        } catch {
            state.withLock { state in
                state.unwritten.insert(key)
                state.failure = error
            }
        }
    }

    /// Queues the records whose write has failed since the last call, and returns the last error.
    func retryFailedWrites() -> APIError? {
        let (keys, failure) = state.withLock { state in
            defer { (state.unwritten, state.failure) = ([], nil) }
            return (state.unwritten, state.failure)
        }
        inventory.markChanged(keys)
        return failure
    }

    private func write(_ key: RecordKey) async throws(APIError) {
        let exists: Bool
        switch key.holder {
        case .service(let storeID):
            exists = try await changes.update(service: storeID, in: key.namespace, cause: .health) { record, entry in
                record.checks = track(record.checks, of: record.checkSubject, at: key, entry)
            }
        case .node:
            exists = try await changes.change(node: changes.agent.node, in: key.namespace, cause: .health) { known in
                guard var record = known, let entry = record.entry else { return nil }
                record.checks = track(record.checks, of: changes.agentNode.checkSubject, at: key, entry)
                return record
            }
        }
        if !exists { state.withLock { untrack(key, &$0) } }
    }

    /// Makes checks critical whose `ProbeDefinition.warningPeriod` has passed.
    func escalateWarnings() {
        let now = changes.clock.monotonicMilliseconds()
        let changed = state.withLock { state in
            var changed: [RecordKey] = []
            for key in state.failing {
                let failing = state.records[key]?.probes.filter { $0.value.criticalAt != nil } ?? [:]
                if failing.isEmpty { state.failing.remove(key) }
                for (id, var probe) in failing where probe.criticalAt ?? now <= now {
                    (probe.outcome.status, probe.isUnwritten, probe.criticalAt) = (.critical, true, nil)
                    state.records[key]?.probes[id] = probe
                    changed.append(key)
                }
            }
            return changed
        }
        inventory.markChanged(changed)
    }

    /// Updates the schedule from the stored checks, and returns them with the agent's own results.
    private func track(_ stored: [Check], of subject: CheckSubject, at key: RecordKey, _ entry: Entry) -> [Check] {
        var checks = stored
        let definitions = stored.map(ProbeDefinition.init)
        let affectsServices = state.withLock { state in
            if state.records[key]?.createRevision != entry.createRevision { untrack(key, &state) }
            var old = state.records[key] ?? Tracked(createRevision: entry.createRevision)
            var new = Tracked(createRevision: entry.createRevision)
            state.probeCount -= old.probes.count
            for (index, check) in stored.enumerated() where new.probes[check.id] == nil {
                if check.ttl != nil {
                    new.reports[check.id] = report(of: &checks[index], last: old.reports[check.id], subject, key)
                }
                guard let definition = definitions[index] else { continue }
                let isLocal =
                    definition.needsLocalRegistrant
                    && changes.registrants.isLocal(check, of: subject, in: key.namespace)
                let target = definition.target(at: subject.address, hasLocalRegistrant: isLocal)
                let running = old.probes.removeValue(forKey: check.id).flatMap { $0.target == target ? $0 : nil }
                var probe = running ?? schedule(check, target, at: key, &state)
                probe.warningPeriod = definition.warningPeriod
                let isSameStatus = probe.outcome.status == check.status
                if isSameStatus, probe.outcome.output == check.output { probe.isUnwritten = false }
                if !isSameStatus || probe.isUnwritten {
                    (checks[index].status, checks[index].output) = (probe.outcome.status, probe.outcome.output)
                }
                new.probes[check.id] = probe
            }
            for id in old.probes.keys { scheduler.remove(CheckKey(key, check: id)) }
            state.probeCount += new.probes.count
            if key.isNode { new.statuses = stored.statuses }
            state.records[key] = new.probes.isEmpty && new.reports.isEmpty && new.statuses.isEmpty ? nil : new
            return old.statuses != new.statuses
        }
        if affectsServices { inventory.markChanged(inventory.localServices(in: key.namespace)) }
        return checks
    }

    /// Restores the last outcome of a TTL check if a merge has made its status contradict its heartbeat entry. Returns
    /// the outcome to remember.
    private func report(of check: inout Check, last: Outcome?, _ subject: CheckSubject, _ key: RecordKey) -> Outcome? {
        let entry = changes.registry.entry(
            namespace: key.namespace.with(.consul), key: CheckHeartbeat.key(node: subject.node, check: check.id))
        let hasHeartbeats = entry.flatMap(CheckHeartbeat.init)?.service == subject.storeID
        if check.awaitsHeartbeats == hasHeartbeats { return Outcome(check) }
        if let last, (last.status != .critical) == hasHeartbeats {
            (check.status, check.output) = (last.status, last.output)
        }
        return last
    }

    private func schedule(_ check: Check, _ target: ProbeTarget, at key: RecordKey, _ state: inout State) -> Probe {
        state.lastProbeNumber += 1
        let (number, id) = (state.lastProbeNumber, check.id)
        let initial = CheckResult(
            id: id, type: check.type, state: check.state, output: check.output, since: 0,
            isPending: check.status == .critical && check.output.isEmpty)
        scheduler.set(CheckKey(key, check: id), target: target, initial: initial) { [weak self] transition in
            self?.record(transition, ofProbe: number, check: id, at: key)
        }
        return Probe(number: number, target: target, warningPeriod: .zero, outcome: Outcome(check))
    }

    private func untrack(_ key: RecordKey, _ state: inout State) {
        guard let old = state.records.removeValue(forKey: key) else { return }
        for id in old.probes.keys { scheduler.remove(CheckKey(key, check: id)) }
        state.probeCount -= old.probes.count
        if !old.statuses.isEmpty { inventory.markChanged(inventory.localServices(in: key.namespace)) }
    }

    private func record(_ transition: CheckTransition, ofProbe number: Int, check id: String, at key: RecordKey) {
        state.withLock { state in
            guard var probe = state.records[key]?.probes[id], probe.number == number else { return }
            var status = Check.Status(transition.state)
            probe.criticalAt = nil
            if status == .critical, probe.outcome.status != .critical, probe.warningPeriod > .zero {
                status = .warning
                probe.criticalAt = changes.clock.monotonicMilliseconds() + Int64(probe.warningPeriod / .milliseconds(1))
                state.failing.insert(key)
            }
            (probe.outcome.status, probe.outcome.output, probe.isUnwritten) = (status, transition.output, true)
            state.records[key]?.probes[id] = probe
        }
        inventory.markChanged([key])
    }
}

extension CheckKey {
    /// The ID of a native check has no spaces, so the two never collide when an instance moves between APIs.
    fileprivate init(_ key: RecordKey, check: String) {
        let instance = if case .service(let storeID) = key.holder { storeID } else { "" }
        self.init(namespace: key.namespace, instance: instance, check: "consul \(check)")
    }
}
