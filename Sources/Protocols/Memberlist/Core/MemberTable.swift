/// All known members, including this node, in probe order.
struct MemberTable: Sendable {
    private(set) var members: [Member] = []
    private var indexByName: [NodeName: Int] = [:]

    var count: Int { members.count }

    subscript(name: NodeName) -> Member? { indexByName[name].map { members[$0] } }

    /// Modifies a member, if it exists.
    mutating func update(_ name: NodeName, _ change: (inout Member) -> Void) {
        guard let index = indexByName[name] else { return }
        change(&members[index])
    }

    /// Inserts a new member at a random index.
    mutating func insert(_ member: Member, _ random: inout some RandomNumberGenerator) {
        guard indexByName[member.name] == nil else { return }
        members.append(member)
        indexByName[member.name] = members.count - 1
        let other = Int.random(in: 0..<members.count, using: &random)
        guard other != members.count - 1 else { return }
        members.swapAt(other, members.count - 1)
        indexByName[members[other].name] = other
        indexByName[members[members.count - 1].name] = members.count - 1
    }

    /// Removes the members that match `isForgotten` and shuffles the rest.
    ///
    /// - Returns: The removed members.
    mutating func pruneAndShuffle(
        _ random: inout some RandomNumberGenerator, isForgotten: (Member) -> Bool
    ) -> [Member] {
        let dropped = members.filter(isForgotten)
        if !dropped.isEmpty { members.removeAll(where: isForgotten) }
        members.shuffle(using: &random)
        indexByName.removeAll(keepingCapacity: true)
        for (index, member) in members.enumerated() { indexByName[member.name] = index }
        return dropped
    }

    /// Returns up to `count` distinct random members.
    func pick(
        _ count: Int, _ random: inout some RandomNumberGenerator, where isWanted: (Member) -> Bool
    ) -> [Member] {
        var eligible = members.filter(isWanted)
        for index in 0..<min(count, eligible.count) {
            eligible.swapAt(index, Int.random(in: index..<eligible.count, using: &random))
        }
        return Array(eligible.prefix(count))
    }
}
