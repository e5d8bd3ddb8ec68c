import DNSWire
import Logging
import Synchronization

/// The shared state of the two limits on UDP responses: their tables, their counters and their log line.
final class ResponseLimits: Sendable {
    /// What to do with a response.
    enum Action {
        case send
        /// Send it without records and with TC, so that a real client retries over TCP.
        case truncate
        case drop
    }

    /// The totals since startup.
    struct Counts: Equatable {
        var dropped: UInt64 = 0
        var slipped: UInt64 = 0
        /// Large responses that the amplification limit truncated.
        var truncated: UInt64 = 0
        var evictions: UInt64 = 0
        var invalidCookies: UInt64 = 0
    }

    /// The minimum interval between log lines.
    private static let millisecondsBetweenLines: Int64 = 60_000

    private let allResponses = PrefixRateLimiter()
    private let largeResponses = PrefixRateLimiter()
    private let logger: Logger?
    /// Numbers the responses over `--rate-limit`, to choose those that slip.
    private let sequence = Atomic<UInt64>(0)
    private let dropped = Atomic<UInt64>(0)
    private let slipped = Atomic<UInt64>(0)
    private let truncated = Atomic<UInt64>(0)
    private let invalidCookies = Atomic<UInt64>(0)
    /// The earliest time for the next log line, in monotonic milliseconds.
    private let nextLineAt = Atomic<Int64>(.min)

    init(logger: Logger?) { self.logger = logger }

    var counts: Counts {
        Counts(
            dropped: dropped.load(ordering: .relaxed), slipped: slipped.load(ordering: .relaxed),
            truncated: truncated.load(ordering: .relaxed),
            evictions: allResponses.evictionCount &+ largeResponses.evictionCount,
            invalidCookies: invalidCookies.load(ordering: .relaxed))
    }

    /// Applies `--rate-limit` to a response.
    ///
    /// - Parameter slip: One in this many responses over the limit is truncated instead of dropped; 0 for none.
    func limitResponse(to client: IPAddress, rate: Int, slip: Int, now: Int64) -> Action {
        if allResponses.admit(client, rate: rate, now: now) { return .send }
        log("limiting the rate of DNS responses to a network (--rate-limit)", client, rate: rate, now: now)
        // Multiples of the golden ratio are evenly spread but have no period. With a plain "every second response",
        // one of two alternating clients would never get one.
        let fraction = sequence.wrappingAdd(0x9E37_79B9_7F4A_7C15, ordering: .relaxed).oldValue
        guard slip > 0, fraction <= UInt64.max / UInt64(slip) else {
            dropped.add(1, ordering: .relaxed)
            return .drop
        }
        slipped.add(1, ordering: .relaxed)
        return .truncate
    }

    /// Applies `--amplification-limit` to a large response.
    func limitLargeResponse(to client: IPAddress, rate: Int, now: Int64) -> Action {
        if largeResponses.admit(client, rate: rate, now: now) { return .send }
        log("truncating large DNS responses to a network (--amplification-limit)", client, rate: rate, now: now)
        truncated.add(1, ordering: .relaxed)
        return .truncate
    }

    func countInvalidCookie() { invalidCookies.add(1, ordering: .relaxed) }

    @inline(__always)
    private func log(_ message: StaticString, _ client: IPAddress, rate: Int, now: Int64) {
        let due = nextLineAt.load(ordering: .relaxed)
        guard now >= due,
            nextLineAt.compareExchange(expected: due, desired: now + Self.millisecondsBetweenLines, ordering: .relaxed)
                .exchanged
        else { return }
        let network = client.rateLimitNetwork?.description ?? "unknown"
        logger?.warning("\(message)", metadata: ["client": "\(network)", "limit": "\(rate)"])
    }
}
