import DNSClient
import DNSServer
import DNSWire
import NIOCore

extension Forwarder {
    /// The forwarder's mutable state, protected by its lock. Times are in milliseconds on the forwarder's clock.
    struct State {
        typealias Waiter = @Sendable (Resolution) -> Void

        /// What the caller must do after submitting a query. A prefetch has both values, and a query that joined an
        /// identical one has neither.
        struct Admission {
            /// The result to return now. If it is nil, the waiter is called later.
            var resolution: Resolution?
            /// The upstream query to start.
            var flight: Flight?
        }

        /// The callers waiting for a query: the one that started it and those that joined.
        struct Waiters {
            var first: Waiter?
            var others: [Waiter] = []

            var count: Int { (first == nil ? 0 : 1) + others.count }

            func resume(with resolution: Resolution) {
                first?(resolution)
                for waiter in others { waiter(resolution) }
            }
        }

        var cache: ResponseCache
        private(set) var routes: RouteTable
        private var flights: [Flight.Key: Waiters] = [:]
        private var coalescedWaiters = 0
        private var generation = 0
        private var counters = ForwarderCounters()
        private let maxInFlight: Int
        private let maxWaiters: Int
        private let staleTimeout: TimeAmount
        private let sharedCache: ForwardCache
        private let random: ForwarderRandom

        init(_ configuration: ForwarderConfiguration, _ sharedCache: ForwardCache, random: ForwarderRandom) {
            cache = ResponseCache(configuration, sharedCache)
            routes = RouteTable(configuration.upstreams, holdDown: configuration.holdDown)
            maxInFlight = configuration.maxInFlight
            maxWaiters = configuration.maxWaiters
            staleTimeout = TimeAmount(configuration.staleResponseTimeout)
            self.sharedCache = sharedCache
            self.random = random
        }

        /// Returns the counters, including the queries that worker threads answered from `sharedCache`.
        func snapshot() -> ForwarderCounters {
            var result = counters
            let answeredByWorkers = sharedCache.answeredCount
            result.queries += answeredByWorkers
            result.cacheHits += answeredByWorkers
            result.cacheEntries = cache.count
            result.cacheEvictions = cache.evictions
            result.inFlight = flights.count
            return result
        }

        // MARK: Changes

        /// Replaces the routes, and drops what was cached for the names whose route changes.
        mutating func use(_ upstreams: Upstreams, excluding excluded: Set<UpstreamAddress>) {
            guard upstreams != routes.upstreams || excluded != routes.excluded else { return }
            let old = routes
            let new = RouteTable(upstreams, excluding: excluded, replacing: old)
            routes = new
            generation += 1
            cache.removeAll { key, _ in !new.route(for: key).sharesCache(with: old.route(for: key)) }
            cache.forgetFailures()
        }

        mutating func flush(below name: OwnerName) -> Int {
            generation += 1
            return cache.removeAll { key, answer in
                name.isRoot || key.ownerName.isSubdomain(of: name) || answer?.hasAlias(into: name) == true
            }
        }

        // MARK: Results without an upstream query

        /// Returns the cached result, or the fixed result for a name that is never forwarded.
        mutating func immediateResult(_ request: ForwardRequest, mayPrefetch: Bool, now: Int64) -> Admission? {
            guard let resolution = cache.result(for: request.key, now: now) else {
                guard let fixed = fixedResult(for: request) else { return nil }
                counters.queries += 1
                return Admission(resolution: fixed)
            }
            counters.queries += 1
            if case .answer(_, .stale, _) = resolution { counters.cacheStale += 1 } else { counters.cacheHits += 1 }
            return Admission(resolution: resolution, flight: mayPrefetch ? prefetch(request, now: now) : nil)
        }

        /// Returns the origin of the result that `immediateResult` would return.
        func origin(of request: ForwardRequest, now: Int64) -> ForwardOrigin? {
            cache.origin(of: request.key, now: now)
                ?? fixedResult(for: request).map { _ in .name(isShort: isTooShort(request)) }
        }

        private func isTooShort(_ request: ForwardRequest) -> Bool {
            sharedCache.isTooShort(labels: request.key.labelCount, request.key.type)
        }

        /// Returns the result for a name that must not be forwarded because it is too short or special-use.
        private func fixedResult(for request: ForwardRequest) -> Resolution? {
            let isShort = isTooShort(request)
            guard isShort || request.specialName != nil else { return nil }
            let route = routes.route(for: request.key)
            if route.overridesNameRules { return nil }
            if isShort { return .failed(.nxDomain, nil) }
            switch request.specialName {
            case .missing: return .failed(.nxDomain, .blocked)
            case .empty: return .failed(.noError, nil)
            case .siteLocal where !route.servers.isEmpty && !route.servers.contains(where: \.isPrivateUse):
                return .failed(.nxDomain, .blocked)
            case .siteLocal, nil: return nil
            }
        }

        // MARK: Starting queries

        /// Answers a query without the network if possible, or else starts an upstream query or joins an identical one.
        mutating func admit(
            _ request: ForwardRequest, in zone: StubZone?, waiter: @escaping Waiter, now: Int64
        ) -> Admission {
            if zone == nil {
                if let admission = immediateResult(request, mayPrefetch: true, now: now) { return admission }
                counters.cacheMisses += 1
            }
            counters.queries += 1
            let key = Flight.Key(question: request.key, zone: zone, generation: generation)
            if let index = flights.index(forKey: key) {
                guard coalescedWaiters < maxWaiters else { return reject(key, now: now) }
                flights.values[index].others.append(waiter)
                coalescedWaiters += 1
                counters.coalesced += 1
                return Admission()
            }
            guard flights.count < maxInFlight else { return reject(key, now: now) }
            flights[key] = Waiters(first: waiter)
            return Admission(flight: makeFlight(key, request, now: now))
        }

        /// Starts refreshing a popular response that expires soon. Prefetches leave half of the capacity to clients.
        private mutating func prefetch(_ request: ForwardRequest, now: Int64) -> Flight? {
            guard flights.count < maxInFlight / 2, cache.claimPrefetch(of: request.key, now: now) else { return nil }
            let key = Flight.Key(question: request.key, zone: nil, generation: generation)
            guard flights[key] == nil else { return nil }
            flights[key] = Waiters()
            counters.prefetches += 1
            return makeFlight(key, request, now: now)
        }

        private func makeFlight(_ key: Flight.Key, _ request: ForwardRequest, now: Int64) -> Flight {
            if let zone = key.zone {
                // The health of stub zone servers is not tracked across queries.
                let servers = zone.servers.map { UpstreamServer(.plain($0), holdDown: .zero) }
                let start = Int(random.next() % UInt64(max(1, servers.count)))
                return Flight(
                    key: key, request: request, servers: UpstreamRoute.rotated(servers, start: start),
                    limits: routes.limits,
                    ttlLimits: ForwardedAnswer.TTLLimits(), staleTimeout: nil)
            }
            let route = routes.route(for: request.key)
            var servers = route.nextOrder(now: now, random: random)
            if request.specialName == .siteLocal, !route.overridesNameRules { servers.removeAll { !$0.isPrivateUse } }
            return Flight(
                key: key, request: request, servers: servers, limits: routes.limits, ttlLimits: cache.ttlLimits,
                staleTimeout: cache.hasFallback(for: request.key, now: now) ? staleTimeout : nil)
        }

        /// Returns the result for a query that is rejected because too many are in flight.
        private mutating func reject(_ key: Flight.Key, now: Int64) -> Admission {
            counters.dropped += 1
            let fallback = fallback(for: key, clients: 1, now: now)
            return Admission(resolution: fallback ?? .failed(.servFail, .other))
        }

        // MARK: Finishing queries

        /// Finishes a query and returns the result for its waiters. After a failure, that is the cached response if
        /// there is one, even if it has expired (RFC 8767 §5).
        mutating func finish(
            _ flight: Flight, with result: Resolution, _ attempts: AttemptCounters, now: Int64
        ) -> (Resolution, Waiters) {
            let key = flight.key
            let waiters = flights.removeValue(forKey: key) ?? Waiters()
            coalescedWaiters -= waiters.others.count
            counters.add(attempts)
            let isCacheable = key.zone == nil && key.generation == generation
            switch result {
            case .answer(let answer, _, let server):
                if isCacheable { cache.store(answer, from: server, for: key.question, now: now) }
            case .failed(let rcode, let reason):
                if isCacheable { cache.postponeRefresh(of: key.question, now: now) }
                if let fallback = fallback(for: key, clients: waiters.count, now: now) { return (fallback, waiters) }
                counters.failures += 1
                if isCacheable { cache.storeFailure(rcode, reason, for: key.question, now: now) }
            }
            return (result, waiters)
        }

        /// Returns the stale response and the waiters to resume with it. The query itself continues.
        mutating func serveStale(to flight: Flight, now: Int64) -> (Resolution, Waiters)? {
            let key = flight.key
            guard let waiters = flights[key], let fallback = fallback(for: key, clients: waiters.count, now: now)
            else { return nil }
            if key.generation == generation { cache.postponeRefresh(of: key.question, now: now) }
            flights[key] = Waiters()
            coalescedWaiters -= waiters.others.count
            return (fallback, waiters)
        }

        /// Returns the cached response to use in place of an upstream one, and counts the clients that get it stale.
        private mutating func fallback(for key: Flight.Key, clients: Int, now: Int64) -> Resolution? {
            guard key.zone == nil else { return nil }
            let resolution = cache.fallback(for: key.question, now: now)
            if case .answer(_, .stale, _) = resolution { counters.cacheStale += clients }
            return resolution
        }
    }
}
