/// Derives the member list from successive observations. Gossip forgets a failed node after 30 seconds, but Consul
/// lists it for days.
struct MemberHistory {
    /// The most members to list. Beyond it, those that have been gone the longest are forgotten.
    static let maxMembers = 4_096
    /// How long a member that has left stays in the list, in milliseconds, as in Consul.
    static let leftMilliseconds: Int64 = 24 * 3_600_000

    /// The members by name, with the time at which each failed or left.
    private var known: [String: (member: ConsulMember, goneSince: Int64?)] = [:]

    func status(of name: String) -> ConsulMember.Status? { known[name]?.member.status }

    /// Returns the other members, in no particular order.
    ///
    /// - Parameters:
    ///   - observed: The other members as they are now. One that is missing has failed.
    ///   - records: The members' records, by name.
    ///   - now: Monotonic milliseconds.
    mutating func update(_ observed: [ConsulMember], records: [String: MemberRecord], now: Int64) -> [ConsulMember] {
        var current = known.mapValues(\.member)
        for name in current.keys where current[name]?.status == .alive { current[name]?.status = .failed }
        for var member in observed {
            if member.status == .failed, status(of: member.name) == .left { member.status = .left }
            current[member.name] = member
        }
        let previous = known
        known = [:]
        for (name, var member) in current {
            if let record = records[name] { (member.address, member.meta) = (record.address, record.meta) }
            guard member.status != .alive else {
                known[name] = (member, nil)
                continue
            }
            let removal = records[name]?.removal
            if removal != nil { member.status = .left }
            // A failed member that is forced to leave is listed for the full time of one that has left.
            let since = previous[name].flatMap { $0.member.status == member.status ? $0.goneSince : nil } ?? now
            let retention = member.status == .left ? Self.leftMilliseconds : AgentFailures.reapMilliseconds
            if removal != .pruned, now - since < retention { known[name] = (member, since) }
        }
        if known.count > Self.maxMembers {
            let oldestFirst = known.sorted { $0.value.goneSince ?? .max < $1.value.goneSince ?? .max }
            for (name, _) in oldestFirst.prefix(known.count - Self.maxMembers) { known[name] = nil }
        }
        return known.values.map(\.member)
    }
}
