import APISupport
package import CommandSupport
package import FeatureAPI
import Logging
import ServerRuntime
package import Settings

/// Lets operators invite nodes, and admits those that present an invitation.
package struct NodeSetupFeature: Feature {
    package static let subcommands: Subcommands = [.server: [InviteCommand.self]]

    private let values: SettingValues

    package init(_ values: SettingValues, plan: inout ServerPlan) { self.values = values }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        let issuesCertificate: Bool = plan.http.tls != nil && values.value(HTTPSettings.tlsCertificate) == nil
        guard !issuesCertificate else { return [] }
        return values.noEffectWarnings([HTTPSettings.tlsNames.spec], because: "this node issues no certificate")
            + values.noEffectWarnings(
                plan.http.tls == nil ? [HTTPSettings.tlsCA.spec] : [], because: "TLS needs --tls-ca-key or --tls-cert")
    }

    package func start(_ server: Server, _ services: SharedServices) {
        let logger: Logger = server.context.logs.logger("access")
        let node = InvitingNode(values, plan: server.plan, cluster: server.cluster)
        let store = InvitationStore(directory: server.plan.dataDirectory, clock: server.clock, logger: logger)
        InvitationAPI(
            node: node, store: store, clock: server.clock, logger: logger,
            differingSettings: server.http.status.differingSettings
        ).addRoutes(to: &server.http.routes)
        AdmissionAPI(node: node, store: store, clock: server.clock, logger: logger).addRoutes(to: &server.http.routes)
        server.add(node)
        server.add(store)
    }
}
