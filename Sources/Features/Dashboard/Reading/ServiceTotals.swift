/// The numbers above the service list.
struct ServiceTotals: Sendable {
    private(set) var services: Int = 0
    private(set) var instances: Int = 0
    /// Instances that are not `UP` for a reason other than maintenance.
    private(set) var unhealthy: Int = 0
    private(set) var inMaintenance: Int = 0
    /// Those of `inMaintenance` that are drained. The others are in Consul's maintenance mode.
    private(set) var drained: Int = 0
    /// Services with no healthy instance.
    private(set) var down: Int = 0

    init() {}

    /// The numbers of one service.
    init(_ health: ServiceHealth) {
        (services, instances, down) = (1, health.total, health.level == .down ? 1 : 0)
        (unhealthy, inMaintenance, drained) = (health.unhealthy, health.inMaintenance, health.drained)
    }

    mutating func add(_ other: ServiceTotals, sign: Int = 1) {
        services += sign * other.services
        instances += sign * other.instances
        unhealthy += sign * other.unhealthy
        inMaintenance += sign * other.inMaintenance
        drained += sign * other.drained
        down += sign * other.down
    }
}
