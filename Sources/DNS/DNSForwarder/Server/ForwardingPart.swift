import DNSServer
import HTTPAdmin
import HTTPServer
import Logging
import NIOPosix
import ServiceLifecycle

/// The server component that forwards queries for external names to upstream servers.
struct ForwardingPart: ServerPart {
    let forwarder: Forwarder
    /// Supplies the forwarder's upstream servers.
    let source: UpstreamProvider
    /// Whether the upstreams come from the host's resolv.conf, and were not configured for regdns.
    private let usesSystemResolvers: Bool

    /// The maximum number of forwarded queries in flight. Each uses its own socket.
    static var maxOutgoingSockets: Int { ProcessLimits.shareOfOpenFiles(most: 512) }

    /// The forwarder has no upstreams until `begin` is called.
    ///
    /// - Parameter taps: Observers of every forwarded query.
    init(_ settings: ServeSettings, taps: [QueryTap], log: Logger) {
        var configuration = Self.configuration(settings)
        configuration.taps = taps
        forwarder = Forwarder(configuration: configuration, group: MultiThreadedEventLoopGroup.singleton)
        source = UpstreamProvider(settings, forwarder: forwarder, logger: log)
        usesSystemResolvers = settings.forward == .file(ServeSettings.resolverFile)
    }

    private static func configuration(_ settings: ServeSettings) -> ForwarderConfiguration {
        var configuration = ForwarderConfiguration(upstreams: [])
        configuration.ndots = settings.ndots
        configuration.cacheSize = settings.cacheSize
        configuration.cacheMinTTL = settings.cacheMinTTL
        configuration.cacheMaxTTL = settings.cacheMaxTTL
        configuration.serveStale = settings.serveStale
        configuration.maxInFlight = maxOutgoingSockets
        return configuration
    }

    func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        var steps: [SettingChange.Step] = []
        if change.concerns(
            DNSSettings.ndots.spec, ForwardSettings.cacheSize.spec, ForwardSettings.cacheMinTTL.spec,
            ForwardSettings.cacheMaxTTL.spec, ForwardSettings.serveStale.spec)
        {
            steps.append { [forwarder] in forwarder.use(Self.configuration(change.settings)) }
        }
        if change.concerns(ForwardSettings.forward.spec, ForwardSettings.policy.spec) {
            steps.append(try source.prepare(change.settings))
        }
        return { [steps] in for step in steps { step() } }
    }

    func begin() throws(UserError) {
        // An unreadable system resolv.conf may be fixed later, but an unreadable file in `--forward` is a configuration
        // error.
        if usesSystemResolvers { source.reload(acceptsEmptyFile: true) } else { try source.load() }
    }

    var service: (any Service)? { source }
    func reload() async { source.reload(acceptsEmptyFile: true) }

    var degradations: [Degradation] {
        let silent = forwarder.silentUpstreams.map { "upstream \(SocketEndpoint.text(of: $0)) is not responding" }
        return ([source.trouble].compactMap { $0 } + silent).map { .init(what: "forwarding", why: $0) }
    }

    func metrics() -> [MetricFamily] { ServerMetrics.forwarder(forwarder.counters) }
}
