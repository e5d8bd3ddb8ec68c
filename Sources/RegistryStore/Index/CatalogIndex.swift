/// An index of the entries that came from discovery sources, by source and witness (see `SourceOrigin`).
///
/// Without sources it is empty and costs one origin check per write. Each change costs O(log n) per witness.
struct CatalogIndex {
    private var byOwner: [String: OrderedTree<LeaseKeyOrder>] = [:]
    /// The number of such entries in each namespace.
    private var counts: [Namespace: Int] = [:]
    /// Incremented on every change to such an entry.
    private(set) var changes = 0

    mutating func replace(_ previous: Entry?, by current: Entry?) {
        if let previous, let origin = previous.sourceOrigin { remove(previous, origin) }
        if let current, let origin = current.sourceOrigin { insert(current, origin) }
    }

    /// Returns an O(1) snapshot of the entries of one witness of a source, sorted by namespace and key.
    func entries(ownedBy owner: String) -> OrderedTree<LeaseKeyOrder> { byOwner[owner] ?? OrderedTree() }

    func count(in namespace: Namespace) -> Int { counts[namespace] ?? 0 }

    /// The total number of (entry, witness) pairs.
    var witnessCount: Int { byOwner.values.reduce(0) { $0 + $1.count } }

    private mutating func insert(_ entry: Entry, _ origin: SourceOrigin) {
        changes &+= 1
        counts[entry.namespace, default: 0] += 1
        for owner in origin.owners { byOwner[owner, default: OrderedTree()].insert(entry) }
    }

    private mutating func remove(_ entry: Entry, _ origin: SourceOrigin) {
        changes &+= 1
        counts[entry.namespace] = counts[entry.namespace].flatMap { $0 > 1 ? $0 - 1 : nil }
        for owner in origin.owners {
            byOwner[owner]?.remove(LeaseKeyOrder.sortBytes(of: entry).joined)
            if byOwner[owner]?.isEmpty == true { byOwner[owner] = nil }
        }
    }
}

extension Registry {
    /// Returns the entries that `witness` sees in `source`, sorted by namespace and key. The lock is held only to take
    /// a snapshot.
    package func entries(ownedBy witness: String, of source: String) -> [Entry] {
        locked { $0.core.catalogs.entries(ownedBy: SourceOrigin.text(source, [witness])) }.elements
    }

    /// A counter that changes whenever an entry from any source changes.
    package var catalogChanges: Int { locked { $0.core.catalogs.changes } }

    /// Returns the number of entries that `witness` sees in `source`. O(1).
    package func entryCount(ownedBy witness: String, of source: String) -> Int {
        locked { $0.core.catalogs.entries(ownedBy: SourceOrigin.text(source, [witness])) }.count
    }
}
