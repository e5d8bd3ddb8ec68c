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
    }

    let policy = TargetPolicy()
    private let checks = Mutex<[CheckKey: Check]>([:])

    func set(
        _ key: CheckKey, target: ProbeTarget, initial: CheckResult?,
        onTransition: @escaping @Sendable (CheckTransition) -> Void
    ) {
        checks.withLock { $0[key] = Check(target: target, report: onTransition, state: CheckState(initial)) }
    }

    func remove(_ key: CheckKey) { checks.withLock { $0[key] = nil } }

    /// Probes the checks that are due at a time in microseconds.
    func probe(at now: Int64, _ outcome: (CheckKey) -> ProbeOutcome) {
        for (key, var check) in checks.withLock({ $0.filter { $0.value.due <= now } }) {
            check.due = now + Int64(check.target.check.interval / .microseconds(1))
            let transition = check.state.record(outcome(key), of: check.target, at: key)
            checks.withLock { $0[key] = check }
            if let transition { check.report(transition) }
        }
    }
}
