import Foundation
import JSON
import Memberlist
import NIOHTTP1
import RegdnsTestKit
import RegistryStore
import Replication
import Settings
import Testing

@testable import ClusterNode
@testable import CommandSupport
@testable import regdns

@Suite("regdns keys rotate", .serialized)
struct KeyRotationTests {
    private static let old = "HfE3cCvQSkCxyvJ/0d0z3JtNHqKAqdYTLsOLJzf3m1s="
    private static let new = "Ql0+ByJbJTPwOSXfMjCtgEYqV1x0s1lY9Zgk2mSxyhM="
    private static let third = "cg8StVXbQJ0gPvMd9o7yrg=="

    private func keys(_ node: ClusterNode) async throws -> [String] {
        let keys = try await node.json(.GET, "keys").member("keys")?.arrayValue ?? []
        return keys.compactMap { $0.member("fingerprint")?.stringValue }
    }

    private func files(_ folder: TemporaryFolder) throws -> [String] {
        ["--old", try folder.write("old", Self.old + "\n"), "--new", try folder.write("new", Self.new + "\n")]
    }

    private func rotate(_ node: ClusterNode, _ flags: [String]) async throws -> ChildProcess.Outcome {
        try await RegdnsProcess.run(["keys", "rotate", "--server", node.server.http] + flags)
    }

    /// Starts nodes n1, n2, …, each with its own key file.
    private func cluster(_ files: [String]) async throws -> [ClusterNode] {
        var nodes: [ClusterNode] = []
        for (index, file) in files.enumerated() {
            let flags = ["--gossip-key-file", file]
            nodes.append(try await ClusterNode("n\(index + 1)", join: Array(nodes.prefix(1)), flags))
        }
        for node in nodes { try await node.waitForMembers(nodes.map { ($0.name, "alive") }) }
        return nodes
    }

    @Test("One command rotates the key on all nodes and in their files, and running it again changes nothing")
    func whole() async throws {
        let folder = try TemporaryFolder()
        let own = try ["n1", "n2", "n3"].map { try folder.write($0, Self.old + "\n") }
        let nodes = try await cluster(own)
        let flags = try files(folder)
        for _ in 1...2 {
            let result = try await rotate(nodes[1], flags)
            #expect(result.status == 0, "\(result.errors)")
            let end = try JSONValue.parse(Array(result.output.utf8))
            #expect(end.member("members")?.arrayValue?.compactMap(\.stringValue) == ["n1", "n2", "n3"])
            let fingerprint = try #require(end.member("fingerprint")?.stringValue)
            for (node, file) in zip(nodes, own) {
                #expect(try await keys(node) == [fingerprint])
                #expect(try String(contentsOfFile: file, encoding: .utf8) == Self.new + "\n")
            }
        }
        for node in nodes { try await node.waitForMembers([("n1", "alive"), ("n2", "alive"), ("n3", "alive")]) }
    }

    @Test("A refusing member stops each step, the error reports the progress, and the next run resumes")
    func resumesAfterRefusal() async throws {
        let folder = try TemporaryFolder()
        // The temporary file's name would be too long, so the last node can change its keys only by SIGHUP.
        let stubborn = String(repeating: "k", count: 254)
        let own = try ["n1", "n2", stubborn].map { try folder.write($0, Self.old + "\n") }
        let nodes = try await cluster(own)
        let entry = try APIClient(http: ServerPool(ServerClient(server: ServerURL(nodes[0].server.http), token: nil)))
        let (old, new) = (try GossipKey(base64: Self.old), try GossipKey(base64: Self.new))
        var rotation = try KeyRotation(new: [new], old: [old], servers: entry, onStep: { _ in })
        rotation.retryTimeout = .seconds(1)
        for (progress, content) in [
            ("the new key is installed on n1, n2 but not on n3", [old, new]),
            ("the new key is installed on all members, and the new key is in use on n1, n2 but not on n3", [new, old]),
            ("the new key is in use on all members, and the old key is removed on n1, n2 but not on n3", [new]),
        ] {
            let current = rotation
            // Members learn each other's keys by gossip, so a run may fail earlier than expected and must be retried.
            let error = try await eventually(progress) { () -> UserError? in
                do throws(UserError) {
                    _ = try await current.run()
                    return nil
                } catch {
                    return error.why.contains(progress) ? error : nil
                }
            }
            #expect(error.status == .refused && error.what.hasPrefix("n3 at http://"), "\(error)")
            #expect(error.remedy.contains("run the same command again"), "\(error)")
            _ = try folder.write(stubborn, content.map { $0.base64 + "\n" }.joined())
            nodes[2].server.process.signal(SIGHUP)
            _ = try await eventually("n3 has read its file") { () -> Bool? in
                try await keys(nodes[2]) == content.map(\.fingerprint) ? true : nil
            }
        }
        #expect(try await rotation.run().members == ["n1", "n2", "n3"])
        for node in nodes { #expect(try await keys(node) == [new.fingerprint]) }
    }

    @Test("An unreachable member or an unknown key stops the rotation before any change")
    func nothingChanged() async throws {
        let folder = try TemporaryFolder()
        let nodes = try await ClusterNode.cluster(2, ["--gossip-key", Self.old])
        let flags = try files(folder)
        let before = try await keys(nodes[0])
        let other = try await rotate(nodes[0], ["--old", try folder.write("third", Self.third), "--new", flags[3]])
        #expect(other.status == 1)
        #expect(other.errors.contains("that is in neither file, so no keys were changed; "))
        nodes[1].server.process.signal(SIGKILL)
        _ = try await nodes[1].server.process.end()
        let result = try await rotate(nodes[0], flags)
        #expect([1, 3].contains(result.status))
        #expect(result.errors.contains("n2") && result.errors.contains("so no keys were changed; "))
        #expect(result.errors.split(separator: "\n").count == 1, "\(result.errors)")
        #expect(try await keys(nodes[0]) == before)
    }

    @Test("Invalid key files exit with status 2 and one line")
    func usage() async throws {
        let folder = try TemporaryFolder()
        let flags = try files(folder)
        for (arguments, expected) in [
            (["--old", flags[1], "--new", flags[1]], "regdns: --old: the file contains only the key of --new; "),
            (
                ["--old", flags[1], "--new", try folder.write("two", "\(Self.new)\n\(Self.old)")],
                "regdns: --new: expected one key"
            ),
            (["--old", flags[1], "--new", "/nonexistent/key"], "regdns: --new /nonexistent/key: "),
            (["--old", flags[1]], "regdns: command line: Missing expected argument '--new"),
        ] {
            let result = try await RegdnsProcess.run(["keys", "rotate"] + arguments)
            #expect(result.status == 2 && result.errors.hasPrefix(expected), "\(result.errors)")
            #expect(result.errors.split(separator: "\n").count == 1, "\(result.errors)")
        }
    }
}
