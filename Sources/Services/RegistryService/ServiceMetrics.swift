package import Metrics
package import RegistryStore
import ServerRuntime

/// Exports the number of instances of each service: all, the healthy ones, and those that DNS returns. All
/// are 0 for a `DownService`.
///
/// A scrape counts the instances, so that writes have no counters to maintain. O(instances).
package struct ServiceMetrics: ServerPart {
    /// The maximum number of services with their own series, which keeps scrapes small. As many further services get a
    /// series of healthy instances while that is 0, so that the limit does not hide an outage. Namespaces
    /// get fair shares of both.
    static let maxServices: Int = 1000

    private let registry: Registry
    private let viewed: @Sendable ([Entry]) -> [Entry]
    private let countReturned: @Sendable ([Entry]) -> Int?
    private let hasDomain: @Sendable (Namespace) -> Bool

    /// - Parameters:
    ///   - viewed: Adds the failures to instances that this node has seen and cannot store.
    ///   - countReturned: Returns how many of a service's instances DNS returns, or nil without a DNS domain.
    package init(
        _ registry: Registry, viewed: @escaping @Sendable ([Entry]) -> [Entry],
        countReturned: @escaping @Sendable ([Entry]) -> Int?,
        hasDomain: @escaping @Sendable (Namespace) -> Bool = { _ in true }
    ) {
        self.registry = registry
        self.viewed = viewed
        self.countReturned = countReturned
        self.hasDomain = hasDomain
    }

    package func metrics() -> [MetricFamily] {
        var (all, healthy, returned): ([MetricSample], [MetricSample], [MetricSample]) = ([], [], [])
        let namespaces: [Namespace] = registry.serviceNamespaces()
        let sizes: [Int] = namespaces.map { registry.serviceSizes(namespace: $0, limit: Self.maxServices).count }
        // For each namespace, the services beyond its share that have no healthy instance.
        var outages: [[MetricSample]] = []
        for (namespace, share) in zip(namespaces, FairShares.divide(Self.maxServices, among: sizes)) {
            let end: Int = all.count + share
            var down: [MetricSample] = []
            Self.forEachService(in: viewed(registry.instances(namespace: namespace))) { service, instances in
                func sample(_ count: Int) -> MetricSample {
                    MetricSample(count, labels: [("namespace", namespace.tenant), ("service", service)])
                }
                if all.count < end {
                    all.append(sample(instances.count))
                    healthy.append(sample(instances.count(where: \.isHealthy)))
                    if let count = countReturned(Array(instances)) { returned.append(sample(count)) }
                } else if down.count < Self.maxServices, !instances.contains(where: \.isHealthy) {
                    down.append(sample(0))
                }
            }
            outages.append(down)
        }
        for (down, share) in zip(outages, FairShares.divide(Self.maxServices, among: outages.map(\.count))) {
            healthy += down.prefix(share)
        }
        for (namespace, samples) in zip(namespaces, emptyServices(in: namespaces, besides: healthy)) {
            all += samples
            healthy += samples
            if hasDomain(namespace) { returned += samples }
        }
        let limit: String = "Limited to \(Self.maxServices) services, of which each namespace gets a fair share"
        let empty: String = "A service that is down reads 0 for 24 hours, under a separate limit of the same size."
        return [
            MetricFamily(
                "regdns_registry_service_instances", .gauge,
                help: "Instances per service, in any status. \(limit). \(empty)",
                samples: all),
            MetricFamily(
                "regdns_registry_service_healthy_instances", .gauge,
                help: "Instances per service that are UP, not drained and without a critical check. \(limit), and "
                    + "\(Self.maxServices) more that have no such instance. \(empty)",
                samples: healthy),
            MetricFamily(
                "regdns_dns_service_instances", .gauge,
                help: "Instances per service that DNS returns, after fail-open and failover and before max-answers. "
                    + "Namespaces without a domain have no series. \(limit). \(empty)",
                samples: returned),
        ]
    }

    /// Returns a sample of 0 for the most recent `DownService`s of each namespace.
    ///
    /// - Parameter counted: The samples so far. A service that has failed since must not get a second one.
    private func emptyServices(in namespaces: [Namespace], besides counted: [MetricSample]) -> [[MetricSample]] {
        let known: Set<[String]> = Set(counted.map { $0.labels.map(\.value) })
        let all: [[DownService]] = namespaces.map { namespace in
            registry.downServices(in: namespace).filter { !known.contains([namespace.tenant, $0.service]) }
        }
        return zip(all, FairShares.divide(Self.maxServices, among: all.map(\.count))).map { services, share in
            services.sorted { $0.since > $1.since }.prefix(share).map {
                MetricSample(0, labels: [("namespace", $0.namespace.tenant), ("service", $0.service)])
            }
        }
    }

    /// - Parameter instances: Sorted by service.
    private static func forEachService(in instances: [Entry], _ body: (String, ArraySlice<Entry>) -> Void) {
        var rest: ArraySlice<Entry> = instances[...]
        while let service = rest.first?.indexedService {
            // `==` is quick for shared strings, but would merge two names that are only canonically equivalent.
            let own: ArraySlice<Entry> = rest.prefix {
                $0.indexedService == service && $0.indexedService?.utf8.count == service.utf8.count
            }
            body(service, own)
            rest = rest[own.endIndex...]
        }
    }
}
