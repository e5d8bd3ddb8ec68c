import Metrics

/// A forwarder's counters since startup, and its gauges.
package struct ForwarderCounters: Hashable, Sendable, MetricSet {
    package static let metricPrefix: String = "regdns_forward_"
    private static let cacheLookups: MetricDescriptor = .counter(
        "cache",
        "Forwarding cache lookups, by outcome: hit, miss, or stale (an expired response was served "
            + "because no upstream responded).", by: "outcome")

    /// All calls of `forward` and `lookup`, plus calls of `cachedAnswer` that returned a result.
    @Metric(.counter("queries", "DNS queries for external names handled by the forwarder.")) package var queries = 0
    /// Queries answered from unexpired cache entries, including cached failures.
    @Metric(cacheLookups["hit"]) package var cacheHits = 0
    /// Queries not found in the cache, excluding those for stub zones.
    @Metric(cacheLookups["miss"]) package var cacheMisses = 0
    @Metric(cacheLookups["stale"]) package var cacheStale = 0
    @Metric(
        .counter(
            "cache_evictions", "Responses evicted from the forwarding cache before they expired because it was full."))
    package var cacheEvictions = 0
    @Metric(.gauge("cache_entries", "Responses currently in the forwarding cache.")) package var cacheEntries = 0
    @Metric(.counter("upstream_queries", "Queries sent to upstream servers, including retries."))
    package var upstreamQueries = 0
    /// Attempts after the first for the same query, excluding TCP fallback.
    @Metric(.counter("retries", "Upstream queries sent because an earlier attempt failed.")) package var retries = 0
    @Metric(.counter("timeouts", "Upstream queries that timed out.")) package var timeouts = 0
    @Metric(.counter("unreachable", "Upstream queries that failed with a network error or a closed connection."))
    package var networkErrors = 0
    /// Retries over TCP, after truncation or too many mismatched packets.
    @Metric(.counter("tcp_fallbacks", "Upstream queries retried over TCP because the UDP response was truncated."))
    package var tcpFallbacks = 0
    /// Retries without EDNS (RFC 6891 §6.2.2).
    package var ednsFallbacks = 0
    @Metric(.counter("coalesced", "Forwarded queries that shared the response to an identical query in flight."))
    package var coalesced = 0
    @Metric(.counter("dropped", "Queries not forwarded because their route had too many in flight."))
    package var dropped = 0
    @Metric(
        .counter(
            "unsuitable_packets",
            "Packets from upstream addresses that matched no query in flight; many may indicate spoofing."))
    package var mismatchedResponses = 0
    /// Upstream queries that produced neither a usable response nor a stale one.
    package var failures = 0
    @Metric(.counter("prefetches", "Popular cached responses that were refreshed before they expired."))
    package var prefetches = 0
    /// Queries that test an upstream in the background. No other counter includes them.
    @Metric(.counter("probes", "Background queries that test an upstream server that is down or slow."))
    package var probes = 0
    @Metric(
        .counter(
            "abandoned_attempts",
            "Overdue upstream queries closed early because all sockets were in use. They also count as timeouts."))
    package var abandonedAttempts = 0
    @Metric(.gauge("in_flight", "Queries currently waiting for an upstream server.")) package var inFlight = 0

    mutating func add(_ attempts: AttemptCounters) {
        upstreamQueries += attempts.sent
        retries += attempts.retries
        timeouts += attempts.timeouts
        networkErrors += attempts.networkErrors
        tcpFallbacks += attempts.tcpFallbacks
        ednsFallbacks += attempts.ednsFallbacks
        mismatchedResponses += attempts.mismatches
        abandonedAttempts += attempts.abandoned
        if attempts.isDropped { dropped += 1 }
    }
}

/// What the attempts of one query add to `ForwarderCounters` when it finishes.
struct AttemptCounters {
    var sent = 0
    var retries = 0
    var timeouts = 0
    var networkErrors = 0
    var tcpFallbacks = 0
    var ednsFallbacks = 0
    var mismatches = 0
    var abandoned = 0
    /// Whether the query had to give its slot to another route.
    var isDropped = false
}
