import APISupport
import Metrics

/// Builds the metrics for authentication and rate limiting.
enum AccessMetrics {
    static func tokens(_ statistics: TokenCacheStatistics, refused: Int) -> [MetricFamily] {
        [
            MetricFamily(
                "regdns_tokens_known", .gauge, help: "Verified JWTs in the token cache.",
                value: statistics.cached),
            MetricFamily(
                "regdns_tokens_forgotten_total", .counter, help: "JWTs evicted because the token cache was full.",
                value: statistics.evicted),
            MetricFamily(
                "regdns_tokens_total", .counter,
                help: "Requests with a JWT, by cache hit (known) or miss (checked).",
                samples: [
                    MetricSample(statistics.hits, labels: [("token", "known")]),
                    MetricSample(statistics.misses, labels: [("token", "checked")]),
                ]),
            MetricFamily(
                "regdns_tokens_refused_total", .counter, help: "Requests with a rejected JWT.",
                value: refused),
        ]
    }

    static func users(_ counts: (waiting: Int, refused: Int)) -> [MetricFamily] {
        [
            MetricFamily(
                "regdns_passwords_waiting", .gauge, help: "Password checks that are running or queued.",
                value: counts.waiting),
            MetricFamily(
                "regdns_passwords_refused_total", .counter, help: "Rejected passwords.",
                value: counts.refused),
        ]
    }

    static func quota(_ counts: RequestQuota.Counts) -> [MetricFamily] {
        [
            MetricFamily(
                "regdns_namespace_rate_tenants", .gauge, help: "Namespaces that the rate limiter is tracking.",
                value: counts.tenants),
            MetricFamily(
                "regdns_namespace_rate_refused_total", .counter,
                help: "Requests rejected by --namespace-rate.", value: counts.refused),
            MetricFamily(
                "regdns_namespace_rate_shared_total", .counter,
                help: "Requests counted against a shared quota because too many namespaces were active.",
                value: counts.shared),
        ]
    }
}
