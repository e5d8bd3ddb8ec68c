import APISupport
import HTTPServer
package import Metrics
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
        /// One service of a peer site, or all of them. It is the only topic of its query.
        case remote(site: String, service: String?)

        var site: String? { if case .remote(let site, _) = self { site } else { nil } }
    }

    /// When some topics last changed. Each further change makes it unequal.
    struct TopicState: Equatable, Sendable {
        /// The last store revision that changed one of them.
        let revision: Int64
        /// The index of the last change of the members or the remote service, or 0 if neither is among the topics.
        let externalIndex: Int64

        /// At least 1, because clients treat index 0 as unset.
        var index: Int64 { max(1, ConsulIndex.of(revision), externalIndex) }
    }

    /// The topics of one response. Its waiters share the list, so each of them costs the same for any number of topics.
    final class TopicList: Hashable, Sendable {
        let topics: [Topic]

        init(_ topics: [Topic]) { self.topics = topics }

        static func == (a: TopicList, b: TopicList) -> Bool { a === b }
        func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
    }

    fileprivate struct Waiter {
        let topics: TopicList
        let deadline: ContinuousClock.Instant?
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
        var remote: RemoteIndexes
        /// False until the first query, so that a server without Consul clients records no topics.
        var isTracking = false
        var waiters: [UInt64: Waiter] = [:]
        /// The lists with waiters that contain each topic, and the IDs of each list's waiters.
        var lists: [Topic: Set<TopicList>] = [:]
        var waiting: [TopicList: Set<UInt64>] = [:]
        /// The last result of `state(of:)` for a list, until the next change.
        var recent: (list: TopicList, state: TopicState)?
        var nextWaiter: UInt64 = 0
        /// When the waiters' deadlines are next examined; nil if that is not planned.
        var nextTimeout: ContinuousClock.Instant?
        /// The number of blocking queries rejected because of the limit.
        var refused = 0
        var deferredExpiries: Int = 0
        /// Deleted or expired heartbeat entries, for `takeEnded`.
        var ended: [Entry] = []
        var needsFullScan = false
        /// The services and nodes that have changed, for `takeChangedRecords`. Nil if they are unknown.
        var changedRecords: Set<RecordKey>? = []
        /// The waiters that `follow` resumes after it has released the lock.
        var woken: [CheckedContinuation<Bool, Never>] = []

        mutating func state(of list: TopicList) -> TopicState {
            if let recent, recent.list === list { return recent.state }
            let state: TopicState = state(of: list.topics)
            recent = (list, state)
            return state
        }

        func state(of topics: [Topic]) -> TopicState {
            if let index = topics.first.flatMap(remote.index) { return TopicState(revision: 0, externalIndex: index) }
            return TopicState(
                revision: topics.lazy.filter { $0 != .members }.map { last[$0] ?? floor }.max() ?? floor,
                externalIndex: topics.contains(.members) ? membersIndex : 0)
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
    let cache: ResponseCache

    init(
        registry: Registry, maxWaiting: Int, sharesRevisions: Bool = true, memory: MemoryPlan = .unlimited,
        cache: ResponseCache? = nil
    ) {
        self.registry = registry
        self.cache = cache ?? ResponseCache(registry: registry, maxBytes: memory.bytes(for: .consulResponses))
        self.sharesRevisions = sharesRevisions
        self.maxWaiting = memory.scaled(maxWaiting, like: .connections)
        share = TenantShare(registry.limits)
        let revision = registry.revision
        state = Mutex(
            State(
                position: revision, floor: revision, maxTopics: memory.scaled(131_072, like: .consulResponses),
                maxEndedEntries: memory.scaled(65_536, like: .consulResponses),
                numbers: ResponseIndexes(maxQueries: memory.scaled(65_536, like: .consulResponses)),
                remote: RemoteIndexes(maxTopics: memory.scaled(16_384, like: .consulResponses))))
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
            return state.woken
        }
        for continuation in woken { continuation.resume(returning: true) }
    }

    /// Wakes the queries that depend on `Topic.members`. Call it after the new member list has become readable.
    func membersChanged() {
        // A query that sees the new index must not find what was encoded for the old members.
        cache.invalidateAll()
        state.withLock { state in
            state.membersIndex = max(state.membersIndex, ConsulIndex.of(registry.revision), 1) + 1
            state.wake(.members)
        }
        follow()
    }

    /// Wakes the queries of a peer site. Call it after the new copy has become readable.
    ///
    /// - Parameters:
    ///   - services: Nil for all.
    ///   - now: Unix milliseconds.
    func remoteServicesChanged(_ services: Set<String>?, in site: String, now: Int64) {
        let woken: [CheckedContinuation<Bool, Never>] = state.withLock { state in
            let topics: [Topic]? = state.remote.record(services, in: site, now: now)
            state.recent = nil
            for topic in topics ?? state.lists.keys.filter({ $0.site == site }) { state.wake(topic) }
            return exchange(&state.woken, with: [])
        }
        for continuation in woken { continuation.resume(returning: true) }
    }

    func state(of topics: [Topic]) -> TopicState { state(of: TopicList(topics)) }

    func state(of topics: TopicList) -> TopicState {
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
    func publish(_ value: inout IndexedResponse, to query: UInt64, dependingOn topics: TopicList) -> Bool {
        state.withLock { state in
            guard state.state(of: topics) == value.state else { return false }
            value.version = state.numbers.record(value.version, to: query, isExact: value.isExact)
            return true
        }
    }

    /// Waits until one of the topics changes after `known`, the deadline passes or the task is cancelled. Returns false
    /// if there are too many waiters.
    func wait(for topics: TopicList, after known: TopicState, until deadline: ContinuousClock.Instant? = nil) async
        -> Bool
    {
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
                    state.add(Waiter(topics: topics, deadline: deadline, continuation: continuation), id)
                    if let deadline { planTimeout(by: deadline, &state) }
                    return nil
                }
                if let result { continuation.resume(returning: result) }
            }
        } onCancel: {
            state.withLock { $0.remove(id) }?.resume(returning: true)
        }
    }

    /// All waiters share one timer. It sleeps briefly, because a sleep that has become needless still holds its memory.
    private func planTimeout(by deadline: ContinuousClock.Instant, _ state: inout State) {
        guard state.nextTimeout.map({ deadline < $0 }) ?? true else { return }
        let time: ContinuousClock.Instant = min(deadline, .now + .milliseconds(500))
        state.nextTimeout = time
        Task.detached { [self] in
            try? await ContinuousClock().sleep(until: time)
            for continuation in takeExpiredWaiters(plannedFor: time) { continuation.resume(returning: true) }
        }
    }

    private func takeExpiredWaiters(plannedFor time: ContinuousClock.Instant) -> [CheckedContinuation<Bool, Never>] {
        state.withLock { state in
            guard state.nextTimeout == time else { return [] }
            state.nextTimeout = nil
            let now: ContinuousClock.Instant = .now
            let ids: [UInt64] = state.waiters.compactMap { $0.value.deadline.map { $0 <= now } == true ? $0.key : nil }
            let expired: [CheckedContinuation<Bool, Never>] = ids.compactMap { state.remove($0) }
            // Each pass reads all waiters, so those that expire in quick succession are taken together.
            if let next = state.waiters.values.lazy.compactMap(\.deadline).min() {
                planTimeout(by: max(next, now + .milliseconds(20)), &state)
            }
            return expired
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

    /// Records how many of the entries from `takeEnded` still wait for their agent.
    func noteDeferredExpiries(_ count: Int) { state.withLock { $0.deferredExpiries = count } }

    var counts: ConsulStatistics {
        state.withLock {
            ConsulStatistics(
                waiting: $0.waiters.count, refused: $0.refused, topics: $0.last.count + $0.remote.count,
                queries: $0.numbers.count,
                deferredExpiries: $0.deferredExpiries)
        }
    }
}

extension ChangeIndex.State {
    fileprivate mutating func add(_ waiter: ChangeIndex.Waiter, _ id: UInt64) {
        waiters[id] = waiter
        if waiting[waiter.topics] == nil {
            for topic in waiter.topics.topics { lists[topic, default: []].insert(waiter.topics) }
        }
        waiting[waiter.topics, default: []].insert(id)
    }

    fileprivate mutating func remove(_ id: UInt64) -> CheckedContinuation<Bool, Never>? {
        guard let waiter = waiters.removeValue(forKey: id) else { return nil }
        waiting[waiter.topics]?.remove(id)
        guard waiting[waiter.topics]?.isEmpty == true else { return waiter.continuation }
        waiting[waiter.topics] = nil
        for topic in waiter.topics.topics {
            lists[topic]?.remove(waiter.topics)
            if lists[topic]?.isEmpty == true { lists[topic] = nil }
        }
        return waiter.continuation
    }

    /// Resets the index after a gap in the change feed, and wakes all waiters.
    fileprivate mutating func restart(at revision: Int64) {
        position = revision
        floor = revision
        last = [:]
        needsFullScan = true
        changedRecords = nil
        woken += waiters.values.map(\.continuation)
        waiters = [:]
        (lists, waiting, recent) = ([:], [:], nil)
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
        recent = nil
        for list in lists[topic] ?? [] {
            for id in waiting[list] ?? [] { if let continuation = remove(id) { woken.append(continuation) } }
        }
    }
}

/// Statistics about blocking queries on this node.
package struct ConsulStatistics: Sendable, MetricSet {
    package static let metricPrefix: String = "regdns_consul_"

    @Metric(.gauge("waiting", "Consul blocking queries currently waiting.")) package var waiting = 0
    @Metric(.counter("waiting_refused", "Consul blocking queries rejected because too many were waiting."))
    package var refused = 0
    @Metric(.gauge("topics", "Services, nodes and keys whose last change is tracked for Consul blocking queries."))
    package var topics = 0
    @Metric(.gauge("questions", "Consul queries whose last result is tracked to detect changes."))
    package var queries = 0
    @Metric(.gauge("deferred_expiries", "Missed TTL heartbeats that this node leaves to the check's agent for 30 s."))
    package var deferredExpiries: Int = 0
}
