import Basics
import NIOCore
import RegistryStore

/// Decides when each check is probed, and which results are transitions. It has no clock and does no I/O.
///
/// A check is always in one of three places: in the deadline heap, waiting for a slot, or running. An operation on
/// one check takes logarithmic time.
struct ScheduleCore {
    typealias TransitionHandler = @Sendable (CheckTransition) -> Void

    /// A probe that the driver must start.
    struct Start: Sendable {
        let probeID: Int
        let key: CheckKey
        let target: ProbeTarget
        let reportsPass: Bool
    }

    /// Deadlines are rounded up to a multiple of this, so that one wake-up starts many probes.
    static let resolution = TimeAmount.milliseconds(50)
    /// The time between the first probes of a namespace's new checks, which spreads out a large batch.
    static let firstProbeSpacing = TimeAmount.microseconds(500)

    /// Checks whose last probe timed out form a group of their own, so that an outage of many instances does not delay
    /// the other checks of their namespace.
    private struct SlotGroup: Hashable {
        let namespace: Namespace
        let isHanging: Bool
    }

    private typealias Queue = FairQueue<SlotGroup, ScheduledCheck>

    private final class Instance {
        var checks: [String: ScheduledCheck] = [:]
        let flows = (responsive: Queue.Flow(), hanging: Queue.Flow())
    }

    private final class Tenant {
        var instances: [String: Instance] = [:]
        /// The earliest time for the first probe of the next new check.
        var nextFirstProbe = NIODeadline.distantPast
    }

    private final class ScheduledCheck: HeapElement {
        let key: CheckKey
        let target: ProbeTarget
        let flows: (responsive: Queue.Flow, hanging: Queue.Flow)
        var onTransition: TransitionHandler
        var state: CheckState
        var isHanging = false
        /// The scheduled time of the next or running probe. It advances in whole intervals.
        var due = NIODeadline.distantPast
        /// When that probe can start: normally at `due`, but never before the previous probe has finished.
        var deadline = NIODeadline.distantPast
        var heapIndex: Int?
        var ticket: Queue.Ticket?
        var probeID: Int?

        init(
            _ key: CheckKey, _ target: ProbeTarget, of instance: Instance, state: CheckState,
            onTransition: @escaping TransitionHandler
        ) {
            self.key = key
            self.target = target
            self.state = state
            self.onTransition = onTransition
            flows = instance.flows
        }

        func precedes(_ other: ScheduledCheck) -> Bool { deadline < other.deadline }
    }

    private var tenants: [Namespace: Tenant] = [:]
    private var deadlines = Heap<ScheduledCheck>()
    private let queue: Queue
    private var running: [Int: ScheduledCheck] = [:]
    private var lastProbeID = 0
    private var cancelledProbes: [Int] = []
    private var random: SplitMix64
    private var counters = SchedulerStatistics()

    init(slots: Int, seed: UInt64) {
        queue = Queue(slots: slots)
        random = SplitMix64(seed: seed)
    }

    /// When `startDueProbes` must be called next, unless a probe finishes or a check changes first.
    var nextDeadline: NIODeadline? { deadlines.first?.deadline }

    var statistics: SchedulerStatistics {
        var statistics = counters
        (statistics.slots, statistics.running, statistics.waiting) = (queue.slots, running.count, queue.waitingCount)
        return statistics
    }

    // MARK: Checks

    /// Adds or replaces a check. If its target is unchanged, only the handler is replaced, and the result is false.
    @discardableResult
    mutating func set(
        _ key: CheckKey, target: ProbeTarget, initial: CheckResult?, now: NIODeadline,
        onTransition: @escaping TransitionHandler
    ) -> Bool {
        if let check = tenants[key.namespace]?.instances[key.instance]?.checks[key.check], check.target == target {
            check.onTransition = onTransition
            return false
        }
        remove(key)
        guard target.check.isActive else { return true }
        let tenant = tenants[key.namespace] ?? Tenant()
        let instance = tenant.instances[key.instance] ?? Instance()
        let check = ScheduledCheck(key, target, of: instance, state: CheckState(initial), onTransition: onTransition)
        tenants[key.namespace] = tenant
        tenant.instances[key.instance] = instance
        instance.checks[key.check] = check
        counters.checks += 1

        let interval = TimeAmount(target.interval)
        check.due = max(now, tenant.nextFirstProbe)
        if check.due < now + interval {
            tenant.nextFirstProbe = check.due + Self.firstProbeSpacing
        } else {
            check.due = now + .nanoseconds(.random(in: 0..<interval.nanoseconds, using: &random))
        }
        schedule(check, now: now)
        return true
    }

    /// Removes a check and frees its slot. Returns false if there is no such check.
    @discardableResult
    mutating func remove(_ key: CheckKey) -> Bool {
        guard let tenant = tenants[key.namespace], let instance = tenant.instances[key.instance],
            let check = instance.checks.removeValue(forKey: key.check)
        else { return false }
        if instance.checks.isEmpty { tenant.instances[key.instance] = nil }
        if tenant.instances.isEmpty { tenants[key.namespace] = nil }
        counters.checks -= 1
        deadlines.remove(check)
        if let probeID = check.probeID { cancelledProbes.append(probeID) }
        releaseSlot(of: check)
        return true
    }

    // MARK: Probes

    /// Returns the running probes of checks that were removed or replaced. The driver must cancel them before it
    /// starts others, because their slots are already free.
    mutating func takeCancelledProbes() -> [Int] {
        defer { cancelledProbes = [] }
        return cancelledProbes
    }

    /// Queues the checks that are due, and returns up to `limit` probes that have a slot.
    mutating func startDueProbes(now: NIODeadline, limit: Int = .max) -> [Start] {
        while let check = deadlines.first, check.deadline <= now {
            deadlines.remove(check)
            check.ticket = queue.enqueue(
                check, in: SlotGroup(namespace: check.key.namespace, isHanging: check.isHanging),
                flow: check.isHanging ? check.flows.hanging : check.flows.responsive)
        }
        var starts: [Start] = []
        while starts.count < limit, let check = queue.startNext() {
            lastProbeID += 1
            check.probeID = lastProbeID
            running[lastProbeID] = check
            counters.recordStart(lateness: now - check.deadline)
            starts.append(
                Start(probeID: lastProbeID, key: check.key, target: check.target, reportsPass: check.state.reportsPass))
        }
        return starts
    }

    /// Records a probe's outcome and schedules the next probe. Returns the transition to report, if there is one.
    mutating func finish(
        probeID: Int, outcome: ProbeOutcome, now: NIODeadline
    ) -> (transition: CheckTransition, handler: TransitionHandler)? {
        guard let check = running[probeID] else { return nil }
        releaseSlot(of: check)
        counters.probes[outcome.kind, default: 0] += 1
        check.isHanging = outcome.kind == .timeout
        // Intervals that have passed entirely are skipped, so that a delay does not cause a burst of probes.
        let interval = TimeAmount(check.target.interval).nanoseconds
        check.due = check.due + .nanoseconds(max(1, (now - check.due).nanoseconds / interval) * interval)
        let transition = check.state.record(outcome, of: check.target, at: check.key)
        // While a healthy target hangs, probes start early enough to time out when they are due. Otherwise the last
        // timeout would delay the transition, compared with a target that refuses connections.
        let lead = check.isHanging && check.state.state.isHealthy ? TimeAmount(check.target.timeout) : .zero
        schedule(check, early: lead, now: now)
        return transition.map { ($0, check.onTransition) }
    }

    /// Cancels every running probe. Its check is due again immediately.
    mutating func cancelRunningProbes(now: NIODeadline) {
        for (probeID, check) in running {
            cancelledProbes.append(probeID)
            releaseSlot(of: check)
            schedule(check, now: now)
        }
    }

    /// Makes the silent checks that cannot move due now, and returns whether there are any. A running probe is
    /// cancelled, because its packets may have been lost.
    mutating func retryUnconfirmedFailures(now: NIODeadline) -> Bool {
        let checks: [ScheduledCheck] = tenants.values.flatMap(\.instances.values).flatMap(\.checks.values)
            .filter { $0.state.isSilent && !$0.target.reportsHistory }
        for check in checks {
            if let probeID = check.probeID { cancelledProbes.append(probeID) }
            releaseSlot(of: check)
            check.due = now
            schedule(check, now: now)
        }
        return !checks.isEmpty
    }

    private mutating func schedule(_ check: ScheduledCheck, early lead: TimeAmount = .zero, now: NIODeadline) {
        let step = UInt64(Self.resolution.nanoseconds)
        let start = check.due > now + lead ? check.due - lead : now
        check.deadline = .uptimeNanoseconds((start.uptimeNanoseconds + step - 1) / step * step)
        deadlines.update(check)
    }

    private mutating func releaseSlot(of check: ScheduledCheck) {
        if let ticket = check.ticket { queue.release(ticket) }
        if let probeID = check.probeID { running[probeID] = nil }
        (check.ticket, check.probeID) = (nil, nil)
    }
}
