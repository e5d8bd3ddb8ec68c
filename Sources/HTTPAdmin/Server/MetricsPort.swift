import HTTPAdmin
import HTTPServer
import RegistryStore
import ServiceLifecycle

/// The `--metrics` listener. It serves only `/metrics`, for clients that may read metrics but not change the registry.
struct MetricsPort: ServerPart {
    let listener: HTTPListener

    var service: (any Service)? { listener }
    private var addresses: [String] { listener.addresses.map(\.description) }
    var statusFields: [StatusField] { [(name: "metrics", value: StartupLine.shown(addresses))] }
    func add(to line: inout StartupLine) { line.metrics = addresses }
}

extension Composition {
    /// Returns nil if the listener is disabled. Its requests share the counters of the HTTP port.
    func makeMetricsPort(_ guards: ListenerGuards) async throws(UserError) -> MetricsPort? {
        guard !settings.metrics.isEmpty else { return nil }
        let parts = parts
        let operation = Operation("Metrics", access: .open) { _ in OperationsAPI.page(parts.metrics()) }
        var routes = RouteTable<HTTPServer.Operation>()
        for method in [RequestMethod.get, .head] { routes.add(method, "/metrics", operation) }
        let router = Router(
            routes: routes, dialect: Amalgam8Dialect(clock: clock), authenticator: OpenAuthenticator(),
            counters: httpCounters, warnings: WarningLimiter(now: clock.monotonicMilliseconds),
            logger: logs.logger("metrics"))
        do throws(ListenError) {
            let listener = try await HTTPListener.bind(
                settings.sockets.addresses(settings.metrics, .metrics), responder: router, counters: httpCounters,
                browserGuard: guards.browserGuard, eventLoopGroup: Self.operatorLoops)
            for socket in listener.sockets { await listeners.manage(for: socket, "--metrics", usesReserve: true) }
            return MetricsPort(listener: listener)
        } catch {
            throw .listener("--metrics", "\(error.address)", error.reason)
        }
    }
}
