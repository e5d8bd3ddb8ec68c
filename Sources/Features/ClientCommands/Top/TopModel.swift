import RegistryClient

/// The state that `regdns top` displays.
struct TopModel: Sendable {
    struct Service: Sendable {
        /// Whether each instance is up, keyed by ID.
        var instances: [String: Bool] = [:]
        /// The health of each instance that has checks or a drain, keyed by ID.
        var health: [String: ServiceHealth] = [:]
        /// The number of changes since `top` started, including the backlog.
        var changes = 0
    }

    typealias Change = (event: String, instance: ServiceInstance)

    /// The status document. It, `members` and `sources` stay empty if the token may not read them.
    var status: JSONValue?
    var members: [JSONValue] = []
    var sources: [JSONValue] = []
    private(set) var services: [String: Service] = [:]
    /// The recent changes, newest first.
    private(set) var changes: [Change] = []
    /// The last polling error, which means that the displayed data may be stale.
    var connectionError: String?

    static let maxChanges = 100

    /// Replaces all instances, preserving each service's change count.
    ///
    /// - Parameter health: The health of the instances that have any, keyed by ID.
    mutating func list(_ instances: [(service: String, id: String, isUp: Bool)], health: [String: ServiceHealth] = [:])
    {
        var new: [String: Service] = [:]
        for instance in instances {
            new[instance.service, default: Service()].instances[instance.id] = instance.isUp
            new[instance.service]?.health[instance.id] = health[instance.id]
        }
        for (name, service) in services where service.changes > 0 {
            new[name, default: Service()].changes = service.changes
        }
        services = new
    }

    /// Applies an event from the change feed.
    mutating func apply(_ event: String, _ instance: JSONValue) {
        guard let record = ServiceInstance(instance) else { return }
        let isGone = event == "deregistered" || event == "expired"
        services[record.service, default: Service()].instances[record.id] = isGone ? nil : record.isUp
        services[record.service]?.health[record.id] = isGone ? nil : record.health
        services[record.service]?.changes += 1
        changes.insert((event, record), at: 0)
        if changes.count > Self.maxChanges { changes.removeLast() }
    }

    // MARK: Rows and JSON

    enum Order: Sendable {
        case instances
        case changes
    }

    struct Row: Sendable {
        let name: String
        let instances: Int
        let up: Int
        let changes: Int
        let health: HealthSummary?
    }

    /// Returns the services in descending order of instance count or change count.
    func rows(by order: Order) -> [Row] {
        services.map { name, service in
            Row(
                name: name, instances: service.instances.count, up: service.instances.values.count { $0 },
                changes: service.changes, health: HealthSummary(service.health))
        }
        .filter { $0.instances > 0 || $0.changes > 0 }
        .sorted { a, b in
            let (first, second) = order == .instances ? (a.instances, b.instances) : (a.changes, b.changes)
            return first == second ? a.name < b.name : first > second
        }
    }

    var json: JSONValue {
        .object([
            ("status", status ?? .null), ("members", .array(members)), ("sources", .array(sources)),
            ("services", .array(rows(by: .instances).map(Self.json))), ("changes", .array(changes.map(Self.json))),
        ])
    }

    private static func json(_ row: Row) -> JSONValue {
        let fields: [(String, JSONValue)] = [
            ("service_name", .string(row.name)), ("instances", .integer(row.instances)), ("up", .integer(row.up)),
            ("changes", .integer(row.changes)),
        ]
        return .object(fields + (row.health?.fields ?? []))
    }

    private static func json(_ change: Change) -> JSONValue {
        let instance: ServiceInstance = change.instance
        var fields: [(String, JSONValue)] = [
            ("event", .string(change.event)), ("service_name", .string(instance.service)), ("id", .string(instance.id)),
            ("endpoint", .string(instance.endpoint)),
        ]
        if let health = instance.health {
            fields += [("health", .string(health.state.rawValue)), ("reason", .string(health.reason))]
        }
        return .object(fields)
    }
}
