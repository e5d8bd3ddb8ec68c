import Foundation
import HTTPClient
import JSON
import NIOHTTP1
import RegdnsTestKit
import RegistryStore
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("Service definitions, end to end", .timeLimit(.minutes(3)))
struct DefinitionTests {
    private static let text = #"""
        {
          "content_hash": "QmHash", "requirements": {"network": {"soft": {"rtt": 20.0}}, "cpu": 2},
          "author": {"name": "ann"}
        }

        """#

    private func sendRequest(
        _ server: RunningServer, _ method: HTTPMethod, _ path: String, token: String? = nil
    ) async throws -> HTTPReply {
        try await ServerClient(server: try ServerURL(server.http), token: token).send(method, path)
    }

    @Test("The define, describe, definitions and undefine commands manage definitions")
    func commands() async throws {
        let server = try await RunningServer()
        let folder = try TemporaryFolder()
        let file = try folder.write("web.json", Self.text)
        let shell = try await ChildProcess(
            "/bin/sh",
            ["-c", #"exec "$0" define web - --server "$1" < "$2""#, RegdnsProcess.binary.path(), server.http, file],
            environment: ["PATH": "/usr/bin:/bin"]
        ).end()
        #expect(shell.status == 0 && shell.output == #"{"service_name":"web","created":true}"# + "\n", "\(shell)")
        for source in [[file], ["--file", file]] {
            let result = try await RegdnsProcess.run(["define", "web", "--server", server.http] + source)
            #expect(result.output == #"{"service_name":"web","created":false}"# + "\n", "\(result)")
        }
        let direct = try await server.run("define", "a/b", #" {"docker_hash":"h"}"#, "--output", "table")
        #expect(direct.output == "defined a/b\n", "\(direct)")

        #expect(try await server.run("describe", "web").output == Self.text)
        let table = try await server.run("describe", "web", "--output", "table").output
        for row in [#/requirements\.network\.soft\.rtt +20\.0\n/#, #/author\.name +ann\n?/#] {
            #expect(table.contains(row), "\(table)")
        }
        let all = try JSONValue.parse(Array(try await server.run("definitions").output.utf8))
        #expect(all.member("web") == (try JSONValue.parse(Array(Self.text.utf8))))
        #expect(all.member("a/b")?.member("docker_hash")?.stringValue == "h")
        // Some editors write a byte order mark.
        #expect(
            try await server.run("define", "marked", "--file", folder.write("bom", "\u{feff}{\"x\":1}")).status == 0)
        #expect(try await server.run("describe", "marked", "--output", "table").output.contains(#/\nx +1\n/#))
        #expect(try await server.run("undefine", "marked").status == 0)
        let overview = try await server.run("definitions", "--output", "table").output
        #expect(overview.contains(#/web +QmHash +- +20\.0 +- +2 +-\n?/#), "\(overview)")

        // A definition has no instances, so it appears in no other API.
        #expect(try await server.run("list").output == "[]\n")
        #expect(try await server.run("lookup", "web.skydns.local").output == "")
        let keys = String(decoding: try await sendRequest(server, .GET, "/v2/keys/?recursive=true").body, as: UTF8.self)
        #expect(!keys.contains("QmHash") && !keys.contains("web"), "\(keys)")

        #expect(try await server.run("undefine", "web").output == #"{"deleted":["web"]}"# + "\n")
        for command in ["describe", "undefine"] {
            let outcome = try await server.run(command, "web")
            #expect(outcome.status == 1 && outcome.output == "", "\(outcome)")
            let advice = "run 'regdns definitions' to list the defined services"
            #expect(outcome.errors == "regdns: web: has no definition; \(advice)\n")
        }
    }

    @Test("An invalid definition is rejected with a one-line error")
    func refusals() async throws {
        let server = try await RunningServer()
        for (arguments, status, words) in [
            ([], 2, "the definition is missing"), (["{}", "--file", "x"], 2, "given twice"),
            (["/nowhere.json"], 2, "'/nowhere.json': does not exist"), (["/"], 2, "is a directory"),
            ([#"{"content_hash":5}"#], 1, "content_hash: expected a string, got 5"), (["{"], 1, "body at byte 1"),
            // Standard input is empty.
            (["-"], 1, "body at byte 0"),
        ] as [([String], Int32, String)] {
            let result = try await RegdnsProcess.run(["define", "web"] + arguments + ["--server", server.http])
            #expect(result.status == status && result.errors.contains(words), "\(arguments): \(result)")
            #expect(result.errors.split(separator: "\n").count == 1, "\(result.errors)")
        }
    }

    @Test("Definitions are isolated between namespaces and require authentication")
    func tenants() async throws {
        let server = try await RunningServer(["--auth", "trusted"])
        #expect(try await server.run("define", "web", #"{"x":"red's"}"#, "--namespace", "red").status == 0)
        #expect(try await server.run("describe", "web", "--namespace", "red").output == #"{"x":"red's"}"# + "\n")
        for command in ["describe", "undefine"] {
            #expect(try await server.run(command, "web", "--namespace", "blue").status == 1)
        }
        #expect(try await server.run("definitions", "--namespace", "blue").output == "{}\n")
        #expect(try await server.run("define", "web", "{}", "--namespace", "blue").output.contains("true"))
        #expect(try await server.run("describe", "web", "--namespace", "red").output == #"{"x":"red's"}"# + "\n")
        for (method, path) in [(HTTPMethod.GET, ""), (.GET, "/web"), (.PUT, "/web"), (.DELETE, "/web")] {
            #expect(try await sendRequest(server, method, "/api/v1/definitions" + path).status == 401)
        }
    }

    @Test("Definitions survive SIGTERM and kill -9", arguments: [SIGTERM, SIGKILL])
    func restart(signal: Int32) async throws {
        let folder = try TemporaryFolder()
        let flags = ["--data-dir", folder.path, "--sync", "always"]
        let first = try await RunningServer(flags)
        for service in ["web", "gone"] { _ = try await first.run("define", service, Self.text) }
        #expect(try await first.run("undefine", "gone").status == 0)
        first.process.signal(signal)
        _ = try await first.process.end()
        let second = try await RunningServer(flags)
        #expect(try await second.run("describe", "web").output == Self.text)
        #expect(try await second.run("describe", "gone").status == 1)
    }

    @Test("Definitions replicate to every node of a cluster")
    func cluster() async throws {
        let nodes = try await ClusterNode.cluster(2)
        #expect(try await nodes[0].server.run("define", "web", Self.text).status == 0)
        _ = try await eventually("the definition is at n2") { () -> Bool? in
            try await nodes[1].server.run("describe", "web").output == Self.text ? true : nil
        }
        #expect(try await nodes[1].server.run("undefine", "web").status == 0)
        _ = try await eventually("it is gone at n1") { () -> Bool? in
            try await nodes[0].server.run("describe", "web").status == 1 ? true : nil
        }
    }

    @Test("An etcd store shares definitions between nodes and hides them from the etcd API")
    func etcdStore() async throws {
        let folder = try TemporaryFolder()
        let ports = try await FreePorts.take(2)
        let member = EtcdProcess("m", in: URL(filePath: folder.path), clientPort: ports[0], peerPort: ports[1])
        try await member.start()
        let flags = ["--store", "etcd", "--store-address", member.clientURL]
        let (first, second) = (try await RunningServer(flags), try await RunningServer(flags))
        for isNew in [true, false] {
            #expect(try await first.run("define", "web", Self.text).output.contains("\"created\":\(isNew)"))
        }
        _ = try await eventually("the definition is at the other node") { () -> Bool? in
            try await second.run("describe", "web").output == Self.text ? true : nil
        }
        let keys = String(decoding: try await sendRequest(second, .GET, "/v2/keys/?recursive=true").body, as: UTF8.self)
        #expect(!keys.contains("QmHash"), "\(keys)")
        #expect(try await second.run("undefine", "web").status == 0)
        #expect(try await second.run("describe", "web").status == 1)
        try await member.kill()
    }
}
