import HTTPServer
import RegistryStore

/// One row of the service list.
struct ServiceSummary: Sendable {
    /// The maximum number of distinct tags, and of sources, in a row.
    private static let maxLabels = 6

    let namespace: Namespace
    let name: String
    private(set) var health = ServiceHealth()
    private(set) var tags: [String] = []
    private(set) var hasMoreTags = false
    private(set) var sources: [String] = []
    /// Whether any of its instances matches the filter.
    fileprivate(set) var matchesFilter = false

    init(_ namespace: Namespace, _ name: String) { (self.namespace, self.name) = (namespace, name) }

    fileprivate mutating func add(_ entry: Entry, _ identity: InstanceIdentity, from source: String) {
        health.add(entry)
        for tag in identity.tags where !tags.contains(where: { $0.isExactly(tag) }) {
            if tags.count < Self.maxLabels { tags.append(tag) } else { hasMoreTags = true }
        }
        if sources.count < Self.maxLabels, !sources.contains(source) { sources.append(source) }
    }
}

/// The services that a user may see, with totals and filter choices. O(instances).
struct ServiceList: Sendable {
    /// The services with an instance that matches the filter. The totals below ignore the filter.
    private(set) var matching: [ServiceSummary] = []
    private(set) var services = 0
    private(set) var instances = 0
    /// Instances that are not `UP` for a reason other than maintenance.
    private(set) var unhealthy = 0
    private(set) var inMaintenance = 0
    /// Services with no healthy instance.
    private(set) var down = 0
    private(set) var choices = FilterChoices()

    /// - Parameter namespaces: Namespaces of kind `registrations`.
    init(_ registry: Registry, _ namespaces: [Namespace], _ filter: ListFilter) async {
        for namespace in namespaces {
            var current: ServiceSummary?
            for (index, entry) in registry.instances(namespace: namespace).enumerated() {
                // Lets other requests run while a long list is read.
                if index % 1_024 == 1_023 { await Task.yield() }
                guard let identity = entry.identity else { continue }
                if let finished = current, !finished.name.isExactly(identity.service) {
                    add(finished)
                    current = nil
                }
                var summary = current ?? ServiceSummary(namespace, identity.service)
                let source = entry.sourceName
                summary.add(entry, identity, from: source)
                if !summary.matchesFilter { summary.matchesFilter = filter.matches(entry, identity) }
                current = summary
                choices.add(entry, identity, from: source, filter)
            }
            if let current { add(current) }
        }
    }

    private mutating func add(_ service: ServiceSummary) {
        services += 1
        instances += service.health.total
        unhealthy += service.health.unhealthy
        inMaintenance += service.health.inMaintenance
        if service.health.level == .down { down += 1 }
        if service.matchesFilter { matching.append(service) }
    }

    /// The matching services on one page.
    func rows(_ part: ListPage, _ order: ListOrder) -> [ServiceSummary] {
        func key(_ service: ServiceSummary) -> ListOrder.Key {
            switch order.field {
            case .health: ListOrder.Key(number: service.health.level.rawValue)
            case .instances: ListOrder.Key(number: service.health.total)
            case .source: ListOrder.Key(text: service.sources.sorted().joined(separator: ", "))
            case .namespace: ListOrder.Key(text: service.namespace.tenant)
            default: ListOrder.Key(text: service.name)
            }
        }
        return order.page(part, of: matching, name: { $0.name }, key: key)
    }
}
