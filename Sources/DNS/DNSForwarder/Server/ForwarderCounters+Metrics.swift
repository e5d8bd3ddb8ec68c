import Metrics

extension ForwarderCounters {
    var metrics: [MetricFamily] {
        [
            .counter(
                "regdns_forward_queries_total", "DNS queries for external names handled by the forwarder.",
                queries),
            MetricFamily(
                "regdns_forward_cache_total", .counter,
                help: "Forwarding cache lookups, by outcome: hit, miss, or stale (an expired response was served "
                    + "because no upstream responded).",
                samples: [
                    MetricSample(cacheHits, labels: [("outcome", "hit")]),
                    MetricSample(cacheMisses, labels: [("outcome", "miss")]),
                    MetricSample(cacheStale, labels: [("outcome", "stale")]),
                ]),
            .counter(
                "regdns_forward_cache_evictions_total",
                "Responses evicted from the forwarding cache before they expired because it was full.",
                cacheEvictions),
            .gauge(
                "regdns_forward_cache_entries", "Responses currently in the forwarding cache.", cacheEntries),
            .counter(
                "regdns_forward_upstream_queries_total", "Queries sent to upstream servers, including retries.",
                upstreamQueries),
            .counter(
                "regdns_forward_retries_total", "Upstream queries sent because an earlier attempt failed.",
                retries),
            .counter(
                "regdns_forward_timeouts_total", "Upstream queries that timed out.",
                timeouts),
            .counter(
                "regdns_forward_unreachable_total",
                "Upstream queries that failed with a network error or a closed connection.", networkErrors),
            .counter(
                "regdns_forward_tcp_fallbacks_total",
                "Upstream queries retried over TCP because the UDP response was truncated.",
                tcpFallbacks),
            .counter(
                "regdns_forward_coalesced_total",
                "Forwarded queries that shared the response to an identical query in flight.",
                coalesced),
            .counter(
                "regdns_forward_dropped_total",
                "Queries not forwarded because too many were in flight.", dropped),
            .counter(
                "regdns_forward_unsuitable_packets_total",
                "Packets from upstream addresses that matched no query in flight; many may indicate spoofing.",
                mismatchedResponses),
            .counter(
                "regdns_forward_prefetches_total", "Popular cached responses that were refreshed before they expired.",
                prefetches),
            .counter(
                "regdns_forward_abandoned_attempts_total",
                "Overdue upstream queries closed early because all sockets were in use. They also count as timeouts.",
                abandonedAttempts),
            .gauge(
                "regdns_forward_in_flight", "Queries currently waiting for an upstream server.", inFlight),
        ]
    }
}
