/// The hybrid time of the latest same-value put of each key that clients rewrite periodically.
///
/// These times are not replicated. They stand in for a new version until a conflicting older operation arrives. There
/// is at most one per entry, so `RegistryLimits.maxEntries` limits them too.
struct RepeatedWrites {
    private(set) var times: [EntryKey: UInt64] = [:]
    /// Times that changed since they were last persisted, with 0 for removed ones. Nil without a data directory.
    var unsaved: [EntryKey: UInt64]?

    var isEmpty: Bool { times.isEmpty }

    /// Records a same-value put that this node acknowledged.
    mutating func record(_ key: EntryKey, at hlc: UInt64) {
        times[key] = hlc
        unsaved?[key] = hlc
    }

    /// Records a time that is already stored, either on disk or in the entry's version.
    mutating func observe(_ key: EntryKey, at hlc: UInt64) { times[key] = max(times[key] ?? 0, hlc) }

    mutating func remove(_ key: EntryKey) {
        if times.removeValue(forKey: key) != nil { unsaved?[key] = 0 }
    }

    mutating func takeUnsaved() -> [EntryKey: UInt64] {
        guard let taken = unsaved else { return [:] }
        unsaved = [:]
        return taken
    }
}
