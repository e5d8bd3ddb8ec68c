import APISupport
import Basics
import ConsulAPI
import DNSServer
import Dashboard
import EtcdAPI
import EurekaAPI
import HTTPAdmin
import HTTPServer
import RegistryStore

/// Builds the HTTP listener and its APIs.
extension Composition {
    /// - Parameters:
    ///   - writer: Applies the writes made through the HTTP APIs.
    ///   - whenListening: Called with the bound addresses, including the actual port numbers.
    func makeHTTP(
        _ registry: Registry, writer: any RegistryWriter, _ dns: DNSServerService, _ etcd: EtcdTenants,
        _ gossip: GossipService?, _ access: AccessControl, _ consul: ConsulPart,
        _ catalogs: CatalogsPart?, _ rate: QueryRate, _ revisions: RevisionSampler, _ guards: ListenerGuards,
        whenListening: @escaping @Sendable ([String]) -> Void
    ) -> HTTPPart {
        let (counters, activeSettings) = (httpCounters, activeSettings)
        let operations = OperationsAPI(
            registry: registry, build: .init(version: BuildInfo.version, compiler: BuildInfo.compiler),
            providers: parts.providers { activeSettings.warnings }, clock: clock)
        let control = gossip.map { GossipControl(service: $0, data: $0.replicationPart) } as (any ClusterControl)?
        var routes = RouteTable<APISupport.Operation>()
        makeAmalgam8(registry, writer, dns.view, counters).addRoutes(to: &routes)
        DefinitionsAPI(registry: registry, writer: writer).addRoutes(to: &routes)
        let eureka = EurekaAPI(
            registry: registry, writer: writer, leases: leases, dialect: Amalgam8Dialect(clock: clock), clock: clock)
        parts.add(EurekaPart(api: eureka))
        eureka.addRoutes(to: &routes)
        var consulRoutes = RouteTable<APISupport.Operation>()
        consul.api.addRoutes(to: &consulRoutes)
        for (method, pattern, operation) in consulRoutes.routes {
            routes.add(method, pattern, catalogs?.interceptingHeartbeats(operation, at: pattern) ?? operation)
        }
        let transfer = TransferAPI(
            registry: registry, writer: writer, wide: etcd.own.wide, consul: consul.api, leases: leases, clock: clock)
        transfer.addRoutes(to: &routes)
        BackupAPI(transfer: transfer, isOpen: settings.access.isOpen).addRoutes(to: &routes)
        operations.addRoutes(to: &routes)
        LookupAPI(explain: ExplainedLookup(dns: dns).document).addRoutes(to: &routes)
        OpenAPIHandler().addRoutes(to: &routes)
        catalogs?.addRoutes(to: &routes)
        ClusterAPI(control: control ?? NoCluster(), counters: counters).addRoutes(to: &routes)
        etcd.addRoutes(to: &routes, requiresTokens: !settings.access.isOpen)
        makeDashboard(registry, dns.view, rate, revisions, etcd.own.wide, over: routes).addRoutes(to: &routes)
        var rules = access.rules
        rules.initialLoad = guards.initialLoad
        let router = Router(
            routes: routes, dialect: Amalgam8Dialect(clock: clock), authenticator: access.authenticator,
            rules: rules, counters: counters, warnings: WarningLimiter(now: clock.monotonicMilliseconds),
            tracer: traces, logger: logs.logger("http"))
        return HTTPPart(
            addresses: settings.sockets.addresses(settings.http, .http), router: router,
            browserGuard: guards.browserGuard, counters: counters, hangReport: operations.hangReport, tls: settings.tls,
            listeners: listeners,
            logger: logs.loggerForEventLoops("http"), whenListening: whenListening)
    }

    private func makeAmalgam8(
        _ registry: Registry, _ writer: any RegistryWriter, _ view: DNSView, _ counters: HTTPCounters
    ) -> Amalgam8API {
        let answering = ServedNames(view)
        let names = DNSNames(
            hasDomain: { answering.isServed($0) }, ofEntry: { answering.of($0) },
            ofService: { answering.of(service: $0, in: $1) })
        return Amalgam8API(
            registry: registry, writer: writer, leases: leases,
            feed: EventFeed(registry: registry, counters: counters, names: names), names: names)
    }

    /// - Parameter routes: The API routes, which the dashboard calls in-process.
    private func makeDashboard(
        _ registry: Registry, _ view: DNSView, _ rate: QueryRate, _ revisions: RevisionSampler,
        _ wide: FullKeyspace?, over routes: RouteTable<APISupport.Operation>
    ) -> DashboardAPI {
        let answering = ServedNames(view)
        return DashboardAPI(
            registry: registry, api: InternalDispatcher(routes),
            dialect: DashboardDialect(requiresTokens: !settings.access.isOpen),
            serviceNames: { answering.of(service: $0, in: $1) }, times: revisions.times,
            traffic: { rate.history },
            externalKeys: { () async throws(APIError) -> Registry? in try await wide?.store().registry })
    }
}

extension SocketEndpoint {
    var listenAddress: ListenAddress { ListenAddress(host: host, port: port) }
}
