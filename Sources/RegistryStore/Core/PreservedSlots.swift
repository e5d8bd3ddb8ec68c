/// The slots of the leases that have expired but are preserved.
struct PreservedSlots {
    /// Those that this node owns.
    private(set) var local: Set<UInt32> = []
    /// Those whose owner has failed.
    private(set) var remote: Set<UInt32> = []
    /// The slots that were added or removed since `takeChanged`.
    private var changed: Set<UInt32> = []

    var count: Int { local.count + remote.count }

    mutating func insert(_ slot: UInt32, isLocal: Bool) {
        if isLocal { local.insert(slot) } else { remote.insert(slot) }
        changed.insert(slot)
    }

    mutating func remove(_ slot: UInt32) {
        if local.remove(slot) != nil || remote.remove(slot) != nil { changed.insert(slot) }
    }

    mutating func takeChanged() -> [UInt32] { changed.isEmpty ? [] : exchange(&changed, with: []).sorted() }
}
