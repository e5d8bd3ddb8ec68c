/// Looks up entries while the store's lock is held. Each lookup is O(log n).
package struct LockedEntries: ~Copyable {
    fileprivate let namespaces: [Namespace: NamespaceIndex]
    package let isReplicating: Bool

    package func entry(namespace: Namespace, id: String) -> Entry? { namespaces[namespace]?.find(id: id) }

    package func entry(namespace: Namespace, key: [UInt8]) -> Entry? { namespaces[namespace]?.byKey.find(key) }

    package func hasInstance(namespace: Namespace, service: String) -> Bool {
        namespaces[namespace]?.byService.hasInstance(of: service) ?? false
    }
}

/// Lets an API renew a lease on an event loop, which must not wait for the lock. The API looks up the entries,
/// compares them with the request, and renews. If any step fails, it handles the request as a write.
extension Registry {
    /// Returns the result of `body`, or nil if the lock is busy or the leases are in an external store. `body` must be
    /// short, and must not call the registry.
    package func lookUpForRenewal<Value: Sendable>(_ body: (borrowing LockedEntries) -> Value?) -> Value? {
        guard !isMirror else { return nil }
        return state.withLockIfFree { state -> Value? in
            body(LockedEntries(namespaces: state.core.namespaces, isReplicating: state.core.replica != nil))
        } ?? nil
    }

    /// Renews an entry's lease. Returns false and does nothing if the lock is busy, the entry has been replaced, or it
    /// has no lease that this node owns. The caller checks the token's scope.
    ///
    /// - Parameter milliseconds: The duration that the lease must have, if that matters.
    package func tryRenew(_ entry: Entry, ifLasting milliseconds: Int64? = nil) -> Bool {
        guard !isMirror, entry.lease != nil, !entry.isFromSource else { return false }
        return state.withLockIfFree { state -> Bool in
            guard state.core.namespaces[entry.namespace]?.byKey.find(entry.key) === entry,
                milliseconds == nil || milliseconds == state.core.leases.length(entry.deadlineSlot)
            else { return false }
            return state.core.renewOwnedLease(of: entry, now: clock.now)
        } ?? false
    }
}
