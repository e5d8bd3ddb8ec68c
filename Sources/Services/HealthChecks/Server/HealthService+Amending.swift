import Basics
import RegistryStore

/// The reads and writes that requests share.
extension HealthService {
    /// Returns an instance by ID, or throws `notFound`.
    func instance(_ id: String, in namespace: Namespace) async throws(RegistryError) -> Entry {
        if let entry = registry.entry(namespace: namespace, id: id) { return entry }
        try await writer.fetchMissing(namespace: namespace, id: id)
        guard let entry = registry.entry(namespace: namespace, id: id) else { throw .notFound(key: Array(id.utf8)) }
        return entry
    }

    /// Changes the health of the instances with the given keys, skipping raw etcd values and removed instances.
    func amend(
        _ keys: [[UInt8]], in namespace: Namespace, _ change: @escaping @Sendable (Entry, inout InstanceHealth) -> Void
    ) async throws(RegistryError) {
        for batch in keys.batches(of: 16) {
            let errors: [RegistryError?] = await batch.concurrentMap { [registry, writer] key in
                do throws(RegistryError) {
                    try await registry.update(through: writer) { () throws(RegistryError) in
                        guard let entry = registry.entry(namespace: namespace, key: key) else { return [] }
                        let stored: InstanceHealth = entry.health ?? InstanceHealth()
                        var health: InstanceHealth = stored
                        change(entry, &health)
                        return health == stored ? [] : entry.amend(to: health).map { [$0] } ?? []
                    }
                    return nil
                } catch {
                    return error
                }
            }
            for case let error? in errors { throw error }
        }
    }
}
