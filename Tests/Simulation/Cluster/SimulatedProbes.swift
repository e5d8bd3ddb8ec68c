import HealthChecks
import RegistryStore
import Synchronization

/// Replaces a node's probe scheduler. It applies the server's thresholds to the outcomes that the world supplies.
final class SimulatedProbes: ProbeScheduling {
    private struct Check {
        let target: ProbeTarget
        let report: @Sendable (CheckTransition) -> Void
        var state: CheckState
        var due: Int64 = 0
        var running: (outcome: ProbeOutcome, endsAt: Int64)?
        var lastOutcome: ProbeOutcome?
    }

    let policy = TargetPolicy()
    private let checks = Mutex<[CheckKey: Check]>([:])

    func set(
        _ key: CheckKey, target: ProbeTarget, initial: CheckResult?,
        onTransition: @escaping @Sendable (CheckTransition) -> Void
    ) {
        checks.withLock {
            let last: ProbeOutcome? = $0[key]?.lastOutcome
            $0[key] = Check(target: target, report: onTransition, state: CheckState(initial), lastOutcome: last)
        }
    }

    func remove(_ key: CheckKey) { checks.withLock { $0[key] = nil } }

    /// Returns whether the last finished probe of a backend passed.
    func hasReached(backend number: Int) -> Bool {
        checks.withLock { $0.first { $0.key.backend == number }?.value.lastOutcome } == SimulatedBackend.passing
    }

    /// Starts the probes that are due at a time in microseconds, and finishes those that have ended.
    func probe(at now: Int64, _ start: (CheckKey) -> (ProbeOutcome, duration: Int64)) {
        for (key, var check) in checks.withLock({ $0 }) {
            if check.running == nil, check.due <= now {
                check.due = now + Int64(check.target.check.interval / .microseconds(1))
                let (outcome, duration) = policy.blockedOutcome(of: check.target).map { ($0, 0) } ?? start(key)
                check.running = (outcome, now + duration)
            }
            var transition: CheckTransition?
            if let (outcome, endsAt) = check.running, endsAt <= now {
                (check.running, check.lastOutcome) = (nil, outcome)
                transition = check.state.record(outcome, of: check.target, at: key)
            }
            checks.withLock { $0[key] = check }
            if let transition { check.report(transition) }
        }
    }
}

extension CheckKey {
    /// The number of the backend that is probed.
    var backend: Int { Int(instance.split(separator: "h").last ?? "") ?? 0 }
}
