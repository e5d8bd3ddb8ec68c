import Synchronization

/// Tombstones by namespace and key.
enum TombstoneOrder: TreeOrder {
    static func sortBytes(of element: Tombstone) -> SortBytes { SortBytes(element.namespace.text, then: element.key) }

    static func compare(_ probe: [UInt8], with element: Tombstone, skipping skipped: Int) -> Int {
        let keyStart: Int = element.namespace.text.utf8.count + 1
        guard skipped >= keyStart else { return sortBytes(of: element).compare(probe: probe, skipping: skipped) }
        return element.compare(key: probe.span.extracting(droppingFirst: keyStart))
    }

    static func probe(_ namespace: Namespace, _ key: [UInt8]) -> [UInt8] {
        SortBytes(namespace.text, then: key).joined
    }
}

/// All tombstones, with O(log n) lookup by key. They are discarded when their retention ends, or oldest first when the
/// memory limit is reached.
struct TombstoneTable: ~Copyable {
    private var tree = OrderedTree<TombstoneOrder>()
    /// The tombstones by dot. Nil until replication starts.
    private var dots: OrderedTree<TombstoneDotOrder>?
    /// The tombstone in each slot, or nil if the slot is free.
    private var slots = Column<Tombstone?>()
    private var links = SlotLinks()
    /// One list of slots per retention period, oldest first, and the list of free slots.
    private var leased = SlotList()
    private var permanent = SlotList()
    private var free = SlotList()
    /// The tombstones of unseen keys in each namespace, oldest first. Range selectors are not among them.
    private var unseen: [Namespace: (slots: SlotList, count: Int)] = [:]
    private var unseenLinks = SlotLinks()
    /// The selectors that match ranges, by the namespace that holds them, oldest first.
    private(set) var rangeSelectors: [Namespace: [Tombstone]] = [:]
    private var selectorCount = 0
    /// How many tombstones the two per-namespace limits apply to, and how many they have evicted.
    private(set) var unseenCount = 0
    private(set) var unseenEvicted = 0
    private(set) var bytes = 0
    /// The number of tombstones evicted because of the memory limit.
    private(set) var evicted = 0
    /// For each origin, the highest sequence number of a removal whose tombstone has been discarded. Replication calls
    /// this the floor.
    private(set) var floors: [UInt64: UInt64] = [:]
    /// The changes that need to be persisted. Nil if persistence is off.
    var pendingUpdates: TombstoneUpdates?
    /// Whether a floor could not be recorded because of the origin limit. If so, no peer can be assumed to know all the
    /// removals discarded here.
    private(set) var hasLostFloors = false

    private let maxBytes: Int
    private let leasedRetention: Int64
    private let permanentRetention: Int64
    private let maxOriginCount: Int
    private let maxUnseen: Int
    private let maxRangeSelectors: Int

    init(limits: RegistryLimits) {
        maxBytes = limits.tombstoneBytes
        leasedRetention = limits.tombstoneMilliseconds
        permanentRetention = limits.permanentTombstoneMilliseconds
        maxOriginCount = limits.maxOrigins
        maxUnseen = limits.unseenTombstonesPerNamespace
        maxRangeSelectors = limits.rangeTombstonesPerNamespace
    }

    var count: Int { tree.count }

    /// Whether any tombstone is a `DeleteSelector`.
    var hasSelectors: Bool { selectorCount > 0 }

    /// Builds the index by dot that `forEach(from:)` needs.
    mutating func startReplicating() {
        var dots = OrderedTree<TombstoneDotOrder>()
        for tombstone in all() { dots.insert(tombstone) }
        self.dots = dots
    }

    /// Visits the tombstones in dot order, starting at `dot`, until `body` returns false.
    func forEach(from dot: Dot, _ body: (Tombstone) -> Bool) { dots?.forEach(from: dot.sortBytes, body) }

    /// Raises an origin's floor, after this node or a peer has discarded its tombstones up to `floor`.
    mutating func raiseFloor(of origin: UInt64, to floor: UInt64) {
        guard floor > 0 else { return }
        let known = floors[origin] ?? 0
        guard known > 0 || floors.count < maxOriginCount else {
            hasLostFloors = true
            return
        }
        floors[origin] = max(known, floor)
    }

    mutating func forgetFloor(of origin: UInt64) { floors[origin] = nil }

    func find(_ namespace: Namespace, _ key: [UInt8]) -> Tombstone? {
        tree.isEmpty ? nil : tree.find(TombstoneOrder.probe(namespace, key))
    }

    /// All tombstones in key order. O(n).
    func all() -> [Tombstone] { tree.elements }

    /// A snapshot of all tombstones in key order. O(1).
    var byKey: OrderedTree<TombstoneOrder> { tree }

    /// Records a removal, replacing any older tombstone for the key. O(log n), plus any evictions.
    mutating func insert(_ namespace: Namespace, _ key: [UInt8], _ version: Version, at now: Int64, wasLeased: Bool) {
        let isSelector = DeleteSelector.isSelector(in: namespace)
        add(make(namespace, key, version, at: now, wasLeased: wasLeased, isUnseen: isSelector))
    }

    /// Remembers the delete of a key that has no entry here. The tombstone has the shorter retention and counts towards
    /// its namespace's limit, unless it replaces the tombstone of a real entry, whose retention it inherits.
    mutating func insertUnseen(_ namespace: Namespace, _ key: [UInt8], _ version: Version, at now: Int64) {
        let older = find(namespace, key)
        add(
            make(
                namespace, key, version, at: now, wasLeased: older?.wasLeased ?? true,
                isUnseen: older?.isUnseen ?? true))
    }

    private mutating func add(_ tombstone: Tombstone) {
        if let older = tree.insert(tombstone) { release(older) }
        enforceLimits(after: tombstone)
    }

    private mutating func enforceLimits(after tombstone: Tombstone) {
        while tombstone.isUnseen, let oldest = oldestOverLimit(in: tombstone.namespace) {
            forget(oldest)
            unseenEvicted += 1
        }
        enforceMemoryLimit()
    }

    private func oldestOverLimit(in namespace: Namespace) -> Tombstone? {
        if let list = unseen[namespace], list.count > maxUnseen { return first(of: list.slots) }
        return rangeSelectors[namespace].flatMap { $0.count > maxRangeSelectors ? $0.first : nil }
    }

    private mutating func track(unseen tombstone: Tombstone) {
        let namespace = tombstone.namespace
        unseenCount += 1
        if DeleteSelector.isSelector(in: namespace) { selectorCount += 1 }
        guard !DeleteSelector.isRange(namespace, tombstone.key) else {
            return rangeSelectors[namespace, default: []].append(tombstone)
        }
        var list = unseen[namespace] ?? (SlotList(), 0)
        unseenLinks.append(tombstone.slot, to: &list.slots)
        unseen[namespace] = (list.slots, list.count + 1)
    }

    private mutating func untrack(unseen tombstone: Tombstone) {
        let namespace = tombstone.namespace
        unseenCount -= 1
        if DeleteSelector.isSelector(in: namespace) { selectorCount -= 1 }
        if DeleteSelector.isRange(namespace, tombstone.key) {
            rangeSelectors[namespace]?.removeAll { $0 === tombstone }
            if rangeSelectors[namespace]?.isEmpty == true { rangeSelectors[namespace] = nil }
        } else if var list = unseen[namespace] {
            unseenLinks.remove(tombstone.slot, from: &list.slots)
            unseen[namespace] = list.count > 1 ? (list.slots, list.count - 1) : nil
        }
    }

    /// Records many removals, faster than one by one if their keys are close together. Each key may appear only once.
    ///
    /// - Parameter isInOrder: Whether the removals are in one namespace and sorted by key.
    mutating func insert(_ removals: ArraySlice<Change>, isInOrder: Bool, at now: Int64) {
        var created: [Tombstone] = []
        created.reserveCapacity(removals.count)
        for change in removals {
            guard let entry = change.previous else { continue }
            created.append(
                make(
                    entry.namespace, entry.key, change.version, at: now, wasLeased: entry.lease != nil,
                    beside: isInOrder || tree.isEmpty ? created.last : nil))
        }
        for older in tree.insert(all: isInOrder ? created : TombstoneOrder.sorted(created)) { release(older) }
        enforceMemoryLimit()
    }

    /// Fills an empty table with persisted tombstones, and frees each of those as it proceeds. A tombstone's age
    /// includes the time that the node was down.
    ///
    /// - Parameter persisted: Each key may appear only once. In key order, they share templates and need no sorting.
    mutating func restore(_ persisted: inout [DurableTombstone], now: Moment) {
        var restored: [Tombstone] = []
        restored.reserveCapacity(persisted.count)
        persisted.reverse()
        while let next = persisted.popLast() {
            let removal = Tombstone.Removal(
                version: next.version, removedAt: now.monotonic &- max(0, now.unix &- next.removedAt),
                wasLeased: next.wasLeased, isUnseen: DeleteSelector.isSelector(in: next.namespace), slot: takeSlot())
            restored.append(Tombstone.make(next.namespace, next.key, removal, beside: restored.last))
        }
        persisted = []
        // Built at once, the tree's nodes have no spare capacity.
        tree = OrderedTree(sorted: TombstoneOrder.sorted(restored))
        restored.sort { $0.removedAt < $1.removedAt }
        for tombstone in restored {
            enlist(tombstone)
            enforceLimits(after: tombstone)
        }
    }

    /// Creates a tombstone and adds it to every index except the tree by key.
    ///
    /// - Parameter neighbor: The tombstone of the previous key, if it is not in that tree yet.
    private mutating func make(
        _ namespace: Namespace, _ key: [UInt8], _ version: Version, at now: Int64, wasLeased: Bool,
        isUnseen: Bool = false, beside neighbor: Tombstone? = nil
    ) -> Tombstone {
        let slot = takeSlot()
        let tombstone = Tombstone.make(
            namespace, key,
            Tombstone.Removal(version: version, removedAt: now, wasLeased: wasLeased, isUnseen: isUnseen, slot: slot),
            beside: neighbor ?? tree.nearest(to: TombstoneOrder.probe(namespace, key)))
        enlist(tombstone)
        return tombstone
    }

    /// Adds the newest tombstone to every index except the tree by key.
    private mutating func enlist(_ tombstone: Tombstone) {
        let slot: UInt32 = tombstone.slot
        if tombstone.isUnseen { track(unseen: tombstone) }
        slots[Int(slot)] = tombstone
        pendingUpdates?.inserted.append(tombstone)
        dots?.insert(tombstone)
        bytes += tombstone.cost
        if tombstone.template.users.add(1, ordering: .relaxed).oldValue == 0 { bytes += tombstone.template.cost }
        if tombstone.wasLeased { links.append(slot, to: &leased) } else { links.append(slot, to: &permanent) }
    }

    private mutating func enforceMemoryLimit() {
        while bytes > maxBytes, let oldest = oldest() {
            forget(oldest)
            evicted += 1
        }
    }

    private mutating func takeSlot() -> UInt32 {
        if let slot = links.popFirst(&free) { return slot }
        links.grow()
        unseenLinks.grow()
        slots.append(nil)
        return UInt32(slots.count - 1)
    }

    mutating func takeUpdates() -> TombstoneUpdates {
        guard let taken = pendingUpdates else { return TombstoneUpdates() }
        pendingUpdates = TombstoneUpdates()
        return taken
    }

    /// Restores a persisted floor.
    mutating func restoreFloor(of origin: UInt64, to floor: UInt64) {
        raiseFloor(of: origin, to: floor)
        // `hasLostFloors` is not persisted. If the table is full, assume that a floor was lost.
        if floors.count >= maxOriginCount { hasLostFloors = true }
    }

    /// Removes the tombstone of a key that was written again. The new entry's version now rejects older writes.
    mutating func supersede(_ namespace: Namespace, _ key: [UInt8]) {
        if let tombstone = find(namespace, key) { remove(tombstone) }
    }

    private mutating func remove(_ tombstone: Tombstone) {
        tree.remove(TombstoneOrder.probe(tombstone.namespace, tombstone.key))
        release(tombstone)
    }

    /// Removes a tombstone from the remaining indexes, after it has left the tree by key.
    private mutating func release(_ tombstone: Tombstone) {
        if dots != nil {
            let dot = tombstone.version.dot.sortBytes
            if dots?.find(dot) === tombstone { dots?.remove(dot) }
        }
        bytes -= tombstone.cost
        if tombstone.template.users.subtract(1, ordering: .relaxed).newValue == 0 { bytes -= tombstone.template.cost }
        if tombstone.isUnseen { untrack(unseen: tombstone) }
        let slot = tombstone.slot
        if tombstone.wasLeased { links.remove(slot, from: &leased) } else { links.remove(slot, from: &permanent) }
        slots[Int(slot)] = nil
        links.append(slot, to: &free)
    }

    /// Discards up to `limit` tombstones of each kind whose retention has ended.
    ///
    /// - Returns: Whether no expired tombstones remain.
    mutating func expire(now: Int64, limit: Int, _ steps: StepCount) -> Bool {
        for _ in 0..<limit {
            let oldest = [
                first(of: leased, at: now &- leasedRetention), first(of: permanent, at: now &- permanentRetention),
            ]
            let old = oldest.compactMap { $0 }
            if old.isEmpty { return true }
            for tombstone in old { forget(tombstone) }
            steps.add(old.count)
        }
        return false
    }

    private func first(of list: SlotList, at end: Int64) -> Tombstone? {
        first(of: list).flatMap { $0.removedAt <= end ? $0 : nil }
    }

    private func first(of list: SlotList) -> Tombstone? { list.isEmpty ? nil : slots[Int(list.first)] }

    private func oldest() -> Tombstone? {
        let first = first(of: leased)
        let second = self.first(of: permanent)
        guard let first, let second else {
            return first ?? second
        }
        return first.removedAt <= second.removedAt ? first : second
    }

    /// Discards a tombstone whose key has not been written again, and raises its origin's floor.
    private mutating func forget(_ tombstone: Tombstone) {
        remove(tombstone)
        pendingUpdates?.forgotten.append(tombstone)
        raiseFloor(of: tombstone.version.origin, to: tombstone.version.sequence)
    }

    /// Returns a description of an inconsistency in the two trees, or nil if there is none.
    func checkInvariants() -> String? {
        guard let dots else { return nil }
        if let problem = dots.checkInvariants() { return "tombstones by dot: \(problem)" }
        return dots.count <= tree.count ? nil : "\(dots.count) dots of \(tree.count) tombstones"
    }
}
