package import RegistryStore

struct InstanceID: Hashable, Sendable {
    let namespace: Namespace
    let id: String

    init(_ namespace: Namespace, _ id: String) {
        self.namespace = namespace
        self.id = id
    }
}

/// Identifies a check in the scheduler.
package struct CheckKey: Hashable, Sendable {
    package var namespace: Namespace
    /// The ID of the instance.
    package var instance: String
    /// The ID of the check within the instance.
    package var check: String

    package init(namespace: Namespace, instance: String, check: String) {
        self.namespace = namespace
        self.instance = instance
        self.check = check
    }
}

/// A change of a check's state, of the cause of its failure or of its history, or the first output of a check.
package struct CheckTransition: Hashable, Sendable {
    package var key: CheckKey
    package var state: HealthState
    /// The output of the probe that caused the transition, or nil if only the history has changed.
    package var output: String?
    /// Whether the check has never passed.
    package var isPending: Bool
    package var history: ProbeHistory

    package init(
        key: CheckKey, state: HealthState, output: String?, isPending: Bool, history: ProbeHistory = ProbeHistory()
    ) {
        self.history = history
        self.key = key
        self.state = state
        self.output = output
        self.isPending = isPending
    }
}
