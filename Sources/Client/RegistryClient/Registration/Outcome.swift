import Synchronization

/// A one-shot result of an unstructured task. The waiter can be cancelled while the task keeps running.
final class Outcome<Value: Sendable>: Sendable {
    private enum State {
        case open
        case awaited(CheckedContinuation<Value?, Never>)
        case done(Value)
        /// The waiter was cancelled.
        case left
    }

    private let state = Mutex(State.open)

    /// Delivers the value. Returns false if the waiter was cancelled.
    func end(_ value: Value) -> Bool {
        let (waiter, isWanted) = state.withLock { state -> (CheckedContinuation<Value?, Never>?, Bool) in
            switch state {
            case .awaited(let waiter):
                state = .done(value)
                return (waiter, true)
            case .left: return (nil, false)
            case .open, .done:
                state = .done(value)
                return (nil, true)
            }
        }
        waiter?.resume(returning: value)
        return isWanted
    }

    /// Waits for the value, or returns nil if the task is cancelled first.
    nonisolated(nonsending) func value() async -> Value? {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let answer = state.withLock { state -> Value?? in
                    switch state {
                    case .done(let value): return value
                    case .left: return .some(nil)
                    case .open, .awaited:
                        if Task.isCancelled {
                            state = .left
                            return .some(nil)
                        }
                        state = .awaited(continuation)
                        return nil
                    }
                }
                if let answer { continuation.resume(returning: answer) }
            }
        } onCancel: {
            let waiter = state.withLock { state -> CheckedContinuation<Value?, Never>? in
                guard case .awaited(let waiter) = state else { return nil }
                state = .left
                return waiter
            }
            waiter?.resume(returning: nil)
        }
    }
}
