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
        await cancelWhenGracefulShutdown { await store?.waitShortlyUntilReady() }
        try await server.run()
    }

    /// The view is filled slightly after the store or replication reports ready. Clients query as soon as the node is
    /// ready, so readiness must wait for the view too.
    var notReady: String? { server.view.isFilled ? nil : "dns: waiting for the registry to load" }
    var notAlive: [String] { server.lostSockets.filter(\.isAll).map { "DNS over UDP: \($0)" } }
    var signsOfLife: [LifeSign] { server.signsOfLife }
    var facts: [Fact] {
        server.lostSockets.prefix(1).map { (name: "dns", value: "\($0)") }
            + (server.interfaces.map { [(name: "dns_xdp", value: $0)] } ?? [])
    }
    var degradations: [OperationsDoor.Degradation] { server.lostSockets.map { .init(what: "dns", why: "\($0)") } }
    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard
            change.concerns(
                AnswerSettings.ttl.spec, AnswerSettings.minTTL.spec, AnswerSettings.priority.spec,
                AnswerSettings.hostmaster.spec, AnswerSettings.ndots.spec, AnswerSettings.roundRobin.spec,
                ForwardSettings.forward.spec, ForwardSettings.allowRecursion.spec,
                RegistrySettings.namespaceClients.spec)
        else { return nil }
        return { [server] in
            server.use(ViewConfiguration(change.settings), allowRecursion: change.settings.recursionClients)
        }
    }

    func metrics() -> [MetricFamily] { ServerMetrics.dns(server) }
    func add(to line: inout StartLine) { line.dns = addresses }
}
