package import EtcdAPI
package import RegistryStore
package import Settings

/// An external store, with its TLS configuration and any etcd-specific access.
package struct StoreConnection: Sendable {
    package let store: any ExternalStore
    /// Nil if the connection does not use TLS.
    package var tls: StoreTLS?
    /// Nil unless the store is etcd.
    package var etcd: EtcdClientAccess?
}
