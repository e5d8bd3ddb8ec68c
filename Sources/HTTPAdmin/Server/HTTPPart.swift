import Basics
import GRPC
import HTTPAdmin
import HTTPServer
import Logging
import ServiceLifecycle
import Synchronization

/// The HTTP listener. It opens after the other components have started, so clients never reach a partly started server.
final class HTTPPart: Service, ServerPart {
    private let addresses: [ListenAddress]
    private let router: Router
    private let browserGuard: BrowserGuard
    private let counters: HTTPCounters
    private let hangReport: HangReport
    /// Nil if the port does not use TLS.
    private let tls: ListenerTLS?
    private let limits: HTTPLimits
    private let held: MemoryBudget
    private let http2: GRPCServer
    private let listeners: ConnectionLimiter
    private let logger: Logger
    /// Called with the bound addresses, including the actual port numbers.
    private let whenListening: @Sendable ([String]) -> Void
    private let bound = Mutex<[String]>([])

    init(
        addresses: [ListenAddress], router: Router, browserGuard: BrowserGuard, counters: HTTPCounters,
        hangReport: HangReport, tls: ListenerTLS?, listeners: ConnectionLimiter, logger: Logger,
        whenListening: @escaping @Sendable ([String]) -> Void
    ) {
        self.addresses = addresses
        self.router = router
        self.browserGuard = browserGuard
        self.counters = counters
        self.hangReport = hangReport
        self.tls = tls
        var limits = HTTPLimits()
        limits.bodyBytesByPath[TransferAPI.importPath[...]] = TransferAPI.importBodyLimit
        limits.bodyBytesByPath[BackupAPI.restorePath[...]] = BackupAPI.restoreBodyLimit
        // A client that connects and sends nothing gets the same timeout as for its first request head.
        limits.undecidedTimeout = limits.headTimeout
        self.limits = limits
        held = MemoryBudget(bound: limits.heldBytes)
        http2 = GRPCServer.withoutCalls(limits, held: held)
        self.listeners = listeners
        self.logger = logger
        self.whenListening = whenListening
    }

    func run() async throws {
        // With no addresses the port is disabled, but startup must still be reported as complete.
        let listener = addresses.isEmpty ? nil : try await listen()
        listeners.finishStartup()
        let real = zip(addresses, listener?.addresses ?? []).map {
            tls.shown(ListenAddress(host: $0.host, port: $1.port))
        }
        bound.withLock { $0 = real }
        whenListening(real)
        if let listener { try await listener.run() } else { try? await gracefulShutdown() }
    }

    private func listen() async throws(UserError) -> HTTPListener {
        do throws(ListenError) {
            let listener = try await HTTPListener.bind(
                addresses, responder: router, limits: limits, counters: counters, held: held, hangReport: hangReport,
                tls: tls?.front("--http", logger),
                http2: { [http2] in try http2.configure($0, requests: $1, farewell: $2) },
                browserGuard: browserGuard, eventLoopGroup: ServerContext.operatorLoops)
            for socket in listener.sockets { await listeners.manage(for: socket, "--http", usesReserve: true) }
            return listener
        } catch {
            throw .listener("--http", "\(error.address)", error.reason)
        }
    }

    var statusFields: [StatusField] { [(name: "http", value: StartupLine.shown(bound.withLock { $0 }))] }
    func metrics() -> [MetricFamily] { counters.families() + ServerMetrics.http2(http2.metrics.snapshot) }
    func add(to line: inout StartupLine) { line.http = bound.withLock { $0 } }
}
