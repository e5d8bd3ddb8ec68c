import DNSClient
import DNSConnections
package import DNSServer
package import DNSWire
import Logging
package import Metrics
import NIOCore
import NIOPosix
package import ServerRuntime
import ServiceLifecycle
package import Settings

/// The server part that forwards queries for external names to upstream servers.
package struct ForwardingPart: Service, ServerPart, ForwardingProvider {
    package let initialRecursion: RecursionPolicy
    private let forwarder: Forwarder
    /// Supplies the forwarder's upstream servers.
    private let provider: UpstreamProvider
    /// Whether the upstreams come from the host's resolv.conf, and were not configured for regdns.
    private let usesSystemResolvers: Bool
    /// Whether the open file limit allows fewer queries in flight than the settings.
    private let isLimitedByFiles: Bool
    /// Whether stub zones belong to tenants. Their servers then do not degrade the node.
    private let hasTenants: Bool
    private let loopDetector: LoopDetector
    private let rotation: RotationWarning
    private let logger: Logger

    /// The forwarder has no upstreams until `loadUpstreams` is called.
    ///
    /// - Parameter taps: Observers of every forwarded query.
    package init(
        _ settings: ForwardingConfiguration, context: ServerContext, taps: [QueryRecorderFactory], hasTenants: Bool
    ) {
        self.hasTenants = hasTenants
        var configuration = Self.configuration(settings)
        configuration.taps = taps
        configuration.maxInFlight = settings.maxInFlight(memory: context.memory)
        isLimitedByFiles = configuration.maxInFlight < settings.wantedInFlight(memory: context.memory)
        configuration.maxCacheBytes = context.memory.cacheBytes(for: .forwardCache)
        forwarder = Forwarder(configuration: configuration, group: MultiThreadedEventLoopGroup.singleton)
        logger = context.logs.logger("forward")
        provider = UpstreamProvider(settings, forwarder: forwarder, logger: logger)
        loopDetector = LoopDetector(probes: forwarder.loopProbes, logger: logger) { [forwarder] in
            await Self.sendProbe($0, to: $1, over: forwarder.connections)
        }
        initialRecursion = settings.recursion
        usesSystemResolvers = settings.target == .system || settings.target == .file(ResolvConf.systemPath)
        rotation = RotationWarning(listeners: settings.listeners, logger: logger)
    }

    private static func configuration(_ settings: ForwardingConfiguration) -> ForwarderConfiguration {
        var configuration = ForwarderConfiguration(upstreams: [])
        configuration.ndots = settings.ndots
        configuration.cacheSize = settings.cacheSize
        configuration.cacheMinTTL = settings.cacheMinTTL
        configuration.cacheMaxTTL = settings.cacheMaxTTL
        configuration.cacheMaxNegativeTTL = settings.cacheMaxNegativeTTL
        configuration.prefetches = settings.prefetches
        configuration.serveStale = settings.serveStale
        return configuration
    }

    package var queryForwarder: any QueryForwarder { forwarder }

    package func recursion(
        after change: SettingChange
    ) throws(UserError) -> (policy: RecursionPolicy, hasChanged: Bool) {
        let hasChanged = change.concerns(
            ForwardSettings.forward.spec, ForwardSettings.zone.spec, ForwardSettings.allowRecursion.spec)
        return (try ForwardingConfiguration(change.values).recursion, hasChanged)
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        let next = try ForwardingConfiguration(change.values)
        var steps: [SettingChange.Step] = []
        if change.concerns(
            DNSSettings.ndots.spec, ForwardSettings.cacheSize.spec, ForwardSettings.cacheMinTTL.spec,
            ForwardSettings.cacheMaxTTL.spec, ForwardSettings.cacheMaxNegativeTTL.spec,
            ForwardSettings.cachePrefetch.spec, ForwardSettings.serveStale.spec)
        {
            steps.append { [forwarder] in forwarder.use(Self.configuration(next)) }
        }
        if change.concerns(
            ForwardSettings.forward.spec, ForwardSettings.zone.spec, ForwardSettings.caBundle.spec,
            ForwardSettings.policy.spec)
        {
            steps.append(try provider.prepare(next))
        }
        return { [steps] in for step in steps { step() } }
    }

    /// Reads the upstream servers for the first time.
    package func loadUpstreams() throws(UserError) {
        // An unreadable system resolv.conf may be fixed later, but an unreadable file in `--forward` is a configuration
        // error.
        if usesSystemResolvers { provider.reload(acceptsEmptyFile: true) } else { try provider.load() }
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await provider.watchFile() }
                group.addTask { await rotation.watch() }
                group.addTask { await detectLoops() }
                group.addTask { await watchUpstreams() }
            }
        }
    }

    private func watchUpstreams() async {
        var log = UpstreamLog(logger)
        while (try? await Task.sleep(for: UpstreamLog.interval)) != nil {
            // The failures of an outage would otherwise outlast it by up to their whole lifetime in the cache.
            if log.update(upstreams) { forwarder.forgetFailures() }
            log.update(
                dropped: forwarder.counters.dropped, zone: forwarder.lastDroppedZone, limit: forwarder.maxInFlight,
                isLimitedByFiles: isLimitedByFiles)
            forwarder.probeUpstreams()
            for warning in forwarder.refusedNeighbors.update(allowed: forwarder.sharedCache.clients, now: .now) {
                logger.warning("\(warning)")
            }
        }
    }

    private func detectLoops() async {
        var excluded: Set<UpstreamAddress> = []
        while (try? await Task.sleep(for: LoopDetector.interval)) != nil {
            let looping = await loopDetector.check(
                forwarder.upstreamStatistics, coalesced: forwarder.counters.coalesced)
            if looping != excluded { forwarder.exclude(looping) }
            excluded = looping
        }
    }

    /// Sends a loop probe. Its response is irrelevant, and it counts in no upstream's statistics.
    private static func sendProbe(
        _ question: Question, to upstream: UpstreamAddress, over connections: UpstreamConnections
    ) async {
        if case .plain(let address) = upstream {
            var server = NameServer(address)
            (server.attempts, server.attemptTimeout) = (2, LoopDetector.probeTimeout / 2)
            _ = try? await server.query(question, over: .udp)
            return
        }
        let query = ResponseWriter(limit: 512, id: 0, flags: .recursionDesired, question: question, edns: EDNS())
        let deadline = NIODeadline.now() + TimeAmount(LoopDetector.probeTimeout)
        _ = try? await connections.send(query.finish(), to: upstream, deadline: deadline)
    }

    package func reload() async {
        loopDetector.probeSoon()
        provider.reloadTrust()
        provider.reload(acceptsEmptyFile: true)
    }

    package var degradations: [Degradation] {
        let failures = (hasTenants ? forwarder.upstreamStatistics : upstreams).compactMap(\.problem)
        let loops = loopDetector.loops.map(\.description)
        return ([provider.degradation].compactMap { $0 } + loops + failures).map { .init(what: "forwarding", why: $0) }
    }

    package var credentials: [ExpiringCredential] { provider.credentials }
    package var statusWarnings: [String] { forwarder.refusedNeighbors.warnings + rotation.warnings }

    package func metrics() -> [MetricFamily] {
        forwarder.counters.families() + upstreams.metrics + forwarder.connections.statistics.families() + [
            .gauge(
                "regdns_forward_loops", "Forwarding loops that currently exist, counted per upstream and zone.",
                loopDetector.loops.count),
            .counter(
                "regdns_forward_loop_probes_total", "Queries sent to detect a forwarding loop.",
                loopDetector.probeCount),
        ]
    }

    /// The health, latency and errors of every upstream, including those of forward zones and stub zones.
    package var upstreams: [UpstreamStatistics] { forwarder.statisticsWithStubZones }

    /// Removes the cached responses for `name` and all names below it, and returns their number.
    package func flushCache(_ name: OwnerName) -> Int {
        let count = forwarder.flush(name: name)
        logger.info("flushed the forwarding cache", metadata: ["name": "\(name)", "count": "\(count)"])
        return count
    }
}
