import Synchronization

/// Tracks whether the node has loaded its initial state from its peers or its external store.
///
/// Until it has, the registry APIs respond with 503, because an empty list would make clients drop what they know.
/// Once complete it stays complete: a node that later loses its peers or its store serves the state that it has.
package final class InitialLoad: Sendable {
    private let latch = Atomic<Bool>(false)
    private let hasState: @Sendable () -> Bool

    /// For a node that has nothing to load.
    package static let complete = InitialLoad { true }

    /// - Parameter hasState: polled until it returns true. It is called on event loops and must not block.
    package init(hasState: @escaping @Sendable () -> Bool) { self.hasState = hasState }

    /// Costs one atomic load after it has been true once.
    package var isComplete: Bool {
        if latch.load(ordering: .acquiring) { return true }
        guard hasState() else { return false }
        latch.store(true, ordering: .releasing)
        return true
    }
}
