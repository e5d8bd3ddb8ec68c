import FeatureAPI
import RegistryStore

/// Remembers the failures that have left a service with only instances that are out of service. In the store, such an
/// outage looks deliberate.
struct HiddenFailures: Sendable {
    private let limit: Int
    /// The failures since the last `update`, by the key of their service's incident. Nil before the first one, so that
    /// a node without webhooks stores nothing.
    private var recent: [String: Incident]?
    private var causes: [String: Incident] = [:]
    /// The number of failures that were forgotten because of the limit.
    private(set) var droppedCount: Int = 0

    init(limit: Int) { self.limit = limit }

    mutating func add(_ loss: DownService) {
        guard !loss.wasOutOfService, let count = recent?.count else { return }
        guard count < limit else { return droppedCount += 1 }
        let incident = Incident(ServiceOutage(loss), in: loss.namespace)
        recent?[incident.key] = incident
    }

    /// Takes all outages that look deliberate, and returns a failure for each that has one as its cause.
    mutating func update(deliberate: [Incident]) -> [Incident] {
        let ongoing: Set<String> = Set(deliberate.map(\.key))
        causes = causes.filter { ongoing.contains($0.key) }
        for outage in deliberate where causes[outage.key] == nil {
            // A drain after the failure is the cause itself.
            guard let latest = recent?[outage.key], latest.since >= outage.since else { continue }
            if causes.count < limit { causes[outage.key] = latest } else { droppedCount += 1 }
        }
        recent = [:]
        return Array(causes.values)
    }
}

extension Incident {
    init(_ outage: ServiceOutage, in namespace: Namespace) {
        self.init(
            .serviceDown, namespace: namespace.tenant, name: outage.service, detail: outage.reason, since: outage.since)
    }
}
