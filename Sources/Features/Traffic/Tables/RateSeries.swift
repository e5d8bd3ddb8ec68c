/// The number of lookups in each of the last intervals. Intervals are numbered from 1970, so nodes agree on them.
struct RateSeries: Sendable {
    /// The length of an interval, in milliseconds.
    static let step: Int64 = 10_000
    /// The number of complete intervals that are retained.
    static let length: Int = 60

    private var counts: [Int] = Array(repeating: 0, count: length + 1)
    /// The latest interval that has been written.
    private var newest: Int64 = 0

    mutating func add(_ lookups: Int, in interval: Int64) {
        if interval < newest - Int64(Self.length) || interval > newest + Int64(Self.length) {
            counts = Array(repeating: 0, count: counts.count)
            newest = interval
        }
        while newest < interval {
            newest += 1
            counts[index(newest)] = 0
        }
        counts[index(interval)] += lookups
    }

    /// Returns the counts of the intervals before `end`, oldest first.
    func counts(before end: Int64) -> [Int] {
        (end - Int64(Self.length)..<end).map { newest - Int64(Self.length)...newest ~= $0 ? counts[index($0)] : 0 }
    }

    private func index(_ interval: Int64) -> Int { Int(interval.magnitude % UInt64(counts.count)) }
}
