import NIOCore

/// Decides whether pipelined queries are waiting in a server's queue, and should be spread over more connections.
///
/// RFC 7766 §6.2.1.1 only recommends that a server works on a connection's queries concurrently. A server that has
/// merely become slow also responds late and in order. So when queries are overdue, one is copied to an idle
/// connection as a probe, and there is a queue only if that copy takes much less time than they do.
struct QueueDetector {
    /// The minimum time between two probes.
    private static let probeInterval: TimeAmount = .milliseconds(250)
    /// How long queries are spread after a queue was last seen.
    private static let spreadPeriod: TimeAmount = .seconds(60)
    /// A server that responds out of order may still limit its concurrency, but needs this many overdue queries.
    private static let backlogIfConcurrent: Int = 16

    private let limits: UpstreamConnections.Limits
    /// The smoothed latency of queries that were sent on an idle connection.
    private var usualLatency: TimeAmount?
    private var isConcurrent: Bool = false
    private var spreadsUntil: NIODeadline = .distantPast
    private var nextProbe: NIODeadline = .distantPast

    init(limits: UpstreamConnections.Limits) { self.limits = limits }

    /// The age at which a query is overdue.
    var overdueAge: TimeAmount {
        usualLatency.map { min($0 * 2 + limits.queueDelay, limits.silenceTimeout) } ?? limits.silenceTimeout
    }

    func spreadsQueries(now: NIODeadline) -> Bool { now < spreadsUntil }

    mutating func record(latencyWithoutQueue latency: TimeAmount) {
        usualLatency = .nanoseconds((7 * (usualLatency ?? latency).nanoseconds + latency.nanoseconds) / 8)
    }

    mutating func recordReordering() { isConcurrent = true }

    /// Returns whether to probe for a connection, given the ages of the queries in its `backlog`.
    mutating func startProbe(ages: [TimeAmount], now: NIODeadline) -> Bool {
        guard now >= nextProbe, hasQueue(ages, olderThan: overdueAge) else { return false }
        nextProbe = now + Self.probeInterval
        return true
    }

    /// Compares the latency of a probe with the ages of the queries in another connection's `backlog`.
    mutating func finishProbe(latency: TimeAmount, ages: [TimeAmount], now: NIODeadline) {
        if hasQueue(ages, olderThan: latency * 2 + limits.queueDelay) { spreadsUntil = now + Self.spreadPeriod }
    }

    private func hasQueue(_ ages: [TimeAmount], olderThan limit: TimeAmount) -> Bool {
        ages.count { $0 >= limit } >= (isConcurrent ? Self.backlogIfConcurrent : 2)
    }
}
