package import DNSClient
package import DNSConnections
package import DNSServer
package import DNSWire
package import NIOCore
package import RegistryStore
import Synchronization

/// Forwards queries for external names to upstream servers and caches the responses.
///
/// The calling thread checks the cache and coalesces identical queries. A miss goes to the forwarding thread, which
/// queries the servers and calls the completion handlers. Sockets, waiting clients, cache size and time are all
/// limited.
///
/// Thread-safe. Its lock is never held during I/O or while a completion handler runs.
package final class Forwarder: QueryForwarder {
    /// The lock-free copy of the cache for worker threads.
    package let sharedCache: ForwardCache
    /// Batches the responses that completion handlers send on the forwarding thread.
    package let outbox = DatagramOutbox()
    /// The TCP, TLS and HTTPS connections to the upstreams. The forwarder's owner sets the CAs that they trust.
    package let connections: UpstreamConnections
    package let maxInFlight: Int
    let loopProbes: LoopProbes = LoopProbes()
    let refusedNeighbors: RefusedNeighbors = RefusedNeighbors()
    /// A millisecond clock that keeps running during system sleep, so that cached responses still expire.
    private let now: @Sendable () -> Int64
    private let state: Mutex<State>
    private let thread: ForwardingThread

    /// Starts the forwarding thread, which exits when the forwarder is released.
    ///
    /// - Parameters:
    ///   - group: The event loops for `connections`. The caller shuts them down after the last response.
    ///   - clock: The clock for the cache and for upstream health. Network timeouts use the system's clock.
    ///   - random: The source of message IDs and server order.
    package init(
        configuration: ForwarderConfiguration, group: any EventLoopGroup,
        clock: RegistryClock = .system, random: ForwarderRandom = .system
    ) {
        now = clock.monotonicMilliseconds
        maxInFlight = configuration.maxInFlight
        connections = UpstreamConnections(group: group)
        sharedCache = ForwardCache(ndots: configuration.ndots)
        state = Mutex(State(configuration, sharedCache, random: random))
        thread = ForwardingThread(
            ForwardingLoop.Environment(
                connections: connections, outbox: outbox, tap: ForwarderTap(configuration.taps), random: random,
                now: now, maxSockets: configuration.maxInFlight))
    }

    /// Every query in flight retains the forwarder, so none is left.
    deinit {
        thread.stop()
        connections.shutDown()
    }

    // MARK: - Queries

    package func forward(
        _ request: ForwardRequest, to zone: StubZone?, completion: @escaping @Sendable (ForwardOutcome) -> Void
    ) {
        resolve(request, in: zone) { completion($0.outcome(for: request)) }
    }

    package func trace(
        _ request: ForwardRequest, to zone: StubZone?
    ) async -> (outcome: ForwardOutcome, server: UpstreamAddress?) {
        let resolution = await resolve(request, in: zone)
        return (resolution.outcome(for: request), resolution.server?.address)
    }

    /// Like `forward(_:)`, for a client's raw message. A message that is not a valid query fails with FORMERR.
    package func forward(query: [UInt8], transport: DNSTransport, clientLimit: Int) async -> ForwardOutcome {
        guard let request = ForwardRequest(query: query, transport: transport, limit: clientLimit) else {
            return .failure(.formErr, nil)
        }
        return await forward(request)
    }

    /// Returns the result if no upstream query is needed: a cached response or failure, or a name that is never
    /// forwarded. If the request has RD set, it may start a prefetch.
    package func cachedAnswer(_ request: ForwardRequest) -> ForwardOutcome? {
        let time = now()
        let admission = state.withLock { $0.immediateResult(request, mayPrefetch: request.recursionDesired, now: time) }
        if let flight = admission?.flight { start(flight) }
        if let probe = admission?.probe { start(probe) }
        return admission?.resolution?.outcome(for: request)
    }

    package func fallbackAnswer(_ request: ForwardRequest) -> ForwardOutcome? {
        let time: Int64 = now()
        // The abandoned lookup is counted when it ends.
        return state.withLock { $0.cache.fallback(for: request.key, now: time) }?.outcome(for: request)
    }

    package func interceptLoopProbe(_ query: [UInt8], from client: IPAddress) -> Bool {
        loopProbes.intercept(query, from: client)
    }

    package func recordRefusal(of client: IPAddress) { refusedNeighbors.record(client) }

    package func origin(of request: ForwardRequest) -> ForwardOrigin? {
        let time = now()
        return state.withLock { $0.origin(of: request, now: time) }
    }

    package func route(for name: OwnerName) -> ForwardRoute { state.withLock { $0.routes.route(for: name).summary } }

    package func isDown(_ request: ForwardRequest, to zone: StubZone?) -> Bool {
        let time: Int64 = now()
        return state.withLock { $0.route(for: request, in: zone, now: time) }.isDown
    }

    // MARK: - Configuration and status

    /// The current upstreams.
    package var upstreams: Upstreams { state.withLock { $0.routes.upstreams } }

    /// Replaces the upstreams. Cached failures are dropped, and so are the responses for all names whose route changes.
    /// A route that is left without servers retains its responses until it gets different ones.
    package func use(_ upstreams: Upstreams) { state.withLock { $0.use(upstreams, excluding: $0.routes.excluded) } }

    /// Stops using the servers that forward queries back to this one. Each call replaces the previous set.
    package func exclude(_ loopingUpstreams: Set<UpstreamAddress>) {
        state.withLock { $0.use($0.routes.upstreams, excluding: loopingUpstreams) }
    }

    /// Applies a new `ndots` and new cache settings, except for the byte limit. Cached responses remain, up to the new
    /// capacity, unless their TTL exceeds the new maximum.
    package func use(_ configuration: ForwarderConfiguration) {
        sharedCache.ndots.store(configuration.ndots, ordering: .relaxed)
        state.withLock { $0.cache.use(configuration) }
    }

    /// Removes the cached responses and failures for `name` and all names below it, or for all names if it is nil.
    /// That includes the responses whose CNAME chain leads to such a name. The responses to queries that are in flight
    /// are not cached. O(cache size).
    ///
    /// - Returns: The number of entries removed.
    @discardableResult
    package func flush(name: OwnerName? = nil) -> Int { state.withLock { $0.flush(below: name ?? .root) } }

    /// A snapshot of the counters.
    package var counters: ForwarderCounters { state.withLock { $0.snapshot() } }

    /// The statistics of the default upstreams in configuration order, followed by those of the forward zones' servers.
    package var upstreamStatistics: [UpstreamStatistics] { state.withLock { $0.routes }.statistics() }

    /// Like `upstreamStatistics`, followed by the servers of the stub zones in use.
    var statisticsWithStubZones: [UpstreamStatistics] {
        let (routes, stubs) = state.withLock { ($0.routes, $0.stubRoutes.all) }
        return routes.statistics(stubs: stubs.map(\.route))
    }

    /// Drops the cached failures, so that those queries are sent upstream again. O(cache size).
    func forgetFailures() { state.withLock { $0.cache.forgetFailures() } }

    /// The zone of the query that was dropped last, or the root for the default upstreams.
    var lastDroppedZone: OwnerName { state.withLock { $0.lastDroppedZone } }

    /// The upstreams that did not respond to their last query, in the order of `upstreamStatistics`.
    package var unresponsiveUpstreams: [UpstreamAddress] {
        upstreamStatistics.filter { $0.health == .unresponsive }.map(\.address)
    }

    /// Sends the probes that are due to the servers that are down or suspect, so that their health is known even if no
    /// client sends a query. Call it about once a second.
    func probeUpstreams() {
        let time = now()
        let (routes, stubs) = state.withLock { ($0.routes, $0.pruneRoutes(now: time)) }
        for route in routes.all { probeServers(of: route, stubZone: nil, now: time) }
        for (zone, route) in stubs { probeServers(of: route, stubZone: zone, now: time) }
    }

    private func probeServers(of route: UpstreamRoute, stubZone: StubZone?, now: Int64) {
        for server in route.servers where server.claim(.randomName, now: now) {
            // Resolvers deny names under unknown top-level domains from their cache, even while they are offline.
            let domain = route.zone.flatMap { $0.isRoot ? nil : $0.description } ?? "example.com."
            let label = String(UInt64.random(in: .min ... .max), radix: 36)
            guard let name = (try? DomainName("\(label).\(domain)")) ?? (try? DomainName(domain)) else { continue }
            let request = ForwardRequest(lookup: name, type: .a)
            let probe = state.withLock { $0.probe(.randomName, request, to: server, on: route, stubZone: stubZone) }
            if let probe { start(probe) }
        }
    }

    // MARK: - Queries in flight

    private func resolve(_ request: ForwardRequest, in zone: StubZone?, waiter: @escaping State.Waiter) {
        let time = now()
        let admission = state.withLock { $0.admit(request, in: zone, waiter: waiter, now: time) }
        if let flight = admission.flight { start(flight) }
        if let probe = admission.probe { start(probe) }
        if let resolution = admission.resolution { waiter(resolution) }
    }

    private func resolve(_ request: ForwardRequest, in zone: StubZone?) async -> Resolution {
        await withCheckedContinuation { continuation in
            resolve(request, in: zone) { continuation.resume(returning: $0) }
        }
    }

    private func start(_ flight: Flight) {
        guard !thread.post(.start(flight, self)) else { return }
        finish(flight, with: .failed(.servFail, .networkError), AttemptCounters())
    }

    /// Caches the result of an upstream query and passes it to the waiters.
    func finish(_ flight: Flight, with result: Resolution, _ attempts: AttemptCounters) {
        let time = now()
        let (resolution, waiters) = state.withLock { $0.finish(flight, with: result, attempts, now: time) }
        waiters.resume(with: resolution)
    }

    /// Passes the stale response to the clients that are waiting for a slow upstream query. The query continues.
    func serveStale(to flight: Flight) {
        let time = now()
        guard let (resolution, waiters) = state.withLock({ $0.serveStale(to: flight, now: time) }) else { return }
        waiters.resume(with: resolution)
    }
}
