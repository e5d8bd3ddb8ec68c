import ClusterNode
import Foundation
import HTTPClient
import JSON
import NIOHTTP1
import RegdnsTestKit
import RegistryStore
import Testing

@testable import regdns

@Suite("Gossip keys in a cluster of real processes", .serialized)
struct ClusterKeyTests {
    private static let old = "HfE3cCvQSkCxyvJ/0d0z3JtNHqKAqdYTLsOLJzf3m1s="
    private static let new = "Ql0+ByJbJTPwOSXfMjCtgEYqV1x0s1lY9Zgk2mSxyhM="
    private static let third = "cg8StVXbQJ0gPvMd9o7yrg=="

    private func fingerprints(_ node: ClusterNode) async throws -> [String] {
        let keys = try await node.json(.GET, "keys").member("keys")?.arrayValue ?? []
        return keys.compactMap { $0.member("fingerprint")?.stringValue }
    }

    @Test("A node with a different key cannot join, and the metrics and status report it")
    func wrongKey() async throws {
        let first = try await ClusterNode("n1", ["--gossip-key", Self.old])
        let stranger = try await ClusterNode("n2", ["--gossip-key", Self.new])
        let plain = try await ClusterNode("n3")
        let body = #"{"addresses":["\#(first.gossip)"]}"#
        for node in [stranger, plain] { #expect(try await node.sendRequest(.POST, "join", body).status == 502) }
        _ = try await eventually("refused strangers are counted") { () -> Bool? in
            let metrics = try await first.metrics()
            return metrics.contains(#/decrypt_failures_total\{kind="stream"\} [1-9]/#) ? true : nil
        }
        let status = try await eventually("a degradation") { () -> String? in
            let status = try await first.status()
            return status.contains("cannot decrypt gossip") ? status : nil
        }
        #expect(status.contains(#/gossip_encryption +on/#), "\(status)")
        for node in [first, stranger, plain] {
            try await node.waitForMembers([(node.name, "alive")], within: .seconds(1))
            #expect(try await node.server.get("/readyz") == 200)
        }
    }

    @Test("A key is rotated over HTTP on three nodes, and steps taken too early are rejected")
    func rotation() async throws {
        let nodes = try await ClusterNode.cluster(3, ["--gossip-key", Self.old])
        let body = #"{"key":"\#(Self.new)"}"#
        let before = try await fingerprints(nodes[0])
        #expect(before.count == 1)
        #expect(try await nodes[0].sendRequest(.POST, "keys/install", body).status == 200)
        let hasty = try await nodes[0].sendRequest(.POST, "keys/use", body)
        #expect(hasty.status == 409)
        let reason = hasty.headers.first(name: "Error-Detail") ?? ""
        #expect(reason.contains("has not yet reported that it installed the key"), "\(reason)")
        for node in nodes.dropFirst() { #expect(try await node.sendRequest(.POST, "keys/install", body).status == 200) }
        try await nodes[0].postUntilAccepted("keys/use", body)
        #expect(try await nodes[0].sendRequest(.POST, "keys/remove", body).status == 409)
        let tooEarly = try await nodes[0].sendRequest(.POST, "keys/remove", #"{"key":"\#(Self.old)"}"#)
        #expect(tooEarly.headers.first(name: "Error-Detail")?.contains("as its primary key") == true)
        for node in nodes.dropFirst() { try await node.postUntilAccepted("keys/use", body) }
        for node in nodes { try await node.postUntilAccepted("keys/remove", #"{"key":"\#(Self.old)"}"#) }
        for node in nodes {
            let after = try await fingerprints(node)
            #expect(after.count == 1 && after != before)
        }
        // A node with the new key can join, and the existing nodes still communicate.
        let fourth = try await ClusterNode("n4", join: [nodes[1]], ["--gossip-key", Self.new])
        for node in nodes + [fourth] { try await node.waitForMembers((1...4).map { ("n\($0)", "alive") }) }
    }

    @Test("SIGHUP reloads a changed key file and ignores an invalid one")
    func reload() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("keys", Self.old)
        let node = try await ClusterNode("n1", ["--gossip-key-file", file])
        let before = try await fingerprints(node)
        _ = try folder.write("keys", "\(Self.new)\n\(Self.old)\n")
        node.server.process.signal(SIGHUP)
        let both = try await eventually("two keys") { () -> [String]? in
            let keys = try await fingerprints(node)
            return keys.count == 2 && keys.last == before.first ? keys : nil
        }
        _ = try folder.write("keys", "no key\n")
        node.server.process.signal(SIGHUP)
        _ = try await node.server.process.error(containing: "gossip key 1 ")
        #expect(try await fingerprints(node) == both)
        _ = try folder.write("keys", Self.new)
        node.server.process.signal(SIGHUP)
        _ = try await eventually("the new key alone") { () -> Bool? in
            try await fingerprints(node) == Array(both.prefix(1)) ? true : nil
        }
    }

    @Test("Key changes over HTTP are written to the key file and survive a restart")
    func persistedInFile() async throws {
        let folder = try TemporaryFolder()
        let files = try ["n1", "n2"].map { try folder.write($0, "# ours\n\(Self.old)\n") }
        try FileManager.default.setAttributes([.posixPermissions: 0o640], ofItemAtPath: files[1])
        let first = try await ClusterNode("n1", ["--gossip-key-file", files[0]])
        let second = try await ClusterNode("n2", join: [first], ["--gossip-key-file", files[1]])
        let nodes = [first, second]
        for node in nodes { try await node.waitForMembers([("n1", "alive"), ("n2", "alive")]) }
        let (new, old) = (#"{"key":"\#(Self.new)"}"#, #"{"key":"\#(Self.old)"}"#)
        for (step, body, text) in [
            ("install", new, "# ours\n\(Self.old)\n\(Self.new)\n"), ("use", new, "# ours\n\(Self.new)\n\(Self.old)\n"),
            ("remove", old, "# ours\n\(Self.new)\n"),
        ] {
            for (node, file) in zip(nodes, files) {
                try await node.postUntilAccepted("keys/\(step)", body)
                #expect(try String(contentsOfFile: file, encoding: .utf8) == text)
                #expect(try await node.json(.GET, "keys").member("kept")?.boolValue == true)
            }
        }
        let permissions = try FileManager.default.attributesOfItem(atPath: files[1])[.posixPermissions]
        #expect(permissions as? Int == 0o640)
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() == ["n1", "n2"])
        let keys = try await fingerprints(second)
        // The last key cannot be removed.
        #expect(try await first.sendRequest(.POST, "keys/remove", new).status == 409)

        second.server.process.signal(SIGTERM)
        #expect(try await second.server.process.end().status == 0)
        let again = try await ClusterNode("n2", join: [first], ["--gossip-key-file", files[1]])
        #expect(try await fingerprints(again) == keys)
        for node in [first, again] { try await node.waitForMembers([("n1", "alive"), ("n2", "alive")]) }

        // An edit to the file that has not been reloaded yet must not be overwritten.
        let edited = "\(Self.new)\n\(Self.old)\n"
        _ = try folder.write("n2", edited)
        let refused = try await again.sendRequest(.POST, "keys/install", #"{"key":"\#(Self.third)"}"#)
        #expect(refused.status == 409)
        #expect(refused.headers.first(name: "Error-Detail")?.contains("was modified after") == true)
        #expect(try String(contentsOfFile: files[1], encoding: .utf8) == edited)
        again.server.process.signal(SIGHUP)
        _ = try await eventually("both keys") { try await fingerprints(again).count == 2 ? true : nil }
        // The reload still excludes other changes while it advertises the keys.
        try await again.postUntilAccepted("keys/install", #"{"key":"\#(Self.third)"}"#)
        #expect(try String(contentsOfFile: files[1], encoding: .utf8) == edited + Self.third + "\n")
    }

    @Test("A key change is rejected without effect if the key file cannot be written")
    func unwritableFile() async throws {
        let folder = try TemporaryFolder()
        // The temporary file's name would be too long, so the write fails even for root.
        let file = try folder.write(String(repeating: "k", count: 254), Self.old + "\n")
        let node = try await ClusterNode("n1", ["--gossip-key-file", file])
        let before = try await fingerprints(node)
        let refused = try await node.sendRequest(.POST, "keys/install", #"{"key":"\#(Self.new)"}"#)
        #expect(refused.status == 409)
        let reason = refused.headers.first(name: "Error-Detail") ?? ""
        // The long file name fills the truncated header, so only the prefix can be checked.
        #expect(reason.hasPrefix("--gossip-key-file \(file.prefix(100))"), "\(reason)")
        #expect(!reason.contains(Self.new) && !reason.contains(Self.old))
        #expect(try await fingerprints(node) == before)
        #expect(try String(contentsOfFile: file, encoding: .utf8) == Self.old + "\n")
    }

    @Test("The response warns that a restart reverts keys set by a flag or variable")
    func forgotten() async throws {
        let flag = try await ClusterNode("n1", ["--gossip-key", Self.old])
        let variable = try await ClusterNode("n2", environment: ["REGDNS_GOSSIP_KEY": Self.old])
        for (node, origin) in [(flag, "--gossip-key"), (variable, "REGDNS_GOSSIP_KEY")] {
            #expect(try await node.json(.GET, "keys").member("kept")?.boolValue == true)
            let answer = try await node.json(.POST, "keys/install", #"{"key":"\#(Self.new)"}"#)
            #expect(answer.member("kept")?.boolValue == false)
            let warning = answer.member("warning")?.stringValue ?? ""
            #expect(warning.hasPrefix("a restart will revert to the keys in \(origin);"), "\(warning)")
            try await node.postUntilAccepted("keys/remove", #"{"key":"\#(Self.new)"}"#)
            #expect(try await node.json(.GET, "keys").member("warning") == nil)
        }
    }

    @Test("Invalid keys are rejected and never echoed")
    func badKeys() async throws {
        let node = try await ClusterNode("n1", ["--gossip-key", Self.old])
        for body in [#"{"key":"c2hvcnQ="}"#, #"{"key":"%%"}"#, #"{"key":7}"#, "{}"] {
            let refused = try await node.sendRequest(.POST, "keys/install", body)
            #expect(refused.status == 400)
            let detail = refused.headers.first(name: "Error-Detail")
            #expect(detail == "key: expected 16, 24 or 32 bytes in base64")
        }
        #expect(try await node.sendRequest(.POST, "keys/remove", #"{"key":"\#(Self.new)"}"#).status == 409)
        #expect(try await node.sendRequest(.POST, "keys/rotate").status == 409)
        let open = try await ClusterNode("n2")
        #expect(try await open.sendRequest(.POST, "keys/install", #"{"key":"\#(Self.new)"}"#).status == 409)
        #expect(try await open.json(.GET, "keys").member("encrypted")?.boolValue == false)
    }

    @Test("A passphrase from a file or P2P_PSK gives the same key, and a new epoch spreads and survives a restart")
    func passphrase() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("passphrase", "a whole sentence\n")
        let data = folder.path + "/data"
        let first = try await ClusterNode("n1", ["--passphrase-file", file])
        let variable = ["P2P_PSK": "a whole sentence"]
        let second = try await ClusterNode("n2", join: [first], ["--data-dir", data], environment: variable)
        let other = try await ClusterNode("n3", ["--passphrase-file", try folder.write("other", "another one")])
        #expect(try await other.sendRequest(.POST, "join", #"{"addresses":["\#(first.gossip)"]}"#).status == 502)
        for node in [first, second] { try await node.waitForMembers([("n1", "alive"), ("n2", "alive")]) }
        try await other.waitForMembers([("n3", "alive")])
        #expect(try await fingerprints(first) == fingerprints(second))

        let begin = try #require(try await first.json(.GET, "keys").member("epoch")?.int64Value)
        #expect(begin >= Int64(GossipKeys.epoch(atUnix: 1_795_000_000_000)))
        for epoch in begin + 1...begin + 2 {
            _ = try await eventually("epoch \(epoch) at n1") { () -> Bool? in
                try await first.sendRequest(.POST, "keys/rotate").status == 200 ? true : nil
            }
            _ = try await eventually("epoch \(epoch) at n2") { () -> Bool? in
                try await second.json(.GET, "keys").member("epoch")?.int64Value == epoch ? true : nil
            }
        }
        second.server.process.signal(SIGTERM)
        #expect(try await second.server.process.end().status == 0)
        let again = try await ClusterNode("n2", join: [first], ["--data-dir", data], environment: variable)
        try await again.waitForMembers([("n1", "alive"), ("n2", "alive")])
        #expect(try await again.json(.GET, "keys").member("epoch")?.int64Value == begin + 2)
        let fresh = try await ClusterNode(
            "n5", join: [first], ["--passphrase-file", file, "--gossip-epoch", "\(begin + 2)"])
        try await fresh.waitForMembers([("n1", "alive"), ("n2", "alive"), ("n5", "alive")])
    }
}
