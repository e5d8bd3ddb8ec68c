import Synchronization

/// Tracks why an external store that responds does not accept writes. Thread-safe.
package final class StoreWriteMonitor: Sendable {
    private struct State {
        var refusal: String?
        /// The last denied registration, with its monotonic time.
        var denial: (reason: String, at: Int64)?
    }

    /// Permissions depend on the key, so no probe can show that a denial has ended.
    private static let denialMilliseconds: Int64 = 60_000

    private let clock: RegistryClock
    private let state = Mutex(State())

    package init(clock: RegistryClock) { self.clock = clock }

    /// The cause and the remedy, or nil if writes work.
    package var problem: String? {
        let now = clock.monotonicMilliseconds()
        return state.withLock { state in
            state.refusal ?? state.denial.flatMap { now - $0.at < Self.denialMilliseconds ? $0.reason : nil }
        }
    }

    /// Whether the store refuses or stalls all writes, so that it must be probed until it accepts one.
    package var isRefusing: Bool { state.withLock { $0.refusal != nil } }

    /// Records why the store refuses or stalls all writes, or with nil that it has accepted a probe.
    package func setRefusal(_ reason: String?) { state.withLock { $0.refusal = reason } }

    /// Records why this node's user may not write an instance, or with nil that it has written one.
    package func setDenial(_ reason: String?) {
        let denial = reason.map { (reason: $0, at: clock.monotonicMilliseconds()) }
        state.withLock { $0.denial = denial }
    }
}

extension Intent {
    /// Whether the intent registers an instance.
    package var putsInstance: Bool {
        if case .put(_, _, .registration?, _, _) = self { true } else { false }
    }
}
