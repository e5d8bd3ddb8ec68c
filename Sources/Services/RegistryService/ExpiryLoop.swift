package import RegistryStore
import ServerRuntime
import ServiceLifecycle

/// Deadlines that a feature keeps besides the registry's leases, such as those of etcd directories.
package protocol ExpiringState: Sendable {
    /// Postpones the deadlines after the process has stalled.
    func extendDeadlines(afterPause milliseconds: Int64)
    /// Expires one batch of what is due at a monotonic time, and returns whether that was everything.
    func expireDue(at now: Int64) -> Bool
}

/// Expires leases, and the deadlines of features, five times a second.
///
/// The interval is no shorter because each tick wakes three threads, which is most of an idle server's CPU use.
package struct ExpiryLoop: Service, ServerPart {
    package static let pause: Duration = .milliseconds(200)

    /// Nil in a cluster, where each lease is expired by its owner node.
    private let registry: Registry?
    private let others: [any ExpiringState]
    private let clock: RegistryClock

    package init(registry: Registry?, others: [any ExpiringState], clock: RegistryClock = .system) {
        self.registry = registry
        self.others = others
        self.clock = clock
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            var monitor = PauseMonitor()
            while (try? await Task.sleep(for: Self.pause)) != nil {
                // Expire large numbers of entries in batches, and yield in between.
                while !step(&monitor), !Task.isCancelled { await Task.yield() }
            }
        }
    }

    /// Expires one batch of what is due. After a process stall, deadlines are extended first so that clients have time
    /// to renew.
    ///
    /// - Returns: Whether everything that was due has been expired.
    package func step(_ monitor: inout PauseMonitor) -> Bool {
        let now = clock.now
        if let pause = monitor.check(now: now.monotonic) {
            registry?.extendLeases(afterPause: pause)
            for state in others { state.extendDeadlines(afterPause: pause) }
        }
        let expired = registry?.expireDue(at: now)?.changes.count ?? 0
        let areOthersDone: Bool = others.map { $0.expireDue(at: now.monotonic) }.allSatisfy(\.self)
        return areOthersDone && expired < (registry?.limits.expiriesPerCall ?? .max)
    }
}
