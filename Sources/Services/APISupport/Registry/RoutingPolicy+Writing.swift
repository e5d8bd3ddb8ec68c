package import HTTPServer
import JSON
package import RegistryStore

extension RoutingPolicy {
    package static let rejected: APIError = APIError(
        .badRequest, "Failed to set the policy", detail: "body: not a valid policy")
    /// The most policies in one namespace, unless `--namespace-capacity` is lower.
    package static let maxPerNamespace: Int = 10_000
    package static let maxNameBytes: Int = 128

    /// Throws if a service with this name cannot have a policy.
    package static func check(service: String, maxBytes: Int = maxNameBytes) throws(APIError) {
        guard service.utf8.count > maxBytes || service.utf8.contains(0) else { return }
        throw rejected.with(
            detail: "service name: \(service.utf8.count) bytes, expected at most \(maxBytes) and no NUL")
    }

    /// Returns the write that sets this policy. Throws if the name is invalid or the tenant has too many policies.
    ///
    /// - Parameter limit: The most policies in the namespace, or nil not to count them.
    package func put(
        of service: String, in tenant: Namespace, _ registry: Registry, limit: Int?
    ) throws(APIError) -> Intent {
        // Names are stored in lowercase, which takes three bytes instead of two for letters such as `İ`.
        try Self.check(service: service, maxBytes: Self.maxNameBytes * 3 / 2)
        let (namespace, key) = (tenant.with(.policies), Self.key(of: service))
        if var limit, registry.entry(namespace: namespace, key: key) == nil {
            let capacity: Int = registry.namespaceCapacity
            if capacity >= 0 { limit = min(capacity, limit) }
            guard registry.range(namespace: namespace, lower: [], upper: nil, limit: 1).totalCount < limit else {
                throw APIError(
                    .forbidden, Self.rejected.message,
                    detail: "the namespace has reached its limit of \(limit) policies; delete one first")
            }
        }
        return .put(namespace: namespace, key: key, value: .bytes(json.serialized()), lease: .permanent)
    }
}
