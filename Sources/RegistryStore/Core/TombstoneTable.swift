/// What is left of a removed entry: enough to refuse older writes of its key, nothing of its value.
package final class Tombstone: Sendable {
    package let namespace: Namespace
    package let key: [UInt8]
    package let version: Version
    /// Monotonic milliseconds of this node when the removal was applied here.
    package let removedAt: Int64
    /// Whether the entry had a lease, which shortens how long the tombstone is kept.
    package let wasLeased: Bool
    /// Whether it counts towards the per-namespace limit on deletes of unseen keys.
    fileprivate let isUnseen: Bool
    fileprivate let slot: UInt32

    fileprivate init(
        namespace: Namespace, key: [UInt8], version: Version, removedAt: Int64, wasLeased: Bool, isUnseen: Bool,
        slot: UInt32
    ) {
        self.isUnseen = isUnseen
        self.namespace = namespace
        self.key = key
        self.version = version
        self.removedAt = removedAt
        self.wasLeased = wasLeased
        self.slot = slot
    }

    /// Estimated memory: object, key array, places in two trees and the order of age.
    var cost: Int { 216 + key.count }
}

/// Tombstones by namespace and key.
enum TombstoneOrder: TreeOrder {
    static func sortBytes(of element: Tombstone) -> SortBytes { SortBytes(element.namespace.text, then: element.key) }

    static func probe(_ namespace: Namespace, _ key: [UInt8]) -> [UInt8] {
        SortBytes(namespace.text, then: key).joined
    }
}

/// All tombstones: found by key in O(log n), given up by age or, oldest first, under the memory bound.
struct TombstoneTable: ~Copyable {
    private var tree = OrderedTree<TombstoneOrder>()
    /// By dot, for replication; nil while there is none.
    private var dots: OrderedTree<TombstoneDotOrder>?
    /// By slot; nil in free ones.
    private var slots = Column<Tombstone?>()
    private var links = SlotLinks()
    /// Slots in the order of removal, by how long they are kept, and free ones.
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
    /// Given up under the memory bound.
    private(set) var evicted = 0
    /// Per origin the greatest sequence of a removal that is not remembered any more (replication's floor).
    private(set) var floors: [UInt64: UInt64] = [:]
    /// For who keeps tombstones on a disk; nil when nobody does.
    var news: TombstoneNews?
    /// A floor was not noted for want of room: no peer is known to have all that is forgotten here.
    private(set) var hasLostFloors = false

    private let bytesMax: Int
    private let leasedKeep: Int64
    private let permanentKeep: Int64
    private let originsMax: Int
    private let unseenMax: Int
    private let rangeSelectorsMax: Int

    init(limits: RegistryLimits) {
        bytesMax = limits.tombstoneBytes
        leasedKeep = limits.tombstoneMilliseconds
        permanentKeep = limits.permanentTombstoneMilliseconds
        originsMax = limits.maxOrigins
        unseenMax = limits.unseenTombstonesPerNamespace
        rangeSelectorsMax = limits.rangeTombstonesPerNamespace
    }

    var count: Int { tree.count }

    /// Whether any tombstone is a `DeleteSelector`.
    var hasSelectors: Bool { selectorCount > 0 }

    /// Begins to keep what `forEach(from:)` walks.
    mutating func startReplicating() {
        var dots = OrderedTree<TombstoneDotOrder>()
        for tombstone in all() { dots.insert(tombstone) }
        self.dots = dots
    }

    /// The tombstones from a dot on, in the order of dots, until `body` gives false.
    func forEach(from dot: Dot, _ body: (Tombstone) -> Bool) { dots?.forEach(from: dot.sortBytes, body) }

    /// Takes over what a peer has forgotten of an origin.
    mutating func raiseFloor(of origin: UInt64, to floor: UInt64) {
        guard floor > 0 else { return }
        let known = floors[origin] ?? 0
        guard known > 0 || floors.count < originsMax else {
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

    /// The same as a copy that stays as it is. O(1).
    var byKey: OrderedTree<TombstoneOrder> { tree }

    /// Remembers a removal; an older tombstone of the key is forgotten. O(log n), and what the bound makes go.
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
        while tombstone.isUnseen, let oldest = oldestOverLimit(in: tombstone.namespace) {
            forget(oldest)
            unseenEvicted += 1
        }
        keepBound()
    }

    private func oldestOverLimit(in namespace: Namespace) -> Tombstone? {
        if let list = unseen[namespace], list.count > unseenMax { return first(of: list.slots) }
        return rangeSelectors[namespace].flatMap { $0.count > rangeSelectorsMax ? $0.first : nil }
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

    /// As for one removal after the other, at less cost when their keys lie close together. Each key is there once.
    ///
    /// - Parameter isInOrder: whether they are of one namespace and in the order of their keys.
    mutating func insert(_ removals: ArraySlice<Change>, isInOrder: Bool, at now: Int64) {
        let made = removals.compactMap { change in
            change.previous.map {
                make($0.namespace, $0.key, change.version, at: now, wasLeased: $0.lease != nil)
            }
        }
        for older in tree.insert(all: isInOrder ? made : TombstoneOrder.sorted(made)) { release(older) }
        keepBound()
    }

    /// Makes a tombstone with its place in all orders but that of keys.
    private mutating func make(
        _ namespace: Namespace, _ key: [UInt8], _ version: Version, at now: Int64, wasLeased: Bool,
        isUnseen: Bool = false
    ) -> Tombstone {
        let slot = takeSlot()
        let tombstone = Tombstone(
            namespace: namespace, key: key, version: version, removedAt: now, wasLeased: wasLeased,
            isUnseen: isUnseen, slot: slot)
        if isUnseen { track(unseen: tombstone) }
        slots[Int(slot)] = tombstone
        news?.made.append(tombstone)
        dots?.insert(tombstone)
        bytes += tombstone.cost
        if wasLeased { links.append(slot, to: &leased) } else { links.append(slot, to: &permanent) }
        return tombstone
    }

    private mutating func keepBound() {
        while bytes > bytesMax, let oldest = oldest() {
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

    mutating func takeNews() -> TombstoneNews {
        guard let taken = news else { return TombstoneNews() }
        news = TombstoneNews()
        return taken
    }

    /// Takes over how far an earlier process has forgotten.
    mutating func restoreFloor(of origin: UInt64, to floor: UInt64) {
        raiseFloor(of: origin, to: floor)
        // Whether one was lost is not kept: where there was no room for more, one may have been.
        if floors.count >= originsMax { hasLostFloors = true }
    }

    /// Forgets the tombstone of a key that was written again; a newer version stands for it now.
    mutating func supersede(_ namespace: Namespace, _ key: [UInt8]) {
        if let tombstone = find(namespace, key) { remove(tombstone) }
    }

    private mutating func remove(_ tombstone: Tombstone) {
        tree.remove(TombstoneOrder.probe(tombstone.namespace, tombstone.key))
        release(tombstone)
    }

    /// Forgets one that is not in the tree of keys any more.
    private mutating func release(_ tombstone: Tombstone) {
        if dots != nil {
            let dot = tombstone.version.dot.sortBytes
            if dots?.find(dot) === tombstone { dots?.remove(dot) }
        }
        bytes -= tombstone.cost
        if tombstone.isUnseen { untrack(unseen: tombstone) }
        let slot = tombstone.slot
        if tombstone.wasLeased { links.remove(slot, from: &leased) } else { links.remove(slot, from: &permanent) }
        slots[Int(slot)] = nil
        links.append(slot, to: &free)
    }

    /// Forgets what is older than its time, at most `limit` of each kind.
    ///
    /// - Returns: whether there is no more.
    mutating func expire(now: Int64, limit: Int, _ steps: StepCount) -> Bool {
        for _ in 0..<limit {
            let oldest = [first(of: leased, at: now &- leasedKeep), first(of: permanent, at: now &- permanentKeep)]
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

    /// Gives up a tombstone while its key has not been written again.
    private mutating func forget(_ tombstone: Tombstone) {
        remove(tombstone)
        news?.forgotten.append(tombstone)
        raiseFloor(of: tombstone.version.origin, to: tombstone.version.sequence)
    }

    /// What is wrong with the two trees; nil when nothing is.
    func checkInvariants() -> String? {
        guard let dots else { return nil }
        if let problem = dots.checkInvariants() { return "tombstones by dot: \(problem)" }
        return dots.count <= tree.count ? nil : "\(dots.count) dots of \(tree.count) tombstones"
    }
}
