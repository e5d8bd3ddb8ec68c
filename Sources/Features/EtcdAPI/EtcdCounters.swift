package import GRPC
package import HTTPServer
import Synchronization

/// A snapshot of the etcd API's counters since startup, for `/metrics`.
package struct EtcdCounters: Sendable, Equatable {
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
    /// The number of open connections.
    package var connectionsOpen = 0
    package var connectionsAccepted = 0
    /// Connections closed immediately because the connection limit was reached.
    package var connectionsOverLimit = 0
    /// Connections that used HTTP/2.
    package var http2Connections = 0
    /// Failed TLS handshakes, by cause.
    package var handshakesFailed: [HTTPCounters.Event: Int] = [:]
    /// The gRPC call counters.
    package var grpc = GRPCCounters()
    /// The v3 service counters, for both gRPC and the JSON gateway.
    package var v3 = EtcdV3Counters()
    /// Requests that were not valid HTTP/1.1 (400, 417). `headersOverLimit` counts those whose head was too large
    /// (431).
    package var malformedRequests = 0
    package var headersOverLimit = 0
    /// Requests rejected with 413.
    package var bodiesOverLimit = 0
    /// Requests rejected with 503 because in-flight bodies and responses had exhausted the memory budget.
    package var memoryOverLimit = 0
    /// Connections closed by a timeout, by phase: detecting the protocol, receiving a request, idle between requests,
    /// and sending a response.
    package var deadlinesUndecided = 0
    package var deadlinesReceiving = 0
    package var deadlinesIdle = 0
    package var deadlinesSending = 0
    /// v2 watches: currently open, rejected at the limit, and closed because the client was too slow.
    package var watches = 0
    package var watchesRefused = 0
    package var watchesCut = 0
    /// Memory held by the v2 event histories of all tenants.
    package var historyBytes = 0
    /// v2 reads rejected because the response would be too large.
    package var responsesOverLimit = 0
    /// v2 conditional writes rejected because each gossip node would evaluate the condition independently.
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
        headersOverLimit = total(.headTooLarge)
        bodiesOverLimit = total(.bodyTooLarge)
        memoryOverLimit = total(.answerRefused)
        deadlinesUndecided = total(.undecidedTimeout)
        deadlinesReceiving = total(.headTimeout, .bodyTimeout)
        deadlinesIdle = total(.idleTimeout)
        deadlinesSending = total(.writeTimeout)
    }
}
