package import RegistryStore

/// A service that has no healthy instance.
package struct ServiceOutage: Sendable {
    package let service: String
    /// `unhealthy`, or the `DownService.Cause`.
    package let cause: String
    package let reason: String
    /// In Unix milliseconds, or 0 if unknown.
    package let since: Int64
    /// The instance that failed last.
    package let instanceID: String
    package let endpoint: String
    /// Whether every instance has been taken out of service on purpose.
    package let isDeliberate: Bool

    package init(_ record: DownService) {
        service = record.service
        cause = record.cause.rawValue
        reason = record.reason
        since = record.since
        instanceID = record.instanceID
        endpoint = record.endpoint
        isDeliberate = record.wasOutOfService
    }

    /// Describes a service by the instance that became unhealthy last, preferring one that has failed to one that is
    /// out of service. Returns nil if any instance is healthy, or there is none.
    package init?(service: String, instances: [Entry]) {
        func failure(of entry: Entry) -> InstanceHealth? { entry.health.flatMap { $0.state.isHealthy ? nil : $0 } }
        func rank(_ entry: Entry) -> (Int, Int64) { (entry.isOutOfService ? 0 : 1, failure(of: entry)?.since ?? 0) }
        guard !instances.contains(where: \.isHealthy), let last = instances.max(by: { rank($0) < rank($1) }) else {
            return nil
        }
        self.service = service
        cause = "unhealthy"
        reason = "no instance is healthy (\(failure(of: last)?.reason ?? "status \(last.status)"))"
        since = instances.lazy.compactMap { failure(of: $0)?.since }.max() ?? 0
        instanceID = last.indexedID ?? ""
        endpoint = last.endpointText
        isDeliberate = last.isOutOfService
    }
}
