extension LeaseTable {
    /// Preallocates slots for persisted leases, so that each single-entry lease gets the slot encoded in its ID and
    /// needs no dictionary entry.
    mutating func beginRestoring(_ content: DurableContent) {
        var (slots, own) = (0, 0)
        let entries = content.entries.span
        for index in entries.indices {
            guard let id = entries[index].ownLeaseID, let slot = Self.encodedSlot(of: id) else { continue }
            slots = max(slots, slot + 1)
            own += 1
        }
        // Skip this if the slots would be mostly empty, or if leases whose slot is taken might not find another one.
        guard ids.count == 0, slots <= 4 * own, slots + own + content.leases.count <= maxSlots else { return }
        isRestoring = true
        while ids.count < slots { grow() }
    }

    /// Adds the preallocated slots that no restored lease used to the free list.
    mutating func endRestoring() {
        guard isRestoring else { return }
        isRestoring = false
        for slot in ids.indices where ids[slot] == 0 { free.append(UInt32(slot)) }
    }
}
