import DNSClient
import DNSServer
import DNSWire
import NIOCore

extension Forwarder {
    /// The result of a query, before it is encoded for a particular client.
    enum Resolution: Sendable {
        case answer(ForwardedAnswer, ForwardedAnswer.Age)
        case failed(RCODE, ExtendedErrorCode?)
    }

    /// Identifies an in-flight query. Queries are coalesced only if they go to the same servers.
    struct Flight: Hashable, Sendable {
        let key: QuestionKey
        let zone: StubZone?
        /// The version of the upstream list, so that new queries don't wait for servers that were replaced.
        let generation: Int
    }

    /// What a caller must do after submitting a query. Unless the result is known, its continuation is resumed later.
    enum Admission: Sendable {
        /// The query is new, and the caller must send it.
        case started(Flight)
        /// An identical query is already in flight.
        case alreadyInFlight
        /// The result is known without querying upstream.
        case resolved(Resolution)
    }

    /// The forwarder's mutable state, protected by its lock. Times are in milliseconds on the forwarder's clock.
    struct State {
        typealias Waiter = CheckedContinuation<Resolution, Never>

        private struct CacheEntry {
            var result: Result
            var since: Int64
            /// When the entry expires.
            var freshUntil: Int64
            /// Until when the expired entry may be served if no upstream responds.
            var staleUntil: Int64
            /// Until when the stale entry is served without querying upstream, after a recent failure.
            var retryAfter = Int64.min
            /// The version of the upstream list. A cached failure and `retryAfter` no longer apply when the list
            /// changes.
            var generation: Int
            /// The index of the upstream that responded.
            var server: Int?

            enum Result {
                case answer(ForwardedAnswer)
                case failed(RCODE, ExtendedErrorCode?)
            }
        }

        /// The callers waiting for a query: the one that started it and those that joined.
        private struct Waiters {
            var first: Waiter?
            var others: [Waiter] = []
        }

        private var configuration: ForwarderConfiguration
        private var cache: LRUAnswerCache<CacheEntry>
        private var flights: [Flight: Waiters] = [:]
        private var coalescedWaiters = 0
        private(set) var upstreams: Upstreams
        private var generation = 0
        private var order: UpstreamOrder
        var counters = ForwarderCounters()

        private let sharedCache: ForwardCache

        init(_ configuration: ForwarderConfiguration, _ sharedCache: ForwardCache) {
            self.configuration = configuration
            self.sharedCache = sharedCache
            cache = LRUAnswerCache(
                capacity: configuration.cacheSize, maxBytes: configuration.maxCacheBytes, wasUsed: sharedCache.wasUsed,
                didRemove: sharedCache.remove)
            upstreams = configuration.upstreams
            order = UpstreamOrder(upstreams, holdDown: configuration.holdDown)
        }

        /// Returns the counters, including the queries that worker threads answered from `sharedCache`.
        func snapshot() -> ForwarderCounters {
            var result = counters
            result.queries += sharedCache.answeredCount
            result.cacheHits += sharedCache.answeredCount
            result.cacheEntries = cache.count
            result.cacheEvictions = cache.evictions
            result.inFlight = flights.count
            return result
        }

        /// The configured minimum and maximum cache TTL.
        var ttlBounds: ForwardedAnswer.TTLBounds {
            ForwardedAnswer.TTLBounds(
                lower: configuration.cacheMinTTL.ttlSeconds, upper: configuration.cacheMaxTTL.ttlSeconds)
        }

        /// Applies new cache settings.
        mutating func use(_ other: ForwarderConfiguration) {
            configuration.cacheSize = other.cacheSize
            configuration.cacheMinTTL = other.cacheMinTTL
            configuration.cacheMaxTTL = other.cacheMaxTTL
            configuration.serveStale = other.serveStale
            cache.setCapacity(other.cacheSize)
        }

        // MARK: Servers

        /// Replaces the upstreams. Cached responses remain, but recorded failures are discarded.
        mutating func use(_ upstreams: Upstreams) {
            guard upstreams != self.upstreams else { return }
            self.upstreams = upstreams
            generation += 1
            order = UpstreamOrder(upstreams, holdDown: configuration.holdDown)
        }

        /// Returns the upstream indices in the order to try them for the next query.
        mutating func nextOrder(now: Int64, random: ForwarderRandom) -> [Int] { order.next(now: now, random: random) }

        /// Returns the upstreams that did not respond to their last query.
        func unresponsive(now: Int64) -> [UpstreamAddress] {
            order.unresponsive(now: now).map { upstreams.servers[$0] }
        }

        // MARK: Cache

        var excluded: Set<UpstreamAddress> = []

        mutating func flush(_ name: OwnerName) -> Int {
            let keys = cache.keysByUse.filter {
                (try? OwnerName(wire: $0.name.dropLast()))?.isSubdomain(of: name) ?? false
            }
            for key in keys { cache.remove(key) }
            return keys.count
        }

        /// Returns a fresh cached result, or a stale one if upstream failed recently and is not to be retried yet.
        mutating func cached(_ key: QuestionKey, now: Int64) -> Resolution? {
            guard let entry = cache.value(for: key) else { return nil }
            switch entry.result {
            case .failed(let rcode, let reason):
                guard now < entry.freshUntil, entry.generation == generation else { return nil }
                counters.cacheHits += 1
                return .failed(rcode, reason ?? .cachedError)
            case .answer(let answer):
                if now < entry.freshUntil {
                    counters.cacheHits += 1
                    return .answer(answer, .seconds(UInt32(clamping: max(0, now &- entry.since) / 1000)))
                }
                return now < entry.retryAfter && entry.generation == generation ? stale(key, now: now) : nil
            }
        }

        /// Returns an expired response that may still be served as a fallback.
        private mutating func stale(_ key: QuestionKey, now: Int64) -> Resolution? {
            guard let entry = cache.value(for: key), case .answer(let answer) = entry.result, now < entry.staleUntil
            else { return nil }
            counters.cacheStale += 1
            return .answer(answer, .stale(ttl: configuration.staleTTL.ttlSeconds))
        }

        /// Returns a fresh result if there is one by now. Otherwise returns the stale response and serves it for a
        /// while without querying upstream (RFC 8767 §5).
        private mutating func startServingStale(_ key: QuestionKey, now: Int64) -> Resolution? {
            if let known = cached(key, now: now) { return known }
            guard let expired = stale(key, now: now) else { return nil }
            let (end, generation) = (now &+ configuration.staleTTL.milliseconds, generation)
            cache.update(key) { entry in
                entry.retryAfter = end
                entry.generation = generation
            }
            return expired
        }

        /// Returns the origin of the result that `cached` would return.
        mutating func origin(_ key: QuestionKey, now: Int64) -> ForwardOrigin? {
            guard let entry = cache.value(for: key) else { return nil }
            let isServedStale = now < entry.retryAfter && entry.generation == generation && now < entry.staleUntil
            guard now < entry.freshUntil || isServedStale else { return nil }
            if case .failed = entry.result, entry.generation != generation { return nil }
            let index = entry.generation == generation ? entry.server : nil
            return .cached(
                server: index.flatMap { upstreams.servers.indices.contains($0) ? upstreams.servers[$0] : nil },
                seconds: max(0, now &- entry.since) / 1000, isExpired: now >= entry.freshUntil)
        }

        /// Whether there is an expired answer to fall back on.
        mutating func hasStale(_ key: QuestionKey, now: Int64) -> Bool {
            guard let entry = cache.value(for: key), case .answer = entry.result else { return false }
            return now < entry.staleUntil
        }

        /// Caches an upstream result and returns what to send to clients. After a failure, that is the stale response
        /// if there is one (RFC 8767 §5).
        private mutating func store(
            _ result: Resolution, from server: Int?, of flight: Flight, now: Int64
        ) -> Resolution {
            switch result {
            case .answer(let answer, _):
                guard answer.lifetime > 0 else {
                    cache.remove(flight.key)
                    return result
                }
                let end = now &+ Int64(answer.lifetime) &* 1000
                let entry = CacheEntry(
                    result: .answer(answer), since: now, freshUntil: end,
                    staleUntil: end &+ configuration.serveStale.milliseconds, generation: flight.generation,
                    server: server)
                cache.insert(entry, size: answer.cacheCost, for: flight.key)
                if cache.has(flight.key), let copy = answer.composed(for: flight.key, since: now, until: end) {
                    sharedCache.publish(copy, for: flight.key)
                }
                return result
            case .failed(let rcode, let reason):
                // The new upstreams may have responded in the meantime.
                guard flight.generation == generation else {
                    return cached(flight.key, now: now) ?? stale(flight.key, now: now) ?? result
                }
                if let expired = startServingStale(flight.key, now: now) { return expired }
                counters.failures += 1
                let end = now &+ configuration.failureTTL.milliseconds
                let entry = CacheEntry(
                    result: .failed(rcode, reason), since: now, freshUntil: end, staleUntil: end,
                    generation: generation)
                cache.insert(entry, size: MemoryLayout<CacheEntry>.size, for: flight.key)
                return result
            }
        }

        // MARK: In-flight queries

        /// Starts a query or joins an identical one. Rechecks the cache first, because an identical query may just have
        /// finished.
        mutating func enter(_ key: QuestionKey, _ zone: StubZone?, waiter: Waiter, now: Int64) -> Admission {
            if zone == nil, let known = cached(key, now: now) { return .resolved(known) }
            let flight = Flight(key: key, zone: zone, generation: generation)
            if flights[flight] != nil {
                guard coalescedWaiters < configuration.maxWaiters else { return .resolved(refuse(flight, now: now)) }
                flights[flight]?.others.append(waiter)
                coalescedWaiters += 1
                counters.coalesced += 1
                return .alreadyInFlight
            }
            guard flights.count < configuration.maxInFlight else { return .resolved(refuse(flight, now: now)) }
            flights[flight] = Waiters(first: waiter)
            return .started(flight)
        }

        /// Returns the result for a query that is rejected because too many are in flight.
        private mutating func refuse(_ flight: Flight, now: Int64) -> Resolution {
            counters.dropped += 1
            let expired = flight.zone == nil ? stale(flight.key, now: now) : nil
            return expired ?? .failed(.servFail, .other)
        }

        /// Returns the stale response and the waiters to resume with it. The query itself continues.
        mutating func endWaiting(for flight: Flight, now: Int64) -> (result: Resolution, waiters: [Waiter])? {
            guard flights[flight] != nil, let expired = startServingStale(flight.key, now: now) else { return nil }
            return (expired, takeWaiters(of: flight))
        }

        /// Finishes a query and returns the result and the waiters to resume.
        ///
        /// - Parameter indices: The upstream indices in the order that `report` uses. The health of stub zone servers
        ///   is not tracked.
        mutating func end(
            _ flight: Flight, _ report: UpstreamRound.Report, indices: [Int], now: Int64
        ) -> (result: Resolution, waiters: [Waiter]) {
            counters.add(report)
            defer { flights[flight] = nil }
            let waiters = takeWaiters(of: flight)
            guard flight.zone == nil else {
                if case .failed = report.result { counters.failures += 1 }
                return (report.result, waiters)
            }
            if flight.generation == generation {
                for index in report.responsive { order.recordResponse(from: indices[index]) }
                for index in report.unresponsive { order.recordNoResponse(of: indices[index], now: now) }
            }
            let server = report.resultServer.flatMap { indices.indices.contains($0) ? indices[$0] : nil }
            return (store(report.result, from: server, of: flight, now: now), waiters)
        }

        private mutating func takeWaiters(of flight: Flight) -> [Waiter] {
            guard let waiters = flights[flight] else { return [] }
            flights[flight] = Waiters()
            coalescedWaiters -= waiters.others.count
            return (waiters.first.map { [$0] } ?? []) + waiters.others
        }
    }
}
