import Basics
import RegistryStore

/// Decides which native checks this node probes, which of their results count, and when they move to another node.
///
/// Only the *runner*, the node that the stored health names, writes results. Other nodes probe as *standbys*: the
/// checks' home, the witnesses of an inquiry, and a few nodes while the runner reports that it cannot connect.
struct CheckPlacement {
    struct Decision {
        /// The results to store, by check ID.
        var results: [String: CheckResult] = [:]
        /// The node that the checks move to, which is this one if it is a standby.
        var movesTo: String?
        /// The monotonic time at which the decision may change without any event.
        var revisitAt: Int64?
    }

    /// How often a failure is examined again while the external store is down.
    private static let outageMilliseconds: Int64 = 500
    /// The shortest time for which the same nodes try to reach a failing instance, if there are others.
    private static let shortestTurnMilliseconds: Int64 = 30_000

    private let service: HealthService
    private var bridges: ContainerBridges
    var inquiries: Inquiries
    var requests = WitnessRequests()
    /// The instances whose checks this node handed over. It probes them until it can connect again.
    private var handedOver: Set<EntryKey> = []
    /// The nodes that ran the checks which this node has taken over.
    var predecessors: [EntryKey: String] = [:]
    /// The instances that pass on another node, and that this node should run but cannot connect to.
    private(set) var unreachable: Set<EntryKey> = []

    init(_ service: HealthService) {
        self.service = service
        inquiries = Inquiries(pollMilliseconds: service.pollMilliseconds)
        bridges = ContainerBridges(list: service.listBridges)
    }

    /// Stops all work on an instance.
    mutating func remove(_ key: EntryKey) {
        service.checks.remove(Self.group(key))
        inquiries.close(key)
        handedOver.remove(key)
        unreachable.remove(key)
        predecessors[key] = nil
    }

    // MARK: As the runner

    mutating func run(_ entry: Entry, at key: EntryKey, _ planner: HealthPlanner, now: Moment) -> Decision {
        guard let health = entry.health, let id = entry.identity?.id else { return Decision() }
        let isMovable = service.membership.isShared && planner.isMovable(entry)
        let status = probe(entry, at: key, standby: nil, isMovable: isMovable, now: now.unix)
        var decision = Decision(results: status.mapValues(\.result))
        unreachable.remove(key)
        let suspects = health.checks.filter {
            status[$0.id]?.history.failure == .unreachable && health.result(of: $0)?.state.isHealthy == true
        }
        guard isMovable, !suspects.isEmpty else {
            inquiries.close(key)
            handedOver.remove(key)
            return decision
        }
        let failed = suspects.filter { status[$0.id]?.result.state.isHealthy == false }
        // A restarting node may be the only one that can reach the instance. No timer is needed, because the end of the
        // grace period changes the membership view.
        let awaitsRestart =
            [health.home, predecessors[key]].contains { $0.map(planner.view.restarting.contains) == true }
            && suspects.allSatisfy { status[$0.id]?.history.hasPassed == false }
        if awaitsRestart || service.isStoreCurrent?() == false {
            inquiries.close(key)
            if !awaitsRestart { decision.revisitAt = now.monotonic + Self.outageMilliseconds }
        } else {
            let active = health.checks.filter(\.isActive)
            let finding = inquiries.inquire(about: key, id: id, checks: active, view: planner.view, now: now)
            switch finding {
            case _ where failed.isEmpty: break
            case .counts(let time) where time <= now.monotonic: return decision
            case .counts(let time): decision.revisitAt = time
            case .reachable(let witness):
                decision.movesTo = witness
                handedOver.insert(key)
            }
        }
        for check in failed { decision.results[check.id] = nil }
        return decision
    }

    // MARK: As a standby

    mutating func standBy(for entry: Entry, at key: EntryKey, _ planner: HealthPlanner, now: Moment) -> Decision {
        guard let health = entry.health, let id = entry.identity?.id, planner.isMovable(entry) else {
            remove(key)
            return Decision()
        }
        inquiries.close(key)
        let (view, instance, active) = (planner.view, InstanceID(key.namespace, id), health.checks.filter(\.isActive))
        var decision = Decision()
        let isHome = planner.isHome(of: health)
        let serial = requests.serial(about: instance, from: health.node)
        var isRescuer = false
        if view.isSettled, health.isUnreachable {
            (isRescuer, decision.revisitAt) = turn(atReaching: id, health, view, now: now)
        }
        if health.home == nil || health.isFailing { handedOver.remove(key) }
        let isAsked = serial != nil || isRescuer
        let mustAbstain = isAsked && !isHome && isOnOwnBridge(entry, now: now.monotonic)
        guard isHome || isAsked || handedOver.contains(key), !mustAbstain else {
            if mustAbstain { requests.give(.failing, about: instance, to: health.node) }
            remove(key)
            return decision
        }
        // A new reason to probe starts the checks again, so that no earlier pass counts for it.
        let reason = [serial ?? 0, isRescuer ? 1 : 0]
        let status = probe(entry, at: key, standby: reason, isMovable: true, now: now.unix)
        func havePassed(_ count: (HealthCheck) -> Int) -> Bool {
            active.allSatisfy { status[$0.id]?.history.passes ?? 0 >= count($0) }
        }
        let failures = status.values.filter { $0.history.passes == 0 }.compactMap(\.history.failure)
        let verdict: Verdict =
            havePassed(\.fall) ? .steady : havePassed { _ in 1 } ? .passing : failures.isEmpty ? .pending : .failing
        requests.give(verdict, about: instance, to: health.node)
        if failures.contains(.unreachable) {
            if !health.isFailing, isHome || handedOver.contains(key) { unreachable.insert(key) }
        } else if verdict != .pending {
            unreachable.remove(key)
            if handedOver.remove(key) != nil { decision.revisitAt = now.monotonic }
        }
        if health.isFailing || !isHome && !handedOver.contains(key) { unreachable.remove(key) }
        if view.isSettled, isHome && havePassed(\.rise) || isRescuer && havePassed(\.passesToTakeOver) {
            (decision.movesTo, decision.results) = (view.localNode, status.mapValues(\.result))
        }
        return decision
    }

    /// Returns whether this node is one of those that try to reach a failing instance, and when that changes.
    private func turn(
        atReaching id: String, _ health: InstanceHealth, _ view: MembershipView, now: Moment
    ) -> (isOwn: Bool, endsAt: Int64?) {
        let candidates = (view.witnesses + [view.localNode]).filter { $0 != health.node }
        guard candidates.count > MembershipView.maxWitnesses else { return (true, nil) }
        let needed = health.checks.filter(\.isActive).map { $0.interval * $0.passesToTakeOver + $0.timeout }.max()
        let length = max(2 * (needed?.wholeMilliseconds ?? 0), Self.shortestTurnMilliseconds)
        let chosen = view.chooseWitnesses(among: candidates, for: id, turn: now.unix / length)
        return (chosen.contains(view.localNode), now.monotonic + length - now.unix % length)
    }

    private mutating func isOnOwnBridge(_ entry: Entry, now: Int64) -> Bool {
        guard let registration = entry.registration, let checks = entry.health?.checks else { return false }
        return checks.filter(\.isActive).contains {
            bridges.contains(ProbeTarget($0, of: registration, hasLocalRegistrant: false).host, now: now)
        }
    }

    // MARK: Probing

    /// Probes the entry's active checks, and returns their status. A runner continues from the stored results.
    ///
    /// - Parameter standby: Nil for the runner, or else what identifies the standby's reason to probe.
    private func probe(
        _ entry: Entry, at key: EntryKey, standby: [Int64]?, isMovable: Bool, now: Int64
    ) -> [String: RunningChecks.Status] {
        guard let registration = entry.registration, let health = entry.health else { return [:] }
        let isLocal = service.registrants.isLocal(registration, in: key.namespace)
        let definitions = health.checks.filter(\.isActive).map { check in
            var target = ProbeTarget(check, of: registration, hasLocalRegistrant: isLocal)
            target.reportsHistory = isMovable
            let stored = standby == nil ? health.result(of: check) : nil
            return RunningChecks.Definition(target, initial: stored ?? .pending(check, since: now))
        }
        return service.checks.set(
            Self.group(key), to: definitions, instance: standby == nil ? entry.identity?.id : nil,
            generation: [entry.createRevision] + (standby ?? [])
        ) { [inbox = service.inbox] in inbox.addResult(of: key) }
    }

    /// Uses the store key instead of the ID, because two entries can briefly have the same ID when an instance moves to
    /// another service.
    private static func group(_ key: EntryKey) -> RunningChecks.Group {
        RunningChecks.Group(key.namespace, "native " + String(decoding: key.key, as: UTF8.self))
    }
}

extension InstanceHealth {
    /// Whether the runner reports that it cannot connect.
    fileprivate var isUnreachable: Bool {
        checks.contains { check in
            guard check.isActive, let result = result(of: check), !result.state.isHealthy else { return false }
            return ProbeFailure(output: result.output) == .unreachable
        }
    }
}
