package import FeatureAPI
import HTTPServer
package import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import Synchronization

/// Saves and logs the entries that replication discards because a peer deleted them long ago.
package final class DiscardRecorder: ServerPart {
    private struct State {
        var discarded = 0
        /// Why the latest copy could not be saved; nil if it was.
        var failure: (any Error)?
    }

    /// Nil without `--data-dir`.
    private let storage: (any LocalStorage)?
    private let logger: Logger
    private let state = Mutex(State())
    /// Held while a copy is written, so that status requests do not wait for the disk.
    private let saving = Mutex(())

    package init(_ registry: Registry, storage: (any LocalStorage)?, logger: Logger) {
        self.storage = storage
        self.logger = logger
        registry.setDiscardHandler { [weak self] entries in self?.record(entries) ?? false }
    }

    /// Returns false if the entries must be kept because no copy could be saved.
    private func record(_ entries: [DurableEntry]) -> Bool {
        let copy: String?
        do {
            copy = try saving.withLock { _ in try storage?.saveDiscarded(entries) }
        } catch {
            let isNew = state.withLock { state in
                defer { state.failure = error }
                return state.failure == nil
            }
            if isNew {
                logger.error(
                    "keeping entries that a peer has deleted, because a copy of them cannot be saved",
                    metadata: ["entries": "\(entries.count)", "reason": "\(error)"])
            }
            return false
        }
        state.withLock { state in
            state.discarded += entries.count
            state.failure = nil
        }
        logger.warning(
            """
            discarding entries that a peer deleted while this node was out of sync; to roll back a cluster, use \
            'regdns restore'
            """,
            metadata: ["entries": "\(entries.count)", "copy": "\(copy ?? "none (no --data-dir)")"])
        return true
    }

    package var degradations: [Degradation] {
        guard let failure = state.withLock({ $0.failure }) else { return [] }
        let why = "entries that a peer has deleted are kept, because a copy of them cannot be saved: \(failure)"
        return [.init(what: "replication", why: why)]
    }

    package func metrics() -> [MetricFamily] {
        [
            .counter(
                "regdns_replication_discarded_total",
                "Entries discarded because a peer deleted them while this node was out of sync.",
                state.withLock { $0.discarded })
        ]
    }
}
