import Dispatch
import RegistryStore
import Synchronization

/// Distinguishes a stalled process (stopped, or on a suspended machine) from a busy one.
///
/// A late replicator tick does not show which of the two happened: during a large merge the tick waits for a thread of
/// the cooperative pool and for the store's lock. The monitor's timer needs neither. As long as the timer fires on
/// time, the monitor extends the deadline until which the DNS may serve the registry's content.
final class StallMonitor: Sendable {
    /// How long the deadline is extended without a tick, in milliseconds. After that, replication is stuck.
    static let maxBusyTime: Int64 = 60_000
    private static let interval = DispatchTimeInterval.milliseconds(200)

    private struct State {
        /// The process ran without a stall from the last tick until this time.
        var runningUntil: Int64
        var tickedAt: Int64
        /// Whether the replicator trusted its content at the last tick.
        var isTrusted = false
    }

    private let clock: RegistryClock
    private let markCurrent: @Sendable (Int64) -> Void
    private let state: Mutex<State>

    /// - Parameter markCurrent: receives the deadline in monotonic milliseconds. It must not block.
    init(clock: RegistryClock, markCurrent: @escaping @Sendable (Int64) -> Void) {
        self.clock = clock
        self.markCurrent = markCurrent
        let now = clock.monotonicMilliseconds()
        state = Mutex(State(runningUntil: now, tickedAt: now))
    }

    /// Runs the timer while `body` ticks. Afterwards the deadline is lifted: a node that has stopped replicating keeps
    /// serving until it exits.
    func run(_ body: () async -> Void) async {
        let timer = DispatchSource.makeTimerSource(queue: DispatchQueue(label: "regdns.stall-monitor"))
        timer.schedule(deadline: .now(), repeating: Self.interval)
        timer.setEventHandler { [self] in check() }
        timer.activate()
        await body()
        timer.cancel()
        state.withLock { state in
            state.isTrusted = false
            markCurrent(.max)
        }
    }

    /// The monotonic time until which the process is known to have run since the last tick.
    var runningUntil: Int64 { state.withLock { $0.runningUntil } }

    /// Records a finished tick that started at `time`.
    func ticked(at time: Int64, isTrusted: Bool) {
        state.withLock { state in
            state = State(runningUntil: max(state.runningUntil, time), tickedAt: time, isTrusted: isTrusted)
            if isTrusted { markCurrent(state.runningUntil &+ ReplicatorSettings.stallThreshold) }
        }
    }

    /// Called by the timer. After a stall it does nothing until the next tick, so that the replicator sees the gap.
    func check() {
        state.withLock { state in
            let now = clock.monotonicMilliseconds()
            guard now &- state.runningUntil <= ReplicatorSettings.stallThreshold,
                now &- state.tickedAt <= Self.maxBusyTime
            else { return }
            state.runningUntil = now
            if state.isTrusted { markCurrent(now &+ ReplicatorSettings.stallThreshold) }
        }
    }
}
