import HTTPServer

/// The common query options that an endpoint reads. As in Consul, it ignores the others, because client libraries add
/// their configured options to every request.
struct EndpointTraits {
    /// The path after `/v1/`.
    private let path: String
    private let isRead: Bool
    private let isAgent: Bool

    init(_ call: HTTPCall) {
        path = String(Substring(call.path.utf8.dropFirst("/v1/".utf8.count)))
        isRead = call.method == .get
        isAgent = path.hasPrefix("agent/")
    }

    private func starts(with prefix: String) -> Bool { path.hasPrefix(prefix) }

    private var isDatacenterList: Bool { path == "catalog/datacenters" }

    /// Whether it redirects a path with empty or dot segments. The agent does not, so that IDs can contain URLs.
    var cleansPath: Bool { !isAgent }

    /// Whether the rest of its path is a KV key.
    var hasKey: Bool { starts(with: "kv/") }

    /// Whether it reads `?dc=`.
    var hasDatacenter: Bool { !isAgent && !isDatacenterList }

    /// Whether it reads `?stale`, `?consistent`, `?max_stale=` and `Cache-Control`.
    var hasConsistency: Bool { !isAgent && (isRead || starts(with: "kv/") || path == "txn") }

    /// Whether it reads `?wait=` and `?index=`.
    var hasWait: Bool { hasConsistency && !isDatacenterList || isRead && starts(with: "agent/service/") }

    /// Whether its data would belong to a namespace and a partition in Consul Enterprise.
    var hasNamespaces: Bool {
        !["agent/self", "agent/members", "catalog/nodes"].contains(path) && !isDatacenterList
            && !starts(with: "status/")
    }

    /// Whether it would read `?peer=` in a Consul with cluster peering.
    var hasPeers: Bool { reportsConsistency }

    /// Whether it reads `?cached`.
    var hasCache: Bool {
        isDatacenterList || path == "catalog/services" || starts(with: "catalog/service/")
            || starts(with: "health/service/")
    }

    /// Whether its responses have `X-Consul-Effective-Consistency`.
    var reportsConsistency: Bool {
        isRead && !isDatacenterList && (starts(with: "catalog/") || starts(with: "health/"))
    }
}
