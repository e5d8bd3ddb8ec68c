import Synchronization

/// A counter of journal writes that any thread can read.
final class JournalPosition: Sendable {
    let count = Atomic<Int>(0)
}

/// The entry changes that the persister has not collected yet. Tombstones and granted leases are tracked by their own
/// tables.
struct StoreJournal {
    let position: JournalPosition
    private(set) var records: [JournalRecord] = []
    /// Whether the journal overflowed, so that a full snapshot must be persisted.
    private(set) var hasOverflowed = false
    let maxCount: Int
    private let maxBytes: Int?
    /// The size of the replaced and deleted entries, which the records may retain. Zero without `maxBytes`.
    private var bytes = 0

    /// - Parameter maxCount: The maximum number of records. API writes get backpressure long before this, but expiries
    ///   and remote operations do not.
    init(position: JournalPosition, maxCount: Int, maxBytes: Int? = nil) {
        self.maxBytes = maxBytes
        self.position = position
        self.maxCount = maxCount
    }

    /// Records the changes that have a new version, and advances the position if there are any.
    mutating func record(_ changes: [Change], leases: LeaseTable) {
        var isChanged = false
        for change in changes where change.hasNewVersion {
            isChanged = true
            if records.count >= maxCount { overflow() }
            if let maxBytes, !hasOverflowed {
                bytes += change.previous?.cost ?? 0
                if bytes > maxBytes { overflow() }
            }
            guard !hasOverflowed else { continue }
            if let entry = change.current {
                records.append(.put(entry, ownLease: leases.ownLease(of: entry)))
            } else if let previous = change.previous {
                records.append(.removed(previous))
            }
        }
        if isChanged { position.count.add(1, ordering: .relaxed) }
    }

    /// The number of pending records, or `maxCount` after an overflow.
    var count: Int { hasOverflowed ? maxCount : records.count }

    /// Advances the position for a change that is not to an entry, such as a lease grant or revocation, or a repeated
    /// delete.
    func advancePosition() { position.count.add(1, ordering: .relaxed) }

    /// Discards the records and requires a full snapshot instead.
    mutating func overflow() {
        hasOverflowed = true
        records = []
    }

    mutating func take() -> [JournalRecord] {
        defer {
            records = []
            bytes = 0
            hasOverflowed = false
        }
        return records
    }
}

/// The tombstones created and discarded since the persister last collected them.
struct TombstoneUpdates {
    var inserted: [Tombstone] = []
    var forgotten: [Tombstone] = []

    var count: Int { inserted.count + forgotten.count }
}

extension LeaseTable {
    /// Returns the persisted form of a lease.
    func durableLease(_ slot: UInt32) -> DurableLease {
        DurableLease(
            id: id(slot), milliseconds: length(slot), isShared: isShared(slot), isSuspended: isSuspended(slot),
            ownerNode: isOwnedLocally(slot) ? nil : ownerNodeName(slot),
            namespace: isShared(slot) ? namespace(slot) : .default)
    }

    /// All granted leases, by ascending id.
    func persistedGrantedLeases() -> [DurableLease] {
        (0..<UInt32(slotCount)).filter { id($0).rawValue != 0 && isShared($0) }.map { durableLease($0) }
            .sorted { $0.id < $1.id }
    }

    /// Returns an entry's single-entry lease. If the lease ended within the batch, returns its last state.
    func ownLease(of entry: Entry) -> DurableLease? {
        guard let id = entry.lease, !isShared(entry.deadlineSlot) else { return nil }
        var lease = durableLease(entry.deadlineSlot)
        lease.id = id
        return lease
    }
}
