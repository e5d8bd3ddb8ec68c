package import Metrics
import NIOCore
import NIOPosix
package import RegistryStore
import ServerRuntime
import Synchronization

/// Probes active checks at their intervals and reports their transitions. One scheduler serves every API and source.
///
/// `ScheduleCore` makes the decisions. This class drives it from one event loop, which also runs the probes.
package final class CheckScheduler: ProbeScheduling {
    private struct State {
        var core: ScheduleCore
        var isRunning = false
        /// Whether a step has been submitted to the event loop and has not begun yet.
        var isStepSubmitted = false
    }

    /// The part of the scheduler that is confined to the event loop.
    private final class Driver {
        let environment: ProbeEnvironment
        var probes: [Int: Probe] = [:]
        var timer: (deadline: NIODeadline, task: Scheduled<Void>)?
        var isStepping = false

        init(_ environment: ProbeEnvironment) { self.environment = environment }
    }

    /// The most concurrent probes: 4,096, or an eighth of the open file limit if that is less.
    package static var defaultSlots: Int { ProcessLimits.shareOfOpenFiles(limit: 4_096) }

    /// The most probes to start before the event loop handles I/O again.
    private static let batchSize = 128
    /// Probes have a thread of their own, so that their TLS handshakes do not delay requests.
    private static let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()

    package let policy: TargetPolicy
    private let network: ProbeNetwork
    private let state: Mutex<State>
    private let driver = NIOLoopBoundBox.makeEmptyBox(valueType: Driver.self, eventLoop: CheckScheduler.loop)

    package convenience init(policy: TargetPolicy = TargetPolicy(), slots: Int = CheckScheduler.defaultSlots) {
        self.init(policy: policy, slots: slots, network: ProbeNetwork())
    }

    init(policy: TargetPolicy, slots: Int, network: ProbeNetwork) {
        self.policy = policy
        self.network = network
        state = Mutex(State(core: ScheduleCore(slots: slots, seed: .random(in: 0 ... .max))))
    }

    /// Adds a check, or replaces the one with this key. Its first probe follows promptly. A TTL check is not scheduled.
    ///
    /// If the target is unchanged, the check keeps its state and schedule, and only `onTransition` is replaced.
    /// Otherwise a running probe is cancelled, and the check starts again from `initial`.
    ///
    /// - Parameters:
    ///   - initial: The last known result, or nil for a pending check.
    ///   - onTransition: Called on the scheduler's event loop, in order and without a lock, so it may call the
    ///     scheduler but must not block. A call that has already begun can overlap with a later `set` or `remove`.
    package func set(
        _ key: CheckKey, target: ProbeTarget, initial: CheckResult?,
        onTransition: @escaping @Sendable (CheckTransition) -> Void
    ) {
        update { $0.core.set(key, target: target, initial: initial, now: .now(), onTransition: onTransition) }
    }

    /// Removes a check, cancels its running probe and closes the probe's connection.
    package func remove(_ key: CheckKey) { update { $0.core.remove(key) } }

    /// Probes the checks immediately that are critical for lack of a response, and that no other node confirms.
    package func retryUnconfirmedFailures() { update { $0.core.retryUnconfirmedFailures(now: .now()) } }

    /// Runs the checks until the task is cancelled.
    package func run() async {
        update { state in
            state.isRunning = true
            return true
        }
        while (try? await Task.sleep(for: .seconds(86_400))) != nil {}
        state.withLock { state in
            state.isRunning = false
            state.core.cancelRunningProbes(now: .now())
        }
        try? await Self.loop.submit { self.step() }.get()
    }

    /// The number of scheduled checks.
    package var count: Int { statistics.checks }

    /// The number of probes that were not sent because their target is not allowed.
    package var blockedCount: Int { statistics.probes[.blocked] ?? 0 }

    package func metrics() -> [MetricFamily] { statistics.metrics }

    var statistics: SchedulerStatistics { state.withLock { $0.core.statistics } }

    /// Applies a change, and wakes the event loop if `change` returns true.
    private func update(_ change: (inout State) -> Bool) {
        let needsStep = state.withLock { state in
            guard change(&state), state.isRunning, !state.isStepSubmitted else { return false }
            state.isStepSubmitted = true
            return true
        }
        if needsStep { Self.loop.execute { self.step() } }
    }

    // MARK: On the event loop

    /// Cancels and starts probes as the core decides, and sets the timer for the next deadline.
    private func step() {
        let driver = driver.value ?? Driver(ProbeEnvironment(loop: Self.loop, policy: policy, network: network))
        self.driver.value = driver
        let now = NIODeadline.now()
        let (cancelled, starts) = state.withLock { state in
            state.isStepSubmitted = false
            let cancelled = state.core.takeCancelledProbes()
            return (cancelled, state.isRunning ? state.core.startDueProbes(now: now, limit: Self.batchSize) : [])
        }
        driver.isStepping = true
        for probeID in cancelled { driver.probes.removeValue(forKey: probeID)?.cancel() }
        var needsAnotherStep = starts.count == Self.batchSize
        for start in starts {
            let probe = Probe(start.target, in: start.key.namespace, environment: driver.environment) { outcome in
                self.finish(probeID: start.probeID, outcome: outcome, driver)
            }
            probe.describesPass = start.reportsPass
            driver.probes[start.probeID] = probe
            probe.start()
            // A probe that finished immediately has freed its slot.
            if driver.probes[start.probeID] == nil { needsAnotherStep = true }
        }
        driver.isStepping = false
        let deadline: NIODeadline? = state.withLock { state in
            guard state.isRunning else { return nil }
            return needsAnotherStep ? now : state.core.nextDeadline
        }
        setTimer(deadline, driver)
    }

    private func finish(probeID: Int, outcome: ProbeOutcome, _ driver: Driver) {
        driver.probes[probeID] = nil
        var report: (transition: CheckTransition, handler: ScheduleCore.TransitionHandler)?
        // Probes finish in batches, and one step afterwards reuses all of their slots.
        update { [isStepping = driver.isStepping] state in
            report = state.core.finish(probeID: probeID, outcome: outcome, now: .now())
            return !isStepping
        }
        if let report { report.handler(report.transition) }
    }

    private func setTimer(_ deadline: NIODeadline?, _ driver: Driver) {
        guard deadline != driver.timer?.deadline else { return }
        driver.timer?.task.cancel()
        driver.timer = deadline.map { deadline in
            let task = Self.loop.assumeIsolated().scheduleTask(deadline: deadline) {
                driver.timer = nil
                self.step()
            }
            return (deadline, task)
        }
    }
}
