import Memberlist
import RegistryStore
import Testing

@testable import Replication

@Suite("A node outside a running cluster")
struct ExclusionTests {
    private static let elsewhere = GossipAddress(10, 0, 0, 9, port: 7_946)

    @Test("A peer's old address for a node holds it back only while it starts")
    func listedElsewhere() throws {
        let cluster = try ReplicatorCluster(count: 2)
        let late = cluster.add(expectsPeers: true)
        for number in [0, late] { cluster.give(.standing(Standing(listedAt: Self.elsewhere)), to: number) }
        cluster.updatePeers()
        try cluster.run(milliseconds: 20_000)
        #expect(cluster[0].replicator.notReady == nil)
        #expect(cluster[late].replicator.notReady?.contains("10.0.0.9:7946") == true)
        cluster.give(.standing(Standing()), to: late)
        try cluster.run(milliseconds: 1_000)
        #expect(cluster[late].replicator.notReady == nil)
    }

    @Test("A node that is shut out gives way only to a ready peer")
    func shutOut() throws {
        let cluster = try ReplicatorCluster(count: 2)
        cluster.give(.standing(Standing(isShutOut: true)), to: 0)
        try cluster.run(milliseconds: 100)
        #expect(cluster[0].replicator.isReturning)
        cluster.give(.peers(["n1"], ready: []), to: 0)
        try cluster.run(milliseconds: 1_000)
        #expect(cluster[0].replicator.notReady == nil)
    }

    @Test("A rejected key holds back only a starting node, until it is declared complete")
    func rejectedKey() throws {
        let cluster = try ReplicatorCluster(count: 1)
        let late = cluster.add(expectsPeers: true)
        for number in [0, late] { cluster.give(.keyRejected(by: Self.elsewhere), to: number) }
        try cluster.run(milliseconds: 20_000)
        #expect(cluster[0].replicator.notReady == nil)
        #expect(cluster[late].replicator.notReady?.contains("another gossip key") == true)
        for event in [.declareComplete, .keyRejected(by: Self.elsewhere), .tick] as [ReplicatorEvent] {
            cluster.give(event, to: late)
        }
        #expect(cluster[late].replicator.notReady == nil)
    }

    @Test("Leases start when the node is ready, or after a minute next to a ready peer", arguments: [false, true])
    func leaseHold(hasPeer: Bool) throws {
        let cluster = try ReplicatorCluster(count: 1)
        let late = cluster.add(expectsPeers: true) { ($0.soloAfter, $0.minPeers) = (90_000, hasPeer ? 2 : 0) }
        if hasPeer { cluster.updatePeers() }
        try cluster.put("a", at: late, lease: .own(milliseconds: 10_000))
        try cluster.run(milliseconds: (hasPeer ? 60_000 : 90_000) + 9_000)
        #expect(cluster.shows("a", at: late))
        try cluster.run(milliseconds: 2_000)
        #expect(!cluster.shows("a", at: late))
    }

    @Test("A new address is taken only from the same interface, and is public only with a key")
    func newAddress() throws {
        var follower = try #require(AddressFollower(bind: GossipAddress(0, 0, 0, 0, port: 7_946), allowsPublic: false))
        let old = GossipAddress(10, 0, 0, 1, port: 7_946)
        func replacement(_ addresses: GossipAddress...) -> GossipAddress? {
            let bridge: AddressFollower.Interface = ("docker0", GossipAddress(172, 17, 0, 1, port: 0))
            return follower.replacement(for: old, among: [bridge] + addresses.map { (name: "eth0", address: $0) })
        }
        #expect(replacement(Self.elsewhere, old) == nil)
        #expect(replacement() == nil)
        #expect(replacement(GossipAddress(169, 254, 1, 1, port: 0), GossipAddress(203, 0, 113, 1, port: 0)) == nil)
        #expect(replacement(Self.elsewhere.with(port: 0)) == Self.elsewhere)
    }
}
