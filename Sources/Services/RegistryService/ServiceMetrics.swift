package import Metrics
package import RegistryStore
import ServerRuntime

/// Exports the number of instances of each service: all, the healthy ones, and those that DNS returns.
///
/// A scrape counts the instances of the exported services, so that writes have no counters to maintain.
package struct ServiceMetrics: ServerPart {
    /// The maximum number of services with their own series, which keeps scrapes small.
    static let maxServices: Int = 1000

    private let registry: Registry
    private let countReturned: @Sendable ([Entry]) -> Int?

    /// - Parameter countReturned: Returns how many of a service's instances DNS returns, or nil if their namespace has
    ///   no domain.
    package init(_ registry: Registry, countReturned: @escaping @Sendable ([Entry]) -> Int?) {
        self.registry = registry
        self.countReturned = countReturned
    }

    package func metrics() -> [MetricFamily] {
        var (all, healthy, returned): ([MetricSample], [MetricSample], [MetricSample]) = ([], [], [])
        for namespace in registry.namespaces() where all.count < Self.maxServices {
            for (service, _) in registry.serviceSizes(namespace: namespace, limit: Self.maxServices - all.count) {
                let instances: [Entry] = registry.instances(namespace: namespace, service: service)
                guard !instances.isEmpty else { continue }
                let labels: [(String, String)] = [("namespace", namespace.tenant), ("service", service)]
                all.append(MetricSample(instances.count, labels: labels))
                healthy.append(MetricSample(instances.count(where: \.isHealthy), labels: labels))
                if let count = countReturned(instances) { returned.append(MetricSample(count, labels: labels)) }
            }
        }
        let limit: String = "Limited to the first \(Self.maxServices) services by name."
        return [
            MetricFamily(
                "regdns_registry_service_instances", .gauge, help: "Instances per service, in any status. \(limit)",
                samples: all),
            MetricFamily(
                "regdns_registry_service_healthy_instances", .gauge,
                help: "Instances per service that are UP, not drained and without a critical check. \(limit)",
                samples: healthy),
            MetricFamily(
                "regdns_dns_service_instances", .gauge,
                help: "Instances per service that DNS returns, after fail-open and failover and before max-answers. "
                    + "Namespaces without a domain have no series. \(limit)",
                samples: returned),
        ]
    }
}
