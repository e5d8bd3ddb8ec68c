import RegistryStore

/// Decides what this node must write so that an instance's stored health is true. It has no state and does no I/O.
///
/// Decisions depend only on the current state, never on events. After a lost write or a healed partition, planning
/// again therefore converges on one node that runs the checks, and on that node's results.
struct HealthPlanner: Sendable {
    /// This node's responsibility for an instance.
    enum Role: Hashable, Sendable {
        /// Another node is responsible, or this node cannot tell yet.
        case observer
        /// This node runs the checks and applies the drain.
        case runner
        /// This node must become the runner, because the previous one is gone or this node replaces the home.
        case takingOver
        /// The checks cannot move and their node is gone. This node reports that, and applies the drain.
        case reportingNodeFailure
        /// The instance has no checks of its own, and this node applies the drain.
        case applyingDrain
    }

    /// How long an instance's drain must differ from the records before it is removed or replaced. Records and
    /// instances replicate separately, so the record may still be on its way.
    static let drainDelayMilliseconds: Int64 = 3_000
    /// How long a drain outlives its instance.
    static let drainRetentionMilliseconds: Int64 = 24 * 3_600_000

    let view: MembershipView
    /// The current time in Unix milliseconds.
    let now: Int64
    /// See `InstanceHealth.BridgeHost.machine`.
    let machine: String?
    /// Whether other nodes merge this node's writes with their own, so that results must say what they rest on.
    var isMerged: Bool = false

    func role(for entry: Entry) -> Role {
        // Raw etcd values belong to their writer.
        guard entry.storedValue == nil, entry.instance != nil else { return .observer }
        guard let health = entry.health, !health.checks.isEmpty else {
            return isSuccessor(for: entry) ? .applyingDrain : .observer
        }
        if health.node == view.localNode { return .runner }
        let status = view.state(of: health.node)
        if status == .formerSelf || reclaims(health) { return .takingOver }
        guard status.isGone || view.legacyNodes.contains(health.node), isSuccessor(for: entry) else { return .observer }
        return isMovable(entry) ? .takingOver : .reportingNodeFailure
    }

    /// Returns whether the instance has checks that any node can run.
    func isMovable(_ entry: Entry) -> Bool {
        guard entry.storedValue == nil, let health = entry.health, let registration = entry.registration else {
            return false
        }
        return !health.checks.isEmpty && health.localRegistrant == nil && !health.checks.probeLoopback(of: registration)
    }

    /// Returns whether this node received the registration, possibly under its former name.
    func isHome(of health: InstanceHealth) -> Bool {
        let home = health.home ?? health.node
        return home == view.localNode || view.state(of: home) == .formerSelf || reclaims(health)
    }

    /// Returns whether the checks probe a container bridge of this machine, and no live node on it is their home.
    private func reclaims(_ health: InstanceHealth) -> Bool {
        guard view.isSettled, let host = health.bridgeHost, host.machine == machine else { return false }
        // A clone on another machine can have made itself the home.
        guard host.node != view.localNode else { return health.home ?? health.node != view.localNode }
        let status: NodeStatus = view.state(of: host.node)
        return status.isGone || status == .formerSelf
    }

    /// Returns the `bridgeHost` that this node stores while it runs the checks.
    private func bridgeHost(of health: InstanceHealth, isOnOwnBridge: Bool) -> InstanceHealth.BridgeHost? {
        guard let machine, isHome(of: health) else { return health.bridgeHost }
        // A renamed node on another machine may be a clone, so it leaves the original's record alone.
        let isOwn: Bool = health.bridgeHost.map { $0.machine == machine || $0.node == view.localNode } ?? isOnOwnBridge
        return isOwn ? InstanceHealth.BridgeHost(machine: machine, node: view.localNode) : health.bridgeHost
    }

    /// Returns the write that corrects an instance's health, or nil if there is nothing for this node to write.
    ///
    /// - Parameters:
    ///   - drain: The drain that the instance should have. See `drainDelayMilliseconds`.
    func amend(_ entry: Entry, drain: Drain?, decision: CheckPlacement.Decision) -> Intent? {
        var health = entry.health ?? InstanceHealth()
        let role: Role = decision.movesTo == nil ? role(for: entry) : .takingOver
        switch role {
        case .observer: return nil
        case .runner, .takingOver:
            let mayBeContested: Bool = isMerged && isMovable(entry)
            let isInherited: Bool = mayBeContested && role == .takingOver && decision.movesTo == nil
            let isolation: Isolation? =
                mayBeContested ? view.isolation ?? (decision.lacksReplies ? .partial : nil) : nil
            // A node on the same machine reaches whatever the stopped one did, so it need not wait for that one.
            let endsGrace: Bool = decision.havePassed || reclaims(health)
            health.grace = endsGrace ? nil : health.grace ?? gracePeriod(takingOver: health)
            let reason: String? = role == .takingOver ? moveReason(from: health.node, decision) : nil
            let isHome: Bool = isHome(of: health)
            health.bridgeHost = bridgeHost(of: health, isOnOwnBridge: decision.isOnOwnBridge)
            health.move(to: view.localNode, isHome: isHome, because: reason)
            if let node = decision.movesTo { health.move(to: node, because: reason) }
            health.results = health.checks.map { check in
                var result: CheckResult = health.result(of: check) ?? .pending(check, since: now)
                if var newer = decision.results[check.id] {
                    newer.isolation = newer.failure ?? .response == .response ? nil : isolation
                    result = result.updated(to: newer)
                }
                let isDoubted: Bool = isolation != nil && decision.suspects.contains(check.id) && result.state.isHealthy
                if isInherited && !result.isPending || isDoubted { result.passes = result.passes ?? 0 }
                return result
            }
        case .reportingNodeFailure:
            if !health.results.contains(where: { $0.type == CheckResult.nodeType }) {
                health.results.append(failure(of: health.node))
            }
        case .applyingDrain:
            // Any results are those of another API, which maintains them itself.
            if health.drain == nil, drain == nil { return nil }
        }
        // A node that has not synced may lack the records.
        if view.isSettled { health.drain = drain }
        return entry.amend(to: health)
    }

    /// Returns the write that records whether a drained instance exists, or removes a drain that has outlived it.
    ///
    /// - Parameter service: The service of the instance that has the drained ID, or nil if there is none.
    func amend(drainRecord entry: Entry, service: String?) -> Intent? {
        guard var record = DrainRecord(entry), case .instance = record.target, isSuccessor(for: entry) else {
            return nil
        }
        switch (service != nil, record.millisecondsUntilExpiry(now: now)) {
        case (true, nil) where record.owner != nil: return nil
        case (true, _):
            record.absentSince = nil
            record.owner = record.owner ?? record.service ?? service
        case (false, nil): record.absentSince = now
        case (false, let remaining?):
            guard remaining <= 0 else { return nil }
            return .expire(entry)
        }
        return .amend(entry, to: .bytes(record.value))
    }

    func isSuccessor(for entry: Entry) -> Bool {
        view.isSuccessor(for: entry.namespace.text + "\n" + String(decoding: entry.key, as: UTF8.self))
    }

    /// Returns the grace period that checks get when their runner has shut down cleanly while they passed.
    private func gracePeriod(takingOver health: InstanceHealth) -> InstanceHealth.GracePeriod? {
        guard view.state(of: health.node).isGone, let end = view.graceEnds[health.node],
            health.checks.contains(where: { $0.isActive && health.result(of: $0)?.state.isHealthy == true })
        else { return nil }
        return InstanceHealth.GracePeriod(node: health.node, endsAt: end)
    }

    /// Returns why checks leave their runner, in the past tense because it is stored. Nil if the runner was renamed.
    private func moveReason(from runner: String, _ decision: CheckPlacement.Decision) -> String? {
        guard decision.movesTo == nil else {
            return decision.isBlocked ? "\(runner) was not allowed to probe the address" : "\(runner) got no response"
        }
        return switch view.state(of: runner) {
        case .failed: "\(runner) failed"
        case .left: "\(runner) left the cluster"
        case .alive: "\(runner) ran a release without health checks"
        case .absent, .unknown: "\(runner) was not in the cluster"
        case .formerSelf: nil
        }
    }

    private func failure(of node: String) -> CheckResult {
        let what =
            switch view.state(of: node) {
            case .failed: "has failed"
            case .left: "has left the cluster"
            case .alive: "runs a release without health checks"
            case .absent, .formerSelf, .unknown: "is not in the cluster"
            }
        return CheckResult(
            id: CheckResult.nodeType, type: CheckResult.nodeType, state: .critical,
            output: "\(node), the only node that can run the checks, \(what)", since: now)
    }
}

extension InstanceHealth {
    /// Returns the stored result of a check.
    func result(of check: HealthCheck) -> CheckResult? {
        results.first { $0.id == check.id && $0.type != CheckResult.nodeType }
    }
}

extension [HealthCheck] {
    /// Returns whether any of the checks probes a loopback address, which means something else on every machine.
    func probeLoopback(of registration: Registration) -> Bool {
        contains { ProbeTarget($0, of: registration, hasLocalRegistrant: false).needsLocalRegistrant }
    }
}

extension DrainRecord {
    /// Returns how long the drain still lasts, or nil while its instance exists.
    func millisecondsUntilExpiry(now: Int64) -> Int64? {
        // The stored time can be anything, so clamp it before subtracting.
        absentSince.map { HealthPlanner.drainRetentionMilliseconds - (now - min(max($0, 0), now)) }
    }
}

extension Entry {
    /// Returns the write that stores `health` and the status that it implies, or nil if the entry already has both.
    func amend(to health: InstanceHealth) -> Intent? {
        guard let instance, storedValue == nil else { return nil }
        let isStored = self.health.map { $0 == health } ?? health.isEmpty
        if isStored, status == health.effectiveStatus(ownerStatus: instance.ownerStatus) { return nil }
        return registration.map { .amend(self, to: .registration($0.withHealth(health))) }
    }
}
