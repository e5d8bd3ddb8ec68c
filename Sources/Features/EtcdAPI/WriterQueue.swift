import Synchronization

/// A FIFO asynchronous lock with a bounded wait queue.
final class WriterQueue: Sendable {
    private struct State {
        var isLocked = false
        var waiting: [CheckedContinuation<Void, Never>] = []
    }

    private let state = Mutex(State())
    /// The maximum number of waiting tasks.
    private static let maxWaiting = 256

    /// Acquires the lock, which `leave` releases. Returns false if too many tasks are waiting.
    func enter() async -> Bool {
        guard state.withLock({ $0.waiting.count < Self.maxWaiting }) else { return false }
        await withCheckedContinuation { continuation in
            let isFree = state.withLock { state in
                if state.isLocked { state.waiting.append(continuation) }
                defer { state.isLocked = true }
                return !state.isLocked
            }
            if isFree { continuation.resume() }
        }
        return true
    }

    func leave() {
        let next = state.withLock { state -> CheckedContinuation<Void, Never>? in
            state.isLocked = !state.waiting.isEmpty
            return state.waiting.isEmpty ? nil : state.waiting.removeFirst()
        }
        next?.resume()
    }
}
