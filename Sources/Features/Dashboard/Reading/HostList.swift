import DNSServer
import RegistryStore

/// The hosts that have instances, with the health of those. O(instances).
struct HostList: Sendable {
    struct Host: Sendable {
        /// The most services that a row names.
        static let maxServices: Int = 6

        let namespace: Namespace
        let address: ServiceHost
        fileprivate(set) var health = ServiceHealth()
        /// The names of the first services, in byte order.
        fileprivate(set) var services: [String] = []
        fileprivate(set) var hasMoreServices: Bool = false
        /// Whether the search term is in the address, or in the name of any service.
        fileprivate var isMatch: Bool = false
    }

    private(set) var matching: [Host] = []
    private(set) var total: Int = 0

    init(_ registry: Registry, _ namespaces: [Namespace], _ filter: ListFilter, _ withheld: WithheldInstances) async {
        for namespace in namespaces {
            var (hosts, indices): ([Host], [ServiceHost: Int]) = ([], [:])
            for (number, entry) in withheld.viewed(registry.instances(namespace: namespace)).enumerated() {
                // Lets other requests run while a long list is read.
                if number % 1_024 == 1_023 { await Task.yield() }
                guard let address = entry.host?.folded, address != .none, let service = entry.indexedService else {
                    continue
                }
                let index: Int = indices[address] ?? hosts.count
                if index == hosts.count {
                    indices[address] = index
                    let isMatch: Bool = filter.search.isEmpty || filter.isIn(address.text)
                    hosts.append(Host(namespace: namespace, address: address, isMatch: isMatch))
                }
                hosts[index].add(entry, of: service, filter)
            }
            total += hosts.count
            matching += hosts.filter(\.isMatch)
        }
    }

    /// The matching hosts on one page.
    func rows(_ part: ListPage, _ order: ListOrder) -> [Host] {
        func key(_ host: Host) -> ListOrder.Key {
            // IPv4 addresses are in numerical order, before all other hosts.
            let position: Int = if case .ipv4(let address) = host.address { Int(address) } else { 1 << 32 }
            // A host whose instances are all drained is not an outage.
            let level: ServiceHealth.Level =
                host.health.inMaintenance == host.health.total ? .maintenance : host.health.level
            return switch order.field {
            case .health: ListOrder.Key(number: level.rawValue << 33 + position)
            case .instances: ListOrder.Key(number: host.health.total << 33 + position)
            case .namespace: ListOrder.Key(text: host.namespace.tenant)
            default: ListOrder.Key(number: position)
            }
        }
        return order.page(part, of: matching, name: { $0.address.text }, key: key)
    }
}

extension HostList.Host {
    /// Adds an instance. Instances must arrive sorted by service.
    fileprivate mutating func add(_ entry: Entry, of service: String, _ filter: ListFilter) {
        health.add(entry)
        guard services.last != service else { return }
        isMatch = isMatch || filter.isIn(service)
        if services.count < Self.maxServices { services.append(service) } else { hasMoreServices = true }
    }
}
