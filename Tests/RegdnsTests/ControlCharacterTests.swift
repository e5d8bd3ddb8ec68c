import Foundation
import HTTPServer
import JSON
import Logging
import Metrics
import RegdnsTestKit
import ServerRuntime
import Testing

@testable import regdns

@Suite("Control characters do not reach the terminal", .timeLimit(.minutes(1)))
struct ControlCharacterTests {
    /// DEL, the first and last C1 characters and CSI, then printable characters that share UTF-8 bytes with them.
    private static let text = "a\u{7f}\u{80}\u{9b}2J\u{9f}\u{a0}\u{db}€"
    private static let escaped = #"a\u007f\u0080\u009b2J\u009f"# + "\u{a0}\u{db}€"

    @Test("JSON escapes them in names and values, and parses to the same document")
    func json() throws {
        let line = JSONValue.object([(Self.text, .string("\\" + Self.text))]).line
        #expect(line == #"{"\#(Self.escaped)":"\\\#(Self.escaped)"}"#)
        #expect(try JSONValue.parse(Array(line.utf8)).member(Self.text)?.stringValue == "\\" + Self.text)
    }

    @Test("JSON logs escape them", arguments: [LogFormat.json, .logstash])
    func logs(format: LogFormat) {
        let line = LogLine.bytes(
            format, time: .now, level: .info, module: "test", message: Self.text, metadata: [("id", Self.text)])
        #expect(String(decoding: line, as: UTF8.self).ranges(of: Self.escaped).count == 2)
    }

    @Test("Metric labels spell them out")
    func metrics() {
        let sample = MetricSample(1, labels: [("service", "a\u{1b}\u{7}\r\u{9b}\né")])
        let page = MetricText.render([MetricFamily("m", .gauge, help: "h", samples: [sample])])
        let line = String(decoding: page, as: UTF8.self).split(separator: "\n").last
        #expect(line == #"m{service="a\\u{1b}\\u{7}\\u{d}\\u{9b}\né"} 1"#)
    }

    @Test("Commands escape them in what the server returns")
    func commands() async throws {
        let server = try await RunningServer()
        #expect(try await server.run("add", "web", "10.0.0.1:80", "--lease", "never", "--tag", Self.text).status == 0)
        #expect(try await server.run("define", "web", #"{"note":"\#(Self.text)"}"#).status == 0)
        for command in [["get", "web"], ["list", "--instances"], ["describe", "web"], ["definitions"], ["export"]] {
            let output = try await RegdnsProcess.run(command + ["--server", server.http]).output
            #expect(output.contains(Self.escaped), "\(command): \(output)")
            #expect(!output.unicodeScalars.contains("\u{9b}"), "\(command)")
        }
    }
}
