import Memberlist

/// Nodes in this process.
struct Cluster: Sendable {
    var nodes: [BenchNode] = []

    static func place(_ cluster: Int, _ number: Int) -> GossipAddress {
        GossipAddress(127, 2, UInt8(cluster + 1), UInt8(number + 1), port: 0)
    }

    mutating func add(_ cluster: Int, _ number: Int, _ options: Options) async throws {
        nodes.append(
            try await BenchNode.start(
                "n\(cluster)-\(number)", at: Self.place(cluster, number),
                replicates: options.replicates))
    }

    /// Starts a fully connected cluster. Every node joins the first one twice, because the first node knows all members
    /// only after the first round.
    static func form(_ cluster: Int, _ options: Options) async throws -> Cluster {
        var formed = Cluster()
        for number in 0..<options.nodes { try await formed.add(cluster, number, options) }
        for _ in 0..<2 {
            for node in formed.nodes.dropFirst() { try await node.dial(formed.nodes[0]) }
        }
        guard try await formed.untilFull(options.nodes, within: 120) != nil else {
            throw Stuck(description: "the views of \(options.nodes) nodes did not fill within two minutes")
        }
        return formed
    }

    /// Waits until every node sees `count` members.
    ///
    /// - Returns: The elapsed seconds, or nil on timeout.
    func untilFull(_ count: Int, within patience: Double) async throws -> Double? {
        let began = now()
        while now() - began < patience {
            if nodes.allSatisfy({ node in node.sight.see { $0.members.count } == count }) { return now() - began }
            try await pause(0.02)
        }
        return nil
    }

    /// Stops all nodes concurrently, so that none declares the others dead.
    func stop() async {
        await withDiscardingTaskGroup { group in
            for node in nodes { group.addTask { await node.stop() } }
        }
    }

    /// The number of leave and failure events, summed over all nodes.
    var deaths: Int { nodes.reduce(0) { sum, node in sum + node.sight.see { $0.deaths } } }

    /// The sorted times, in milliseconds, that the nodes other than `by` took to learn of a change.
    func times(besides by: Int, since at: Double, _ heard: (Observations.Content) -> Double?) -> [Double] {
        nodes.enumerated().compactMap { number, node in
            guard number != by, let when = node.sight.see({ heard($0) }), when >= at else { return nil }
            return (when - at) * 1_000
        }.sorted()
    }
}
