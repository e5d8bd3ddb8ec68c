package import RegistryStore

/// How likely an instance is to serve a client, best first. `InstanceSelection` chooses among the instances in the best
/// condition that a name has.
package enum InstanceCondition: Hashable, Comparable, Sendable {
    case healthy
    /// Its lease has expired, and `--preservation` retains it.
    case preserved
    /// A check has failed, but it resolves because its service is failing open.
    case failing
    /// It does not resolve, and counts only for min-local.
    case absent
}

extension Entry {
    /// The condition of an entry that resolves.
    package var condition: InstanceCondition {
        !isAnswered && !isHealthy ? .failing : isPreserved ? .preserved : .healthy
    }
}
