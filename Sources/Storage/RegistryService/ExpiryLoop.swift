package import EtcdAPI
package import RegistryStore
import ServerRuntime
import ServiceLifecycle

/// Expires leases and etcd directories five times a second.
///
/// The interval is no shorter because each tick wakes three threads, which is most of an idle server's CPU use.
package struct ExpiryLoop: Service, ServerPart {
    /// Nil in a cluster, where each lease is expired by its owner node.
    package let registry: Registry?
    /// The etcd v2 API of each tenant, whose directories can have a TTL.
    package let directories: EtcdTenants
    /// The writer of the external store, if there is one.
    package let writer: (any RegistryWriter)?
    package let clock: RegistryClock
    package static let pause: Duration = .milliseconds(200)
    static let pauseAfterFailure: Duration = .seconds(1)

    package init(
        registry: Registry?, directories: EtcdTenants, writer: (any RegistryWriter)?, clock: RegistryClock = .system
    ) {
        self.registry = registry
        self.directories = directories
        self.writer = writer
        self.clock = clock
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await self.expire() }
                if let writer { group.addTask { await self.expireDirectories(through: writer) } }
            }
        }
    }

    private func expire() async {
        var monitor = PauseMonitor()
        while (try? await Task.sleep(for: Self.pause)) != nil {
            // Expire large numbers of entries in batches, and yield in between.
            while !step(&monitor), !Task.isCancelled { await Task.yield() }
        }
    }

    /// Expires one batch of due leases and directories. After a process stall, deadlines are extended first so that
    /// clients have time to renew.
    ///
    /// - Returns: Whether everything that was due has been expired.
    package func step(_ monitor: inout PauseMonitor) -> Bool {
        let now = clock.now
        if let pause = monitor.check(now: now.monotonic) {
            registry?.extendLeases(afterPause: pause)
            directories.extendDirectories(afterPause: pause)
        }
        let expired = registry?.expireDue(at: now)?.changes.count ?? 0
        let hasExpiredDirectories = directories.expireDirectories(at: now.monotonic)
        return hasExpiredDirectories && expired < (registry?.limits.expiriesPerCall ?? .max)
    }

    private func expireDirectories(through writer: any RegistryWriter) async {
        var pause = Self.pause
        while (try? await Task.sleep(for: pause)) != nil {
            pause = await directories.expireDirectories(through: writer) ? Self.pause : Self.pauseAfterFailure
        }
    }
}
