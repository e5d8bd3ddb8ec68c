import DNSServer
import HTTPAdmin
import HTTPServer
import Logging
import ServiceLifecycle
import Synchronization
import UnixSignals

/// Runs all parts of the server and aggregates their status and metrics.
///
/// Parts start in the order in which they were added and stop in reverse order.
final class ServerParts: Sendable {
    /// Whether the server as a whole is starting or stopping.
    let readiness = Readiness()
    private let parts = Mutex<[any ServerPart]>([])

    /// Appends a part. Passing nil, for a part that is disabled, does nothing.
    func add(_ part: (any ServerPart)?) {
        if let part { parts.withLock { $0.append(part) } }
    }

    private var all: [any ServerPart] { parts.withLock { $0 } }

    // MARK: Running

    /// Runs the parts until a shutdown signal arrives or one of them fails, which stops the others.
    ///
    /// - Parameters:
    ///   - signals: The signals that trigger graceful shutdown.
    ///   - drainTime: How long in-flight requests may take to finish.
    ///   - whenStopping: Called with the shutdown timeout before any part is stopped. Parts that are still running
    ///     after the timeout are cancelled.
    func run(
        until signals: [UnixSignal], drainTime: Duration, logger: Logger,
        whenStopping: @escaping @Sendable (Duration) -> Void = { _ in }
    ) async throws {
        let parts = all
        let (ends, end) = AsyncStream<Duration>.makeStream()
        let first = ShutdownNotifier {
            // Computed at shutdown, because a reload may have changed it.
            let time = parts.map(\.shutdownTime).reduce(drainTime, +)
            whenStopping(time)
            end.yield(time)
        }
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: (parts.compactMap(\.service) + [first]).map { .init(service: NamedService(service: $0)) },
                gracefulShutdownSignals: signals, logger: logger))
        try await withThrowingTaskGroup(of: Bool.self) { tasks in
            tasks.addTask {
                try await group.run()
                return false
            }
            tasks.addTask {
                for await time in ends { return (try? await Task.sleep(for: time)) != nil }
                return false
            }
            // Race the parts against the shutdown timeout, and cancel the loser.
            let isLate = try await tasks.next() ?? false
            tasks.cancelAll()
            do {
                try await tasks.waitForAll()
            } catch is CancellationError where isLate {
                logger.warning("shutdown timed out; cancelled the remaining work")
            }
        }
    }

    /// Gives a service a cheap description. `ServiceGroup` describes every service at startup, which would otherwise
    /// need slow protocol conformance lookups.
    private struct NamedService: Service, CustomStringConvertible {
        let service: any Service

        var description: String { _typeName(type(of: service), qualified: false) }

        func run() async throws { try await service.run() }
    }

    /// The last service in the group, and so the first to be notified of shutdown.
    private struct ShutdownNotifier: Service {
        let tell: @Sendable () -> Void

        func run() async throws {
            // Skip the callback if the server is stopping because of a failure.
            guard (try? await gracefulShutdown()) != nil else { return }
            tell()
        }
    }

    /// Returns when all parts are ready or the task is cancelled, and logs the reason for each wait.
    func waitUntilReady(_ logger: Logger) async {
        for part in all {
            guard let reason = part.notReady else { continue }
            logger.notice("listening, but not ready yet", metadata: ["reason": "\(reason)"])
            await part.waitUntilReady()
        }
    }

    /// Applies new settings to all parts, or to none if any part rejects them.
    func take(_ change: SettingChange) throws(UserError) {
        var steps: [SettingChange.Step] = []
        for part in all {
            if let step = try part.prepare(change) { steps.append(step) }
        }
        // A changed setting that no part handles would wrongly appear to be in effect.
        if let name = change.left.first {
            throw UserError(
                what: "--\(name)", why: "cannot be changed while the server is running", remedy: "restart the server")
        }
        for step in steps { step() }
    }

    /// Reloads the files of all parts concurrently.
    func reload() async {
        await withDiscardingTaskGroup { group in
            for part in all { group.addTask { await part.reload() } }
        }
    }

    // MARK: Status and metrics

    /// The reasons why the node should receive no traffic. Empty if it is ready.
    var notReady: [String] { readiness.notReady + all.compactMap(\.notReady) + livenessFailures }

    /// Hangs and failures that may need a restart to fix. This never waits for anything that could hang.
    var livenessFailures: [String] { all.flatMap(\.livenessFailures) }

    var livenessSignals: [LivenessSignal] { all.flatMap(\.livenessSignals) }

    var statusFields: [StatusField] { OutputOrder.statusFields.sort(all).flatMap(\.statusFields) }

    var degradations: [OperationsAPI.Degradation] { all.flatMap(\.degradations) }

    func metrics() -> [MetricFamily] {
        ProcessMetrics.families(notReady: notReady) + OutputOrder.metrics.sort(all).flatMap { $0.metrics() }
    }

    /// Adds the listen addresses of all parts to `line`.
    func complete(_ line: inout StartupLine) {
        for part in all { part.add(to: &line) }
    }

    /// Returns closures that supply the aggregated status to the HTTP endpoints.
    func providers(warnings: @escaping @Sendable () -> [String]) -> OperationsAPI.Providers {
        var providers = OperationsAPI.Providers()
        providers.notReady = { self.notReady }
        providers.livenessFailures = { self.livenessFailures }
        providers.statusFields = { self.statusFields }
        providers.degradations = { self.degradations }
        providers.warnings = warnings
        providers.statistics = { self.all.flatMap(\.statistics) }
        providers.catalogs = { self.all.flatMap(\.catalogs) }
        providers.metrics = [{ self.metrics() }]
        return providers
    }
}

/// The order of parts in machine-readable output, which is kept stable across releases and differs from the startup
/// order.
///
/// Parts that are not listed come last, in startup order.
struct OutputOrder {
    private let places: [ObjectIdentifier: Int]

    private init(_ types: [any ServerPart.Type]) {
        places = Dictionary(uniqueKeysWithValues: types.enumerated().map { (ObjectIdentifier($1), $0) })
    }

    static let statusFields = OutputOrder([
        RegistryReport.self, ZoneFiles.self, StandaloneNode.self, GossipService.self, ReplicationPart.self,
        DataService.self, DNSPart.self,
    ])
    static let metrics = OutputOrder([
        RegistryReport.self, HTTPPart.self, DNSPart.self, QueryLogWriter.self, ForwardingPart.self, EtcdPart.self,
        ExternalStoreService.self, DataService.self, GossipService.self, ConnectionLimiter.self, ReplicationPart.self,
    ])

    func sort(_ parts: [any ServerPart]) -> [any ServerPart] {
        parts.enumerated().map { (place: places[ObjectIdentifier(type(of: $1))] ?? .max, number: $0, part: $1) }
            .sorted { ($0.place, $0.number) < ($1.place, $1.number) }.map(\.part)
    }
}
