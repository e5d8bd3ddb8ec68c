import DequeModule
import Metrics
import RESP
import RegistryStore
import Synchronization

/// Records in Redis that a client has just deleted an instance or changed a leased one, for as long as other nodes may
/// not have seen that. `LeaseRecovery` writes back no copy that is older than its mark, and `RemovalEvidence` takes it
/// for deleted.
///
/// A mark's own expiry would run during an outage, so its writer removes it.
final class ChangeMarks: Sendable {
    static let maxCount: Int = 100_000
    /// Covers a scan interval, the scan itself and `StoreOutage.slackMilliseconds`.
    static let retentionMilliseconds: Int64 = 10_000
    private static let keysPerRemoval: Int = 5_000

    private struct State {
        /// The marks with the monotonic time of their removal, oldest first.
        var queue = Deque<(mark: [UInt8], dueAt: Int64)>()
        /// The latest of those times for each mark.
        var dueTimes: [[UInt8]: Int64] = [:]
        /// The monotonic time before which no mark is removed.
        var heldUntil: Int64 = .min
    }

    private let counters: RedisCounters
    private let clock: RegistryClock
    private let state = Mutex(State())

    init(counters: RedisCounters, clock: RegistryClock) {
        self.counters = counters
        self.clock = clock
    }

    static func key(of instanceKey: [UInt8]) -> [UInt8] { Array("regdns:changed:".utf8) + instanceKey }

    /// Returns the command that sets a mark, and schedules its removal.
    ///
    /// - Parameter time: The earliest registration time that is still valid, in Unix milliseconds.
    func mark(_ key: RedisKey, at time: Int64) -> RESPCommand {
        let mark = Self.key(of: key.bytes)
        let dueAt = clock.monotonicMilliseconds() + Self.retentionMilliseconds
        state.withLock { state in
            guard state.queue.count < Self.maxCount else { return counters.lingeringMarks.count() }
            state.queue.append((mark, dueAt))
            state.dueTimes[mark] = dueAt
        }
        return RESPCommand("SET", [mark], "\(time) PX \(StoreOutage.markMilliseconds)")
    }

    /// Restarts the retention of all marks after an outage, in which no other node could read them.
    func hold() {
        let until: Int64 = clock.monotonicMilliseconds() + Self.retentionMilliseconds
        state.withLock { $0.heldUntil = until }
    }

    /// Returns the command that removes the marks that are due, if there are any.
    func takeRemoval() -> RESPCommand? {
        let now = clock.monotonicMilliseconds()
        let marks = state.withLock { state in
            var marks: [[UInt8]] = []
            while marks.count < Self.keysPerRemoval, let first = state.queue.first,
                max(first.dueAt, state.heldUntil) <= now
            {
                state.queue.removeFirst()
                guard state.dueTimes[first.mark] == first.dueAt else { continue }
                state.dueTimes[first.mark] = nil
                marks.append(first.mark)
            }
            return marks
        }
        return marks.isEmpty ? nil : RESPCommand("DEL", marks)
    }
}
