import Metrics

enum LatencyMetrics {
    /// Returns the DNS latency histogram, split into queries answered locally and those that waited for an upstream.
    static func latency(_ latency: (local: LatencyCounts, deferred: LatencyCounts)) -> MetricFamily {
        MetricFamily(
            "regdns_dns_response_seconds", .histogram,
            help: "Time from receiving a DNS query to sending its response, in seconds. source=local: a sample "
                + "of queries resolved from the registry, zone files or the cache; source=others: all "
                + "queries that waited for an upstream server.",
            samples: samples(latency.local, source: "local") + samples(latency.deferred, source: "others"))
    }

    private static func samples(_ counts: LatencyCounts, source: String) -> [MetricSample] {
        let bounds = LatencyCounts.bounds.map { "\($0 / .seconds(1))" } + ["+Inf"]
        var sum = 0
        let buckets = zip(counts.answers, bounds).map { count, bound in
            sum += Int(clamping: count)
            return MetricSample(sum, labels: [("source", source), ("le", bound)], suffix: "_bucket")
        }
        return buckets + [
            MetricSample(counts.seconds, labels: [("source", source)], suffix: "_sum"),
            MetricSample(sum, labels: [("source", source)], suffix: "_count"),
        ]
    }
}
