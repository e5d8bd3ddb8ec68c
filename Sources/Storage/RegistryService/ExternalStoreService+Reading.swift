import EtcdStore
package import RegistryStore

extension ExternalStoreService {
    /// Waits until the mirror shows every write to a range that etcd has committed. Returns immediately for Redis.
    package func catchUp(with range: KeyRange, in namespace: Namespace) async throws(RegistryError) {
        try await (store as? EtcdStore)?.catchUp(with: range, in: namespace)
    }
}
