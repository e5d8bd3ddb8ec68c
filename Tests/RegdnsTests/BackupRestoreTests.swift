import Foundation
import HTTPClient
import JSON
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import ClientCommands
@testable import CommandSupport
@testable import regdns

extension RunningServer {
    /// The body of a successful response.
    @discardableResult
    fileprivate func call(
        _ method: HTTPMethod, _ path: String, _ body: String? = nil, token: String? = nil
    ) async throws -> String {
        let client = ServerClient(server: try ServerURL(http), token: token)
        let reply = try await client.send(method, path, json: body.map { Array($0.utf8) })
        let text = String(decoding: reply.body, as: UTF8.self)
        try #require(reply.status < 300, "\(path): \(text)")
        return text
    }

    fileprivate func register(_ id: String, lease: String = #""never""#, token: String? = nil) async throws {
        let body =
            #"{"service_name":"web","instance_id":"\#(id)","endpoint":{"type":"tcp","value":"10.0.0.1:80"},"#
            + #""lease":\#(lease)}"#
        try await call(.POST, "/api/v1/instances", body, token: token)
    }

    /// The lines of a backup between its header and its trailer.
    fileprivate func permanentEntries(token: String? = nil) async throws -> [String] {
        try await call(.GET, "/api/v1/backup", token: token).split(separator: "\n").dropFirst().dropLast()
            .map(String.init)
    }

    fileprivate func waitFor(_ entries: [String], token: String? = nil) async throws {
        _ = try await eventually("the node has \(entries)") { () -> Bool? in
            try await permanentEntries(token: token) == entries ? true : nil
        }
    }

    /// Writes permanent entries through every API.
    fileprivate func fill(token: String? = nil) async throws {
        try await register("one", token: token)
        for (path, body) in [
            ("/api/v1/definitions/web", #"{ "a": 1 }"#), ("/v1/kv/app/colour?flags=7", "1"),
            ("/v2/keys/skydns/local/skydns/empty?dir=true", nil), ("/v2/keys/config/a?value=1", nil),
            ("/v1/catalog/register", #"{"Node":"far","Address":"10.0.0.9","Service":{"Service":"db","Port":1}}"#),
        ] as [(String, String?)] {
            try await call(.PUT, path, body, token: token)
        }
    }

    fileprivate func deleteAll(token: String? = nil) async throws {
        for path in [
            "/api/v1/instances/one", "/api/v1/definitions/web", "/v1/kv/app/colour",
            "/v2/keys/skydns/local/skydns/empty?dir=true", "/v2/keys/config/a",
        ] {
            try await call(.DELETE, path, token: token)
        }
        try await call(.PUT, "/v1/catalog/deregister", #"{"Node":"far"}"#, token: token)
    }
}

@Suite("backup and restore", .timeLimit(.minutes(3)))
struct BackupRestoreTests {
    private let folder: TemporaryFolder
    private var file: String { folder.path + "/backup" }

    init() throws { folder = try TemporaryFolder() }

    private func operatorFlags() throws -> [String] {
        ["--auth", "trusted", "--operator-token-file", try folder.write("operator", "secret\n")]
    }

    @Test("A restore through one node brings deleted entries of all namespaces back on three nodes")
    func cluster() async throws {
        let flags = try operatorFlags()
        let first = try await ClusterNode("n1", flags)
        var servers = [first.server]
        for name in ["n2", "n3"] { servers.append(try await ClusterNode(name, join: [first], flags).server) }
        for tenant in ["default", "shop"] { try await servers[0].fill(token: tenant) }
        let saved = try await servers[0].permanentEntries(token: "secret")
        #expect(saved.count == 2 * 8)
        for server in servers { try await server.waitFor(saved, token: "secret") }
        let backup = try await servers[0].run("backup", file, "--token", "secret")
        #expect(backup.status == 0, "\(backup)")
        #expect(try FileManager.default.attributesOfItem(atPath: file)[.posixPermissions] as? Int == 0o600)

        for tenant in ["default", "shop"] { try await servers[1].deleteAll(token: tenant) }
        for server in servers { try await server.waitFor([#"{"namespace":"default"}"#], token: "secret") }
        let restore = try await servers[2].run("restore", file, "--token", "secret")
        #expect(restore.status == 0 && restore.output.contains(#""created":14"#), "\(restore)")
        for server in servers {
            try await server.waitFor(saved, token: "secret")
            #expect(try await server.run("lookup", "web.skydns.local").output == "10.0.0.1\n")
        }
    }

    @Test("A tenant can back up and restore only its own namespace")
    func tenants() async throws {
        let server = try await RunningServer(try operatorFlags())
        for tenant in ["a", "b"] { try await server.register("of-\(tenant)", token: tenant) }
        let own = try await server.run("backup", "-", "--token", "a")
        #expect(own.output.contains("of-a") && !own.output.contains("of-b"), "\(own)")
        #expect(own.errors.contains("covers only namespace a"))
        #expect(try await server.run("backup", "-", "--token", "a", "--namespace", "b").status == 1)

        #expect(try await server.run("backup", file, "--token", "secret").status == 0)
        for tenant in ["a", "b"] { try await server.call(.DELETE, "/api/v1/instances/of-\(tenant)", token: tenant) }
        let refused = try await server.run("restore", file, "--token", "a")
        #expect(refused.status == 1 && refused.errors.contains("requires the operator token"), "\(refused)")
        #expect(try await server.permanentEntries(token: "secret").count == 1)
        #expect(try await server.run("restore", file, "--token", "a", "--namespace", "a").status == 0)
        let entries = try await server.permanentEntries(token: "secret").joined()
        #expect(entries.contains("of-a") && !entries.contains("of-b"))
    }

    @Test("Pruning needs confirmation, and leases, locks and expiring directories are never touched")
    func prune() async throws {
        let server = try await RunningServer()
        try await server.register("leased-later")
        try await server.call(.PUT, "/v1/kv/locked-later", "1")
        #expect(try await server.run("backup", file).status == 0)
        try await server.register("leased-later", lease: "600")
        try await server.register("leased", lease: "600")
        let created = try await server.call(.PUT, "/v1/session/create", "{}")
        let session = try #require(JSONValue.parse(Array(created.utf8)).member("ID")?.stringValue)
        for key in ["locked-later", "lock"] { try await server.call(.PUT, "/v1/kv/\(key)?acquire=\(session)", "2") }
        try await server.call(.PUT, "/v2/keys/expiring?dir=true&ttl=600")
        try await server.call(.PUT, "/v2/keys/expiring/a?value=1")
        func state() async throws -> [String] {
            try await server.run("export").output.split(separator: "\n").map(String.init)
                .map { $0.hasPrefix(#"{"directory":"/expiring""#) ? "/expiring" : $0 }
        }
        let protected = try await state()
        try await server.fill()
        let filled = try await state()

        #expect(try await server.run("restore", file, "--prune").status == 2)
        let preview = try await server.run("restore", file, "--prune", "--dry-run", "--output", "table")
        #expect(preview.output.contains("default: would delete instance web/one\n"), "\(preview)")
        #expect(preview.output.contains("would skip instance web/leased-later: it has a lease"))
        #expect(try await prompt(server, reply: "n").status == 1)
        #expect(try await state() == filled)
        let pruned = try await prompt(server, reply: "y")
        #expect(pruned.status == 0 && pruned.output.contains("namespace default: 7 deleted, 2 skipped"), "\(pruned)")
        #expect(try await state() == protected)
    }

    @Test("Pruning keeps a key that was locked during the backup, and a node whose name changed case")
    func pruneKeepsRestoredEntries() async throws {
        let server = try await RunningServer()
        let created = try await server.call(.PUT, "/v1/session/create", "{}")
        let session = try #require(JSONValue.parse(Array(created.utf8)).member("ID")?.stringValue)
        try await server.call(.PUT, "/v1/kv/config?acquire=\(session)", "1")
        try await server.call(.PUT, "/v1/catalog/register", #"{"Node":"Db1","Address":"10.0.0.9"}"#)
        #expect(try await server.run("backup", file).status == 0)
        try await server.call(.PUT, "/v1/kv/config?release=\(session)", "1")
        try await server.call(.PUT, "/v1/catalog/deregister", #"{"Node":"Db1"}"#)
        try await server.call(.PUT, "/v1/catalog/register", #"{"Node":"db1","Address":"10.0.0.9"}"#)

        #expect(try await server.run("restore", file, "--prune", "--yes").status == 0)
        #expect(try await server.call(.GET, "/v1/kv/config?raw") == "1")
        #expect(try await server.call(.GET, "/v1/catalog/nodes").contains("Db1"))
    }

    @Test("A definition at the JSON nesting limit is restored")
    func deepDefinition() async throws {
        let server = try await RunningServer()
        let text = String(repeating: #"{"a":"#, count: 512) + "1" + String(repeating: "}", count: 512)
        try await server.call(.PUT, "/api/v1/definitions/deep", text)
        #expect(try await server.run("backup", file).status == 0)
        try await server.call(.DELETE, "/api/v1/definitions/deep")
        let restore = try await server.run("restore", file)
        #expect(restore.status == 0, "\(restore)")
        #expect(try await server.call(.GET, "/api/v1/definitions/deep") == text)
    }

    private func prompt(_ server: RunningServer, reply: String) async throws -> ChildProcess.Outcome {
        let script = TestFiles.tests.appending(path: "on-terminal.py").path()
        let steps = #"[["see","[y/N]"],["type","\#(reply)\n"]]"#
        let command = [RegdnsProcess.binary.path(), "restore", file, "--prune", "--server", server.http]
        return try await ChildProcess(
            "/usr/bin/env", ["python3", script, "120x40", steps] + command, environment: ["PATH": "/usr/bin:/bin"]
        ).end()
    }

    @Test("A damaged file is refused before anything is written, and a full quota is reported")
    func refusals() async throws {
        let server = try await RunningServer(["--namespace-capacity", "2"])
        for id in ["a", "b"] { try await server.register(id) }
        let text = try await server.run("backup", "-").output
        for id in ["a", "b"] { try await server.call(.DELETE, "/api/v1/instances/\(id)") }
        for id in ["c", "d"] { try await server.register(id) }
        let before = try await server.permanentEntries()
        for (content, message) in [
            (String(text.dropLast(20)), "is truncated"), (text.replacing("10.0.0.1", with: "10.0.0.2"), "is corrupted"),
            (try await server.run("export").output, "regdns import"),
        ] {
            let result = try await server.run("restore", try folder.write("bad", content), "--prune", "--yes")
            #expect(result.status == 2 && result.errors.contains(message), "\(result)")
        }
        #expect(try await server.permanentEntries() == before)
        let good = try folder.write("good", text)
        let full = try await server.run("restore", good)
        #expect(full.status == 1 && full.errors.contains("namespace_capacity"), "\(full)")
        let pruned = try await server.run("restore", good, "--prune", "--yes")
        #expect(pruned.status == 0 && pruned.output.contains(#""created":2"#), "\(pruned)")
    }

    @Test("A backup cannot authorize a loopback check on another node")
    func loopbackCheck() async throws {
        let (owner, other) = (try await RunningServer(["--node", "a"]), try await RunningServer(["--node", "b"]))
        let service = #"{"Name":"db","Check":{"TCP":"127.0.0.1:1","Interval":"1000000h"}}"#
        try await owner.call(.PUT, "/v1/agent/service/register", service)
        try await eventually("the first probe has failed") {
            try await owner.call(.GET, "/v1/agent/checks").contains("refused") ? () : nil
        }
        let saved = try await owner.permanentEntries()
        #expect(saved.joined().contains(#":"local""#))
        #expect(try await owner.run("backup", file).status == 0)
        #expect(try await other.run("restore", file).output.contains("only node a may run"))
        #expect(try await other.permanentEntries() == [#"{"namespace":"default"}"#])
        try await owner.call(.PUT, "/v1/agent/service/deregister/db")
        #expect(try await owner.run("restore", file).status == 0)
        #expect(try await owner.permanentEntries() == saved)
    }

    @Test("A restore recovers entries with an etcd store")
    func etcdStore() async throws {
        let ports = try await FreePorts.take(2)
        let member = EtcdProcess("m", in: URL(filePath: folder.path), clientPort: ports[0], peerPort: ports[1])
        try await member.start()
        let server = try await RunningServer(["--store", "etcd", "--store-address", member.clientURL])
        try await server.fill()
        let saved = try await eventually("both copies of the store are current") { () -> [String]? in
            let entries = try await server.permanentEntries()
            return entries.count == 8 ? entries : nil
        }
        #expect(try await server.run("backup", file).status == 0)
        try await server.deleteAll()
        try await server.register("extra")
        let restore = try await server.run("restore", file, "--prune", "--yes")
        #expect(restore.status == 0, "\(restore)")
        try await server.waitFor(saved)
        try await member.kill()
    }

    @Test("A restore recovers entries with a Redis store")
    func redisStore() async throws {
        let port = try await FreePorts.take(1)[0]
        let redis = try await ChildProcess(
            "/usr/bin/redis-server", ["--bind", "127.0.0.1", "--port", "\(port)", "--save", "", "--dir", folder.path],
            environment: [:])
        defer { redis.signal(SIGKILL) }
        let server = try await RunningServer(["--store", "redis", "--store-address", "redis://127.0.0.1:\(port)"])
        try await server.register("one")
        try await server.call(.PUT, "/api/v1/definitions/web", "{}")
        let saved = try await server.permanentEntries()
        #expect(saved.count == 3)
        #expect(try await server.run("backup", file).status == 0)
        try await server.call(.DELETE, "/api/v1/instances/one")
        try await server.register("extra")
        let restore = try await server.run("restore", file, "--prune", "--yes")
        #expect(restore.status == 0, "\(restore)")
        try await server.waitFor(saved)
    }

    @Test("A node warns when its peers overrule an old copy of its data directory")
    func overruledDataDirectory() async throws {
        let (data, copy) = (folder.path + "/data", folder.path + "/copy")
        let peer = try await ClusterNode("n1")
        try await peer.server.register("one")
        let node = try await ClusterNode("n2", join: [peer], ["--data-dir", data])
        try await node.server.waitFor(try await peer.server.permanentEntries())
        node.server.process.signal(SIGTERM)
        _ = try await node.server.process.end()
        try FileManager.default.copyItem(atPath: data, toPath: copy)
        try await peer.server.call(.DELETE, "/api/v1/instances/one")
        let restored = try await ClusterNode("n2", join: [peer], ["--data-dir", copy])
        let line = try await restored.server.process.error(containing: "regdns restore")
        #expect(line.contains("overruled"), "\(line)")
    }
}
