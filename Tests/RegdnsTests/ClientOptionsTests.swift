import Foundation
import HTTPServer
import RegdnsTestKit
import Testing

@testable import ClientCommands
@testable import CommandSupport
@testable import regdns

@Suite("Tokens, namespaces and TLS on the command line", .timeLimit(.minutes(3)))
struct ClientOptionsTests {
    @Test("The operator token selects a namespace, and a tenant's token cannot")
    func namespaces() async throws {
        let folder = try TemporaryFolder()
        let tokenFile = try folder.write("operator.token", "\u{feff}secret\r\n")
        let server = try await RunningServer(["--auth", "trusted", "--operator-token-file", tokenFile])
        func run(_ arguments: [String]) async throws -> ChildProcess.Outcome {
            try await RegdnsProcess.run(arguments + ["--server", server.http])
        }
        let asOperator = ["--token-file", tokenFile, "--namespace"]
        let added = try await run(["add", "payroll", "10.0.0.1:80", "--lease", "never"] + asOperator + ["team"])
        #expect(added.status == 0, "\(added)")
        for command in ["list", "export", "top"] {
            let selected = try await run([command] + asOperator + ["team"])
            #expect(selected.status == 0 && selected.output.contains("payroll"), "\(selected)")
            let forbidden = try await run([command, "--token", "other", "--namespace", "team"])
            #expect(forbidden.status == 1 && forbidden.errors.contains("Namespace not allowed"), "\(forbidden)")
        }
        #expect(try await run(["list", "--namespace", "team"]).output.contains("payroll"))
        #expect(try await run(["list", "--token-file", tokenFile]).output == "[]\n")
    }

    /// Responds like a release that does not know the namespace header.
    private struct OldServer: HTTPResponder {
        func plan(_ head: HTTPCall) -> HTTPPlan {
            let body = Array(#"{"instances":[]}"#.utf8)
            return .respond(
                HTTPResponse(status: .ok, headers: [.contentType: HTTPResponse.jsonType], body: .bytes(body)))
        }

        func errorResponse(to fault: RequestRejection, of call: HTTPCall?) -> HTTPResponse? { nil }
    }

    @Test("A server that ignores the namespace header is an error")
    func ignoredNamespace() async throws {
        let listener = try await HTTPListener.bind(
            [ListenAddress(host: "127.0.0.1", port: 0)], responder: OldServer(), counters: HTTPCounters())
        let running = Task { try await listener.run() }
        defer { running.cancel() }
        let result = try await RegdnsProcess.run(
            ["list", "--token", "a", "--namespace", "b", "--server", "\(listener.addresses[0])"])
        #expect(result.status == 1 && result.errors.contains("ignored the requested namespace"), "\(result)")
    }

    @Test("Each kind of TLS mismatch gets its own advice")
    func tlsMismatches() async throws {
        let authority = try await TestCA()
        let identity = try await authority.issue("server", names: "IP:127.0.0.1")
        let secure = try await RunningServer([
            "--tls-cert", identity.certificate, "--tls-key", identity.key, "--tls-client-ca", authority.certificate,
        ])
        let plain = try await RunningServer()
        let trust = ["--cacert", authority.certificate]
        let cases: [(flags: [String], status: Int32, advice: String)] = [
            ([secure.http.replacing("https:", with: "http:")], 1, "requires HTTPS, but the request used plain HTTP"),
            ([plain.http.replacing("http:", with: "https:")], 3, "use an http:// URL in --server"),
            ([secure.http], 3, "pass the CA that signed it with --cacert"),
            ([secure.http.replacing("127.0.0.1", with: "localhost")] + trust, 3, "address from the certificate"),
            ([secure.http] + trust, 3, "pass a client certificate with --cert"),
        ]
        for (flags, status, advice) in cases {
            for command in ["ready", "watch"] {
                let result = try await RegdnsProcess.run([command, "--server"] + flags)
                #expect(result.status == status && result.errors.contains(advice), "\(command) \(flags): \(result)")
            }
        }
    }

    @Test("keygen --out creates a private file and never overwrites one", arguments: [["gossip"], ["user", "alice"]])
    func keygen(kind: [String]) async throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/secret"
        let created = try await RegdnsProcess.run(["keygen"] + kind + ["--out", path])
        #expect(created.status == 0 && created.output.isEmpty, "\(created)")
        let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
        #expect(mode == 0o600)
        let secret = try String(contentsOfFile: path, encoding: .utf8)
        #expect(secret.count > 40 && secret.hasSuffix("\n"))

        let again = try await RegdnsProcess.run(["keygen"] + kind + ["--out", path])
        #expect(again.status == 2 && again.errors.hasPrefix("regdns: --out \(path): "), "\(again)")
        #expect(try String(contentsOfFile: path, encoding: .utf8) == secret)
    }

    @Test("Definitions and service configurations can be UTF-16 with CRLF line endings")
    func utf16Files() throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/service.json"
        let bytes = "\u{feff}{\"CpuReq\":\r\n2}".utf16.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] }
        try Data(bytes).write(to: URL(filePath: path))
        #expect(try DefinitionSource.file(path).read() == Array("{\"CpuReq\":\n2}".utf8))
        #expect(try ServiceConfig(path: path).cpu == 2)
    }
}
