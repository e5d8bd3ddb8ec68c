import RegistryStore
import Synchronization

/// Collects the registry's changes for `ViewReplica`. A writer only appends a reference to its batch.
final class ChangeQueue: RegistryObserver, Sendable {
    /// The limit on the changes that wait behind the first batch.
    static let defaultLimit = 2_000_000

    private struct State {
        var batches: [ChangeBatch] = []
        var count = 0
        var isClosed = false
    }

    private let state = Mutex(State())
    private let limit: Int
    private let onChange: @Sendable () -> Void

    init(limit: Int = defaultLimit, onChange: @escaping @Sendable () -> Void) {
        self.limit = limit
        self.onChange = onChange
    }

    func registryDidChange(_ batch: ChangeBatch) {
        if append(batch) { onChange() }
    }

    /// The replica would otherwise retain the replaced entries.
    func registryDidRestamp(_ changes: [Change]) { _ = append(ChangeBatch(revision: 0, changes: changes)) }

    /// Returns whether the queue was empty, so that the consumer must be notified.
    private func append(_ batch: ChangeBatch) -> Bool {
        guard !batch.changes.isEmpty else { return false }
        return state.withLock { state in
            guard !state.isClosed else { return false }
            let wasEmpty = state.batches.isEmpty
            if !wasEmpty { state.count += batch.changes.count }
            // The consumer frees the batches, which would take too long on a writer's thread.
            if state.count > limit { state.isClosed = true } else { state.batches.append(batch) }
            return wasEmpty
        }
    }

    /// Removes and returns the waiting batches. Returns nil if changes were lost because of the limit.
    func take() -> [ChangeBatch]? {
        let taken = state.withLock { state in
            defer { state = State(isClosed: state.isClosed) }
            return state
        }
        return taken.isClosed ? nil : taken.batches
    }

    /// Ignores all further changes. The registry cannot remove an observer.
    func close() {
        state.withLock { $0.isClosed = true }
        _ = take()
    }
}
