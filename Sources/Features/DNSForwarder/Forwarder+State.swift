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
            /// A copy of that query for another server.
            var probe: Flight?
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

        var cache: UpstreamCache
        private(set) var routes: RouteTable
        /// The zone of the query that was dropped last, or the root for the default upstreams.
        private(set) var lastDroppedZone = OwnerName.root
        private(set) var stubRoutes: StubRoutes = StubRoutes()
        private var flights: [Flight.Key: Waiters] = [:]
        private var slots: UpstreamSlots
        private var generation = 0
        private var counters = ForwarderCounters()
        private let staleTimeout: TimeAmount
        private let sharedCache: ForwardCache
        private let random: ForwarderRandom

        init(_ configuration: ForwarderConfiguration, _ sharedCache: ForwardCache, random: ForwarderRandom) {
            cache = UpstreamCache(configuration, sharedCache)
            routes = RouteTable(configuration.upstreams)
            slots = UpstreamSlots(limit: configuration.maxInFlight, maxWaiters: configuration.maxWaiters)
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
            // The cache holds short names too, if they are the hosts of instances.
            if let fixed = fixedResult(for: request) {
                counters.queries += 1
                return Admission(resolution: fixed)
            }
            guard let resolution = cache.result(for: request.key, now: now) else { return nil }
            counters.queries += 1
            if case .answer(_, .stale, _) = resolution { counters.cacheStale += 1 } else { counters.cacheHits += 1 }
            var admission = (mayPrefetch ? prefetch(request, now: now) : nil) ?? Admission()
            admission.resolution = resolution
            return admission
        }

        /// Returns the origin of the result that `immediateResult` would return.
        func origin(of request: ForwardRequest, now: Int64) -> ForwardOrigin? {
            fixedResult(for: request).map { _ in .name(isShort: isTooShort(request)) }
                ?? cache.origin(of: request.key, now: now)
        }

        private func isTooShort(_ request: ForwardRequest) -> Bool {
            request.isFromClient && sharedCache.isTooShort(labels: request.key.labelCount, request.key.type)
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
            let route: UpstreamRoute = route(for: request, in: zone, now: now)
            if let index = flights.index(forKey: key) {
                guard slots.addWaiter(to: route) else { return reject(key, on: route, now: now) }
                flights.values[index].others.append(waiter)
                counters.coalesced += 1
                return Admission()
            }
            guard let grant = slots.acquire(for: route) else { return reject(key, on: route, now: now) }
            flights[key] = Waiters(first: waiter)
            return start(key, request, on: route, grant, now: now)
        }

        mutating func route(for request: ForwardRequest, in zone: StubZone?, now: Int64) -> UpstreamRoute {
            if let zone { stubRoutes.route(for: zone, now: now) } else { routes.route(for: request.key) }
        }

        /// Starts refreshing a popular response that expires soon.
        private mutating func prefetch(_ request: ForwardRequest, now: Int64) -> Admission? {
            let route = routes.route(for: request.key)
            guard slots.hasRoomForPrefetch(on: route), cache.claimPrefetch(of: request.key, now: now) else {
                return nil
            }
            let key = Flight.Key(question: request.key, zone: nil, generation: generation)
            guard flights[key] == nil, let grant = slots.acquire(for: route) else { return nil }
            flights[key] = Waiters()
            counters.prefetches += 1
            return start(key, request, on: route, grant, now: now)
        }

        private mutating func start(
            _ key: Flight.Key, _ request: ForwardRequest, on route: UpstreamRoute, _ grant: UpstreamSlots.Grant,
            now: Int64
        ) -> Admission {
            let isCached = key.zone == nil
            let isPrivate = isCached && request.specialName == .siteLocal && !route.overridesNameRules
            var order = route.nextOrder(isPrivate: isPrivate, now: now, random: random)
            // Hedging can double the load, which would make a backlog worse.
            if order.hedgedCount > 0, route.share.count > slots.limit / 4 { order.hedgedCount = 0 }
            let flight = Flight(
                key: key, request: request, route: route, grant: grant, order: order, limits: routes.limits,
                ttlLimits: isCached ? cache.ttlLimits : .init(),
                staleTimeout: isCached && cache.hasFallback(for: request.key, now: now) ? staleTimeout : nil)
            guard let server = order.probed else { return Admission(flight: flight) }
            return Admission(flight: flight, probe: probe(.copy, request, to: server, on: route, stubZone: key.zone))
        }

        /// Returns a probe to start, unless its route has used up its share.
        mutating func probe(
            _ kind: Flight.Probe, _ request: ForwardRequest, to server: UpstreamServer, on route: UpstreamRoute,
            stubZone: StubZone?
        ) -> Flight? {
            guard let grant = slots.acquire(for: route) else { return nil }
            counters.probes += 1
            let key = Flight.Key(question: request.key, zone: stubZone, generation: -counters.probes)
            flights[key] = Waiters()
            return Flight(
                key: key, request: request, route: route, grant: grant, order: UpstreamOrder([server]),
                limits: routes.limits.forProbe, probe: kind)
        }

        /// Forgets the routes that are no longer in use, and returns those of the remaining stub zones.
        mutating func pruneRoutes(now: Int64) -> [(zone: StubZone, route: UpstreamRoute)] {
            slots.prune()
            stubRoutes.removeExpired(now: now)
            return stubRoutes.all
        }

        /// Returns the result for a query that is rejected because its route has too many in flight.
        private mutating func reject(_ key: Flight.Key, on route: UpstreamRoute, now: Int64) -> Admission {
            counters.dropped += 1
            lastDroppedZone = route.zone ?? .root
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
            slots.release(flight.route)
            slots.removeWaiters(waiters.others.count, from: flight.route)
            guard flight.probe == nil else { return (result, waiters) }
            counters.add(attempts)
            if attempts.isDropped { lastDroppedZone = flight.route.zone ?? .root }
            let isCacheable = key.zone == nil && key.generation == generation && !attempts.isDropped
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
            slots.removeWaiters(waiters.others.count, from: flight.route)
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
