import APISupport
import Basics
import DNSServer
package import FeatureAPI
import HTTPServer
import RegistryStore
import ServerRuntime
package import Settings

/// Serves the native HTTP API, and the status and metrics of the server.
package struct NativeAPIFeature: Feature {
    package init(_ values: SettingValues, plan: inout ServerPlan) {}

    package func start(_ server: Server, _ services: SharedServices) async throws(UserError) {
        let (registry, writer, health) = (server.registry, services.writer, services.health)
        let (view, counters) = (services.dns.view, server.http.counters)
        let served = ServedNames(view)
        var names = DNSNames(
            hasDomain: { served.isServed($0) }, ofEntry: { served.of($0) },
            ofService: { served.of(service: $0, in: $1) },
            policyEffects: { served.policyEffects(inServiceOf: $0, registry) }, version: { served.version },
            areUsual: { served.areUsual(for: $0, mayWait: $1) })
        names.served = served
        let operations = OperationsAPI(
            registry: registry, build: .init(version: BuildInfo.version, compiler: BuildInfo.compiler),
            providers: server.http.status, clock: server.clock)
        server.http.hangReport = operations.hangReport
        var routes: RouteTable<Operation> = server.http.routes
        let instances = InstancesAPI(
            registry: registry, writer: writer, leases: server.leases,
            feed: EventFeed(registry: registry, counters: counters, names: names), names: names, health: health,
            cache: server.responses, maxIndexBytes: server.context.memory.bytes(for: .consulResponses) / 4)
        instances.addRoutes(to: &routes)
        server.add(instances.indexMemory)
        server.listOutages = { [finder = instances.outageFinder] namespace async throws(APIError) in
            try await finder.outages(in: namespace, showing: LocalResults())
        }
        let caches = CacheLifetimes(defaultTTL: server.plan.dns.ttl, clock: server.clock)
        registry.addRecorder(caches)
        server.add(caches)
        HealthAPI(registry: registry, writer: writer, health: health, caches: caches).addRoutes(to: &routes)
        PoliciesAPI(registry: registry, writer: writer, served: served).addRoutes(to: &routes)
        PrometheusAPI(registry: registry, writer: writer, cache: server.responses).addRoutes(to: &routes)
        RecordsAPI(registry: registry, writer: writer).addRoutes(to: &routes)
        DefinitionsAPI(registry: registry, writer: writer).addRoutes(to: &routes)
        operations.addRoutes(to: &routes)
        if let (deferred, engine) = services.dns.slowPath {
            let explainer = Explainer(registry: registry, engine: engine, deferred: deferred)
            LookupAPI(explain: ExplainedLookup(explainer: explainer).document).addRoutes(to: &routes)
        }
        OpenAPIHandler().addRoutes(to: &routes)
        ClusterAPI(
            control: server.cluster?.control ?? NoCluster(), counters: counters,
            differingSettings: server.http.status.differingSettings
        ).addRoutes(to: &routes)
        server.http.routes = routes
        let metrics: MetricsPort? = try await MetricsPort.start(
            server.plan.http, context: server.context, guards: services.guards, counters: counters, clock: server.clock)
        server.add(metrics, .apis)
    }
}
