import RESP
import Synchronization

/// The keys that keyspace events have reported as written or removed, until the follower reads them. An overflow
/// triggers a full scan.
final class KeyspaceEventBuffer: Sendable {
    private struct State {
        var keys: Set<[UInt8]> = []
        var isOverflowing = false
        /// Whether a `set` event has arrived.
        var hasWriteEvents = false
    }

    private let state = Mutex(State())
    private static let maxKeys = 20_000

    /// The events to subscribe to. Renewals arrive as `set`.
    private static let events = ["set", "del", "expired", "evicted"]

    /// Returns the command that subscribes to a database's events. Redis sends them only if `notify-keyspace-events` is
    /// configured.
    static func subscription(database: Int) -> RESPCommand {
        RESPCommand("SUBSCRIBE " + events.map { "__keyevent@\(database)__:\($0)" }.joined(separator: " "))
    }

    /// Records a pub/sub message (kind, channel, key). Returns false if it is not about a registry key.
    func take(_ message: RESPValue) -> Bool {
        guard let parts = message.elements, parts.count == 3, parts[0].string == "message", let key = parts[2].bytes,
            RedisKey(key) != nil
        else { return false }
        let isWrite = parts[1].string?.hasSuffix(":set") == true
        state.withLock { state in
            if isWrite { state.hasWriteEvents = true }
            if state.keys.count < Self.maxKeys { state.keys.insert(key) } else { state.isOverflowing = true }
        }
        return true
    }

    /// Returns whether a `set` event has arrived since the last call.
    func takeHasWriteEvents() -> Bool {
        state.withLock { state in
            defer { state.hasWriteEvents = false }
            return state.hasWriteEvents
        }
    }

    /// Clears all state, for a new connection.
    func reset() { state.withLock { $0 = State() } }

    /// Removes and returns the recorded keys, or nil after an overflow.
    func takeAll() -> [[UInt8]]? {
        state.withLock { state in
            defer { (state.keys, state.isOverflowing) = ([], false) }
            return state.isOverflowing ? nil : Array(state.keys)
        }
    }
}
