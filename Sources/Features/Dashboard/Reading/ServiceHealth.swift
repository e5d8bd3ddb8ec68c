import RegistryStore

/// The health of the instances of a service or a host, summed up.
struct ServiceHealth: Sendable {
    /// The raw value is the sort order.
    enum Level: Int, Sendable {
        case down, degraded, maintenance, healthy
    }

    private(set) var total = 0
    /// Instances that are not `UP` for a reason other than maintenance.
    private(set) var unhealthy = 0
    private(set) var inMaintenance = 0
    /// Those of `inMaintenance` that are drained. The others are in Consul's maintenance mode.
    private(set) var drained: Int = 0
    /// Instances that are `UP` and have a check in the warning state.
    private(set) var warnings = 0
    /// The health that needs attention most: a failed check, then maintenance, then a warning.
    private var mostUrgent: InstanceHealth?

    /// Set for a service that has lost its last instance.
    var loss: DownService?

    var level: Level {
        if loss != nil { return .down }
        if unhealthy + inMaintenance == 0 { return .healthy }
        if unhealthy + inMaintenance == total { return .down }
        return unhealthy > 0 ? .degraded : .maintenance
    }

    /// Why the instance that needs attention most is not passing; nil if all are passing.
    var cause: StatusCause? { mostUrgent?.causes.first }

    mutating func add(_ entry: Entry) {
        total += 1
        let state = entry.health?.state ?? .passing
        if state == .maintenance {
            inMaintenance += 1
            if entry.health?.drain != nil { drained += 1 }
        } else if !entry.isHealthy {
            unhealthy += 1
        } else if state == .warning {
            warnings += 1
        }
        if Self.urgency(state) > Self.urgency(mostUrgent?.state ?? .passing) { mostUrgent = entry.health }
    }

    private static func urgency(_ state: HealthState) -> Int {
        switch state {
        case .passing: 0
        case .warning: 1
        case .maintenance: 2
        case .critical: 3
        }
    }
}
