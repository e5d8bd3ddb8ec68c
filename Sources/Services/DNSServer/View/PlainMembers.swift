import DNSWire
import RegistryStore

/// A registration with just an IPv4 address, a port and SRV parameters, which is alone at its name.
struct PlainMember: Hashable, Sendable {
    /// The name's index in the tree.
    fileprivate let treeIndex: ViewTree.Index
    /// Never 0.
    let address: UInt32
    let ttl: InstanceTTL
    /// The slot of the lease's deadline in `LeaseDeadlines`, or `LeaseDeadlines.none` without a lease.
    let deadlineSlot: UInt32
    let port: UInt16
    /// 0 selects the default.
    let priority: UInt16
    /// See `Registration.unscaledWeight`.
    let weight: UInt16
    let hasExplicitWeight: Bool

    /// Returns nil if the registration has other data that can affect a response.
    init?(_ entry: Entry, at treeIndex: ViewTree.Index) {
        guard let registration = entry.registration, case .ipv4(let address) = registration.host, address != 0,
            registration.text.isEmpty, registration.group.isEmpty, registration.targetStrip == 0,
            !registration.isPortlessPod, registration.instance?.kubernetesHostName == nil,
            let priority = UInt16(exactly: registration.priority), priority != 1 || registration.srvPriority != 0,
            let weight = UInt16(exactly: registration.weight)
        else { return nil }
        self.treeIndex = treeIndex
        self.address = address
        ttl = InstanceTTL(own: registration.ttl, of: entry)
        deadlineSlot = entry.deadlineSlot
        port = UInt16(truncatingIfNeeded: registration.port)
        self.priority = priority
        self.weight = UInt16(weight == 0 ? SRVWeights.defaultWeight : registration.unscaledWeight)
        hasExplicitWeight = registration.hasExplicitWeight
    }
}

/// Caches the members (the registrations at and below a name) of large services, and the nodes that have changed since.
///
/// Recomposing a response then visits only the changed nodes. Reading all members again would take several times as
/// long as the rest of composing.
struct MemberCache {
    /// A changed node at or below a cached name.
    fileprivate struct ChangedNode {
        let treeIndex: ViewTree.Index
        /// Whether registrations were added or removed there, possibly along with the node itself.
        var hasMoved: Bool
    }

    fileprivate struct Members {
        /// The members in tree order.
        var members: [PlainMember] = []
        /// The view's change count when the list was last updated.
        var changes: UInt64 = 0
        /// The distinct changed nodes, or nil if there were too many to track.
        var changed: [ChangedNode]?

        mutating func recordChange(_ treeIndex: ViewTree.Index, hasMoved: Bool) {
            // Mutate in place. Another reference to the array would force a copy.
            guard let count = changed?.count else { return }
            if let known = changed?.firstIndex(where: { $0.treeIndex == treeIndex }) {
                if hasMoved { changed?[known].hasMoved = true }
            } else if count < MemberCache.maxChanged {
                changed?.append(ChangedNode(treeIndex: treeIndex, hasMoved: hasMoved))
            } else {
                changed = nil
            }
        }
    }

    /// The smallest set that is worth caching.
    private static let minMembers = 8
    /// The limit on cached members across all names, at 28 bytes each. Exceeding it clears the other lists.
    static let maxMembers = 262_144
    /// The limit on tracked changes per name. Beyond it the whole subtree is rescanned, which is cheap when amortized.
    fileprivate static let maxChanged = 32

    private var names: [ViewTree.Index: Members] = [:]
    private(set) var count = 0

    fileprivate subscript(top: ViewTree.Index) -> Members { names[top] ?? Members() }

    /// Records a change at `treeIndex` for the list of `top`, which is at or above it.
    mutating func recordChange(_ treeIndex: ViewTree.Index, for top: ViewTree.Index, hasMoved: Bool) {
        if count > 0 { names[top]?.recordChange(treeIndex, hasMoved: hasMoved) }
    }

    fileprivate mutating func store(_ members: [PlainMember], of top: ViewTree.Index, changes: UInt64) {
        guard members.count >= Self.minMembers || names[top] != nil else { return }
        count += members.count - (names[top]?.members.count ?? 0)
        if count > Self.maxMembers {
            names = [:]
            count = members.count
        }
        names[top] = Members(members: members, changes: changes, changed: [])
    }

    /// Replaces or removes members from last to first, prepends `new`, and returns the updated list.
    fileprivate mutating func update(
        _ top: ViewTree.Index, _ updates: [MemberUpdate], new: [PlainMember], changes: UInt64
    ) -> [PlainMember] {
        // Mutate in place. Only a reader that is still composing can hold another reference to the array.
        func change(_ known: inout Members) -> [PlainMember] {
            for update in updates.reversed() {
                if let member = update.member {
                    known.members[update.position] = member
                } else {
                    known.members.remove(at: update.position)
                }
            }
            if !new.isEmpty { known.members.insert(contentsOf: new, at: 0) }
            known.changes = changes
            known.changed?.removeAll(keepingCapacity: true)
            return known.members
        }
        count += new.count - updates.count { $0.member == nil }
        return change(&names[top, default: Members()])
    }
}

/// The replacement for a cached member. A nil `member` removes it.
private struct MemberUpdate {
    let position: Int
    let member: PlainMember?
}

extension ViewTree {
    /// Returns the registrations at and below a node if all are plain and have distinct addresses. A wildcard matches
    /// those below the node, or those at the node if it has no children.
    ///
    /// - Parameter changes: The view's change count.
    mutating func plainMembers(below node: NameNode, isWildcard: Bool, changes: UInt64) -> [PlainMember]? {
        guard let top = index(of: node), case let scope = scope(of: node, at: top), scope.hidesNothing,
            !scope.dependsOnOthers
        else { return nil }
        if isWildcard, !self[top].leaf.isEmpty, firstChild(of: top) != Self.none { return nil }
        let count = members(of: top)
        guard count > 0, count <= Self.maxUnsampledMembers else { return nil }
        switch follow(below: top, count: count, changes: changes) {
        case .members(let members): return members
        case .notPlain: return nil
        case .undetermined: break
        }
        guard let members = lookUp(below: top, count: count, memberCache[top]), Self.areDistinct(members) else {
            return nil
        }
        memberCache.store(members, of: top, changes: changes)
        return members
    }

    /// Returns the members' name nodes, which are valid for the reader's epoch. Call this without releasing the lock
    /// after `plainMembers`.
    func names(of members: [PlainMember]) -> [NameNode] { members.compactMap { self[$0.treeIndex].published } }

    /// Returns a member's name. Call this without releasing the lock after `plainMembers`.
    func name(of member: PlainMember) -> [UInt8] { name(of: member.treeIndex) }

    /// Whether all members belong to `node` itself. Call this without releasing the lock after `plainMembers`.
    func areOwn(_ members: [PlainMember], of node: NameNode) -> Bool {
        members.allSatisfy { member in
            guard case .one(let entry) = self[member.treeIndex].leaf else { return false }
            return isOwn(entry, at: member.treeIndex, of: node.number)
        }
    }

    // MARK: Incremental updates

    private enum IncrementalResult {
        case members([PlainMember])
        /// Some registration is not plain, or two share an address.
        case notPlain
        /// The tracked changes are not enough, so a full scan is needed.
        case undetermined
    }

    /// Computes a name's members from the cached list and the nodes that have changed since.
    ///
    /// New nodes are inserted before their siblings and never reordered, so they are the first children. If the
    /// resulting count matches `count`, the list is complete and in tree order.
    private mutating func follow(below top: Index, count: Int, changes: UInt64) -> IncrementalResult {
        guard let changed = memberCache[top].changed else { return .undetermined }
        if changed.isEmpty {
            let members = memberCache[top].members
            return members.count == count ? .members(members) : .undetermined
        }
        steps += changed.count
        var renewed: [PlainMember] = []
        for each in changed where !each.hasMoved {
            // A node without a registration is an inner node whose derived name changed.
            guard case .one(let entry) = self[each.treeIndex].leaf else { continue }
            guard let member = PlainMember(entry, at: each.treeIndex) else { return .notPlain }
            renewed.append(member)
        }
        var new: [PlainMember] = []
        var child = firstChild(of: top)
        while child != Self.none, changed.contains(where: { $0.treeIndex == child && $0.hasMoved }) {
            guard self[top].leaf.isEmpty, firstChild(of: child) == Self.none, case .one(let entry) = self[child].leaf
            else { return .undetermined }
            guard let member = PlainMember(entry, at: child) else { return .notPlain }
            new.append(member)
            child = self[child].next
        }
        guard Self.areDistinct(new.isEmpty ? renewed : new + renewed),
            let updates = Self.updates(of: memberCache[top].members, changed, renewed, new)
        else { return .notPlain }
        let left = memberCache[top].members.count - updates.count { $0.member == nil }
        guard left + new.count == count else { return .undetermined }
        return .members(memberCache.update(top, updates, new: new, changes: changes))
    }

    /// Returns the updates for members whose nodes have changed, or nil if an unchanged member has the address of a
    /// renewed or new one.
    private static func updates(
        of members: [PlainMember], _ changed: [MemberCache.ChangedNode], _ renewed: [PlainMember],
        _ new: [PlainMember]
    ) -> [MemberUpdate]? {
        let treeIndexes = changed.reduce(0) { $0 | bit($1.treeIndex) }
        let addresses = new.reduce(renewed.reduce(0) { $0 | bit($1.address) }) { $0 | bit($1.address) }
        var updates: [MemberUpdate] = []
        for position in members.indices {
            let (treeIndex, address) = (members[position].treeIndex, members[position].address)
            // Most members match neither filter.
            guard treeIndexes & bit(treeIndex) | addresses & bit(address) != 0 else { continue }
            if changed.contains(where: { $0.treeIndex == treeIndex }) {
                updates.append(MemberUpdate(position: position, member: renewed.first { $0.treeIndex == treeIndex }))
            } else if renewed.contains(where: { $0.address == address })
                || new.contains(where: { $0.address == address })
            {
                return nil
            }
        }
        return updates
    }

    /// Maps a number to one bit of a 64-bit filter, which avoids most list searches.
    private static func bit(_ number: UInt32) -> UInt64 { 1 << UInt64(number & 63) }

    // MARK: Full scan

    /// Returns a name's members in tree order, or nil if any is not plain. Visits every node but reads only the
    /// registrations that have changed.
    private mutating func lookUp(below top: Index, count: Int, _ known: MemberCache.Members) -> [PlainMember]? {
        var nextKnown = 0
        var members: [PlainMember] = []
        members.reserveCapacity(count)
        var next: Index? = top
        while let at = next {
            steps += 1
            while nextKnown < known.members.count, known.members[nextKnown].treeIndex != at,
                hasChanged(known.members[nextKnown].treeIndex, since: known.changes)
            {
                nextKnown += 1
            }
            let isKnown = nextKnown < known.members.count && known.members[nextKnown].treeIndex == at
            if isKnown, !hasChanged(at, since: known.changes) {
                members.append(known.members[nextKnown])
            } else {
                switch self[at].leaf {
                case .none: break
                case .one(let entry):
                    guard let member = PlainMember(entry, at: at) else { return nil }
                    members.append(member)
                case .many: return nil
                }
            }
            if isKnown { nextKnown += 1 }
            // Names without members cost a step, too.
            guard members.count < count else { break }
            guard steps < Self.maxNamesPerRead else { return nil }
            next = successor(of: at, below: top)
        }
        return members
    }

    /// Whether a node has been replaced, removed or modified (including below it) since change count `changes`.
    private func hasChanged(_ treeIndex: Index, since changes: UInt64) -> Bool {
        self[treeIndex].changed > changes || self[treeIndex].published == nil
    }

    /// Whether all members have different addresses.
    private static func areDistinct(_ members: [PlainMember]) -> Bool {
        guard members.count > 1 else { return true }
        var known = AddressPositions(capacity: members.count)
        return members.allSatisfy { known.add($0.address, at: 0) == nil }
    }
}

extension PlainMember {
    /// Whether the member is registered exactly at `name`, not below it or through a derived name.
    func isAt(_ name: NameNode) -> Bool { treeIndex == name.number && !name.isDerived }
}
