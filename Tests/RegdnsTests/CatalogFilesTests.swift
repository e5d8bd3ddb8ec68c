import Foundation
import Glibc
import HTTPClient
import JSON
import NIOHTTP1
import RegdnsTestKit
import RegistryStore
import Testing

@testable import CommandSupport
@testable import regdns

/// Tests the file source end to end as its files are edited, replaced, corrupted and removed.
@Suite("File catalog source")
struct CatalogFilesTests {
    private static func file(_ services: String...) -> String {
        let entries = services.map { service in
            "{\"service_name\":\"\(service)\",\"endpoint\":{\"type\":\"tcp\",\"value\":\"10.9.0.1:80\"}}"
        }
        return "{\"instances\":[\(entries.joined(separator: ","))]}"
    }

    /// A way of changing a file's contents.
    enum Edit: String, CaseIterable, Sendable {
        /// Overwritten in place, as `echo` does.
        case written
        /// Replaced by a rename, as most editors do.
        case renamed
        /// Deleted and then recreated.
        case recreated
        /// Updated like a Kubernetes ConfigMap: the file links through `..data`, which is replaced.
        case linked
        /// Written partially and then completely.
        case inParts

        func prepare(_ directory: TemporaryFolder) throws {
            guard self == .linked else {
                _ = try directory.write("default.json", file("one", "two"))
                return
            }
            for (folder, text) in [("..1", file("one", "two")), ("..2", file("two", "three"))] {
                try FileManager.default.createDirectory(
                    atPath: "\(directory.path)/\(folder)", withIntermediateDirectories: false)
                _ = try directory.write("\(folder)/default.json", text)
            }
            try link("..data", "..1", directory)
            try link("default.json", "..data/default.json", directory)
        }

        func happen(_ directory: TemporaryFolder) throws {
            let text = file("two", "three")
            let target = "\(directory.path)/default.json"
            switch self {
            case .written: try write(text, to: target)
            case .renamed: try move(try directory.write(".default.json.swp", text), target)
            case .recreated:
                try FileManager.default.removeItem(atPath: target)
                _ = try directory.write("default.json", text)
            case .linked:
                try link("..new", "..2", directory)
                try move("\(directory.path)/..new", "\(directory.path)/..data")
            case .inParts:
                try write(String(text.prefix(30)), to: target)
                try write(text, to: target)
            }
        }

        private func write(_ text: String, to path: String) throws {
            let handle = try #require(FileHandle(forWritingAtPath: path))
            try handle.truncate(atOffset: 0)
            try handle.write(contentsOf: Data(text.utf8))
            try handle.close()
        }

        private func link(_ name: String, _ target: String, _ directory: TemporaryFolder) throws {
            try FileManager.default.createSymbolicLink(atPath: "\(directory.path)/\(name)", withDestinationPath: target)
        }

        private func move(_ old: String, _ new: String) throws {
            let result = unsafe rename(old, new)
            try #require(result == 0)
        }
    }

    @Test("Every kind of edit is detected, and unchanged instances stay registered", arguments: Edit.allCases)
    func edits(edit: Edit) async throws {
        let folder = try TemporaryFolder()
        try edit.prepare(folder)
        let server = try await RunningServer(["--catalog-files", folder.path])
        #expect(try await server.services() == ["one", "two"])
        #expect(try await server.run("lookup", "one.skydns.local").output == "10.9.0.1\n")
        try edit.happen(folder)
        _ = try await eventually("the new content") { () -> Bool? in
            let services = try await server.services()
            #expect(services.contains("two"))
            return services == ["three", "two"] ? true : nil
        }
    }

    @Test("An invalid file keeps its previous instances across a restart and is reported with its location")
    func broken() async throws {
        let folder = try TemporaryFolder()
        let data = try TemporaryFolder()
        let flags = ["--catalog-files", folder.path, "--data-dir", data.path, "--node", "n1"]
        let file = try folder.write("default.json", Self.file("one", "two"))
        _ = try folder.write(
            "other.yaml", "instances: [{service_name: x, endpoint: {value: 'y:1'}}, {service_name: z}]")
        let first = try await RunningServer(flags)
        #expect(try await first.services() == ["one", "two"])
        let omission = "\(folder.path)/other.yaml:1:58: endpoint: missing; skipped the entry"
        #expect(try await first.complaints() == [omission])
        _ = try folder.write("default.json", "{\"instances\": [\n{]}")
        let fault = "\(file):2:2: expected a field name; keeping its previous instances until it is fixed"
        _ = try await eventually("the syntax error is reported") { () -> Bool? in
            try await first.complaints().contains(fault) ? true : nil
        }
        #expect(try await first.services() == ["one", "two"])
        first.process.signal(SIGTERM)
        _ = try await first.process.end()

        let second = try await RunningServer(flags)
        #expect(try await second.complaints().contains(fault))
        #expect(try await second.services() == ["one", "two"])
        _ = try folder.write("default.json", Self.file("two"))
        _ = try await eventually("the new content") { () -> Bool? in
            try await second.services() == ["two"] ? true : nil
        }
        try FileManager.default.removeItem(atPath: file)
        _ = try await eventually("nothing") { () -> Bool? in try await second.services().isEmpty ? true : nil }
    }

    @Test("Instances stay registered when the directory disappears")
    func folderAway() async throws {
        let directory = try TemporaryFolder()
        let folder = directory.path + "/catalog"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        _ = try directory.write("catalog/default.json", Self.file("one"))
        let server = try await RunningServer(["--catalog-files", folder])
        try FileManager.default.moveItem(atPath: folder, toPath: folder + ".old")
        _ = try await eventually("the source is reported as lost") { () -> Bool? in
            try await server.source().member("state")?.stringValue == "lost" ? true : nil
        }
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        _ = try await eventually("the empty directory is reported") { () -> Bool? in
            let problem = try await server.source().member("problem")?.stringValue
            return problem?.contains("was replaced by an empty directory") == true ? true : nil
        }
        #expect(try await server.services() == ["one"])
        server.process.signal(SIGHUP)
        _ = try await eventually("an empty catalog", within: .seconds(60)) { () -> Bool? in
            try await server.services().isEmpty ? true : nil
        }
        try FileManager.default.removeItem(atPath: folder)
        try FileManager.default.moveItem(atPath: folder + ".old", toPath: folder)
        _ = try await eventually("the service is restored", within: .seconds(60)) { () -> Bool? in
            try await server.services() == ["one"] ? true : nil
        }
    }

    @Test("A namespace cannot be used as a path, and the API cannot modify instances from files")
    func access() async throws {
        let folder = try TemporaryFolder()
        try FileManager.default.createDirectory(atPath: folder.path + "/in", withIntermediateDirectories: false)
        _ = try folder.write("secret.json", Self.file("hidden"))
        _ = try folder.write("in/payments.json", Self.file("one"))
        let server = try await RunningServer(["--catalog-files", folder.path + "/in", "--auth", "trusted"])
        #expect(try await server.services(as: "payments") == ["one"])
        #expect(try await server.services(as: "../secret") == [])
        #expect(try await server.services(as: "\(folder.path)/secret") == [])

        let client = ServerClient(server: try ServerURL(server.http), token: "payments")
        let list = try JSONValue.parse(try await client.send(.GET, "/api/v1/instances").body)
        let instance = try #require(list.member("instances")?.arrayValue?.first)
        #expect(instance.member("ttl") == nil)
        #expect(instance.member("last_heartbeat")?.stringValue == "0001-01-01T00:00:00Z")
        let path = "/api/v1/instances/\(instance.member("id")?.stringValue ?? "")"
        #expect(try await client.send(.DELETE, path).status == 410)
        #expect(try await client.send(.PUT, path + "/heartbeat").status == 410)
        #expect(try await server.services(as: "payments") == ["one"])
    }

    @Test("check-config reports file errors with their location and warns about skipped entries")
    func checked() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("default.yaml", "instances: [{service_name: z}]")
        func check() async throws -> ChildProcess.Outcome {
            try await RegdnsProcess.run(["check-config", "--catalog-files", folder.path])
        }
        let fine = try await check()
        #expect(fine.status == 0)
        #expect(fine.errors == "regdns: warning: \(file):1:13: endpoint: missing; skipped the entry\n")
        for (text, why) in [
            ("{\"instances\": [\n{]}", ":2:2: expected a field name; fix the file"),
            (
                "{\"instances\": [{\"service_name\": 5}]}",
                ":1:33: service_name: expected a string, got 5; fix the file"
            ),
            ("{}", ": missing field \"instances\", expected {\"instances\": [ … ]}; fix the file"),
        ] {
            let broken = try folder.write("payments.json", text)
            let result = try await check()
            #expect(result.status == 2)
            #expect(result.errors.contains("regdns: \(broken)\(why)"), "\(result.errors)")
        }
    }

    @Test("check-config, the log and the status warn about likely mistakes in a UTF-16 file")
    func warnings() async throws {
        let folder = try TemporaryFolder()
        let file = folder.path + "/services.yaml"
        let text = "instances:\r\n- {service_name: db, endpoint: {value: '10.9.0.1:1'}, staus: DOWN}\r\n"
        try text.write(toFile: file, atomically: false, encoding: .utf16)
        let misnamed = try folder.write("default.json.txt", Self.file("one"))
        let unreachable = "\(file): the file name puts its instances in namespace 'services'"
        let expected = [
            unreachable, "\(misnamed): skipped because of the .txt extension",
            "\(file):2:55: staus: unknown field, ignored; did you mean 'status'?",
        ]
        let flags = ["--catalog-files", folder.path]
        let checked = try await RegdnsProcess.run(["check-config"] + flags)
        #expect(checked.status == 0 && expected.allSatisfy(checked.errors.contains), "\(checked.errors)")
        for reachable in [["--auth", "trusted"], ["--namespace-domain", "services=services.test"]] {
            #expect(try await !RegdnsProcess.run(["check-config"] + flags + reachable).errors.contains(unreachable))
        }

        let server = try await RunningServer(flags)
        for line in expected { _ = try await server.process.error(containing: line) }
        let status = try await server.sendRequest("/api/v1/status")
        #expect(String(decoding: status.serialized(), as: UTF8.self).contains(unreachable))
    }

    @Test("The server does not start if the directory is missing")
    func noFolder() async throws {
        let result = try await RegdnsProcess.run([
            "serve", "--dns", "127.0.0.1:0", "--http", "127.0.0.1:0", "--etcd", "off", "--catalog-files", "/nowhere/x",
        ])
        #expect(result.status == 2)
        #expect(
            result.errors.contains(
                "regdns: --catalog-files /nowhere/x: does not exist; pass a readable directory"))
    }
}

extension RunningServer {
    fileprivate func sendRequest(_ path: String, as token: String? = nil) async throws -> JSONValue {
        let client = ServerClient(server: try ServerURL(http), token: token)
        return try JSONValue.parse(try await client.send(.GET, path).body)
    }

    fileprivate func services(as token: String? = nil) async throws -> [String] {
        try await sendRequest("/api/v1/services", as: token).member("services")?.arrayValue?.compactMap(\.stringValue)
            ?? []
    }

    fileprivate func source() async throws -> JSONValue {
        try #require(try await sendRequest("/api/v1/sources").member("sources")?.arrayValue?.first)
    }

    fileprivate func complaints() async throws -> [String] {
        try await source().member("complaints")?.arrayValue?.compactMap(\.stringValue) ?? []
    }
}
