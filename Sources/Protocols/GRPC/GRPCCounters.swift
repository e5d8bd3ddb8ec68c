import Metrics
import Synchronization

/// A snapshot of a gRPC server's counters. The declared metrics are exported only for the etcd port.
package struct GRPCCounters: Sendable, Equatable, MetricSet {
    package static let metricPrefix: String = "regdns_grpc_"
    private static let refused: MetricDescriptor = .counter(
        "calls_refused", "etcd v3 gRPC calls rejected or aborted, by reason.", by: "reason")

    /// Completed calls by status. Calls that the client abandoned count as `cancelled`.
    package var calls: [GRPCStatusCode: Int] = [:]
    @Metric(.gauge("calls", "etcd v3 gRPC calls in progress.")) package var callsOpen = 0
    @Metric(.counter("messages_received", "gRPC messages received from etcd v3 clients."))
    package var messagesReceived = 0
    @Metric(.counter("messages_sent", "gRPC messages sent to etcd v3 clients.")) package var messagesSent = 0
    /// Requests rejected as not being gRPC calls, because of their content type, method or headers.
    @Metric(refused["not_grpc"]) package var notCalls = 0
    @Metric(refused["message_size"]) package var messagesOverLimit = 0
    /// Calls rejected because the memory budget for requests and responses was exhausted.
    @Metric(refused["memory"]) package var memoryOverLimit = 0
    /// Calls that timed out sending their request (`deadlinesReceiving`) or reading their response
    /// (`deadlinesSending`).
    @Metric(refused["slow_request"]) package var deadlinesReceiving = 0
    @Metric(refused["unread_answer"]) package var deadlinesSending = 0
    /// Connections closed for being idle, for not acknowledging pings, and for not reading, respectively.
    package var deadlinesIdle = 0
    package var deadlinesKeepalive = 0
    package var deadlinesUnread = 0
    /// Connections closed with GOAWAY for flooding (ENHANCE_YOUR_CALM) and for other protocol errors, respectively.
    package var connectionsFlooding = 0
    package var connectionsMalformed = 0
    /// Streams that the server reset with an error.
    package var streamsReset = 0

    package init() {}
}

/// The thread-safe, live counters of a gRPC server.
package final class GRPCMetrics: Sendable {
    private let counters = Mutex(GRPCCounters())

    package init() {}

    func count(_ change: (inout GRPCCounters) -> Void) { counters.withLock { change(&$0) } }

    package var snapshot: GRPCCounters { counters.withLock { $0 } }
}
