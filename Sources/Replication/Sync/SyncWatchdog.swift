import RegistryStore
import Synchronization

/// Cancels a sync that stops making progress or exceeds its maximum duration.
final class SyncWatchdog: Sendable {
    /// The time of the last progress, in monotonic milliseconds.
    private let lastProgress: Atomic<Int64>
    private let settings: SyncSettings
    private let environment: SyncEnvironment

    init(_ settings: SyncSettings, _ environment: SyncEnvironment) {
        self.settings = settings
        self.environment = environment
        lastProgress = Atomic(environment.clock.monotonicMilliseconds())
    }

    /// Resets the stall timeout.
    func progress() { lastProgress.store(environment.clock.monotonicMilliseconds(), ordering: .relaxed) }

    /// Runs `body`, cancelling it and throwing if either timeout expires.
    func run<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async throws -> Value {
        try await withThrowingTaskGroup(of: Value?.self) { group in
            group.addTask { try await body() }
            group.addTask {
                try await self.waitForTimeout()
                return nil
            }
            defer { group.cancelAll() }
            guard let value = try await group.next() ?? nil else { throw SyncStreamError.cancelled }
            return value
        }
    }

    /// Waits until a timeout expires, then throws.
    private func waitForTimeout() async throws {
        let start = environment.clock.monotonicMilliseconds()
        while true {
            let now = environment.clock.monotonicMilliseconds()
            let untilStall = lastProgress.load(ordering: .relaxed) &+ settings.stallMilliseconds &- now
            let untilEnd = start &+ settings.streamMilliseconds &- now
            if untilStall <= 0 { throw SyncStreamError.stalled(milliseconds: settings.stallMilliseconds) }
            if untilEnd <= 0 { throw SyncStreamError.overTime(milliseconds: settings.streamMilliseconds) }
            // Poll as well, because an injected clock may not advance in step with `sleep`.
            let pollInterval = max(settings.stallMilliseconds / 10, 1)
            try await environment.sleep(min(untilStall, untilEnd, pollInterval))
        }
    }
}
