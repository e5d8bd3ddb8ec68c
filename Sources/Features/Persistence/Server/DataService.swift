import DNSWire
package import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Settings

/// Persists the registry in the data directory: loads it at startup, writes changes while the server runs and closes it
/// at shutdown.
package struct DataService: Service, ServerPart {
    package let persister: RegistryPersister
    package let start: RegistryPersister.Start
    package let settings: DataConfiguration
    private let overruled: OverruledDataMonitor
    private let logger: Logger

    /// Loads the data directory into `registry`, which must be empty.
    package init(
        _ settings: DataConfiguration, registry: Registry, memory: MemoryPlan, clock: RegistryClock,
        isGossipNode: Bool = false, logger: Logger
    ) throws(UserError) {
        var limits = RegistryPersister.Settings(sync: settings.sync)
        limits.isGossipNode = isGossipNode
        limits.maxJournalEntries = memory.scaled(limits.maxJournalEntries, like: .journal)
        // API writes must start to wait well before the journal overflows.
        limits.maxPendingEntries = min(limits.maxPendingEntries, limits.maxJournalEntries / 2)
        do throws(DataDirectoryError) {
            let startedAt = clock.monotonicMilliseconds()
            let directory = try DataDirectory(path: settings.directory)
            for problem in directory.restrictToOwner() { logger.warning("\(problem)") }
            (persister, start) = try RegistryPersister.open(
                directory, registry: registry, layout: Self.layout(of: registry),
                settings: limits, logger: logger)
            try persister.reserve()
            self.settings = settings
            self.logger = logger
            overruled = OverruledDataMonitor(
                loadedRevision: registry.revision, startTime: clock.unixMilliseconds(),
                wasSealed: persister.directory.wasSealed)
            registry.addObserver(overruled)
            logLoadResult(registry, milliseconds: clock.monotonicMilliseconds() - startedAt, logger)
        } catch {
            throw UserError(error, settings)
        }
    }

    /// Returns the path prefix and domain, which together determine the keys of services.
    private static func layout(of registry: Registry) -> String {
        String(decoding: registry.layout.prefixBytes, as: UTF8.self) + " " + registry.layout.domain.textWithoutFinalDot
    }

    private func logLoadResult(_ registry: Registry, milliseconds: Int64, _ logger: Logger) {
        logger.info(
            "loaded the data directory",
            metadata: [
                "folder": "\(settings.directory)", "registrations": "\(start.entries)",
                "removals": "\(start.tombstones)", "duration_ms": "\(milliseconds)",
            ])
        if let damage = start.damage {
            logger.error("\(damage)", metadata: ["folder": "\(settings.directory)"])
        }
        if start.refused > 0 {
            logger.error(
                "dropped stored entries that exceed the registry limits",
                metadata: ["registrations": "\(start.refused)"])
        }
        if let node = start.metadata.node, node != registry.node {
            logger.warning(
                "the data directory belongs to a node with another name; taking over its leases",
                metadata: ["before": "\(node)", "now": "\(registry.node)"])
        }
        if let layout = start.metadata.layout, layout != Self.layout(of: registry) {
            logger.warning(
                "the data directory has a different --domain or --path-prefix; the old names no longer resolve",
                metadata: ["before": "\(layout)", "now": "\(Self.layout(of: registry))"])
        }
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await persister.run() }
                while (try? await Task.sleep(for: .seconds(1))) != nil {
                    overruled.report(directory: settings.directory, to: logger)
                }
            }
            overruled.report(directory: settings.directory, to: logger)
        }
    }

    /// Returns a writer whose calls complete once the write has been persisted.
    package func writer(_ registry: Registry) -> any RegistryWriter {
        DurableWriter(registry: registry, durability: persister)
    }

    // MARK: Status and metrics

    private var stall: String? { persister.stalledSeconds.map { "the disk has not responded for \($0) s" } }

    package var statusFields: [StatusField] {
        [
            (name: "data_dir", value: settings.directory), (name: "sync", value: settings.sync.rawValue),
            (name: "data", value: persister.failure.map { "cannot be written: \($0)" } ?? stall ?? "ok"),
        ]
    }

    package var degradations: [Degradation] {
        var list: [Degradation] = []
        if let failure = persister.failure {
            list.append(
                .init(what: "data", why: "writes are refused because the data directory cannot be written: \(failure)"))
        }
        if let stall { list.append(.init(what: "data", why: "writes are waiting because \(stall); check the disk")) }
        if let damage = start.damage { list.append(.init(what: "data", why: "\(damage)")) }
        return list
    }

    package func metrics() -> [MetricFamily] {
        let help = "1 while the data directory cannot be written or has not responded for 5 s, otherwise 0."
        let isFailing: Bool = persister.failure != nil || stall != nil
        return persister.counts.families() + [.gauge("regdns_data_failing", help, isFailing ? 1 : 0)]
    }
}
