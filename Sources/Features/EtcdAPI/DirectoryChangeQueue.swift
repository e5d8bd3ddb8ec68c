import APISupport
import RegistryStore
import Synchronization

/// Queues directory changes from the store until `DirectoryTree` consumes them. Observers run under the store's lock,
/// where `DirectoryTree` must not be accessed.
///
/// Local writes, other nodes' writes and the state at startup all arrive this way.
final class DirectoryChangeQueue: RegistryObserver {
    enum Item: Sendable {
        /// A directory was created or updated. Its `createdIndex` is at most `index`.
        case put([UInt8], index: Int64, end: DirectoryExpiry?)
        /// The directory's `DirectoryMarker` was removed.
        case markerRemoved([UInt8])
        /// The directory was removed with all its contents.
        case subtreeRemoved([UInt8])
    }

    struct PendingChanges: Sendable {
        /// Whether the recorded directories are invalid, so that the markers must be reloaded from the store first.
        var mustReload = true
        var items: [Item] = []
    }

    private struct State {
        var hasSeenFirstBatch = false
        var pending: PendingChanges? = PendingChanges()
    }

    /// The maximum number of queued items. Exceeding it triggers a full reload.
    private static let maxItems = 4096

    private let state = Mutex(State())
    private let namespace: Namespace
    /// The namespace that holds the tenant's `DirectoryMarker` entries.
    private let markers: Namespace
    /// Converts a store revision to an etcd v2 index.
    private let index: @Sendable (Int64) -> Int64
    private let clock: RegistryClock

    init(namespace: Namespace, clock: RegistryClock, index: @escaping @Sendable (Int64) -> Int64) {
        self.namespace = namespace
        markers = namespace.with(.directories)
        self.clock = clock
        self.index = index
    }

    /// Returns the changes since the last call, or nil if there are none.
    func take() -> PendingChanges? {
        state.withLock { $0.pending.take() }
    }

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        if batch.restarts { return reload() }
        // Skip the first batch: the initial reload reads the existing content.
        guard state.withLock({ $0.hasSeenFirstBatch }) else { return state.withLock { $0.hasSeenFirstBatch = true } }
        let items = items(of: batch)
        guard !items.isEmpty else { return }
        state.withLock { state in
            var pending = state.pending ?? PendingChanges(mustReload: false)
            pending.items += items
            state.pending = pending.items.count > Self.maxItems ? PendingChanges() : pending
        }
    }

    private func reload() {
        state.withLock { state in
            state.hasSeenFirstBatch = true
            state.pending = PendingChanges()
        }
    }

    private func items(of batch: ChangeBatch) -> [Item] {
        guard batch.concerns(markers) else { return [] }
        var items: [Item] = []
        if let operation = DirectoryOperation(in: batch, of: namespace), operation.removes {
            items.append(.subtreeRemoved(operation.path))
        }
        // A marker that is put and deleted in the same batch serves only to advance the revision.
        var existedBefore: [[UInt8]: Bool] = [:]
        var finalMarkers: [[UInt8]: Entry?] = [:]
        for change in batch.changes where change.namespace == markers {
            guard let path = DirectoryMarker.path(of: change.key) else { continue }
            if existedBefore[path] == nil { existedBefore[path] = change.previous != nil }
            finalMarkers[path] = .some(change.current)
        }
        for (path, entry) in finalMarkers {
            if let entry {
                items.append(put(path, entry))
            } else if existedBefore[path] == true {
                items.append(.markerRemoved(path))
            }
        }
        return items
    }

    /// Converts a marker entry to a `put` item.
    func put(_ path: [UInt8], _ marker: Entry) -> Item {
        let now = clock.now
        let stored = DirectoryMarker(marker)
        let end = stored.end.map { unix in
            DirectoryExpiry(
                monotonic: now.monotonic &+ (unix &- now.unix), unix: unix,
                length: max(0, stored.ttlMilliseconds ?? unix &- marker.registeredAt))
        }
        return .put(path, index: index(marker.createRevision), end: end)
    }
}
