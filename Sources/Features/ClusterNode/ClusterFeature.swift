import APISupport
package import CommandSupport
package import DNSServer
package import FeatureAPI
import RegistryService
import ServerRuntime
package import Settings

/// Replicates the registry by gossip, and compares the settings of the nodes that share a registry.
package struct ClusterFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.cluster: ClusterSettings.all]
    package static let subcommands: Subcommands = [.monitoring: [MembersCommand.self], .security: [KeysCommand.self]]

    /// Nil for a standalone node.
    package let configuration: ClusterConfiguration?
    private let values: SettingValues
    private var gossip: GossipService?

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        self.values = values
        configuration = try ClusterConfiguration(values, externalStore: plan.store.externalName)
        plan.advertisedAddress = try ClusterConfiguration.advertisedHost(values)
        guard let configuration else { return }
        plan.gossipAddress = configuration.bindHost
        plan.secretFingerprints = { () async throws(UserError) in try await configuration.keys.fingerprints() }
        plan.unusedMemory.remove(.sync)
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        ClusterConfiguration.warnings(values, externalStore: plan.store.externalName)
            + (configuration?.keys.warnings ?? [])
    }

    package mutating func connect(_ server: Server, dns: DNSPart) async throws(UserError) {
        if let store = server.externalStore?.store {
            let exchange = StoreSettingExchange(registry: server.registry, writer: store, clock: server.clock)
            compareSettings(through: exchange, in: server, loggingAs: "store")
        }
        guard let configuration else { return server.add(StandaloneNode(), .storage) }
        let discards = DiscardRecorder(
            server.registry, storage: server.storage, logger: server.context.logs.logger("replication"))
        let gossip = try await GossipService.start(configuration, in: server, dns: dns.server)
        self.gossip = gossip
        server.cluster = gossip
        for part in [gossip, gossip.replicationPart, discards] as [any ServerPart] { server.add(part, .storage) }
        let exchange = GossipSettingExchange(node: server.context.node, clock: server.clock, peers: gossip.requestPeers)
        gossip.serve(GossipSettingExchange.topic) { exchange.respond(to: $0) }
        compareSettings(through: exchange, in: server, loggingAs: "gossip")
    }

    private func compareSettings(through exchange: any SettingExchange, in server: Server, loggingAs name: String) {
        let comparison = SettingComparison(
            exchange, values: values, clock: server.clock, logger: server.context.logs.logger(name),
            settings: { [parts = server.context.parts] in parts.sharedSettings })
        server.http.status.differingSettings = { comparison.differences }
        server.add(comparison, .writers)
    }

    package func start(_ server: Server, _ services: SharedServices) async throws(UserError) {
        _ = try await gossip?.chooseRevisionMarker()
    }
}
