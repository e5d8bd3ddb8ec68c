import Synchronization

/// A one-shot result of an unstructured task. The waiter can be cancelled while the task keeps running.
final class CancellablePromise<Value: Sendable>: Sendable {
    private enum State {
        case pending
        case awaited(CheckedContinuation<Value?, Never>)
        case done(Value)
        /// The waiter was cancelled.
        case cancelled
    }

    private let state = Mutex(State.pending)

    /// Delivers the value. Returns false if the waiter was cancelled.
    func fulfill(_ value: Value) -> Bool {
        let (waiter, isWanted) = state.withLock { state -> (CheckedContinuation<Value?, Never>?, Bool) in
            switch state {
            case .awaited(let waiter):
                state = .done(value)
                return (waiter, true)
            case .cancelled: return (nil, false)
            case .pending, .done:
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
                // The outer nil means that the continuation was stored; `.some(nil)` means cancelled.
                let ready = state.withLock { state -> Value?? in
                    switch state {
                    case .done(let value): return value
                    case .cancelled: return .some(nil)
                    case .pending, .awaited:
                        if Task.isCancelled {
                            state = .cancelled
                            return .some(nil)
                        }
                        state = .awaited(continuation)
                        return nil
                    }
                }
                if let ready { continuation.resume(returning: ready) }
            }
        } onCancel: {
            let waiter = state.withLock { state -> CheckedContinuation<Value?, Never>? in
                guard case .awaited(let waiter) = state else { return nil }
                state = .cancelled
                return waiter
            }
            waiter?.resume(returning: nil)
        }
    }
}
