import DNSWire
import RegistryStore

/// A registration that is an IPv4 address with a port, at a name of its own.
struct PlainMember: Hashable, Sendable {
    /// The name's place in the tree.
    fileprivate let place: ViewTree.Index
    /// Not 0.
    let address: UInt32
    let ttl: UInt32
    let deadlineSlot: UInt32
    let port: UInt16
    let priority: UInt16
    let weight: UInt16
    let hasExplicitWeight: Bool

    /// nil when the registration says anything else that an answer may depend on.
    init?(_ entry: Entry, at place: ViewTree.Index) {
        guard let registration = entry.registration, case .ipv4(let address) = registration.host, address != 0,
            registration.text.isEmpty, registration.group.isEmpty, registration.targetStrip == 0,
            let priority = UInt16(exactly: registration.priority),
            let weight = UInt16(exactly: registration.weight)
        else { return nil }
        self.place = place
        self.address = address
        ttl = registration.ttl
        deadlineSlot = entry.deadlineSlot
        port = UInt16(truncatingIfNeeded: registration.port)
        self.priority = priority
        self.weight = weight
        hasExplicitWeight = registration.hasExplicitWeight
    }
}

/// What names with many plain registrations had when they were last looked at, and where something has changed since.
/// So an answer about a large service costs a look at the few that have changed: to look up the others one by one takes
/// several times as long as all the rest of it.
struct KnownMembers {
    /// A place at or below a name where something has changed.
    fileprivate struct ChangedPlace {
        let place: ViewTree.Index
        /// Registrations came or went there, and maybe the name with them.
        var hasMoved: Bool
    }

    fileprivate struct Members {
        /// In the order of the tree.
        var members: [PlainMember] = []
        /// How many changes the view had seen.
        var changes: UInt64 = 0
        /// Each place once; nil: they were too many.
        var changed: [ChangedPlace]?

        mutating func note(_ place: ViewTree.Index, hasMoved: Bool) {
            // Changed where it is: no other reference to the list may be held here.
            guard let count = changed?.count else { return }
            if let known = changed?.firstIndex(where: { $0.place == place }) {
                if hasMoved { changed?[known].hasMoved = true }
            } else if count < KnownMembers.mostChanged {
                changed?.append(ChangedPlace(place: place, hasMoved: hasMoved))
            } else {
                changed = nil
            }
        }
    }

    /// Smaller sets are not worth it.
    private static let least = 8
    /// Members of all names, 28 octets each. One more, and those of all others are forgotten.
    static let most = 262_144
    /// Changed places of one name. After more all its names are looked at: once for so many changes, that costs little.
    fileprivate static let mostChanged = 32

    private var names: [ViewTree.Index: Members] = [:]
    private(set) var count = 0

    fileprivate subscript(top: ViewTree.Index) -> Members { names[top] ?? Members() }

    /// Notes a change at a place, for a name at or above it.
    mutating func note(_ place: ViewTree.Index, for top: ViewTree.Index, hasMoved: Bool) {
        if count > 0 { names[top]?.note(place, hasMoved: hasMoved) }
    }

    fileprivate mutating func keep(_ members: [PlainMember], of top: ViewTree.Index, changes: UInt64) {
        guard members.count >= Self.least || names[top] != nil else { return }
        count += members.count - (names[top]?.members.count ?? 0)
        if count > Self.most {
            names = [:]
            count = members.count
        }
        names[top] = Members(members: members, changes: changes, changed: [])
    }

    /// Puts others in the place of some members, or takes these out, from the last one to the first; `new` come in
    /// front. Returns all.
    fileprivate mutating func update(
        _ top: ViewTree.Index, _ updates: [MemberUpdate], new: [PlainMember], changes: UInt64
    ) -> [PlainMember] {
        // Changed where they are: only a reader that still composes may have another reference to the list.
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

/// What becomes of a known member; nil: it is there no more.
private struct MemberUpdate {
    let position: Int
    let member: PlainMember?
}

extension ViewTree {
    /// The registrations at and below a node when all of them are plain, and have addresses of their own. A wildcard
    /// is answered with those below, and with those at the node when there are no others.
    ///
    /// - Parameter changes: how many changes the view has seen.
    mutating func plainMembers(below node: NameNode, isWildcard: Bool, changes: UInt64) -> [PlainMember]? {
        guard let top = index(of: node), scope(of: node, at: top).hidden == .nothing else { return nil }
        if isWildcard, !self[top].leaf.isEmpty, firstChild(of: top) != Self.none { return nil }
        let count = members(of: top)
        guard count > 0, count <= Self.wholeMembersMax else { return nil }
        switch follow(below: top, count: count, changes: changes) {
        case .members(let members): return members
        case .others: return nil
        case .unsure: break
        }
        guard let members = lookUp(below: top, count: count, known[top]), Self.areDistinct(members) else { return nil }
        known.keep(members, of: top, changes: changes)
        return members
    }

    /// The names of members, which stay theirs as long as the reader's epoch. Under the same hold of the lock.
    func names(of members: [PlainMember]) -> [NameNode] { members.compactMap { self[$0.place].published } }

    // MARK: by what has changed

    private enum Followed {
        case members([PlainMember])
        /// Not all are plain, or two have one address.
        case others
        /// What has changed does not tell.
        case unsure
    }

    /// The members of a name from those that are known and the places that have changed since.
    ///
    /// Names are put in front of their siblings, and never change their order. So those that came are the first ones,
    /// and what is found is all there is, in the order of the tree, when there are as many as there should be.
    private mutating func follow(below top: Index, count: Int, changes: UInt64) -> Followed {
        guard let changed = known[top].changed else { return .unsure }
        if changed.isEmpty {
            let members = known[top].members
            return members.count == count ? .members(members) : .unsure
        }
        steps += changed.count
        var renewed: [PlainMember] = []
        for each in changed where !each.hasMoved {
            // Without a registration: a name above others that leads there under another name now.
            guard case .one(let entry) = self[each.place].leaf else { continue }
            guard let member = PlainMember(entry, at: each.place) else { return .others }
            renewed.append(member)
        }
        var new: [PlainMember] = []
        var child = firstChild(of: top)
        while child != Self.none, changed.contains(where: { $0.place == child && $0.hasMoved }) {
            guard self[top].leaf.isEmpty, firstChild(of: child) == Self.none, case .one(let entry) = self[child].leaf
            else { return .unsure }
            guard let member = PlainMember(entry, at: child) else { return .others }
            new.append(member)
            child = self[child].next
        }
        guard Self.areDistinct(new.isEmpty ? renewed : new + renewed),
            let updates = Self.updates(of: known[top].members, changed, renewed, new)
        else { return .others }
        let left = known[top].members.count - updates.count { $0.member == nil }
        guard left + new.count == count else { return .unsure }
        return .members(known.update(top, updates, new: new, changes: changes))
    }

    /// What becomes of members whose places have changed; nil when another one has an address of those that are renewed
    /// or new.
    private static func updates(
        of members: [PlainMember], _ changed: [KnownMembers.ChangedPlace], _ renewed: [PlainMember],
        _ new: [PlainMember]
    ) -> [MemberUpdate]? {
        let places = changed.reduce(0) { $0 | bit($1.place) }
        let addresses = new.reduce(renewed.reduce(0) { $0 | bit($1.address) }) { $0 | bit($1.address) }
        var updates: [MemberUpdate] = []
        for position in members.indices {
            let (place, address) = (members[position].place, members[position].address)
            // Most are neither.
            guard places & bit(place) | addresses & bit(address) != 0 else { continue }
            if changed.contains(where: { $0.place == place }) {
                updates.append(MemberUpdate(position: position, member: renewed.first { $0.place == place }))
            } else if renewed.contains(where: { $0.address == address })
                || new.contains(where: { $0.address == address })
            {
                return nil
            }
        }
        return updates
    }

    /// One of 64 bits for a number, so that most of the numbers that are not in a short list are not looked for.
    private static func bit(_ number: UInt32) -> UInt64 { 1 << UInt64(number & 63) }

    // MARK: by all names

    /// The members of a name, in the order of the tree; nil when one is not plain. All names are looked at, and the
    /// registrations of those that have changed.
    private mutating func lookUp(below top: Index, count: Int, _ known: KnownMembers.Members) -> [PlainMember]? {
        var nextKnown = 0
        var members: [PlainMember] = []
        members.reserveCapacity(count)
        var next: Index? = top
        while let at = next {
            steps += 1
            while nextKnown < known.members.count, known.members[nextKnown].place != at,
                hasChanged(known.members[nextKnown].place, since: known.changes)
            {
                nextKnown += 1
            }
            let isKnown = nextKnown < known.members.count && known.members[nextKnown].place == at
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
            guard steps < Self.namesAtOnce else { return nil }
            next = successor(of: at, below: top)
        }
        return members
    }

    /// Whether a place has another name since then, or none, or what is registered there or below has changed.
    private func hasChanged(_ place: Index, since changes: UInt64) -> Bool {
        self[place].changed > changes || self[place].published == nil
    }

    /// Whether no two have one address.
    private static func areDistinct(_ members: [PlainMember]) -> Bool {
        guard members.count > 1 else { return true }
        // Open addressing, at most half full; 0 is a free place.
        let bits = Int.bitWidth - members.count.leadingZeroBitCount + 1
        var places = [UInt32](repeating: 0, count: 1 << bits)
        for member in members {
            var place = Int(truncatingIfNeeded: (member.address &* 0x9E37_79B1) >> UInt32(32 - bits))
            while places[place] != 0 {
                guard places[place] != member.address else { return false }
                place = (place + 1) & (places.count - 1)
            }
            places[place] = member.address
        }
        return true
    }
}

extension PlainMember {
    /// Whether it is registered at a name itself, and not below it.
    func isAt(_ name: NameNode) -> Bool { place == name.number && !name.isGiven }
}
