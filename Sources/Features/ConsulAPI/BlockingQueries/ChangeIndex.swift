import HTTPServer
import RegistryStore
import ServerRuntime
import Synchronization

/// Tracks when each `Topic` last changed, and wakes the blocking queries that wait for it.
///
/// The store's revision counts every write, but a query must wake only for the data it reads. So the store's change
/// feed is read once, here, and revisions are recorded per topic. Recording starts with the first query,
/// and covers the history that the store still has.
final class ChangeIndex: Sendable {
    /// Data that a response depends on. Service and node names are lowercase.
    enum Topic: Hashable, Sendable {
        /// The names of the services, and their tags.
        case services(Namespace)
        /// All instances without their checks. Each change moves the index, even if the response stays the same,
        /// because clients watch `catalog/services` to learn when to read instances again.
        case catalog(Namespace)
        /// The instances of one service with their checks.
        case service(Namespace, String)
        /// All registered nodes.
        case nodes(Namespace)
        /// One node's address and its own checks.
        case node(Namespace, String)
        /// The instances on one node, with their checks.
        case instances(Namespace, onNode: String)
        /// All instances and checks.
        case everything(Namespace)
        /// One key, or all keys below a folder, which ends with a slash or is empty.
        case keys(Namespace, ArraySlice<UInt8>)
        /// The deletions of keys below a folder.
        case deletedKeys(Namespace, ArraySlice<UInt8>)
        /// All sessions.
        case sessions(Namespace)
        /// The cluster's members and their status, which are not in the store. See `membersChanged()`.
        case members
    }

    /// When some topics last changed. Each further change makes it unequal.
    struct TopicState: Equatable, Sendable {
        /// The last store revision that changed one of them.
        let revision: Int64
        /// The index of the last change of the members, or 0 if they are not among the topics.
        let membersIndex: Int64

        /// At least 1, because clients treat index 0 as unset.
        var index: Int64 { max(1, ConsulIndex.of(revision), membersIndex) }
    }

    fileprivate struct Waiter {
        let topics: [Topic]
        let continuation: CheckedContinuation<Bool, Never>
    }

    fileprivate struct State {
        /// The store revision up to which changes have been processed.
        var position: Int64
        /// The revision assumed for every topic that is not in `last`.
        var floor: Int64
        /// The maximum number of topics tracked. Beyond it, the older half is evicted, and their clients may get one
        /// unnecessary response.
        let maxTopics: Int
        /// The maximum size of `ended` and of `changedRecords`. Beyond it, their readers scan the store.
        let maxEndedEntries: Int
        /// The revision at which each topic last changed.
        var last: [Topic: Int64] = [:]
        /// The index of the last change of the members, or 0 if there was none.
        var membersIndex: Int64 = 0
        var numbers: ResponseIndexes
        var shared: SharedResponses
        /// False until the first query, so that a server without Consul clients records no topics.
        var isTracking = false
        var waiters: [UInt64: Waiter] = [:]
        /// The IDs in `waiters` of the queries that wait for each topic.
        var waiting: [Topic: Set<UInt64>] = [:]
        var nextWaiter: UInt64 = 0
        /// The number of blocking queries rejected because of the limit.
        var refused = 0
        /// Deleted or expired heartbeat entries, for `takeEnded`.
        var ended: [Entry] = []
        var needsFullScan = false
        /// The services and nodes that have changed, for `takeChangedRecords`. Nil if they are unknown.
        var changedRecords: Set<RecordKey>? = []
        /// The waiters that `follow` resumes after it has released the lock.
        var woken: [CheckedContinuation<Bool, Never>] = []

        func state(of topics: [Topic]) -> TopicState {
            TopicState(
                revision: topics.lazy.filter { $0 != .members }.map { last[$0] ?? floor }.max() ?? floor,
                membersIndex: topics.contains(.members) ? membersIndex : 0)
        }
    }

    let registry: Registry
    /// False if other nodes use the same revisions for different changes, as the mirrors of Redis do.
    let sharesRevisions: Bool
    private let state: Mutex<State>
    /// The maximum number of concurrent blocking queries. Further ones are rejected.
    let maxWaiting: Int
    /// Limits how many of the `maxWaiting` queries one tenant may use.
    private let share: TenantShare
    let hash = ResponseHash()

    init(registry: Registry, maxWaiting: Int, sharesRevisions: Bool = true, memory: MemoryPlan = .unlimited) {
        self.registry = registry
        self.sharesRevisions = sharesRevisions
        self.maxWaiting = memory.scaled(maxWaiting, like: .connections)
        share = TenantShare(registry.limits)
        let revision = registry.revision
        state = Mutex(
            State(
                position: revision, floor: revision, maxTopics: memory.scaled(131_072, like: .consulResponses),
                maxEndedEntries: memory.scaled(65_536, like: .consulResponses),
                numbers: ResponseIndexes(maxQueries: memory.scaled(65_536, like: .consulResponses)),
                shared: SharedResponses(maxBytes: memory.bytes(for: .consulResponses))))
    }

    /// Reserves one of the tenant's blocking queries; nil, and counted as refused, if its share is used up.
    func waitingSlot(for tenant: Namespace) -> TenantShare.Slot? {
        let slot = share.slot(for: tenant, limit: maxWaiting)
        if slot == nil { state.withLock { $0.refused += 1 } }
        return slot
    }

    /// The number of changes read from the store per call.
    private static let changesPerRead = 256

    /// Processes all new changes in the store and wakes the affected queries.
    func follow() {
        let woken = state.withLock { state in
            while true {
                do throws(RegistryError) {
                    let feed = try registry.changesAndRevision(after: state.position, limit: Self.changesPerRead)
                    guard feed.through != state.position else { break }
                    for batch in feed.batches { state.record(batch) }
                    state.position = feed.through
                } catch {
                    state.restart(at: registry.revision)
                }
            }
            defer { state.woken = [] }
            if !state.woken.isEmpty { state.shared.removeAll() }
            return state.woken
        }
        for continuation in woken { continuation.resume(returning: true) }
    }

    /// Wakes the queries that depend on `Topic.members`. Call it after the new member list has become readable.
    func membersChanged() {
        state.withLock { state in
            state.membersIndex = max(state.membersIndex, ConsulIndex.of(registry.revision), 1) + 1
            state.wake(.members)
        }
        follow()
    }

    func state(of topics: [Topic]) -> TopicState {
        state.withLock { state in
            if !state.isTracking { startTracking(&state) }
            return state.state(of: topics)
        }
    }

    /// Records the topics of the store's history, so that an index from before a restart remains valid.
    private func startTracking(_ state: inout State) {
        state.isTracking = true
        state.floor = state.position
        // Members may have come and gone while this node was down.
        if registry.followsClock { state.membersIndex = max(state.membersIndex, ConsulIndex.of(state.position)) }
        var position: Int64 = 0
        while position < state.position {
            do throws(RegistryError) {
                let feed = try registry.changesAndRevision(after: position, limit: Self.changesPerRead)
                // A history that is complete starts just before its first change.
                if position == 0, let first = feed.batches.first { state.floor = min(state.floor, first.revision - 1) }
                for batch in feed.batches where batch.revision <= state.position { state.recordTopics(of: batch) }
                guard feed.through > position else { return }
                position = feed.through
            } catch {
                guard case .compacted(let oldest) = error, position < oldest - 1, oldest <= state.position else {
                    (state.floor, state.last) = (state.position, [:])
                    return
                }
                position = oldest - 1
                (state.floor, state.last) = (position, [:])
            }
        }
    }

    /// Gives a response its final index. Returns false and does nothing if its topics have changed since it was built.
    ///
    /// - Parameter isShared: Whether to cache the response for other clients with the same query.
    func publish(_ value: inout IndexedResponse, to query: UInt64, dependingOn topics: [Topic], isShared: Bool) -> Bool
    {
        state.withLock { state in
            guard state.state(of: topics) == value.state else { return false }
            value.version = state.numbers.record(value.version, to: query, isExact: value.isExact)
            if isShared { state.shared.insert(value, to: query) }
            return true
        }
    }

    /// Returns the cached response to the same query, if its topics have not changed since.
    func sharedResponse(to query: UInt64, at topicState: TopicState) -> IndexedResponse? {
        state.withLock { $0.shared.response(to: query, at: topicState) }
    }

    /// Waits until one of the topics changes after `known` or the task is cancelled. Returns false if there are too
    /// many waiters.
    func wait(for topics: [Topic], after known: TopicState) async -> Bool {
        let id = state.withLock { state in
            state.nextWaiter += 1
            return state.nextWaiter
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Bool, Never>) in
                let result = state.withLock { state -> Bool? in
                    // An earlier cancellation found no waiter to resume, so check for it here.
                    if Task.isCancelled || state.state(of: topics) != known { return true }
                    guard state.waiters.count < maxWaiting else {
                        state.refused += 1
                        return false
                    }
                    state.add(Waiter(topics: topics, continuation: continuation), id)
                    return nil
                }
                if let result { continuation.resume(returning: result) }
            }
        } onCancel: {
            state.withLock { $0.remove(id) }?.resume(returning: true)
        }
    }

    /// Removes and returns the heartbeat entries that were deleted or expired up to `position`. If
    /// `needsFullScan` is true, the list may be incomplete and the caller must scan the store.
    func takeEnded() -> (entries: [Entry], needsFullScan: Bool, position: Int64) {
        state.withLock { state in
            defer { (state.ended, state.needsFullScan) = ([], false) }
            return (state.ended, state.needsFullScan, state.position)
        }
    }

    /// Returns the Consul services and nodes that have changed since the last call, or nil if the caller must scan the
    /// store.
    func takeChangedRecords() -> Set<RecordKey>? {
        follow()
        return state.withLock { state in
            defer { state.changedRecords = [] }
            return state.changedRecords
        }
    }

    var counts: ConsulStatistics {
        state.withLock {
            ConsulStatistics(
                waiting: $0.waiters.count, refused: $0.refused, topics: $0.last.count, queries: $0.numbers.count)
        }
    }
}

extension ChangeIndex.State {
    fileprivate mutating func add(_ waiter: ChangeIndex.Waiter, _ id: UInt64) {
        waiters[id] = waiter
        for topic in waiter.topics { waiting[topic, default: []].insert(id) }
    }

    fileprivate mutating func remove(_ id: UInt64) -> CheckedContinuation<Bool, Never>? {
        guard let waiter = waiters.removeValue(forKey: id) else { return nil }
        for topic in waiter.topics {
            waiting[topic]?.remove(id)
            if waiting[topic]?.isEmpty == true { waiting[topic] = nil }
        }
        return waiter.continuation
    }

    /// Resets the index after a gap in the change feed, and wakes all waiters.
    fileprivate mutating func restart(at revision: Int64) {
        position = revision
        floor = revision
        last = [:]
        shared.removeAll()
        needsFullScan = true
        changedRecords = nil
        woken += waiters.values.map(\.continuation)
        waiters = [:]
        waiting = [:]
    }

    fileprivate mutating func record(_ batch: ChangeBatch) {
        if batch.restarts { restart(at: batch.revision) }
        for change in batch.changes {
            if change.current == nil, let previous = change.previous,
                CheckHeartbeat.isHeartbeat(previous)
            {
                end(previous)
            }
            guard !change.isRenewal else { continue }
            if let key = change.current.flatMap(RecordKey.init) { changedRecords?.insert(key) }
            if let key = change.previous.flatMap(RecordKey.init) { changedRecords?.insert(key) }
        }
        if changedRecords?.count ?? 0 > maxEndedEntries { changedRecords = nil }
        if isTracking { recordTopics(of: batch) }
    }

    /// Records which topics a batch changed, and wakes the queries that wait for them.
    fileprivate mutating func recordTopics(of batch: ChangeBatch) {
        for change in batch.changes where !change.isRenewal {
            for topic in ChangeIndex.topics(of: change) {
                last[topic] = batch.revision
                wake(topic)
            }
        }
        if last.count > maxTopics, let median = last.removeOlderHalf(by: { $0 }) { floor = median }
    }

    /// Queues a deleted entry. If the queue is full, a full scan is requested instead.
    private mutating func end(_ entry: Entry) {
        if ended.count < maxEndedEntries { ended.append(entry) } else { needsFullScan = true }
    }

    fileprivate mutating func wake(_ topic: ChangeIndex.Topic) {
        for id in waiting[topic] ?? [] { if let continuation = remove(id) { woken.append(continuation) } }
    }
}

/// Statistics about blocking queries on this node.
package struct ConsulStatistics: Sendable {
    /// The number of blocked queries. `refused` counts those rejected because of the limit.
    package let waiting: Int
    package let refused: Int
    /// The number of topics tracked. `queries` is the number of queries whose last index is tracked.
    package let topics: Int
    package let queries: Int
}
