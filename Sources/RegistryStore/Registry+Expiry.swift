import Synchronization

extension Registry {
    /// Expires up to `limits.expiriesPerCall` overdue leases and discards old tombstones.
    ///
    /// Call this several times a second, and again immediately if it reached the limit. Each lease is removed in its
    /// own revision.
    ///
    /// - Parameter now: The time to compare deadlines with, or nil for the current time.
    /// - Returns: The removals, or nil if there were none.
    @discardableResult
    package func expireDue(at now: Moment? = nil) -> Receipt? {
        let ids = due.withLock { due in
            if due.isEmpty { due = takeDueInKeyOrder(at: now)[...] }
            let part = due.prefix(limits.expiriesPerCall)
            due = due[part.endIndex...]
            return Array(part)
        }
        let receipt = expire(ids, ownedBy: node)
        forgetOld()
        return receipt.changes.isEmpty ? nil : receipt
    }

    /// The most expired leases that are collected and sorted at a time.
    private static let maxDueLeases = 65_536

    /// Returns expired leases, sorted by key.
    ///
    /// Many leases can expire together, after a process pause or when a rack loses power. In key order, consecutive
    /// removals touch the same parts of the indexes and the DNS view, which is faster.
    private func takeDueInKeyOrder(at now: Moment?) -> [LeaseID] {
        let due = takeDue(limit: Self.maxDueLeases, perLockHold: limits.expiriesPerCall, at: now) { state, slot in
            (key: state.core.leases.attached(slot).first?.key ?? [], id: state.core.leases.id(slot))
        }
        return due.sorted { ByteOrder.compare($0.key, $1.key) < 0 }.map(\.id)
    }
}
