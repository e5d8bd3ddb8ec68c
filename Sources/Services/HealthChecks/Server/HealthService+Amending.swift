import RegistryStore

/// The reads and writes that requests share.
extension HealthService {
    /// How often a request tries to amend an instance that others are changing. `HealthMonitor` takes over afterwards.
    private static let maxAttempts = 4

    /// Returns an instance by ID, or throws `notFound`.
    func instance(_ id: String, in namespace: Namespace) async throws(RegistryError) -> Entry {
        if let entry = registry.entry(namespace: namespace, id: id) { return entry }
        try await writer.fetchMissing(namespace: namespace, id: id)
        guard let entry = registry.entry(namespace: namespace, id: id) else { throw .notFound(key: Array(id.utf8)) }
        return entry
    }

    /// Changes the health of the instances with the given keys, skipping raw etcd values and removed instances.
    func amend(
        _ keys: [[UInt8]], in namespace: Namespace, _ change: (Entry, inout InstanceHealth) -> Void
    ) async throws(RegistryError) {
        var remaining = keys
        for _ in 0..<Self.maxAttempts {
            let writes = remaining.compactMap { key -> (key: [UInt8], intent: Intent)? in
                guard let entry = registry.entry(namespace: namespace, key: key) else { return nil }
                var health = entry.health ?? InstanceHealth()
                change(entry, &health)
                guard health != entry.health ?? InstanceHealth() else { return nil }
                return entry.amend(to: health).map { (key, $0) }
            }
            guard !writes.isEmpty else { return }
            remaining = []
            for (write, error) in zip(writes, await writer.applySeparately(writes.map(\.intent))) {
                switch error {
                case nil, .notFound?: break
                case .preconditionFailed?: remaining.append(write.key)
                case let error?: throw error
                }
            }
        }
    }
}
