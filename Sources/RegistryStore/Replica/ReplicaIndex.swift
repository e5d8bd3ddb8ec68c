/// The replication indexes: entries by dot, and hashes over all entries.
///
/// `StoreCore.swap` maintains them, at the cost of one tree (about 20 bytes per entry) and one hash per change.
final class ReplicaIndex {
    /// The sum of the hashes of (namespace, key, version) over one origin's entries. It does not depend on insertion
    /// order.
    struct OriginSum: Hashable, Sendable {
        var entries = 0
        var hash: UInt64 = 0

        mutating func add(_ value: UInt64) {
            entries += 1
            hash &+= value
        }

        mutating func add(_ other: OriginSum) {
            entries += other.entries
            hash &+= other.hash
        }
    }

    let key: KeyedHash.Key
    private var dots = OrderedTree<EntryDotOrder>()
    private(set) var sums: [UInt64: OriginSum] = [:]
    /// The sum of the hashes over all origins.
    private(set) var hash: UInt64 = 0

    init(key: KeyedHash.Key) { self.key = key }

    /// Creates an index from prebuilt content, for a store that is loaded in bulk.
    init(key: KeyedHash.Key, _ content: Content) {
        self.key = key
        (dots, sums, hash) = (content.dots, content.sums.byOrigin, content.sums.hash)
    }

    /// Creates an index of existing entries, given in any order.
    convenience init(key: KeyedHash.Key, of entries: [Entry]) {
        if let content = Content(entries, key: key) {
            self.init(key: key, content)
        } else {
            self.init(key: key)
            for entry in entries { insert(entry) }
        }
    }

    /// The hash sums of some entries. They can be computed on any thread, and partial sums can be added together.
    struct Sums: Sendable {
        fileprivate var byOrigin: [UInt64: OriginSum] = [:]
        fileprivate var hash: UInt64 = 0

        mutating func add(_ entry: Entry, key: KeyedHash.Key) {
            let value = ReplicaIndex.hash(of: entry, key)
            hash &+= value
            byOrigin[entry.version.origin, default: OriginSum()].add(value)
        }

        mutating func add(_ other: Sums) {
            hash &+= other.hash
            for (origin, sum) in other.byOrigin { byOrigin[origin, default: OriginSum()].add(sum) }
        }
    }

    /// Prebuilt index content, which can be computed on any thread.
    struct Content: Sendable {
        fileprivate let dots: OrderedTree<EntryDotOrder>
        fileprivate let sums: Sums

        /// Fails if two entries have the same dot, which only a misbehaving peer can cause.
        init?(_ entries: [Entry], _ sums: Sums) {
            // A sync session usually delivers entries in dot order already.
            let sorted =
                Self.ascend(entries)
                ? entries
                : entries.map { (dot: $0.version.dot, entry: $0) }.sorted { $0.dot < $1.dot }.map(\.entry)
            guard Self.ascend(sorted) else { return nil }
            dots = OrderedTree(sorted: sorted)
            self.sums = sums
        }

        init?(_ entries: [Entry], key: KeyedHash.Key) {
            var sums = Sums()
            for entry in entries { sums.add(entry, key: key) }
            self.init(entries, sums)
        }

        private static func ascend(_ entries: [Entry]) -> Bool {
            let entries = entries.span
            return entries.indices.dropFirst().allSatisfy { entries[$0 - 1].version.dot < entries[$0].version.dot }
        }
    }

    var count: Int { dots.count }

    func insert(_ entry: Entry) {
        dots.insert(entry)
        let value = Self.hash(of: entry, key)
        hash &+= value
        sums[entry.version.origin, default: OriginSum()].add(value)
    }

    func remove(_ entry: Entry) {
        let probe = entry.version.dot.sortBytes
        // A misbehaving peer can give two entries the same dot. Remove the tree element only if it is this entry.
        if dots.find(probe) === entry { dots.remove(probe) }
        let value = Self.hash(of: entry, key)
        hash &-= value
        guard var sum = sums[entry.version.origin] else { return }
        sum.entries -= 1
        sum.hash &-= value
        sums[entry.version.origin] = sum.entries == 0 ? nil : sum
    }

    /// Replaces the entry that has the same version.
    func replace(by entry: Entry) { dots.insert(entry) }

    /// Visits the entries in dot order, starting at `dot`, until `body` returns false.
    func forEach(from dot: Dot, _ body: (Entry) -> Bool) { dots.forEach(from: dot.sortBytes, body) }

    fileprivate static func hash(of entry: Entry, _ key: KeyedHash.Key) -> UInt64 {
        var hash = KeyedHash(key)
        hash.append(entry.namespace.text)
        let bytes = entry.key
        hash.append(bytes.span)
        let version = entry.version
        hash.append(version.hlc)
        hash.append(version.origin)
        hash.append(version.sequence)
        return hash.value()
    }

    /// Returns a description of the first violated tree invariant, or nil if there is none.
    func checkInvariants() -> String? { dots.checkInvariants() }
}

/// Orders entries by dot.
enum EntryDotOrder: TreeOrder {
    static func sortBytes(of element: Entry) -> SortBytes { SortBytes(element.version.dot.sortBytes) }
}

/// Orders tombstones by dot.
enum TombstoneDotOrder: TreeOrder {
    static func sortBytes(of element: Tombstone) -> SortBytes { SortBytes(element.version.dot.sortBytes) }
}
