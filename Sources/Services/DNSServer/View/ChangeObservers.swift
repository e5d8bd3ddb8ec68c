import Synchronization

/// The callbacks that are notified when the route of any name may have changed.
package final class ChangeObservers: Sendable {
    private let callbacks = Mutex<[@Sendable () -> Void]>([])

    package func add(_ callback: @escaping @Sendable () -> Void) { callbacks.withLock { $0.append(callback) } }

    /// Runs the callbacks on the calling thread, which must not hold the view's locks.
    func notify() {
        for callback in callbacks.withLock({ $0 }) { callback() }
    }
}
