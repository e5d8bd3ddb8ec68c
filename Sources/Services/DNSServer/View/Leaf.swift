package import RegistryStore

/// The registrations at exactly one name or address, sorted by key. The smallest key wins among duplicates. An address
/// can have entries of several tenants.
package enum Leaf: Sendable {
    case none
    case one(Entry)
    case many([Entry])

    package var entries: [Entry] {
        switch self {
        case .none: []
        case .one(let entry): [entry]
        case .many(let entries): entries
        }
    }

    var count: Int {
        switch self {
        case .none: 0
        case .one: 1
        case .many(let entries): entries.count
        }
    }

    package var isEmpty: Bool {
        if case .none = self { return true }
        return false
    }

    /// Whether there is an entry of the same tenant and key.
    func contains(_ wanted: Entry) -> Bool {
        switch self {
        case .none: return false
        case .one(let entry): return entry.hasSameKey(of: wanted)
        case .many(let entries):
            let position = Self.position(of: wanted, in: entries)
            return position < entries.count && entries[position].hasSameKey(of: wanted)
        }
    }

    mutating func insert(_ entry: Entry) {
        switch self {
        case .none: self = .one(entry)
        case .one(let other):
            self = .many(other.precedes(entry) ? [other, entry] : [entry, other])
        case .many(var entries):
            self = .none
            // Clearing `self` left `entries` uniquely referenced, so this does not copy the array.
            entries.insert(entry, at: Self.position(of: entry, in: entries))
            self = .many(entries)
        }
    }

    /// Removes an entry, and returns whether one with its tenant and key was present.
    ///
    /// A key has two entries while the older one awaits removal (`ViewState.postpone`). The newer one comes first.
    mutating func remove(_ removed: Entry) -> Bool {
        switch self {
        case .none: return false
        case .one(let entry):
            guard entry.hasSameKey(of: removed) else { return false }
            self = .none
            return true
        case .many(var entries):
            let position = Self.position(of: removed, in: entries)
            let ofKey = entries[position...].prefix { $0.hasSameKey(of: removed) }
            guard !ofKey.isEmpty else { return false }
            self = .none
            entries.remove(at: ofKey.firstIndex { $0 === removed } ?? position)
            self = entries.count == 1 ? .one(entries[0]) : .many(entries)
            return true
        }
    }

    /// Returns the index of the first entry that does not precede `wanted`.
    private static func position(of wanted: Entry, in entries: [Entry]) -> Int {
        var low = 0
        var high = entries.count
        while low < high {
            let middle = (low + high) / 2
            if entries[middle].precedes(wanted) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

extension Entry {
    /// Whether both entries have the same key and namespace.
    fileprivate func hasSameKey(of other: Entry) -> Bool { key == other.key && namespace == other.namespace }

    /// Orders entries by key, then by namespace.
    fileprivate func precedes(_ other: Entry) -> Bool {
        key == other.key ? namespace < other.namespace : key.lexicographicallyPrecedes(other.key)
    }
}
