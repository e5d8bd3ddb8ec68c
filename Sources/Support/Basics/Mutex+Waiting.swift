public import Synchronization

extension Mutex {
    /// Runs `body` under the lock. If the caller may not wait, as on an event loop, returns nil when the lock is busy.
    @inlinable
    package borrowing func withLock<Result: Sendable>(mayWait: Bool, _ body: (inout Value) -> Result) -> Result? {
        mayWait ? withLock { body(&$0) } : withLockIfAvailable { body(&$0) }
    }
}
