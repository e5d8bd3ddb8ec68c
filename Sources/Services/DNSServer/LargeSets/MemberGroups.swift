import RegistryStore

/// The members of a large set, grouped by what decides whether a response has them: priority, condition, locality and
/// record types. The cost of a selection depends on the number of groups, and a change touches only one member.
struct MemberGroups: Sendable {
    /// What the members of a group have in common.
    struct Traits: Hashable, Sendable {
        let candidate: InstanceSelection.Candidate
        let records: RecordKinds
        /// Whether they are directly below the name, and have neither a host name nor a SkyDNS group. Their address
        /// records then depend on nothing else.
        let isPlain: Bool
    }

    struct Member: Sendable {
        let entry: Entry
        fileprivate let id: ID
        fileprivate let endpoint: Int
        /// Meaningful only for a member with an IPv4 address.
        let address: UInt32
        let ttl: InstanceTTL
        let deadlineSlot: UInt32
        let weight: Float

        var treeIndex: ViewTree.Index { id.treeIndex }
    }

    struct Group: Sendable {
        let traits: Traits
        /// In no particular order.
        fileprivate(set) var members: [Member] = []
    }

    /// A name rarely has more than one registration.
    fileprivate struct ID: Hashable, Sendable {
        let treeIndex: ViewTree.Index
        var ordinal: UInt32 = 0
    }

    /// The approximate memory for one member, in bytes.
    static let memberBytes: Int = 112

    /// The groups by their number, including empty ones whose number is free.
    private var groups: [Group] = []
    private var freeNumbers: [Int] = []
    private var groupNumbers: [Traits: Int] = [:]
    private var positions: [ID: (group: UInt32, offset: UInt32)] = [:]
    /// The number of members by the 64-bit hash of their host and port, which is seeded for each process.
    private var endpoints: [Int: UInt32] = [:]

    /// The groups that have members. A change must copy a group whose result is still in use.
    var all: [Group] { groups.filter { !$0.members.isEmpty } }
    var count: Int { positions.count }
    /// Whether several members have the same host and port.
    var hasDuplicates: Bool { endpoints.count < count }

    func hasEndpoint(of registration: Registration) -> Bool { endpoints[Self.endpoint(of: registration)] != nil }

    mutating func insert(_ member: NameMember, at treeIndex: ViewTree.Index, _ traits: Traits) {
        let registration: Registration = member.registration
        var id = ID(treeIndex: treeIndex)
        while positions[id] != nil { id.ordinal += 1 }
        let group: Int = groupNumbers[traits] ?? addGroup(traits)
        let address: UInt32 = if case .ipv4(let address) = registration.host { address } else { 0 }
        let endpoint: Int = Self.endpoint(of: registration)
        endpoints[endpoint, default: 0] += 1
        positions[id] = (UInt32(group), UInt32(groups[group].members.count))
        groups[group].members.append(
            Member(
                entry: member.entry, id: id, endpoint: endpoint, address: address,
                ttl: InstanceTTL(own: registration.ttl, of: member.entry), deadlineSlot: member.entry.deadlineSlot,
                weight: Float(registration.unscaledWeight)))
    }

    mutating func removeMembers(at treeIndex: ViewTree.Index) {
        var id = ID(treeIndex: treeIndex)
        while let position = positions.removeValue(forKey: id) {
            let (group, offset): (Int, Int) = (Int(position.group), Int(position.offset))
            groups[group].members.swapAt(offset, groups[group].members.count - 1)
            let endpoint: Int = groups[group].members.removeLast().endpoint
            let left: UInt32 = (endpoints[endpoint] ?? 1) - 1
            endpoints[endpoint] = left == 0 ? nil : left
            if offset < groups[group].members.count { positions[groups[group].members[offset].id] = position }
            if groups[group].members.isEmpty {
                groupNumbers[groups[group].traits] = nil
                groups[group].members = []
                freeNumbers.append(group)
            }
            id.ordinal += 1
        }
    }

    private mutating func addGroup(_ traits: Traits) -> Int {
        let number: Int = freeNumbers.popLast() ?? groups.count
        if number == groups.count {
            groups.append(Group(traits: traits))
        } else {
            groups[number] = Group(traits: traits)
        }
        groupNumbers[traits] = number
        return number
    }

    private static func endpoint(of registration: Registration) -> Int {
        var hasher = Hasher()
        hasher.combine(registration.host)
        hasher.combine(registration.port)
        return hasher.finalize()
    }
}

extension [MemberGroups.Group] {
    var memberCount: Int { reduce(0) { $0 + $1.members.count } }

    /// Returns all members, or a random sample of `limit` in which each group has its share.
    func sample(limit: Int) -> [ArraySlice<MemberGroups.Member>] {
        let total: Int = memberCount
        guard total > limit else { return map { $0.members[...] } }
        // The random start gives the members of small groups their chance too.
        var passed: Int = .random(in: 0..<total)
        return flatMap { group -> [ArraySlice<MemberGroups.Member>] in
            let before: Int = passed / total
            passed += group.members.count * limit
            let share: Int = passed / total - before
            let first: ArraySlice<MemberGroups.Member> = group.members.dropFirst(.random(in: group.members.indices))
            return [first.prefix(share), group.members.prefix(Swift.max(0, share - first.count))]
        }
    }
}
