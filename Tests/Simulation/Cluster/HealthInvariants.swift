import HealthChecks
import RegistryStore

/// Invariants H1 to H5: no dead instance is served, and none that a live node can reach is withheld, for longer than
/// documented. Times are in microseconds.
extension ClusterWorld {
    static let second: Int64 = 1_000_000
    /// How long nothing else must have happened before the limits for a single failure apply.
    private static let quietTime = 15 * second
    /// Interval × fall + timeout + 1 s. The simulated nodes also need a round for each of the four steps.
    private static let detectionTime = 3_500_000 + 4 * healthInterval

    /// The limit after any sequence of faults: a check may be taken over, transferred and confirmed, its writes may be
    /// held back, and in a larger cluster every node needs its turn to try the backend.
    var recoveryTime: Int64 {
        let turns = nodes.count > 4 ? Int64(nodes.count + 1) / 3 + 1 : 0
        return 15 * Self.second + 2 * bound + turns * 30 * Self.second
    }

    /// Interval × `rise` + timeout + 1 s, and a round for each step.
    private static func riseTime(_ backend: SimulatedBackend) -> Int64 {
        Int64(backend.kind.check.rise) * SimulatedBackend.interval + SimulatedBackend.timeout + second
            + 4 * healthInterval
    }

    /// When the last grace period ends. One whose node is back under the same name is over.
    private var graceEnd: Int64 {
        let absent = health.leftAt.filter { name, _ in !nodes.contains { $0.name == name && $0.process != nil } }
        return absent.values.max().map { $0 + 60 * Self.second + bound } ?? 0
    }

    /// Whether every node is right, and all writes have had time to spread.
    var hasHealthSettled: Bool {
        guard scenario.checked > 0 else { return true }
        // An inquiry stays open during a grace period, so the run must outlast H1's limit for that.
        let hasInquiry = nodes.contains { $0.process.map(hasConfirmationRecord) == true }
        if hasInquiry, graceEnd > 0, now < graceEnd + recoveryTime { return false }
        return health.wrongSince.isEmpty && consul.wrongSince.isEmpty
            && now - max(health.writtenAt, health.causedAt) > bound
    }

    func checkHealth(_ live: [(node: ClusterNode, process: ClusterProcess)]) {
        if network.lossPercent > 0 { health.lossyAt = now }
        for node in nodes where node.isLeaving { health.leftAt[node.name] = now }
        guard let calm = watch.calmSince else { return health.wrongSince = [:] }
        if health.writtenAt > max(calm, health.causedAt, scenario.calmAt * 1_000, graceEnd) + recoveryTime + 60
            * Self.second
        {
            fail(.health, "the nodes never stop writing health")
        }
        var wrongSince: [[Int]: Int64] = [:]
        for (number, backend) in health.backends.enumerated() {
            let probers = live.filter { hasRoute(from: $0.node, to: backend) }.map(\.node.name)
            for (node, process) in live {
                guard let stored = process.registry.entry(namespace: .default, id: "h\(number)")?.health else {
                    continue
                }
                figures.healthChecks += 1
                let isReached = stored.localRegistrant == nil ? !probers.isEmpty : probers.contains(stored.node)
                guard stored.isFailing == (backend.state == .up && isReached) else { continue }
                let since = max(
                    health.wrongSince[[node.number, number]] ?? now, backend.stateChangedAt, backend.disturbedAt)
                wrongSince[[node.number, number]] = since
                let what =
                    "n\(node.number) \(stored.isFailing ? "withholds" : "serves") h\(number) since \(since / 1_000) ms"
                if now > max(since, stored.isFailing ? 0 : graceEnd) + recoveryTime { fail(.health, what) }
                if backend.state != .up, backend.blindNodes.isEmpty, isQuiet(backend, calm: calm),
                    now > max(since, graceEnd) + Self.detectionTime
                {
                    fail(.detection, what)
                }
                if backend.state == .up, backend.blindNodes.isEmpty, isQuiet(backend, calm: calm),
                    backend.kind != .bridged || nodes[SimulatedBackend.bridgeHost].process != nil,
                    stored.isFailing, now > since + Self.riseTime(backend)
                {
                    fail(.recovery, what)
                }
            }
        }
        health.wrongSince = wrongSince
    }

    /// Whether messages are prompt, and nothing but the backend's state has changed for a while.
    private func isQuiet(_ backend: SimulatedBackend, calm: Int64, routesMayChange: Bool = false) -> Bool {
        let isPrompt = scenario.queue > 1_500 && scenario.rate > 3_000 && scenario.hasEqualClocks
        let changedAt = routesMayChange ? backend.stateChangedAt : backend.disturbedAt
        return isPrompt && network.flipPercent == 0 && now - max(calm, health.lossyAt, changedAt) > Self.quietTime
    }

    /// Checks a change of a checked instance as a node's DNS server would see it.
    ///
    /// - Parameter newDrains: The drain records that may have changed since the change was made.
    func checkHealth(
        after change: Change, at node: ClusterNode, _ process: ClusterProcess, newDrains: [DrainRecord.Target],
        isRequested: Bool
    ) {
        guard scenario.checked > 0, let previous = change.previous, let entry = change.current,
            ledger.isAmendment(change, isRequested: isRequested), entry.storedValue == nil
        else { return }
        let (before, after) = (previous.health ?? InstanceHealth(), entry.health ?? InstanceHealth())
        let writer = nodes.first { $0.process?.origin == change.version.origin }
        let isFromReturningNode =
            writer.flatMap { process.missedAt[$0.name] }.map { now - $0 < 30 * Self.second } == true
            && process.membership.view.isSettled
        let id = entry.identity?.id ?? ""
        let recorded = process.registry.drain(for: entry)
        let hasNewDrain = newDrains.contains { $0 == .instance(id: id) || $0 == entry.host.map { .host($0) } }
        if isFromReturningNode, !hasNewDrain, before.drain == recorded, after.drain != recorded, let writer,
            !hasNewerDrainRecord(writer, than: node, for: entry)
        {
            fail(.healing, "n\(node.number) takes an outdated drain of \(id) from \(writer.name)")
        }
        guard !before.checks.isEmpty, !before.isFailing, after.isFailing, let number = Int(id.dropFirst()) else {
            return
        }
        let backend = health.backends[number]
        let isSilence = after.results.contains { $0.failure ?? .response != .response }
        let wasAway = ledger.made[change.version.dot]?.at ?? 0 <= writer.flatMap { process.missedAt[$0.name] } ?? 0
        if isFromReturningNode, wasAway, isSilence, before.node == node.name, backend.state == .up,
            hasRoute(from: node, to: backend), process.probes.hasReached(backend: number)
        {
            fail(.healing, "n\(node.number) takes a failure of \(id), which it reaches, from \(writer?.name ?? "")")
        }
        guard let calm = watch.calmSince, backend.state == .up, before.localRegistrant == nil,
            backend.blindNodes.union(nodes.indices.filter(backend.isShadowed)).count == 1,
            now - backend.confusedAt > Self.quietTime, live.count > 2,
            isQuiet(backend, calm: calm, routesMayChange: true)
        else { return }
        fail(.confirmation, "\(id) fails at n\(node.number), although only one node cannot reach it")
    }

    /// Returns whether the writer has seen a drain or undrain of the entry that has yet to reach the node.
    private func hasNewerDrainRecord(_ writer: ClusterNode, than node: ClusterNode, for entry: Entry) -> Bool {
        let targets: [DrainRecord.Target] = [.instance(id: entry.identity?.id ?? ""), .host(entry.host ?? .none)]
        return targets.contains { target in
            let key: Int = ledger.number(of: target.key, in: entry.namespace.with(.health))
            guard let theirs = ledger.known[writer.number][key] else { return false }
            return ledger.known[node.number][key].map { $0 < theirs } ?? true
        }
    }

    private func hasConfirmationRecord(_ process: ClusterProcess) -> Bool {
        let records = process.registry.range(namespace: Namespace.default.with(.health), lower: [], upper: nil)
        return records.entries.contains { $0.key.starts(with: "confirm/".utf8) }
    }

    func checkFinalHealth(_ live: [(node: ClusterNode, process: ClusterProcess)]) {
        guard scenario.checked > 0 else { return }
        let names = Set(live.map(\.node.name))
        for (node, process) in live {
            if let problem = process.registry.inconsistency { fail(.health, "n\(node.number): \(problem)") }
            if hasConfirmationRecord(process) {
                fail(.health, "n\(node.number) has a confirmation record in the end")
            }
            for entry in process.registry.instances(namespace: .default) {
                guard let problem = problem(with: entry, in: process.registry, liveNodes: names) else { continue }
                fail(.health, "\(entry.identity?.id ?? "") at n\(node.number) \(problem) in the end")
            }
        }
    }

    private func problem(with entry: Entry, in registry: Registry, liveNodes: Set<String>) -> String? {
        let stored = entry.health ?? InstanceHealth()
        let drain = registry.drain(for: entry)
        if stored.drain != drain { return drain == nil ? "is drained without a record" : "lacks its drain" }
        if !stored.checks.isEmpty, !liveNodes.contains(stored.node), stored.localRegistrant == nil {
            return "is still checked by \(stored.node)"
        }
        if let home = stored.home, let node = nodes.first(where: { $0.name == home }), liveNodes.contains(home),
            let backend = Int(entry.identity?.id.dropFirst() ?? "").map({ health.backends[$0] }), backend.state == .up,
            hasRoute(from: node, to: backend)
        {
            return "has not returned to \(home)"
        }
        return entry.isAnswered == (drain == nil && !stored.isFailing) ? nil : "has the status \(entry.status)"
    }
}

extension Change {
    /// The health that the change stores, for the event log.
    var healthText: String {
        if namespace.kind == .health, let value = current?.storedValue {
            return " " + String(decoding: value, as: UTF8.self)
        }
        guard let health = current?.health else { return "" }
        return " \(health.results.map(\.state.rawValue)) on \(health.node), home \(health.home ?? "-"), \(health.state)"
    }
}
