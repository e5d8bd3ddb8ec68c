import APISupport
import DNSServer
import HTTPServer
import RegistryStore

/// The services that a user may see, with totals and filter choices. The first pages of the default order cost the same
/// for any number of services. Another order takes O(services), and a filter O(instances).
struct ServiceList: Sendable {
    /// The services with an instance that matches the filter. Those from an index are in the default order.
    private var matching: [(services: [ServiceSummary], isRanked: Bool)] = []
    /// They ignore the filter.
    private(set) var totals = ServiceTotals()
    private(set) var choices = FilterChoices()

    /// - Parameter namespaces: Namespaces of kind `registrations`.
    init(
        _ registry: Registry, _ index: LazyIndex<ServiceIndex>, _ namespaces: [Namespace], _ filter: ListFilter,
        _ withheld: WithheldInstances
    ) async throws(APIError) {
        for namespace in namespaces {
            var losses: [ServiceSummary] = []
            for loss in registry.downServices(in: namespace) {
                let summary = ServiceSummary(loss)
                totals.add(ServiceTotals(summary.health))
                choices.add(summary.labels)
                if filter.matches(loss) { losses.append(summary) }
            }
            matching.append((losses, false))
            guard filter.isEmpty, withheld.isEmpty,
                let (ranked, sums, labels) = try await index.read(namespace, { ($0.ranked, $0.totals, $0.labels) })
            else {
                await scan(withheld.viewed(registry.instances(namespace: namespace)), filter)
                continue
            }
            matching.append((ranked, true))
            totals.add(sums)
            choices.add(labels)
        }
    }

    var matchCount: Int { matching.reduce(0) { $0 + $1.services.count } }

    private mutating func scan(_ entries: [Entry], _ filter: ListFilter) async {
        var (start, matchesFilter): (Int, Bool) = (0, false)
        var found: [ServiceSummary] = []
        defer { matching.append((found, false)) }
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
            totals.add(ServiceTotals(summary.health))
            if matchesFilter { found.append(summary) }
            (start, matchesFilter) = (index + 1, false)
        }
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
        let candidates: [ServiceSummary] = matching.flatMap { services, isRanked in
            services.prefix(isRanked && order.isDefault ? part.range.upperBound : .max)
        }
        return order.page(part, of: candidates, name: { $0.name }, key: key)
    }
}
