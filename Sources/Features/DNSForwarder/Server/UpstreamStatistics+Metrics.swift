import DNSClient
import Metrics

extension [UpstreamStatistics] {
    /// The metrics with one series for each upstream.
    var metrics: [MetricFamily] {
        func family(
            _ name: String, _ kind: MetricFamily.Kind, _ help: String, _ value: (UpstreamStatistics) -> Double?
        ) -> MetricFamily {
            let samples = compactMap { upstream in
                value(upstream).map { MetricSample($0, labels: [("server", upstream.address.description)]) }
            }
            return MetricFamily(name, kind, help: help, samples: samples)
        }
        let errors = flatMap { upstream in
            UpstreamFailure.Kind.allCases.map { kind in
                MetricSample(
                    upstream.errors[kind, default: 0],
                    labels: [("server", upstream.address.description), ("kind", kind.rawValue)])
            }
        }
        return [
            family(
                "regdns_forward_server_healthy", .gauge,
                "1 if the upstream server is healthy, and 0 if it is unresponsive, refusing, failing or looping."
            ) { $0.health == .healthy ? 1 : 0 },
            family(
                "regdns_forward_server_looping", .gauge, "1 if the upstream server forwards queries back to this one."
            ) { $0.health == .looping ? 1 : 0 },
            family("regdns_forward_server_queries_total", .counter, "Queries to the upstream, including retries.") {
                Double($0.queries)
            },
            family(
                "regdns_forward_server_responses_total", .counter, "Responses from the upstream server, with any RCODE."
            ) { Double($0.latencyCount) },
            family(
                "regdns_forward_server_response_seconds_total", .counter,
                "Total time that the upstream server took for its responses, in seconds."
            ) { $0.latencySum / .seconds(1) },
            family(
                "regdns_forward_server_latency_seconds", .gauge,
                "Moving average of the upstream server's response time, in seconds."
            ) { $0.smoothedLatency.map { $0 / .seconds(1) } },
            MetricFamily(
                "regdns_forward_server_errors_total", .counter,
                help: "Failed queries to the upstream server, by kind of error.", samples: errors),
        ]
    }
}
