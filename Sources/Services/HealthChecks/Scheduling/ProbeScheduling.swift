package import Metrics
package import RegistryStore

/// The interface of `CheckScheduler`. Tests and the simulator replace it to control the results of probes.
package protocol ProbeScheduling: Sendable {
    var policy: TargetPolicy { get }

    func set(
        _ key: CheckKey, target: ProbeTarget, initial: CheckResult?,
        onTransition: @escaping @Sendable (CheckTransition) -> Void)
    func remove(_ key: CheckKey)
    func retryUnconfirmedFailures()
    func run() async
    var blockedCount: Int { get }
    func metrics() -> [MetricFamily]
}

extension ProbeScheduling {
    package func retryUnconfirmedFailures() {}
    package func run() async {}
    package var blockedCount: Int { 0 }
    package func metrics() -> [MetricFamily] { [] }
}
