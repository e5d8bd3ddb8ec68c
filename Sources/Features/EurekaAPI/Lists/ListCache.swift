import Basics
import HTTPServer
import Metrics
import RegistryStore
import Synchronization

/// Caches the encoded list of all applications until an instance in its namespace changes.
///
/// Requests for the same list take turns, so one builds it and the others find it. A request never gets a list that
/// lacks a change made before it arrived.
final class ListCache: RegistryObserver {
    /// One representation of a namespace's list.
    struct Key: Hashable {
        let namespace: Namespace
        let dialect: Dialect
        let isXML: Bool
        let isCompressed: Bool
    }

    /// The estimated bytes per list in addition to its body.
    private static let overhead = 1_024

    /// Heartbeats are not changes, but they move `lastRenewalTimestamp`. A list therefore expires after 1 ms per
    /// instance, which keeps rebuilding cheap at any size, and at the latest after 3 minutes, as in Netflix's server.
    private static func lifetimeMilliseconds(instances: Int) -> Int64 { Int64(min(instances, 180_000)) }

    private struct Slot {
        let turn = AsyncSemaphore(1)
        /// The number of requests that hold or await the turn. A slot in use is never removed.
        var users = 0
        var lastUse: Int64 = 0
        var list: EncodedList?
        /// The namespace's generation before `list` was built.
        var generation = 0
        var expiry: Int64 = 0

        var bytes: Int { list.map { ListCache.overhead + $0.response.bytes.count } ?? 0 }
    }

    private struct State {
        var slots: [Key: Slot] = [:]
        /// Counts the changes in each namespace that has a slot.
        var generations: [Namespace: Int] = [:]
        var hits = 0
        var builds = 0
        var evictions = 0
    }

    private let clock: RegistryClock
    /// Beyond this size in bytes, the lists that were used least recently are evicted.
    private let maxBytes: Int
    private let memory: EncodedList.Memory
    private let state = Mutex(State())

    init(observing registry: Registry, clock: RegistryClock, maxBytes: Int) {
        self.clock = clock
        self.maxBytes = maxBytes
        memory = EncodedList.Memory(limit: 2 * maxBytes)
        registry.addObserver(self)
    }

    /// Returns the cached list, or else builds it.
    ///
    /// - Parameter build: Reads the registry, and returns the uncompressed list and the number of its instances.
    func response(
        for key: Key, build: () async throws(APIError) -> (response: HTTPResponse, instances: Int)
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
            let generation = state.withLock { $0.generations[key.namespace] ?? 0 }
            let built = try await build()
            let list = EncodedList(built.response, compressed: key.isCompressed, in: memory)
            let expiry = clock.monotonicMilliseconds() + Self.lifetimeMilliseconds(instances: built.instances)
            store(list, for: key, generation: generation, expiry: expiry)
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

    private func store(_ list: EncodedList, for key: Key, generation: Int, expiry: Int64) {
        // Returning the old slot frees its list after the lock is released, which the store's writer may be waiting
        // for.
        _ = state.withLock { state -> Slot? in
            guard var slot = state.slots[key] else { return nil }
            (slot.list, slot.generation, slot.expiry) = (list, generation, expiry)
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

    /// Removes the unused lists that are outdated or exceed the size limit. O(cached lists).
    private func trim(now: Int64) {
        _ = state.withLock { state -> [Slot] in
            var unwanted: [Key] = []
            var current: [(key: Key, slot: Slot)] = []
            var bytes = 0
            for (key, slot) in state.slots {
                let isCurrent = now < slot.expiry && slot.generation == state.generations[key.namespace]
                if slot.users > 0 || isCurrent && slot.bytes <= maxBytes {
                    bytes += slot.bytes
                    if slot.users == 0 { current.append((key, slot)) }
                } else {
                    unwanted.append(key)
                    if isCurrent { state.evictions += 1 }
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
        let (bytes, hits, builds, evictions) = state.withLock { state in
            (state.slots.values.reduce(0) { $0 + $1.bytes }, state.hits, state.builds, state.evictions)
        }
        return [
            MetricFamily(
                "regdns_eureka_list_cache_bytes", .gauge, help: "Size of the cached Eureka application lists.",
                value: bytes),
            MetricFamily(
                "regdns_eureka_list_cache_hits_total", .counter,
                help: "Requests for the Eureka application list that were served from the cache.", value: hits),
            MetricFamily(
                "regdns_eureka_list_builds_total", .counter, help: "Times the Eureka application list was built.",
                value: builds),
            MetricFamily(
                "regdns_eureka_list_cache_evictions_total", .counter,
                help: "Eureka application lists dropped from the cache because of its size limit.", value: evictions),
        ]
    }
}
