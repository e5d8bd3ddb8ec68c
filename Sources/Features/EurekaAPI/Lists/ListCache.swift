import APISupport
import Basics
import HTTPServer
import Metrics
import RegistryStore
import Synchronization

/// Caches the encoded list of all applications until an instance in its namespace changes.
///
/// Requests for the same list take turns, so one builds it and the others find it. A request never gets a list that
/// lacks a change made before it arrived. An outdated list is retained while the next build can reuse its pieces.
final class ListCache: RegistryObserver {
    /// One representation of a namespace's list.
    struct Key: Hashable {
        let namespace: Namespace
        let dialect: Dialect
        let isXML: Bool
        let isCompressed: Bool
        /// Scoped tokens get other values of `healthCheckUrl`.
        let isScoped: Bool = ScopedAccess.current != nil
    }

    /// The estimated bytes per list in addition to its body.
    private static let overhead = 1_024

    /// Heartbeats are not changes, but they move `lastRenewalTimestamp`. A list therefore expires after 1 ms per
    /// instance, which keeps rebuilding cheap at any size, and at the latest after 3 minutes, as in Netflix's server.
    static func lifetimeMilliseconds(instances: Int) -> Int64 { Int64(min(instances, 180_000)) }

    private struct Slot {
        let turn = AsyncSemaphore(1)
        /// The number of requests that hold or await the turn. A slot in use is never removed.
        var users = 0
        var lastUse: Int64 = 0
        var list: EncodedList?
        /// The namespace's generation before `list` was built.
        var generation = 0
        /// When the oldest piece of `list` expires, and with it the list.
        var expiry: Int64 = 0
        /// When its newest piece expires.
        var lastExpiry: Int64 = 0

        var bytes: Int { list.map { ListCache.overhead + $0.response.bytes.count + $0.pieces.bytes } ?? 0 }
    }

    private struct State: MetricSet {
        static let metricPrefix: String = "regdns_eureka_list_"

        var slots: [Key: Slot] = [:]
        /// Counts the changes in each namespace that has a slot.
        var generations: [Namespace: Int] = [:]
        @Metric(.counter("cache_hits", "Requests for the Eureka application list that were served from the cache."))
        var hits = 0
        @Metric(.counter("builds", "Times the Eureka application list was built.")) var builds = 0
        @Metric(
            .counter("cache_evictions", "Eureka application lists dropped from the cache because of its size limit."))
        var evictions = 0
    }

    private let clock: RegistryClock
    /// Beyond this size in bytes, the lists that were used least recently are evicted.
    private let maxBytes: Int
    /// The part of `maxBytes` that is in use for something else.
    private let otherBytes: @Sendable () -> Int
    private let memory: EncodedList.Memory
    private let state = Mutex(State())

    init(
        observing registry: Registry, clock: RegistryClock, maxBytes: Int,
        otherBytes: @escaping @Sendable () -> Int = { 0 }
    ) {
        self.otherBytes = otherBytes
        self.clock = clock
        self.maxBytes = maxBytes
        memory = EncodedList.Memory(limit: 2 * maxBytes)
        registry.addObserver(self)
        registry.localHealth.observe { [weak self] _ in
            self?.state.withLock { $0.generations = $0.generations.mapValues { $0 + 1 } }
        }
    }

    /// Returns the cached list, or else builds it.
    ///
    /// - Parameter build: Reads the registry, and returns the list, its pieces and the number of its instances. Its
    ///   argument is the previous list.
    func response(
        for key: Key,
        build: (EncodedList?) async throws(APIError) -> (response: HTTPResponse, pieces: ListPieces, instances: Int)
    ) async throws(APIError) -> HTTPResponse {
        let arrival = clock.monotonicMilliseconds()
        let (turn, wanted) = state.withLock { state in
            let generation = state.generations[key.namespace] ?? 0
            state.generations[key.namespace] = generation
            state.slots[key, default: Slot()].users += 1
            return (state.slots[key, default: Slot()].turn, generation)
        }
        defer { release(key) }
        let list = try await turn.takeUnlessCancelled { () async throws(APIError) -> EncodedList in
            if let list = cached(key, generation: wanted, at: arrival) { return list }
            let (generation, previous) = state.withLock { ($0.generations[key.namespace] ?? 0, $0.slots[key]?.list) }
            let built = try await build(previous)
            let list = EncodedList(built.response, pieces: built.pieces, compressed: key.isCompressed, in: memory)
            // A list that is encoded while it is sent has nothing to share.
            guard case .bytes = built.response.body else { return list }
            store(list, for: key, generation: generation, instances: built.instances)
            return list
        }
        guard let list else {
            throw APIError(
                .serviceUnavailable, "List request cancelled",
                detail: "the client closed the connection while the list was being built")
        }
        return list.responseToSend
    }

    private func cached(_ key: Key, generation: Int, at time: Int64) -> EncodedList? {
        state.withLock { state in
            guard let slot = state.slots[key], let list = slot.list, slot.generation >= generation, time < slot.expiry
            else { return nil }
            state.hits += 1
            return list
        }
    }

    private func store(_ list: EncodedList, for key: Key, generation: Int, instances: Int) {
        let (now, lifetime) = (clock.monotonicMilliseconds(), Self.lifetimeMilliseconds(instances: instances))
        let expiry: Int64 = (list.pieces.oldestTime ?? now) + lifetime
        // Returning the old slot frees its list after the lock is released, which the store's writer may be waiting
        // for.
        _ = state.withLock { state -> Slot? in
            guard var slot = state.slots[key] else { return nil }
            (slot.list, slot.generation, slot.expiry, slot.lastExpiry) = (list, generation, expiry, now + lifetime)
            state.builds += 1
            return state.slots.updateValue(slot, forKey: key)
        }
    }

    private func release(_ key: Key) {
        let now = clock.monotonicMilliseconds()
        state.withLock { state in
            state.slots[key]?.users -= 1
            state.slots[key]?.lastUse = now
        }
        trim(now: now)
    }

    /// Removes the unused lists that cannot be reused or exceed the size limit. O(cached lists).
    private func trim(now: Int64) {
        let maxBytes: Int = maxBytes - otherBytes()
        _ = state.withLock { state -> [Slot] in
            var unwanted: [Key] = []
            var current: [(key: Key, slot: Slot)] = []
            var bytes = 0
            for (key, slot) in state.slots {
                let hasPieces: Bool = slot.list?.pieces.byFirstEntry.isEmpty == false
                let isUseful: Bool =
                    now < slot.lastExpiry && (hasPieces || slot.generation == state.generations[key.namespace])
                if slot.users > 0 || isUseful && slot.bytes <= maxBytes {
                    bytes += slot.bytes
                    if slot.users == 0 { current.append((key, slot)) }
                } else {
                    unwanted.append(key)
                    if isUseful { state.evictions += 1 }
                }
            }
            if bytes > maxBytes { current.sort { $0.slot.lastUse > $1.slot.lastUse } }
            while bytes > maxBytes, let oldest = current.popLast() {
                bytes -= oldest.slot.bytes
                unwanted.append(oldest.key)
                state.evictions += 1
            }
            guard !unwanted.isEmpty else { return [] }
            let removed = unwanted.compactMap { state.slots.removeValue(forKey: $0) }
            let namespaces = Set(state.slots.keys.map(\.namespace))
            state.generations = state.generations.filter { namespaces.contains($0.key) }
            return removed
        }
    }

    // MARK: Observing

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        state.withLock { state in
            guard !state.generations.isEmpty else { return }
            if batch.restarts { state.generations = state.generations.mapValues { $0 + 1 } }
            // A renewal in a batch changes the lease's duration or the instance's ID, and lists show both.
            for change in batch.changes where change.contentChanged || change.isRenewal {
                guard change.current?.isVisibleInstance == true || change.previous?.isVisibleInstance == true else {
                    continue
                }
                state.generations[change.namespace]? += 1
            }
        }
    }

    func metrics() -> [MetricFamily] {
        trim(now: clock.monotonicMilliseconds())
        let state: State = state.withLock { $0 }
        let bytes: Int = state.slots.values.reduce(0) { $0 + $1.bytes }
        return state.families() + [
            .gauge("regdns_eureka_list_cache_bytes", "Size of the cached Eureka application lists.", bytes)
        ]
    }
}
