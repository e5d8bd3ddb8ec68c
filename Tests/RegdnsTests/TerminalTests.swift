import Foundation
import JSON
import RegdnsTestKit
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("The command line on a terminal", .timeLimit(.minutes(3)))
struct TerminalTests {
    /// Runs the program on a pseudo-terminal of `size` and performs `steps`, such as typing or waiting for text.
    private func run(
        _ size: String, _ steps: [[any Sendable]] = [], _ arguments: [String], environment: [String: String] = [:],
        program: String? = nil
    ) async throws -> ChildProcess.Outcome {
        let script = TestFiles.tests.appending(path: "on-terminal.py").path()
        let plan = String(decoding: try JSONSerialization.data(withJSONObject: steps), as: UTF8.self)
        return try await ChildProcess(
            "/usr/bin/env", ["python3", script, size, plan, program ?? RegdnsProcess.binary.path()] + arguments,
            environment: ["PATH": ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin", "TERM": "xterm"]
                .merging(environment) { $1 }, timeLimit: .seconds(60)
        ).end()
    }

    private func lines(_ outcome: ChildProcess.Outcome) -> [String] {
        outcome.output.split(separator: "\r\n").map(String.init)
    }

    private func filled() async throws -> RunningServer {
        let server = try await RunningServer()
        for (service, id, endpoint) in [
            ("web", "an-id-that-is-longer-than-any-column-should-be", "10.0.0.1:80"), ("web", "b", "10.0.0.2:80"),
            ("data", "日本語", "db.example:5432"),
        ] {
            let result = try await server.run("add", service, endpoint, "--id", id, "--lease", "never", "--tag", "east")
            #expect(result.status == 0, "\(result)")
        }
        return server
    }

    @Test("Tables fit the terminal and are not truncated in a pipe")
    func tables() async throws {
        let server = try await filled()
        for columns in [40, 80] {
            for command in [["get", "web"], ["list"], ["list", "--instances"], ["status"], ["definitions"]] {
                let result = try await run(
                    "\(columns)x24", [], command + ["--server", server.http, "--output", "table"])
                #expect(result.status == 0, "\(result)")
                // Notices next to a table are allowed to wrap.
                let table = lines(result).filter { !$0.hasPrefix("regdns: ") }
                #expect(table.allSatisfy { TextWidth.of(Self.plain($0)) <= columns }, "\(result.output)")
            }
        }
        let narrow = try await run("60x24", [], ["get", "web", "--server", server.http])
        #expect(narrow.output.contains("10.0.0.1:80") && narrow.output.contains("…"), "\(narrow.output)")
        let whole = try await server.run("get", "web", "--output", "table").output
        #expect(whole.contains("an-id-that-is-longer-than-any-column-should-be") && !whole.contains("\u{1B}"))
    }

    @Test("Colours are used unless the environment disables them")
    func colours() async throws {
        let server = try await filled()
        #expect(try await server.run("add", "web", "10.0.0.3:80", "--status", "OUT_OF_SERVICE").status == 0)
        let arguments = ["get", "web", "--server", server.http]
        #expect(try await run("100x24", [], arguments).output.contains("\u{1B}[31mOUT_OF_SERVICE\u{1B}[0m"))
        for variable in [["NO_COLOR": "1"], ["TERM": "dumb"], ["CLICOLOR": "0"]] {
            #expect(try await !run("100x24", [], arguments, environment: variable).output.contains("\u{1B}"))
        }
    }

    @Test("top shows changes, handles keys and resizing, and restores the terminal")
    func top() async throws {
        let server = try await filled()
        let arguments = ["top", "--server", server.http]
        let registering = Task { [http = server.http] in
            try await Task.sleep(for: .seconds(1))
            return try await RegdnsProcess.run(["add", "fresh", "10.0.0.9:9", "--id", "new", "--server", http]).status
        }
        let result = try await run(
            "100x30",
            [
                ["see", "is ready"], ["see", "web"], ["see", "fresh"], ["type", "\u{1B}[C"], ["type", "j"],
                ["resize", 30, 8], ["see", "is ready"], ["resize", 200, 60], ["see", "is ready"], ["type", "q"],
            ], arguments)
        #expect(try await registering.value == 0)
        #expect(result.status == 0, "\(result.errors) \(result.output.suffix(2000))")
        #expect(result.output.hasSuffix("\u{1B}[?25h\u{1B}[?1049l"))
        for signal in ["INT", "TERM", "HUP"] {
            let result = try await run("80x24", [["see", "is ready"], ["signal", signal]], arguments)
            #expect(result.status == 0, "\(signal): \(result.errors)")
            #expect(result.output.hasSuffix("\u{1B}[?25h\u{1B}[?1049l"), "\(signal)")
        }
    }

    @Test("Without a terminal, top prints one plain page")
    func page() async throws {
        let server = try await filled()
        let page = try await server.run("top")
        #expect(page.status == 0 && !page.output.contains("\u{1B}"), "\(page)")
        #expect(page.output.contains(#/web +2 +2 /#) && page.output.contains(#/registered +web +b +10\.0\.0\.2:80/#))
        let unreachable = try await RegdnsProcess.run(["top", "--server", "http://127.0.0.1:1"])
        #expect(unreachable.status == 3 && unreachable.output == "", "\(unreachable)")
    }

    @Test("Progress is shown only on a terminal and never in the output")
    func progress() async throws {
        let server = try await filled()
        let folder = try TemporaryFolder()
        let command = #""$0" export --server "$1" > "$2"/out; "$0" import "$2"/out --server "$1" > "$2"/in"#
        let result = try await run(
            "80x24", [], ["-c", command, RegdnsProcess.binary.path(), server.http, folder.path], program: "/bin/sh")
        #expect(result.status == 0 && result.output.contains("exporting: "), "\(result)")
        #expect(result.output.contains("importing: "), "\(result)")
        let summary = try JSONValue.parse([UInt8](Data(contentsOf: URL(filePath: folder.path + "/in"))))
        #expect(summary.member("unchanged")?.int64Value == 3, "\(summary.line)")
        #expect(try await server.run("export").errors == "")
    }

    /// Removes ANSI escape sequences.
    private static func plain(_ text: String) -> String { text.replacing(#/\x{1B}\[[0-9;?]*[A-Za-z]/#, with: "") }
}
