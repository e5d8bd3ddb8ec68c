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
        let events = Event.allCases.map { event in
            MetricSample(counts.events[event, default: 0], labels: [("event", event.rawValue)])
        }
        var total = 0
        var latency = zip(Self.latencyBounds, counts.latencies).map { upperBound, count in
            total += count
            return MetricSample(total, labels: [("le", "\(upperBound)")], suffix: "_bucket")
        }
        total += counts.latencies.last ?? 0
        latency.append(MetricSample(total, labels: [("le", "+Inf")], suffix: "_bucket"))
        latency.append(MetricSample(counts.latencySeconds, suffix: "_sum"))
        latency.append(MetricSample(total, suffix: "_count"))
        return [
            MetricFamily(
                "regdns_http_requests_total", .counter, help: "HTTP requests by operation and status code.",
                samples: requests.map { key, count in
                    MetricSample(count, labels: [("operation", key.operation), ("code", "\(key.status)")])
                }),
            MetricFamily(
                "regdns_http_request_seconds", .histogram,
                help: "Time from receiving the request headers to sending the response, in seconds.",
                samples: latency),
            MetricFamily(
                "regdns_http_events_total", .counter,
                help: "HTTP listener events by type, such as accepted, rejected and timed-out connections.",
                samples: events),
            MetricFamily(
                "regdns_http_connections", .gauge, help: "Open HTTP connections.",
                value: counts.openConnections),
            MetricFamily(
                "regdns_http_handshakes", .gauge, help: "TLS handshakes in progress on the HTTP port.",
                value: counts.handshakes),
            MetricFamily(
                "regdns_http_waiting_answer_bytes", .gauge,
                help: "Memory held by HTTP request bodies and by responses that are not yet sent, in bytes.",
                value: counts.heldBytes),
            MetricFamily(
                "regdns_http_waiting_lists", .gauge,
                help: "Large list requests that are queued because of the concurrency limit.",
                value: LargeListLimiter.shared.waitingCount),
            MetricFamily(
                "regdns_http_event_streams", .gauge,
                help: "Open server-sent event streams.", value: counts.openStreams),
        ]
    }
}
