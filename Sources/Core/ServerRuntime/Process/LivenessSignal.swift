import Synchronization

/// A liveness signal: a counter that keeps changing while a component is running.
///
/// A watchdog polls it, and reading it never blocks, even if the component does.
package struct LivenessSignal: Sendable {
    /// The component's name, as shown to operators.
    package let name: String
    /// Returns a value that changes at least once a second while the component is alive, or nil while it is not
    /// expected to run.
    package let count: @Sendable () -> UInt64?

    package init(_ name: String, count: @escaping @Sendable () -> UInt64?) {
        self.name = name
        self.count = count
    }

    /// Creates a signal for an executor such as an event loop. Each poll submits a probe task, unless the previous one
    /// is still pending.
    ///
    /// - Parameter execute: Submits work without waiting for it.
    package static func echo(
        _ name: String, execute: @escaping @Sendable (@escaping @Sendable () -> Void) -> Void
    ) -> LivenessSignal {
        let echoes = Echoes()
        return LivenessSignal(name) {
            let completed = echoes.completed.load(ordering: .acquiring)
            if echoes.requested.compareExchange(expected: completed, desired: completed &+ 1, ordering: .relaxed)
                .exchanged
            {
                execute { echoes.completed.add(1, ordering: .releasing) }
            }
            return completed
        }
    }

    private final class Echoes: Sendable {
        let requested = Atomic<UInt64>(0)
        let completed = Atomic<UInt64>(0)
    }
}
