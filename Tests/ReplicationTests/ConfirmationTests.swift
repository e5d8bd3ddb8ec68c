import RegistryStore
import Testing

@testable import Replication

@Suite("Who vouches for a starting node's data")
struct ConfirmationTests {
    /// Returns a cluster whose node 0 is unreachable, and whose node 1 has just started.
    private func started(expectsPeers: Bool = true, _ configure: (inout ReplicatorSettings) -> Void = { _ in }) throws
        -> ReplicatorCluster
    {
        let net = try ReplicatorCluster(count: 1)
        try net.put("a", at: 0, lease: .permanent)
        net.set(0, isUp: false)
        net.add(expectsPeers: expectsPeers, configure)
        net.updatePeers()
        return net
    }

    private func expectSync(_ net: ReplicatorCluster) throws {
        net.set(0, isUp: true)
        #expect(net[1].replicator.confirmation == .awaited)
        #expect(try net.run(atMost: 1_000) { net[1].replicator.confirmation == .synced } != nil)
        #expect(net.shows("a", at: 1))
        net.set(0, isUp: false)
        try net.run(milliseconds: 1_000)
        #expect(net[1].replicator.confirmation == .synced)
    }

    @Test("Only a node whose data was once confirmed stops waiting, after five minutes", arguments: [false, true])
    func timeout(hasNeverSynced: Bool) throws {
        let net = try started { $0.initialGaps = hasNeverSynced ? [.neverSynced] : [] }
        try net.run(milliseconds: 299_000)
        #expect(net[1].replicator.notReady == nil && net[1].replicator.confirmation == .awaited)
        try net.run(milliseconds: 2_000)
        #expect(net[1].replicator.confirmation == (hasNeverSynced ? .awaited : .overdue))
        try expectSync(net)
    }

    @Test("A node that meets a running cluster waits for the sync", arguments: [DataConfirmation.presumed, .declared])
    func meetingACluster(initial: DataConfirmation) throws {
        let net = try started(expectsPeers: false) { $0.initialConfirmation = initial }
        try net.run(milliseconds: 1_000)
        #expect(net[1].replicator.confirmation == initial)
        try expectSync(net)
    }

    @Test("A node that joins does not restrict the first node")
    func newcomer() throws {
        let net = try ReplicatorCluster(count: 1)
        net.add(expectsPeers: true) { $0.initialGaps = [.neverSynced] }
        net.updatePeers()
        #expect(try net.run(atMost: 15_000) { net[0].replicator.confirmation != .presumed } != nil)
        #expect(net[0].replicator.confirmation == .synced)
    }

    @Test("Seeds that name only the node itself do not outweigh a peer", arguments: [false, true])
    func ownSeeds(hasPeer: Bool) throws {
        let net = try started { $0.initialGaps = [.neverSynced] }
        net.set(0, isUp: hasPeer)
        net.give(.expectNoPeers, to: 1)
        #expect(net[1].replicator.confirmation == (hasPeer ? .awaited : .presumed))
    }
}
