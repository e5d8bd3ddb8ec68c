extension Registry {
    /// Returns the version of the operation that removed a key, while its tombstone lasts.
    package func removalVersion(of key: EntryKey) -> Version? {
        locked { $0.core.tombstones.find(key.namespace, key.key)?.version }
    }

    /// Returns whether an entry is gone because another node of the cluster expired it, and no client has deleted it
    /// since.
    ///
    /// - Parameter selectors: The selectors with which a client would delete the entry when it no longer exists.
    package func wasExpiredByPeer(_ entry: Entry, unlessDeletedBy selectors: [DeleteSelector] = []) -> Bool {
        locked { state in
            guard state.core.replica != nil, let removal = state.core.tombstones.find(entry.namespace, entry.key),
                removal.version.kind == .expiry, removal.version.origin != state.core.clock.origin
            else { return false }
            return !state.core.hasDelete(by: selectors, in: entry.namespace, after: removal.version)
        }
    }

    /// Returns whether a client has written or deleted a key since it had this version.
    package func isSuperseded(_ version: Version, at key: EntryKey, orDeletedBy selectors: [DeleteSelector] = [])
        -> Bool
    {
        locked { state in
            let latest: Version? =
                state.core.entry(key.namespace, key: key.key)?.version
                ?? state.core.tombstones.find(key.namespace, key.key)?.version
            if let latest, latest.kind == .delete || !latest.isSameClientWrite(as: version) { return true }
            return state.core.hasDelete(by: selectors, in: key.namespace, after: version)
        }
    }
}

extension StoreCore {
    fileprivate func hasDelete(by selectors: [DeleteSelector], in namespace: Namespace, after version: Version) -> Bool
    {
        let namespace: Namespace = DeleteSelector.namespace(for: namespace)
        return selectors.contains { tombstones.find(namespace, $0.key)?.version.hlc ?? 0 > version.hlc }
    }
}
