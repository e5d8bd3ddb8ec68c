import Foundation
import HTTPClient
import JSON
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import BackupAPI
@testable import CommandSupport
@testable import regdns

@Suite("regdns export and import", .timeLimit(.minutes(3)))
struct ExportImportTests {
    private static let header = #"{"format":"regdns registrations","version":1}"#

    /// Instances, a definition and keys that together use every optional field.
    private static let lines = [
        #"{"definition":"web","value":{"docker_hash":"h","requirements":{"cpu":2.0},"own":[1,{"a":null}]}}"#,
        #"{"instance":{"service_name":"a b/c","instance_id":"x/y","endpoint":{"type":"tcp","value":"any text"},"#
            + #""status":"OUT_OF_SERVICE","lease":"never"}}"#,
        #"{"instance":{"service_name":"web","instance_id":"i1","endpoint":{"type":"http","value":"10.0.0.1:80"},"#
            + #""status":"UP","tags":["a","b\"ü"],"metadata":{"b":1.50,"a":["}{"]},"priority":5,"weight":7,"#
            + #""text":"hello","ttl_answer":25,"ttl":90}}"#,
        #"{"instance":{"service_name":"web","instance_id":"i2","endpoint":{"type":"udp","value":"[fd00::1]:53"},"#
            + #""status":"STARTING","lease":"never"}}"#,
        #"{"key":"/config/ü ?","value":"a=b\u0026c\n\"ü\""}"#,
        #"{"key":"/skydns/local/skydns/east/db","#
            + #""value":"{\"host\":\"10.0.0.9\",\"port\":5432,\"group\":\"g\"}","ttl":60}"#,
    ]
    private static let whole = ([header] + lines).joined(separator: "\n") + "\n"

    private func load(_ server: RunningServer, _ text: String = whole, _ flags: [String] = []) async throws
        -> (outcome: ChildProcess.Outcome, summary: JSONValue)
    {
        let folder = try TemporaryFolder()
        let file = try folder.write("in", text)
        let result = try await RegdnsProcess.run(["import", file, "--server", server.http] + flags)
        return (result, (try? JSONValue.parse(Array(result.output.utf8))) ?? .null)
    }

    private func counts(_ summary: JSONValue) -> [Int64] {
        ["new", "replaced", "renewed", "unchanged", "refused"].map { summary.member($0)?.int64Value ?? -1 }
    }

    @Test("Exporting, importing into an empty server and exporting again gives the same lines")
    func roundTrip() async throws {
        let first = try await RunningServer()
        #expect(try await counts(load(first).summary) == [6, 0, 0, 0, 0])
        let exported = try await first.run("export")
        #expect(exported.status == 0 && exported.errors == "")
        #expect(exported.output == Self.whole, "\(exported.output)")

        let second = try await RunningServer()
        let folder = try TemporaryFolder()
        let file = folder.path + "/registry.jsonl"
        #expect(try await first.run("export", file).output == "")
        #expect(try await second.run("import", file).status == 0)
        #expect(try await second.run("export", "-").output == Self.whole)
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == ["registry.jsonl"])
        #expect(try await second.run("lookup", "db.east.skydns.local").output == "10.0.0.9\n")
    }

    @Test("A second import only renews leases, and a changed line replaces its entry")
    func again() async throws {
        let server = try await RunningServer()
        _ = try await load(server)
        let (again, summary) = try await load(server)
        #expect(counts(summary) == [0, 0, 2, 4, 0], "\(again)")
        #expect(again.errors.contains("imported entries with a lease: 2"), "\(again.errors)")
        let changed = Self.whole.replacing("10.0.0.1:80", with: "10.0.0.1:81").replacing("a=b", with: "a=c")
        let dry = try await load(server, changed, ["--dry-run", "--output", "table"]).outcome
        #expect(
            dry.output == "replaced web/i1\nreplaced /config/ü ?\nrenewed /skydns/local/skydns/east/db\n"
                + "dry run: 2 replaced, 1 renewed, 3 unchanged\n", "\(dry.output)")
        #expect(try await server.run("export").output == Self.whole)
        #expect(try await counts(load(server, changed).summary) == [0, 2, 1, 3, 0])
        #expect(try await server.run("export").output == changed)
    }

    @Test("--lease replaces the leases in the file")
    func lease() async throws {
        let server = try await RunningServer()
        _ = try await load(server, Self.whole, ["--lease", "2m"])
        let longer = Self.whole.replacing(#""ttl":90"#, with: #""ttl":120"#).replacing(
            #""ttl":60"#, with: #""ttl":120"#)
        #expect(try await server.run("export").output == longer)
        let (never, _) = try await load(server, Self.whole, ["--lease", "never"])
        #expect(never.errors.split(separator: "\n").map { $0.prefix(20) } == ["To undo: regdns undo"])
        #expect(try await !server.run("export").output.contains(#""ttl":"#))
        let wrong = try await load(server, Self.whole, ["--lease", "soon"]).outcome
        #expect(wrong.status == 2 && wrong.errors.contains("'soon' is not a valid lease"))
    }

    @Test(
        "Invalid lines are reported with what was expected, and the other lines are imported", arguments: [false, true])
    func refusals(isDry: Bool) async throws {
        let server = try await RunningServer()
        let cases = [
            ("{", "3: is not valid JSON at column 2: expected a field name"),
            (#"{"instances":{}}"#, #"4: expected an object with "instance", "definition", "key""#),
            (#"{"instance":{"instance_id":"x"}}"#, #"5: expected the name of a service in "instance"."service_name""#),
            (
                #"{"instance":{"service_name":"s","instance_id":"x","endpoint":{"type":"tpc","value":"h"}}}"#,
                #"6: s/x: Endpoint type is invalid (endpoint.type: "tpc" is not one of tcp, udp, http, https, user)"#
            ),
            (#"{"definition":"d","value":[]}"#, #"7: expected an object in "value""#),
            (#"{"definition":"d","value":{"docker_hash":1}}"#, "8: d: "),
            (#"{"key":"a","value_base64":"?"}"#, #"9: expected Base64 in "value_base64""#),
            (#"{"key":"/a","value":"","ttl":-1}"#, #"10: expected whole seconds in "ttl""#),
        ]
        let text = ([Self.header, ""] + cases.map(\.0) + [" ", Self.lines[3]]).joined(separator: "\n")
        let (outcome, summary) = try await load(server, text, isDry ? ["--dry-run"] : [])
        #expect(outcome.status == 1)
        #expect(counts(summary) == [1, 0, 0, 0, Int64(cases.count)], "\(outcome)")
        let reported = outcome.errors.split(separator: "\n")
        for (_, expected) in cases {
            #expect(reported.contains { $0.contains("/in:\(expected)") }, "\(expected): \(outcome.errors)")
        }
        #expect(try await server.run("get", "web").status == (isDry ? 1 : 0))
    }

    @Test("An invalid file or an unreachable server aborts before any change")
    func nothing() async throws {
        let server = try await RunningServer()
        for (text, words) in [
            ("", ":1: expected"), ("{}\n", ":1: expected"),
            (#"{"format":"regdns registrations","version":9}"#, "version 9"),
        ] {
            let (outcome, _) = try await load(server, text)
            #expect(outcome.status == 2 && outcome.errors.contains(words) && outcome.output == "", "\(outcome)")
        }
        #expect(try await server.run("import", "/nonexistent").errors.contains("No such file"))
        #expect(try await server.run("export", "/nonexistent/file").status == 1)
        for command in ["export", "import"] {
            let folder = try TemporaryFolder()
            let file = try folder.write("in", Self.whole)
            let result = try await RegdnsProcess.run([command, file, "--server", "http://127.0.0.1:1"])
            #expect(result.status == 3, "\(result)")
            #expect(try String(contentsOfFile: file, encoding: .utf8) == Self.whole)
        }
    }

    @Test("Tenants export and import only their own namespace, and anonymous clients are refused")
    func tenants() async throws {
        let server = try await RunningServer(["--auth", "trusted"])
        #expect(try await counts(load(server, Self.whole, ["--namespace", "red"]).summary) == [6, 0, 0, 0, 0])
        #expect(try await server.run("export", "--namespace", "red").output == Self.whole)
        #expect(try await server.run("export", "--namespace", "blue").output == Self.header + "\n")
        #expect(try await server.run("export").status == 1)
    }

    @Test("Discovered instances are exported only with --sources")
    func sources() async throws {
        let folder = try TemporaryFolder()
        _ = try folder.write(
            "default.json",
            #"{"instances":[{"service_name":"found","endpoint":{"type":"tcp","value":"10.0.0.5:80"}}]}"#)
        let server = try await RunningServer(["--catalog-files", folder.path])
        _ = try await eventually("the file is read") { () -> Bool? in
            try await server.run("get", "found").status == 0 ? true : nil
        }
        #expect(try await server.run("export").output == Self.header + "\n")
        #expect(try await server.run("export", "--sources").output.contains(#""service_name":"found""#))
    }

    @Test("An interrupted import of many entries resumes", .timeLimit(.minutes(3)))
    func many() async throws {
        let server = try await RunningServer()
        let lines = (0..<4_000).map { number in
            #"{"instance":{"service_name":"s\#(number % 50)","instance_id":"i\#(number)","#
                + #""endpoint":{"type":"tcp","value":"10.0.\#(number / 256).\#(number % 256):80"},"lease":"never"}}"#
        }
        let folder = try TemporaryFolder()
        let file = try folder.write("many", ([Self.header] + lines).joined(separator: "\n"))
        let first = try await RegdnsProcess(["import", file, "--server", server.http])
        _ = try await eventually("some instances are imported") { () -> Bool? in
            try await server.run("get", "s5").status == 0 ? true : nil
        }
        first.signal(SIGTERM)
        _ = try await first.end()
        let second = try await server.run("import", file)
        let summary = try JSONValue.parse(Array(second.output.utf8))
        let (new, unchanged) = (summary.member("new")?.int64Value ?? 0, summary.member("unchanged")?.int64Value ?? 0)
        #expect(second.status == 0 && new + unchanged == 4_000 && unchanged > 0, "\(second)")
        #expect(try await server.run("export").output.split(separator: "\n").count == 4_001)
    }

    @Test("ObjectSplitter finds objects in chunks of any length")
    func pieces() {
        let text = Array(#"{"a":[{"b":{"c":"}\"{"}},{},{"d":[1]}],"e":{}}"#.utf8)
        for length in 1...text.count {
            var (outer, inner) = (ObjectSplitter(.within(1)), ObjectSplitter(.innermost))
            var (within, innermost): ([String], [String]) = ([], [])
            for start in stride(from: 0, to: text.count, by: length) {
                let piece = Array(text[start..<min(start + length, text.count)])
                within += outer.feed(piece).map { String(decoding: $0, as: UTF8.self) }
                innermost += inner.feed(piece).map { String(decoding: $0, as: UTF8.self) }
            }
            #expect(within == [#"{"b":{"c":"}\"{"}}"#, "{}", #"{"d":[1]}"#, "{}"], "\(length)")
            #expect(innermost == [#"{"c":"}\"{"}"#, "{}", #"{"d":[1]}"#, "{}"], "\(length)")
        }
    }
}
