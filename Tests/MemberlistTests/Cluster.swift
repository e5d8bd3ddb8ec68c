import Memberlist
import Simulation
import Testing

/// Helpers for building and inspecting a simulated cluster.
enum Cluster {
    /// Returns a cluster of `count` nodes that all know each other and have finished gossiping.
    static func formed(
        _ count: Int, seed: UInt64, timing: GossipTiming = .lan, dialect: Dialect = .plain,
        unixOffset: (Int) -> Milliseconds? = { _ in nil }
    ) throws -> GossipNetwork {
        var network = GossipNetwork(seed: seed)
        network.add(count: count, timing: timing, dialect: dialect, unixOffset: unixOffset)
        for number in 1..<count {
            network.join(number, through: 0)
            network.run(for: 10)
        }
        try #require(network.run(atMost: 30_000) { isFull($0, 0..<count) } != nil, "seed \(seed)")
        network.run(for: 5_000)
        return network
    }

    /// Returns whether each of these nodes has the expected number of peers.
    static func isFull(_ network: GossipNetwork, _ numbers: some Collection<Int>) -> Bool {
        numbers.allSatisfy { network.core($0).peerCount == numbers.count - 1 }
    }

    /// Returns whether these nodes see each other as alive and have no other peers.
    static func isHealthy(_ network: GossipNetwork, _ numbers: some Collection<Int>) -> Bool {
        isFull(network, numbers)
            && numbers.allSatisfy { viewer in numbers.allSatisfy { sees(network, viewer, $0) == .alive } }
    }

    static func sees(_ network: GossipNetwork, _ viewer: Int, _ other: Int) -> NodeState? {
        network.core(viewer).member(NodeName("n\(other)"))?.state
    }

    /// Returns the member that a record declares dead, if any.
    static func victim(_ record: GossipNetwork.Record) -> NodeName? {
        if case .failed(let member) = record.notice { member.name } else { nil }
    }
}
