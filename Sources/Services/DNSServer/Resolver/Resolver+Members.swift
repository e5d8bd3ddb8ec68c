package import DNSWire
package import RegistryStore

/// A registration at or below the queried name, together with its own name.
package struct NameMember {
    package let entry: Entry
    package private(set) var registration: Registration
    /// The leaf name. It is the SRV or MX target if the host is an address.
    package let name: [UInt8]
    /// For an instance of another site, the parent of its SRV target.
    var remoteTargets: [UInt8]?
    /// Whether it is an instance of another site, whose policy there has failover.
    var hasRemoteFailover: Bool = false

    package var isRemote: Bool { remoteTargets != nil }
    var firstLabel: [UInt8] { Array(name[1...].prefix(Int(name[0]))) }

    package init(entry: Entry, registration: Registration, name: [UInt8]) {
        (self.entry, self.registration, self.name) = (entry, registration, name)
    }

    init?(_ found: ViewTree.Found) {
        guard let registration = found.entry.registration else { return nil }
        self.init(entry: found.entry, registration: registration, name: found.name.name)
    }

    /// Returns a copy with the host replaced, or `self` if `host` is nil.
    package func moved(to host: ServiceHost?) -> NameMember {
        guard let host else { return self }
        var member: NameMember = self
        member.registration.host = host
        return member
    }

    /// The label count of the name, used by the group rule (`Resolver.grouped`) and for tie-breaking.
    var depth: Int { TreeName.labelCount(name) }

    /// The fields that SkyDNS compares to merge duplicates. It ignores the key, TTL, mail flag and group.
    package struct Identity: Hashable {
        let host: ServiceHost
        let port: Int
        let priority: Int?
        let weight: Int?
        let text: String
    }

    package var identity: Identity {
        Identity(
            host: registration.host, port: registration.port, priority: registration.srvPriority,
            weight: registration.srvWeight, text: registration.text)
    }

    /// Orders members by key, comparing labels from the root.
    static func precedes(_ a: NameMember, _ b: NameMember) -> Bool {
        let left = TreeName.labels(of: a.name)
        let right = TreeName.labels(of: b.name)
        for (x, y) in zip(left.reversed(), right.reversed()) where x != y { return x.lexicographicallyPrecedes(y) }
        return left.count < right.count
    }
}

extension Resolver {
    /// How long a sample of a large set is cached.
    package static let sampleMilliseconds: Int64 = 50

    /// Returns the registrations that a name resolves to (see `ViewTree.Scope`), in no particular order. Duplicates are
    /// merged, except in PTR queries.
    ///
    /// - Parameter types: A large set may omit the registrations that have none of these records. The default is the
    ///   query type, and an empty set omits none.
    package func members(
        below node: NameNode, filter: ViewTree.MemberFilter = ViewTree.MemberFilter(), types: Set<RRType>? = nil,
        _ lookup: inout Lookup
    ) -> [NameMember] {
        members(below: node, filter: filter, test: MemberTest(), types: types, &lookup)
    }

    /// The same for a name that returns only some of the registrations.
    ///
    /// - Parameters:
    ///   - id: Identifies the two functions, whose results for a large set are cached. The default is the query name.
    ///   - choose: Maps each registration, returning nil if it does not belong to the name.
    ///   - isEligible: Returns false for a member that the name must treat as unhealthy.
    package func members(
        below node: NameNode, filter: ViewTree.MemberFilter = ViewTree.MemberFilter(), id: [UInt8]? = nil,
        _ lookup: inout Lookup, choosing choose: (NameMember) -> NameMember?,
        eligible isEligible: (NameMember) -> Bool = { _ in true }
    ) -> [NameMember] {
        withoutActuallyEscaping(choose) { choose in
            withoutActuallyEscaping(isEligible) { isEligible in
                let test = MemberTest(id: id ?? lookup.queryName, choose: choose, isEligible: isEligible)
                return members(below: node, filter: filter, test: test, types: nil, &lookup)
            }
        }
    }

    private func members(
        below node: NameNode, filter: ViewTree.MemberFilter, test: MemberTest, types: Set<RRType>?,
        _ lookup: inout Lookup
    ) -> [NameMember] {
        guard lookup.hasStepsLeft else {
            lookup.markSampled()
            return []
        }
        guard canWalk(below: node, &lookup) else { return [] }
        guard let part = readTree(&lookup, { $0.members(below: node, filter: filter) }) else {
            lookup.hasLostName = true
            return []
        }
        if part.dependsOnOthers { lookup.depend(on: .anyChange) }
        let named: NamedService? = service(namedBy: node, lookup)
        if let named, named.policy.prefersLocal { readAbsentMembers(of: named, &lookup, choosing: test.choose) }
        if !part.isWhole,
            let chosen = groupedMembers(
                below: node, filter: filter, insteadOf: part.elements, policy: named?.policy, test: test,
                queried: RecordKinds(queried: types ?? [lookup.type]), &lookup)
        {
            lookup.notes?.find(chosen, at: node, named: view.read { $0.tree.ownName(of: node) }, of: nil)
            return lookup.type == .ptr ? chosen : Self.collapse(chosen)
        }
        if part.isLarge { lookup.markLarge() }
        if !part.isWhole { noteSample(of: node, &lookup) }
        let members: [NameMember] = part.elements.compactMap(NameMember.init)
        if let notes = lookup.notes {
            let (top, total) = readTree(&lookup) { ($0.ownName(of: node), $0.memberCount(of: node)) }
            notes.find(members, at: node, named: top, of: part.isWhole ? nil : total)
            if let (others, scope) = readTree(&lookup, { $0.hiddenMembers(below: node, filter: filter) }) {
                notes.hide(
                    others.compactMap(NameMember.init), by: scope, at: node, keeping: members,
                    hasSiteFailover: hasSiteFailover(at: node.name))
            }
            if filter.isOwnOnly, part.isWhole, total > members.count {
                let name = notes.text(node.name)
                notes.note(.name, "Registrations of the names below \(name) are omitted (--subtree-answers false).")
            }
        }
        var wanted: [NameMember] = []
        wanted.reserveCapacity(members.count)
        for found in members {
            guard let member = test.choose(found) else { continue }
            if test.isEligible(member) { wanted.append(member) } else { lookup.locality.absent.append(member) }
        }
        return lookup.type == .ptr ? wanted : Self.collapse(wanted)
    }

    /// Records that the response has only a sample of the registrations below a name. Its weights are unscaled if any
    /// registration of the whole set has an explicit weight, so that they do not change from sample to sample.
    package func noteSample(of node: NameNode, _ lookup: inout Lookup) {
        lookup.markSampled()
        if readTree(&lookup, { $0.hasExplicitWeights(below: node) }) { lookup.scalesWeights = false }
        if hasPolicies { lookup.sample = .init(service: service(namedBy: node, lookup)?.service) }
    }

    /// Merges duplicate members, keeping the one in the best condition, and then the one with the smallest key.
    package static func collapse(_ members: [NameMember]) -> [NameMember] {
        guard members.count > 1 else { return members }
        var positions: [NameMember.Identity: Int] = [:]
        positions.reserveCapacity(members.count)
        var selected: [NameMember] = []
        selected.reserveCapacity(members.count)
        for member in members {
            if let position = positions[member.identity] {
                let (new, old) = (member.entry.condition, selected[position].entry.condition)
                if new == old ? NameMember.precedes(member, selected[position]) : new < old {
                    selected[position] = member
                }
            } else {
                positions[member.identity] = selected.count
                selected.append(member)
            }
        }
        return selected
    }

    /// Applies SkyDNS's group rule: keeps the group of the shortest key and all ungrouped members. If the shortest keys
    /// have different groups, keeps everything.
    ///
    /// A group is an optional string in a registration. It keeps unrelated registrations below one name out of the same
    /// response.
    package static func grouped(_ members: [NameMember]) -> [NameMember] {
        guard members.contains(where: { !$0.registration.group.isEmpty }) else { return members }
        let sorted = members.map { (depth: $0.depth, member: $0) }
            .sorted { $0.depth != $1.depth ? $0.depth < $1.depth : NameMember.precedes($0.member, $1.member) }
        let group = sorted[0].member.registration.group
        if group.isEmpty { return members }
        var selected: [NameMember] = []
        for (depth, member) in sorted {
            let own = member.registration.group
            if depth == sorted[0].depth && !own.isEmpty && own != group { return members }
            if own.isEmpty || own == group { selected.append(member) }
        }
        return selected
    }

    /// Applies the group rule and records the omitted members in the explanation.
    func grouped(_ members: [NameMember], _ lookup: inout Lookup) -> [NameMember] {
        let selected = Self.grouped(members)
        if let notes = lookup.notes, selected.count < members.count { notes.group(members, selected) }
        return selected
    }

    func ttl(of member: NameMember) -> UInt32 {
        InstanceTTL(own: member.registration.ttl, of: member.entry).seconds(default: configuration.ttl)
    }
}
