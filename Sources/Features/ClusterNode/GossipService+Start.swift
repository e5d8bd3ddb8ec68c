import APISupport
import DNSServer
import FeatureAPI
import RegistryStore
import Replication
import ServerRuntime
import Settings

extension GossipService {
    /// Creates the gossip and replication services of a cluster node and binds their sockets.
    static func start(
        _ configuration: ClusterConfiguration, in server: Server, dns: DNSServerService
    ) async throws(UserError) -> GossipService {
        let (context, registry, clock, view) = (server.context, server.registry, server.clock, dns.view)
        let (plan, dataDirectory) = (server.plan, server.storage?.directory)
        let logs = context.logs
        let logger = logs.logger("replication")
        var environment = SyncEnvironment()
        environment.clock = clock
        environment.logger = logger
        let knowsPeers: Bool = GossipFiles(dataDirectory)?.knowsPeers ?? false
        var settings = configuration.replicatorSettings(node: context.node, knowsPeers: knowsPeers)
        settings.maxQueuedBytes = context.memory.scaled(settings.maxQueuedBytes, like: .sync, minimum: 512 << 10)
        let expectsPeers: Bool = settings.expectsPeers || configuration.minPeers > 0 || configuration.size > 1
        let isFirstRun: Bool = server.storage?.isNew ?? true
        let saved = CompletenessFile.Content(in: isFirstRun ? nil : dataDirectory)
        settings.initialGaps = saved.gaps(startsEmpty: expectsPeers && registry.counts().entries == 0)
        settings.initialConfirmation =
            saved.isDeclared(knowsPeers: knowsPeers) ? .declared : expectsPeers ? .awaited : .presumed
        if expectsPeers, server.storage?.wasDamaged == true { settings.initialGaps.insert(.neverSynced) }
        let replication = ReplicationService(
            settings,
            registry: registry, clock: clock,
            sync: SyncStreams(registry: registry, node: context.node, environment: environment), logger: logger,
            markCurrent: { view.markCurrent(until: $0) })
        // Until the node has synchronised with its peers, it cannot know which names exist.
        view.setHasContent(replication.notReady == nil)
        registry.completeness.set(.loading, to: replication.notReady != nil)
        let gossip = try await GossipService.start(
            GossipService.Dependencies(
                configuration: configuration, sockets: context.sockets, registry: registry, replication: replication,
                view: view, protection: dns.protection, dataDirectory: dataDirectory, isFirstRun: isFirstRun,
                unmanagedKinds: plan.absentAPIs.compactMap(\.recordKind),
                lookup: .system(servers: plan.resolvers()), readiness: context.parts.readiness, clock: clock,
                logger: logs.logger("gossip")))
        gossip.saveCompleteness()
        await context.connectionLimiter.manage(for: gossip.node.listener, "--gossip", usesReserve: true)
        return gossip
    }
}
