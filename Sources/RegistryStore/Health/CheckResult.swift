/// The health of an instance or the outcome of a check, ordered from best to worst.
package enum HealthState: String, CaseIterable, Comparable, Sendable {
    case passing, warning, critical, maintenance

    /// Whether an instance in this state should receive traffic.
    package var isHealthy: Bool { self <= .warning }

    package static func < (a: HealthState, b: HealthState) -> Bool { a.severity < b.severity }

    private var severity: Int {
        switch self {
        case .passing: 0
        case .warning: 1
        case .critical: 2
        case .maintenance: 3
        }
    }
}

/// Why a check failed, as far as that decides whether another node could have passed.
package enum FailureCause: String, Sendable {
    /// The backend responded with an error, or a client reported one.
    case response
    /// No response or heartbeat arrived, which may be the fault of this node or its network.
    case silence
    /// The node must not probe the address.
    case blocked
}

/// How much of its cluster a node could not reach, at the time of a write.
package enum Isolation: String, Sendable {
    /// It saw no other node.
    case complete
    /// It missed some nodes, or they did not reply.
    case partial
}

/// The state of one check as of its last transition. Probes that confirm the state are not stored or replicated.
package struct CheckResult: Hashable, Sendable {
    /// The ID of the check.
    package var id: String
    /// A `HealthCheck.Kind`, `nodeType`, or a type that only another API has.
    package var type: String
    package var state: HealthState
    /// The output of the probe or report that caused the transition.
    package var output: String
    /// The time of the transition in Unix milliseconds, or 0 if it is unknown.
    package var since: Int64
    /// Whether the check has never succeeded. A fail-open policy does not apply to such an instance.
    package var isPending: Bool
    /// Why the check fails. Nil for any other result, and for one that an earlier release wrote. See `failure`.
    package var cause: FailureCause?
    /// Set if the node that found the check silent was cut off from other nodes, which may still see the instance.
    package var isolation: Isolation?
    /// How many probes in a row a failing check has passed, so that another node can continue the count; nil if the
    /// latest probe failed. In any state, it is 0 from a move until the first probe or report after it. For a healthy
    /// check, it is also 0 while a cut-off node gets no response.
    package var passes: Int?

    /// The type of the result that an instance gets when the only node that can check it has failed.
    package static let nodeType = "node"
    /// The type of the result of an instance that stays registered after its program has crashed.
    package static let crashType: String = "crash"

    package init(
        id: String, type: String, state: HealthState, output: String, since: Int64, isPending: Bool = false,
        cause: FailureCause? = nil
    ) {
        self.id = id
        self.type = type
        self.state = state
        self.output = output
        self.since = since
        self.isPending = isPending
        self.cause = cause
    }

    /// Returns the result of a check that has not run yet.
    package static func pending(_ check: HealthCheck, since: Int64) -> CheckResult {
        CheckResult(
            id: check.id, type: check.kind.rawValue, state: .critical, output: "", since: since, isPending: true)
    }

    /// A one-line explanation of a state other than passing.
    package var reason: String {
        let detail = output.prefix { !$0.isNewline }
        if state == .maintenance { return detail.isEmpty ? "in maintenance" : String(detail) }
        let summary = isPending ? "check \(id) has not passed yet" : "check \(id) is \(state.rawValue)"
        return detail.isEmpty ? summary : "\(summary): \(detail)"
    }
}
