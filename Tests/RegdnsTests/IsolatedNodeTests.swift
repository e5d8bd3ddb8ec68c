import Foundation
import HTTPClient
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import regdns

@Suite("Warnings about an isolated node", .serialized)
struct IsolatedNodeTests {
    @Test("A node whose previous peers are gone starts and warns that it is alone")
    func forsaken() async throws {
        let folder = try TemporaryFolder()
        let port = try await FreePorts.take(1)[0]
        _ = try folder.write("gossip-peers.json", #"["127.0.0.1:\#(port)"]"#)
        let node = try await ClusterNode("n1", ["--data-dir", folder.path, "--join-timeout", "1s"])
        _ = try await node.server.process.error(containing: "no seed nodes are configured")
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
