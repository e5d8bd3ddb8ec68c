import Dispatch
import Synchronization

/// The result of work that runs on a background thread while the caller does something else.
///
/// Used for work that would take seconds if done serially, such as loading data at startup.
package final class BackgroundResult<Value: Sendable>: Sendable {
    private enum State {
        case waiting(@Sendable () -> Value)
        case claimed
        case done(Value)
    }

    /// Targets the global queue, which runs one thread per processor however much work is queued.
    private let queue = DispatchQueue(label: "regdns.ahead", target: .global())
    private let state: Mutex<State>

    /// - Parameter isLong: Whether the work is worth a background thread. If false, it runs when `take()` is called.
    package init(isLong: Bool = true, _ work: @escaping @Sendable () -> Value) {
        state = Mutex(.waiting(work))
        guard isLong else { return }
        queue.async {
            guard let work = self.claim() else { return }
            let value = work()
            self.state.withLock { $0 = .done(value) }
        }
    }

    /// Claims the work for the first caller and returns nil to later ones. The state stops retaining the closure, so
    /// its captures are freed as soon as it has run.
    private func claim() -> (@Sendable () -> Value)? {
        state.withLock { state in
            guard case .waiting(let work) = state else { return nil }
            state = .claimed
            return work
        }
    }

    /// Returns the result, blocking until it is ready. Runs the work on this thread if it has not started yet. Call
    /// this only once.
    package func take() -> Value {
        if let work = claim() { return work() }
        queue.sync {}
        return state.withLock { state in
            guard case .done(let value) = state else { preconditionFailure("taken twice") }
            state = .claimed
            return value
        }
    }
}

extension BackgroundResult where Value == Void {
    /// Releases a large value on a background thread. The caller must pass the last reference.
    package static func free(_ value: consuming some Sendable) {
        let last = value
        _ = BackgroundResult { withExtendedLifetime(last) {} }
    }
}

/// A sequence that yields the parts of a long computation in order, computing the next few in the background.
package struct PrefetchingSequence<Part: Sendable>: Sequence, IteratorProtocol {
    /// The number of parts to prefetch: enough to keep a few processors busy, but small because each part may be large.
    private static var maxPrefetchCount: Int { 3 }

    private let count: Int
    private let work: @Sendable (Int) -> Part
    private var prefetched: [BackgroundResult<Part>] = []
    private var startedCount = 0

    /// - Parameter work: Computes the part with the given index.
    package init(count: Int, _ work: @escaping @Sendable (_ number: Int) -> Part) {
        self.count = count
        self.work = work
    }

    package mutating func next() -> Part? {
        while prefetched.count <= Self.maxPrefetchCount, startedCount < count {
            let (work, number) = (work, startedCount)
            prefetched.append(BackgroundResult { work(number) })
            startedCount += 1
        }
        return prefetched.isEmpty ? nil : prefetched.removeFirst().take()
    }
}
