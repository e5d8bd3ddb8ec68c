import APISupport
package import FeatureAPI
import RegistryStore
import ServerRuntime
package import Settings

/// Serves Eureka's HTTP API.
package struct EurekaFeature: Feature {
    package init(_ values: SettingValues, plan: inout ServerPlan) {
        // The API holds about 300 bytes of state for each instance.
        var profile = APIProfile(origin: EurekaInstance.origin) { _ in 300 }
        profile.scopeRecordBytes = VIPClaim.usualCost
        plan.apiProfiles.append(profile)
    }

    package func start(_ server: Server, _ services: SharedServices) {
        let api = EurekaAPI(
            registry: server.registry, writer: services.writer, leases: server.leases,
            dialect: Amalgam8Dialect(clock: server.clock), clock: server.clock, memory: server.context.memory,
            responses: server.responses)
        api.addRoutes(to: &server.http.routes)
        server.http.scopeRules.append(api)
        server.http.statusEditors.append(api)
        server.http.resolveServiceAlias = { [vips = api.vips] in vips.holders(of: [$0], in: $1).joined().map(\.service)
        }
        server.add(EurekaPart(api: api))
        server.add(VIPMonitor(api.vips, writer: services.writer), .writers)
        server.addSweeper(of: api.vips.sweptKind, services)
    }
}
