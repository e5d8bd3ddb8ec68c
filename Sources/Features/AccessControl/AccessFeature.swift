import APISupport
package import CommandSupport
package import DNSServer
package import FeatureAPI
import RegistryStore
import ServerRuntime
package import Settings

/// Authenticates the clients of all APIs.
package struct AccessFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [
        .access: AccessSettings.all + [RuntimeSettings.insecure.spec], .registry: [AccessSettings.namespaceRate.spec],
    ]
    package static let subcommands: Subcommands = [.security: [TokenCommand.self, RevokeCommand.self]]

    package let configuration: AccessConfiguration
    private var access: AccessControl?

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        configuration = try AccessConfiguration(values)
        try AccessConfiguration.refuseOpenListener(plan.http.endpoints, values)
        plan.isOpen = configuration.isOpen
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        AccessConfiguration.warnings(values) + AccessConfiguration.openListenerWarnings(plan.apiListeners, values)
            + (configuration.users?.memoryWarnings(plan.memory) ?? [])
    }

    package mutating func connect(_ server: Server, dns: DNSPart) throws(UserError) {
        let access = try AccessControl(configuration, clock: server.clock, logger: server.context.logs.logger("access"))
        server.access = access
        server.add(access)
        access.revocations.follow(server.registry)
        self.access = access
    }

    package func start(_ server: Server, _ services: SharedServices) {
        guard let access else { return }
        let (registry, logger) = (server.registry, server.context.logs.logger("access"))
        RevocationAPI(
            registry: registry, writer: services.writer, list: access.revocations, tokens: access.tokens,
            cluster: server.cluster?.control, clock: server.clock, logger: logger
        ).addRoutes(to: &server.http.routes)
        guard access.tokens != nil else { return }
        let mark: EnforcementMark? = registry.isMirror ? EnforcementMark(registry: registry, clock: server.clock) : nil
        server.add(
            RevocationPart(
                list: access.revocations, openRequests: access.openRequests, writer: services.writer, mark: mark,
                logger: logger), .writers)
        let cluster: (any ClusterControl)? = server.cluster?.control
        guard registry.limits.ceilings != nil, cluster != nil || registry.isMirror else { return }
        server.add(
            OlderPeerMonitor(registry: registry, cluster: cluster, clock: server.clock, logger: logger), .writers)
    }
}

extension AccessControl: AccessPolicy {}
