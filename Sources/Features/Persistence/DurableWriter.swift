package import RegistryStore

/// A writer for a persistent registry. Each write returns only after it has been persisted.
///
/// Heartbeats change no persisted state, so they never wait and still succeed while the disk is failing. Health
/// updates do not wait either: they are persisted with the next group, and repeated if a crash loses them.
package struct DurableWriter: RegistryWriter {
    private let registry: Registry
    private let durability: any RegistryDurability

    package init(registry: Registry, durability: any RegistryDurability) {
        self.registry = registry
        self.durability = durability
    }

    @discardableResult
    package func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt {
        if intents.isHealthUpdate { return try registry.apply(intents) }
        try await durability.waitForRoom()
        let receipt = try registry.apply(intents)
        // Wait even if the put changed nothing, because the existing value may not be persisted yet.
        guard !durability.isSettled else { return receipt }
        if let commit = DeferredCommit.current { commit.add(durability) } else { try await durability.settle() }
        return receipt
    }

    package func renew(namespace: Namespace, id: String) async throws(RegistryError) {
        try registry.renew(namespace: namespace, id: id)
    }

    package func tryRenew(namespace: Namespace, id: String) throws(RegistryError) -> Bool {
        try registry.tryRenew(namespace: namespace, id: id)
    }

    package func grantLease(
        id: LeaseID?, milliseconds: Int64, in namespace: Namespace = .default
    ) async throws(RegistryError) -> LeaseInfo {
        let lease = try registry.grantLease(id: id, milliseconds: milliseconds, in: namespace)
        try await durability.settle()
        return lease
    }

    @discardableResult
    package func revokeLease(
        _ id: LeaseID, in namespace: Namespace = .default
    ) async throws(RegistryError) -> Receipt {
        let receipt = try registry.revokeLease(id, in: namespace)
        try await durability.settle()
        return receipt
    }

    package func keepAlive(
        _ id: LeaseID, in namespace: Namespace = .default
    ) async throws(RegistryError) -> LeaseInfo {
        try registry.keepAlive(id, in: namespace)
    }
}
