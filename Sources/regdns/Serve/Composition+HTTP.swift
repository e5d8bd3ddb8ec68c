import Basics
import Consul
import DNSServer
import Dashboard
import EtcdAPI
import Eureka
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
        _ catalogs: CatalogsPart?, _ rate: QueryRate, _ revisions: RevisionWatch, _ guards: ListenerGuards,
        whenListening: @escaping @Sendable ([String]) -> Void
    ) -> HTTPPart {
        let (counters, inForce) = (httpCounters, inForce)
        let operations = OperationsDoor(
            registry: registry, build: .init(version: Version.number, compiler: Version.compiler),
            providers: parts.providers { inForce.warnings }, clock: clock)
        let control = gossip.map { GossipControl(service: $0, data: $0.replicationDoor) } as (any ClusterControl)?
        var routes = RouteTable<HTTPServer.Operation>()
        makeAmalgam8(registry, writer, dns.view, counters).addRoutes(to: &routes)
        DefinitionsDoor(registry: registry, writer: writer).addRoutes(to: &routes)
        let eureka = EurekaDoor(
            registry: registry, writer: writer, leases: leases, manners: Amalgam8Manners(clock: clock), clock: clock)
        parts.add(EurekaPart(api: eureka))
        eureka.addRoutes(to: &routes)
        var ofConsul = RouteTable<HTTPServer.Operation>()
        consul.door.addRoutes(to: &ofConsul)
        for (method, pattern, operation) in ofConsul.routes {
            routes.add(method, pattern, catalogs?.hearing(operation, at: pattern) ?? operation)
        }
        let transfer = TransferAPI(
            registry: registry, writer: writer, wide: etcd.own.wide, consul: consul.door, leases: leases, clock: clock)
        transfer.addRoutes(to: &routes)
        BackupAPI(transfer: transfer, isOpen: settings.access.isOpen).addRoutes(to: &routes)
        operations.addRoutes(to: &routes)
        LookupDoor(explain: ExplainedLookup(dns: dns).document).addRoutes(to: &routes)
        DescriptionDoor().addRoutes(to: &routes)
        catalogs?.addRoutes(to: &routes)
        ClusterDoor(control: control ?? NoCluster(), counters: counters).addRoutes(to: &routes)
        etcd.addRoutes(to: &routes, looksAtTokens: !settings.access.isOpen)
        makeDashboard(registry, dns.view, rate, revisions, etcd.own.wide, over: routes).addRoutes(to: &routes)
        var rules = access.rules
        rules.initialLoad = guards.initialLoad
        let router = Router(
            routes: routes, manners: Amalgam8Manners(clock: clock), authenticator: access.authenticator,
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
    ) -> Amalgam8Door {
        let answering = AnsweringNames(view)
        let names = DNSNames(
            hasDomain: { answering.isServed($0) }, ofEntry: { answering.of($0) },
            ofService: { answering.of(service: $0, in: $1) })
        return Amalgam8Door(
            registry: registry, writer: writer, leases: leases,
            feed: EventFeed(registry: registry, counters: counters, names: names), names: names)
    }

    /// - Parameter routes: The API routes, which the dashboard calls in-process.
    private func makeDashboard(
        _ registry: Registry, _ view: DNSView, _ rate: QueryRate, _ revisions: RevisionWatch,
        _ wide: WideKeyspace?, over routes: RouteTable<HTTPServer.Operation>
    ) -> DashboardDoor {
        let answering = AnsweringNames(view)
        return DashboardDoor(
            registry: registry, api: InnerCalls(routes),
            manners: DashboardManners(looksAtTokens: !settings.access.isOpen),
            serviceNames: { answering.of(service: $0, in: $1) }, times: revisions.times,
            traffic: { rate.history },
            externalKeys: { () async throws(APIError) -> Registry? in try await wide?.store().registry })
    }
}

extension SocketEndpoint {
    var listenAddress: ListenAddress { ListenAddress(host: host, port: port) }
}
