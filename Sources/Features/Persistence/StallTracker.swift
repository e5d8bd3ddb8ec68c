import Synchronization

/// Measures how long the oldest disk operation in progress has taken. A hung disk reports no error.
final class StallTracker: Sendable {
    /// At most one for each queue that uses the disk.
    private let startTimes = Mutex<[ContinuousClock.Instant]>([])

    var longest: Duration { startTimes.withLock { $0.min() }.map { .now - $0 } ?? .zero }

    func track<Value>(_ operation: () -> Value) -> Value {
        let start: ContinuousClock.Instant = .now
        startTimes.withLock { $0.append(start) }
        defer {
            startTimes.withLock { times in
                if let index = times.firstIndex(of: start) { times.remove(at: index) }
            }
        }
        return operation()
    }
}
