/// Counts the work done during one hold of the store's lock. Each entry, lease, change or tombstone that is scanned or
/// modified is one step.
final class StepCount {
    private var count = 0

    func add(_ steps: Int = 1) { count &+= steps }

    /// Returns the count and resets it.
    func take() -> Int {
        defer { count = 0 }
        return count
    }
}

/// A histogram of the steps taken per hold of the store's lock, which shows how long other callers had to wait. Work
/// done before the APIs start serving is excluded.
package struct LockSteps: Hashable, Sendable {
    /// The upper bounds of the buckets. One more bucket holds larger values.
    package static let bounds = [1, 10, 100, 1_000, 10_000, 100_000]

    /// The number of lock holds in each bucket (not cumulative).
    package private(set) var holds = [Int](repeating: 0, count: LockSteps.bounds.count + 1)
    package private(set) var total = 0
    /// The largest number of steps in one hold.
    package private(set) var maxSteps = 0

    package init() {}

    mutating func record(_ steps: Int) {
        total &+= steps
        maxSteps = max(maxSteps, steps)
        holds[Self.bounds.firstIndex { steps <= $0 } ?? Self.bounds.count] &+= 1
    }
}
