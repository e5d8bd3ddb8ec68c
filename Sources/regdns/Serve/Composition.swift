import APISupport
import DNSServer
import HTTPServer
import Logging
import NIOCore
import NIOPosix
import Persistence
import RegistryStore
import UnixSignals

/// The composition root: builds all server components from the settings, wires them together and runs them until
/// shutdown.
///
/// `run` first creates the components and opens their sockets, so that an invalid setting or an unavailable port aborts
/// startup. It then adds them to `parts`, which runs them and aggregates their status.
struct Composition: Sendable {
    let settings: ServeSettings
    let logs: LogFactory
    /// The SIGHUP signals received since the process started.
    let hangups: UnixSignalsSequence
    /// The service manager, such as systemd, that started the process and receives its status notifications.
    let manager: ServiceManager
    let activeSettings: ActiveSettings
    let leases: LeasePolicy
    let listeners: ConnectionLimiter
    let parts: ServerParts
    /// Shared by all HTTP listeners.
    let httpCounters = HTTPCounters()
    /// Nil if tracing is disabled.
    let traces: TraceExporter?
    let clock = RegistryClock.system

    /// How long in-flight requests may take to finish after the lame duck period.
    private static let drainTime: Duration = .seconds(15)

    /// - Parameter read: Reads all settings again, as at startup. See `ActiveSettings`.
    init(
        _ settings: ActiveSettings.Settings, logs: LogFactory, hangups: UnixSignalsSequence, manager: ServiceManager,
        read: @escaping @Sendable () async throws(UserError) -> ActiveSettings.Settings?
    ) {
        self.settings = settings.settings
        self.logs = logs
        self.hangups = hangups
        self.manager = manager
        parts = ServerParts()
        leases = LeasePolicy(settings.settings.leaseBounds)
        activeSettings = ActiveSettings(settings, parts: parts, logs: logs, logger: logs.logger("main"), read: read)
        traces = settings.settings.traces.map {
            TraceExporter($0, node: settings.settings.node, logger: logs.logger("traces"))
        }
        listeners = ConnectionLimiter(
            maxOutgoingSockets: ForwardingPart.maxOutgoingSockets, logger: logs.loggerForEventLoops("listeners"))
    }

    /// The event loops of the HTTP listeners and the hang monitor.
    ///
    /// Nothing on these loops waits for a lock, so a deadlocked server can still report its state. Requests are handled
    /// in tasks, so a few loops are enough.
    static let operatorLoops = MultiThreadedEventLoopGroup(numberOfThreads: max(1, System.coreCount / 4))

    func run() async throws {
        let log = logs.logger("main")
        for warning in settings.warnings { log.warning("\(warning)") }
        // Nothing on this loop waits for a lock, so the monitor keeps running when other components hang.
        let watchLoop = Self.operatorLoops.next()
        manager.follow(on: watchLoop) { [parts] in parts.livenessFailures.isEmpty }

        let registry = makeRegistry()
        let report = RegistryReport(registry, settings, logger: logs.logger("store"))
        let data = try makeData(registry)
        let discards = DiscardRecorder(registry, directory: data?.keeper.directory, logger: logs.logger("replication"))
        let questions = try QueryLogWriter(settings, logs: logs)
        let dnstap = try DnstapPart(settings.dnstap, node: settings.node, logger: logs.logger("dnstap"))
        let forwarding = ForwardingPart(settings, taps: dnstap.map { [$0.tap] } ?? [], log: logs.logger("forward"))
        let dns = makeDNS(registry, forwarding, [questions.tap, dnstap?.tap].compactMap(\.self))
        let zones = ZoneFiles(settings.zones, view: dns.view, logger: logs.logger("zones"))
        try zones.loadFirst()
        try forwarding.begin()
        let dnsAddresses = try await bind(dns)
        let store = makeStore(registry, dns.view)
        let gossip = try await makeGossip(registry, dns.view)
        let access = try AccessControl(settings.access, clock: clock, logger: logs.logger("access"))
        let guards = ListenerGuards(settings, access, dns.view, clock: clock, logger: logs.loggerForEventLoops("http"))
        let etcd = try await makeEtcd(
            registry, store, data, mark: try await gossip?.chooseRevisionMark(),
            gate: settings.access.isOpen ? nil : access, guards: guards)
        let metrics = try await makeMetricsPort(guards)
        let announcement = StartupAnnouncer(parts, settings, manager, logger: log)
        let untraced: any RegistryWriter = store?.store ?? data?.writer(registry) ?? registry
        let writer = traces == nil ? untraced : TracedWriter(writer: untraced)
        let catalogs = try makeCatalogs(registry, writer: writer, gossip, dns.view)
        let consul = ConsulPart(
            registry, writer: writer, settings, gossip, clock: clock, logger: logs.logger("consul"))
        let rate = QueryRate(dns)
        let revisions = RevisionSampler(registry: registry)
        let http = makeHTTP(
            registry, writer: writer, dns, etcd.tenants, gossip, access, consul, catalogs, rate, revisions, guards
        ) {
            gossip?.listening($0)
            announcement.listening()
        }

        // Parts start in this order and stop in reverse: each stops after all those below it have finished.
        parts.add(listeners)
        parts.add(manager.isThere ? ServiceManagerReporter(manager: manager, parts: parts) : nil)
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
        parts.add(report)
        parts.add(access)
        parts.add(guards)
        parts.add(rate)
        parts.add(revisions)
        parts.add(
            ReloadHandler(signals: hangups, logger: log, parts: parts, settings: activeSettings, manager: manager))
        parts.add(
            HangMonitor(
                parts, registry: registry, view: dns.view, eventLoop: watchLoop,
                logger: logs.loggerForEventLoops("watch")))
        parts.add(forwarding)
        parts.add(settings.tls.map { ListenerTLSPart(tls: $0, logger: log) })
        parts.add(questions)
        parts.add(dnstap)
        parts.add(traces)
        parts.add(zones)
        parts.add(store)
        parts.add(store?.connection.etcd?.wide.map(WideKeyspacePart.init))
        parts.add(catalogs)
        parts.add(etcd)
        parts.add(metrics)
        parts.add(announcement)
        parts.add(http)
        parts.add(DNSPart(server: dns, addresses: dnsAddresses, store: store))
        parts.add(LameDuck(time: settings.lameDuck, readiness: parts.readiness, logger: log))

        // `ServiceGroup` logs every step at info level, but only its warnings and errors are of interest.
        var quiet = logs.logger("lifecycle")
        quiet.logLevel = max(quiet.logLevel, .warning)
        try await parts.run(until: [.sigterm, .sigint], drainTime: Self.drainTime, logger: quiet) { [manager] in
            manager.stopping(within: $0)
        }
        log.info("stopped")
    }

    // MARK: Components

    private func makeRegistry() -> Registry {
        var limits = RegistryLimits()
        limits.namespaceCapacity = settings.namespaceCapacity
        limits.hasTenants = !settings.access.isOpen
        return Registry(
            layout: settings.layout, node: settings.node,
            origin: .random(in: 1 ... .max), limits: limits, clock: clock,
            isMirror: settings.store.account.isExternal)
    }

    private func makeData(_ registry: Registry) throws(UserError) -> DataService? {
        guard let data = settings.data else { return nil }
        return try DataService(data, registry: registry, clock: clock, logger: logs.logger("data"))
    }
}
