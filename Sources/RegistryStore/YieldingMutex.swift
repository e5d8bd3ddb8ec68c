import Glibc
import Synchronization

/// A mutex whose holder can let waiting threads go first.
///
/// The underlying lock is handed to sleeping waiters, but a thread that is still spinning can be starved by a long
/// operation that repeatedly unlocks and immediately relocks.
struct YieldingMutex<Value: ~Copyable>: ~Copyable {
    private let mutex: Mutex<Value>
    /// The number of threads waiting for the lock.
    private let waiting = Atomic<Int>(0)

    init(_ value: consuming sending Value) { mutex = Mutex(value) }

    borrowing func withLock<Result: ~Copyable, Failure: Error>(
        _ body: (inout sending Value) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        waiting.wrappingAdd(1, ordering: .relaxed)
        return try mutex.withLock { (value) throws(Failure) -> sending Result in
            waiting.wrappingSubtract(1, ordering: .relaxed)
            return try body(&value)
        }
    }

    /// A non-blocking `withLock`. Returns nil if the lock is held.
    borrowing func withLockIfFree<Result: ~Copyable, Failure: Error>(
        _ body: (inout sending Value) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result? {
        try mutex.withLockIfAvailable(body)
    }

    /// Call this between the chunks of a long operation. Returns when no thread is waiting, or after about 1 ms,
    /// because there may always be waiters.
    borrowing func yieldToWaiters() {
        var pauses = 0
        while pauses < 20, waiting.load(ordering: .relaxed) > 0 {
            usleep(50)
            pauses += 1
        }
    }
}

extension YieldingMutex: Sendable where Value: ~Copyable {}
