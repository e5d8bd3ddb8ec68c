package import FeatureAPI
import Synchronization

/// Tracks whether a source has been read and written to the registry once, by this node or by another one. Until then,
/// a name that is missing from the registry may still exist in the source.
package final class InitialLoad: Sendable {
    private struct State {
        var isDone = false
        var isFirstCheck = true
    }

    private let peers: @Sendable () -> SourceLoadState
    private let onDone: @Sendable () -> Void
    private let state = Mutex(State())

    /// - Parameter onDone: called once, before `isDone` becomes true.
    package init(peers: @escaping @Sendable () -> SourceLoadState, onDone: @escaping @Sendable () -> Void) {
        self.peers = peers
        self.onDone = onDone
    }

    var isDone: Bool { state.withLock { $0.isDone } }

    /// Records that this node has written a complete listing.
    func finish() { state.withLock { finish(&$0) } }

    /// Looks for evidence that the source has been loaded by another node, or before a restart. The first call must
    /// come after the registry has its initial state and before this node writes.
    ///
    /// - Parameters:
    ///   - trustsNewEntries: whether entries that appear after the first call count, although they may be only the
    ///     first part of a list. For nodes that have no other way to find out.
    ///   - hasEntries: whether the registry has entries from the source.
    func check(trustsNewEntries: Bool, hasEntries: () -> Bool) {
        state.withLock { state in
            guard !state.isDone else { return }
            let trustsEntries = state.isFirstCheck || trustsNewEntries
            state.isFirstCheck = false
            let peers = peers()
            if peers == .loaded || peers == .unread && trustsEntries && hasEntries() { finish(&state) }
        }
    }

    private func finish(_ state: inout State) {
        if !state.isDone { onDone() }
        state.isDone = true
    }
}
