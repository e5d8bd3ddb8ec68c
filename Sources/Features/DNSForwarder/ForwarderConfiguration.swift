import DNSClient
package import DNSServer
package import NIOCore

/// The settings of a `Forwarder`. All limits apply per forwarder.
package struct ForwarderConfiguration: Sendable {
    /// The initial upstreams.
    package var upstreams: Upstreams
    /// How long clients wait before they get a stale response. The upstream query continues (the client response timer
    /// of RFC 8767 §5).
    package var staleResponseTimeout: Duration = .milliseconds(1800)
    /// Address queries for names with fewer labels than this are not forwarded and get NXDOMAIN.
    package var ndots = 2

    /// The maximum number of cached responses. 0 disables the cache.
    package var cacheSize = 10_000
    /// The maximum total size of the cache in bytes.
    package var maxCacheBytes = 64 << 20
    /// The minimum TTL of cached answers.
    package var cacheMinTTL: Duration = .zero
    /// The maximum TTL of cached responses, including negative ones (RFC 2308 §5).
    package var cacheMaxTTL: Duration = .seconds(3600)
    /// The maximum TTL of NXDOMAIN and NODATA responses, if it is lower than `cacheMaxTTL`.
    package var cacheMaxNegativeTTL: Duration?
    /// How long after expiry a response may be served if no upstream responds (RFC 8767). Zero disables this.
    package var serveStale: Duration = .seconds(86_400)
    /// The TTL of stale records, and how long they are served before upstream is tried again (RFC 8767 §5).
    package var staleTTL: Duration = .seconds(30)
    /// How long a first failure is cached (RFC 2308 §7.1; RFC 9520 §3.2 requires at least one second).
    package var failureTTL: Duration = .seconds(2)
    /// The limit up to which that time doubles while a query keeps failing.
    package var maxFailureTTL: Duration = .seconds(30)
    /// Whether popular responses are refreshed shortly before they expire.
    package var prefetches = true

    /// The maximum number of distinct queries in flight, and of UDP sockets. `UpstreamSlots` divides them among the
    /// routes. Further queries get SERVFAIL and count as dropped.
    package var maxInFlight = 4096
    /// The maximum number of clients waiting on coalesced queries, of which one route gets at most half. Further
    /// queries get SERVFAIL and count as dropped.
    package var maxWaiters = 8_000

    /// The taps that receive upstream queries for logging.
    package var taps: [QueryRecorderFactory] = []

    /// Creates a configuration with the defaults of `regdns serve`.
    package init(upstreams: [SocketAddress], policy: ForwardPolicy = .fastest) {
        self.upstreams = Upstreams(servers: upstreams.map { .plain($0) }, policy: policy)
    }
}

extension Duration {
    /// The duration in milliseconds, truncated, for arithmetic with the injected clock.
    var milliseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds &* 1000 &+ attoseconds / 1_000_000_000_000_000
    }

    /// The duration in whole seconds, clamped to the TTL range of 0 to 2^31 - 1 (RFC 2181 §8).
    var ttlSeconds: UInt32 {
        UInt32(min(max(components.seconds, 0), Int64(Int32.max)))
    }
}
