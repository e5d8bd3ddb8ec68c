/// Counts the invalid invitations that each client address has presented in the current minute.
///
/// The limit is per address, so that one client cannot keep the others from joining.
struct FailedAttempts: Sendable {
    static let maxPerMinute: Int = 10
    /// Further addresses share one count.
    static let maxAddresses: Int = 1_024

    private var counts: [String: Int] = [:]
    private var overflow: Int = 0
    private var minuteEnd: Int64 = .min

    /// Returns the seconds that a client must wait, or nil if it may try now.
    ///
    /// - Parameter now: In monotonic milliseconds.
    func delay(of address: String, now: Int64) -> Int? {
        let count: Int = counts[address] ?? overflow
        return now < minuteEnd && count >= Self.maxPerMinute ? Int((minuteEnd - now + 999) / 1_000) : nil
    }

    mutating func record(_ address: String, now: Int64) {
        if now >= minuteEnd { self = FailedAttempts(counts: [:], overflow: 0, minuteEnd: now + 60_000) }
        if counts[address] != nil || counts.count < Self.maxAddresses {
            counts[address, default: 0] += 1
        } else {
            overflow += 1
        }
    }
}
