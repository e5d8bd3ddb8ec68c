import Synchronization

/// A histogram of response latencies.
package struct LatencyCounts: Sendable {
    /// The upper bound of each bucket. One more bucket holds longer latencies.
    package static let bounds: [Duration] =
        [10, 25, 50, 100, 250, 500].map { .microseconds($0) } + [1, 5, 25, 100, 250, 500].map { .milliseconds($0) }
        + [1, 2, 5, 10].map { .seconds($0) }

    /// The number of responses in each bucket, not cumulative.
    package private(set) var answers = [UInt64](repeating: 0, count: bounds.count + 1)
    /// The sum of all latencies.
    package private(set) var seconds = 0.0

    package init() {}

    package mutating func add(_ time: Duration, answers count: Int) {
        answers[Self.bounds.firstIndex { time <= $0 } ?? Self.bounds.count] &+= UInt64(max(0, count))
        seconds += Double(count) * (time / .seconds(1))
    }

    mutating func add(_ other: LatencyCounts) {
        for (range, count) in other.answers.enumerated() { answers[range] &+= count }
        seconds += other.seconds
    }
}

/// A lock-protected histogram for one thread or for infrequent responses. The lock is rarely contended.
final class LatencyHistogram: Sendable {
    private let counts = Mutex(LatencyCounts())

    func add(_ time: Duration, answers: Int) { counts.withLock { $0.add(time, answers: answers) } }

    func add(to sum: inout LatencyCounts) { sum.add(counts.withLock { $0 }) }
}
