import HTTPServer
import Metrics
import Synchronization

/// Counts the DNS over HTTPS requests and streams that fail. The DNS server counts the queries.
final class DoHCounters: Sendable {
    /// An event on an HTTP/2 connection to the `--dns-https` port.
    enum Event: String, CaseIterable {
        /// A stream was refused or reset because of the stream limit or a memory limit.
        case streamOverLimit = "stream_over_limit"
        case malformedStream = "malformed_stream"
        /// A connection was closed because the client violated the protocol.
        case protocolError = "protocol_error"
        /// A connection was closed because it sent no request for too long.
        case idle
    }

    private let events = Mutex<[Event: Int]>([:])
    private let errorsByStatus = Mutex<[Int: Int]>([:])

    func count(_ event: Event) { events.withLock { $0[event, default: 0] += 1 } }
    func count(_ error: DoHError) { errorsByStatus.withLock { $0[error.status.code, default: 0] += 1 } }

    var errorMetric: MetricFamily {
        let errors = errorsByStatus.withLock { $0 }.merging([HTTPStatus.badRequest.code: 0], uniquingKeysWith: +)
        return MetricFamily(
            "regdns_dns_https_errors_total", .counter,
            help: "DNS over HTTPS requests that got an HTTP error, by status code.",
            samples: errors.sorted { $0.key < $1.key }.map { MetricSample($0.value, labels: [("code", "\($0.key)")]) })
    }

    var eventMetric: MetricFamily {
        let counts = events.withLock { $0 }
        return MetricFamily(
            "regdns_dns_https_http2_events_total", .counter,
            help: "HTTP/2 streams and connections on the --dns-https port that the server ended, by reason.",
            samples: Event.allCases.map { MetricSample(counts[$0] ?? 0, labels: [("reason", $0.rawValue)]) })
    }
}
