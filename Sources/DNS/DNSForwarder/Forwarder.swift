package import DNSClient
package import DNSConnections
package import DNSServer
package import DNSWire
package import NIOCore
package import RegistryStore
import Synchronization

/// Forwards queries for external names to upstream servers and caches the responses.
///
/// `cachedAnswer` never suspends and may be called from a hot-path thread. `forward` queries upstream on a cache miss.
/// `lookup` resolves external targets for this server's own responses. Identical in-flight queries are coalesced.
/// Sockets, waiting clients, cache size and time are all limited.
///
/// Thread-safe. It uses one lock, which is never held while waiting.
package final class Forwarder: QueryForwarder {
    private let configuration: ForwarderConfiguration
    private let group: any EventLoopGroup
    /// A millisecond clock that keeps running during system sleep, so that cached responses still expire.
    private let now: @Sendable () -> Int64
    private let random: ForwarderRandom
    private let state: Mutex<State>
    private let tap: ForwarderTap?
    /// The lock-free copy of the cache for worker threads.
    package let sharedCache: ForwardCache
    /// The TCP, TLS and HTTPS connections to the upstreams. The forwarder's owner sets the CAs that they trust.
    package let connections: UpstreamConnections

    /// The maximum TTL of the records that `lookup` returns, as in SkyDNS.
    private static let maxLookupTTL: UInt32 = 60

    /// - Parameters:
    ///   - group: The event loops for the sockets. The caller shuts them down after the last response.
    ///   - clock: The clock for the cache. Network timeouts use the event loop's clock.
    ///   - random: The source of message IDs and server order.
    package init(
        configuration: ForwarderConfiguration, group: any EventLoopGroup,
        clock: RegistryClock = .system, random: ForwarderRandom = .system
    ) {
        self.configuration = configuration
        self.group = group
        connections = UpstreamConnections(group: group)
        self.now = clock.monotonicMilliseconds
        self.random = random
        sharedCache = ForwardCache(ndots: configuration.ndots)
        state = Mutex(State(configuration, sharedCache))
        tap = ForwarderTap(configuration.taps)
    }

    /// A snapshot of the counters.
    package var counters: ForwarderCounters { state.withLock { $0.snapshot() } }

    /// The upstreams that did not respond to their last query, in configuration order.
    package var unresponsiveUpstreams: [UpstreamAddress] {
        let time = now()
        return state.withLock { $0.unresponsive(now: time) }
    }

    /// The current upstreams.
    package var upstreams: Upstreams { state.withLock { $0.upstreams } }

    /// The statistics of the default upstreams in configuration order, followed by those of the forward zones' servers.
    package var upstreamStatistics: [UpstreamStatistics] { upstreams.servers.map(UpstreamStatistics.init) }

    /// Stops using the servers that forward queries back to this one. Each call replaces the previous set.
    package func exclude(_ loopingUpstreams: Set<UpstreamAddress>) { state.withLock { $0.excluded = loopingUpstreams } }

    /// Removes the cached responses and failures for `name` and all names below it, or for all names if it is nil.
    ///
    /// - Returns: The number of entries removed.
    @discardableResult
    package func flush(name: OwnerName? = nil) -> Int { state.withLock { $0.flush(name ?? .root) } }

    package func route(for name: OwnerName) -> ForwardRoute { ForwardRoute(zone: nil, servers: upstreams.servers) }

    package func forward(
        _ request: ForwardRequest, to zone: StubZone?, completion: @escaping @Sendable (ForwardOutcome) -> Void
    ) {
        Task { completion(await trace(request, to: zone).outcome) }
    }

    package func trace(
        _ request: ForwardRequest, to zone: StubZone?
    ) async -> (outcome: ForwardOutcome, server: UpstreamAddress?) {
        guard let zone else { return (await forwardUpstream(request), nil) }
        return (await forward(request, toStub: zone), nil)
    }

    /// Replaces the upstreams. Cached responses remain, but queries that just failed are tried again.
    package func use(_ upstreams: Upstreams) { state.withLock { $0.use(upstreams) } }

    /// Applies a new `ndots` and new cache settings, except for the byte limit. Cached responses remain, up to the new
    /// capacity.
    package func use(_ configuration: ForwarderConfiguration) {
        sharedCache.ndots.store(configuration.ndots, ordering: .relaxed)
        state.withLock { $0.use(configuration) }
    }

    /// Returns the result if no upstream query is needed: a cached response or failure, or a name that is never
    /// forwarded. Takes time linear in the response size.
    package func cachedAnswer(_ request: ForwardRequest) -> ForwardOutcome? {
        guard let resolution = immediateResult(request, countsMiss: false) else { return nil }
        return outcome(of: resolution, for: request)
    }

    /// Answers from the cache or from upstream. With the default settings it always returns within five seconds.
    /// Cancellation is ignored.
    private func forwardUpstream(_ request: ForwardRequest) async -> ForwardOutcome {
        if let resolution = immediateResult(request, countsMiss: true) { return outcome(of: resolution, for: request) }
        return outcome(of: await resolve(request, zone: nil), for: request)
    }

    /// Like `forward(_:)`, for a client's raw message. A message that is not a valid query fails with FORMERR.
    package func forward(query: [UInt8], transport: DNSTransport, clientLimit: Int) async -> ForwardOutcome {
        guard let request = ForwardRequest(query: query, transport: transport, limit: clientLimit) else {
            return .failure(.formErr, nil)
        }
        return await forward(request)
    }

    /// Queries a stub zone's servers in order, starting at a random one. AA and the RCODE are passed through, and
    /// nothing is cached. The caller must already have rejected queries with the stub loop option.
    private func forward(_ request: ForwardRequest, toStub zone: StubZone) async -> ForwardOutcome {
        state.withLock { $0.counters.queries += 1 }
        return outcome(of: await resolve(request, zone: zone), for: request)
    }

    /// Like `lookup`, but returns nil instead of querying upstream.
    package func cachedLookup(name: DomainName, type: RRType) -> ForwardedRRset? {
        let request = ForwardRequest(lookup: name, type: type)
        return immediateResult(request, countsMiss: false).map { rrset(of: $0, type: type) }
    }

    /// Resolves an external target or CNAME for one of this server's own responses.
    package func lookup(name: DomainName, type: RRType, in zone: StubZone?) async -> ForwardedRRset {
        let request = ForwardRequest(lookup: name, type: type)
        if let zone { return rrset(of: await resolve(request, zone: zone), type: type) }
        if let resolution = immediateResult(request, countsMiss: true) { return rrset(of: resolution, type: type) }
        return rrset(of: await resolve(request, zone: nil), type: type)
    }

    // MARK: - Cached and fixed results

    /// Returns the cached result, or the fixed result for a name that is never forwarded.
    private func immediateResult(_ request: ForwardRequest, countsMiss: Bool) -> Resolution? {
        let time = now()
        return state.withLock { state in
            let found = state.cached(request.key, now: time) ?? fixedAnswer(for: request, state.upstreams)
            if found != nil || countsMiss { state.counters.queries += 1 }
            if found == nil, countsMiss { state.counters.cacheMisses += 1 }
            return found
        }
    }

    /// Returns the origin of the result that needs no upstream query, or nil if there is none.
    package func origin(of request: ForwardRequest) -> ForwardOrigin? {
        let time = now()
        return state.withLock { state in
            state.origin(request.key, now: time)
                ?? fixedAnswer(for: request, state.upstreams).map { _ in .name(isShort: isTooShort(request.question)) }
        }
    }

    /// Returns the result for a name that must not be forwarded because it is too short or special-use, or else nil.
    private func fixedAnswer(for request: ForwardRequest, _ upstreams: Upstreams) -> Resolution? {
        if isTooShort(request.question) { return .failed(.nxDomain, nil) }
        switch request.specialName {
        case .missing: return .failed(.nxDomain, .blocked)
        case .empty: return .failed(.noError, nil)
        case .siteLocal where !upstreams.servers.isEmpty && !upstreams.servers.contains(where: \.isPrivateUse):
            return .failed(.nxDomain, .blocked)
        case .siteLocal, nil: return nil
        }
    }

    private func outcome(of resolution: Resolution, for request: ForwardRequest) -> ForwardOutcome {
        switch resolution {
        case .answer(let answer, let age): .message(answer.message(for: request, age: age))
        case .failed(let rcode, let reason): .failure(rcode, reason)
        }
    }

    private func rrset(of resolution: Resolution, type: RRType) -> ForwardedRRset {
        switch resolution {
        case .failed(.nxDomain, _): return .nxdomain
        case .failed(.noError, _): return .noData
        case .failed: return .failed
        case .answer(let answer, let age):
            if answer.rcode == .nxDomain { return .nxdomain }
            guard answer.rcode == .noError else { return .failed }
            let records = answer.answers(age: age, maxTTL: Self.maxLookupTTL)
            return records.isEmpty ? .noData : .records(records)
        }
    }

    // MARK: - Querying upstream

    /// Starts an upstream query, or waits for an identical one in flight.
    private func resolve(_ request: ForwardRequest, zone: StubZone?) async -> Resolution {
        await withCheckedContinuation { continuation in
            let time = now()
            switch state.withLock({ $0.enter(request.key, zone, waiter: continuation, now: time) }) {
            case .alreadyInFlight: break
            case .resolved(let known): continuation.resume(returning: known)
            // Use a separate task, because the clients may get a stale response before it finishes.
            case .started(let flight): Task { await queryUpstreams(request, flight) }
            }
        }
    }

    /// Queries the servers, caches the result and resumes the waiters.
    private func queryUpstreams(_ request: ForwardRequest, _ flight: Flight) async {
        let (upstreams, indices, hasStale) = plan(request, flight)
        var staleTimer: Scheduled<Void>?
        if hasStale {
            staleTimer = group.next().scheduleTask(in: TimeAmount(configuration.staleResponseTimeout)) {
                self.endWaiting(for: flight)
            }
        }
        let round = UpstreamRound(
            request: request, isStub: flight.zone != nil, upstreams: upstreams,
            bounds: flight.zone == nil ? state.withLock { $0.ttlBounds } : ForwardedAnswer.TTLBounds(),
            exchange: UpstreamExchange(group: group, tap: tap) { self.count(\.mismatchedResponses) }, random: random)
        let report = await round.run()
        staleTimer?.cancel()
        let time = now()
        let (result, waiters) = state.withLock { $0.end(flight, report, indices: indices, now: time) }
        for waiter in waiters { waiter.resume(returning: result) }
    }

    /// Returns the servers to try in order, their indices in the full list, and whether a stale response is available.
    func plan(_ request: ForwardRequest, _ flight: Flight) -> (upstreams: Upstreams, indices: [Int], hasStale: Bool) {
        let time = now()
        return state.withLock { state in
            var upstreams = state.upstreams
            if let zone = flight.zone {
                let start = Int(random.next() % UInt64(max(1, zone.servers.count)))
                let indices = UpstreamOrder.rotated(count: zone.servers.count, start: start)
                upstreams.servers = indices.map { .plain(zone.servers[$0]) }
                return (upstreams, indices, false)
            }
            var indices = state.nextOrder(now: time, random: random)
            indices.removeAll { state.excluded.contains(upstreams.servers[$0]) }
            if request.specialName == .siteLocal { indices.removeAll { !upstreams.servers[$0].isPrivateUse } }
            upstreams.servers = indices.map { upstreams.servers[$0] }
            return (upstreams, indices, state.hasStale(request.key, now: time))
        }
    }

    /// Sends the stale response to the clients that are waiting for a slow upstream query.
    private func endWaiting(for flight: Flight) {
        let time = now()
        guard let (result, waiters) = state.withLock({ $0.endWaiting(for: flight, now: time) }) else { return }
        for waiter in waiters { waiter.resume(returning: result) }
    }

    private func count(_ counter: WritableKeyPath<ForwarderCounters, Int>) {
        state.withLock { $0.counters[keyPath: counter] += 1 }
    }
}

extension UpstreamAddress {
    fileprivate var isPrivateUse: Bool {
        guard case .plain(let address) = self else { return false }
        return address.isPrivateUse
    }
}
