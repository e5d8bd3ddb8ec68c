import APISupport
package import HTTPServer
package import Metrics

extension HTTPCounters {
    /// Returns the HTTP listener's metrics.
    package func families() -> [MetricFamily] {
        let counts = snapshot
        let requests = counts.requests.sorted {
            ($0.key.operation, $0.key.status) < ($1.key.operation, $1.key.status)
        }
        return [
            MetricFamily(
                "regdns_http_requests_total", .counter, help: "HTTP requests by operation and status code.",
                samples: requests.map { key, count in
                    MetricSample(count, labels: [("operation", key.operation), ("code", "\(key.status)")])
                }),
            .histogram(
                "regdns_http_request_seconds",
                "Time from receiving the request headers to sending the response, in seconds.",
                bounds: Self.latencyBounds.map { "\($0)" }, counts: counts.latencies, sum: counts.latencySeconds),
            .counter(
                "regdns_http_events_total",
                "HTTP listener events by type, such as accepted, rejected and timed-out connections.", by: "event",
                Event.labeled(counts.events)),
            .gauge("regdns_http_connections", "Open HTTP connections.", counts.openConnections),
            .gauge("regdns_http_handshakes", "TLS handshakes in progress on the HTTP port.", counts.handshakes),
            .gauge(
                "regdns_http_waiting_answer_bytes",
                "Memory held by HTTP request bodies and by responses that are not yet sent, in bytes.", counts.heldBytes
            ),
            .gauge(
                "regdns_http_waiting_lists", "Requests for large or filtered lists that are waiting for a thread.",
                LargeListLimiter.shared.waitingCount),
            .gauge("regdns_http_event_streams", "Open server-sent event streams.", counts.openStreams),
        ]
    }
}
