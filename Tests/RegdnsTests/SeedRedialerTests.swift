import Testing

@testable import ClusterNode
@testable import Memberlist

struct SeedRedialerTests {
    private func member(_ number: UInt8, _ state: NodeState = .alive, lacksSeeds: Bool = true) throws -> Member {
        var tags = GossipTags(origin: 1, version: "1")
        tags.lacksSeeds = lacksSeeds
        return Member(
            name: NodeName("n\(number)"), address: try #require(GossipAddress(ip: [10, 0, 0, number], port: 7946)),
            meta: tags.meta, versions: .plain, incarnation: 1, state: state, since: 0)
    }

    @Test(arguments: [NodeState.suspect, .dead, .left])
    func onlyAbsentMembersWithoutSeedsAreDialledForADay(state: NodeState) throws {
        var redialer = SeedRedialer()
        let (seed, other) = (try member(1), try member(2, lacksSeeds: false))
        #expect(redialer.targets(among: [seed, other], now: 0).isEmpty)
        #expect(redialer.targets(among: [try member(1, state)], now: 1) == [seed.address])
        #expect(redialer.targets(among: [], now: SeedRedialer.retention - 1) == [seed.address])
        #expect(redialer.targets(among: [], now: SeedRedialer.retention).isEmpty)
    }

    @Test func anAddressThatAnotherMemberHasIsForgotten() throws {
        var redialer = SeedRedialer()
        var successor = try member(2, lacksSeeds: false)
        successor.address = try member(1).address
        _ = redialer.targets(among: [try member(1)], now: 0)
        #expect(redialer.targets(among: [successor], now: 1).isEmpty)
        #expect(redialer.targets(among: [], now: 2).isEmpty)
    }

    @Test func theMostRecentlySeenAreDialled() throws {
        var redialer = SeedRedialer()
        let members = try (1...5).map { try member($0) }
        for gone in 0..<5 { _ = redialer.targets(among: Array(members[gone...]), now: Milliseconds(gone)) }
        #expect(redialer.targets(among: [], now: 5) == members[2...].reversed().map(\.address))
    }
}
