package import RegistryStore

/// Ranks the instances of one name by a routing policy. It is pure, and everything that serves or shows the result uses
/// it. Fail-open has already decided which instances resolve, and weights and max-answers apply to the best tier.
package struct InstanceSelection: Sendable {
    /// What the selection needs to know about an instance.
    package struct Candidate: Sendable {
        /// Nil for a registration without a host, which does not compete with the others.
        let priority: Int?

        init(priority: Int?) { self.priority = priority }

        package init(_ registration: Registration, _ defaults: RecordDefaults) {
            priority = registration.host == .none ? nil : defaults.priority(of: registration)
        }
    }

    /// An instance's rank and the reason for it. Lower tiers are better, and responses have only the first.
    package enum Tier: Hashable, Comparable, Sendable {
        case selected
        /// Failover prefers the instances with the `active` priority.
        case standby(priority: Int, active: Int)
    }

    private let policy: RoutingPolicy
    /// The priority that failover has selected. Nil without failover or instances.
    package private(set) var activePriority: Int?

    package init(_ candidates: some Sequence<Candidate>, policy: RoutingPolicy) {
        self.policy = policy
        for candidate in candidates { add(candidate) }
    }

    /// Adds an instance of a set that is read in parts. The order does not affect the result.
    mutating func add(_ candidate: Candidate) {
        guard policy.failover, let priority = candidate.priority else { return }
        activePriority = min(activePriority ?? priority, priority)
    }

    package func tier(of candidate: Candidate) -> Tier {
        guard let priority = candidate.priority, let activePriority, activePriority < priority else { return .selected }
        return .standby(priority: priority, active: activePriority)
    }
}
