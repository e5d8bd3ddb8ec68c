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

    init(limit: Int) { self.limit = limit }

    mutating func add(_ loss: DownService) {
        guard !loss.wasOutOfService, let count = recent?.count, count < limit else { return }
        let incident = Incident(ServiceOutage(loss), in: loss.namespace)
        recent?[incident.key] = incident
    }

    /// Takes all outages that look deliberate, and returns a failure for each that has one as its cause.
    mutating func update(deliberate: [Incident]) -> [Incident] {
        causes = deliberate.reduce(into: [:]) { found, outage in
            // A drain after the failure is the cause itself.
            let latest: Incident? = recent?[outage.key].flatMap { $0.since >= outage.since ? $0 : nil }
            if found.count < limit { found[outage.key] = causes[outage.key] ?? latest }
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
