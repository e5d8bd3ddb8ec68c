import ConsulAPI
import HealthChecks
import Memberlist
import RegdnsTestKit
import RegistryStore
import Replication

/// The backends, and what the health invariants remember. Times are in microseconds.
struct ClusterHealth {
    var backends: [SimulatedBackend] = []
    /// The values of the health writers in the last backup, and the node of each pinned instance.
    var backup: [(writer: Int, value: Int, pinnedTo: String?)] = []
    var rounds = 0
    /// Since when a node has been wrong about a backend, by node and backend number.
    var wrongSince: [[Int]: Int64] = [:]
    /// When a node last wrote health, and when the world last gave it a reason to.
    var writtenAt: Int64 = 0
    var causedAt: Int64 = 0
    var lossyAt: Int64 = 0
    /// When each name was last that of a node that was shutting down.
    var leftAt: [String: Int64] = [:]
    /// The origin of the latest process of each name.
    var origins: [String: UInt64] = [:]
    /// What each node last advertised.
    var capabilities: [String: NodeCapabilities] = [:]
}

/// Backends, their routes, drains and restores. Each node runs the server's `HealthMonitor` and `NodeMembership`.
extension ClusterWorld {
    /// The microseconds between two rounds of probing and monitoring.
    static let healthInterval: Int64 = 250_000

    /// Adds writers for checked instances and for drains. The drains also cover the instances of other writers and
    /// clients, so that leases, raw values and every API are exposed to amendments.
    func makeHealthWriters() {
        guard scenario.checked > 0 else { return }
        let kinds = scenario.hasVariedBackends ? SimulatedBackend.Kind.allCases : [.plain, .plain, .pinned]
        health.backends = (0..<scenario.checked).map { SimulatedBackend(kind: kinds[$0 % kinds.count]) }
        var resources: [HealthResource] = (0..<scenario.checked).map { number in
            let id = "h\(number)"
            let key = layout.primaryKey(service: "checked", id: id)
            return .instance(id: id, key: key, kind: health.backends[number].kind)
        }
        resources += ["10.0.0.1", "10.0.0.7", "10.0.1.7"].map { .drain(.host(ServiceHost(text: $0))) }
        let renewing = clients.filter { $0.kind == .renewing && $0.resource?.api != .eureka }.prefix(2)
        resources += (["h0"] + renewing.map(\.name)).map { .drain(.instance(id: $0)) }
        writers += resources.map { ClusterWriter(subject: .health($0)) }
    }

    func startHealthMonitor(of process: ClusterProcess, on node: ClusterNode) {
        guard scenario.checked > 0 else { return }
        health.origins[node.name] = process.origin
        let writer = FakeExternalStore(
            process.registry,
            refusal: { [registry = process.registry, bug] intents in
                guard bug == .amendmentAsPut,
                    case .amend(let namespace, let key, let value, _, let lease)? = intents.last,
                    registry.entry(namespace: namespace, key: key)?.health?.checks.isEmpty ?? true
                else { return nil }
                _ = try? registry.apply([.put(namespace: namespace, key: key, value: value, lease: lease)])
                return .notFound(key: key)
            })
        let bridges = SimulatedBackend.hasBridge(node: node.number) ? [SimulatedBackend.bridge] : []
        let service = HealthService(
            registry: process.registry, writer: writer, clock: node.registryClock, scheduler: process.probes,
            membership: process.membership, listBridges: { bridges }, machine: "m\(node.number)")
        process.monitor = HealthMonitor(service)
    }

    func stepHealth() async {
        heap.insert(.health, at: now + Self.healthInterval)
        health.rounds += 1
        if health.rounds == 1 {
            for number in health.backends.indices { await write(0, as: scenario.writers + number) }
        }
        // Backends also change early in the quiet phase, when the tighter time limits apply.
        if now < (scenario.calmAt + 25_000) * 1_000 { changeBackend() }
        if now < scenario.calmAt * 1_000 { await operate() }
        if now < (scenario.calmAt + 30_000) * 1_000 { await repeatRegistrations() }
        if scenario.hasConsulChecks { await stepConsulClients() }
        for (node, process) in live {
            node.setClock(now)
            var list = process.isReady && !node.isLeaving ? memberList(of: node, process) : nil
            if bug == .failuresUnconfirmed { list?.witnesses = [] }
            if bug == .restartedNodeUnasked {
                list?.witnesses.removeAll { process.missedAt[$0] != nil }
                list?.successors.removeAll { process.missedAt[$0] != nil }
            }
            process.membership.update(list, now: node.moment)
            if bug == .returningNodeTrusted { process.registry.setSeniority(NodeSeniority()) }
            process.probes.probe(at: now) { outcome(ofProbing: $0, from: node) }
            let revision = process.registry.revision
            await process.monitor?.step()
            await process.agent?.step()
            guard process.registry.revision != revision else { continue }
            figures.amendments += 1
            health.writtenAt = now
            drain(node)
        }
        checkHealth(live)
        if scenario.hasConsulChecks, health.rounds.isMultiple(of: 4) { await checkConsulHealth(live) }
    }

    // MARK: Backends

    private func changeBackend() {
        guard healthRandom.oneIn(12) else { return }
        let number = healthRandom.below(health.backends.count)
        var backend = health.backends[number]
        guard now >= backend.heldUntil else { return }
        if healthRandom.oneIn(3) {
            // Every node has a route, one has none, or only one has.
            let node = healthRandom.below(nodes.count)
            if !backend.blindNodes.isEmpty { backend.confusedAt = now }
            backend.blindNodes =
                [[], [], [node], [node], Set(nodes.indices).subtracting([node])][healthRandom.below(5)]
            backend.disturbedAt = now
            backend.pathsStall = scenario.hasVariedBackends && healthRandom.oneIn(2)
        } else if backend.state != .up || healthRandom.oneIn(2) {
            backend.state = backend.state != .up ? .up : healthRandom.oneIn(3) ? .failingRequests : .down
            if backend.state == .down, scenario.hasVariedBackends, healthRandom.oneIn(2) { backend.state = .hung }
            backend.stateChangedAt = now
        }
        log("h\(number) is \(backend.state), and has no route from \(backend.blindNodes.sorted())")
        (health.backends[number], health.causedAt) = (backend, now)
    }

    /// Sometimes stops a backend for a long time, just as the node that probes it shuts down.
    func stopBackend(probedBy process: ClusterProcess) {
        guard scenario.hasVariedBackends, healthRandom.oneIn(2) else { return }
        let probed = health.backends.indices.filter {
            process.registry.entry(namespace: .default, id: "h\($0)")?.health?.node == process.registry.node
        }
        guard let number = probed.randomElement(using: &healthRandom) else { return }
        var backend = health.backends[number]
        (backend.state, backend.stateChangedAt, backend.heldUntil) = (.down, now, now + 60_000_000)
        log("h\(number) is down")
        (health.backends[number], health.causedAt) = (backend, now)
    }

    /// An isolated node loses its backends together with its peers.
    func hasRoute(from node: ClusterNode, to backend: SimulatedBackend) -> Bool {
        !backend.blindNodes.contains(node.number) && !backend.isShadowed(on: node.number)
            && !hasActiveFault(.isolate, on: node)
    }

    private func outcome(ofProbing key: CheckKey, from node: ClusterNode) -> (ProbeOutcome, duration: Int64) {
        let backend = health.backends[key.backend]
        return backend.probe(from: node.number, hasRoute: hasRoute(from: node, to: backend))
    }

    /// Registers instances again with the value that a random node has, about once a second.
    private func repeatRegistrations() async {
        for number in health.backends.indices where health.backends[number].kind == .repeating {
            let index = scenario.writers + number
            guard healthRandom.oneIn(4), let (node, process) = live.randomElement(using: &healthRandom),
                process.isReady, !node.isLeaving, case .health(let resource) = writers[index].subject,
                let value = resource.value(in: process.registry), value == writers[index].history.writes.last?.value
            else { continue }
            let disturbedAt = health.backends[number].disturbedAt
            await write(value, as: index, at: node)
            (health.backends[number].disturbedAt, health.causedAt) = (disturbedAt, now)
        }
    }

    // MARK: Operators

    /// Sometimes changes a drain or an instance, makes a backup, or restores the last one.
    private func operate() async {
        let drains = scenario.writers + scenario.checked..<writers.count
        guard let (node, process) = live.randomElement(using: &healthRandom), process.isReady, !node.isLeaving else {
            return
        }
        switch healthRandom.below(100) {
        case 0..<12:
            await write(healthRandom.oneIn(2) ? nil : 1, as: drains.lowerBound + healthRandom.below(drains.count))
        case 12..<14: await write(healthRandom.below(2), as: scenario.writers + healthRandom.below(scenario.checked))
        case 14..<16:
            health.backup = (scenario.writers..<writers.count).compactMap { index in
                guard case .health(let resource) = writers[index].subject else { return nil }
                let stored = process.registry.entry(resource.key)?.health
                return resource.value(in: process.registry).map { (index, $0, stored?.localRegistrant) }
            }
        case 16:
            log("n\(node.number) restores a backup")
            for item in health.backup where item.pinnedTo ?? node.name == node.name {
                await write(item.value, as: item.writer, at: node)
            }
        default: break
        }
    }

    private func memberList(of node: ClusterNode, _ process: ClusterProcess) -> MemberList {
        var list = MemberList(successors: [node.name])
        for member in process.member.core.members where member.name != NodeName(node.name) {
            let name = member.name.description
            list.nodes[name] = member.state == .left ? .left : member.state == .dead ? .failed : .alive
            guard !member.state.isDeadOrLeft else {
                process.missedAt[name] = now
                continue
            }
            if member.state == .suspect { list.suspects.insert(name) }
            let peer = numbers[member.address].flatMap { nodes[$0].name == name ? nodes[$0].process : nil }
            if peer?.registry.isNewcomer == true { list.newcomers.insert(name) }
            // A member's tags outlive its process.
            if let peer { health.capabilities[name] = peer.capabilities }
            let capabilities = health.capabilities[name] ?? NodeCapabilities()
            if capabilities.can(.runChecks) { list.successors.append(name) }
            if capabilities.can(.confirmFailures) { list.witnesses.append(name) }
            list.origins[name] = peer?.origin ?? health.origins[name]
        }
        return list
    }
}
