package import HealthChecks
package import RegistryStore

/// The part of `CheckScheduler` that the Consul API uses. Tests replace it to control the results of probes.
package protocol ProbeScheduling: Sendable {
    var policy: TargetPolicy { get }

    func set(
        _ key: CheckKey, target: ProbeTarget, initial: CheckResult?,
        onTransition: @escaping @Sendable (CheckTransition) -> Void)
    func remove(_ key: CheckKey)
}

extension CheckScheduler: ProbeScheduling {}
