import HTTPServer
import Metrics
import Synchronization

/// Counts the DNS over HTTPS requests that fail. The DNS server counts the queries.
final class DoHCounters: Sendable {
    private let errorsByStatus = Mutex<[Int: Int]>([:])

    func count(_ error: DoHError) { errorsByStatus.withLock { $0[error.status.code, default: 0] += 1 } }

    var errorMetric: MetricFamily {
        let errors = errorsByStatus.withLock { $0 }.merging([HTTPStatus.badRequest.code: 0], uniquingKeysWith: +)
        return MetricFamily(
            "regdns_dns_https_errors_total", .counter,
            help: "DNS over HTTPS requests that got an HTTP error, by status code.",
            samples: errors.sorted { $0.key < $1.key }.map { MetricSample($0.value, labels: [("code", "\($0.key)")]) })
    }
}
