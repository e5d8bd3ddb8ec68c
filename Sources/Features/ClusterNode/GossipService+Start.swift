package import DNSServer
package import NIOCore
package import RegistryStore
import Replication
package import ServerRuntime
package import Settings

extension GossipService {
    /// Creates the gossip and replication services of a cluster node and binds their sockets. Returns nil for a
    /// standalone node.
    ///
    /// - Parameter resolvers: The DNS servers that resolve the names of seeds.
    package static func start(
        _ configuration: ClusterConfiguration?, context: ServerContext, registry: Registry, view: DNSView,
        protection: ResponseProtection, dataDirectory: String?,
        resolvers: @escaping @Sendable () -> [SocketAddress], clock: RegistryClock
    ) async throws(UserError) -> GossipService? {
        guard let configuration else { return nil }
        let logs = context.logs
        let logger = logs.logger("replication")
        var environment = SyncEnvironment()
        environment.clock = clock
        environment.logger = logger
        var settings = configuration.replicatorSettings(
            node: context.node, knowsPeers: GossipFiles(dataDirectory)?.knowsPeers ?? false)
        settings.maxQueuedBytes = context.memory.scaled(settings.maxQueuedBytes, like: .sync, minimum: 512 << 10)
        let replication = ReplicationService(
            settings,
            registry: registry, clock: clock,
            sync: SyncStreams(registry: registry, node: context.node, environment: environment), logger: logger,
            markCurrent: { view.markCurrent(until: $0) })
        // Until the node has synchronised with its peers, it cannot know which names exist.
        view.setHasContent(replication.notReady == nil)
        let gossip = try await GossipService.start(
            GossipService.Dependencies(
                configuration: configuration, sockets: context.sockets, registry: registry, replication: replication,
                view: view, protection: protection,
                dataDirectory: dataDirectory,
                lookup: .system(servers: resolvers()), readiness: context.parts.readiness,
                clock: clock,
                logger: logs.logger("gossip")))
        await context.connectionLimiter.manage(for: gossip.node.listener, "--gossip", usesReserve: true)
        return gossip
    }
}
