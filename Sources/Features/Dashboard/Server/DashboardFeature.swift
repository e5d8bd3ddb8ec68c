import APISupport
import DNSServer
package import FeatureAPI
import HTTPServer
import History
import ServerRuntime
package import Settings

/// Serves the dashboard, which calls the routes of the features before it in-process.
package struct DashboardFeature: Feature {
    package init(_ values: SettingValues, plan: inout ServerPlan) {}

    package func start(_ server: Server, _ services: SharedServices) {
        let served = ServedNames(services.dns.view)
        var dashboard = DashboardAPI(
            registry: server.registry, api: InternalDispatcher(server.http.routes),
            statusEditors: server.http.statusEditors, dialect: DashboardDialect(requiresTokens: !server.plan.isOpen),
            serviceNames: { served.of(service: $0, in: $1) }, routing: { served.routing(of: $0) },
            shares: { [registry = server.registry] in served.policyEffects(inServiceOf: $0, registry).shares },
            withheld: { served.withheld }, history: server[ChangeHistory.self],
            traffic: { [rate = services.queryRate] in rate.history },
            externalKeys: { [keys = server.externalKeys] () async throws(APIError) in try await keys()?.registry },
            maxIndexBytes: server.context.memory.bytes(for: .consulResponses) / 2)
        dashboard.served = served
        dashboard.addRoutes(to: &server.http.routes)
        server.add(dashboard.indexMemory)
    }
}
