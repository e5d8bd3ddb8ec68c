import NIOCore

/// Decides whether pipelined queries are waiting in a server's queue, and should be spread over more connections.
///
/// RFC 7766 §6.2.1.1 only recommends that a server works on a connection's queries concurrently. A distant server also
/// responds in order, so the sign of a queue is that a query behind others takes much longer than one that is alone.
struct QueueDetector {
    /// How long queries are spread after some have been overdue. A few slow names can cause that too.
    private static let suspectedPeriod: TimeAmount = .seconds(1)
    /// How long queries are spread after a copy on another connection has overtaken its original.
    private static let confirmedPeriod: TimeAmount = .seconds(10)
    /// A server that responds out of order may still limit its concurrency, but needs this many overdue queries.
    private static let backlogIfConcurrent: Int = 16

    private let limits: UpstreamConnections.Limits
    /// The smoothed latency of queries that were sent on an idle connection.
    private var usualLatency: TimeAmount?
    private var isConcurrent: Bool = false
    private var spreadsUntil: NIODeadline = .distantPast

    init(limits: UpstreamConnections.Limits) { self.limits = limits }

    func spreadsQueries(now: NIODeadline) -> Bool { now < spreadsUntil }

    mutating func record(latencyWithoutQueue latency: TimeAmount) {
        usualLatency = .nanoseconds((7 * (usualLatency ?? latency).nanoseconds + latency.nanoseconds) / 8)
    }

    mutating func recordReordering() { isConcurrent = true }

    mutating func confirmQueue(now: NIODeadline) { spreadsUntil = now + Self.confirmedPeriod }

    /// Returns whether a connection has a queue, and starts spreading queries if so.
    ///
    /// - Parameter sendTimes: Those of the connection's `backlog`.
    mutating func detectQueue(sendTimes: [NIODeadline], now: NIODeadline) -> Bool {
        let expected: TimeAmount = usualLatency.map { $0 * 2 + limits.queueDelay } ?? limits.silenceTimeout
        let cutoff: NIODeadline = now - min(expected, limits.silenceTimeout)
        guard sendTimes.count(where: { $0 <= cutoff }) >= (isConcurrent ? Self.backlogIfConcurrent : 2) else {
            return false
        }
        spreadsUntil = max(spreadsUntil, now + Self.suspectedPeriod)
        return true
    }
}
