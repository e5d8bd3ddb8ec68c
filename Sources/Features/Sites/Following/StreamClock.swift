/// Converts the times in one stream's commits to this node's monotonic milliseconds, so that a queue on a slow link
/// counts as lag. The clocks of the two sites need not agree.
struct StreamClock {
    /// The other node's clock may lose one part in this many.
    private static let driftDivisor: Int64 = 1_000

    /// The message that has arrived with the least delay, and its time in the stream.
    private var fastest: (arrival: Int64, elapsed: Int64)?

    /// Returns when a message was written, not counting the link's shortest delay.
    mutating func time(ofElapsed elapsed: Int64, arrivingAt now: Int64) -> Int64 {
        if let fastest, case let since = elapsed - fastest.elapsed,
            case let estimate = fastest.arrival + since + since / Self.driftDivisor, estimate < now
        {
            return estimate
        }
        fastest = (now, elapsed)
        return now
    }

    /// The first message marks the start of the stream.
    mutating func start(at now: Int64) { fastest = fastest ?? (now, 0) }
}
