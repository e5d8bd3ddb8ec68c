import DNSConnections
import Metrics

extension UpstreamConnections.Statistics {
    var metrics: [MetricFamily] {
        [
            .gauge("regdns_forward_connections", "Open TCP, TLS and HTTPS connections to upstreams.", openConnections),
            .counter(
                "regdns_forward_connection_attempts_total", "Attempts to connect to an upstream.", connectionAttempts),
            .counter(
                "regdns_forward_connection_retries_total", "Queries sent again because their connection closed.",
                retries),
            .counter(
                "regdns_forward_connection_rejections_total",
                "Queries rejected because too many were waiting for a connection to their upstream.", rejectedQueries),
        ]
    }
}
