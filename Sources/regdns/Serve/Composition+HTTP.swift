import APISupport
import AccessControl
import Basics
import Catalogs
import ClusterNode
import ConsulAPI
import DNSForwarder
import DNSServer
import Dashboard
import EncryptedDNS
import EtcdAPI
import EurekaAPI
import HTTPAdmin
import HTTPServer
import HealthChecks
import RegistryStore
import ServerRuntime
import Transfer

/// Builds the HTTP listener and its APIs.
extension Composition {
    /// - Parameters:
    ///   - writer: Applies the writes made through the HTTP APIs.
    ///   - whenListening: Called with the bound addresses, including the actual port numbers.
    func makeHTTP(
        _ registry: Registry, writer: any RegistryWriter, _ dns: DNSServerService, _ etcd: EtcdTenants,
        _ gossip: GossipService?, _ access: AccessControl, _ health: HealthService, _ consul: ConsulPart,
        _ discovery: CatalogsPart?, _ rate: QueryRate, _ revisions: RevisionSampler, _ guards: ListenerGuards,
        forwarding: ForwardingPart, encryptedDNS: EncryptedDNSPart,
        whenListening: @escaping @Sendable ([String]) -> Void
    ) -> HTTPPart {
        let (counters, activeSettings) = (httpCounters, activeSettings)
        var providers = parts.providers { activeSettings.warnings }
        providers.catalogs = { discovery?.sourceStatuses ?? [] }
        forwarding.connect(to: &providers)
        let operations = OperationsAPI(
            registry: registry, build: .init(version: BuildInfo.version, compiler: BuildInfo.compiler),
            providers: providers, clock: clock)
        var routes = RouteTable<APISupport.Operation>()
        makeAmalgam8(registry, writer, dns.view, health).addRoutes(to: &routes)
        HealthAPI(registry: registry, writer: writer, health: health) { [view = dns.view] in view.configuration.ttl }
            .addRoutes(to: &routes)
        PoliciesAPI(registry: registry, writer: writer).addRoutes(to: &routes)
        RecordsAPI(registry: registry, writer: writer).addRoutes(to: &routes)
        DefinitionsAPI(registry: registry, writer: writer).addRoutes(to: &routes)
        let eureka = EurekaAPI(
            registry: registry, writer: writer, leases: leases, dialect: Amalgam8Dialect(clock: clock), clock: clock,
            memory: context.memory)
        parts.add(EurekaPart(api: eureka))
        eureka.addRoutes(to: &routes)
        consul.api.addRoutes(to: &routes)
        let transfer = TransferAPI(
            registry: registry, writer: writer, fullKeyspace: etcd.defaultHandler.fullKeyspace, consul: consul.api,
            health: health, leases: leases, clock: clock)
        transfer.addRoutes(to: &routes)
        BackupAPI(transfer: transfer, isOpen: settings.access.isOpen).addRoutes(to: &routes)
        operations.addRoutes(to: &routes)
        LookupAPI(explain: ExplainedLookup(dns: dns).document).addRoutes(to: &routes)
        OpenAPIHandler().addRoutes(to: &routes)
        discovery?.addRoutes(to: &routes)
        ClusterAPI(control: gossip?.control ?? NoCluster(), counters: counters).addRoutes(to: &routes)
        etcd.addRoutes(to: &routes, requiresTokens: !settings.access.isOpen)
        makeDashboard(
            registry, dns.view, rate, revisions, etcd.defaultHandler.fullKeyspace, statusEditors: [eureka], over: routes
        ).addRoutes(to: &routes)
        var rules = access.rules
        rules.initialLoad = guards.initialLoad
        let router = Router(
            routes: routes, dialect: Amalgam8Dialect(clock: clock), authenticator: access.authenticator,
            rules: rules, counters: counters, warnings: WarningLimiter(now: clock.monotonicMilliseconds),
            tracer: traces, logger: logs.logger("http"))
        return HTTPPart(
            settings.http, context: context, responder: encryptedDNS.responder(before: router), guards: guards,
            counters: counters,
            hangReport: operations.hangReport,
            bodyBytesByPath: [
                TransferAPI.importPath: TransferAPI.importBodyLimit, BackupAPI.restorePath: BackupAPI.restoreBodyLimit,
                DoHRequest.path: DoHRequest.maxMessageBytes,
            ], whenListening: whenListening)
    }

    private func makeAmalgam8(
        _ registry: Registry, _ writer: any RegistryWriter, _ view: DNSView, _ health: HealthService
    ) -> Amalgam8API {
        let served = ServedNames(view)
        let names = DNSNames(
            hasDomain: { served.isServed($0) }, ofEntry: { served.of($0) },
            ofService: { served.of(service: $0, in: $1) })
        return Amalgam8API(
            registry: registry, writer: writer, leases: leases,
            feed: EventFeed(registry: registry, counters: httpCounters, names: names), names: names, health: health)
    }

    /// - Parameter routes: The API routes, which the dashboard calls in-process.
    private func makeDashboard(
        _ registry: Registry, _ view: DNSView, _ rate: QueryRate, _ revisions: RevisionSampler,
        _ fullKeyspace: FullKeyspace?, statusEditors: [any InstanceStatusEditor],
        over routes: RouteTable<APISupport.Operation>
    ) -> DashboardAPI {
        let served = ServedNames(view)
        return DashboardAPI(
            registry: registry, api: InternalDispatcher(routes), statusEditors: statusEditors,
            dialect: DashboardDialect(requiresTokens: !settings.access.isOpen),
            serviceNames: { served.of(service: $0, in: $1) }, times: revisions.times,
            traffic: {
                rate.history.map {
                    TrafficSample(
                        queriesPerSecond: $0.queriesPerSecond, medianLatency: $0.medianLatency,
                        p99Latency: $0.p99Latency)
                }
            },
            externalKeys: { () async throws(APIError) -> Registry? in try await fullKeyspace?.store().registry })
    }
}
