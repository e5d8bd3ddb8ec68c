import ConsulAPI
import HealthChecks
import RegistryStore
import Synchronization

/// Records the scheduled checks, and lets a test report their transitions.
final class FakeScheduler: ProbeScheduling {
    private typealias Scheduled = (target: ProbeTarget, report: @Sendable (CheckTransition) -> Void)

    let policy = TargetPolicy()
    private let checks = Mutex<[CheckKey: Scheduled]>([:])
    private let calls = Atomic(0)

    var targets: [ProbeTarget] { checks.withLock { $0.values.map(\.target) } }
    var setCount: Int { calls.load(ordering: .relaxed) }

    func set(
        _ key: CheckKey, target: ProbeTarget, initial: CheckResult?,
        onTransition: @escaping @Sendable (CheckTransition) -> Void
    ) {
        calls.add(1, ordering: .relaxed)
        checks.withLock { $0[key] = (target, onTransition) }
    }

    func remove(_ key: CheckKey) { checks.withLock { $0[key] = nil } }

    /// Reports a transition of every check.
    func report(_ state: HealthState, _ output: String = "probed") {
        for (key, check) in checks.withLock({ $0 }) {
            check.report(CheckTransition(key: key, state: state, output: output, isPending: false))
        }
    }
}
