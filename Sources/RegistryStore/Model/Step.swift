/// One step of a transaction. Steps run in order in one revision, and each sees the effects of earlier steps.
package enum Step: Sendable {
    /// A write.
    case intent(Intent)
    /// Reads the keys in `lower ..< upper` (nil for no upper bound), at the current revision or at revision `at`.
    case range(namespace: Namespace, lower: [UInt8], upper: [UInt8]?, limit: Int, at: Int64? = nil)
    /// Runs one of two lists of steps. As in etcd, all conditions, including nested ones, are evaluated before the
    /// transaction's first step.
    case branch(conditions: [StepCondition], then: [Step], otherwise: [Step])
}

/// A condition on a key range that selects a transaction branch.
package struct StepCondition: Sendable {
    package let namespace: Namespace
    package let lower: [UInt8]
    /// The exclusive upper bound, or nil for no bound.
    package let upper: [UInt8]?
    /// Returns whether the entries satisfy the condition. A large range is passed in pages, in key order, and an empty
    /// range as an empty array.
    package let holds: @Sendable ([Entry]) -> Bool
    /// Gives the condition an identity that its copies share.
    private let token = Token()

    private final class Token: Sendable {}

    var identity: ObjectIdentifier { ObjectIdentifier(token) }

    package init(
        namespace: Namespace, lower: [UInt8], upper: [UInt8]?, holds: @escaping @Sendable ([Entry]) -> Bool
    ) {
        self.namespace = namespace
        self.lower = lower
        self.upper = upper
        self.holds = holds
    }
}

/// The result of a step.
package enum StepResult: Sendable {
    /// The changes that an intent made, in key order if it affected several keys.
    case changes([Change])
    case range(RangeResult)
    case branch(succeeded: Bool, [StepResult])
}
