import Basics
import RegistryStore

/// Decides which native checks this node probes, which of their results count, and when they move to another node.
///
/// Only the *runner*, the node that the stored health names, writes results. Other nodes probe as a `Standby`.
struct CheckPlacement {
    struct Decision {
        /// The results to store, by check ID. Other checks retain their stored result.
        var results: [String: CheckResult] = [:]
        /// The node that the checks move to, which is this one if it is a standby.
        var movesTo: String?
        /// Whether they move because their runner must not probe the address, and not because it gets no response.
        var isBlocked: Bool = false
        /// Whether the node that runs the checks after this decision has passed each of them.
        var havePassed: Bool = false
        /// The checks that are stored as healthy, and whose latest probes got no response.
        var suspects: Set<String> = []
        /// Whether the replies of the witnesses are overdue.
        var lacksReplies: Bool = false
        /// Whether movable checks that this node runs may probe one of its container bridges.
        var isOnOwnBridge: Bool = false
        /// The monotonic time at which the decision may change without any event.
        var revisitAt: Int64?
    }

    /// Why a node probes checks that another one runs. The first reason that applies is the node's role. In any role,
    /// it also replies to the runner's inquiry.
    private enum Standby: Int64 {
        /// It received the registration, and takes the checks back when they pass.
        case home
        /// It is one of a few nodes that try an instance from which the runner has no response.
        case rescuer
        /// It handed the checks over, and reports that as its own fault until it gets a response again.
        case formerRunner
        case witness
    }

    /// How often a failure is examined again while the external store is down.
    private static let outageMilliseconds: Int64 = 500
    /// The shortest time for which the same nodes try to reach a failing instance, if there are others.
    private static let shortestTurnMilliseconds: Int64 = 30_000
    /// How far ahead the clock of the node that started a grace period may be.
    private static let skewMilliseconds: Int64 = 5_000

    private let service: HealthService
    private var bridges: ContainerBridges
    var inquiries: Inquiries
    var requests = WitnessRequests()
    /// The instances for which this node is a `formerRunner`.
    private var handedOver: Set<EntryKey> = []
    /// The instances that pass on another node, and that this node should run but gets no response from.
    private(set) var unreachable: Set<EntryKey> = []
    /// The failures that are not stored because the witnesses do not reply.
    private(set) var unconfirmed: [EntryKey: (InstanceID, [CheckResult])] = [:]

    init(_ service: HealthService) {
        self.service = service
        inquiries = Inquiries(pollMilliseconds: service.store?.pollMilliseconds ?? 0)
        bridges = ContainerBridges(list: service.listBridges)
    }

    /// Stops all work on an instance.
    mutating func remove(_ key: EntryKey) {
        service.checks.remove(Self.group(key))
        inquiries.close(key)
        handedOver.remove(key)
        unreachable.remove(key)
        unconfirmed[key] = nil
    }

    // MARK: As the runner

    mutating func run(_ entry: Entry, at key: EntryKey, _ planner: HealthPlanner, now: Moment) -> Decision {
        guard let health = entry.health, let id = entry.identity?.id else { return Decision() }
        let isMovable = service.membership.isShared && planner.isMovable(entry)
        let status = probe(entry, at: key, standby: nil, isMovable: isMovable, planner, now: now)
        var decision = Decision(results: status.mapValues { $0.storedResult(isMovable: isMovable) })
        decision.havePassed = !isMovable || status.values.allSatisfy(\.history.hasPassed)
        decision.isOnOwnBridge = isMovable && mayBeOnOwnBridge(entry, now: now.monotonic)
        unreachable.remove(key)
        let wasUnconfirmed: Bool = unconfirmed.removeValue(forKey: key) != nil
        let suspects = health.checks.filter {
            status[$0.id]?.history.failure ?? .response != .response && health.result(of: $0)?.state.isHealthy == true
        }
        guard isMovable, !suspects.isEmpty else {
            inquiries.close(key)
            handedOver.remove(key)
            return decision
        }
        decision.suspects = Set(suspects.map(\.id))
        let failed = suspects.filter { status[$0.id]?.result.state.isHealthy == false }
        let failure = (InstanceID(key.namespace, id), failed.compactMap { status[$0.id]?.result })
        if service.isStoreCurrent?() == false {
            inquiries.close(key)
            decision.revisitAt = now.monotonic + Self.outageMilliseconds
        } else {
            let haveNeverPassed = suspects.allSatisfy { status[$0.id]?.history.hasPassed == false }
            let finding = inquiries.inquire(
                about: key, id: id, checks: health.checks.filter(\.isActive),
                awaiting: haveNeverPassed ? awaited(by: health, planner.view, now: now) : nil, view: planner.view,
                now: now)
            switch finding {
            case _ where failed.isEmpty: break
            case .counts(let time) where time <= now.monotonic: return decision
            case .counts(let time):
                if wasUnconfirmed { unconfirmed[key] = failure }
                decision.revisitAt = time
            case .unanswered(let start, _) where start > now.monotonic: decision.revisitAt = start
            case .unanswered(_, let end):
                decision.lacksReplies = true
                if end <= now.monotonic { return decision }
                (unconfirmed[key], decision.revisitAt) = (failure, end)
            case .reachable(let witness):
                (decision.movesTo, decision.havePassed, decision.suspects) = (witness, true, [])
                decision.isBlocked = failed.contains { status[$0.id]?.history.failure == .blocked }
                handedOver.insert(key)
            }
        }
        for check in failed { decision.results[check.id] = nil }
        return decision
    }

    /// Returns the restarting node while the checks are in their grace period.
    private func awaited(by health: InstanceHealth, _ view: MembershipView, now: Moment) -> Inquiries.Awaited? {
        let latestEnd: Int64 = now.unix + MembershipTracker.graceMilliseconds + Self.skewMilliseconds
        guard let grace = health.grace, now.unix < grace.endsAt, grace.endsAt <= latestEnd,
            grace.node != view.localNode, view.state(of: grace.node) != .formerSelf
        else { return nil }
        return Inquiries.Awaited(node: grace.node, until: now.monotonic + (grace.endsAt - now.unix))
    }

    // MARK: As a standby

    mutating func standBy(for entry: Entry, at key: EntryKey, _ planner: HealthPlanner, now: Moment) -> Decision {
        guard let health = entry.health, let id = entry.identity?.id, planner.isMovable(entry) else {
            remove(key)
            return Decision()
        }
        inquiries.close(key)
        unconfirmed[key] = nil
        let (view, instance, active) = (planner.view, InstanceID(key.namespace, id), health.checks.filter(\.isActive))
        let causes: [FailureCause] = active.compactMap { health.result(of: $0)?.failure }
        let serial = requests.serial(about: instance, from: health.node)
        var (decision, isOwnTurn) = (Decision(), false)
        if view.isSettled, causes.contains(where: { $0 != .response }) {
            (isOwnTurn, decision.revisitAt) = turn(atReaching: id, health, view, now: now)
        }
        if health.home == nil || health.isFailing { handedOver.remove(key) }
        let role: Standby
        if planner.isHome(of: health) {
            role = .home
        } else if isOwnTurn {
            role = .rescuer
        } else if handedOver.contains(key) {
            role = .formerRunner
        } else if serial != nil {
            role = .witness
        } else {
            remove(key)
            return decision
        }
        // A new reason to probe starts the checks again, so that no earlier pass counts for it.
        let status = probe(entry, at: key, standby: [serial ?? 0, role.rawValue], isMovable: true, planner, now: now)
        func havePassed(_ count: (HealthCheck) -> Int) -> Bool {
            active.allSatisfy { status[$0.id]?.history.passes ?? 0 >= count($0) }
        }
        let failures = status.values.filter { $0.history.passes == 0 }.compactMap(\.history.failure)
        let verdict: Verdict =
            havePassed(\.fall) ? .steady : havePassed { _ in 1 } ? .passing : failures.isEmpty ? .pending : .failing
        requests.give(verdict, about: instance, to: health.node)

        let isAtFault: Bool =
            failures.contains(.silence)
            || failures.contains(.blocked) && (role == .home || !mayBeOnOwnBridge(entry, now: now.monotonic))
        if health.isFailing || role == .rescuer || role == .witness {
            unreachable.remove(key)
        } else if isAtFault {
            unreachable.insert(key)
        } else if verdict != .pending {
            unreachable.remove(key)
            if handedOver.remove(key) != nil { decision.revisitAt = now.monotonic }
        }

        // A recovered instance should not wait until this node has settled, which takes seconds with an external store,
        // and does not happen while a gossip node lacks room.
        let isCurrent: Bool = view.isSettled || health.isFailing && (service.isStoreCurrent?() ?? service.lacksRoom)
        guard isCurrent, role == .home || role == .rescuer else { return decision }
        // A runner that does not probe can notice no recovery, so it needs no head start.
        let isUnprobed: Bool = causes.contains(.blocked)
        if havePassed(role == .home || isUnprobed ? \.rise : \.passesToTakeOver) {
            (decision.movesTo, decision.havePassed) = (view.localNode, true)
            (decision.results, decision.isBlocked) = (status.mapValues(\.result), isUnprobed)
        } else if role == .home, isUnprobed {
            decision.movesTo = view.localNode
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

    private mutating func mayBeOnOwnBridge(_ entry: Entry, now: Int64) -> Bool {
        guard let registration = entry.registration, let checks = entry.health?.checks else { return false }
        return checks.filter(\.isActive).contains {
            !bridges.networks(of: ProbeTarget($0, of: registration, hasLocalRegistrant: false).host, now: now).isEmpty
        }
    }

    // MARK: Probing

    /// Probes the entry's active checks, and returns their status. A runner continues from the stored results.
    ///
    /// - Parameter standby: Nil for the runner, or else what identifies the standby's reason to probe.
    private mutating func probe(
        _ entry: Entry, at key: EntryKey, standby: [Int64]?, isMovable: Bool, _ planner: HealthPlanner, now: Moment
    ) -> [String: RunningChecks.Status] {
        guard let registration = entry.registration, let health = entry.health else { return [:] }
        let isLocal = service.registrants.isLocal(registration, in: key.namespace)
        let isHome: Bool = planner.isHome(of: health)
        let definitions = health.checks.filter(\.isActive).map { check in
            var target = ProbeTarget(check, of: registration, hasLocalRegistrant: isLocal)
            target.reportsHistory = isMovable
            if !isHome { target.localBridges = bridges.networks(of: target.host, now: now.monotonic) }
            let stored = standby == nil ? health.result(of: check) : nil
            return RunningChecks.Definition(target, initial: stored ?? .pending(check, since: now.unix))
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

extension RunningChecks.Status {
    /// Returns the runner's result, with the count of passes that another node would continue from.
    fileprivate func storedResult(isMovable: Bool) -> CheckResult {
        var stored: CheckResult = result
        // A check that has not failed yet stays where it is, and is not worth a write for each pass.
        if isMovable, result.state.isHealthy, !history.hasPassed {
            stored.passes = result.passes == 0 ? 0 : nil
        } else if !isMovable || result.failure == nil {
            stored.passes = nil
        } else if history.hasProbed {
            stored.passes = history.passes > 0 ? history.passes : nil
        }
        return stored
    }
}
