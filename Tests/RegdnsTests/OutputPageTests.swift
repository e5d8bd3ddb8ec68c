import Foundation
import JSON
import RegdnsTestKit
import Testing

@testable import ClientCommands
@testable import regdns

/// Scripts rely on docs/reference/cli-json.md, so each command's output is compared with its table on that page.
@Suite("JSON output reference page", .timeLimit(.minutes(3)))
struct OutputPageTests {
    private struct Member {
        let types: Set<String>
        let isOptional: Bool
    }

    /// Parses the page's tables, keyed by command and then by field.
    private static func page() throws -> [String: [String: Member]] {
        let page = TestFiles.tests.deletingLastPathComponent().appending(path: "docs/reference/cli-json.md")
        var commands: [String: [String: Member]] = [:]
        var command = ""
        for line in try String(contentsOf: page, encoding: .utf8).split(separator: "\n") {
            if let title = line.firstMatch(of: #/^## `regdns (.+)`$/#) { command = String(title.output.1) }
            guard let row = line.firstMatch(of: #/^\| (`[^|]+`) \| ([a-z, ]+) \|/#) else { continue }
            let types = row.output.2.split(separator: ", ").map(String.init)
            // A row can list several fields of one type.
            for field in row.output.1.matches(of: #/`([^`?]+)(\??)`/#) {
                commands[command, default: [:]][String(field.output.1)] = Member(
                    types: Set(types), isOptional: !field.output.2.isEmpty)
            }
        }
        return commands
    }

    private static func type(_ value: JSONValue) -> String {
        switch value {
        case .null: "null"
        case .bool: "boolean"
        case .number: "number"
        case .string: "string"
        case .array: "array"
        case .object: "object"
        }
    }

    /// Recursively compares the value at `path` with the command's table.
    private func check(_ value: JSONValue, _ path: String, _ table: [String: Member], _ command: String) {
        if !path.isEmpty, !path.hasSuffix("[]") {
            guard let member = table[path] else {
                Issue.record("regdns \(command): the page has no `\(path)`")
                return
            }
            if member.types.contains("any") { return }
            if member.types == ["strings"] {
                #expect(value.arrayValue?.allSatisfy { $0.stringValue != nil } == true, "\(command): \(path)")
                return
            }
            #expect(member.types.contains(Self.type(value)), "\(command): \(path) is \(value.line)")
        }
        switch value {
        case .array(let elements):
            // A list that the page describes by reference to another one has no rows of its own.
            guard path.isEmpty || table.keys.contains(where: { $0.hasPrefix(path + "[].") }) else { return }
            for element in elements { check(element, path + "[]", table, command) }
        case .object(let members):
            let start = path.isEmpty ? "" : path + "."
            guard path.isEmpty || table.keys.contains(where: { $0.hasPrefix(start) }) else { return }
            for (name, value) in members { check(value, start + name, table, command) }
            for (name, member) in table where name.hasPrefix(start) && !member.isOptional {
                let rest = name.dropFirst(start.count)
                guard !rest.contains("."), !rest.contains("[") else { continue }
                #expect(members.contains { $0.0 == rest }, "regdns \(command) does not print `\(name)`")
            }
        default: break
        }
    }

    @Test("Each command prints the documented fields with the documented types")
    func members() async throws {
        let page = try Self.page()
        let folder = try TemporaryFolder()
        let own = try folder.write("own", "HfE3cCvQSkCxyvJ/0d0z3JtNHqKAqdYTLsOLJzf3m1s=\n")
        let old = try folder.write("old", "HfE3cCvQSkCxyvJ/0d0z3JtNHqKAqdYTLsOLJzf3m1s=\n")
        let new = try folder.write("new", "Ql0+ByJbJTPwOSXfMjCtgEYqV1x0s1lY9Zgk2mSxyhM=\n")
        let secured = try await RunningServer(["--auth", "jwt", "--jwt-secret-file", own])
        let refusing = "http://\(secured.http)/hook"
        let server = try await ClusterNode("n1", ["--gossip-key-file", own, "--webhook", refusing]).server
        let watch = try await RegdnsProcess(["watch", "--server", server.http])
        _ = try await watch.line(beginning: #"{"event":"ready""#)
        let broken = try folder.write(
            "in", #"{"format":"regdns registrations","version":1}"# + "\n{}\n{\"key\":\"/a\"}\n")
        let catalog = try folder.write("catalog.yaml", "policies: [{service: db}]")
        let further = [
            "--tag", "a", "--priority", "1", "--weight", "2", "--text", "t", "--ttl", "9", "--metadata", "{}",
            "--locality", "a",
        ]
        _ = try await server.run("policy", "undone", "--failover")
        let history = try await RegdnsProcess.run(["history", "--server", server.http]).output
        let first = try #require(JSONValue.parse(Array(history.utf8)).elements("entries").first)
        var seen: Set<String> = []
        for (command, arguments, status) in [
            ("add", ["add", "web", "10.0.0.1:80", "--id", "one"] + further, 0),
            ("add", ["add", "web", "nowhere to:go", "--lease", "never"], 0),
            ("add", ["add", "web", "10.0.0.3:80", "--check", "ttl:1m"], 0),
            ("drain TARGET", ["drain", "web/one", "--reason", "upgrade"], 0),
            ("drain TARGET", ["drain", "--host", "10.0.0.3"], 0), ("drain", ["drain"], 0),
            (
                "policy SERVICE",
                [
                    "policy", "db", "--weighted", "--failover", "--fail-open", "9", "--prefer-local", "--min-local",
                    "9", "--max-answers", "2",
                ], 0
            ),
            ("policy", ["policy"], 0), ("policy SERVICE --delete", ["policy", "db", "--delete"], 0),
            ("add", ["add", "job", "10.0.0.4:80", "--check", "ttl:1m", "--weight", "0"], 0),
            ("list --down", ["list", "--down"], 0),
            ("get", ["get", "web"], 0), ("undrain", ["undrain", "web/one"], 0),
            ("undrain", ["undrain", "--host", "10.0.0.3"], 0),
            ("get", ["list", "--instances"], 0), ("list", ["list"], 0), ("lookup", ["lookup", "web.skydns.local"], 0),
            ("lookup", ["lookup", "no.skydns.local"], 1), ("status", ["status"], 0), ("members", ["members"], 0),
            ("ready", ["ready"], 0), ("define", ["define", "web", #"{"docker_hash":"h"}"#], 0), ("top", ["top"], 0),
            ("backup", ["backup", folder.path + "/backup"], 0),
            ("restore", ["restore", folder.path + "/backup", "--dry-run"], 0), ("import", ["import", broken], 1),
            ("delete", ["delete", "web/one"], 0), ("cache flush", ["cache", "flush", "example.com"], 0),
            ("delete", ["delete", "nobody"], 1), ("undefine", ["undefine", "web"], 0),
            ("kv put", ["kv", "put", "a", "1"], 0), ("kv get", ["kv", "get", "a"], 0),
            ("kv delete", ["kv", "delete", "a"], 0), ("namespaces", ["namespaces"], 0),
            ("apply", ["apply", catalog], 0), ("history", ["history"], 0), ("webhook test", ["webhook", "test"], 1),
            ("clients", ["clients", "web"], 0),
            ("undo", ["undo", first.text("id"), "--dry-run"], 0),
            ("keys rotate", ["keys", "rotate", "--old", old, "--new", new], 0),
        ] as [(String, [String], Int32)] {
            let target = command == "lookup" ? ["--dns", server.dns] : ["--server", server.http]
            let result = try await RegdnsProcess.run(arguments + target + ["--output", "json"])
            #expect(result.status == status, "\(command): \(result)")
            let table = try #require(page[command], "the page has no `regdns \(command)`")
            check(try JSONValue.parse(Array(result.output.utf8)), "", table, command)
            seen.insert(command)
        }
        let settings = try await RegdnsProcess.run(["check-config", "--output", "json"]).output
        check(try JSONValue.parse(Array(settings.utf8)), "", page["check-config"] ?? [:], "check-config")
        _ = try await server.run("add", "last", "10.0.0.2:80")
        _ = try await watch.line(beginning: #"{"event":"deregistered""#)
        watch.signal(SIGTERM)
        for (command, text) in [
            ("watch", try await watch.end().output), ("export", try await server.run("export").output),
        ] {
            for line in text.split(separator: "\n") {
                check(try JSONValue.parse(Array(line.utf8)), "", page[command] ?? [:], command)
            }
        }
        let revoked = try await secured.run("revoke", "--subject", "ci", "--output", "json").output
        check(try JSONValue.parse(Array(revoked.utf8)), "", try #require(page["revoke"]), "revoke")
        #expect(
            seen.union(["check-config", "watch", "export", "doctor", "revoke", "init", "invite"]) == Set(page.keys))
    }

    @Test("init and invite print the documented fields")
    func setup() async throws {
        let (page, folder) = (try Self.page(), try TemporaryFolder())
        let created = try await RegdnsProcess.run([
            "init", "--dir", folder.path, "--address", "127.0.0.1", "--output", "json",
        ])
        check(try JSONValue.parse(Array(created.output.utf8)), "", try #require(page["init"]), "init")
        let server = try await RunningServer(["--config", folder.path + "/regdns.yaml", "--gossip", "127.0.0.1:0"])
        let invitation = try await server.run(
            "invite", "--cacert", folder.path + "/ca.pem", "--token-file", folder.path + "/operator.token", "--output",
            "json")
        check(try JSONValue.parse(Array(invitation.output.utf8)), "", try #require(page["invite"]), "invite")
    }

    /// The command itself would query the machine's name servers, so only the `resolver` suite runs it.
    @Test("The report of doctor has the documented fields")
    func doctor() throws {
        let report = Finding.report([
            Finding(.server, .ok, "ready"), Finding(.name, .failed, "missing", remedy: "add it"),
        ])
        check(report, "", try #require(Self.page()["doctor"]), "doctor")
    }
}
