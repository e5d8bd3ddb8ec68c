package import DNSServer
package import FeatureAPI
import GRPC
import RegistryService
import RegistryStore
import ServerRuntime
package import Settings

/// Keeps the registry in an external etcd cluster, with `--store etcd`.
package struct EtcdStoreFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.storage: StoreSettings.all]

    /// The most keys in a mirror of the whole cluster.
    private static let maxMirroredKeys: Int = 200_000

    /// Nil with another store.
    package let cluster: EtcdCluster?
    /// An outage may end while the shared settings are being read, before the store exists.
    private let hold = StoreOutage.StartupHold(clock: .system)

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        cluster = plan.store == .etcd ? try EtcdCluster(values) : nil
        guard let cluster else { return }
        plan.unusedMemory.subtract([.sync, .etcdKeyspace])
        plan.registryCopies.insert(.etcdList)
        let prefix: [UInt8] = plan.dns.layout.prefixBytes
        let key: [UInt8] = prefix + "config".utf8
        plan.storedSettings = StoredSettingsReader(key: key) { [hold] in
            let start = RegistryClock.system.monotonicMilliseconds()
            defer { hold.noteResponse(toAttemptAt: start) }
            return try await ClusterReader.value(of: key, in: cluster.configuration(prefix: prefix))
        }
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        guard cluster != nil else { return [] }
        let sentinel: [SettingSpec] = StoreSettings.sentinel.filter { values.entry($0.name) != nil }
        return (EtcdCluster.idle(values) + sentinel.map { (name: $0.name, why: "the store is etcd") })
            .map { "\(values.location(of: $0.name)) has no effect: \($0.why)" }
    }

    package func connect(_ server: Server, dns: DNSPart) {
        guard let cluster else { return }
        let (registry, context) = (server.registry, server.context)
        var configuration = cluster.configuration(prefix: registry.layout.prefixBytes)
        configuration.keyMappings = server.etcdKeyMappings
        configuration.tenants = EtcdStoreConfiguration.tenants(below: configuration.prefix)
        configuration.deleteMark = EtcdStoreConfiguration.deleteMark(below: configuration.prefix)
        if let ceilings = registry.limits.ceilings {
            // A larger list could not be mirrored, so stop reading it before it uses up the memory.
            configuration.maxBytes = ceilings.replicatedBytes + ceilings.reserveBytes
            configuration.maxKeys = configuration.maxBytes / Entry.fixedCost
        }
        configuration.client.maxMessageBytes = Self.maxPageBytes(configuration, context.memory)
        let store = EtcdStore(
            configuration, registry: registry, clock: server.clock, hold: hold, logger: context.logs.logger("store"))
        server.use(store, tls: cluster.tls, dns: dns)
        // This node does not authenticate v2 clients against the cluster, so it must not lend them its own credentials
        // for keys outside the prefix.
        server.externalEtcd = ExternalEtcd(
            v3: store.proxyRoutes, otherTenantsKeys: KeyRange(prefix: configuration.tenants ?? []),
            makeFullMirror: cluster.credentials == nil ? Self.fullMirror(of: cluster, server) : nil)
    }

    /// The limit for one page of a list. The minimum leaves room for a value of the maximum size.
    private static func maxPageBytes(_ configuration: EtcdStoreConfiguration, _ memory: MemoryPlan) -> Int {
        memory.scaled(configuration.client.maxMessageBytes, like: .sync, minimum: 4 << 20)
    }

    private static func fullMirror(of cluster: EtcdCluster, _ server: Server) -> ExternalEtcd.MakeMirror {
        { [registry = server.registry, context = server.context, clock = server.clock] keyMappings, skipped in
            var configuration = cluster.configuration(prefix: Array("/".utf8))
            configuration.keyMappings = keyMappings
            if let skipped {
                configuration.skippedRanges = keyMappings.reduce([skipped]) { ranges, mapping in
                    ranges.flatMap { $0.without(KeyRange(prefix: mapping.storePrefix)) }
                }
            } else {
                configuration.tenants = EtcdStoreConfiguration.tenants(below: registry.layout.prefixBytes)
            }
            configuration.maxKeys = context.memory.scaled(maxMirroredKeys, like: .etcdKeyspace)
            configuration.maxBytes = context.memory.bytes(for: .etcdKeyspace)
            configuration.client.maxMessageBytes = maxPageBytes(configuration, context.memory)
            configuration.deleteMark = EtcdStoreConfiguration.deleteMark(below: registry.layout.prefixBytes)
            configuration.proxiesCalls = false
            configuration.recoversLeases = false
            var limits = RegistryLimits()
            limits.maxEntries = configuration.maxKeys
            limits.maxMemoryBytes = configuration.maxBytes
            limits.feedBytes = context.memory.scaled(limits.feedBytes, like: .etcdKeyspace)
            limits.tombstoneBytes = limits.feedBytes
            let copy = Registry(
                layout: registry.layout, node: registry.node, origin: .random(in: 1 ... .max), limits: limits,
                clock: clock, isMirror: true)
            let logger = context.logs.logger("store-v2")
            return (copy, EtcdStore(configuration, registry: copy, clock: clock, logger: logger))
        }
    }
}
