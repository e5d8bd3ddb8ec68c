import DNSServer
import DNSWire

/// Decides how long responses and failures are cached, when they are prefetched, and when they are served stale.
///
/// Not thread-safe. Times are in milliseconds on the forwarder's clock.
struct UpstreamCache {
    private struct Response {
        let answer: ForwardedAnswer
        let server: UpstreamServer
        let storedAt: Int64
        let expiresAt: Int64
        /// From when a hit may start a prefetch. `max` if there is to be none.
        var prefetchAt: Int64
        /// Until when the expired response is served without querying upstream, after a recent failure.
        var refreshAfter = Int64.min
        /// The number of hits, excluding those that worker threads answered.
        var hits = 0

        func resolution(now: Int64, staleTTL: UInt32) -> Resolution {
            let seconds = UInt32(clamping: max(0, now &- storedAt) / 1000)
            return .answer(answer, now < expiresAt ? .seconds(seconds) : .stale(ttl: staleTTL), from: server)
        }
    }

    private struct Failure {
        let rcode: RCODE
        let reason: ExtendedErrorCode?
        let storedAt: Int64
        let expiresAt: Int64
    }

    private enum Entry {
        case response(Response)
        case failure(Failure)
    }

    /// Responses with a shorter TTL, in seconds, are not prefetched.
    private static let minPrefetchTTL: UInt32 = 10
    /// A response can be prefetched in the last tenth of its TTL.
    private static let prefetchDivisor: Int64 = 10
    /// The approximate size of a cached failure in bytes.
    private static let failureCost = 256

    private var entries: LRUAnswerCache<Entry>
    private var configuration: ForwarderConfiguration
    private let sharedCache: ForwardCache
    /// The configured minimum and maximum TTL.
    private(set) var ttlLimits = ForwardedAnswer.TTLLimits()

    var count: Int { entries.count }
    var evictions: Int { entries.evictions }

    init(_ configuration: ForwarderConfiguration, _ sharedCache: ForwardCache) {
        self.configuration = configuration
        self.sharedCache = sharedCache
        entries = LRUAnswerCache(
            capacity: configuration.cacheSize, maxBytes: configuration.maxCacheBytes, wasUsed: sharedCache.wasUsed,
            didRemove: sharedCache.remove)
        use(configuration)
    }

    /// Applies new cache settings, except for the byte limit, and drops the responses that exceed a lower maximum TTL.
    mutating func use(_ configuration: ForwarderConfiguration) {
        let maxTTL = configuration.cacheMaxTTL.ttlSeconds
        let negativeTTL = min(maxTTL, configuration.cacheMaxNegativeTTL?.ttlSeconds ?? .max)
        if maxTTL < ttlLimits.upper || negativeTTL < ttlLimits.negative {
            removeAll { _, answer in answer?.lifetime ?? 0 > (answer?.isNegative == true ? negativeTTL : maxTTL) }
        }
        self.configuration = configuration
        ttlLimits = .init(lower: configuration.cacheMinTTL.ttlSeconds, upper: maxTTL, negative: negativeTTL)
        entries.setCapacity(configuration.cacheSize)
    }

    // MARK: Reading

    /// Whether a response is served without querying upstream.
    private func isServed(_ response: Response, now: Int64) -> Bool {
        now < response.expiresAt || now < min(response.refreshAfter, staleDeadline(of: response))
    }

    /// Until when an expired response may be served if no upstream responds.
    private func staleDeadline(of response: Response) -> Int64 {
        response.expiresAt &+ configuration.serveStale.milliseconds
    }

    /// Returns a fresh response or failure, or an expired response whose refresh is postponed.
    mutating func result(for key: QuestionKey, now: Int64) -> Resolution? {
        switch entries.value(for: key) {
        case .failure(let failure) where now < failure.expiresAt:
            return .failed(failure.rcode, failure.reason ?? .cachedError)
        case .response(var response) where isServed(response, now: now):
            response.hits += 1
            entries.replace(key, with: .response(response))
            return response.resolution(now: now, staleTTL: configuration.staleTTL.ttlSeconds)
        default: return nil
        }
    }

    /// Returns the origin of what `result` would return.
    func origin(of key: QuestionKey, now: Int64) -> ForwardOrigin? {
        switch entries.peek(key) {
        case .failure(let failure) where now < failure.expiresAt:
            .cached(server: nil, seconds: max(0, now &- failure.storedAt) / 1000, isExpired: false)
        case .response(let response) where isServed(response, now: now):
            .cached(
                server: response.server.address, seconds: max(0, now &- response.storedAt) / 1000,
                isExpired: now >= response.expiresAt)
        default: nil
        }
    }

    /// Returns the response to use if upstream gives none. It may have expired.
    func fallback(for key: QuestionKey, now: Int64) -> Resolution? {
        guard case .response(let response) = entries.peek(key), now < staleDeadline(of: response) else { return nil }
        return response.resolution(now: now, staleTTL: configuration.staleTTL.ttlSeconds)
    }

    func hasFallback(for key: QuestionKey, now: Int64) -> Bool { fallback(for: key, now: now) != nil }

    /// Returns whether the hit that just occurred should start a prefetch, which happens once per response. The
    /// response must expire soon and must have had an earlier hit, here or on a worker thread.
    mutating func claimPrefetch(of key: QuestionKey, now: Int64) -> Bool {
        guard case .response(var response) = entries.peek(key), now >= response.prefetchAt, now < response.expiresAt,
            response.hits > 1 || sharedCache.isMarkedUsed(key)
        else { return false }
        response.prefetchAt = .max
        entries.replace(key, with: .response(response))
        return true
    }

    // MARK: Writing

    mutating func store(_ answer: ForwardedAnswer, from server: UpstreamServer, for key: QuestionKey, now: Int64) {
        guard answer.lifetime > 0 else { return entries.remove(key) }
        let lifetime = Int64(answer.lifetime) &* 1000
        let expiresAt = now &+ lifetime
        let isPrefetched = configuration.prefetches && answer.lifetime >= Self.minPrefetchTTL
        let prefetchAt = isPrefetched ? expiresAt &- lifetime / Self.prefetchDivisor : .max
        let response = Response(
            answer: answer, server: server, storedAt: now, expiresAt: expiresAt, prefetchAt: prefetchAt)
        guard entries.insert(.response(response), size: answer.cacheCost, for: key) else { return }
        // The workers' copy expires when a prefetch becomes due, so that the next query comes here and starts it.
        if let copy = answer.composed(for: key, since: now, until: min(prefetchAt, expiresAt)) {
            sharedCache.publish(copy, for: key)
        }
    }

    /// Caches a failure. The time doubles with each consecutive failure of the same query (RFC 9520 §3.2).
    mutating func storeFailure(_ rcode: RCODE, _ reason: ExtendedErrorCode?, for key: QuestionKey, now: Int64) {
        var lifetime = configuration.failureTTL.milliseconds
        let maxLifetime = max(lifetime, configuration.maxFailureTTL.milliseconds)
        if case .failure(let previous) = entries.peek(key), now &- previous.expiresAt < maxLifetime {
            lifetime = min(2 * (previous.expiresAt - previous.storedAt), maxLifetime)
        }
        let failure = Failure(rcode: rcode, reason: reason, storedAt: now, expiresAt: now &+ lifetime)
        entries.insert(.failure(failure), size: Self.failureCost, for: key)
    }

    /// Serves an expired response for a while without querying upstream (RFC 8767 §5).
    mutating func postponeRefresh(of key: QuestionKey, now: Int64) {
        guard case .response(var response) = entries.peek(key), now >= response.expiresAt, now >= response.refreshAfter
        else { return }
        response.refreshAfter = now &+ configuration.staleTTL.milliseconds
        entries.replace(key, with: .response(response))
    }

    /// Drops the cached failures and ends all postponements, so that those queries are sent upstream again.
    mutating func forgetFailures() {
        for key in entries.keysByUse {
            guard case .response(var response) = entries.peek(key) else {
                entries.remove(key)
                continue
            }
            response.refreshAfter = .min
            entries.replace(key, with: .response(response))
        }
    }

    /// Removes the matching entries and returns their number. `matches` gets no answer for a cached failure.
    @discardableResult
    mutating func removeAll(where matches: (QuestionKey, ForwardedAnswer?) -> Bool) -> Int {
        let keys = entries.keysByUse.filter { key in
            guard case .response(let response) = entries.peek(key) else { return matches(key, nil) }
            return matches(key, response.answer)
        }
        for key in keys { entries.remove(key) }
        return keys.count
    }
}
