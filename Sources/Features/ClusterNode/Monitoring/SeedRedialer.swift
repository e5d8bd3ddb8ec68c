import Memberlist

/// Chooses the absent members that are dialled every second: those that know no seeds. Such a node may restart without
/// any knowledge of its cluster, and then denies live names until a peer reaches it.
struct SeedRedialer: Sendable {
    /// How long a member is dialled after it was last seen. The seeds in `--join` are then still dialled every 30 s.
    static let retention: Milliseconds = 86_400_000
    /// The most members that are dialled. A dial can take ten seconds, and the node's other dials need room.
    static let limit: Int = 3

    private var seeds: [NodeName: (address: GossipAddress, seenAt: Milliseconds)] = [:]

    /// Records the other members, and returns the addresses to dial now, the most recently seen first.
    mutating func targets(among members: [Member], now: Milliseconds) -> [GossipAddress] {
        let alive: [Member] = members.filter { $0.state == .alive }
        for member in alive { seeds[member.name] = PeerTags(member).lacksSeeds ? (member.address, now) : nil }
        let taken: Set<GossipAddress> = Set(alive.map(\.address))
        let names: Set<NodeName> = Set(alive.map(\.name))
        let absent = seeds.filter { !names.contains($0.key) }.sorted { $0.value.seenAt > $1.value.seenAt }
        var targets: [GossipAddress] = []
        for (name, seed) in absent {
            if targets.count < Self.limit, now - seed.seenAt < Self.retention, !taken.contains(seed.address) {
                targets.append(seed.address)
            } else {
                seeds[name] = nil
            }
        }
        return targets
    }
}
