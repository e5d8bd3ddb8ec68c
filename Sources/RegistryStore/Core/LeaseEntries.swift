/// The entries attached to a lease.
enum LeaseEntries: Sendable {
    case empty
    case one(Entry)
    /// Two or more keys, which only a granted (etcd v3) lease can have. The tree is copy-on-write.
    case many(OrderedTree<LeaseKeyOrder>)

    var isEmpty: Bool { count == 0 }

    var count: Int {
        switch self {
        case .empty: 0
        case .one: 1
        case .many(let keys): keys.count
        }
    }

    /// The entry with the smallest key.
    var first: Entry? {
        switch self {
        case .empty: nil
        case .one(let entry): entry
        case .many(let keys): keys.first(atOrAfter: [])
        }
    }

    /// The entries in key order. O(entries).
    var entries: [Entry] {
        switch self {
        case .empty: []
        case .one(let entry): [entry]
        case .many(let keys): keys.elements
        }
    }

    /// Attaches an entry, replacing any entry with the same key. Unless `isShared` is true, the lease holds a single
    /// entry, which is replaced whatever its key.
    mutating func attach(_ entry: Entry, isShared: Bool) {
        switch self {
        case .many(var keys):
            // Make `keys` uniquely referenced, to avoid a copy on write.
            self = .empty
            keys.insert(entry)
            self = .many(keys)
        case .one(let other) where isShared && !Self.haveSameKey(other, entry):
            var keys = OrderedTree<LeaseKeyOrder>()
            keys.insert(other)
            keys.insert(entry)
            self = .many(keys)
        case .one, .empty: self = .one(entry)
        }
    }

    /// Detaches an entry, if it is still attached.
    mutating func detach(_ entry: Entry) {
        switch self {
        case .many(var keys):
            self = .empty
            keys.remove(LeaseKeyOrder.sortBytes(of: entry).joined)
            self = .many(keys)
        case .one(let attached) where Self.haveSameKey(attached, entry): self = .empty
        case .one, .empty: break
        }
    }

    /// Detaches entries, which must all be attached and sorted by key.
    mutating func detach(all entries: ArraySlice<Entry>) {
        guard case .many(var keys) = self else {
            for entry in entries { detach(entry) }
            return
        }
        self = .empty
        keys.remove(all: Array(entries))
        self = .many(keys)
    }

    private static func haveSameKey(_ a: Entry, _ b: Entry) -> Bool {
        a === b || (a.key == b.key && a.namespace == b.namespace)
    }
}
