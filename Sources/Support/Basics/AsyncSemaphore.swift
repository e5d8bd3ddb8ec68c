import Synchronization

/// A FIFO counting semaphore for async tasks. The wait queue has no limit of its own: callers must limit their number
/// of tasks.
package final class AsyncSemaphore: Sendable {
    private struct State {
        var free: Int
        /// The waiters, keyed by increasing ticket number. The lowest ticket goes next and is at least `first`.
        var waiting: [Int: CheckedContinuation<Bool, Never>] = [:]
        var first = 0
        var next = 0
    }

    private let state: Mutex<State>

    package init(_ count: Int) { state = Mutex(State(free: max(1, count))) }

    /// The number of tasks waiting for a permit.
    package var waitingCount: Int { state.withLock { $0.waiting.count } }

    /// Waits for a permit, then runs `work`. A cancelled task stops waiting and runs `work` without a permit, so `work`
    /// must handle cancellation itself.
    package nonisolated(nonsending) func take<Result, Failure: Error>(
        _ work: () async throws(Failure) -> Result
    ) async throws(Failure) -> Result {
        let isAcquired = await acquire()
        defer { if isAcquired { release() } }
        return try await work()
    }

    /// Waits for a permit, then runs `work`. Returns nil without running it if the task is cancelled while waiting.
    package nonisolated(nonsending) func takeUnlessCancelled<Result, Failure: Error>(
        _ work: () async throws(Failure) -> Result
    ) async throws(Failure) -> Result? {
        guard await acquire() else { return nil }
        defer { release() }
        return try await work()
    }

    /// Acquires a permit. Returns false if the task was cancelled while waiting.
    private nonisolated(nonsending) func acquire() async -> Bool {
        let ticket = state.withLock { state -> Int? in
            if state.free > 0 {
                state.free -= 1
                return nil
            }
            defer { state.next += 1 }
            return state.next
        }
        guard let ticket else { return true }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                // Since the first check, a permit may have been released or the task may have been cancelled.
                let isGranted = state.withLock { state -> Bool? in
                    if Task.isCancelled { return false }
                    if state.free > 0 {
                        state.free -= 1
                        return true
                    }
                    state.waiting[ticket] = continuation
                    state.first = min(state.first, ticket)
                    return nil
                }
                if let isGranted { continuation.resume(returning: isGranted) }
            }
        } onCancel: {
            state.withLock { $0.waiting.removeValue(forKey: ticket) }?.resume(returning: false)
        }
    }

    private func release() {
        let next = state.withLock { state -> CheckedContinuation<Bool, Never>? in
            guard !state.waiting.isEmpty else {
                state.first = state.next
                state.free += 1
                return nil
            }
            while state.first < state.next {
                defer { state.first += 1 }
                if let next = state.waiting.removeValue(forKey: state.first) { return next }
            }
            state.free += 1
            return nil
        }
        next?.resume(returning: true)
    }
}
