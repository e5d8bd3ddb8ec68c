import HTTPServer
import HealthChecks
import RegistryStore
import Synchronization

/// Translates this agent's active checks for `RunningChecks`, and stores their results in Consul's format.
///
/// Writes are level-triggered: every change of a service or node is compared with the agent's own results. That also
/// repairs a service that other nodes marked as critical during a network partition.
final class AgentChecks: Sendable {
    private struct Outcome {
        var status: Check.Status
        var output: String

        init(_ check: Check) { (status, output) = (check.status, check.output) }
    }

    /// What the agent knows about one service or node.
    private struct Tracked {
        let createRevision: Int64
        var probeCount = 0
        /// The last stored outcome of each TTL check that agreed with its heartbeat entry.
        var reports: [String: Outcome] = [:]
        /// For a node, the statuses that its services have been compared with.
        var statuses: [String: Check.Status] = [:]
    }

    private struct State {
        var records: [RecordKey: Tracked] = [:]
        /// The records whose last write failed, and the last error.
        var unwritten: Set<RecordKey> = []
        var failure: APIError?
        var probeCount = 0
    }

    private let changes: ConsulChanges
    private let inventory: AgentInventory
    let running: RunningChecks
    private let state = Mutex(State())

    init(changes: ConsulChanges, inventory: AgentInventory, running: RunningChecks) {
        self.changes = changes
        self.inventory = inventory
        self.running = running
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
        var heartbeats: [Intent] = []
        switch key.holder {
        case .service(let storeID):
            if hasNothingToCompare(storeID, at: key) { return }
            exists = try await changes.update(service: storeID, in: key.namespace, cause: .health) { record, entry in
                record.checks = track(record.checks, of: record.checkSubject, at: key, entry)
                heartbeats = missingHeartbeats(of: record.checks, record.checkSubject, at: key)
            }
        case .node:
            exists = try await changes.change(node: changes.agent.node, in: key.namespace, cause: .health) { known in
                guard var record = known, let entry = record.entry else { return nil }
                record.checks = track(record.checks, of: changes.agentNode.checkSubject, at: key, entry)
                heartbeats = missingHeartbeats(of: record.checks, changes.agentNode.checkSubject, at: key)
                return record
            }
        }
        if !exists { state.withLock { untrack(key, &$0) } }
        if exists, !heartbeats.isEmpty { try await changes.apply(heartbeats) }
    }

    /// Whether a service has no checks, and had none, and its node gives it no health either.
    private func hasNothingToCompare(_ storeID: String, at key: RecordKey) -> Bool {
        guard let entry = changes.registry.entry(namespace: key.namespace, id: storeID),
            ServiceRecord.hasNoHealth(entry), state.withLock({ $0.records[key] == nil })
        else { return false }
        return changes.node(changes.agent.node, in: key.namespace)?.checks.isEmpty ?? true
    }

    /// Returns the intents that start the TTL of healthy checks that have neither a heartbeat entry nor a known report,
    /// as when a merge has brought back a deregistered service.
    private func missingHeartbeats(of checks: [Check], _ subject: CheckSubject, at key: RecordKey) -> [Intent] {
        checks.filter(\.awaitsHeartbeats).compactMap { check in
            let name: [UInt8] = CheckHeartbeat.key(node: subject.node, check: check.id)
            guard changes.registry.entry(namespace: key.namespace.with(.consul), key: name) == nil,
                state.withLock({ $0.records[key]?.reports[check.id] == nil })
            else { return nil }
            return CheckHeartbeat(node: subject.node, check: check.id, service: subject.storeID)
                .intent(for: check, in: key.namespace)
        }
    }

    /// Starts and stops probes to match the stored checks, and returns those with the agent's own results.
    private func track(_ stored: [Check], of subject: CheckSubject, at key: RecordKey, _ entry: Entry) -> [Check] {
        var checks = stored
        let definitions = stored.compactMap { definition(of: $0, subject, in: key.namespace) }
        let affectsServices = state.withLock { state in
            if state.records[key]?.createRevision != entry.createRevision { untrack(key, &state) }
            let old = state.records[key] ?? Tracked(createRevision: entry.createRevision)
            let probed = running.set(key.group, to: definitions, instance: key.isNode ? nil : subject.storeID) {
                [inventory] in inventory.markChanged([key])
            }
            var new = Tracked(createRevision: entry.createRevision, probeCount: probed.count)
            for (index, check) in stored.enumerated() {
                if check.ttl != nil {
                    new.reports[check.id] = report(of: &checks[index], last: old.reports[check.id], subject, key)
                } else if let result = probed[check.id]?.result {
                    (checks[index].status, checks[index].output) = (Check.Status(result.state), result.output)
                }
            }
            state.probeCount += new.probeCount - old.probeCount
            if key.isNode { new.statuses = stored.statuses }
            state.records[key] = probed.isEmpty && new.reports.isEmpty && new.statuses.isEmpty ? nil : new
            return old.statuses != new.statuses
        }
        if affectsServices { inventory.markChanged(inventory.localServices(in: key.namespace)) }
        return checks
    }

    /// Returns nil unless the check is an active one.
    private func definition(
        of check: Check, _ subject: CheckSubject, in namespace: Namespace
    ) -> RunningChecks.Definition? {
        guard let probe = ProbeDefinition(check) else { return nil }
        let isLocal = probe.needsLocalRegistrant && changes.registrants.isLocal(check, of: subject, in: namespace)
        return check.running(at: probe.target(at: subject.address, hasLocalRegistrant: isLocal))
    }

    /// Returns the active checks of a service, unless it belongs to the agent `node`.
    static func definitions(of entry: Entry, unlessOn node: String) -> [RunningChecks.Definition] {
        guard ServiceRecord.hasActiveChecks(entry), ServiceRecord.node(of: entry) != node,
            let record = ServiceRecord(consul: entry)
        else { return [] }
        return record.checks.compactMap { check in
            ProbeDefinition(check).map {
                check.running(at: $0.target(at: record.effectiveAddress, hasLocalRegistrant: false))
            }
        }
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

    private func untrack(_ key: RecordKey, _ state: inout State) {
        guard let old = state.records.removeValue(forKey: key) else { return }
        running.remove(key.group)
        state.probeCount -= old.probeCount
        if !old.statuses.isEmpty { inventory.markChanged(inventory.localServices(in: key.namespace)) }
    }
}

extension Check {
    fileprivate func running(at target: ProbeTarget) -> RunningChecks.Definition {
        let initial = CheckResult(
            id: id, type: type, state: state, output: output, since: 0,
            isPending: status == .critical && output.isEmpty)
        return RunningChecks.Definition(target, initial: initial)
    }
}

extension RecordKey {
    fileprivate var group: RunningChecks.Group {
        guard case .service(let storeID) = holder else { return RunningChecks.Group(namespace, "consul") }
        return RunningChecks.Group(namespace, "consul \(storeID)")
    }
}
