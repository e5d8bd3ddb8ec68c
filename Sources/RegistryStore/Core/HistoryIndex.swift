import DequeModule

/// The state of a key just before one of the changes in the feed.
final class HistoryEntry: Sendable {
    let namespace: Namespace
    let key: [UInt8]
    /// The revision of the change.
    let revision: Int64
    /// The entry that was replaced or removed, or nil if the key did not exist.
    let entry: Entry?
    /// Whether the key existed after the change.
    let leavesEntry: Bool
    /// The change's serial number in the feed, as used by `ChangeFeed.changes(from:)`.
    fileprivate let serial: Int
    /// The sort key within a namespace: by key, then oldest first.
    let sortKey: [UInt8]

    fileprivate init(_ change: Change, revision: Int64, serial: Int) {
        namespace = change.namespace
        key = change.key
        self.revision = revision
        entry = change.previous
        leavesEntry = change.current != nil
        self.serial = serial
        sortKey = HistoryOrder.sortKey(change.key, revision: revision, serial: serial)
    }
}

/// Orders past entries by namespace and key, then oldest first.
enum HistoryOrder: TreeOrder {
    static func sortBytes(of element: HistoryEntry) -> SortBytes {
        SortBytes(element.namespace.text, then: element.sortKey)
    }

    /// Returns a search key that sorts before all past entries of `key` and of later keys.
    static func start(_ namespace: Namespace, _ key: [UInt8]) -> [UInt8] {
        SortBytes(namespace.text, then: escaped(key)).joined
    }

    /// Returns a search key that sorts after all past entries of a namespace.
    static func end(_ namespace: Namespace) -> [UInt8] { Array(namespace.text.utf8) + [1] }

    /// Returns a search key that sorts just before the first change to `key` after `revision`.
    static func probe(_ namespace: Namespace, _ key: [UInt8], after revision: Int64) -> [UInt8] {
        SortBytes(namespace.text, then: sortKey(key, revision: revision, serial: .max)).joined
    }

    fileprivate static func sortKey(_ key: [UInt8], revision: Int64, serial: Int) -> [UInt8] {
        var sortKey = escaped(key)
        // Append the two-byte terminator, then the revision and the serial number as eight big-endian bytes each.
        sortKey.reserveCapacity(sortKey.count + 18)
        sortKey += [0, 0]
        for number in [UInt64(bitPattern: revision), UInt64(serial)] {
            for shift in stride(from: 56, through: 0, by: -8) {
                sortKey.append(UInt8(truncatingIfNeeded: number >> UInt64(shift)))
            }
        }
        return sortKey
    }

    /// Escapes zero bytes in a key. Two zero bytes terminate the key in a sort key, so the changes of one key stay
    /// contiguous.
    private static func escaped(_ key: [UInt8]) -> [UInt8] {
        key.contains(0) ? key.flatMap { $0 == 0 ? [0, 1] : [$0] } : key
    }
}

/// An index of the change feed by key, for reading at an earlier revision in time proportional to the key's own
/// history.
///
/// Writes do not add to it. Instead, a historical read first indexes the changes since the previous one, in chunks
/// between which writers can run.
struct HistoryIndex {
    private(set) var tree = OrderedTree<HistoryOrder>()
    /// The same entries, oldest first.
    private var entries = Deque<HistoryEntry>()
    /// The serial number of the first change in the feed that is not indexed yet.
    private var next = 0

    /// Indexes up to `max` new changes from the feed.
    ///
    /// - Returns: Whether the index has caught up.
    mutating func follow(_ feed: ChangeFeed, max: Int, _ steps: StepCount) -> Bool {
        guard forget(feed, max: max, steps) else { return false }
        next = Swift.max(next, feed.dropped)
        for (revision, change) in feed.changes(from: next, max: max) {
            steps.add()
            let entry = HistoryEntry(change, revision: revision, serial: next)
            tree.insert(entry)
            entries.append(entry)
            next += 1
        }
        return next == feed.end
    }

    /// Returns the changes after `revision`, oldest first, or nil if there are more than `max`.
    func changes(after revision: Int64, max: Int) -> [HistoryEntry]? {
        if entries.count > max, entries[entries.count - max - 1].revision > revision { return nil }
        return Array(entries.suffix(max).drop { $0.revision <= revision })
    }

    /// Removes up to `max` changes that the feed has dropped. Every write removes a few, so the index drains when
    /// historical reads stop.
    ///
    /// - Returns: Whether no dropped changes remain.
    @discardableResult
    mutating func forget(_ feed: ChangeFeed, max: Int, _ steps: StepCount) -> Bool {
        for _ in 0..<max {
            guard let oldest = entries.first, oldest.serial < feed.dropped else { return true }
            steps.add()
            tree.remove(HistoryOrder.sortBytes(of: oldest).joined)
            entries.removeFirst()
        }
        return (entries.first?.serial ?? .max) >= feed.dropped
    }
}
