import Basics
import Synchronization
import Testing

@Suite struct SleepingTests {
    /// Records each sleep and jumps to its deadline.
    private final class RecordingClock: Clock {
        let start = ContinuousClock.now
        let deadlines = Mutex<[Duration]>([])
        var now: ContinuousClock.Instant { start + (deadlines.withLock { $0.last } ?? .zero) }
        var minimumResolution: Duration { .zero }

        func sleep(until deadline: ContinuousClock.Instant, tolerance: Duration?) async throws {
            deadlines.withLock { $0.append(deadline - start) }
        }
    }

    @Test(arguments: [
        (0, [0]), (200, [200]), (1_000, [500, 1_000]), (10_000, [500, 1_000, 2_000, 4_000, 8_000, 10_000]),
    ])
    func noTimerIsLongerThanTheTimeAlreadyWaited(milliseconds: Int, deadlines: [Int]) async throws {
        let clock = RecordingClock()
        try await clock.sleepInSteps(for: .milliseconds(milliseconds))
        #expect(clock.deadlines.withLock { $0 } == deadlines.map { Duration.milliseconds($0) })
    }

    @Test(.timeLimit(.minutes(1))) func cancellationEndsTheSleep() async {
        let task = Task { try await ContinuousClock().sleepInSteps(for: .seconds(3_600)) }
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
    }
}
