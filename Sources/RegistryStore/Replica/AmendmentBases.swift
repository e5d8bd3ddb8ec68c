/// For each entry whose version is an amendment, its *base*: the dot of the write that it derives from.
///
/// An amendment has a new dot, so without its base it would look like a new entry to a node that has dropped the key's
/// tombstone. There is at most one base per entry, so `RegistryLimits.maxEntries` limits them too.
struct AmendmentBases {
    /// The bases by the dot of the amendment.
    private(set) var dots: [Dot: Dot] = [:]
    /// The changes since they were last persisted, with nil for removed ones. Nil without a data directory.
    var unsaved: [Dot: Dot?]?

    /// Records a batch's new bases, and drops those of the versions that it replaced or removed.
    mutating func commit(_ batch: StoreCore.Batch) {
        for (dot, base) in batch.bases {
            dots[dot] = base
            unsaved?[dot] = base
        }
        guard !dots.isEmpty else { return }
        for change in batch.changes { drop(replacedBy: change) }
        for change in batch.restamps { drop(replacedBy: change) }
    }

    /// Records those of `bases` that belong to the entries of an initial load.
    mutating func load(_ bases: [Dot: Dot], of changes: [Change]) {
        guard !bases.isEmpty else { return }
        for change in changes {
            guard let dot = change.current?.version.dot, let base = bases[dot] else { continue }
            dots[dot] = base
            unsaved?[dot] = base
        }
    }

    mutating func takeUnsaved() -> [Dot: Dot?] {
        guard let taken = unsaved else { return [:] }
        unsaved = [:]
        return taken
    }

    private mutating func drop(replacedBy change: Change) {
        guard let dot = change.previous?.version.dot, dot != change.current?.version.dot,
            dots.removeValue(forKey: dot) != nil
        else { return }
        unsaved?.updateValue(nil, forKey: dot)
    }
}
