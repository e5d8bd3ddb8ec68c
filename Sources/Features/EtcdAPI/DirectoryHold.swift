import RegistryStore
import Synchronization

/// Suspends the expiry of directories while this node cannot accept their refreshes.
///
/// It changes only this node's deadlines. A node that could accept the refreshes still removes a directory on time.
final class DirectoryHold: Sendable {
    private let isHeld: Atomic<Bool>

    /// - Parameter isHeld: Whether the node may have been stopped while the directories' time ran on.
    init(isHeld: Bool = false) { self.isHeld = Atomic(isHeld) }

    /// Returns whether directories may expire now. Calls `restart` first if a hold has just ended.
    func allowsExpiry(acceptsRefreshes: Bool, restart: () -> Void) -> Bool {
        if isHeld.exchange(!acceptsRefreshes, ordering: .relaxed), acceptsRefreshes { restart() }
        return acceptsRefreshes
    }
}

extension RegistryWriter {
    /// False while the external store is unread, unreachable, or so full that it accepts only renewals of leases.
    var acceptsDirectoryRefreshes: Bool {
        guard let status = (self as? any ExternalStore)?.status else { return true }
        return status.hasContent && status.problem == nil && !status.stillRenews
    }
}
