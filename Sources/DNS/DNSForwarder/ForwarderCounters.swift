/// A forwarder's metrics. All are counters since startup, except the gauges `cacheEntries` and `inFlight`.
package struct ForwarderCounters: Hashable, Sendable {
    /// All calls of `forward` and `lookup`, plus calls of `cachedAnswer` that returned a result.
    package var queries = 0
    /// Queries answered from unexpired cache entries, including cached failures.
    package var cacheHits = 0
    /// Queries not found in the cache, excluding those for stub zones.
    package var cacheMisses = 0
    /// Queries answered with stale data because no upstream responded (RFC 8767).
    package var cacheStale = 0
    /// Responses evicted because the cache was full.
    package var cacheEvictions = 0
    /// The current number of cache entries.
    package var cacheEntries = 0
    /// Messages sent to upstream and stub servers over any transport.
    package var upstreamQueries = 0
    /// Attempts after the first for the same query, excluding TCP fallback.
    package var retries = 0
    /// Attempts that timed out.
    package var timeouts = 0
    /// Attempts that failed with a network error.
    package var networkErrors = 0
    /// Retries over TCP, after truncation or too many mismatched packets.
    package var tcpFallbacks = 0
    /// Retries without EDNS (RFC 6891 §6.2.2).
    package var ednsFallbacks = 0
    /// Queries that joined an identical query in flight.
    package var coalesced = 0
    /// Queries rejected because too many were in flight.
    package var dropped = 0
    /// Packets from a server that were malformed or had the wrong ID or question.
    package var mismatchedResponses = 0
    /// Upstream queries that produced neither a usable response nor a stale one.
    package var failures = 0
    /// Upstream queries that refresh a popular response before it expires.
    package var prefetches = 0
    /// Overdue attempts that were closed early because all sockets were in use. They also count as timeouts.
    package var abandonedAttempts = 0
    /// The current number of queries in flight.
    package var inFlight = 0

    mutating func add(_ attempts: AttemptCounters) {
        upstreamQueries += attempts.sent
        retries += attempts.retries
        timeouts += attempts.timeouts
        networkErrors += attempts.networkErrors
        tcpFallbacks += attempts.tcpFallbacks
        ednsFallbacks += attempts.ednsFallbacks
        mismatchedResponses += attempts.mismatches
        abandonedAttempts += attempts.abandoned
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
}
