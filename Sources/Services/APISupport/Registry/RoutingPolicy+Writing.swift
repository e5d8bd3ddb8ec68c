package import HTTPServer
package import RegistryStore

/// Every write covers all parts of a policy, including those that this node lacks. Otherwise a part that another node
/// wrote earlier would survive, and combine with the new ones into a policy that no client set.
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

    /// Returns the writes that set this policy. Throws if the name is invalid or the tenant has too many policies.
    ///
    /// - Parameter limit: The most policies in the namespace, or nil not to count them.
    package func put(
        of service: String, in tenant: Namespace, _ registry: Registry, limit: Int?
    ) throws(APIError) -> [Intent] {
        // Names are stored in lowercase, which takes three bytes instead of two for letters such as `İ`.
        try Self.check(service: service, maxBytes: Self.maxNameBytes * 3 / 2)
        let namespace: Namespace = tenant.with(.policies)
        if var limit, registry.policyEntries(of: service, in: tenant).isEmpty {
            let capacity: Int = registry.namespaceCapacity
            if capacity >= 0 { limit = min(capacity, limit) }
            guard Self.hasFewerPolicies(than: limit, in: namespace, registry) else {
                throw APIError(
                    .forbidden, Self.rejected.message,
                    detail: "the namespace has reached its limit of \(limit) policies; delete one first")
            }
        }
        return Part.allCases.map { part in
            let key: [UInt8] = Self.key(of: service, part: part)
            guard let value = storedValue(of: part) else { return .delete(namespace: namespace, key: key) }
            return .put(namespace: namespace, key: key, value: .bytes(value), lease: .permanent)
        }
    }

    /// Returns the writes that delete a service's policy.
    ///
    /// - Parameter entry: A part that must still exist.
    package static func delete(of service: String, in tenant: Namespace, requiring entry: Entry? = nil) -> [Intent] {
        Part.allCases.map { key(of: service, part: $0) }.map {
            .delete(namespace: tenant.with(.policies), key: $0, preconditions: $0 == entry?.key ? [.exists] : [])
        }
    }

    /// Returns how many more policies a tenant may have. O(n).
    package static func room(in tenant: Namespace, _ registry: Registry) -> Int {
        let capacity: Int = registry.namespaceCapacity
        let limit: Int = capacity < 0 ? maxPerNamespace : min(capacity, maxPerNamespace)
        return max(0, limit - count(in: tenant.with(.policies), registry))
    }

    private static func hasFewerPolicies(than limit: Int, in namespace: Namespace, _ registry: Registry) -> Bool {
        if registry.range(namespace: namespace, lower: [], upper: nil, limit: 1).totalCount < limit { return true }
        return count(in: namespace, registry) < limit
    }

    private static func count(in namespace: Namespace, _ registry: Registry) -> Int {
        Set(registry.range(namespace: namespace, lower: [], upper: nil).entries.map { encodedService(ofKey: $0.key) })
            .count
    }
}
