/// The result of reading a key range.
package struct RangeResult: Sendable {
    /// The entries in key order, up to the requested limit.
    package let entries: [Entry]
    /// The number of entries in the range, including those beyond the limit.
    package let totalCount: Int
    /// Whether the limit truncated the result.
    package let more: Bool
    /// The store's revision at the time of the read.
    package let revision: Int64
}

/// A range read. A small range is read immediately under the lock; a large one is read from a snapshot after the lock
/// is released.
enum RangeReading: Sendable {
    case read(RangeResult)
    case open(RangeRead)

    var result: RangeResult {
        switch self {
        case .read(let result): result
        case .open(let read): read.result
        }
    }
}

/// A snapshot from which to read a key range, at the current or an earlier revision.
struct RangeRead: Sendable {
    let namespace: Namespace
    let lower: [UInt8]
    /// The exclusive upper bound, or nil for no bound.
    let upper: [UInt8]?
    let limit: Int
    /// The store's revision when the snapshot was taken.
    let revision: Int64
    let keys: OrderedTree<KeyOrder>
    /// For a read at an earlier revision, the changes to undo.
    var history: History?

    struct History: Sendable {
        let tree: OrderedTree<HistoryOrder>
        let revision: Int64
        /// All changes after the revision, oldest first, if there are few. Without this, a paginated list at a fixed
        /// revision would scan the range's whole history for each page.
        let recent: [HistoryEntry]?
    }

    var result: RangeResult {
        guard let history else { return keys.range(lower, upper, limit: limit, revision: revision) }
        if upper == lower + [0] { return readSingleKey(history.tree, after: history.revision) }
        let (changed, difference) = changed(history)
        guard !changed.isEmpty else { return keys.range(lower, upper, limit: limit, revision: revision) }
        let total = keys.count(from: lower, to: upper) + difference
        let entries = merge(changed, wanted: min(total, max(limit, 0)))
        return RangeResult(entries: entries, totalCount: total, more: entries.count < total, revision: revision)
    }

    /// An upper bound on the number of changes that the read scans. O(log n).
    var historyScanCount: Int {
        guard let history, upper != lower + [0] else { return 0 }
        if let recent = history.recent { return recent.count }
        let end = upper.map { HistoryOrder.start(namespace, $0) } ?? HistoryOrder.end(namespace)
        return max(0, history.tree.rank(end) - history.tree.rank(HistoryOrder.start(namespace, lower)))
    }

    /// Reads a single key, in time proportional to its own history.
    private func readSingleKey(_ history: OrderedTree<HistoryOrder>, after revision: Int64) -> RangeResult {
        let next = history.first(atOrAfter: HistoryOrder.probe(namespace, lower, after: revision))
        let isSameKey = next.map { $0.key == lower && $0.namespace == namespace } ?? false
        let entries = [isSameKey ? next?.entry : keys.find(lower)].compactMap { $0 }
        return RangeResult(
            entries: Array(entries.prefix(max(limit, 0))), totalCount: entries.count, more: entries.count > limit,
            revision: self.revision)
    }

    /// Returns the earlier state of each key that has changed since, in key order, and how many more keys existed then
    /// than now.
    private func changed(_ history: History) -> (entries: [HistoryEntry], difference: Int) {
        var changed: [HistoryEntry] = []
        var difference = 0
        var exists = false
        func add(_ item: HistoryEntry) -> Bool {
            guard item.namespace == namespace, upper.map({ ByteOrder.compare(item.key, $0) < 0 }) ?? true else {
                return false
            }
            guard item.revision > history.revision else { return true }
            // A key's first change after the revision gives its state then, and its last change gives its state now.
            if changed.last?.key != item.key {
                if exists { difference -= 1 }
                if item.entry != nil { difference += 1 }
                changed.append(item)
            }
            exists = item.leavesEntry
            return true
        }
        if let recent = history.recent {
            let candidates = recent.filter { $0.namespace == namespace && ByteOrder.compare($0.key, lower) >= 0 }
            for item in candidates.sorted(by: { ByteOrder.compare($0.sortKey, $1.sortKey) < 0 }) where !add(item) {
                break
            }
        } else {
            history.tree.forEach(from: HistoryOrder.start(namespace, lower), add)
        }
        return (changed, exists ? difference - 1 : difference)
    }

    /// Returns the current entries, with changed keys reverted to their earlier state.
    private func merge(_ changed: [HistoryEntry], wanted: Int) -> [Entry] {
        var entries: [Entry] = []
        entries.reserveCapacity(wanted)
        var rest = changed[...]
        func add(_ entry: Entry?) { if let entry, entries.count < wanted { entries.append(entry) } }
        if wanted > 0 {
            keys.forEach(from: lower) { entry in
                if let upper, ByteOrder.compare(entry.key, upper) >= 0 { return false }
                while let earlier = rest.first {
                    let order = ByteOrder.compare(earlier.key, entry.key)
                    if order > 0 { break }
                    rest.removeFirst()
                    add(earlier.entry)
                    if order == 0 { return entries.count < wanted }
                }
                add(entry)
                return entries.count < wanted
            }
        }
        for earlier in rest { add(earlier.entry) }
        return entries
    }
}

extension OrderedTree<KeyOrder> {
    /// Returns the number of keys in a range. O(log n).
    func count(from lower: [UInt8], to upper: [UInt8]?) -> Int {
        guard let upper else { return count - rank(lower) }
        return ByteOrder.compare(lower, upper) < 0 ? rank(upper) - rank(lower) : 0
    }

    /// Returns the entries in a range. O(log n + entries returned).
    func range(_ lower: [UInt8], _ upper: [UInt8]?, limit: Int, revision: Int64) -> RangeResult {
        let total = count(from: lower, to: upper)
        let wanted = min(total, max(limit, 0))
        var entries: [Entry] = []
        entries.reserveCapacity(wanted)
        if wanted > 0 {
            forEach(from: lower) { entry in
                entries.append(entry)
                return entries.count < wanted
            }
        }
        return RangeResult(entries: entries, totalCount: total, more: wanted < total, revision: revision)
    }
}
