import DNSServer
import EtcdAPI
import EtcdStore
import RedisStore
import RegistryStore

/// Builds the connection to an external store.
extension Composition {
    /// Returns the configured external store, or nil if the in-process registry is the store.
    func makeStore(_ registry: Registry, _ view: DNSView) -> ExternalStoreService? {
        let connection: StoreConnection
        switch settings.store {
        case .memory: return nil
        case .etcd(let cluster): connection = makeEtcdStore(cluster, registry)
        case .redis(let servers):
            let store = RedisStore(
                servers.configuration, registry: registry, clock: clock, logger: logs.logger("store"))
            connection = StoreConnection(store: store, tls: servers.tls)
        }
        return ExternalStoreService(
            connection, noun: settings.store.account.noun, view: view, logger: logs.logger("store"),
            unreadSettings: settings.unreadSettings.map { ($0, registry) })
    }

    private func makeEtcdStore(_ cluster: EtcdCluster, _ registry: Registry) -> StoreConnection {
        var configuration = cluster.configuration(prefix: registry.layout.prefixBytes)
        configuration.places = Keyspace.places(below: configuration.prefix)
        configuration.tenants = EtcdStoreConfiguration.tenants(below: configuration.prefix)
        let store = EtcdStore(configuration, registry: registry, clock: clock, logger: logs.logger("store"))
        return StoreConnection(
            store: store, tls: cluster.tls,
            etcd: EtcdClientAccess(
                v3: store.proxyRoutes, otherTenantsKeys: KeyRange(prefix: configuration.tenants ?? []),
                wide: makeWide(cluster, registry)))
    }

    /// Creates the mirror of the etcd keys outside the path prefix, for etcd v2 clients.
    ///
    /// Returns nil if the cluster requires credentials. This node does not authenticate v2 clients against the cluster,
    /// so it must not lend them its own access to keys outside the prefix.
    private func makeWide(_ cluster: EtcdCluster, _ registry: Registry) -> FullKeyspace? {
        guard cluster.credentials == nil else { return nil }
        let prefix = registry.layout.prefixBytes
        var configuration = cluster.configuration(prefix: Array("/".utf8))
        configuration.places = FullKeyspace.places(besides: prefix)
        configuration.tenants = EtcdStoreConfiguration.tenants(below: prefix)
        configuration.keysMax = Self.maxWideKeys
        configuration.bytesMax = Self.maxWideBytes
        configuration.proxiesCalls = false
        let logger = logs.logger("store-v2")
        return FullKeyspace(besides: prefix, clock: clock, revision: { registry.revision }) { [clock, configuration] in
            var limits = RegistryLimits()
            limits.maxEntries = configuration.keysMax
            limits.maxMemoryBytes = configuration.bytesMax
            let copy = Registry(
                layout: registry.layout, node: registry.node, origin: .random(in: 1 ... .max), limits: limits,
                clock: clock, isMirror: true)
            let store = EtcdStore(configuration, registry: copy, clock: clock, logger: logger)
            return FullKeyspace.Source(
                keyspace: Keyspace(
                    registry: copy, writer: store, externallyExpiredPrefix: prefix, numbers: .clusters, clock: clock),
                writer: store,
                run: { await store.run() }, hasContent: { store.status.hasContent },
                isOverLimit: { store.isOverLimit },
                show: { _ = await store.waitForRevision($0, milliseconds: 1_000) })
        }
    }

    private static let maxWideKeys = 200_000
    private static let maxWideBytes = 256 << 20
}
