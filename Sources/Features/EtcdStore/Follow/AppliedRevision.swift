import Synchronization

/// Tracks the revision that the mirror has reached, and lets tasks wait for one. Beyond `maxWaiters` waiters, `wait`
/// returns false immediately.
final class AppliedRevision: Sendable {
    fileprivate struct State {
        var revision: Int64 = 0
        var waiters: [UInt64: (revision: Int64, until: Int64, continuation: CheckedContinuation<Bool, Never>)] = [:]
        /// The ID of the most recently added waiter.
        var last: UInt64 = 0
    }

    private let state = Mutex(State())
    static let maxWaiters = 65_536

    var revision: Int64 { state.withLock { $0.revision } }

    /// Records that the mirror has everything up to `revision`. The revision can decrease if the cluster was restored
    /// or replaced.
    func advance(to revision: Int64) {
        let ready = state.withLock { state in
            state.revision = revision
            return state.take { wanted, _ in wanted <= revision }
        }
        for waiter in ready { waiter.resume(returning: true) }
    }

    /// Fails the waits whose deadline has passed. `now` is in monotonic milliseconds.
    func expire(now: Int64) {
        let late = state.withLock { state in state.take { _, until in until <= now } }
        for waiter in late { waiter.resume(returning: false) }
    }

    /// Waits until the mirror reaches `revision`. Returns false on timeout.
    func wait(for revision: Int64, until deadline: Int64) async -> Bool {
        await withCheckedContinuation { continuation in
            let response: Bool? = state.withLock { state in
                if state.revision >= revision { return true }
                guard state.waiters.count < Self.maxWaiters else { return false }
                state.last += 1
                state.waiters[state.last] = (revision, deadline, continuation)
                return nil
            }
            if let response { continuation.resume(returning: response) }
        }
    }
}

extension AppliedRevision.State {
    fileprivate mutating func take(
        where isReady: (_ revision: Int64, _ until: Int64) -> Bool
    ) -> [CheckedContinuation<Bool, Never>] {
        guard !waiters.isEmpty else { return [] }
        let ready = waiters.filter { isReady($0.value.revision, $0.value.until) }
        for id in ready.keys { waiters[id] = nil }
        return ready.values.map(\.continuation)
    }
}
