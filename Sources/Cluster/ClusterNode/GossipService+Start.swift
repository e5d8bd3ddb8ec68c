import DNSServer
import RegistryStore
import Replication

/// Builds the gossip and replication services of a cluster node.
extension Composition {
    /// Returns nil for a standalone node.
    func makeGossip(_ registry: Registry, _ view: DNSView) async throws(UserError) -> GossipService? {
        guard let configuration = settings.gossip else { return nil }
        let logger = logs.logger("replication")
        var environment = SyncEnvironment()
        environment.clock = clock
        environment.logger = logger
        let replication = ReplicationService(
            configuration.replicatorSettings(node: settings.node, isKnown: GossipFiles(settings.data)?.knowsPeers ?? false),
            registry: registry, clock: clock,
            sync: SyncStreams(registry: registry, node: settings.node, environment: environment), logger: logger,
            vouch: { view.vouch(until: $0) })
        // Until the node has synchronised with its peers, it cannot know which names exist.
        view.setHasContent(replication.notReady == nil)
        let gossip = try await GossipService.start(
            GossipService.Dependencies(
                configuration: configuration, sockets: settings.sockets, registry: registry, replication: replication, view: view,
                data: settings.data,
                lookup: .system(servers: UpstreamProvider.resolvers(settings)), readiness: parts.readiness,
                clock: clock,
                logger: logs.logger("gossip")))
        await listeners.manage(for: gossip.node.listener, "--gossip", usesReserve: true)
        return gossip
    }
}
