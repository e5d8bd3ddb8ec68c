extension Registry {
    /// Returns whether an entry is gone because another node of the cluster expired it, and no client has deleted it
    /// since.
    ///
    /// - Parameter selectors: The selectors with which a client would delete the entry when it no longer exists.
    package func wasExpiredByPeer(_ entry: Entry, unlessDeletedBy selectors: [DeleteSelector] = []) -> Bool {
        locked { state in
            guard state.core.replica != nil, let removal = state.core.tombstones.find(entry.namespace, entry.key),
                removal.version.kind == .expiry, removal.version.origin != state.core.clock.origin
            else { return false }
            let namespace = DeleteSelector.namespace(for: entry.namespace)
            for selector in selectors {
                let time = state.core.tombstones.find(namespace, selector.key)?.version.hlc
                if let time, time > removal.version.hlc { return false }
            }
            return true
        }
    }
}
