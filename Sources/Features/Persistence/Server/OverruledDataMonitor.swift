import Logging
import RegistryStore
import Synchronization

/// Counts the permanent entries from the data directory that peers replace or delete with changes made before this
/// process started. That is how a cluster undoes an old copy of a data directory that an operator has put back.
final class OverruledDataMonitor: RegistryObserver {
    /// The registry's revision after it loaded the data directory.
    private let loadedRevision: Int64
    /// In Unix milliseconds.
    private let startTime: Int64
    /// Whether the directory is exactly as the last clean shutdown left it, so that catching up is expected.
    private let wasSealed: Bool
    private let unreported = Atomic<Int>(0)

    init(loadedRevision: Int64, startTime: Int64, wasSealed: Bool) {
        self.loadedRevision = loadedRevision
        self.startTime = startTime
        self.wasSealed = wasSealed
    }

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        let changes = batch.changes.span
        var count = 0
        for index in changes.indices where isOverruled(changes[index]) { count += 1 }
        if count > 0 { unreported.add(count, ordering: .relaxed) }
    }

    private func isOverruled(_ change: Change) -> Bool {
        guard let time = change.unixMilliseconds, time < startTime, let previous = change.previous else { return false }
        return previous.modRevision <= loadedRevision && previous.lease == nil && !previous.isFromSource
            && change.contentChanged && change.hasNewVersion
    }

    /// Logs the entries counted since the previous call, if there are any.
    func report(directory: String, to logger: Logger) {
        let count = unreported.exchange(0, ordering: .relaxed)
        guard count > 0 else { return }
        let metadata: Logger.Metadata = ["folder": "\(directory)", "entries": "\(count)"]
        guard !wasSealed else {
            return logger.info("applied changes that peers made while this node was stopped", metadata: metadata)
        }
        logger.warning(
            """
            peers overruled entries in the data directory with newer changes; putting back a copy of the directory \
            does not roll back a cluster, use 'regdns restore' instead
            """, metadata: metadata)
    }
}
