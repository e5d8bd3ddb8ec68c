import RegistryStore
import Testing

@testable import Replication

/// Tests when overdue leases are preserved, for how long, and how they finally expire.
struct PreservationTests {
    private static func makeManager(_ members: [String] = ["a", "b", "c"], node: String? = nil) -> LeaseManager {
        LeaseManagerTests.makeManager(members, node: node ?? members[0], preservation: Preservation())
    }

    private static func moment(_ milliseconds: Int64) -> Moment { LeaseManagerTests.moment(milliseconds) }

    private static func due(_ ids: ClosedRange<Int64>, service: String? = nil, of count: Int = 0) -> [DueLease] {
        LeaseManagerTests.due(ids, service: service, of: count)
    }

    /// Returns the leases that the effects expire.
    private static func expired(_ effects: [LeaseEffect]) -> [LeaseID] {
        effects.flatMap { effect in if case .expire(let ids, _) = effect { ids } else { [LeaseID]() } }
    }

    @Test("Owned leases are preserved when many are overdue, and expire when few are")
    func preservesOwn() {
        var leaseManager = Self.makeManager()
        let many = LeaseEvent.due(Self.due(1...16), ownCount: 100)
        #expect(Self.expired(leaseManager.step(many, now: Self.moment(0))).isEmpty)
        #expect(leaseManager.counts.preserved == 16)
        // All but two clients are back. Those two may expire after a minute.
        let few = LeaseEvent.due(Self.due(1...2), ownCount: 100)
        #expect(Self.expired(leaseManager.step(few, now: Self.moment(30_000))).isEmpty)
        #expect(Self.expired(leaseManager.step(few, now: Self.moment(61_000))) == [LeaseID(1), LeaseID(2)])
        var other = Self.makeManager()
        let share = LeaseEvent.due(Self.due(1...15), ownCount: 100)
        #expect(Self.expired(other.step(share, now: Self.moment(0))) == (1...15).map { LeaseID($0) })
        var small = Self.makeManager()
        let five = LeaseEvent.due(Self.due(1...5), ownCount: 5)
        #expect(Self.expired(small.step(five, now: Self.moment(0))) == (1...5).map { LeaseID($0) })
    }

    @Test("After an hour, preserved leases expire at the per-service rate, except the last of a service")
    func preservedForLong() {
        var leaseManager = Self.makeManager()
        let all = Self.due(1...1, service: "lonely", of: 1) + Self.due(2...41, service: "s", of: 40)
        #expect(Self.expired(leaseManager.step(.due(all, ownCount: 41), now: Self.moment(0))).isEmpty)
        #expect(Self.expired(leaseManager.step(.due(all, ownCount: 41), now: Self.moment(3_599_999))).isEmpty)
        let hour = leaseManager.step(.due(all, ownCount: 41), now: Self.moment(3_600_000))
        #expect(Self.expired(hour) == (2...7).map { LeaseID($0) })
        let rest = Self.due(1...1, service: "lonely", of: 1) + Self.due(8...41, service: "s", of: 34)
        #expect(Self.expired(leaseManager.step(.due(rest, ownCount: 35), now: Self.moment(3_630_000))).isEmpty)
        let next = leaseManager.step(.due(rest, ownCount: 35), now: Self.moment(3_660_000))
        #expect(Self.expired(next) == (8...12).map { LeaseID($0) })
        let last = Self.due(1...1, service: "lonely", of: 1) + Self.due(41...41, service: "s", of: 1)
        var small = Self.makeManager()
        _ = small.step(.due(all, ownCount: 41), now: Self.moment(0))
        _ = small.step(.due(all, ownCount: 41), now: Self.moment(3_600_000))
        #expect(Self.expired(small.step(.due(last, ownCount: 2), now: Self.moment(3_600_001))).isEmpty)
    }

    @Test("Only a percentage of a service's instances expires per minute")
    func serviceRate() {
        var leaseManager = Self.makeManager()
        let first = LeaseEvent.due(Self.due(1...60, service: "s", of: 100), ownCount: 1000)
        #expect(Self.expired(leaseManager.step(first, now: Self.moment(0))) == (1...15).map { LeaseID($0) })
        let second = LeaseEvent.due(Self.due(16...60, service: "s", of: 85), ownCount: 1000)
        #expect(Self.expired(leaseManager.step(second, now: Self.moment(30_000))).isEmpty)
        #expect(Self.expired(leaseManager.step(second, now: Self.moment(60_000))).count == 12)
    }

    @Test("A lease with several instances expires as a whole, and all of them count towards the rate")
    func instancesOfOneLease() {
        var leaseManager = Self.makeManager()
        var leases = Self.due(1...4, service: "s", of: 20)
        for index in leases.indices { leases[index].instances = 3 }
        let event = LeaseEvent.due(leases, ownCount: 1000)
        #expect(
            Self.expired(leaseManager.step(event, now: Self.moment(0))) == [LeaseID(1)],
            "a second one would make six of five")
        for index in leases.indices { leases[index].instances = 9 }
        var other = Self.makeManager()
        let long = LeaseEvent.due(leases, ownCount: 1000)
        #expect(Self.expired(other.step(long, now: Self.moment(0))) == [LeaseID(1)])
    }

    @Test("A lease is marked and counted as preserved only once")
    func preservedOnce() {
        var leaseManager = Self.makeManager()
        var leases = Self.due(1...7)
        let retained = leaseManager.step(.due(leases, ownCount: 10), now: Self.moment(0))
        #expect(retained == [.preserve((1...7).map { LeaseID($0) }, of: "a")])
        for index in leases.indices { leases[index].isPreserved = true }
        #expect(leaseManager.preserves)
        for time in stride(from: Int64(1_000), to: 300_000, by: 1_000) {
            let event = LeaseEvent.due(leases, ownCount: 10, preservedCount: 7)
            #expect(leaseManager.step(event, now: Self.moment(time)).isEmpty)
        }
        #expect(leaseManager.counts.preserved == 7)
        // Two leases are renewed. Five is below the threshold, whichever of them are due now.
        let five = LeaseEvent.due(Array(leases[..<2]), ownCount: 10, preservedCount: 5)
        #expect(leaseManager.step(five, now: Self.moment(300_000)) == [.expire([LeaseID(1), LeaseID(2)], of: "a")])
        #expect(!leaseManager.preserves)
    }

    @Test("Leases that come due one at a time do not end preservation")
    func staggered() {
        var leaseManager = Self.makeManager()
        // Twenty leases become overdue within a second. The first five are below the threshold.
        for id in 1...20 as ClosedRange<Int64> {
            let event = LeaseEvent.due(Self.due(id...id), ownCount: 20, preservedCount: max(0, Int(id) - 6))
            #expect(Self.expired(leaseManager.step(event, now: Self.moment(id * 50))).isEmpty == (id > 5), "\(id)")
        }
        // Each one comes due again every second, separately.
        for second in 1...200 as ClosedRange<Int64> {
            for id in 6...20 as ClosedRange<Int64> {
                var lease = Self.due(id...id)
                lease[0].isPreserved = true
                let event = LeaseEvent.due(lease, ownCount: 15, preservedCount: 15)
                #expect(leaseManager.step(event, now: Self.moment(second * 1_000 + id * 50)).isEmpty)
            }
        }
    }

    @Test("Preservation ends when clients return, even with nothing due, and the next one starts afresh")
    func pauseEnds() {
        var leaseManager = Self.makeManager()
        _ = leaseManager.step(.due(Self.due(1...16), ownCount: 16), now: Self.moment(0))
        #expect(leaseManager.preserves)
        _ = leaseManager.step(.due([], ownCount: 16), now: Self.moment(59_999))
        #expect(leaseManager.preserves)
        _ = leaseManager.step(.due([], ownCount: 16), now: Self.moment(60_000))
        #expect(!leaseManager.preserves)
        let again = LeaseEvent.due(Self.due(1...16), ownCount: 16)
        #expect(Self.expired(leaseManager.step(again, now: Self.moment(7_200_000))).isEmpty)
        #expect(Self.expired(leaseManager.step(again, now: Self.moment(10_799_999))).isEmpty)
        #expect(Self.expired(leaseManager.step(again, now: Self.moment(10_800_000))).count == 16)
    }

    @Test("When many members disappear, their leases are preserved until members return or an hour passes")
    func preservesOrphans() {
        let members = (0..<10).map { "n\($0)" }
        var leaseManager = Self.makeManager(members)
        _ = leaseManager.step(.members(Array(members[..<6])), now: Self.moment(0))
        #expect(leaseManager.preserves)
        let due = Self.due(1...3)
        func end(_ leaseManager: inout LeaseManager, _ time: Int64) -> [LeaseID] {
            Self.expired(leaseManager.expireOrPreserve([("n9", due)], own: nil, now: time))
        }
        let ids = (1...3).map { LeaseID($0) }
        // Long leases become overdue long after the members disappeared.
        for time in [1_000, 59_000, 600_000, 3_599_999] as [Int64] {
            #expect(end(&leaseManager, time).isEmpty)
        }
        var healed = leaseManager
        #expect(end(&leaseManager, 3_600_000) == ids)
        #expect(!leaseManager.preserves)
        // With one of four back, three of ten are missing.
        _ = healed.step(.members(Array(members[..<7])), now: Self.moment(700_000))
        #expect(!healed.preserves)
        #expect(end(&healed, 700_000) == ids)
        // Three of ten do not exceed 30 %, and neither do four that disappear in different windows.
        var other = Self.makeManager(members)
        _ = other.step(.members(Array(members[..<7])), now: Self.moment(0))
        #expect(end(&other, 1000) == ids)
        _ = other.step(.members(Array(members[..<6])), now: Self.moment(60_000))
        #expect(!other.preserves)
        // A member that disappears twice counts once.
        var flapping = Self.makeManager(Array(members[..<5]))
        for time in 0..<4 {
            let count = time.isMultiple(of: 2) ? 4 : 5
            _ = flapping.step(.members(Array(members[..<count])), now: Self.moment(Int64(time) * 1_000))
        }
        #expect(!flapping.preserves)
        // A node that loses all peers preserves their leases for an hour.
        var alone = Self.makeManager(["n0", "n9"])
        _ = alone.step(.members(["n0"]), now: Self.moment(0))
        #expect(end(&alone, 1000).isEmpty)
        #expect(end(&alone, 600_000).isEmpty)
        #expect(end(&alone, 3_700_000) == ids)
    }

    @Test("A successor stops preserving an owner's leases when the owner returns")
    func homeBack() throws {
        let successor = try #require(Rendezvous.successor(of: "d", among: ["a", "b"]))
        var leaseManager = Self.makeManager(["a", "b", "d"], node: successor)
        let leases = [LeaseManagerTests.lease(1, ownerNode: "d", length: 1_000)]
        _ = leaseManager.step(.members(["a", "b"]), now: Self.moment(0), leases)
        #expect(leaseManager.step(.tick, now: Self.moment(11_000), leases).contains(.preserve([LeaseID(1)], of: "d")))
        var anotherTime = leaseManager
        #expect(leaseManager.step(.members(["a", "b", "d"]), now: Self.moment(11_100)) == [.endPreserving(of: "d")])
        // It also stops when other nodes have expired or adopted the leases.
        #expect(anotherTime.step(.members(["a", "b"]), now: Self.moment(11_100)) == [.endPreserving(of: "d")])
        #expect(anotherTime.step(.members(["a", "b"]), now: Self.moment(11_200)).isEmpty)
    }

    @Test("Preserved leases are marked in the registry, and renewal clears the mark")
    func marks() throws {
        let net = try ReplicatorCluster(count: 1) { $0.preservation = Preservation() }
        let registry = net.registry(0)
        for index in 0..<7 { try net.put("i\(index)", at: 0, lease: .own(milliseconds: 10_000)) }
        try net.run(milliseconds: 11_000)
        #expect(registry.counts().instances == 7)
        #expect(registry.deadlines.preservedCount == 7)
        #expect(net[0].replicator.leaseManager.counts.preserved == 7)
        try net.run(milliseconds: 100_000)
        #expect(registry.deadlines.preservedCount == 7, "the leases are still preserved over a minute later")
        for index in 0..<7 { try registry.renew(namespace: .default, id: "i\(index)") }
        #expect(registry.deadlines.preservedCount == 0)
        try net.run(milliseconds: 100)
        #expect(net[0].replicator.leaseManager.preserves == false)
    }
}
