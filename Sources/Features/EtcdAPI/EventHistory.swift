import APISupport
import RegistryStore
import Synchronization

/// Holds the recent v2 events and the watches that wait for new ones.
///
/// It observes the store and converts each batch to events in revision order. A `V2WriteContext` supplies the v2 action
/// name; puts through other APIs appear as `set`. As in etcd, a watch can start from any of the last 1,000 events and
/// buffers up to 100 undelivered events. A watch is a table entry, not a task or thread. Each event looks up the
/// watches on its own path and its ancestors.
final class EventHistory: RegistryObserver {
    struct Limits: Sendable {
        /// Events retained; the oldest are dropped first. `HistoryBudget` limits their memory.
        var events = 1000
        /// The maximum number of concurrent watches.
        var watches = 16_384
        /// The maximum number of undelivered events per watch. Exceeding it ends the watch.
        var eventsPerWatch = 100
    }

    struct Counts: Sendable {
        var watches = 0
        var refused = 0
        /// Watches that ended because their client was too slow.
        var overflowed = 0
        var expirations = 0
    }

    /// The lookups needed to build an event's nodes from a change.
    struct Lookups: Sendable {
        let namespace: Namespace
        /// Returns an entry's expiry from its lease deadline. Must not call the store.
        let expiry: @Sendable (Entry) -> KeyspaceExpiry?
        /// Returns the expiry that a write grants, for when the store does not have the deadline yet.
        let grantedExpiry: @Sendable (V2WriteContext) -> KeyspaceExpiry?
        /// Returns the expiry of a directory from a deadline in Unix milliseconds.
        let directoryExpiry: @Sendable (Int64) -> KeyspaceExpiry
        /// Returns the `createdIndex` of a key at a given `modifiedIndex`. Must not call the store.
        let createdIndex: @Sendable ([UInt8], Int64) -> Int64
    }

    private struct State {
        var hasSeenFirstBatch = false
        var revision: Int64 = 0
        /// The first index that the history covers.
        var firstIndex: Int64 = 0
        /// The contexts of v2 writes in flight to an external cluster.
        var pendingWrites = PendingV2Writes()
        /// A ring buffer whose oldest event is at `start`.
        var ring: [HistoryEvent?] = []
        var start = 0
        var count = 0
        var bytes = 0
        var hasDropped = false
        var watches: [[UInt8]: [WatchQueue]] = [:]
        var counts = Counts()
    }

    private let state: Mutex<State>
    private let limits: Limits
    private let lookups: Lookups
    private let budget: HistoryBudget
    /// `State.bytes` as last reported to the budget; readable without the lock.
    private let chargedBytes = Atomic(0)

    init(limits: Limits, lookups: Lookups, budget: HistoryBudget) {
        self.limits = limits
        self.lookups = lookups
        self.budget = budget
        state = Mutex(State())
        budget.register(self)
    }

    deinit { budget.add(-chargedBytes.load(ordering: .relaxed)) }

    var counts: Counts { state.withLock { $0.counts } }
    var maxWatches: Int { limits.watches }

    func countRefusedWatch() { state.withLock { $0.counts.refused += 1 } }

    // MARK: Memory

    /// The memory that the retained events hold.
    var bytes: Int { chargedBytes.load(ordering: .relaxed) }

    /// Drops the oldest event; returns false if there is none.
    func evictOldest() -> Bool {
        state.withLock { state in
            guard state.count > 0 else { return false }
            dropOldest(&state)
            charge(state.bytes)
            return true
        }
    }

    /// Reports the new size to the budget. Called with the lock held.
    private func charge(_ bytes: Int) { budget.add(bytes - chargedBytes.exchange(bytes, ordering: .relaxed)) }

    // MARK: Watching

    /// Starts a watch.
    ///
    /// - Parameter since: The index of the first event to deliver, or nil for the next event.
    /// - Returns: The queue, and the store's index when the watch started.
    /// - Throws: `historyCleared` if the events from `since` on are not retained, or `overloaded` at the watch limit.
    func watch(
        _ path: [UInt8], recursive: Bool, stream: Bool, since: UInt64?
    ) throws(V2Error) -> (queue: WatchQueue, index: Int64) {
        try state.withLock { (state) throws(V2Error) in
            let index = state.revision
            var backlog: [HistoryEvent] = []
            var first = index &+ 1
            if let since {
                first = Int64(clamping: since)
                let oldest = oldestIndex(state)
                guard first >= oldest else { throw .cleared(oldest: oldest, requested: since, index: index) }
                backlog = events(state, since: first, path, recursive: recursive, limit: stream ? .max : 1)
            }
            let queue = WatchQueue(
                path: path, recursive: recursive, stream: stream, first: first, backlog: backlog,
                capacity: limits.eventsPerWatch)
            guard stream || backlog.isEmpty else { return (queue, index) }
            guard state.counts.watches < limits.watches else {
                state.counts.refused += 1
                throw V2Error(.overloaded, cause: "watchers: at most \(limits.watches)", index: index)
            }
            state.watches[path, default: []].append(queue)
            state.counts.watches += 1
            return (queue, index)
        }
    }

    /// Ends a watch and frees its slot. Does nothing if the watch has already ended.
    func remove(_ queue: WatchQueue) {
        state.withLock { state in Self.remove(queue, from: &state) }
        queue.end()
    }

    /// Ends all watches, when the store is no longer observed.
    func end() {
        let ended = state.withLock { state in
            defer {
                state.watches = [:]
                state.counts.watches = 0
            }
            return state.watches.values.flatMap { $0 }
        }
        for queue in ended { queue.end() }
    }

    private static func remove(_ queue: WatchQueue, from state: inout State) {
        guard let offset = state.watches[queue.path]?.firstIndex(where: { $0 === queue }) else { return }
        state.watches[queue.path]?.remove(at: offset)
        if state.watches[queue.path]?.isEmpty == true { state.watches[queue.path] = nil }
        state.counts.watches -= 1
    }

    private func oldestIndex(_ state: State) -> Int64 {
        guard state.hasDropped, state.count > 0 else { return state.firstIndex }
        return state.ring[state.start]?.index ?? state.revision
    }

    /// Returns the retained events that match a watch. As in etcd, these include hidden keys, and a directory's removal
    /// matches every path below it.
    private func events(
        _ state: State, since first: Int64, _ path: [UInt8], recursive: Bool, limit: Int
    ) -> [HistoryEvent] {
        var found: [HistoryEvent] = []
        for offset in 0..<state.count where found.count < limit {
            guard let event = state.ring[(state.start + offset) % limits.events], event.index >= first,
                !event.isRefresh
            else { continue }
            if event.key == path || recursive && Self.isBelow(event.key, path)
                || event.removedDirectory && Self.isBelow(path, event.key)
            {
                found.append(event)
            }
        }
        return found
    }

    static func isBelow(_ key: [UInt8], _ path: [UInt8]) -> Bool {
        key.count > path.count && key[path.count] == UInt8(ascii: "/") && key.starts(with: path)
    }

    // MARK: Observing the store

    /// Registers a v2 write's context before it is sent to an external cluster, because its events arrive through the
    /// watch and not within the writer's call. Unregister it with `unregisterPendingWrite`. Another client's concurrent
    /// write to the same key may be reported with this context's action.
    func registerPendingWrite(_ writeContext: V2WriteContext) -> UInt64 {
        state.withLock { $0.pendingWrites.add(writeContext) }
    }

    func unregisterPendingWrite(_ token: UInt64) { state.withLock { $0.pendingWrites.remove(token) } }

    /// Fills the history from the store's retained changes, which record only put, delete or expiry and not the v2
    /// action. Call once, after registering as an observer.
    func rebuild(from registry: Registry) {
        var revision = registry.counts().compactedRevision
        let firstIndex = revision == 0 ? 0 : revision &+ 1
        var rebuilt = State(hasSeenFirstBatch: true, firstIndex: firstIndex)
        while let batches = try? registry.changes(after: revision, limit: Self.changesPerPage), let last = batches.last
        {
            for batch in batches { record(batch, nil, &rebuilt) }
            revision = last.revision
        }
        rebuilt.counts = Counts()
        state.withLock { state in
            // Events that arrived in the meantime are also in `rebuilt` and were already delivered, so discard it.
            guard state.count == 0, state.watches.isEmpty, state.firstIndex == 0 else {
                return state.firstIndex = state.revision &+ 1
            }
            rebuilt.revision = max(state.revision, revision)
            state = rebuilt
            charge(state.bytes)
        }
        budget.enforce()
    }

    private static let changesPerPage = 1024

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        let ownContext = V2WriteContext.current
        let ended = state.withLock { state -> [WatchQueue] in
            defer { charge(state.bytes) }
            state.revision = batch.revision
            if batch.restarts { return restart(at: batch.revision, &state) }
            // The first batch is the store's existing content and produces no events.
            guard state.hasSeenFirstBatch else {
                state.hasSeenFirstBatch = true
                return []
            }
            record(batch, ownContext, &state)
            return []
        }
        budget.enforce()
        for queue in ended { queue.end() }
    }

    /// Resets the history after a gap in the store's changes. Returns the watches to end, so that their clients read
    /// again.
    private func restart(at revision: Int64, _ state: inout State) -> [WatchQueue] {
        let ended = state.watches.values.flatMap { $0 }
        state = State(
            hasSeenFirstBatch: true, revision: revision, firstIndex: revision &+ 1,
            pendingWrites: state.pendingWrites, counts: state.counts)
        state.counts.watches = 0
        return ended
    }

    /// Converts a batch to events, records them and notifies the watches. `ownContext` is set if the batch comes from a
    /// v2 write that this node applies directly to the registry.
    private func record(_ batch: ChangeBatch, _ ownContext: V2WriteContext?, _ state: inout State) {
        let index = batch.revision
        // Fast path: most batches are a single write through another API.
        if ownContext == nil, batch.changes.count == 1, state.pendingWrites.isEmpty, batch.concerns(lookups.namespace) {
            let change = batch.changes[0]
            guard !change.isSideEffect, Self.isPath(change.key) else { return }
            let event = event(of: change, index)
            append(event, to: &state)
            return notify(event, &state)
        }
        let operation = ownContext == nil ? DirectoryOperation(in: batch, of: lookups.namespace) : nil
        let replicatedContext = operation.map {
            state.pendingWrites.writeContext(of: $0) ?? $0.writeContext(expiry: lookups.directoryExpiry)
        }
        if let writeContext = ownContext ?? replicatedContext, let directory = writeContext.directory {
            let event = event(of: directory, writeContext, index, in: batch)
            append(event, to: &state)
            if !event.isRefresh { notify(event, &state) }
            if event.removedDirectory { notifyBelow(event, batch, writeContext.treeNode, &state) }
            return
        }
        // If a batch is longer than the history and there are no watches, its first events could never be read, so skip
        // them.
        let skippedCount = state.watches.isEmpty ? max(0, batch.changes.count - limits.events) : 0
        if skippedCount > 0 { skip(batch.changes.prefix(skippedCount), at: index, &state) }
        let expiring: [UInt8]? =
            ownContext?.action == .expire
            ? ownContext?.key : ScopedExpiry.directory(announcedIn: batch, of: lookups.namespace)
        for change in batch.changes.dropFirst(skippedCount) where isVisibleInV2(change) {
            let event: HistoryEvent
            if let expiring, change.current == nil, Self.isBelow(change.key, expiring) {
                event = self.event(of: change, .expire, over: change.previous.map(nodeSource), index)
            } else if let writeContext = ownContext ?? state.pendingWrites.writeContext(of: change),
                writeContext.key == change.key
            {
                event = self.event(of: change, writeContext, index)
            } else {
                event = self.event(of: change, index)
            }
            append(event, to: &state)
            if !event.isRefresh { notify(event, &state) }
        }
    }

    private func isVisibleInV2(_ change: Change) -> Bool {
        change.namespace == lookups.namespace && !change.isSideEffect && Self.isPath(change.key)
    }

    /// Skips `changes` without creating events, and clears the history because it now has a gap.
    private func skip(_ changes: ArraySlice<Change>, at index: Int64, _ state: inout State) {
        state.counts.expirations += changes.indices.count {
            changes[$0].kind == .expiry && changes[$0].current == nil && isVisibleInV2(changes[$0])
        }
        while state.count > 0 { dropOldest(&state) }
        state.firstIndex = index &+ 1
        state.hasDropped = true
    }

    private func event(
        of directory: KeyspaceNode, _ writeContext: V2WriteContext, _ index: Int64, in batch: ChangeBatch
    ) -> HistoryEvent {
        var node = directory
        node.modifiedIndex = index
        if node.createdIndex == 0 { node.createdIndex = index }
        return HistoryEvent(
            action: writeContext.action, key: writeContext.key, index: index, node: .node(node),
            previous: writeContext.previous.map { .node($0) }
                ?? batch.changes.first { $0.namespace == lookups.namespace && $0.key == writeContext.key }?.previous
                .map(
                    nodeSource),
            isRefresh: writeContext.isRefresh)
    }

    private func event(of change: Change, _ writeContext: V2WriteContext, _ index: Int64) -> HistoryEvent {
        let previous = change.previous.map { entry -> HistoryEvent.NodeSource in
            if let node = writeContext.previous, writeContext.existing === entry { return .node(node) }
            // If the entry's lease was replaced, this reports the new expiry.
            return nodeSource(of: entry)
        }
        guard let current = change.current else { return event(of: change, writeContext.action, over: previous, index) }
        return HistoryEvent(
            action: writeContext.action, key: change.key, index: index,
            node: .entry(
                current, lookups.expiry(current) ?? lookups.grantedExpiry(writeContext),
                createdIndex: writeContext.preservedCreatedIndex ?? index),
            previous: writeContext.action == .create ? nil : previous, isRefresh: writeContext.isRefresh)
    }

    /// Returns the event for a change that was not made through the v2 API.
    private func event(of change: Change, _ index: Int64) -> HistoryEvent {
        let previous = change.previous.map(nodeSource)
        guard let current = change.current else {
            return event(of: change, Self.action(of: change), over: previous, index)
        }
        return HistoryEvent(
            action: .set, key: current.key, index: index,
            node: .entry(current, current.lease == nil ? nil : lookups.expiry(current), createdIndex: index),
            previous: previous)
    }

    private func event(
        of removal: Change, _ action: KeyspaceEvent.Action, over previous: HistoryEvent.NodeSource?, _ index: Int64
    ) -> HistoryEvent {
        let created: Int64 =
            switch previous {
            case .node(let node): node.createdIndex
            case .entry(_, _, let createdIndex): createdIndex
            case nil: index
            }
        let node = KeyspaceNode(
            key: removal.key, kind: .removed(wasDirectory: false), modifiedIndex: index, createdIndex: created)
        return HistoryEvent(action: action, key: removal.key, index: index, node: .node(node), previous: previous)
    }

    private func nodeSource(of entry: Entry) -> HistoryEvent.NodeSource {
        let modified = entry.modRevision
        return .entry(
            entry, entry.lease == nil ? nil : lookups.expiry(entry),
            createdIndex: lookups.createdIndex(entry.key, modified)
        )
    }

    private static func action(of change: Change) -> KeyspaceEvent.Action {
        switch change.kind {
        case .write: .set
        case .delete: .delete
        case .expiry: .expire
        }
    }

    /// Whether a key is a clean path, with no empty, `.` or `..` component. Only such keys appear in the v2 tree.
    static func isPath(_ key: [UInt8]) -> Bool {
        guard key.first == UInt8(ascii: "/") else { return false }
        var (length, dots) = (0, 0)
        for byte in key.dropFirst() {
            if byte == UInt8(ascii: "/") {
                if length < 3, dots == length { return false }
                (length, dots) = (0, 0)
            } else {
                length += 1
                if byte == UInt8(ascii: ".") { dots += 1 }
            }
        }
        return length > 2 || dots < length
    }

    private func append(_ event: HistoryEvent, to state: inout State) {
        if event.action == .expire { state.counts.expirations += 1 }
        if state.ring.isEmpty { state.ring = Array(repeating: nil, count: limits.events) }
        if state.count == limits.events { dropOldest(&state) }
        state.ring[(state.start + state.count) % limits.events] = event
        state.count += 1
        state.bytes += event.bytes
        while state.bytes > budget.limit, state.count > 1 { dropOldest(&state) }
    }

    private func dropOldest(_ state: inout State) {
        if let event = state.ring[state.start] {
            state.bytes -= event.bytes
            state.firstIndex = event.index &+ 1
        }
        state.ring[state.start] = nil
        state.start = (state.start + 1) % limits.events
        state.count -= 1
        state.hasDropped = true
    }

    // MARK: Notifying watches

    /// Notifies the watches on the event's path and the recursive watches on its ancestors.
    private func notify(_ event: HistoryEvent, _ state: inout State) {
        guard !state.watches.isEmpty else { return }
        for end in event.key.indices where event.key[end] == UInt8(ascii: "/") {
            let rest = event.key[end...]
            if !Self.isHidden(rest) { deliver(Array(event.key[..<end]), for: event, &state) { $0.recursive } }
        }
        deliver(event.key, for: event, &state) { _ in true }
    }

    /// Whether any component between the watched path and the key starts with `_`.
    private static func isHidden(_ rest: ArraySlice<UInt8>) -> Bool {
        zip(rest, rest.dropFirst()).contains { $0 == (UInt8(ascii: "/"), UInt8(ascii: "_")) }
    }

    /// Notifies the watches on paths that were removed along with a directory.
    private func notifyBelow(
        _ event: HistoryEvent, _ batch: ChangeBatch, _ treeNode: DirectoryTreeNode?, _ state: inout State
    ) {
        let paths = state.watches.keys.filter { Self.isBelow($0, event.key) }
        guard !paths.isEmpty else { return }
        // The keys removed by the recursive delete come first in the batch, in key order.
        func firstRemoved(from lower: [UInt8]) -> Change? {
            var (low, high) = (0, batch.changes.count)
            while low < high {
                let middle = (low + high) / 2
                let change = batch.changes[middle]
                let isBefore =
                    change.namespace == lookups.namespace && Self.isBelow(change.key, event.key)
                    && change.key.lexicographicallyPrecedes(lower)
                if isBefore { low = middle + 1 } else { high = middle }
            }
            return low < batch.changes.count && batch.changes[low].namespace == lookups.namespace
                ? batch.changes[low] : nil
        }
        let markers = Set(
            batch.changes.compactMap { change -> [UInt8]? in
                guard change.namespace.isDirectories(of: lookups.namespace), change.current == nil else { return nil }
                return DirectoryMarker.path(of: change.key)
            })
        for path in paths
        where markers.contains(path) || firstRemoved(from: path)?.key == path
            || firstRemoved(from: path + [UInt8(ascii: "/")]).map({ Self.isBelow($0.key, path) }) == true
            || treeNode?.directory(at: path[(event.key.count + 1)...]) != nil
        {
            deliver(path, for: event, &state) { _ in true }
        }
    }

    /// Delivers an event to the watches on `path` that `isSelected` selects, and removes those that are finished or
    /// full.
    private func deliver(
        _ path: [UInt8], for event: HistoryEvent, _ state: inout State, if isSelected: (WatchQueue) -> Bool
    ) {
        guard let queues = state.watches[path] else { return }
        var finished: Set<ObjectIdentifier> = []
        for queue in queues where event.index >= queue.first && isSelected(queue) {
            let isAccepted = queue.offer(event)
            if !isAccepted { state.counts.overflowed += 1 }
            if !isAccepted || !queue.stream { finished.insert(ObjectIdentifier(queue)) }
        }
        guard !finished.isEmpty else { return }
        // Remove them in one pass: thousands of watches may be on one key, and the store's lock is held.
        let remaining = queues.filter { !finished.contains(ObjectIdentifier($0)) }
        state.watches[path] = remaining.isEmpty ? nil : remaining
        state.counts.watches -= finished.count
    }
}
