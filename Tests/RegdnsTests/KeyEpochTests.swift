import Memberlist
import Testing

@testable import ClusterNode

@Suite("Key epochs, and members that miss a key change")
struct KeyEpochTests {
    @Test("A node that is alone follows its clock, but not below an epoch that it has shared")
    func alone() {
        var follower = EpochFollower(floor: 0)
        #expect(follower.epoch(in: .init(current: 0, date: 900), now: 0) == 900)
        #expect(follower.epoch(in: .init(current: 900, date: 700), now: 1) == 700)
        #expect(follower.epoch(in: .init(current: 700, date: 700, peers: [701]), now: 2) == 701)
        #expect(follower.epoch(in: .init(current: 701, date: 0), now: 3) == 701)
    }

    @Test(
        "A member skips epochs only if its peers confirm the date and can follow",
        arguments: [(false, true, 700), (true, false, 701), (true, true, 900)] as [(Bool, Bool, UInt32)])
    func distantDate(isConfirmed: Bool, canSkip: Bool, expected: UInt32) {
        var follower = EpochFollower(floor: 0)
        let situation = EpochFollower.Situation(
            current: 700, date: 900, peers: [700], canPeersSkip: canSkip, doPeersConfirmDate: isConfirmed)
        #expect(follower.epoch(in: situation, now: 0) == 700)
        #expect(follower.epoch(in: situation, now: 5_000) == expected)
    }

    @Test("A cluster follows an outsider that stays ahead, unless that would strand a peer", arguments: [false, true])
    func outsider(canSkip: Bool) {
        var follower = EpochFollower(floor: 0)
        let situation = EpochFollower.Situation(
            current: 700, date: 700, peers: [700], canPeersSkip: canSkip, sighted: 900)
        for now in [0, 29_000] as [Milliseconds] { #expect(follower.epoch(in: situation, now: now) == 700) }
        #expect(follower.epoch(in: situation, now: 30_000) == (canSkip ? 900 : 700))
    }

    @Test("The latest 64 absent members are remembered for a week")
    func absentMembers() {
        var absent = AbsentMembers()
        for number in 100...164 { absent.add(NodeName("n\(number)"), now: 0) }
        absent.remove("n164")
        #expect(absent.names(now: 7 * 86_400_000 - 1) == (101...163).map { "n\($0)" })
        #expect(absent.names(now: 7 * 86_400_000).isEmpty)
    }
}
