package import DNSServer
package import FeatureAPI
import RegistryService
import ServerRuntime
package import Settings

/// Keeps the registry in Redis, with `--store redis`. `EtcdStoreFeature` lists the settings that they share.
package struct RedisStoreFeature: Feature {
    /// Nil with another store.
    package let servers: RedisServers?

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        servers = plan.store == .redis ? try RedisServers(values) : nil
        guard servers != nil else { return }
        plan.unusedMemory.remove(.sync)
        plan.registryCopies.insert(.redisKeys)
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        servers == nil
            ? [] : RedisServers.idle(values).map { "\(values.location(of: $0.name)) has no effect: \($0.why)" }
    }

    package func connect(_ server: Server, dns: DNSPart) {
        guard let servers else { return }
        let store = RedisStore(
            servers.configuration, registry: server.registry, clock: server.clock,
            logger: server.context.logs.logger("store"))
        server.use(store, tls: servers.tls, dns: dns)
    }
}
