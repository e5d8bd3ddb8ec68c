import Synchronization

/// Decides what a node owes the clients of an external store in which leases kept running while no node could renew
/// them.
///
/// The nodes renew one shared *contact mark* in the store. Its age is how long none of them has reached the store, so
/// that none can have accepted a heartbeat or a delete. All times are in milliseconds.
///
/// A node that stops attaches a *parting copy* of its leases to the mark, and any node that keeps running discards it.
/// After all nodes were stopped, the first to start restores from that copy.
package enum StoreOutage {
    package enum Recovery: Hashable, Sendable {
        /// There was no outage, or another node has dealt with it.
        case none
        /// Restart the leases that are still running. Other nodes served for longer than this one, so its mirror may
        /// have instances that were deleted.
        case extend
        /// Also write back the mirrored entries whose leases ran out.
        case restore
    }

    /// How often each node reads the mark, and renews it if it is older than this.
    package static let pollMilliseconds: Int64 = 1_000
    /// The shortest time without contact that counts as an outage.
    package static let minMilliseconds: Int64 = 4_000
    /// How much earlier than the others a node may have had its last contact, because they poll at different times.
    package static let slackMilliseconds: Int64 = 3_000
    /// Covers another node's connect timeout and reconnect delay, and the start of its recovery.
    package static let reconnectMilliseconds: Int64 = 6_000
    /// The reason in errors and in the status while this node recovers.
    package static let recoveryReason: String = "restoring the leases after an outage of the store"
    /// How long the mark lasts. A longer outage is not compensated.
    package static let markMilliseconds: Int64 = 86_400_000

    /// - Parameters:
    ///   - idle: The age of the mark, or nil if the store has none, as after it has lost its data.
    ///   - away: The time since this node's last contact, or nil if it has no copy.
    package static func recovery(idle: Int64?, away: Int64?) -> Recovery {
        guard let idle, idle >= minMilliseconds else { return .none }
        guard let away else { return .extend }
        return away - idle <= slackMilliseconds ? .restore : .extend
    }
}

extension Registry {
    /// Returns whether an entry's lease measures heartbeats, as that of an instance or a TTL check does. The lease of a
    /// session or a plain key may guard a lock, which must stay ended once its store has ended it.
    package func awaitsHeartbeats(_ entry: Entry) -> Bool {
        entry.lease != nil && (entry.isVisibleInstance || limits.apis.isHeartbeat(entry.key, in: entry.namespace))
    }
}

extension StoreOutage {
    /// Makes a node that started during an outage leave the contact mark to the nodes that have a copy to restore from.
    ///
    /// An old mark alone may only mean that all nodes were stopped, so a node that reaches the store immediately does
    /// not wait. Thread-safe.
    package final class StartupHold: Sendable {
        package static let reason: String = "waiting for another node to restore the leases after an outage"
        /// The limit while a recovery seems to be running.
        private static let maxWaitMilliseconds: Int64 = 20_000

        private struct State {
            var hasSeenOutage = false
            /// The monotonic times of the first response after the outage, and of the last sign of a recovery.
            var wait: (since: Int64, progressAt: Int64)?
        }

        private let clock: RegistryClock
        private let state = Mutex(State())

        package init(clock: RegistryClock) { self.clock = clock }

        package var hasSeenOutage: Bool { state.withLock { $0.hasSeenOutage } }

        /// Records that the store was unreachable or refused writes. The wait starts again.
        package func noteFailure() { state.withLock { $0 = State(hasSeenOutage: true) } }

        /// Records the response to an attempt that began at a monotonic time. A slow one may have outlasted an outage.
        package func noteResponse(toAttemptAt start: Int64) {
            if clock.monotonicMilliseconds() - start >= pollMilliseconds { noteFailure() }
        }

        /// Returns whether the node must not use the store yet, given the age of the mark.
        ///
        /// - Parameter seesProgress: Whether keys have been added since the last call.
        package func mustWait(idle: Int64?, seesProgress: Bool = false) -> Bool {
            let now = clock.monotonicMilliseconds()
            return state.withLock { state in
                guard state.hasSeenOutage, let idle, idle >= minMilliseconds else { return false }
                var wait = state.wait ?? (since: now, progressAt: now)
                if seesProgress { wait.progressAt = now }
                state.wait = wait
                return now < min(wait.progressAt + reconnectMilliseconds, wait.since + Self.maxWaitMilliseconds)
            }
        }
    }
}
