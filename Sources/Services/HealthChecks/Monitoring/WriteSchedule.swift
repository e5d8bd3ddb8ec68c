import RegistryStore

/// Tracks when entries must be examined again, and slows down repeated corrections of one entry. Times are monotonic
/// milliseconds.
///
/// Two nodes that disagree, such as during an asymmetric partition, would otherwise undo each other's writes as fast as
/// they replicate.
struct WriteSchedule {
    private struct Hold {
        var until: Int64
        var length: Int64
    }

    static let shortestHold: Int64 = 250
    static let longestHold: Int64 = 4_000
    /// Deadlines are rounded up to a multiple of this, so that nearby ones share a wake-up.
    private static let granularity: Int64 = 50

    private var deadlines: [EntryKey: Int64] = [:]
    private var holds: [EntryKey: Hold] = [:]
    /// Nil if nothing is waiting.
    private(set) var nextDeadline: Int64?

    /// Requests that the entry is examined at `time`, unless it will be earlier.
    mutating func revisit(_ key: EntryKey, at time: Int64) {
        let deadline = min((time + Self.granularity - 1) / Self.granularity * Self.granularity, deadlines[key] ?? .max)
        deadlines[key] = deadline
        nextDeadline = min(nextDeadline ?? .max, deadline)
    }

    mutating func takeDue(now: Int64) -> [EntryKey] {
        guard let nextDeadline, nextDeadline <= now else { return [] }
        let due = deadlines.filter { $0.value <= now }.map(\.key)
        for key in due { deadlines[key] = nil }
        self.nextDeadline = deadlines.values.min()
        return due
    }

    /// Returns whether a correction may be written now. If not, the entry is revisited when it may. The delay doubles
    /// while corrections follow each other.
    mutating func admitCorrection(of key: EntryKey, now: Int64) -> Bool {
        var length = Self.shortestHold
        if let hold = holds[key] {
            guard now >= hold.until else {
                revisit(key, at: hold.until)
                return false
            }
            if now < hold.until + Self.longestHold { length = min(hold.length * 2, Self.longestHold) }
        }
        holds[key] = Hold(until: now + length, length: length)
        return true
    }

    /// Discards the state of an entry that is no longer monitored.
    mutating func remove(_ key: EntryKey) {
        deadlines[key] = nil
        holds[key] = nil
    }
}
