import RegistryClient

/// The health of a service's instances, reduced to the state that most needs attention.
struct HealthSummary: Hashable, Sendable {
    let state: ServiceHealth.State
    /// The reason of the first instance in that state.
    let reason: String
    /// `passing`, or the number of instances in each other state: `1 critical, 2 maintenance`.
    let text: String

    /// A failure is more urgent than planned maintenance.
    private static let statesByUrgency: [ServiceHealth.State] = [.critical, .warning, .maintenance]

    /// Returns nil if no instance has checks or a drain.
    ///
    /// - Parameter health: The health of each instance that has any, keyed by ID.
    init?(_ health: [String: ServiceHealth]) {
        guard !health.isEmpty else { return nil }
        let groups = Self.statesByUrgency.map { state in
            (state: state, members: health.filter { $0.value.state == state })
        }
        .filter { !$0.members.isEmpty }
        state = groups.first?.state ?? .passing
        reason = groups.first?.members.min { $0.key < $1.key }?.value.reason ?? ""
        let counts: [String] = groups.map { "\($0.members.count) \($0.state.rawValue)" }
        text = counts.isEmpty ? state.rawValue : counts.joined(separator: ", ")
    }

    /// The fields that the service gets in JSON output.
    var fields: [(String, JSONValue)] { [("health", .string(state.rawValue)), ("reason", .string(reason))] }
}
