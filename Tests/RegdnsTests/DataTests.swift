import Foundation
import HTTPClient
import NIOHTTP1
import RegdnsTestKit
import Synchronization
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("Persistence across restarts", .timeLimit(.minutes(2)))
struct DataTests {
    private static func put(_ server: RunningServer, _ path: String, _ value: String) async throws -> HTTPReply {
        try await ServerClient(server: try ServerURL(server.http), token: nil).send(
            .PUT, "/v2/keys\(path)?value=\(value)")
    }

    private static func body(_ reply: HTTPReply) -> String { String(decoding: reply.body, as: UTF8.self) }

    private static func stop(_ server: RunningServer, _ signal: Int32 = SIGTERM) async throws {
        server.process.signal(signal)
        let result = try await server.process.end()
        if signal == SIGTERM { #expect(result.status == 0, "\(result.errors)") }
    }

    /// Polls until `body` returns true.
    private static func wait(_ body: () async throws -> Bool) async throws {
        while try await !body() { try await Task.sleep(for: .milliseconds(50)) }
    }

    @Test("Names written through every API survive SIGTERM and kill -9", arguments: [SIGTERM, SIGKILL])
    func restart(signal: Int32) async throws {
        let folder = try TemporaryFolder()
        let flags = ["--data-dir", folder.path + "/data/here", "--node", "n1"]
        let first = try await RunningServer(flags)
        let added = try await first.run("add", "web", "10.0.0.7:8000", "--tag", "v1", "--lease", "60s")
        #expect(added.status == 0, "\(added.errors)")
        let v2 = try await Self.put(first, "/skydns/local/skydns/db/1", #"%7B%22host%22:%2210.0.0.8%22%7D"#)
        #expect(v2.status == 201)
        let directory = try await ServerClient(server: try ServerURL(first.http), token: nil).send(
            .PUT, "/v2/keys/some/directory?dir=true")
        #expect(directory.status == 201)
        let etcd = "http://" + (first.addresses["etcd"] ?? "")
        let client = ServerClient(server: try ServerURL(etcd), token: nil)
        // "/skydns/local/skydns/v3" and {"host":"10.0.0.9"}
        let v3 = try await client.send(
            .POST, "/v3/kv/put",
            json: Array(#"{"key":"L3NreWRucy9sb2NhbC9za3lkbnMvdjM=","value":"eyJob3N0IjoiMTAuMC4wLjkifQ=="}"#.utf8))
        #expect(v3.status == 200, "\(Self.body(v3))")
        try await Self.stop(first, signal)

        let second = try await RunningServer(flags)
        for (name, address) in [("web", "10.0.0.7"), ("v1", "10.0.0.7"), ("1.db", "10.0.0.8"), ("v3", "10.0.0.9")] {
            #expect(try await second.run("lookup", "\(name).skydns.local").output == "\(address)\n")
        }
        #expect(try await second.get("/v2/keys/some/directory") == 200)
        // A watch from before the restart resumes after the last change that it saw.
        let http = ServerClient(server: try ServerURL(second.http), token: nil)
        let old = Int(v2.headers.first(name: "X-Etcd-Index") ?? "") ?? 0
        let last = Int(v3Index(v3)) ?? 0
        let now = try await http.send(.GET, "/v2/keys/some")
        let index = Int(now.headers.first(name: "X-Etcd-Index") ?? "") ?? 0
        #expect(signal == SIGTERM ? index == last : index > last, "\(index) after \(last)")
        let waiting = try await http.send(.GET, "/v2/keys/skydns?wait=true&recursive=true&waitIndex=\(old + 1)")
        #expect(
            waiting.status == 200 && Self.body(waiting).contains("/skydns/local/skydns/v3"), "\(Self.body(waiting))")
        try await Self.stop(second)
    }

    /// Returns the revision in a response from the etcd v3 gateway.
    private func v3Index(_ reply: HTTPReply) -> String {
        String(Self.body(reply).split(separator: "\"revision\":\"").last?.prefix { $0 != "\"" } ?? "")
    }

    @Test("kill -9 during writes loses no acknowledged write", arguments: ["interval", "always"])
    func killed(sync: String) async throws {
        let folder = try TemporaryFolder()
        let flags = ["--data-dir", folder.path, "--sync", sync]
        let first = try await RunningServer(flags)
        let total = Mutex(0)
        let totalAtKill = 200
        let countWrite: @Sendable () -> Void = {
            total.withLock { total in
                total += 1
                if total == totalAtKill { first.process.signal(SIGKILL) }
            }
        }
        let acknowledged = try await withThrowingTaskGroup(of: [String].self) { group in
            for writer in 0..<4 {
                group.addTask {
                    var done: [String] = []
                    for count in 0..<10_000 {
                        let path = "/some/\(writer)/\(count)"
                        guard let reply = try? await Self.put(first, path, "x"), reply.status == 201 else { break }
                        done.append(path)
                        countWrite()
                    }
                    return done
                }
            }
            return try await group.reduce(into: []) { $0 += $1 }
        }
        try #require(acknowledged.count >= totalAtKill)
        _ = try await first.process.end()
        let second = try await RunningServer(flags)
        for path in acknowledged { #expect(try await second.get("/v2/keys\(path)") == 200, "\(path)") }
        try await Self.stop(second)
    }

    @Test("A restart resets a lease to its full length, and it then expires without renewal")
    func lease() async throws {
        try await RealDeadline.run(seconds: 3) { lease in
            let folder = try TemporaryFolder()
            let flags = ["--data-dir", folder.path, "--lease-min", "1s"]
            let first = try await RunningServer(flags)
            let added = try await lease.meet {
                let added = try await first.run("add", "web", "10.0.0.7:8000", "--lease", "\(lease.seconds)s")
                try await Self.stop(first, SIGKILL)
                return added
            }
            #expect(added.status == 0, "\(added.errors)")
            try await lease.pass()
            let (second, lookup) = try await lease.meet {
                let second = try await RunningServer(flags)
                return (second, try await second.run("lookup", "web.skydns.local"))
            }
            #expect(lookup.output == "10.0.0.7\n")
            try await Self.wait { try await second.run("lookup", "web.skydns.local").output.isEmpty }
            try await Self.stop(second)
            let third = try await RunningServer(flags)
            #expect(try await third.run("lookup", "web.skydns.local").output.isEmpty)
            try await Self.stop(third)
        }
    }

    @Test("The log, /healthz and the metrics report the data directory and sync mode")
    func statusFields() async throws {
        let folder = try TemporaryFolder()
        let server = try await RunningServer(["--data-dir", folder.path, "--sync", "always"])
        let line = try await server.process.error(containing: "registrations are stored in")
        #expect(line.contains("\(folder.path), sync always"), "\(line)")
        let http = ServerClient(server: try ServerURL(server.http), token: nil)
        let health = Self.body(try await http.send(.GET, "/healthz"))
        #expect(health.contains(#""sync":"always""#) && health.contains(#""data":"ok""#), "\(health)")
        _ = try await Self.put(server, "/a", "1")
        let metrics = Self.body(try await http.send(.GET, "/metrics"))
        #expect(metrics.contains("regdns_data_groups_total 2") && metrics.contains("regdns_data_failing 0"))
        try await Self.stop(server)
    }

    @Test("Without the data directory, writes return 503 and names still resolve until it returns")
    func directoryGone() async throws {
        let folder = try TemporaryFolder()
        let data = folder.path + "/data"
        let server = try await RunningServer(["--data-dir", data])
        let http = ServerClient(server: try ServerURL(server.http), token: nil)
        #expect(try await server.run("add", "web", "10.0.0.7:8000", "--id", "i", "--lease", "60s").status == 0)
        try FileManager.default.moveItem(atPath: data, toPath: data + "-moved")
        var count = 0
        try await Self.wait {
            count += 1
            return try await Self.put(server, "/a", "\(count)").status == 503
        }
        _ = try await server.process.error(containing: "refusing writes until it recovers")
        let refused = try await Self.put(server, "/b", "1")
        #expect(refused.headers.first(name: "Retry-After") == "1" && Self.body(refused).contains("605"))
        let added = try await server.run("add", "other", "10.0.0.8:80")
        #expect(added.status == 1 && added.errors.contains("data directory cannot be written"), "\(added.errors)")
        #expect(try await server.run("lookup", "web.skydns.local").output == "10.0.0.7\n")
        #expect(try await http.send(.PUT, "/api/v1/instances/i/heartbeat").status == 200)
        #expect(Self.body(try await http.send(.GET, "/readyz")).contains("the data directory cannot be written"))
        try FileManager.default.moveItem(atPath: data + "-moved", toPath: data)
        try await Self.wait { try await Self.put(server, "/b", "1").status == 201 }
        _ = try await server.process.error(containing: "data directory is writable again")
        #expect(!Self.body(try await http.send(.GET, "/readyz")).contains("data directory cannot be written"))
        try await Self.stop(server, SIGKILL)
        let again = try await RunningServer(["--data-dir", data])
        #expect(try await again.get("/v2/keys/b") == 200)
        #expect(try await again.run("lookup", "web.skydns.local").output == "10.0.0.7\n")
        try await Self.stop(again)
    }

    @Test("With a damaged database, the server starts, logs it and reports degradation")
    func damaged() async throws {
        let folder = try TemporaryFolder()
        _ = try folder.write("registry.db", "this is no database, whatever its name")
        let server = try await RunningServer(["--data-dir", folder.path])
        let line = try await server.process.error(containing: "registry.db is damaged")
        #expect(line.contains("registry.db-damaged-"), "\(line)")
        #expect(try await server.run("status").output.contains("registry.db is damaged"))
        try await Self.stop(server)
    }

    @Test("An unusable data directory exits with status 2 and a line that names the flag")
    func refused() async throws {
        let folder = try TemporaryFolder()
        let server = try await RunningServer(["--data-dir", folder.path])
        let file = try folder.write("file", "")
        for (path, why) in [
            (folder.path, "is in use by another process"), (file, "is not a directory"),
            (file + "/below", "cannot be created"),
        ] {
            let result = try await RegdnsProcess.run([
                "serve", "--dns", "127.0.0.1:0", "--http", "off", "--etcd", "off", "--forward", "off", "--data-dir",
                path,
            ])
            #expect(result.status == 2)
            let last = result.errors.split(separator: "\n").last ?? ""
            #expect(last.hasPrefix("regdns: --data-dir \(path): ") && last.contains(why), "\(result.errors)")
        }
        try await Self.stop(server)
    }

    @Test("Settings that have no effect cause a warning")
    func warnings() async throws {
        let etcd = try await RegdnsProcess.run([
            "check-config", "--data-dir", "/nowhere", "--store", "etcd", "--store-address", "http://127.0.0.1:1",
            "--history-size", "off",
        ])
        #expect(
            etcd.status == 0 && etcd.errors.contains("--data-dir has no effect: the store is etcd"), "\(etcd.errors)")
        let sync = try await RegdnsProcess.run(["check-config", "--sync", "always"])
        #expect(sync.status == 0 && sync.errors.contains("--sync has no effect"), "\(sync.errors)")
    }
}
