package import GRPC
package import RegistryStore

/// Access to an external etcd cluster on behalf of the clients of this node's etcd port.
package struct EtcdClientAccess: Sendable {
    /// The v3 gRPC services, proxied to the cluster.
    let v3: GRPCRoutes
    /// The key range that holds the data of namespaces other than the default one.
    let otherTenantsKeys: KeyRange
    /// A mirror of all the cluster's keys, for v2 clients that store keys outside the path prefix. Nil if that is not
    /// allowed.
    package let fullKeyspace: FullKeyspace?

    package init(v3: GRPCRoutes, otherTenantsKeys: KeyRange, fullKeyspace: FullKeyspace?) {
        self.v3 = v3
        self.otherTenantsKeys = otherTenantsKeys
        self.fullKeyspace = fullKeyspace
    }
}
