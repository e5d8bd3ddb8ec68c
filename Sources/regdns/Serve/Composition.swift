import DNSServer
import HTTPServer
import Logging
import NIOCore
import NIOPosix
import Persistence
import RegistryStore
import UnixSignals

/// The server: all parts built from the settings, wired together, and run until it is told to stop.
///
/// `run` makes first what others need at hand, so that whatever is wrong with the settings or in the way of a socket
/// ends the start. Then it adds the parts to `parts`, which runs them and speaks for them.
struct Composition: Sendable {
    let settings: ServeSettings
    let logs: LogFactory
    /// SIGHUP since the start of the process.
    let hangups: UnixSignalsSequence
    /// Who has started the process, and hears how the server is.
    let manager: ServiceManager
    let inForce: SettingsInForce
    let leases: LeasePolicy
    let listeners: Listeners
    let parts: ServerParts
    /// Of all ports of the HTTP dialects.
    let httpCounters = HTTPCounters()
    /// Nil: requests have no traces.
    let traces: TraceExporter?
    let clock = RegistryClock.system

    /// How long requests under way may take after the lame duck time.
    private static let drainTime: Duration = .seconds(15)

    /// - Parameter read: reads all settings again, as at the start: see `SettingsInForce`.
    init(
        _ settings: SettingsInForce.Settings, logs: LogFactory, hangups: UnixSignalsSequence, manager: ServiceManager,
        read: @escaping @Sendable () async throws(UserError) -> SettingsInForce.Settings?
    ) {
        self.settings = settings.settings
        self.logs = logs
        self.hangups = hangups
        self.manager = manager
        parts = ServerParts()
        leases = LeasePolicy(settings.settings.leaseBounds)
        inForce = SettingsInForce(settings, parts: parts, logs: logs, logger: logs.logger("main"), read: read)
        traces = settings.settings.traces.map {
            TraceExporter($0, node: settings.settings.node, logger: logs.logger("traces"))
        }
        listeners = Listeners(socketsMax: ForwardingPart.socketsMax, logger: logs.loggerForEventLoops("listeners"))
    }

    /// The event loops of the HTTP listeners and of the watch over all others. Nothing on them waits for a lock, so
    /// that a server that hangs can still say so. Requests are answered by tasks: a few loops carry them all.
    static let operatorLoops = MultiThreadedEventLoopGroup(numberOfThreads: max(1, System.coreCount / 4))

    func run() async throws {
        let log = logs.logger("main")
        for warning in settings.warnings { log.warning("\(warning)") }
        // On it nothing waits for a lock, so that what hangs shows there, and the watch itself does not.
        let watchLoop = Self.operatorLoops.next()
        manager.follow(on: watchLoop) { [parts] in parts.notAlive.isEmpty }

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
        let announcement = Announcement(parts, settings, manager, logger: log)
        let untraced: any RegistryWriter = store?.store ?? data?.writer(registry) ?? registry
        let writer = traces == nil ? untraced : TracedWriter(writer: untraced)
        let catalogs = try makeCatalogs(registry, writer: writer, gossip, dns.view)
        let consul = ConsulPart(
            registry, writer: writer, settings, gossip, clock: clock, logger: logs.logger("consul"))
        let rate = QueryRate(dns)
        let revisions = RevisionWatch(registry: registry)
        let http = makeHTTP(
            registry, writer: writer, dns, etcd.tenants, gossip, access, consul, catalogs, rate, revisions, guards
        ) {
            gossip?.listening($0)
            announcement.listening()
        }

        // In the order of the start. At the end each part is stopped when all below it have ended.
        parts.add(listeners)
        parts.add(manager.isThere ? ManagerReport(manager: manager, parts: parts) : nil)
        parts.add(inForce)
        parts.add(RegistryRules(registry: registry, leases: leases))
        // What the others still write is kept.
        parts.add(data)
        // Behind all doors: the other nodes hear that this one goes when it answers nobody any more.
        parts.add(gossip ?? LoneNode())
        parts.add(gossip?.replicationDoor)
        parts.add(gossip == nil ? nil : discards)
        parts.add(
            ExpiryLoop(registry: gossip == nil ? registry : nil, directories: etcd.tenants, writer: store?.store))
        parts.add(consul)
        parts.add(report)
        parts.add(access)
        parts.add(guards)
        parts.add(rate)
        parts.add(revisions)
        parts.add(Reloading(signals: hangups, logger: log, parts: parts, settings: inForce, manager: manager))
        parts.add(
            HangWatch(
                parts, registry: registry, view: dns.view, eventLoop: watchLoop,
                logger: logs.loggerForEventLoops("watch")))
        parts.add(forwarding)
        parts.add(settings.tls.map { ListenerTLSPart(tls: $0, logger: log) })
        parts.add(questions)
        parts.add(dnstap)
        parts.add(traces)
        parts.add(zones)
        parts.add(store)
        parts.add(store?.connection.etcd?.wide.map(WideFollowing.init))
        parts.add(catalogs)
        parts.add(etcd)
        parts.add(metrics)
        parts.add(announcement)
        parts.add(http)
        parts.add(DNSPart(server: dns, addresses: dnsAddresses, store: store))
        parts.add(LameDuck(time: settings.lameDuck, readiness: parts.readiness, logger: log))

        // The group tells each step at info; people want to know of its trouble only.
        var quiet = logs.logger("lifecycle")
        quiet.logLevel = max(quiet.logLevel, .warning)
        try await parts.run(until: [.sigterm, .sigint], drainTime: Self.drainTime, logger: quiet) { [manager] in
            manager.stopping(within: $0)
        }
        log.info("stopped")
    }

    // MARK: Parts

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

extension Duration {
    /// Whole milliseconds, cut.
    var wholeMilliseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds &* 1_000 &+ attoseconds / 1_000_000_000_000_000
    }
}
