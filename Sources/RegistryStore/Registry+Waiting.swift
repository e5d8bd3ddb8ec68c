import Synchronization

/// Tasks that wait for a revision, bounded by `RegistryLimits.maxWaiters`.
struct ChangeWaiters {
    /// Resumed with the current revision, or with nil if there are too many waiters.
    typealias Continuation = CheckedContinuation<Int64?, Never>

    private var waiting: [UInt64: Waiter] = [:]

    private struct Waiter {
        /// The waiter is resumed when the revision exceeds this.
        let after: Int64
        let continuation: Continuation
    }

    var count: Int { waiting.count }

    mutating func add(_ id: UInt64, after: Int64, _ continuation: Continuation) {
        waiting[id] = Waiter(after: after, continuation: continuation)
    }

    mutating func remove(_ id: UInt64) -> Continuation? { waiting.removeValue(forKey: id)?.continuation }

    /// Removes and returns all waiters.
    mutating func takeAll() -> [Continuation] {
        defer { waiting = [:] }
        return waiting.values.map(\.continuation)
    }

    /// Removes and returns the waiters that `revision` satisfies.
    mutating func take(before revision: Int64) -> [Continuation] {
        guard !waiting.isEmpty else { return [] }
        // Nearly always, every waiter is waiting for the very next change.
        let ready = waiting.values.filter { $0.after < revision }.map(\.continuation)
        if ready.count == waiting.count {
            waiting = [:]
        } else {
            waiting = waiting.filter { $0.value.after >= revision }
        }
        return ready
    }
}

extension Registry {
    /// Waits until the revision is greater than `after`, and returns it.
    ///
    /// Returns immediately if it already is, so a change between the caller's last read and this call is not missed. On
    /// cancellation, returns the current revision. Throws `limitExceeded` (`waiters`) if there are too many waiters.
    package func waitForChange(after: Int64) async throws(RegistryError) -> Int64 {
        let id = Self.nextWaiter.wrappingAdd(1, ordering: .relaxed).newValue
        let revision = await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: ChangeWaiters.Continuation) in
                // Nil if the task now waits. Otherwise the value to resume it with, which is itself nil at the limit.
                let early = state.withLock { state -> Int64?? in
                    // An earlier cancellation found no waiter to resume, so check for it here.
                    if state.core.revision > after || Task.isCancelled { return .some(state.core.revision) }
                    if state.waiters.count >= limits.maxWaiters { return .some(nil) }
                    state.waiters.add(id, after: after, continuation)
                    return nil
                }
                if let early { continuation.resume(returning: early) }
            }
        } onCancel: {
            let (waiter, revision) = state.withLock { ($0.waiters.remove(id), $0.core.revision) }
            waiter?.resume(returning: revision)
        }
        guard let revision else {
            throw .limitExceeded(limit: "waiters", value: limits.maxWaiters + 1, bound: limits.maxWaiters)
        }
        return revision
    }

    private static let nextWaiter = Atomic<UInt64>(0)
}
