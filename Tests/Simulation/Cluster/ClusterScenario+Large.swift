import RegdnsTestKit

extension ClusterScenario {
    /// The fewest nodes that a large scenario can have, because each of its faults takes other nodes.
    package static let minLargeNodes = 20

    /// Generates a scenario for a large cluster with the server's default settings and one client per node.
    ///
    /// All nodes start together and run without faults for 30 s. Then, under 5 % packet loss, nodes restart, stall,
    /// fail for good and are cut off. The fault phase ends with a network partition of a third of the nodes, which
    /// lasts long enough for each side to declare the other dead and to expire its leases.
    package static func large(nodes: Int, seed: UInt64) -> ClusterScenario {
        var large = ClusterScenario(seed: seed)
        large.nodes = max(nodes, minLargeNodes)
        large.seeds = 5
        large.metadata = 90
        large.timing = .lan
        large.isSealed = true
        large.tick = 50
        large.page = 1_024
        large.warmUp = 30_000
        large.chaos = 70_000
        large.lease = 15_000
        large.renewing = large.nodes * 8 / 10
        large.permanent = large.nodes / 10
        large.putting = large.nodes / 25
        large.granted = large.nodes / 25
        large.contested = large.nodes / 50
        large.writers = ClusterResource.API.allCases.count
        large.checked = 3
        large.drawLargeFaults()
        return large
    }

    private mutating func drawLargeFaults() {
        var random = SeededRandom(seed: seed ^ 0x1a46_e5ca_1e)
        let partitionLength: Int64 = 45_000
        let partitionAt = calmAt - partitionLength
        faults = [ClusterFault(.loss, at: warmUp, length: partitionAt - warmUp, amount: 5)]
        // The nodes that the others join are spared, so that a restarted node finds the cluster.
        var victims = Array(seeds..<nodes).shuffled(using: &random)
        for kind in [ClusterFault.Kind.stop, .crash, .leave, .gone, .pause, .isolate, .cut] {
            for _ in 0..<max(nodes / 80, 1) {
                let at = warmUp + Int64(random.below(10_000))
                let length = 1_000 + Int64(random.below(Int(partitionAt - at) - 1_000))
                faults.append(
                    ClusterFault(kind, at: at, length: length, node: victims.removeLast(), other: random.below(seeds)))
            }
        }
        let everyThirdNode: Int64 = 0x1249_2492_4924_9249
        faults.append(ClusterFault(.split, at: partitionAt, length: partitionLength, amount: everyThirdNode))
        sortFaults()
    }
}
