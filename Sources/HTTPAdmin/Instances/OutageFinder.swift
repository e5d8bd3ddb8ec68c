import APISupport
import FeatureAPI
import HTTPServer
import RegistryStore

/// Finds the services whose number of healthy instances is 0 in the metrics.
struct OutageFinder: Sendable {
    private let registry: Registry
    private let unhealthyServices: LazyIndex<UnhealthyServices>

    init(_ registry: Registry, indexMemory: IndexMemory) {
        self.registry = registry
        unhealthyServices = LazyIndex(UnhealthyServices(), of: registry, in: indexMemory)
    }

    /// - Parameter local: The check results to use in place of the stored ones.
    func outages(in namespace: Namespace, showing local: LocalResults) async throws(APIError) -> [ServiceOutage] {
        var outages: [ServiceOutage] = registry.downServices(in: namespace).map(ServiceOutage.init)
        for (index, service) in try await possiblyUnhealthy(in: namespace, local).enumerated() {
            if InstanceLists.shouldYield(index) { await Task.yield() }
            let instances: [Entry] = local.shown(registry.instances(namespace: namespace, service: service))
            if let outage = ServiceOutage(service: service, instances: instances) { outages.append(outage) }
        }
        return outages
    }

    /// Returns the services that are unhealthy in the store, and those with local results.
    private func possiblyUnhealthy(in namespace: Namespace, _ local: LocalResults) async throws(APIError) -> [String] {
        guard var names = try await unhealthyServices.read(namespace, \.names) else {
            return registry.serviceNames(namespace: namespace)
        }
        for id in (local.byInstance[namespace] ?? [:]).keys {
            if let service = registry.entry(namespace: namespace, id: id)?.indexedService {
                names.insert(Array(service.utf8))
            }
        }
        return names.map { String(decoding: $0, as: UTF8.self) }
    }
}
