import Basics
package import FeatureAPI
package import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle

/// Records the registry's changes, and reads the history of this node and its peers.
package final class ChangeHistory: Service, ServerPart {
    let registry: Registry
    /// Nil if the history is off.
    let store: HistoryStore?
    let peers: PeerRequests
    let clock: RegistryClock
    let recorder: HistoryRecorder
    let log: AuditLog

    /// Starts recording.
    ///
    /// - Parameters:
    ///   - limits: Nil if changes are only logged.
    ///   - ticketKey: A secret of this process, with which it recognizes its tickets.
    package init(
        of registry: Registry, limits: HistoryLimits?, clock: RegistryClock, logger: Logger,
        ticketKey: KeyedHash.Key = .init(low: .random(in: 0...UInt64.max), high: .random(in: 0...UInt64.max)),
        peers: @escaping @Sendable () async -> [ClusterPeer] = { [] }
    ) {
        self.registry = registry
        self.clock = clock
        self.peers = PeerRequests(topic: Self.topic, peers: peers)
        store = limits.map {
            HistoryStore($0, process: HistoryRun(of: registry), clock: clock, logger: logger)
        }
        log = AuditLog(logger: logger)
        recorder = HistoryRecorder(
            of: registry, store: store, log: log, clock: clock, tickets: EntryTickets(key: ticketKey))
        registry.addRecorder(recorder)
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown { [log, store] in
            await withDiscardingTaskGroup { group in
                group.addTask {
                    repeat { store?.maintain() } while (try? await Task.sleep(for: .seconds(60))) != nil
                }
                for await _ in log.arrivals {
                    // Let the first request finish, so that its changes share a line.
                    try? await Task.sleep(for: .milliseconds(50))
                    log.flush()
                    try? await Task.sleep(for: .milliseconds(950))
                }
            }
        }
        log.flush()
        await Task { [store] in await store?.close() }.value
    }

    package var degradations: [Degradation] {
        store?.failure.map { [Degradation(what: "history", why: "this node loses changes, because \($0)")] } ?? []
    }

    package func metrics() -> [MetricFamily] {
        (store?.counters.families() ?? []) + [
            .counter(
                "regdns_history_unlogged_changes_total",
                "Deletes, drains and policy changes beyond the log's rate limit.",
                log.suppressedCount),
            .counter(
                "regdns_history_unattributed_writes_total",
                "Writes to an external store that have no author, because too many were in progress.",
                registry.unrecognizedWriteCount),
        ]
    }
}
