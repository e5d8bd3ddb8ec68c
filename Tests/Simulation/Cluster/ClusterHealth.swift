import HealthChecks
import Memberlist
import RegdnsTestKit
import RegistryStore

/// Health checks and drains, and invariant H1: in the end, the stored health is true on every node.
///
/// Each node runs the server's `HealthPlanner` and `NodeMembership`. A probe is a look at `failedBackends`.
extension ClusterWorld {
    /// The microseconds between two rounds of planning.
    static let healthInterval: Int64 = 700_000

    /// Adds writers for checked instances and for drains. The drains also cover the instances of other writers and
    /// clients, so that leases, raw values and every API are exposed to amendments.
    func makeHealthWriters() {
        guard scenario.checked > 0 else { return }
        var resources: [HealthResource] = (0..<scenario.checked).map { number in
            let id = "h\(number)"
            return .instance(id: id, key: layout.primaryKey(service: "checked", id: id), isPinned: number % 3 == 2)
        }
        resources += ["10.0.0.1", "10.0.0.7", "10.0.1.7"].map { .drain(.host(ServiceHost(text: $0))) }
        let renewing = clients.filter { $0.kind == .renewing && $0.resource?.api != .eureka }.prefix(2)
        resources += (["h0"] + renewing.map(\.name)).map { .drain(.instance(id: $0)) }
        writers += resources.map { ClusterWriter(subject: .health($0)) }
    }

    func stepHealth() async {
        heap.insert(.health, at: now + Self.healthInterval)
        if now < scenario.calmAt * 1_000 {
            let id = "h\(healthRandom.below(scenario.checked))"
            if healthRandom.oneIn(2), failedBackends.remove(id) == nil { failedBackends.insert(id) }
            if healthRandom.oneIn(2) {
                let index = scenario.writers + healthRandom.below(writers.count - scenario.writers)
                await write(healthRandom.oneIn(3) ? nil : healthRandom.below(2), as: index)
            }
        }
        for (node, process) in live {
            node.setClock(now)
            for intent in plan(at: node, process) { apply(intent, at: node, process) }
        }
    }

    // MARK: Planning

    private func plan(at node: ClusterNode, _ process: ClusterProcess) -> [Intent] {
        let (registry, membership) = (process.registry, process.membership)
        let instances = registry.instances(namespace: .default)
        // Looking a node up starts the wait after which an unknown name counts as absent.
        for health in instances.compactMap(\.health) where !health.checks.isEmpty {
            _ = membership.state(of: health.node)
        }
        membership.update(process.isReady && !node.isLeaving ? memberList(of: node, process) : nil, now: node.moment)
        let planner = HealthPlanner(view: membership.view, now: node.moment.unix)
        let amendments = instances.compactMap { entry -> Intent? in
            let result = CheckResult(
                id: HealthResource.check.id, type: "tcp", state: backendState(of: entry), output: "", since: planner.now
            )
            return planner.amend(entry, drain: registry.drain(for: entry), results: [result.id: result])
        }
        let records = registry.range(namespace: Namespace.default.with(.health), lower: [], upper: nil).entries
        return amendments
            + records.compactMap { entry -> Intent? in
                guard case .instance(let id)? = DrainRecord.Target(key: entry.key) else { return nil }
                let exists = registry.entry(namespace: .default, id: id) != nil
                return planner.amend(drainRecord: entry, instanceExists: exists)
            }
    }

    private func memberList(of node: ClusterNode, _ process: ClusterProcess) -> MemberList {
        var list = MemberList(successors: [node.name])
        for member in process.member.core.members where member.name != NodeName(node.name) {
            let name = member.name.description
            list.nodes[name] = member.state == .left ? .left : member.state == .dead ? .failed : .alive
            if !member.state.isDeadOrLeft { list.successors.append(name) }
        }
        return list
    }

    private func backendState(of entry: Entry) -> HealthState {
        failedBackends.contains(entry.instance?.id ?? "") ? .critical : .passing
    }

    /// Like the server, it does not wait for the disk, so a crash can lose the write.
    private func apply(_ intent: Intent, at node: ClusterNode, _ process: ClusterProcess) {
        var intent = intent
        if bug == .amendmentAsPut, case .amend(let namespace, let key, let value, _, let lease) = intent,
            process.registry.entry(namespace: namespace, key: key)?.health?.checks.isEmpty ?? true
        {
            intent = .put(namespace: namespace, key: key, value: value, lease: lease)
        }
        do throws(RegistryError) {
            try process.registry.apply([intent])
            figures.amendments += 1
        } catch {
            fail(.health, "n\(node.number) rejects an amendment: \(error)")
        }
        drain(node)
    }

    // MARK: Checking

    func checkHealth(_ live: [(node: ClusterNode, process: ClusterProcess)]) {
        guard scenario.checked > 0 else { return }
        let names = Set(live.map(\.node.name))
        for (node, process) in live {
            if let problem = process.registry.inconsistency { fail(.health, "n\(node.number): \(problem)") }
            for entry in process.registry.instances(namespace: .default) {
                figures.healthChecks += 1
                guard let problem = problem(with: entry, in: process.registry, liveNodes: names) else { continue }
                fail(.health, "\(entry.identity?.id ?? "") at n\(node.number) \(problem) in the end")
            }
        }
    }

    private func problem(with entry: Entry, in registry: Registry, liveNodes: Set<String>) -> String? {
        let health = entry.health ?? InstanceHealth()
        let drain = registry.drain(for: entry)
        if health.drain != drain { return drain == nil ? "is drained without a record" : "lacks its drain" }
        var expected = HealthState.passing
        if !health.checks.isEmpty {
            let isChecked = liveNodes.contains(health.node)
            if !isChecked, health.localRegistrant == nil { return "is still checked by \(health.node)" }
            expected = isChecked ? backendState(of: entry) : .critical
        }
        let state = health.results.map(\.state).max() ?? .passing
        if state != expected { return "is \(state) instead of \(expected)" }
        return entry.isAnswered == (drain == nil && expected == .passing) ? nil : "has the status \(entry.status)"
    }
}
