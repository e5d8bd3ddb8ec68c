import EtcdAPI
import GRPC
import RegistryStore

/// An external store, with its TLS configuration and any etcd-specific access.
struct StoreConnection: Sendable {
    let store: any ExternalStore
    /// Nil if the connection does not use TLS.
    var tls: StoreTLS?
    /// Nil unless the store is etcd.
    var etcd: EtcdClientAccess?
}

/// Access to an external etcd cluster on behalf of the clients of this node's etcd port.
struct EtcdClientAccess: Sendable {
    /// The v3 gRPC services, proxied to the cluster.
    let v3: GRPCRoutes
    /// The key range that holds the data of namespaces other than the default one.
    let otherTenantsKeys: KeyRange
    /// A mirror of all the cluster's keys, for v2 clients that store keys outside the path prefix. Nil if that is not
    /// allowed.
    let wide: FullKeyspace?
}
