import DNSServer
import HTTPAdmin
import HTTPServer
import ServiceLifecycle

/// The DNS, bound to its addresses. At the start, questions wait in the sockets until the store's content is there, for
/// a short time.
struct DNSPart: Service, ServerPart {
    let server: DNSServerService
    /// With their real ports.
    let addresses: [String]
    /// Nil when the names are in this process.
    let store: ExternalStoreService?

    func run() async throws {
        await cancelWhenGracefulShutdown { await store?.waitShortlyUntilReady() }
        try await server.run()
    }

    /// Whoever hears that the node is ready asks it at once. What fills the registry tells the DNS a moment after it is
    /// ready itself.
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
