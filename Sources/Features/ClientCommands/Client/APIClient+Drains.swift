import CommandSupport
import RegistryClient
import Settings

extension APIClient {
    /// Drains an instance and adds it to `caches`. Returns false if it is not registered.
    func drain(_ instance: ServiceInstance, reason: String, caches: inout CacheNotice) async throws(UserError) -> Bool {
        try await call { client throws(RegdnsError) in
            do throws(RegdnsError) {
                let time: Duration? = try await client.drainReturningCacheTime(.instance(instance.id), reason: reason)
                caches.add(time, of: [instance])
                return true
            } catch {
                guard error.code == .gone else { throw error }
                return false
            }
        }
    }

    /// Removes a drain. Returns false if there was none.
    func undrain(_ target: ServiceDrain.Target) async throws(UserError) -> Bool {
        try await call { client throws(RegdnsError) in try await client.undrain(target) }
    }

    /// All drains in the namespace.
    func drains() async throws(UserError) -> [ServiceDrain] {
        try await call { client throws(RegdnsError) in try await client.drains() }
    }
}

extension ServiceDrain {
    /// The drained host, or nil if an instance is drained.
    var host: String? {
        guard case .host(let host) = target else { return nil }
        return host
    }
}

extension UndoableChange.Size {
    /// Adds the drain of an instance that is written, replaced or removed.
    mutating func add(drainOf id: String, in service: String, reason: String) {
        changes += 1
        bytes += id.utf8.count + service.utf8.count + reason.utf8.count + 64
    }
}
