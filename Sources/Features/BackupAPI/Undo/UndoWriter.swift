import APISupport
import Basics
import DNSWire
import FeatureAPI
import HTTPServer
import HealthChecks
import History
import JSON
import RegistryStore

/// Reverts the steps of a history entry, with the validation of a restore. Each write is conditional on what it read.
struct UndoWriter: Sendable {
    static let failure: APIError = APIError(.conflict, "Failed to undo", detail: "")
    private static let loopbackReason: String = "its loopback check can be restored only by 'regdns undo'"
    /// Concurrent writes share a disk sync or a round trip to the external store.
    private static let concurrency: Int = 32

    private let writer: NamespaceWriter
    private let id: HistoryID
    /// The keys of the entry's dynamic records.
    private let recordKeys: Set<[UInt8]>
    /// The names of the entry's Consul nodes.
    private let nodes: Set<String>
    /// Whether an instance that only another node may restore is skipped instead of failing the request.
    private let skipsChanged: Bool
    /// The policies that the entry changed, by service.
    private let policies: [String: PolicyUndo]

    private var registry: Registry { writer.registry }
    private var tenant: Namespace { writer.tenant }

    init(
        _ writer: NamespaceWriter, undoing id: HistoryID, steps: [UndoStep], policies: [String: PolicyUndo],
        skipsChanged: Bool
    ) {
        self.skipsChanged = skipsChanged
        nodes = Set(steps.filter { $0.state.kind == .node }.map(\.state.displayName))
        self.writer = writer
        self.policies = policies
        self.id = id
        recordKeys = Set(steps.filter { $0.state.kind == .record }.map(\.state.key))
    }

    /// Returns the step with the result that reverting it would have. Throws if the client lacks the right to do so.
    func check(_ step: UndoStep) throws(APIError) -> (step: UndoStep, intents: [Intent]) {
        try plan(step, reusesLease: false)
    }

    /// Describes the limit of the registry that the steps would exceed together, given the intents of each.
    func limitExceeded(by steps: [UndoStep], _ intents: [[Intent]]) -> String? {
        guard steps.contains(where: { $0.status == .ok && $0.before != nil }) else { return nil }
        // The first step of a policy has the writes of all its parts.
        var policies: Set<String> = []
        let due: [Int] = steps.indices.filter { steps[$0].policyService.map { policies.insert($0).inserted } ?? true }
        let ordered: [Int] = due.filter { steps[$0].before == nil } + due.filter { steps[$0].before != nil }
        return registry.limitExceeded(by: ordered.flatMap { intents[$0] }).map { APIError($0, failing: "").detail }
    }

    /// Reverts the steps whose status is `ok`.
    func revert(_ steps: [UndoStep]) async -> [UndoStep] {
        var results: [UndoStep] = steps
        var due: [Int] = []
        // The first step of a policy reverts all of its parts.
        var firstSteps: [String: Int] = [:]
        for index in steps.indices where steps[index].status == .ok {
            if let service = steps[index].policyService {
                guard firstSteps[service] == nil else { continue }
                firstSteps[service] = index
            }
            due.append(index)
        }
        for phase in UndoStep.Phase.allCases {
            if phase == .deletions { await awaitReplacements(among: due.map { steps[$0] }) }
            await revert(steps, at: due.filter { steps[$0].phase == phase }, into: &results)
        }
        // The deletions may have made room.
        if due.contains(where: { steps[$0].phase == .deletions && results[$0].status == .ok }) {
            await revert(steps, at: due.filter { results[$0].status == .failed }, into: &results)
        }
        for index in steps.indices {
            guard let first = steps[index].policyService.flatMap({ firstSteps[$0] }) else { continue }
            results[index] = steps[index].with(results[first].status, results[first].reason)
        }
        return results
    }

    /// Waits while the deletions would leave a service with only instances whose checks have not passed yet.
    private func awaitReplacements(among steps: [UndoStep]) async {
        let deadline: ContinuousClock.Instant = .now + .seconds(30)
        let deleted: [InstanceAttributes] = steps.filter { $0.phase == .deletions }.compactMap(\.state.instance)
        let deletedIDs: Set<String> = Set(deleted.map(\.id))
        let restored: Set<String> = Set(steps.compactMap(\.before?.instance?.id))
        for service in Set(deleted.map(\.service)) where !restored.isEmpty {
            while ContinuousClock.now < deadline {
                let entries: [Entry] = registry.instances(namespace: tenant, service: service)
                let healthy: [String] = entries.filter(\.isHealthy).map { $0.identity?.id ?? "" }
                let isPending: Bool = entries.contains {
                    restored.contains($0.identity?.id ?? "") && $0.health?.results.contains(where: \.isPending) == true
                }
                guard isPending, !healthy.isEmpty, healthy.allSatisfy(deletedIDs.contains),
                    (try? await Task.sleep(for: .milliseconds(100))) != nil
                else { break }
            }
        }
    }

    private func revert(_ steps: [UndoStep], at due: [Int], into results: inout [UndoStep]) async {
        for batch in due.batches(of: Self.concurrency) {
            let reverted: [UndoStep] = await batch.concurrentMap { await result(ofReverting: steps[$0]) }
            for (index, result) in zip(batch, reverted) { results[index] = result }
        }
    }

    private func result(ofReverting step: UndoStep, reusesLease: Bool = true) async -> UndoStep {
        var result: UndoStep = step
        var storeError: RegistryError?
        func convert(_ error: RegistryError) -> APIError {
            storeError = error
            return APIError(error, failing: Self.failure.message)
        }
        do throws(APIError) {
            try await registry.update(through: writer.api.writer, mappingErrors: convert) { () throws(APIError) in
                let planned: (step: UndoStep, intents: [Intent]) = try plan(step, reusesLease: reusesLease)
                result = planned.step
                return step.state.kind == .drain ? [] : planned.intents
            }
            guard result.status == .ok else { return result }
            if step.state.kind == .node, let section = try writer.api.section(of: .consul) {
                guard let node = step.before?.document else {
                    try await section.pruneRecord(named: step.state.displayName, in: tenant)
                    return result
                }
                return result.with(
                    .ok,
                    try await section.restoreRecord(
                        node, isDryRun: false, isLocalClient: writer.isLocalClient, in: tenant))
            }
            if let drain = step.before?.drain {
                try await writer.write(drain)
            } else if let drain = step.after?.drain {
                try await writer.delete(drain.target)
            }
            return result
        } catch {
            if case .unknownLease? = storeError, reusesLease {
                return await self.result(ofReverting: step, reusesLease: false)
            }
            return step.with(storeError == .contended ? .conflict : .failed, error.detail)
        }
    }

    // MARK: Planning

    private func plan(_ step: UndoStep, reusesLease: Bool = true) throws(APIError) -> (
        step: UndoStep, intents: [Intent]
    ) {
        if let policy = step.policyService.flatMap({ policies[$0] }) { return try plan(step, of: policy) }
        let namespace: Namespace = tenant.with(step.state.kind.namespaceKind)
        let atKey: Entry? = registry.entry(namespace: namespace, key: step.state.key)
        let holder: Entry? = step.state.instance.flatMap { registry.entry(namespace: tenant, id: $0.id) }
        let entry: Entry? = step.state.registeredID == nil ? atKey ?? holder : holder ?? atKey
        let current: RecordedState? = entry.flatMap { RecordedState($0, lease: terms(of: $0)) }
        if Self.isSame(current, step.before) { return (step.with(.unchanged), []) }
        // If the entry gave a permanent instance a lease, then its expiry is a part of what is undone.
        let hasLapsed: Bool = entry == nil && step.after?.lease != nil && step.before?.lease == nil
        let isAsLeft: Bool =
            Self.isSame(current, step.after) && (current != nil || entry.map(step.lastRecord.wrote) != false)
        guard isAsLeft || hasLapsed else {
            let reason: String = entry == nil ? "it has been deleted or has expired since" : "it has changed since"
            return (step.with(.conflict, reason), [])
        }
        if step.state.kind == .node {
            guard ScopedAccess.current == nil else {
                throw APIError(.forbidden, Self.failure.message, detail: "a scoped token cannot restore a Consul node")
            }
            return (step, [])
        }
        var (intents, warning): ([Intent], String?) = (entry.map { [.delete($0)] } ?? [], nil)
        if let before = step.before, let value = before.value {
            if let record = before.record {
                guard !hasNewerRecord(at: record.owner) else {
                    return (step.with(.conflict, "its name has newer records"), [])
                }
                _ = try writer.put(record)
            }
            // The lease of an etcd client may have outlived its key, and is still renewed.
            let shared: LeaseRequest? = reusesLease ? before.lease?.sharedID.map { .shared($0) } : nil
            intents = Intent.put(
                .bytes(value), at: before.key, in: namespace, lease: shared ?? lease(of: before), over: entry)
        } else if let before = step.before {
            if let saved = before.registration, let instance = saved.instance,
                let reason = try writer.section(of: instance)?.conflict(revertingTo: saved, after: nodes, in: tenant)
            {
                return (step.with(.conflict, reason), [])
            }
            do throws(APIError) {
                (intents, warning) = try putInstance(before, over: entry)
            } catch  where skipsChanged && error.detail.contains(Self.loopbackReason) {
                return (step.with(.conflict, error.detail), [])
            }
        }
        try ScopedAccess.require { access throws(RegistryError) in try access.check(intents) }
        return (step.with(.ok, warning), intents)
    }

    private func plan(_ step: UndoStep, of policy: PolicyUndo) throws(APIError) -> (step: UndoStep, intents: [Intent]) {
        let entries: [Entry] = registry.policyEntries(of: policy.service, in: tenant)
        let current: PolicyUndo.Parts = PolicyUndo.parts(of: entries)
        if current == policy.before { return (step.with(.unchanged), []) }
        guard current == policy.after else {
            return (step.with(.conflict, entries.isEmpty ? "it has been deleted since" : "it has changed since"), [])
        }
        if let options = policy.before.values.first { _ = try writer.put(options, of: policy.service) }
        let intents: [Intent] = policy.intents(over: entries, in: tenant)
        try ScopedAccess.require { access throws(RegistryError) in try access.check(intents) }
        return (step.with(.ok), intents)
    }

    private static func isSame(_ a: RecordedState?, _ b: RecordedState?) -> Bool {
        if let a, let b, a.differsInLeaseLength(from: b) { return false }
        return RecordedState.haveSameDefinition(a, b)
    }

    /// A newer address or alias has taken the place of the deleted record, although its key differs.
    private func hasNewerRecord(at name: OwnerName) -> Bool {
        registry.dynamicRecords(at: name, in: tenant).contains {
            $0.updatedAt > id.unixMilliseconds && !recordKeys.contains($0.key)
        }
    }

    private func putInstance(_ before: RecordedState, over entry: Entry?) throws(APIError) -> (
        [Intent], warning: String?
    ) {
        guard var saved = before.registration?.withHealth(nil), let instance = saved.instance else {
            throw Self.failure
        }
        let restored: RestoredInstance
        let section: (any BackupSection)? = try writer.section(of: instance)
        if let section {
            restored = try section.restoredInstance(saved, isLocalClient: writer.isLocalClient, in: tenant)
        } else {
            if let current = entry?.instance, current.origin == instance.origin, current.endpoint == instance.endpoint,
                current.managedBy == instance.managedBy
            {
                saved.instance?.holders = current.holders
                saved.instance?.lastDirty = current.lastDirty
            }
            let health: InstanceHealth = before.instance?.health ?? InstanceHealth()
            let isPinned: Bool = health.localRegistrant != nil || saved.hasLoopbackTarget(among: health.checks)
            let home: String? = health.node.isEmpty ? nil : health.home ?? health.node
            restored = try writer.admit(health.checks, runBy: isPinned ? health.node : nil, home: home, as: saved)
        }
        switch restored {
        case .requiresNode(let node):
            let reason: String =
                "\(Self.loopbackReason) on \(node ?? "its node"), through 127.0.0.1"
            throw APIError(.forbidden, Self.failure.message, detail: "\(before.displayName): \(reason)")
        case .write(let registration, let others, let warning):
            // The etcd store moves an instance to its hidden key while it must not resolve.
            let hidden: [UInt8] = registry.layout.hiddenKey(service: instance.service, id: instance.id)
            let key: [UInt8] =
                entry?.key == hidden ? hidden : registry.layout.primaryKey(service: instance.service, id: instance.id)
            let lease: LeaseRequest = section?.lease(of: registration) ?? lease(of: before)
            let put: [Intent] = Intent.put(.registration(registration), at: key, in: tenant, lease: lease, over: entry)
            return (put + others, warning)
        }
    }

    private func terms(of entry: Entry) -> LeaseTerms? {
        entry.lease.map {
            LeaseTerms(milliseconds: registry.lease($0)?.lengthMilliseconds ?? 0, isSuspended: false, sharedID: nil)
        }
    }

    /// A restored instance gets its whole lease, so that its client has time for a heartbeat.
    private func lease(of state: RecordedState) -> LeaseRequest {
        guard let terms = state.lease else { return .permanent }
        let length: Int64 =
            terms.milliseconds > 0
            ? terms.milliseconds
            : writer.api.leases.milliseconds(requestedSeconds: 0, checks: state.instance?.health?.checks ?? [])
        return terms.isSuspended ? .suspended(milliseconds: length) : .own(milliseconds: length)
    }
}
