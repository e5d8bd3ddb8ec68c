import ClusterNode
import Foundation
import HTTPClient
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import regdns

@Suite("Warnings about an isolated node", .serialized)
struct IsolatedNodeTests {
    @Test(
        "The warning depends on whether the node has seeds, persists its peers, or had peers before",
        arguments: [
            (true, false, false, .noPeerResponds, nil), (true, true, true, .noPeerResponds, nil),
            (false, true, true, .noSeedsConfigured, nil), (false, true, false, nil, nil),
            (false, false, false, nil, .peersNotPersisted),
        ] as [(Bool, Bool, Bool, IsolationMonitor.Problem?, IsolationMonitor.Problem?)])
    func cases(
        hasPeerDiscovery: Bool, persistsPeers: Bool, knewPeers: Bool, alone: IsolationMonitor.Problem?,
        together: IsolationMonitor.Problem?
    ) {
        var watch = IsolationMonitor(
            hasPeerDiscovery: hasPeerDiscovery, persistsPeers: persistsPeers, knewPeers: knewPeers)
        // Each problem is logged once and shown while it lasts. A member that dies later is reported separately.
        var (logged, shown): ([IsolationMonitor.Problem?], [IsolationMonitor.Problem?]) = ([], [])
        for present in [1, 1, 3, 1] {
            logged.append(watch.check(present))
            shown.append(watch.problem)
        }
        #expect(logged == [alone, nil, together, nil])
        #expect(shown == [alone, alone, together, together])
    }

    @Test("A node without seeds warns once peers have joined, and those peers do not")
    func withoutSeeds() async throws {
        let first = try await ClusterNode("n1")
        #expect(try await !first.status().contains("--join"))
        let second = try await ClusterNode("n2", join: [first])
        _ = try await first.server.process.error(containing: "list all nodes in --join")
        #expect(try await first.status().contains("after a restart, names registered on other nodes get NXDOMAIN"))
        #expect(try await first.server.get("/readyz") == 200)
        try await second.waitForMembers([("n1", "alive"), ("n2", "alive")])
        #expect(try await !second.status().contains("--join"))
    }

    @Test("A node whose previous peers are gone starts and warns that it is alone")
    func forsaken() async throws {
        let folder = try TemporaryFolder()
        let port = try await FreePorts.take(1)[0]
        _ = try folder.write("gossip-peers.json", #"["127.0.0.1:\#(port)"]"#)
        let node = try await ClusterNode("n1", ["--data-dir", folder.path, "--join-timeout", "1s"])
        _ = try await node.server.process.error(containing: "no previous peer responds")
        #expect(try await node.server.get("/readyz") == 200)
        #expect(try await node.status().contains("list all nodes in --join"))
    }

    @Test("A gossip key mismatch is reported by both nodes")
    func wrongKey() async throws {
        let keys = ["HfE3cCvQSkCxyvJ/0d0z3JtNHqKAqdYTLsOLJzf3m1s=", "Ql0+ByJbJTPwOSXfMjCtgEYqV1x0s1lY9Zgk2mSxyhM="]
        let first = try await ClusterNode("n1", ["--gossip-key", keys[0]])
        let second = try await ClusterNode("n2", ["--gossip-key", keys[1]])
        #expect(try await second.sendRequest(.POST, "join", #"{"addresses":["\#(first.gossip)"]}"#).status == 502)
        for (node, line) in [(first, "gossip rejected from a peer"), (second, "gossip rejected by a peer")] {
            _ = try await node.server.process.error(containing: "\(line): the peer has a different gossip key")
            _ = try await eventually("\(node.name) reports the key mismatch") { () -> Bool? in
                try await node.status().contains("cannot decrypt gossip") ? true : nil
            }
        }
    }
}
