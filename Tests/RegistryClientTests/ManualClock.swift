import Synchronization

/// A clock that advances only when the test says so, and reports each sleep.
final class ManualClock: Clock, Sendable {
    struct Instant: InstantProtocol {
        var time: Duration

        func advanced(by duration: Duration) -> Instant { Instant(time: time + duration) }
        func duration(to other: Instant) -> Duration { other.time - time }
        static func < (one: Instant, other: Instant) -> Bool { one.time < other.time }
    }

    private struct State {
        var now = Instant(time: .zero)
        var next = 0
        var sleepers: [Int: (end: Instant, waiter: CheckedContinuation<Void, any Error>)] = [:]
    }

    private let state = Mutex(State())
    /// The duration of each sleep, as it starts.
    let sleeps: AsyncStream<Duration>
    private let sleepContinuation: AsyncStream<Duration>.Continuation

    init() { (sleeps, sleepContinuation) = AsyncStream.makeStream() }

    var now: Instant { state.withLock { $0.now } }
    var minimumResolution: Duration { .nanoseconds(1) }

    func advance(by duration: Duration) {
        let awake = state.withLock { state in
            state.now = state.now.advanced(by: duration)
            let due = state.sleepers.filter { $0.value.end <= state.now }
            for number in due.keys { state.sleepers[number] = nil }
            return due.values.map(\.waiter)
        }
        for waiter in awake { waiter.resume() }
    }

    func sleep(until deadline: Instant, tolerance: Duration?) async throws {
        let number = state.withLock { state in
            state.next += 1
            return state.next
        }
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { waiter in
                let (left, isCancelled) = state.withLock { state in
                    // Read the flag only once, because it can change at any time.
                    let isCancelled = Task.isCancelled
                    let left = state.now.duration(to: deadline)
                    if left > .zero, !isCancelled { state.sleepers[number] = (deadline, waiter) }
                    return (left, isCancelled)
                }
                if isCancelled {
                    waiter.resume(throwing: CancellationError())
                } else {
                    if left <= .zero { waiter.resume() }
                    sleepContinuation.yield(left)
                }
            }
        } onCancel: {
            state.withLock { $0.sleepers.removeValue(forKey: number) }?.waiter.resume(throwing: CancellationError())
        }
    }
}
