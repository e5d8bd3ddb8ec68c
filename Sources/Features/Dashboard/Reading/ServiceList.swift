import APISupport
import DNSServer
import HTTPServer
import RegistryStore

/// The services that a user may see, with totals and filter choices. O(services), or O(instances) with a filter.
struct ServiceList: Sendable {
    /// The services with an instance that matches the filter. The totals below ignore the filter.
    private(set) var matching: [ServiceSummary] = []
    private(set) var services = 0
    private(set) var instances = 0
    /// Instances that are not `UP` for a reason other than maintenance.
    private(set) var unhealthy = 0
    private(set) var inMaintenance = 0
    /// Those of `inMaintenance` that are drained. The others are in Consul's maintenance mode.
    private(set) var drained: Int = 0
    /// Services with no healthy instance.
    private(set) var down = 0
    private(set) var choices = FilterChoices()

    /// - Parameter namespaces: Namespaces of kind `registrations`.
    init(
        _ registry: Registry, _ index: LazyIndex<ServiceIndex>, _ namespaces: [Namespace], _ filter: ListFilter,
        _ withheld: WithheldInstances
    ) async throws(APIError) {
        for namespace in namespaces {
            for loss in registry.downServices(in: namespace) {
                let summary = ServiceSummary(loss)
                count(summary)
                choices.add(summary.labels)
                if filter.matches(loss) { matching.append(summary) }
            }
            guard filter.isEmpty, withheld.isEmpty, let summaries = try await index.read(namespace, { $0.summaries })
            else {
                await scan(withheld.viewed(registry.instances(namespace: namespace)), filter)
                continue
            }
            matching += summaries
            var previous: ServiceSummary.Labels?
            for summary in summaries {
                count(summary)
                if summary.labels != previous { choices.add(summary.labels) }
                previous = summary.labels
            }
        }
    }

    private mutating func scan(_ entries: [Entry], _ filter: ListFilter) async {
        var (start, matchesFilter): (Int, Bool) = (0, false)
        for (index, entry) in entries.enumerated() {
            // Lets other requests run while a long list is read.
            if index % 1_024 == 1_023 { await Task.yield() }
            guard let identity = entry.identity else { continue }
            matchesFilter = matchesFilter || filter.matches(entry, identity)
            choices.add(entry, identity, from: entry.sourceName, filter)
            if index + 1 < entries.count, entries[index + 1].indexedService?.isExactly(identity.service) == true {
                continue
            }
            let summary = ServiceSummary(entry.namespace, identity.service, entries[start...index])
            count(summary)
            if matchesFilter { matching.append(summary) }
            (start, matchesFilter) = (index + 1, false)
        }
    }

    private mutating func count(_ service: ServiceSummary) {
        services += 1
        instances += service.health.total
        unhealthy += service.health.unhealthy
        inMaintenance += service.health.inMaintenance
        drained += service.health.drained
        if service.health.level == .down { down += 1 }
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
