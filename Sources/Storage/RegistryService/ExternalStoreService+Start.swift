package import DNSServer
import EtcdAPI
import EtcdStore
import GRPC
import RedisStore
package import RegistryStore
package import ServerRuntime

extension ExternalStoreService {
    /// Creates the configured external store, or returns nil if the in-process registry is the store.
    ///
    /// - Parameter unreadSettings: The key of the shared settings, if they could not be read at startup.
    package init?(
        _ configuration: StoreConfiguration, context: ServerContext, registry: Registry, view: DNSView,
        clock: RegistryClock, unreadSettings: [UInt8]?
    ) {
        let logs = context.logs
        let connection: StoreConnection
        switch configuration {
        case .memory: return nil
        case .etcd(let cluster):
            connection = Self.connect(to: cluster, registry: registry, clock: clock, context: context)
        case .redis(let servers):
            let store = RedisStore(
                servers.configuration, registry: registry, clock: clock, logger: logs.logger("store"))
            connection = StoreConnection(store: store, tls: servers.tls)
        }
        self.init(
            connection, noun: configuration.kind.noun, view: view, logger: logs.logger("store"),
            unreadSettings: unreadSettings.map { ($0, registry) })
    }

    private static func connect(
        to cluster: EtcdCluster, registry: Registry, clock: RegistryClock, context: ServerContext
    )
        -> StoreConnection
    {
        var configuration = cluster.configuration(prefix: registry.layout.prefixBytes)
        configuration.keyMappings = Keyspace.keyMappings(below: configuration.prefix)
        configuration.tenants = EtcdStoreConfiguration.tenants(below: configuration.prefix)
        if let ceilings = registry.limits.ceilings {
            // A larger list could not be mirrored, so stop reading it before it uses up the memory.
            configuration.maxBytes = ceilings.replicatedBytes + ceilings.reserveBytes
            configuration.maxKeys = configuration.maxBytes / Entry.fixedCost
        }
        configuration.client.maxMessageBytes = maxPageBytes(configuration, context.memory)
        let store = EtcdStore(configuration, registry: registry, clock: clock, logger: context.logs.logger("store"))
        return StoreConnection(
            store: store, tls: cluster.tls,
            etcd: EtcdClientAccess(
                v3: store.proxyRoutes, otherTenantsKeys: KeyRange(prefix: configuration.tenants ?? []),
                fullKeyspace: makeFullKeyspace(cluster, registry: registry, clock: clock, context: context)))
    }

    /// The limit for one page of a list. The minimum leaves room for a value of the maximum size.
    private static func maxPageBytes(_ configuration: EtcdStoreConfiguration, _ memory: MemoryPlan) -> Int {
        memory.scaled(configuration.client.maxMessageBytes, like: .sync, minimum: 4 << 20)
    }

    /// Creates the mirror of the etcd keys outside the path prefix, for etcd v2 clients.
    ///
    /// Returns nil if the cluster requires credentials. This node does not authenticate v2 clients against the cluster,
    /// so it must not lend them its own access to keys outside the prefix.
    private static func makeFullKeyspace(
        _ cluster: EtcdCluster, registry: Registry, clock: RegistryClock, context: ServerContext
    ) -> FullKeyspace? {
        guard cluster.credentials == nil else { return nil }
        let prefix = registry.layout.prefixBytes
        var configuration = cluster.configuration(prefix: Array("/".utf8))
        configuration.keyMappings = FullKeyspace.keyMappings(besides: prefix)
        configuration.tenants = EtcdStoreConfiguration.tenants(below: prefix)
        configuration.maxKeys = context.memory.scaled(Self.maxMirroredKeys, like: .etcdKeyspace)
        configuration.maxBytes = context.memory.bytes(for: .etcdKeyspace)
        configuration.client.maxMessageBytes = maxPageBytes(configuration, context.memory)
        configuration.proxiesCalls = false
        let logger = context.logs.logger("store-v2")
        let historyBytes = context.memory.scaled(RegistryLimits().feedBytes, like: .etcdKeyspace)
        return FullKeyspace(besides: prefix, clock: clock, revision: { registry.revision }) { [clock, configuration] in
            var limits = RegistryLimits()
            limits.maxEntries = configuration.maxKeys
            limits.maxMemoryBytes = configuration.maxBytes
            limits.feedBytes = historyBytes
            limits.tombstoneBytes = historyBytes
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

    /// The most keys in the mirror that `makeFullKeyspace` creates.
    private static let maxMirroredKeys = 200_000
}
