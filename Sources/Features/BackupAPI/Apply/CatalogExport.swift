import Catalog
import JSON
import RegistryStore

/// Collects the entries of an export that a catalog file can describe, for `regdns export --catalog`.
struct CatalogExport {
    /// Nil selects all entries.
    let manager: String?
    private var instances: [(service: String, endpoint: String, json: JSONValue)] = []
    private var policies: [JSONValue] = []
    /// The number of instances that `regdns apply` could not write as they are.
    private(set) var omittedCount: Int = 0

    init(manager: String?) { self.manager = manager }

    var count: Int { instances.count + policies.count }

    mutating func add(_ entry: SavedEntry) {
        if case .policy(let service, let policy) = entry.kind, manager == nil || policy.managedBy == manager {
            policies.append(CatalogPolicy(service: service, policy).json)
        }
        guard case .instance(_, let details) = entry.kind, var registration = try? entry.registration(details),
            let instance = registration.instance, manager == nil || instance.managedBy == manager
        else { return }
        let checks: [HealthCheck] = entry.checks
        // The server derives this TTL again, so that it follows a change of the checks.
        if checks.map({ max(1, $0.period.components.seconds) }).min() == Int64(registration.ttl) {
            registration.ttl = 0
        }
        let json: JSONValue = CatalogInstance.json(of: registration, checks: checks)
        var problems: [CatalogProblem] = []
        guard entry.lease == .never, instance.origin == InstanceDetails.httpOrigin, instance.holders.isEmpty,
            (try? CatalogInstance(applying: json, problems: &problems)) != nil, problems.isEmpty
        else { return omittedCount += 1 }
        instances.append((instance.service, instance.endpoint, json))
    }

    func lines(as format: CatalogFile.Format) -> [String] {
        let sorted = instances.sorted { ($0.service, $0.endpoint) < ($1.service, $1.endpoint) }
        return CatalogFile.lines(instances: sorted.map(\.json), policies: policies, format: format)
    }
}
