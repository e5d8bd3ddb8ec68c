import RegistryStore
import Synchronization

/// The `MemberGroups` of the large sets that clients query, and the nodes that have changed since each was last read.
///
/// A writer only notes the node. The next reader updates the groups without holding the view's lock.
struct LargeSets {
    /// Which members a set has, and how they are grouped.
    struct Key: Equatable, Sendable {
        let scope: ViewTree.Scope
        /// Identifies the filter that the name applies to the scope. Empty for none.
        let filter: [UInt8]
        let localities: LocalityMap
        let defaultPriority: Int

        static func == (a: Key, b: Key) -> Bool {
            a.scope == b.scope && a.filter == b.filter && a.localities === b.localities
                && a.defaultPriority == b.defaultPriority
        }
    }

    /// Lock `groups` before the view, never after.
    final class Set: Sendable {
        let key: Key
        let groups = Mutex(MemberGroups())

        init(_ key: Key) { self.key = key }
    }

    /// The nodes that a set must read again, and the registrations that are there now.
    struct Update: Sendable {
        var nodes: [ViewTree.Index]
        var found: [ViewTree.Found] = []
        /// Whether the set has no other nodes to read.
        var isLast: Bool = true
    }

    fileprivate struct Tracker {
        let set: Set
        /// The next node that the first scan reads, or `none` once that has finished.
        var cursor: ViewTree.Index
        var changed: [ViewTree.Index] = []
        var memberCount: Int = 0
    }

    /// A set is dropped after this many changes without a query.
    static let maxChanges: Int = 4_096
    /// Clients can invent filters, and each set of a name slows its changes down.
    static let maxPerName: Int = 32

    private let maxMembers: Int
    fileprivate var trackers: [ViewTree.Index: [Tracker]] = [:]
    /// The members of all sets.
    private(set) var memberCount: Int = 0
    /// The sets that were dropped because of the limits on memory and on the sets of one name.
    private(set) var evictions: Int = 0

    init(maxBytes: Int) { maxMembers = maxBytes / MemberGroups.memberBytes }

    /// Whether a set of this size can be retained.
    func hasRoom(for count: Int) -> Bool { count <= maxMembers }

    /// Returns a set if its first scan has finished, and the number of changes that it has yet to read.
    func find(_ key: Key) -> (set: Set, changes: Int)? {
        trackers[key.scope.top]?.first { $0.set.key == key && $0.cursor == ViewTree.none }
            .map { ($0.set, $0.changed.count) }
    }

    /// Starts to track a new set. Call `finishUpdate` or `remove` after its first scan.
    mutating func add(_ key: Key) -> Set {
        let set = Set(key)
        trackers[key.scope.top, default: []].append(Tracker(set: set, cursor: key.scope.top))
        return set
    }

    /// Records the size of a set, and evicts sets until the limits hold.
    mutating func finishUpdate(of set: Set, memberCount count: Int) {
        let top: ViewTree.Index = set.key.scope.top
        guard let position = position(of: set), let before = trackers[top]?[position].memberCount else { return }
        trackers[top]?[position].memberCount = count
        memberCount += count - before
        guard hasRoom(for: count) else { return evict(set) }
        if let all = trackers[top], all.count > Self.maxPerName,
            let smallest = all.filter({ $0.cursor == ViewTree.none }).min(by: { $0.memberCount < $1.memberCount })
        {
            evict(smallest.set)
        }
        guard memberCount > maxMembers else { return }
        for other in trackers.values.joined().shuffled() where other.set !== set && other.cursor == ViewTree.none {
            if memberCount > maxMembers { evict(other.set) }
        }
    }

    mutating func remove(_ set: Set) { removeSets(of: set.key.scope.top) { $0.set === set } }

    /// Removes the sets of a node that is leaving the tree.
    mutating func removeSets(of top: ViewTree.Index) { if !trackers.isEmpty { removeSets(of: top) { _ in true } } }

    mutating func removeAll() { (trackers, memberCount) = ([:], 0) }

    /// Records a change at `index` for the sets of `top`, which is at or above it.
    mutating func recordChange(_ index: ViewTree.Index, for top: ViewTree.Index) {
        guard !trackers.isEmpty, let slot = trackers.index(forKey: top) else { return }
        var isFull: Bool = false
        for position in trackers.values[slot].indices where trackers.values[slot][position].changed.last != index {
            trackers.values[slot][position].changed.append(index)
            if trackers.values[slot][position].changed.count > Self.maxChanges { isFull = true }
        }
        if isFull { removeSets(of: top) { $0.changed.count > Self.maxChanges } }
    }

    /// Advances the scans of the sets of `top` that are at a node which is being removed.
    mutating func moveCursors(of top: ViewTree.Index, from index: ViewTree.Index, to next: ViewTree.Index) {
        for position in trackers[top]?.indices ?? 0..<0 where trackers[top]?[position].cursor == index {
            trackers[top]?[position].cursor = next
        }
    }

    func hasSets(of top: ViewTree.Index) -> Bool { !trackers.isEmpty && trackers[top] != nil }

    fileprivate func position(of set: Set) -> Int? { trackers[set.key.scope.top]?.firstIndex { $0.set === set } }

    private mutating func evict(_ set: Set) {
        remove(set)
        evictions += 1
    }

    private mutating func removeSets(of top: ViewTree.Index, where isRemoved: (Tracker) -> Bool) {
        guard var all = trackers.removeValue(forKey: top) else { return }
        memberCount -= all.reduce(0) { $0 + (isRemoved($1) ? $1.memberCount : 0) }
        all.removeAll(where: isRemoved)
        if !all.isEmpty { trackers[top] = all }
    }
}

extension ViewTree {
    /// Reads the changed nodes of a set, and the next part of its first scan. Returns nil if the set has been dropped.
    mutating func takeUpdate(for set: LargeSets.Set) -> LargeSets.Update? {
        let scope: Scope = set.key.scope
        guard let position = largeSets.position(of: set), let tracker = largeSets.trackers[scope.top]?[position] else {
            return nil
        }
        var nodes: Set<Index> = Set(tracker.changed)
        var cursor: Index = tracker.cursor
        while cursor != Self.none, nodes.count < Self.sampleMembers {
            nodes.insert(cursor)
            let skips: Bool = skipsChildren(of: cursor, in: scope)
            cursor = successor(of: cursor, below: scope.top, skippingChildren: skips) ?? Self.none
        }
        largeSets.trackers[scope.top]?[position].changed = []
        largeSets.trackers[scope.top]?[position].cursor = cursor
        var update = LargeSets.Update(nodes: Array(nodes), isLast: cursor == Self.none)
        // The slot of a removed node may be in use elsewhere by now.
        for index in update.nodes where isAt(index, orBelow: scope.top) { append(index, in: scope, to: &update.found) }
        return update
    }

    /// Returns members with their names, except those that have been removed since their set was updated.
    mutating func found(_ members: some Sequence<MemberGroups.Member>) -> [Found] {
        members.compactMap { member in
            steps += 1
            guard self[member.treeIndex].leaf.contains(member.entry) else { return nil }
            return self[member.treeIndex].published.map { Found(entry: member.entry, name: $0) }
        }
    }
}
