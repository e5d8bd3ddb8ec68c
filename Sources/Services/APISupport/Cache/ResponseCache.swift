import Basics
package import HTTPServer
package import Metrics
package import RegistryStore
import ServerRuntime
import Synchronization

/// The encoded responses of all HTTP APIs. A response is used only while nothing that it was built from has changed, so
/// a hit is the same as a response that is built again.
///
/// An API calls `respond` in a task. To avoid that task, it first tries `respondNow` or `item(for:mayWait:)` on the
/// event loop.
package final class ResponseCache: ServerPart {
    /// A response with what it was built from.
    package final class Item: Sendable {
        package let response: HTTPResponse
        /// What the API has stored with the response.
        package let attachment: (any Sendable)?
        fileprivate let sources: ResponseSources

        fileprivate init(_ response: HTTPResponse, _ sources: ResponseSources, attachment: (any Sendable)?) {
            self.response = response
            self.sources = sources
            self.attachment = attachment
        }
    }

    private struct State {
        var items: [ResponseKey: Item] = [:]
        var counts: Counts = Counts()
    }

    struct Counts: MetricSet {
        static let metricPrefix: String = "regdns_http_cache_"

        @Metric(.counter("hits", "HTTP responses that were served from the cache.")) var hits = 0
        @Metric(.counter("misses", "HTTP responses that could be cached and had to be built.")) var misses = 0
        @Metric(.counter("evictions", "Current HTTP responses that were removed from the full cache.")) var evictions =
            0
        @Metric(.gauge("bytes", "Estimated size of the cached HTTP responses.")) var bytes = 0
    }

    /// The estimated bytes of an item's headers, its objects and its slot in the table.
    static let overheadBytes: Int = 1_024

    private let registry: Registry
    private let maxBytes: Int
    private let changes: ChangeTimes = ChangeTimes()
    private let state: Mutex<State> = Mutex(State())
    private let isObserving: Mutex<Bool> = Mutex(false)

    /// - Parameter maxBytes: The size limit. A full cache evicts half of its content, and a larger response is built
    ///   for each client.
    package init(registry: Registry, maxBytes: Int = MemoryPlan.unlimited.bytes(for: .consulResponses)) {
        self.registry = registry
        self.maxBytes = maxBytes
        registry.localHealth.observe { [changes] _ in changes.changeAll() }
    }

    /// Returns the cached response, or builds and caches it.
    ///
    /// - Parameter build: Adds everything that it reads to the sources.
    package nonisolated(nonsending) func respond(
        to key: ResponseKey, _ build: (inout ResponseSources) async throws(APIError) -> HTTPResponse
    ) async throws(APIError) -> HTTPResponse {
        if let item = item(for: key, mayWait: true) { return item.response }
        var sources: ResponseSources = makeSources()
        let response: HTTPResponse = key.encoded(try await build(&sources))
        insert(response, for: key, builtFrom: sources)
        return response
    }

    /// Like `respond`, for a short response on an event loop, where it saves two thread switches. It never waits for a
    /// lock or evicts, and returns nil if the caller has to use `respond` instead.
    ///
    /// - Parameter build: Returns nil if it would have to wait, or if the response is not short.
    package func respondNow(to key: ResponseKey, _ build: (inout ResponseSources) -> HTTPResponse?) -> HTTPResponse? {
        if let item = item(for: key, mayWait: false) { return item.response }
        guard isObserving.withLock(mayWait: false, { $0 }) == true, let time = changes.nowIfUnlocked else { return nil }
        var sources: ResponseSources = ResponseSources(registry: registry, time: time)
        guard let response: HTTPResponse = build(&sources).map(key.encoded) else { return nil }
        return store(response, for: key, builtFrom: sources, attachment: nil, mayWait: false) ? response : nil
    }

    /// Returns the item if it is current.
    ///
    /// - Parameters:
    ///   - mayWait: False on an event loop. The result is then also nil if a lock is busy.
    ///   - isUsable: A further condition.
    package func item(for key: ResponseKey, mayWait: Bool, if isUsable: (Item) -> Bool = { _ in true }) -> Item? {
        guard let item = state.withLock(mayWait: mayWait, { $0.items[key] }) ?? nil,
            changes.isUnchanged(item.sources, mayWait: mayWait), item.sources.passesChecks(mayWait: mayWait),
            isUsable(item), state.withLock(mayWait: mayWait, { $0.counts.hits += 1 }) != nil
        else { return nil }
        return item
    }

    /// Returns empty sources. Call it before reading anything for the response.
    package func makeSources() -> ResponseSources {
        // Writes cost nothing more until the first read.
        isObserving.withLock { isObserving in
            if !isObserving { registry.addObserver(changes) }
            isObserving = true
        }
        return ResponseSources(registry: registry, time: changes.now)
    }

    /// Stores a response that `ResponseKey.encoded` has returned, unless it is streamed or too large.
    package func insert(
        _ response: HTTPResponse, for key: ResponseKey, builtFrom sources: ResponseSources,
        attachment: (any Sendable)? = nil
    ) {
        state.withLock { $0.counts.misses += 1 }
        store(response, for: key, builtFrom: sources, attachment: attachment)
    }

    /// Stores what helps to build the next response to a query. Without sources, only `invalidateAll` outdates it.
    package func attach(
        _ value: any Sendable, holding byteCount: Int, for key: ResponseKey, builtFrom sources: ResponseSources
    ) {
        var sources: ResponseSources = sources
        sources.add(holding: byteCount)
        store(HTTPResponse(status: .ok), for: key.forAttachment, builtFrom: sources, attachment: value)
    }

    /// Returns what `attach` has stored.
    package func attachment(for key: ResponseKey) -> (any Sendable)? {
        let item: Item? = state.withLock { $0.items[key.forAttachment] }
        return item.flatMap { changes.isUnchanged($0.sources, mayWait: true) ? $0.attachment : nil }
    }

    /// Returns false if the lock is busy or the cache is full, unless the caller `mayWait`.
    @discardableResult
    private func store(
        _ response: HTTPResponse, for key: ResponseKey, builtFrom sources: ResponseSources, attachment: (any Sendable)?,
        mayWait: Bool = true
    ) -> Bool {
        var response: HTTPResponse = response
        var sources: ResponseSources = sources
        if case .bytes(let bytes) = response.body {
            // A buffer that was built by appending can have twice the capacity that it needs.
            if bytes.capacity > bytes.count + Self.overheadBytes { response.body = .bytes([] + bytes[...]) }
            sources.byteCount += Self.overheadBytes + key.bytes.count + response.bytes.capacity
        } else {
            sources.isCacheable = false
        }
        let item: Item? =
            sources.isCacheable && sources.byteCount <= maxBytes ? Item(response, sources, attachment: attachment) : nil
        // The removed items are returned, so that they are freed after the lock is released.
        let removed: [Item]?? = state.withLock(mayWait: mayWait) { state -> [Item]? in
            if !mayWait {
                let replaced: Int = state.items[key]?.sources.byteCount ?? 0
                guard state.counts.bytes - replaced + sources.byteCount <= maxBytes else { return nil }
                state.counts.misses += 1
            }
            var removed: [Item] = state.items.removeValue(forKey: key).map { [$0] } ?? []
            state.counts.bytes -= removed.first?.sources.byteCount ?? 0
            guard let item else { return removed }
            if state.counts.bytes + item.sources.byteCount > maxBytes {
                removed += evict(downTo: min(maxBytes / 2, maxBytes - item.sources.byteCount), from: &state)
            }
            state.items[key] = item
            state.counts.bytes += item.sources.byteCount
            return removed
        }
        return (removed ?? nil) != nil
    }

    /// Removes the outdated items, and then arbitrary ones.
    private func evict(downTo byteCount: Int, from state: inout State) -> [Item] {
        let all: [ResponseKey: Item] = exchange(&state.items, with: [:])
        state.counts.bytes = 0
        for (key, item) in all where changes.isUnchanged(item.sources, mayWait: true) {
            if state.counts.bytes + item.sources.byteCount > byteCount {
                state.counts.evictions += 1
            } else {
                state.items[key] = item
                state.counts.bytes += item.sources.byteCount
            }
        }
        return Array(all.values)
    }

    /// Outdates all responses, after a change of something other than the registry.
    package func invalidateAll() { changes.changeAll() }

    var counts: Counts { state.withLock { $0.counts } }

    package func metrics() -> [MetricFamily] { counts.families() }
}
