import APISupport
import DNSServer
import DNSWire
import FeatureAPI
import HTTPAdmin
import HTTPServer
import HealthChecks
import Logging
import NIOCore
import RegistryService
import RegistryStore
import ServerRuntime
import Settings
import UnixSignals

/// The composition root: creates the services that features share, lets each feature add to them, and runs the result.
struct Composition: Sendable {
    private let settings: ServeSettings
    private let context: ServerContext
    /// The SIGHUP signals received since the process started.
    private let hangups: UnixSignalsSequence
    /// The service manager, such as systemd, that started the process and receives its status notifications.
    private let manager: ServiceManager
    private let activeSettings: ActiveSettings
    private let clock = RegistryClock.system

    private var plan: ServerPlan { settings.plan }
    private var logs: LogFactory { context.logs }
    private var parts: ServerParts { context.parts }

    /// How long in-flight requests may take to finish after the lame duck period.
    private static let drainTime: Duration = .seconds(15)

    /// - Parameter read: Reads all settings again, as at startup. See `ActiveSettings`.
    init(
        _ loaded: ActiveSettings.Loaded, logs: LogFactory, hangups: UnixSignalsSequence, manager: ServiceManager,
        read: @escaping @Sendable () async throws(UserError) -> ActiveSettings.Loaded?
    ) {
        settings = loaded.settings
        self.hangups = hangups
        self.manager = manager
        let plan: ServerPlan = settings.plan
        let outgoing: Int = plan.maxOutgoingSockets.reduce(plan.health.probeSlots) { $0 + $1(plan.memory) }
        let limiter = ConnectionLimiter(maxOutgoingSockets: outgoing, logger: logs.loggerForEventLoops("listeners"))
        context = ServerContext(
            node: plan.runtime.node, logs: logs, parts: ServerParts(statusOrder: .statusFields, metricsOrder: .metrics),
            connectionLimiter: limiter, sockets: settings.sockets, listeners: settings.listeners, memory: plan.memory)
        activeSettings = ActiveSettings(
            loaded, parts: context.parts, logs: logs, logger: logs.logger("main"), read: read)
    }

    /// Runs the server until shutdown.
    func run() async throws {
        let log = logs.logger("main")
        for warning in settings.warnings { log.warning("\(warning)") }
        let monitorLoop: any EventLoop = ServerContext.monitorLoop
        manager.follow(on: monitorLoop) { [parts] in parts.livenessFailures.isEmpty }

        for part in try await assemble(monitorLoop: monitorLoop, logger: log) { parts.add(part) }
        parts.add(DevelopmentBuildNotice())
        parts.add(LameDuck(duration: plan.runtime.lameDuck, readiness: parts.readiness, logger: log))

        // `ServiceGroup` logs every step at info level, but only its warnings and errors are of interest.
        var lifecycleLogger = logs.logger("lifecycle")
        lifecycleLogger.logLevel = max(lifecycleLogger.logLevel, .warning)
        try await parts.run(until: [.sigterm, .sigint], drainTime: Self.drainTime, logger: lifecycleLogger) {
            [manager] in
            manager.stopping(within: $0)
        }
        log.info("stopped")
    }

    /// Creates all parts and opens their sockets, and returns them in start order.
    private func assemble(monitorLoop: any EventLoop, logger: Logger) async throws(UserError) -> [any ServerPart] {
        try context.missingAddresses.checkAnyExists(inherited: context.sockets)
        var features: [any Feature] = settings.features
        let server: Server = makeServer()
        for index in features.indices { try features[index].prepare(server) }
        // The report warns about stored data that exceeds the limit, so it follows the load.
        server.add(
            MemoryReport(
                plan.runtime.memoryLimit, plan: context.memory, registry: server.registry,
                connections: context.connectionMemory, logger: logs.logger("store")))
        for api in plan.absentAPIs { server.add(AbsentAPINotice(api, in: server.registry, plan: plan, logger: logger)) }
        let dns: DNSPart = makeDNS(server)
        for index in features.indices { try await features[index].connect(server, dns: dns) }
        try await dns.bind()
        let services: SharedServices = makeServices(server, dns.server)
        server.add(dns.server.protection, .dns)
        server.add(dns, .dns)
        server.add(dns.server.streams.map { DNSClientLimit(plan.dnsClientLimit, connections: $0.clientLimit) }, .dns)
        for index in features.indices { try await features[index].start(server, services) }

        server.add(NodeLocator(server, dns: dns, writer: services.writer), .writers)
        let registry: Registry = server.registry
        server.add(ExpiryLoop(registry: server.cluster == nil ? registry : nil, others: server.deadlines))
        server.add(
            ReloadHandler(signals: hangups, parts: parts, manager: manager, logger: logger) { [activeSettings] in
                await activeSettings.reloadSettings()
            })
        server.add(
            HangMonitor(
                parts, locks: ["registry lock": { _ = registry.revision }, "DNS view lock": { _ = dns.view.counts }],
                eventLoop: monitorLoop, logger: logs.loggerForEventLoops("watch")))
        addHTTPPort(to: server, guards: services.guards, logger: logger)
        return server.orderedParts
    }

    private func makeServer() -> Server {
        var limits = RegistryLimits(context.memory)
        limits.namespaceCapacity = plan.registry.namespaceCapacity
        if plan.hasHistory, context.memory.limit != nil { limits.feedBytes -= context.memory.changeHistoryBytes }
        limits.hasTenants = !plan.isOpen
        limits.apis = plan.apiProfiles
        let registry = Registry(
            layout: plan.dns.layout, node: context.node, origin: .random(in: 1 ... .max), limits: limits, clock: clock,
            isMirror: plan.store.isExternal, region: plan.dns.localities.node?.region)
        let server = Server(
            plan: plan, context: context, registry: registry, clock: clock, unreadSettings: settings.unreadSettings)
        server.http.status = parts.providers { [activeSettings] in activeSettings.warnings }
        server.add(context.connectionLimiter, .runtime)
        server.add(context.missingAddresses, .runtime)
        server.add(manager.isPresent ? ServiceManagerReporter(manager: manager, parts: parts) : nil, .runtime)
        server.add(activeSettings, .runtime)
        let credentials = CredentialReport(
            credentials: { [parts] in parts.credentials }, now: { [clock] in clock.unixMilliseconds() / 1_000 },
            logger: logs.logger("main"))
        server.http.status.expiringCredentials = { credentials.summaries }
        server.add(credentials)
        server.add(RegistrySettingsPart(registry: registry, leases: server.leases), .runtime)
        let (domains, logger) = (plan.dns.tenants.defaultTenant.domains, logs.logger("store"))
        server.add(RegistryReport(registry, store: plan.store.rawValue, domains: domains, logger: logger))
        return server
    }

    private func makeDNS(_ server: Server) -> DNSPart {
        guard let forwarding = server.forwarding else { preconditionFailure("every build has ForwardingFeature") }
        return DNSPart(
            plan.dns, context: context, registry: server.registry, clock: clock, forwarding: forwarding,
            taps: server.queryTaps, lookupFilters: server.lookupFilters, nameSchemes: server.nameSchemes,
            sites: server.sites)
    }

    private func makeServices(_ server: Server, _ dns: DNSServerService) -> SharedServices {
        let unscoped: any RegistryWriter = server.tracedWriter(server.storeWriter)
        let writer: any RegistryWriter = plan.isOpen ? unscoped : ScopedWriter(unscoped)
        let guards = ListenerGuards(
            plan.http, context: context, advertisedHosts: plan.advertisedHosts,
            domains: plan.registryDomains.map(\.textWithoutFinalDot), clock: clock,
            verifiesSecret: { [access = accessPolicy(of: server)] in access.verifiesSecret($0) })
        let sharing: HealthService.Sharing =
            server.externalStore.map { .externalStore($0.store, isWritableByClients: plan.store == .etcd) }
            ?? server.cluster.map { .gossip($0.nodeMembership) } ?? .standalone
        let health = HealthService(
            plan.health, context: context, registry: server.registry, writer: writer, sharing: sharing,
            defaultTTL: plan.dns.ttl, clock: clock)
        let queryRate = QueryRate(dns)
        server.add(guards)
        server.add(queryRate)
        let served = ServedNames(dns.view)
        server.add(
            ServiceMetrics(
                server.registry, viewed: { served.withheld.viewed($0) },
                countReturned: { served.routing(of: $0)?.count(where: \.isReturned) },
                hasDomain: { served.isServed($0) }))
        server.add(ListenerTLSPart(plan.http, context: context))
        server.add(health, .writers)
        return SharedServices(dns: dns, writer: writer, health: health, guards: guards, queryRate: queryRate)
    }

    private func addHTTPPort(to server: Server, guards: ListenerGuards, logger: Logger) {
        let (http, registry, access) = (server.http, server.registry, accessPolicy(of: server))
        var rules: RequestRules = access.rules
        rules.completeness = registry.completeness
        rules.serviceReads = http.serviceReads
        rules.canWriteNow = { registry.canWriteNow }
        rules.scopedAccess = { [scopeRules = http.scopeRules] in
            ScopedAccess($0, in: $1, of: registry, rules: scopeRules)
        }
        let router = Router(
            routes: http.routes, dialect: Amalgam8Dialect(clock: clock), authenticator: access.authenticator,
            rules: rules, counters: http.counters, warnings: WarningLimiter(now: clock.monotonicMilliseconds),
            tracer: http.tracer, logger: logs.logger("http"))
        let announcer = StartupAnnouncer(
            StartupLine(node: context.node, domain: plan.dns.domain.textWithoutFinalDot, store: plan.store.rawValue),
            storageLocation: plan.storageLocation, parts: parts, manager: manager, logger: logger)
        let port = HTTPPart(
            plan.http, context: context, responder: http.interceptors.reduce(router) { $1($0) }, guards: guards,
            counters: http.counters, hangReport: http.hangReport, bodyBytesByPath: http.bodyLimits
        ) { [cluster = server.cluster] in
            cluster?.listening($0)
            // Not earlier, so that a failure to start remains a single line.
            DevelopmentBuildNotice()?.log(to: logger)
            announcer.listening()
        }
        server.add(server.responses, .apis)
        server.add(announcer, .apis)
        server.add(port, .apis)
    }

    private func accessPolicy(of server: Server) -> any AccessPolicy {
        guard let access = server.access else { preconditionFailure("every build has AccessFeature") }
        return access
    }
}
