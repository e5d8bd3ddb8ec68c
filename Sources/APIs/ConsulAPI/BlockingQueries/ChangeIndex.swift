import HTTPServer
import RegistryStore
import Synchronization

/// Tracks when each `Topic` last changed, and wakes the blocking queries that wait for it.
///
/// The store's revision counts every write, but a query must wake only for the data it reads. So the store's change
/// feed is read once, here, and revisions are recorded per topic. Recording starts with the first query.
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
        /// All sessions.
        case sessions(Namespace)
        /// The cluster's members and their status, which are not in the store. See `membersChanged()`.
        case members
    }

    /// The maximum number of topics tracked. Beyond it, the older half is evicted, and their clients may get one
    /// unnecessary response.
    static let maxTopics = 131_072

    /// The maximum size of `State.ended` and of `State.changedRecords`. Beyond it, their readers scan the store.
    private static let maxEndedEntries = 65_536

    fileprivate struct Waiter {
        let topics: [Topic]
        let continuation: CheckedContinuation<Bool, Never>
    }

    fileprivate struct State {
        /// The store revision up to which changes have been processed.
        var position: Int64
        /// The revision assumed for every topic that is not in `last`.
        var floor: Int64
        /// The revision at which each topic last changed.
        var last: [Topic: Int64] = [:]
        var numbers = ResponseIndexes()
        var shared = SharedResponses()
        /// False until the first query, so that a server without Consul clients records no topics.
        var isTracking = false
        var waiters: [UInt64: Waiter] = [:]
        /// The IDs in `waiters` of the queries that wait for each topic.
        var waiting: [Topic: Set<UInt64>] = [:]
        var nextWaiter: UInt64 = 0
        /// The number of blocking queries rejected because of the limit.
        var refused = 0
        /// Deleted or expired heartbeat entries and sessions, for `takeEnded`.
        var ended: [Entry] = []
        var needsFullScan = false
        /// The services and nodes that have changed, for `takeChangedRecords`. Nil if they are unknown.
        var changedRecords: Set<RecordKey>? = []
        /// The waiters that `follow` resumes after it has released the lock.
        var woken: [CheckedContinuation<Bool, Never>] = []

        func revision(of topics: [Topic]) -> Int64 {
            // Clients treat index 0 as unset.
            max(1, topics.map { last[$0] ?? floor }.max() ?? floor)
        }
    }

    private let registry: Registry
    private let state: Mutex<State>
    /// The maximum number of concurrent blocking queries. Further ones are rejected.
    let maxWaiting: Int
    /// Limits how many of the `maxWaiting` queries one tenant may use.
    private let share: TenantShare
    let hash = ResponseHash()

    init(registry: Registry, maxWaiting: Int) {
        self.registry = registry
        self.maxWaiting = maxWaiting
        share = TenantShare(registry.limits)
        let revision = registry.revision
        state = Mutex(State(position: revision, floor: revision))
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
            if !state.woken.isEmpty { state.shared = SharedResponses() }
            return state.woken
        }
        for continuation in woken { continuation.resume(returning: true) }
    }

    /// Wakes the queries that depend on `Topic.members`. Call it after the new member list has become readable.
    func membersChanged() {
        state.withLock { $0.touch(.members, max($0.position, $0.last[.members] ?? 0) + 1) }
        follow()
    }

    /// Returns the last revision at which any of the topics changed, at least 1.
    func revision(of topics: [Topic]) -> Int64 {
        state.withLock { state in
            if !state.isTracking {
                state.isTracking = true
                state.floor = state.position
            }
            return state.revision(of: topics)
        }
    }

    /// Returns the index of a response that was built at `revision`; nil if its topics have changed since.
    ///
    /// - Parameter isShared: Whether to cache the response for other clients with the same blocking query.
    func number(
        of response: HTTPResponse, to query: UInt64, dependingOn topics: [Topic], unchangedSince revision: Int64,
        isShared: Bool
    ) -> Int64? {
        let digest = hash([Array("\(response.status.code)".utf8), response.bytes])
        return state.withLock { state in
            guard state.revision(of: topics) == revision else { return nil }
            let number = state.numbers.number(ofResponse: digest, to: query, changedAt: revision)
            if isShared {
                state.shared.insert(.init(revision: revision, response: response, number: number), to: query)
            }
            return number
        }
    }

    /// Returns the cached response to the same query at this revision, if there is one.
    func sharedResponse(to query: UInt64, at revision: Int64) -> SharedResponses.CachedResponse? {
        state.withLock { $0.shared.response(to: query, at: revision) }
    }

    /// Waits until one of the topics changes after `revision` or the task is cancelled. Returns false if there are too
    /// many waiters.
    func wait(for topics: [Topic], after revision: Int64) async -> Bool {
        let id = state.withLock { state in
            state.nextWaiter += 1
            return state.nextWaiter
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Bool, Never>) in
                let result = state.withLock { state -> Bool? in
                    // An earlier cancellation found no waiter to resume, so check for it here.
                    if Task.isCancelled || state.revision(of: topics) > revision { return true }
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

    /// Removes and returns the heartbeat entries and sessions that were deleted or expired up to `position`. If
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
        shared = SharedResponses()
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
                CheckHeartbeat.isHeartbeat(previous) || Session.isSession(previous)
            {
                end(previous)
            }
            guard !change.isRenewal else { continue }
            // A node of an earlier version created this session; the full scan extends its lease.
            if change.current.flatMap({ Session($0) })?.hasShortLease == true { needsFullScan = true }
            if let key = change.current.flatMap(RecordKey.init) { changedRecords?.insert(key) }
            if let key = change.previous.flatMap(RecordKey.init) { changedRecords?.insert(key) }
            guard isTracking else { continue }
            for topic in ChangeIndex.topics(of: change) { touch(topic, batch.revision) }
        }
        if changedRecords?.count ?? 0 > ChangeIndex.maxEndedEntries { changedRecords = nil }
        if last.count > ChangeIndex.maxTopics { evictOlderHalf() }
    }

    /// Queues a deleted entry. If the queue is full, a full scan is requested instead.
    private mutating func end(_ entry: Entry) {
        if ended.count < ChangeIndex.maxEndedEntries { ended.append(entry) } else { needsFullScan = true }
    }

    /// Records that a topic changed, and wakes the queries that wait for it.
    fileprivate mutating func touch(_ topic: ChangeIndex.Topic, _ revision: Int64) {
        last[topic] = revision
        for id in waiting[topic] ?? [] { if let continuation = remove(id) { woken.append(continuation) } }
    }

    private mutating func evictOlderHalf() {
        let revisions = last.values.sorted()
        floor = revisions[revisions.count / 2]
        last = last.filter { $0.value > floor }
    }
}

extension ChangeIndex {
    /// Returns the topics that a change affects.
    fileprivate static func topics(of change: Change) -> [Topic] {
        guard let kind = change.namespace.kind else { return [] }
        switch kind {
        case .registrations:
            if let key = KeyValues.name(ofKey: change.key) { return keyTopics(change.namespace, key) }
            return serviceTopics(change)
        case .consul:
            let tenant = change.namespace.with(.registrations)
            if let key = KeyValues.name(ofAttributes: change.key) ?? KeyValues.name(ofKey: change.key) {
                return keyTopics(tenant, key)
            }
            if (change.current ?? change.previous).map(Session.isSession) == true { return [.sessions(tenant)] }
            guard let node = NodeRecord.name(ofKey: change.key) else { return [] }
            return [.node(tenant, node), .nodes(tenant), .everything(tenant)]
        case .definitions, .directories, .settings, .leaseAliases, .health, .policies, .records, .updateLog: return []
        }
    }

    private static func serviceTopics(_ change: Change) -> [Topic] {
        let (before, after) = (change.previous?.identity, change.current?.identity)
        guard before != nil || after != nil else { return [] }
        var topics: [Topic] = [.everything(change.namespace), .catalog(change.namespace)]
        var nodes: Set<String> = []
        for entry in [change.previous, change.current] {
            guard let entry, let identity = entry.identity else { continue }
            topics.append(.service(change.namespace, identity.service.lowercased()))
            nodes.insert(ServiceRecord.node(of: entry).lowercased())
        }
        topics += nodes.map { .instances(change.namespace, onNode: $0) }
        // An instance from another API changes its node when its host changes.
        if nodes.count > 1 { topics.append(.nodes(change.namespace)) }
        if before?.service != after?.service || before?.tags != after?.tags {
            topics.append(.services(change.namespace))
        }
        return topics
    }

    /// Returns the topics for a key and all folders that contain it.
    private static func keyTopics(_ tenant: Namespace, _ key: ArraySlice<UInt8>) -> [Topic] {
        let slash = UInt8(ascii: "/")
        let folders = key.indices.filter { key[$0] == slash }.map { key[...$0] }
        return ([key[key.startIndex..<key.startIndex], key] + folders).map { .keys(tenant, $0) }
    }

    /// Returns the deepest folder that contains all keys with a prefix.
    static func folder(ofPrefix prefix: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        prefix.lastIndex(of: UInt8(ascii: "/")).map { prefix[...$0] } ?? prefix[prefix.startIndex..<prefix.startIndex]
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
