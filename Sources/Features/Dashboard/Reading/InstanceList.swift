import RegistryStore

/// The instances of one service that match a filter. O(instances of the service).
struct InstanceList: Sendable {
    private(set) var matching: [Entry] = []
    private(set) var health = ServiceHealth()
    private(set) var choices = FilterChoices()

    var total: Int { health.total }

    init(_ registry: Registry, _ namespace: Namespace, service: String, _ filter: ListFilter) async {
        for entry in registry.instances(namespace: namespace, service: service) {
            guard let identity = entry.identity else { continue }
            health.add(entry)
            // Lets other requests run while a long list is read.
            if total % 1_024 == 0 { await Task.yield() }
            if filter.matches(entry, identity) { matching.append(entry) }
            choices.add(entry, identity, from: entry.sourceName, filter)
        }
    }

    /// The instance IDs on one page.
    func ids(_ part: ListPage, _ order: ListOrder) -> [String] {
        func id(_ entry: Entry) -> String { entry.identity?.id ?? "" }
        func key(_ entry: Entry) -> ListOrder.Key {
            switch order.field {
            case .endpoint: ListOrder.Key(text: ListOrder.paddingNumbers(in: entry.displayEndpoint))
            case .status: ListOrder.Key(number: entry.isUp ? 1 : 0, text: entry.displayStatus)
            case .source: ListOrder.Key(text: entry.sourceName)
            default: ListOrder.Key(text: id(entry))
            }
        }
        return order.page(part, of: matching, name: id, key: key).map(id)
    }
}
