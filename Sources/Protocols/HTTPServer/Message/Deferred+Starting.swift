import Synchronization

extension Deferred {
    /// Starts `.later` work on this thread, and returns `.now` if it finishes without suspending. That saves the thread
    /// switches to a task and back, which cost as much as a small write.
    ///
    /// On an event loop, the work delays all other connections until it suspends for the first time. From then on it
    /// runs on the shared task pool, so it must call `Task.yield()` before anything slow. It does not see the
    /// task-local values of the listener.
    package func startedImmediately() -> Deferred {
        guard case .later(let work) = self else { return self }
        let result = EarlyResult()
        let task: Task<Value, Never> = Task.immediate {
            let value: Value = await work()
            result.value.withLock { $0 = value }
            return value
        }
        if let value = result.value.withLock({ $0 }) { return .now(value) }
        return .later {
            await withTaskCancellationHandler {
                await task.value
            } onCancel: {
                task.cancel()
            }
        }
    }

    private final class EarlyResult: Sendable {
        let value = Mutex<Value?>(nil)
    }
}
