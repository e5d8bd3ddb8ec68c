import DNSServer
import RegistryStore

/// The instances that match a filter, among those of a service, a host or whole namespaces. O(instances).
struct InstanceList: Sendable {
    private(set) var matching: [Entry] = []
    private(set) var health = ServiceHealth()
    private(set) var choices = FilterChoices()

    var total: Int { health.total }

    init(_ entries: [Entry], _ filter: ListFilter) async {
        for entry in entries {
            guard let identity = entry.identity else { continue }
            health.add(entry)
            // Lets other requests run while a long list is read.
            if total % 1_024 == 0 { await Task.yield() }
            if filter.matches(entry, identity) { matching.append(entry) }
            choices.add(entry, identity, from: entry.sourceName, filter)
        }
    }

    /// The instances on one page.
    ///
    /// - Parameter routing: If all instances belong to one service, its routing, which refines the order by status.
    func entries(_ part: ListPage, _ order: ListOrder, routing: ServiceRouting?, zones: ZoneGroups? = nil) -> [Entry] {
        func id(_ entry: Entry) -> String { entry.identity?.id ?? "" }
        func key(_ entry: Entry) -> ListOrder.Key {
            switch order.field {
            case .endpoint: ListOrder.Key(text: ListOrder.paddingNumbers(in: entry.displayEndpoint))
            case .status:
                ListOrder.Key(
                    number: StatusViewModel.Kind(entry, routing?[entry] ?? InstanceRouting(usualFor: entry)).rawValue)
            case .source: ListOrder.Key(text: entry.sourceName)
            case .name: ListOrder.Key(text: entry.indexedService ?? "")
            default: ListOrder.Key(text: id(entry))
            }
        }
        return order.page(part, of: matching, groups: zones.map { matching.map($0.sortKey) }, name: id, key: key)
    }
}
