import APISupport
import AccessControl
import Catalogs
import ClusterNode
import ConsulAPI
import DNSForwarder
import DNSHosts
import DNSServer
import DNSZones
import Dashboard
import EncryptedDNS
import EtcdAPI
import HTTPAdmin
import HTTPServer
import HealthChecks
import KubernetesDNS
import Logging
import NIOCore
import NIOPosix
import Persistence
import RegistryService
import RegistryStore
import ServerRuntime
import Settings
import Telemetry
import UnixSignals

/// The composition root: builds all server components from the settings, wires them together and runs them until
/// shutdown.
///
/// `run` first creates the components and opens their sockets, so that an invalid setting or an unavailable port aborts
/// startup. It then adds them to `parts`, which runs them and aggregates their status.
struct Composition: Sendable {
    let settings: ServeSettings
    let context: ServerContext
    /// The SIGHUP signals received since the process started.
    let hangups: UnixSignalsSequence
    /// The service manager, such as systemd, that started the process and receives its status notifications.
    let manager: ServiceManager
    let activeSettings: ActiveSettings
    let leases: LeasePolicy
    /// The Consul API and the DNS server share its member list.
    let consulAgent: ConsulAgent
    /// Shared by all HTTP listeners.
    let httpCounters = HTTPCounters()
    /// Nil if tracing is disabled.
    let traces: TraceExporter?
    let clock = RegistryClock.system

    var logs: LogFactory { context.logs }
    var parts: ServerParts { context.parts }

    /// How long in-flight requests may take to finish after the lame duck period.
    private static let drainTime: Duration = .seconds(15)

    /// - Parameter read: Reads all settings again, as at startup. See `ActiveSettings`.
    init(
        _ loaded: ActiveSettings.Loaded, logs: LogFactory, hangups: UnixSignalsSequence, manager: ServiceManager,
        read: @escaping @Sendable () async throws(UserError) -> ActiveSettings.Loaded?
    ) {
        settings = loaded.settings
        consulAgent = settings.consulAgent
        self.hangups = hangups
        self.manager = manager
        let context = ServerContext(
            node: settings.node, logs: logs, parts: ServerParts(statusOrder: .statusFields, metricsOrder: .metrics),
            connectionLimiter: ConnectionLimiter(
                maxOutgoingSockets: ForwardingPart.maxOutgoingSockets + settings.health.probeSlots,
                logger: logs.loggerForEventLoops("listeners")),
            sockets: settings.sockets, memory: settings.memoryPlan)
        self.context = context
        leases = LeasePolicy(settings.registry.leaseBounds)
        activeSettings = ActiveSettings(
            loaded, parts: context.parts, logs: logs, logger: logs.logger("main"), read: read)
        traces = settings.traces.map { TraceExporter($0, context: context) }
    }

    func run() async throws {
        let log = logs.logger("main")
        for warning in settings.warnings { log.warning("\(warning)") }
        // Nothing on this loop waits for a lock, so the monitor keeps running when other components hang.
        let monitorLoop = ServerContext.operatorLoops.next()
        manager.follow(on: monitorLoop) { [parts] in parts.livenessFailures.isEmpty }

        let registry = makeRegistry()
        let report = RegistryReport(
            registry, store: settings.store.kind.name, domains: settings.dns.tenants.defaultTenant.domains,
            logger: logs.logger("store"))
        let data = try makeData(registry)
        let discards = DiscardRecorder(
            registry, directory: data?.persister.directory, logger: logs.logger("replication"))
        let queryLog = try QueryLogWriter(settings.telemetry, context: context)
        let dnstap = try DnstapPart(settings.telemetry, context: context)
        let forwarding = ForwardingPart(settings.forwarding, context: context, taps: dnstap.map { [$0.tap] } ?? [])
        let kubernetesDNS = KubernetesDNSPart(settings.kubernetesDNS, context: context, clock: clock)
        let dns = makeDNS(registry, forwarding, kubernetesDNS, taps: [queryLog.tap, dnstap?.tap].compactMap(\.self))
        let zones = try ZoneFiles(settings.zones, context: context, view: dns.view)
        try forwarding.loadUpstreams()
        let hosts = HostsPart(settings.hosts, context: context, server: dns.server)
        try await dns.bind()
        let store = ExternalStoreService(
            settings.store, context: context, registry: registry, view: dns.view, clock: clock,
            unreadSettings: settings.unreadSettings)
        dns.delayServing { await store?.waitBrieflyUntilReady() }
        let gossip = try await GossipService.start(
            settings.gossip, context: context, registry: registry, view: dns.view, protection: dns.server.protection,
            dataDirectory: settings.data?.directory, resolvers: { [settings] in settings.forwarding.resolvers() },
            clock: clock)
        let access = try AccessControl(settings.access, clock: clock, logger: logs.logger("access"))
        let guards = makeGuards(access, dns.view)
        let encryptedDNS = try await EncryptedDNSPart(
            settings.encryptedDNS, context: context, dns: dns.server, browserGuard: guards.browserGuard)
        let etcd = try await EtcdPart.start(
            settings.etcd, context: context,
            storage: EtcdPart.Storage(
                registry: registry, externalWriter: store?.store, durability: data?.persister,
                externalEtcd: store?.etcdAccess, revisionMark: try await gossip?.chooseRevisionMark()),
            authenticator: settings.access.isOpen ? nil : access, guards: guards, tls: settings.http.tls, clock: clock)
        let metrics = try await MetricsPort.start(
            settings.http, context: context, guards: guards, counters: httpCounters, clock: clock)
        let announcement = makeAnnouncer(logger: log)
        let untraced: any RegistryWriter = store?.store ?? data?.writer(registry) ?? registry
        let writer = traces == nil ? untraced : TracedWriter(writer: untraced)
        let authoritative = try makeAuthoritativeParts(dns.server, registry, writer, gossip)
        let health = makeHealth(registry, writer, gossip, store, dns.view)
        let discovery = try CatalogsPart(
            settings.discovery,
            context: SourceContext(
                server: context, registry: registry, writer: writer, clock: clock, names: dns.view, health: health,
                cluster: gossip,
                hasExternalStore: settings.store.kind.isExternal))
        let consul = makeConsul(registry, writer, gossip, health, store)
        let rate = QueryRate(dns.server, historyPoints: TrafficSample.maxCount)
        let revisions = RevisionSampler(registry: registry)
        let http = makeHTTP(
            registry, writer: writer, dns.server, etcd.tenants, gossip, access, health, consul, discovery, rate,
            revisions, guards, forwarding: forwarding, encryptedDNS: encryptedDNS
        ) {
            gossip?.listening($0)
            // Not earlier, so that a failure to start remains a single line.
            DevelopmentBuildNotice()?.log(to: log)
            announcement.listening()
        }

        // Parts start in this order and stop in reverse: each stops after all those below it have finished.
        parts.add(context.connectionLimiter)
        parts.add(manager.isPresent ? ServiceManagerReporter(manager: manager, parts: parts) : nil)
        parts.add(activeSettings)
        parts.add(RegistrySettingsPart(registry: registry, leases: leases))
        // Stops late, so that the final writes of other parts are persisted.
        parts.add(data)
        // Stops after all APIs, so that peers are notified of the departure once this node has stopped serving.
        parts.add(gossip ?? StandaloneNode())
        parts.add(gossip?.replicationPart)
        parts.add(gossip == nil ? nil : discards)
        parts.add(
            ExpiryLoop(registry: gossip == nil ? registry : nil, directories: etcd.tenants, writer: store?.store))
        parts.add(consul)
        parts.add(MembersPart(api: consul.api, context: context))
        parts.add(report)
        parts.add(makeMemoryReport(registry))
        parts.add(access)
        parts.add(guards)
        parts.add(rate)
        parts.add(revisions)
        parts.add(
            ReloadHandler(signals: hangups, parts: parts, manager: manager, logger: log) { [activeSettings] in
                await activeSettings.reloadSettings()
            })
        parts.add(makeHangMonitor(registry, dns.view, on: monitorLoop))
        parts.add(forwarding)
        parts.add(ListenerTLSPart(settings.http, context: context))
        parts.add(queryLog)
        parts.add(dnstap)
        parts.add(traces)
        parts.add(zones)
        parts.add(hosts)
        parts.add(kubernetesDNS)
        parts.add(store)
        parts.add(store?.etcdAccess?.fullKeyspace.map(FullKeyspacePart.init))
        // Stops before the external store and the cluster, which its writes need.
        parts.add(health)
        parts.add(discovery)
        parts.add(try ServiceFilePart(settings.consulFiles, api: consul.api, context: context))
        parts.add(etcd)
        parts.add(metrics)
        parts.add(announcement)
        parts.add(http)
        // These stop after the DNS server, so that the zone serials that they save are final.
        for part in authoritative { parts.add(part) }
        parts.add(dns.server.protection)
        parts.add(dns)
        parts.add(encryptedDNS)
        parts.add(DevelopmentBuildNotice())
        parts.add(LameDuck(duration: settings.runtime.lameDuck, readiness: parts.readiness, logger: log))

        // `ServiceGroup` logs every step at info level, but only its warnings and errors are of interest.
        var lifecycleLogger = logs.logger("lifecycle")
        lifecycleLogger.logLevel = max(lifecycleLogger.logLevel, .warning)
        try await parts.run(until: [.sigterm, .sigint], drainTime: Self.drainTime, logger: lifecycleLogger) {
            [manager] in
            manager.stopping(within: $0)
        }
        log.info("stopped")
    }
}
