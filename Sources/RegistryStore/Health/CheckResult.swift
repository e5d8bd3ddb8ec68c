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

    /// The type of the result that an instance gets when the only node that can check it has failed.
    package static let nodeType = "node"

    package init(id: String, type: String, state: HealthState, output: String, since: Int64, isPending: Bool = false) {
        self.id = id
        self.type = type
        self.state = state
        self.output = output
        self.since = since
        self.isPending = isPending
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
