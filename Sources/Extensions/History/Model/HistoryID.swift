/// Identifies a history entry on all nodes, and orders entries by time.
///
/// The upper bits are Unix milliseconds. The lower 20 count up from a random number within each millisecond.
package struct HistoryID: Hashable, Comparable, Sendable, CustomStringConvertible {
    private static let counterBits: Int64 = 20
    private static let maxMilliseconds: Int64 = (1 << 42) - 1
    static let min: HistoryID = HistoryID(unixMilliseconds: 0)
    static let max: HistoryID = HistoryID(unixMilliseconds: maxMilliseconds)

    let number: Int64

    init(number: Int64) { self.number = number }

    /// Creates the lowest ID of a millisecond.
    init(unixMilliseconds: Int64) {
        number = Swift.min(Swift.max(unixMilliseconds, 0), Self.maxMilliseconds) << Self.counterBits
    }

    package init?(_ text: String) {
        guard let number = Int64(text, radix: 16), (0...Self.max.number).contains(number) else { return nil }
        self.number = number
    }

    package var unixMilliseconds: Int64 { number >> Self.counterBits }
    package var description: String { String(number, radix: 16) }

    /// Returns the ID that a node issues after this one.
    func next(at now: Int64, using random: inout some RandomNumberGenerator) -> HistoryID {
        guard now != unixMilliseconds else { return HistoryID(number: number + 1) }
        let start = Int64.random(in: 1..<1 << (Self.counterBits - 1), using: &random)
        return HistoryID(number: HistoryID(unixMilliseconds: now).number + start)
    }

    package static func < (a: HistoryID, b: HistoryID) -> Bool { a.number < b.number }
}
