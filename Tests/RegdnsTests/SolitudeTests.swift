import Foundation
import RegdnsTestKit
import Testing

@testable import regdns

@Suite("A node that is alone, or would be after a restart", .serialized)
struct SolitudeTests {
    @Test(
        "What is said of who was told of others, remembers them, or knew some",
        arguments: [
            (true, false, false, .nobodyAnswers, nil), (true, true, true, .nobodyAnswers, nil),
            (false, true, true, .nobodyIsNamed, nil), (false, true, false, nil, nil),
            (false, false, false, nil, .willForget),
        ] as [(Bool, Bool, Bool, SolitudeWatch.Trouble?, SolitudeWatch.Trouble?)])
    func cases(
        isTold: Bool, remembers: Bool, knewPeers: Bool, alone: SolitudeWatch.Trouble?, together: SolitudeWatch.Trouble?
    ) {
        var watch = SolitudeWatch(isTold: isTold, remembers: remembers, knewPeers: knewPeers)
        // Told once, shown as long as it lasts; who dies later is shown by name.
        var (told, shown): ([SolitudeWatch.Trouble?], [SolitudeWatch.Trouble?]) = ([], [])
        for present in [1, 1, 3, 1] {
            told.append(watch.look(present))
            shown.append(watch.trouble)
        }
        #expect(told == [alone, nil, together, nil])
        #expect(shown == [alone, alone, together, together])
    }

    @Test("A node that was told of nobody says so once others are there, and the others do not")
    func untold() async throws {
        let first = try await ClusterNode("n1")
        #expect(try await !first.status().contains("--join"))
        let second = try await ClusterNode("n2", join: [first])
        _ = try await first.server.process.error(containing: "list all nodes in --join")
        #expect(try await first.status().contains("after a restart, names registered on other nodes get NXDOMAIN"))
        #expect(try await first.server.get("/readyz") == 200)
        try await second.sees([("n1", "alive"), ("n2", "alive")])
        #expect(try await !second.status().contains("--join"))
    }

    @Test("A node whose peers of before are gone starts, and says that it is alone")
    func forsaken() async throws {
        let folder = try TemporaryFolder()
        let port = try await FreePorts.take(1)[0]
        _ = try folder.write("gossip-peers.json", #"["127.0.0.1:\#(port)"]"#)
        let node = try await ClusterNode("n1", ["--data-dir", folder.path, "--join-timeout", "1s"])
        _ = try await node.server.process.error(containing: "no previous peer responds")
        #expect(try await node.server.get("/readyz") == 200)
        #expect(try await node.status().contains("list all nodes in --join"))
    }

    @Test("A node with a wrong key shows it, and so does the one that it calls")
    func wrongKey() async throws {
        let keys = ["HfE3cCvQSkCxyvJ/0d0z3JtNHqKAqdYTLsOLJzf3m1s=", "Ql0+ByJbJTPwOSXfMjCtgEYqV1x0s1lY9Zgk2mSxyhM="]
        let first = try await ClusterNode("n1", ["--gossip-key", keys[0]])
        let second = try await ClusterNode("n2", join: [first], ["--gossip-key", keys[1], "--join-timeout", "1s"])
        for (node, line) in [(first, "gossip rejected from a peer"), (second, "gossip rejected by a peer")] {
            _ = try await node.server.process.error(containing: "\(line): the peer has a different gossip key")
            _ = try await eventually("\(node.name) shows it") { () -> Bool? in
                try await node.status().contains("cannot decrypt gossip") ? true : nil
            }
        }
    }
}
