import DNSServer
import HTTPAdmin
import HTTPServer
import ServiceLifecycle

/// Runs the DNS server, whose sockets are already bound. At startup, queries wait briefly in the socket buffers for the
/// external store to load.
struct DNSPart: Service, ServerPart {
    let server: DNSServerService
    /// The bound addresses, with the actual port numbers.
    let addresses: [String]
    /// Nil if there is no external store.
    let store: ExternalStoreService?

    func run() async throws {
        await cancelWhenGracefulShutdown { await store?.waitBrieflyUntilReady() }
        try await server.run()
    }

    /// The view is filled slightly after the store or replication reports ready. Clients query as soon as the node is
    /// ready, so readiness must wait for the view too.
    var notReady: String? { server.view.isFilled ? nil : "dns: waiting for the registry to load" }
    var livenessFailures: [String] { server.lostSockets.filter(\.isAll).map { "DNS over UDP: \($0)" } }
    var livenessSignals: [LivenessSignal] { server.livenessSignals }
    var statusFields: [StatusField] {
        server.lostSockets.prefix(1).map { (name: "dns", value: "\($0)") }
            + (server.interfaces.map { [(name: "dns_xdp", value: $0)] } ?? [])
    }
    var degradations: [Degradation] { server.lostSockets.map { .init(what: "dns", why: "\($0)") } }
    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard
            change.concerns(
                DNSSettings.ttl.spec, DNSSettings.minTTL.spec, DNSSettings.priority.spec,
                DNSSettings.hostmaster.spec, DNSSettings.ndots.spec, DNSSettings.roundRobin.spec,
                ForwardSettings.forward.spec, ForwardSettings.allowRecursion.spec,
                RegistrySettings.namespaceClients.spec)
        else { return nil }
        return { [server] in
            server.use(ViewConfiguration(change.settings), allowRecursion: change.settings.recursionClients)
        }
    }

    func metrics() -> [MetricFamily] { ServerMetrics.dns(server) }
    func add(to line: inout StartupLine) { line.dns = addresses }
}
