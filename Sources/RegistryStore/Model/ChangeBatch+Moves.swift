extension ChangeBatch {
    /// The changes, with the delete and the put that move an instance within its service joined into one write. Its
    /// `previous` and `current` have different keys.
    ///
    /// The etcd store moves an instance to a hidden key while it must not resolve, and may change alias keys in
    /// between.
    package var changesJoiningMoves: [Change] {
        guard changes.count > 1 else { return changes }
        var joined: [Change] = []
        var removal: (index: Int, entry: Entry)?
        for change in changes {
            if let current = change.current, let new = current.identity {
                defer { removal = nil }
                if change.previous == nil, let removal, removal.entry.namespace == current.namespace,
                    removal.entry.key != current.key, let old = removal.entry.identity,
                    ByteOrder.same(old.id, new.id), ByteOrder.same(old.service, new.service)
                {
                    joined[removal.index] = Change(
                        kind: .write, previous: removal.entry, current: current, contentChanged: true,
                        version: change.version)
                    continue
                }
            } else if change.current == nil, let previous = change.previous, previous.isVisibleInstance {
                removal = (joined.count, previous)
            }
            joined.append(change)
        }
        return joined
    }
}
