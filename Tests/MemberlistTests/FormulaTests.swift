import Memberlist
import RegdnsTestKit
import Testing

/// Checks the formulas against values from memberlist's documentation and from measurements.
@Suite struct FormulaTests {
    @Test(
        "The suspicion timeout of five LAN nodes shrinks with each confirmation",
        arguments: zip([0, 1, 2, 3] as [Int], [24_000, 11_381, 4_000, 4_000] as [Milliseconds]))
    func suspicion(confirmations: Int, expected: Milliseconds) {
        #expect(GossipFormulas.minSuspicionTimeout(.lan, nodes: 5) == 4_000)
        #expect(
            GossipFormulas.suspicion(min: 4_000, max: 24_000, confirmations: confirmations, wanted: 2) == expected)
    }

    @Test("The suspicion timeout is the minimum when no confirmations are required")
    func unconfirmed() {
        #expect(GossipFormulas.suspicion(min: 4_000, max: 24_000, confirmations: 0, wanted: 0) == 4_000)
    }

    @Test(
        "The minimum suspicion timeout grows with the cluster size",
        arguments: [(1, 4_000), (10, 4_000), (32, 6_020), (64, 7_224), (1_000, 12_000)] as [(Int, Milliseconds)])
    func shortest(nodes: Int, expected: Milliseconds) {
        #expect(GossipFormulas.minSuspicionTimeout(.lan, nodes: nodes) == expected)
    }

    @Test(
        "The transmit limit grows with the cluster size",
        arguments: [(1, 4), (9, 4), (10, 8), (99, 8), (100, 12), (999, 12), (1_000, 16)])
    func copies(nodes: Int, expected: Int) {
        #expect(GossipFormulas.transmitLimit(multiplier: 4, nodes: nodes) == expected)
    }

    @Test(
        "The push/pull interval grows in large clusters",
        arguments: [(5, 30_000), (32, 30_000), (33, 60_000), (64, 60_000), (65, 90_000), (128, 90_000)]
            as [(Int, Milliseconds)])
    func pushPull(nodes: Int, expected: Milliseconds) {
        #expect(GossipFormulas.pushPullInterval(30_000, nodes: nodes) == expected)
    }

    @Test("The timing presets match memberlist's")
    func timers() {
        let lan = GossipTiming.lan
        let wan = GossipTiming.wan
        let local = GossipTiming.local
        #expect([lan.probeInterval, local.probeInterval, wan.probeInterval] == [1_000, 1_000, 5_000])
        #expect([lan.probeTimeout, local.probeTimeout, wan.probeTimeout] == [500, 200, 3_000])
        #expect([lan.indirectHelpers, local.indirectHelpers, wan.indirectHelpers] == [3, 1, 3])
        #expect([lan.gossipInterval, local.gossipInterval, wan.gossipInterval] == [200, 100, 500])
        #expect([lan.gossipNodes, local.gossipNodes, wan.gossipNodes] == [3, 3, 4])
        // memberlist uses 2 on loopback. See `GossipTiming.local`.
        #expect([lan.retransmitMultiplier, local.retransmitMultiplier, wan.retransmitMultiplier] == [4, 4, 4])
        #expect([lan.suspicionMultiplier, local.suspicionMultiplier, wan.suspicionMultiplier] == [4, 3, 6])
        #expect([lan.suspicionMaxMultiplier, local.suspicionMaxMultiplier, wan.suspicionMaxMultiplier] == [6, 6, 6])
        #expect([lan.pushPullInterval, local.pushPullInterval, wan.pushPullInterval] == [30_000, 15_000, 60_000])
        #expect([lan.gossipToDead, local.gossipToDead, wan.gossipToDead] == [30_000, 15_000, 60_000])
        #expect([lan.streamTimeout, local.streamTimeout, wan.streamTimeout] == [10_000, 1_000, 30_000])
    }

    @Test(
        "A suspect is declared dead at the time that the formula gives",
        arguments: [(0, 24_000), (1, 11_381), (2, 4_000)] as [(Int, Milliseconds)])
    func ends(confirmations: Int, expected: Milliseconds) throws {
        var fixture = CoreFixture()
        fixture.know("a", "b", "c", "d")
        fixture.hear(.suspect(Accusation(incarnation: 1, node: "a", from: "b")))
        let start = fixture.now
        let confirming: [NodeName] = ["c", "d"]
        for accuser in confirming.prefix(confirmations) {
            fixture.hear(.suspect(Accusation(incarnation: 1, node: "a", from: accuser)))
            // A repeated accuser does not count as a confirmation.
            fixture.hear(.suspect(Accusation(incarnation: 1, node: "a", from: accuser)))
            fixture.hear(.suspect(Accusation(incarnation: 1, node: "a", from: "b")))
        }
        // Ack the probes, or this node would add its own confirmation.
        fixture.runAnsweringProbes(for: expected - 1)
        #expect(fixture.state("a") == .suspect)
        fixture.runAnsweringProbes(for: start + expected - fixture.now)
        #expect(fixture.state("a") == .dead)
    }
}
