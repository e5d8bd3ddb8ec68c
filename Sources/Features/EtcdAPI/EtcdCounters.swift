package import GRPC
package import HTTPServer
import Metrics
import Synchronization

/// A snapshot of the etcd API's counters since startup, for `/metrics`.
package struct EtcdCounters: Sendable, Equatable, MetricSet {
    package static let metricPrefix: String = "regdns_etcd_"

    /// The request counts of one HTTP method, by outcome.
    package struct Outcomes: Sendable, Equatable {
        /// 2xx and 3xx responses.
        package var served = 0
        /// 4xx responses.
        package var refused = 0
        /// 501 responses, for features that this server does not support.
        package var notAvailable = 0
        /// All other 5xx responses.
        package var failed = 0

        package init() {}
    }

    /// Requests that reached the handler on any listener, by uppercase method. Methods that etcd does not support count
    /// as `OTHER`.
    package var requests: [String: Outcomes] = [:]
    @Metric(.gauge("connections", "Open connections to the etcd port.")) package var connectionsOpen = 0
    package var connectionsAccepted = 0
    @Metric(
        .counter("connections_over_limit", "Connections to the etcd port rejected because of the connection limit."))
    package var connectionsOverLimit = 0
    @Metric(.counter("http2_connections", "HTTP/2 connections to the etcd port, as used by v3 clients."))
    package var http2Connections = 0
    /// Failed TLS handshakes, by cause.
    package var handshakesFailed: [HTTPCounters.Event: Int] = [:]
    /// The gRPC call counters.
    package var grpc = GRPCCounters()
    /// The v3 service counters, for both gRPC and the JSON gateway.
    package var v3 = EtcdV3Counters()
    @Metric(.counter("malformed_requests", "Malformed HTTP requests to the etcd port."))
    package var malformedRequests = 0
    /// Connections closed by a timeout, by phase: detecting the protocol, receiving a request, idle between requests,
    /// and sending a response.
    package var deadlinesUndecided = 0
    package var deadlinesReceiving = 0
    package var deadlinesIdle = 0
    package var deadlinesSending = 0
    @Metric(.gauge("watches", "Open etcd v2 watches.")) package var watches = 0
    @Metric(.counter("watches_refused", "etcd v2 watches rejected because of the watch limit."))
    package var watchesRefused = 0
    @Metric(.counter("watches_cut", "etcd v2 watches closed because the client read too slowly."))
    package var watchesCut = 0
    @Metric(.gauge("v2_history_bytes", "Memory used by the etcd v2 event histories of all namespaces, in bytes."))
    package var historyBytes = 0
    @Metric(.counter("v2_responses_over_limit", "etcd v2 reads rejected because the response would be too large."))
    package var responsesOverLimit = 0
    @Metric(
        .counter(
            "v2_locks_refused", "etcd v2 conditional writes rejected because a gossip cluster cannot provide locks."))
    package var locksRefused = 0
    /// The sizes of `DirectoryTree` and `CreatedIndexTable`, and the number of items they dropped at their limit.
    package var rememberedDirectories = 0
    package var rememberedCreations = 0
    package var treeForgotten = 0
    /// The counters of `FullKeyspace`, which exists only with an external etcd store.
    package var fullKeyspace: FullKeyspace.Counts?

    package init() {}
}

extension EtcdCounters {
    /// Adds another tenant's counters.
    mutating func add(_ other: EtcdCounters) {
        watches += other.watches
        watchesRefused += other.watchesRefused
        watchesCut += other.watchesCut
        rememberedDirectories += other.rememberedDirectories
        rememberedCreations += other.rememberedCreations
        treeForgotten += other.treeForgotten
        v3.add(other.v3)
    }
}

extension EtcdCounters.Outcomes {
    fileprivate mutating func count(status: Int) {
        switch status {
        case ..<400: served += 1
        case ..<500: refused += 1
        case 501: notAvailable += 1
        default: failed += 1
        }
    }
}

/// The live counters, shared by the handler and every listener that serves it.
final class EtcdMetrics: Sendable {
    private static let methods = ["GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS", "OTHER"]

    private let counters = Mutex(EtcdCounters())
    /// Request outcomes, indexed like `methods`. This is updated on every request, and a dictionary would cost more
    /// than all other counters together.
    private let outcomes = Mutex(Array(repeating: EtcdCounters.Outcomes(), count: EtcdMetrics.methods.count))

    func count(_ change: (inout EtcdCounters) -> Void) { counters.withLock { change(&$0) } }

    func count(method: String, status: Int) {
        let offset = Self.methods.firstIndex(of: method) ?? Self.methods.count - 1
        outcomes.withLock { $0[offset].count(status: status) }
    }

    var snapshot: EtcdCounters {
        var counters = counters.withLock { $0 }
        for (method, outcomes) in zip(Self.methods, outcomes.withLock { $0 }) where outcomes != .init() {
            counters.requests[method] = outcomes
        }
        return counters
    }
}

extension EtcdCounters {
    /// Copies in the counters of the etcd port's listener.
    mutating func copyListenerCounts(_ listener: HTTPCounters.Snapshot) {
        func total(_ events: HTTPCounters.Event...) -> Int { events.reduce(0) { $0 + listener.events[$1, default: 0] } }
        connectionsOpen = listener.openConnections
        connectionsAccepted = total(.accepted)
        connectionsOverLimit = total(.refused)
        http2Connections = total(.http2)
        for event in [HTTPCounters.Event.handshakeFailed, .handshakeTimeout, .handshakeRefused, .withoutTLS] {
            if let count = listener.events[event] { handshakesFailed[event] = count }
        }
        malformedRequests = total(.malformed)
        deadlinesUndecided = total(.undecidedTimeout)
        deadlinesReceiving = total(.headTimeout, .bodyTimeout)
        deadlinesIdle = total(.idleTimeout)
        deadlinesSending = total(.writeTimeout)
    }
}
