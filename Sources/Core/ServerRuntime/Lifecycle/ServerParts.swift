package import Logging
package import Metrics
import ServiceLifecycle
package import Settings
import Synchronization
package import UnixSignals

/// Runs all parts of the server and aggregates their status and metrics.
///
/// Parts start in the order in which they were added and stop in reverse order.
package final class ServerParts: Sendable {
    /// Whether the server as a whole is starting or stopping.
    package let readiness = Readiness()
    private let parts = Mutex<[any ServerPart]>([])
    private let statusOrder: OutputOrder
    private let metricsOrder: OutputOrder

    package init(statusOrder: OutputOrder = OutputOrder([]), metricsOrder: OutputOrder = OutputOrder([])) {
        self.statusOrder = statusOrder
        self.metricsOrder = metricsOrder
    }

    /// Appends a part. Passing nil, for a part that is disabled, does nothing.
    package func add(_ part: (any ServerPart)?) {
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
    package func run(
        until signals: [UnixSignal], drainTime: Duration, logger: Logger,
        whenStopping: @escaping @Sendable (Duration) -> Void = { _ in }
    ) async throws {
        let parts = all
        let (timeouts, timeoutContinuation) = AsyncStream<Duration>.makeStream()
        let notifier = ShutdownNotifier {
            // Computed at shutdown, because a reload may have changed it.
            let time = parts.map(\.shutdownTime).reduce(drainTime, +)
            whenStopping(time)
            timeoutContinuation.yield(time)
        }
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: (parts.compactMap(\.service) + [notifier]).map { .init(service: NamedService(service: $0)) },
                gracefulShutdownSignals: signals, logger: logger))
        try await withThrowingTaskGroup(of: Bool.self) { tasks in
            tasks.addTask {
                try await group.run()
                return false
            }
            tasks.addTask {
                for await time in timeouts { return (try? await Task.sleep(for: time)) != nil }
                return false
            }
            // Race the parts against the shutdown timeout, and cancel the loser.
            let didTimeOut = try await tasks.next() ?? false
            tasks.cancelAll()
            do {
                try await tasks.waitForAll()
            } catch is CancellationError where didTimeOut {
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
        let notify: @Sendable () -> Void

        func run() async throws {
            // Skip the callback if the server is stopping because of a failure.
            guard (try? await gracefulShutdown()) != nil else { return }
            notify()
        }
    }

    /// Returns when all parts are ready or the task is cancelled, and logs the reason for each wait.
    package func waitUntilReady(_ logger: Logger) async {
        for part in all {
            guard let reason = part.notReady else { continue }
            logger.notice("listening, but not ready yet", metadata: ["reason": "\(reason)"])
            await part.waitUntilReady()
        }
    }

    /// Applies new settings to all parts, or to none if any part rejects them.
    package func apply(_ change: SettingChange) throws(UserError) {
        var steps: [SettingChange.Step] = []
        for part in all {
            if let step = try part.prepare(change) { steps.append(step) }
        }
        // A changed setting that no part handles would wrongly appear to be in effect.
        if let name = change.unhandled.first {
            throw UserError(
                what: "--\(name)", why: "cannot be changed while the server is running", remedy: "restart the server")
        }
        for step in steps { step() }
    }

    /// Reloads the files of all parts concurrently.
    package func reload() async {
        await withDiscardingTaskGroup { group in
            for part in all { group.addTask { await part.reload() } }
        }
    }

    // MARK: Status and metrics

    /// The reasons why the node should receive no traffic. Empty if it is ready.
    package var notReady: [String] { readiness.notReady + all.compactMap(\.notReady) + livenessFailures }

    /// Hangs and failures that may need a restart to fix. This never waits for anything that could hang.
    package var livenessFailures: [String] { all.flatMap(\.livenessFailures) }

    package var livenessSignals: [LivenessSignal] { all.flatMap(\.livenessSignals) }

    package var statusFields: [StatusField] { statusOrder.sort(all).flatMap(\.statusFields) }

    package var statistics: [(name: String, value: Double)] { all.flatMap(\.statistics) }

    package var degradations: [Degradation] { all.flatMap(\.degradations) }
    package var statusWarnings: [String] { all.flatMap(\.statusWarnings) }
    package var credentials: [ExpiringCredential] { all.flatMap(\.credentials) }
    package var sharedSettings: [SharedSetting] { all.flatMap(\.sharedSettings) }

    package func metrics() -> [MetricFamily] {
        ProcessMetrics.families(notReady: notReady) + metricsOrder.sort(all).flatMap { $0.metrics() }
    }

    /// Adds the listen addresses of all parts to `line`.
    package func complete(_ line: inout StartupLine) {
        for part in all { part.add(to: &line) }
    }
}
