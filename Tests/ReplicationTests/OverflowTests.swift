import RegistryStore
import Testing

@testable import Replication

@Suite("A node without room for the replicated state")
struct OverflowTests {
    private static let count = 60

    /// Returns three nodes, of which the first has written `count` instances and `small` has room for only some.
    private func overflowingCluster(lease: LeaseRequest, small: Int = 2) throws -> ReplicatorCluster {
        let net = try ReplicatorCluster(count: 1)
        var limits = RegistryLimits()
        limits.ceilings = MemoryCeilings(dividing: 24_000)
        for node in 1...2 { net.add(expectsPeers: false, limits: node == small ? limits : .init()) }
        net.updatePeers()
        try net.run(milliseconds: 500)
        for number in 0..<Self.count { try net.put("i\(number)", at: 0, lease: lease) }
        try net.run(milliseconds: 2_000)
        return net
    }

    @Test("It is not ready, pulls rarely, costs its peers nothing, and recovers after deletes")
    func recovers() throws {
        let net = try overflowingCluster(lease: .permanent)
        #expect(net[2].replicator.notReady?.contains("--memory-limit") == true)
        let pulls = net[2].replicator.counters.pulls
        try net.run(milliseconds: 10_000)
        #expect(net[2].replicator.lacksRoom && net[2].replicator.counters.pulls - pulls <= 5)
        for node in 0..<2 {
            #expect(net[node].replicator.notReady == nil && net.registry(node).counts().entries == Self.count)
        }
        let missing = (0..<Self.count).filter { !net.shows("i\($0)", at: 2) }.prefix(5)
        try #require(missing.count == 5)
        for number in 0..<Self.count where !missing.contains(number) { try net.delete("i\(number)", at: 1) }
        #expect(try net.run(atMost: 10_000) { net[2].replicator.notReady == nil && net.areEqual } != nil)
        #expect(net.registry(2).counts().entries == missing.count)
    }

    @Test("Restarted nodes that had rejected writes do not complete each other")
    func afterRestart() throws {
        let net = try ReplicatorCluster(count: 2) { $0.initialGaps = [.refusedEntries] }
        for node in 0..<2 { net.give(.peers([ReplicatorCluster.name(1 - node)], ready: []), to: node) }
        try net.run(milliseconds: 30_000)
        #expect(net[0].replicator.lacksRoom && net[1].replicator.lacksRoom)
        net.give(.declareComplete, to: 0)
        net.updatePeers()
        #expect(try net.run(atMost: 10_000) { !net[1].replicator.lacksRoom } != nil)
    }

    @Test("Empty nodes that know of it do not take themselves for a new cluster")
    func emptyPeers() throws {
        let net = try ReplicatorCluster(count: 1) { $0.initialGaps = [.refusedEntries] }
        for _ in 1...2 { net.add(expectsPeers: true) { $0.initialGaps = [.neverSynced] } }
        let names = (0..<3).map(ReplicatorCluster.name)
        for node in 0..<3 {
            net.give(.fullPeers(node == 0 ? [] : [names[0]]), to: node)
            net.give(.neverSyncedPeers(Array(names[1...])), to: node)
            net.give(.peers(names, ready: []), to: node)
        }
        try net.run(milliseconds: 30_000)
        #expect((1...2).allSatisfy { net[$0].replicator.phase == .ready && net[$0].replicator.hasNeverSynced })
        net.give(.declareComplete, to: 0)
        net.give(.fullPeers([]), to: 1)
        net.give(.peers(names, ready: names), to: 1)
        #expect(try net.run(atMost: 10_000) { !net[1].replicator.hasNeverSynced } != nil)
    }

    @Test("A later write that fits does not hide the missing ones")
    func missingWrites() throws {
        let net = try overflowingCluster(lease: .permanent)
        let present = try #require((0..<Self.count).first { net.shows("i\($0)", at: 2) })
        try net.delete("i\(present)", at: 0)
        try net.run(milliseconds: 10_000)
        #expect(net.registry(2).lacksRefusedWrites && !net.registry(1).lacksRefusedWrites)
    }

    @Test("Another node expires the leases of which it is the successor")
    func successor() throws {
        let names = (0..<3).map(ReplicatorCluster.name)
        let (small, other) = Rendezvous.successor(of: names[0], among: names) == names[1] ? (1, 2) : (2, 1)
        let net = try overflowingCluster(lease: .own(milliseconds: 10_000), small: small)
        net.give(.fullPeers([names[small]]), to: other)
        net.set(0, isUp: false)
        let elapsed = try net.run(atMost: 60_000) { net.registry(other).counts().entries == 0 }
        #expect(elapsed != nil && net[other].replicator.leaseManager.counts.expiredAsSuccessor > 0)
    }
}
