import Memberlist
import Simulation
import Testing

@Suite("New addresses, and nodes that a cluster runs without")
struct StandingTests {
    private static let seeds: [UInt64] = [1, 2, 3, 4, 5]

    @discardableResult
    private static func start(_ name: Int, at address: Int, in network: inout GossipNetwork) -> Int {
        var settings = CoreSettings(name: NodeName("n\(name)"), address: GossipNetwork.address(address))
        (settings.followsAddresses, settings.reclaimAfter) = (true, 30_000)
        let number = network.add(settings)
        network.join(number, through: 0)
        return number
    }

    private static func cluster(_ count: Int, seed: UInt64) -> GossipNetwork {
        var network = GossipNetwork(seed: seed)
        for number in 0..<count { start(number, at: number, in: &network) }
        network.run(for: 10_000)
        return network
    }

    private static func lists(_ network: GossipNetwork, _ name: NodeName, at address: Int, on nodes: Range<Int>) -> Bool
    {
        nodes.allSatisfy {
            let member = network.core($0).member(name)
            return member?.state == .alive && member?.address == GossipNetwork.address(address)
        }
    }

    private static func everShutOut(_ network: GossipNetwork) -> Set<Int> {
        var nodes: Set<Int> = []
        for record in network.records {
            if case .standingChanged(let standing) = record.notice, standing.isShutOut { nodes.insert(record.node) }
        }
        return nodes
    }

    @Test("A killed node is accepted at a new address within seconds", arguments: [2, 3, 30], [0, 3_000, 15_000])
    func restart(count: Int, downtime: Int) {
        for seed in Self.seeds {
            var network = Self.cluster(count, seed: seed)
            let last = count - 1
            network.kill(last)
            network.run(for: Milliseconds(downtime))
            let moved = Self.start(last, at: 99, in: &network)
            network.run(for: 50)
            #expect(network.core(moved).standing.listedAt == GossipNetwork.address(last), "seed \(seed)")
            #expect(network.run(atMost: 8_000) { $0.core(moved).standing == Standing() } != nil, "seed \(seed)")
            #expect(Self.lists(network, NodeName("n\(last)"), at: 99, on: 0..<last), "seed \(seed)")
        }
    }

    @Test("Two nodes swap their addresses", arguments: seeds)
    func swap(seed: UInt64) {
        var network = Self.cluster(3, seed: seed)
        for number in [1, 2] { network.kill(number) }
        let moved = [Self.start(1, at: 2, in: &network), Self.start(2, at: 1, in: &network)]
        network.run(for: 12_000)
        for viewer in [0] + moved {
            #expect(Self.lists(network, "n1", at: 2, on: viewer..<viewer + 1))
            #expect(Self.lists(network, "n2", at: 1, on: viewer..<viewer + 1))
            #expect(network.core(viewer).standing == Standing())
        }
    }

    @Test("A second node with a member's name is shut out, and takes nothing from that member", arguments: seeds)
    func duplicate(seed: UInt64) {
        var network = Self.cluster(3, seed: seed)
        let twin = Self.start(2, at: 99, in: &network)
        #expect(network.run(atMost: 120_000) { !Self.lists($0, "n2", at: 2, on: 0..<3) } == nil)
        #expect(network.core(twin).standing == Standing(listedAt: GossipNetwork.address(2), isShutOut: true))
        #expect(Self.everShutOut(network) == [twin])
    }

    @Test("A node that advertises a dead address is shut out while it hears its peers", arguments: [2, 3], seeds)
    func unreachable(count: Int, seed: UInt64) {
        var network = Self.cluster(count, seed: seed)
        network.disconnect(GossipNetwork.address(1))
        #expect(network.run(atMost: 15_000) { $0.core(1).standing.isShutOut } != nil)
        #expect(network.run(atMost: 15_000) { Cluster.sees($0, 0, 1) == .dead } != nil)
        #expect(network.run(atMost: 120_000) { !$0.core(1).standing.isShutOut } == nil)
        #expect(Self.everShutOut(network) == [1])

        var alone = network
        alone.split([1], [0, 2])
        #expect(alone.run(atMost: 11_000) { $0.core(1).standing == Standing() } != nil)

        network.move(1, to: GossipNetwork.address(99))
        #expect(network.run(atMost: 15_000) { $0.core(1).standing == Standing() } != nil)
        #expect(Self.lists(network, "n1", at: 99, on: 0..<count))
    }

    @Test("Partitions, pauses and packet loss shut no node out", arguments: [2, 3, 12], seeds)
    func noFalseAlarm(count: Int, seed: UInt64) {
        var network = Self.cluster(count, seed: seed)
        for duration in [3_000, 15_000, 60_000] as [Milliseconds] {
            network.split(0..<count / 2, count / 2..<count)
            network.run(for: duration)
            network.heal()
            network.run(for: 30_000)
            network.pause(1)
            network.run(for: duration)
            network.resume(1)
            network.run(for: 30_000)
        }
        network.faults.lossPercent = 30
        network.run(for: 120_000)
        #expect(Self.everShutOut(network).isEmpty)
    }

    @Test("A late message about an earlier address does not move a failed member")
    func lateMessage() {
        var fixture = CoreFixture { $0.followsAddresses = true }
        fixture.hear(.alive(CoreFixture.alive("a", 5)), .dead(Accusation(incarnation: 5, node: "a", from: "b")))
        fixture.hear(.alive(CoreFixture.alive("a", 4, at: CoreFixture.sender)))
        #expect(fixture.state("a") == .dead)
    }
}
