/// Exponential backoff with full jitter, in milliseconds.
///
/// Each delay is random, up to a limit that grows by a factor of 1.6. The jitter keeps clients that lost the same
/// server from reconnecting at the same time.
package struct RetryBackoff: Sendable {
    /// The initial limit on the delay. It grows up to `longest`.
    package var first: Int64
    package var longest: Int64
    /// A connection that lasted at least this long resets the backoff.
    package var resetThreshold: Int64
    /// The current limit on the delay, or 0 before the first retry.
    private var limit: Int64 = 0

    package init(first: Int64 = 100, longest: Int64 = 5_000, resetThreshold: Int64 = 10_000) {
        self.first = first
        self.longest = longest
        self.resetThreshold = resetThreshold
    }

    /// Returns the next delay, given that the previous connection was usable for `use` milliseconds.
    package mutating func next(afterUse use: Int64, random: inout some RandomNumberGenerator) -> Int64 {
        if use >= resetThreshold { limit = 0 }
        limit = limit == 0 ? first : min(longest, limit * 8 / 5)
        return Int64.random(in: 0...max(0, limit), using: &random)
    }
}
