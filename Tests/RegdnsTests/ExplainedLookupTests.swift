import HTTPClient
import JSON
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("lookup --explain", .timeLimit(.minutes(2)))
struct ExplainedLookupTests {
    @Test("The output has records and an explanation as text or JSON, with the usual exit status")
    func command() async throws {
        let server = try await RunningServer()
        #expect(try await server.run("add", "web", "10.0.0.7:8000", "--tag", "v1").status == 0)
        func lookup(_ arguments: String...) async throws -> (output: String, errors: String, status: Int32) {
            let end = try await RegdnsProcess.run(["lookup"] + arguments + ["--explain", "--server", server.http])
            return (end.output, end.errors, end.status)
        }
        let explained = try await lookup("web.v1.skydns.local", "SRV")
        #expect(explained.status == 0)
        for part in [
            "web.v1.skydns.local. SRV: NOERROR (registry)\n", "\nadditional:\n",
            "\nexplanation:\n  web.v1.skydns.local is in",
            "matches as an instance of the service with the tag v1, with priority 10 (the server default) and weight",
        ] {
            #expect(explained.output.contains(part), "\(explained.output)")
        }
        let json = try JSONValue.parse(Array(try await lookup("10.0.0.7", "--output", "json").output.utf8))
        #expect(json.member("type")?.stringValue == "PTR" && json.member("source")?.stringValue == "registry")
        #expect(json.member("answers")?.arrayValue?.count == 1)

        let missing = try await lookup("none.skydns.local")
        #expect(missing.status == 1 && missing.output.contains("none.skydns.local does not exist."))
        #expect(missing.errors.contains("NXDOMAIN"))
        let wrong = try await lookup("web.skydns.local", "--dns", "127.0.0.1:53")
        #expect(wrong.status == 2 && wrong.errors.contains("--server"))
    }

    @Test("A client without recursion access cannot forward queries through the API or the dashboard")
    func recursion() async throws {
        let process = try await RegdnsProcess([
            "serve", "--dns", "127.0.0.1:0", "--http", "127.0.0.1:0", "--etcd", "off", "--forward", "127.0.0.1:9",
            "--allow-recursion", "192.0.2.0/24",
        ])
        let address = RunningServer.fields(try await process.line(beginning: "regdns ready "))["http"] ?? ""
        let client = ServerClient(server: try ServerURL("http://" + address), token: nil)
        for path in ["/api/v1/lookup", "/ui/resolve"] {
            let page = String(decoding: try await client.send(.GET, path + "?name=elsewhere.test").body, as: UTF8.self)
            #expect(page.contains("REFUSED") && page.contains("Your address, 127.0.0.1/32,"), "\(page)")
        }
    }
}
