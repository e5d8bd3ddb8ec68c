package import CommandSupport
package import FeatureAPI
import HealthChecks
import Logging
import ServerRuntime
package import Settings

/// Posts a message to webhooks when a service is down, and for a few other incidents.
package struct WebhooksFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.operations: WebhookConfiguration.settings]
    package static let subcommands: Subcommands = [.monitoring: [WebhookCommand.self]]

    private let configuration: WebhookConfiguration

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        configuration = try WebhookConfiguration(values)
    }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) throws(UserError) -> [String] {
        _ = try configuration.read()
        return []
    }

    package func start(_ server: Server, _ services: SharedServices) throws(UserError) {
        let environment = SenderEnvironment(
            node: server.context.node, registry: server.registry, writer: services.writer, clock: server.clock,
            incidents: ServerIncidents(server, services), logger: server.context.logs.logger("webhooks"))
        let part = try WebhooksPart(configuration, environment, membership: services.health.membership)
        WebhooksAPI(node: server.context.node, clock: server.clock) { part.webhooks }.addRoutes(to: &server.http.routes)
        server.add(part, .writers)
    }
}
