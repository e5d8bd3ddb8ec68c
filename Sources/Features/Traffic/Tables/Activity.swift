import Glibc

/// How often and when something was looked up. Times are in monotonic milliseconds.
struct Activity: Sendable {
    /// How long a row is retained after its last lookup.
    static let retention: Int64 = 86_400_000
    /// The time constant of the moving average.
    private static let averagingTime: Double = 600_000
    /// The shortest time that a rate is computed over.
    private static let minAge: Double = 5_000
    /// Fewer lookups, such as those of one `getaddrinfo` call, are spread over the whole `averagingTime`.
    private static let minStreamLookups: Int = 10

    private let first: Int64
    private(set) var last: Int64
    private(set) var count: Int = 0
    /// The count in which each lookup's weight decays exponentially, as of `last`.
    private var decayed: Double = 0

    init(at time: Int64) { (first, last) = (time, time) }

    mutating func add(_ lookups: Int, at time: Int64) {
        decayed = recentCount(at: time) + Double(lookups)
        last = max(last, time)
        count += lookups
    }

    func recentCount(at now: Int64) -> Double { decayed * exp(-Double(max(0, now - last)) / Self.averagingTime) }

    /// Returns the moving average per second. The first lookup only starts the clock, so a single one has no rate.
    func rate(at now: Int64) -> Double {
        guard count > 1 else { return 0 }
        let age: Double = Double(max(0, now - first))
        let span: Double = count < Self.minStreamLookups ? .infinity : max(age, Self.minAge)
        let window: Double = Self.averagingTime * (1 - exp(-span / Self.averagingTime))
        return max(0, recentCount(at: now) - exp(-age / Self.averagingTime)) / window * 1_000
    }

    func isExpired(at now: Int64) -> Bool { now - last >= Self.retention }
}
