import Foundation
import RegdnsTestKit
import Testing

@testable import regdns

@Suite("TLS on the HTTP and etcd ports with real clients", .timeLimit(.minutes(5)))
struct ListenerTLSTests {
    /// A server with TLS, and the files that its clients need.
    struct TLSServerFixture {
        let authority: TestCA
        let folder: TemporaryFolder
        let server: RunningServer
        let certificate: String
        let key: String

        /// - Parameter requiresClientCertificate: Whether the server requires client certificates.
        init(days: Int = 30, requiresClientCertificate: Bool = false) async throws {
            authority = try await TestCA()
            folder = try TemporaryFolder()
            let identity = try await authority.issue("first", names: "DNS:localhost,IP:127.0.0.1", days: days)
            certificate = try folder.write("server.pem", try Self.text(identity.certificate))
            key = try folder.write("server.key", try Self.text(identity.key))
            server = try await RunningServer(
                ["--tls-cert", certificate, "--tls-key", key]
                    + (requiresClientCertificate ? ["--tls-client-ca", authority.certificate] : []))
        }

        static func text(_ path: String) throws -> String { try String(contentsOfFile: path, encoding: .utf8) }

        func end() async throws {
            server.process.signal(SIGTERM)
            #expect(try await server.process.end().status == 0)
        }

        func curl(_ arguments: String..., more: [String] = []) async throws -> ChildProcess.Outcome {
            try await Self.run(
                "/usr/bin/curl", ["-sS", "--max-time", "20", "--cacert", authority.certificate] + arguments + more)
        }

        static func run(
            _ program: String, _ arguments: [String], _ environment: [String: String] = [:]
        ) async throws -> ChildProcess.Outcome {
            try await ChildProcess(
                program, arguments,
                environment: ["PATH": "/usr/bin:/bin", "HOME": "/nonexistent"].merging(environment) { $1 }
            ).end()
        }

        /// Returns the subject of the certificate that a new connection receives.
        func subject() async throws -> String {
            let result = try await curl("-v", "\(server.http)/healthz")
            return result.errors.split(separator: "\n").first { $0.contains("subject:") }.map(String.init)
                ?? result.errors
        }
    }

    @Test("curl reaches both ports over HTTP/1.1 and HTTP/2")
    func curl() async throws {
        let secured = try await TLSServerFixture()
        let server = secured.server
        #expect(server.http.hasPrefix("https://"))
        #expect(server.etcd.hasPrefix("https://"))
        for (flag, version) in [("--http1.1", "1.1"), ("--http2", "2")] {
            let requests: [(url: String, more: [String], status: String, text: String)] = [
                ("\(server.http)/healthz", [], "200", "alive"),
                ("\(server.http)/healthz", ["-I"], "200", "HTTP/"),
                ("\(server.http)/nothing", [], "404", "Error"),
                (
                    "\(server.http)/api/v1/instances",
                    [
                        "-H", "Content-Type: application/json", "-d",
                        #"{"service_name":"web","endpoint":{"type":"tcp","value":"10.0.0.7:80"}}"#,
                    ], "201", "ttl"
                ),
                ("\(server.etcd)/version", [], "200", "etcdserver"),
                (
                    "\(server.etcd)/v2/keys/a", ["-XPUT", "-d", "value=1"], version == "2" ? "200" : "201",
                    "modifiedIndex"
                ),
                ("\(server.etcd)/v3/kv/range", ["-d", #"{"key":"YQ=="}"#], "200", "header"),
                ("\(server.etcd)/v2/members", [], "200", server.etcd),
            ]
            for request in requests {
                let result = try await secured.curl(
                    flag, "-w", "\n%{http_version} %{http_code}", request.url, more: request.more)
                #expect(result.output.hasSuffix("\n\(version) \(request.status)"), "\(request) \(result)")
                #expect(result.output.contains(request.text), "\(request) \(result)")
            }
        }
        try await secured.end()
    }

    @Test("A plaintext request gets an error that says HTTPS is required")
    func plainText() async throws {
        let secured = try await TLSServerFixture()
        for url in [secured.server.http, secured.server.etcd] {
            let plain = url.replacing("https://", with: "http://")
            for flag in ["--http1.1", "--http2"] {
                let result = try await secured.curl(flag, "-w", "%{http_code}", "\(plain)/version")
                #expect(result.output == "This port requires HTTPS: use an https:// URL\n400")
            }
        }
        let plain = secured.server.http.replacing("https://", with: "http://")
        let listed = try await RegdnsProcess.run(["list", "--server", plain])
        #expect(listed.errors.contains("requires HTTPS, but the request used plain HTTP"), "\(listed)")
        try await secured.end()
    }

    @Test("etcdctl v2 and v3 work with a client certificate")
    func etcdctl() async throws {
        let secured = try await TLSServerFixture(requiresClientCertificate: true)
        let (authority, etcd) = (secured.authority, secured.server.etcd)
        let client = try await authority.issue("client", names: "DNS:client")
        func run(_ version: String, _ arguments: [String]) async throws -> ChildProcess.Outcome {
            try await TLSServerFixture.run(
                "/usr/bin/etcdctl", ["--endpoints", etcd] + arguments, ["ETCDCTL_API": version])
        }
        let v3 = ["--cacert", authority.certificate, "--cert", client.certificate, "--key", client.key]
        #expect(try await run("3", v3 + ["put", "a", "1"]).output == "OK\n")
        #expect(try await run("3", v3 + ["get", "a"]).output == "a\n1\n")
        #expect(try await run("3", v3 + ["member", "list"]).output.contains(etcd))
        let v2 = ["--ca-file", authority.certificate, "--cert-file", client.certificate, "--key-file", client.key]
        #expect(try await run("2", v2 + ["set", "/b", "2"]).output == "2\n")
        #expect(try await run("2", v2 + ["get", "/b"]).output == "2\n")

        let stranger = try await secured.curl("\(etcd)/version")
        #expect(stranger.status != 0)
        #expect(stranger.output.isEmpty)
        _ = try await secured.server.process.error(containing: "did not present the required certificate")
        let known = try await secured.curl("--cert", client.certificate, "--key", client.key, "\(etcd)/version")
        #expect(known.output.contains("etcdserver"))
        try await secured.end()
    }

    @Test("Client commands present a certificate and trust the system's CAs or a CA file")
    func verbsWithCertificate() async throws {
        let secured = try await TLSServerFixture(requiresClientCertificate: true)
        let (url, authority) = (secured.server.http, secured.authority.certificate)
        let client = try await secured.authority.issue("client", names: "DNS:client")
        let both = try secured.folder.write(
            "both.pem", try TLSServerFixture.text(client.certificate) + TLSServerFixture.text(client.key))
        let trust = ["--cacert", authority]
        for (flags, environment) in [
            (trust + ["--cert", client.certificate, "--key", client.key], [:]), (trust + ["--cert", both], [:]),
            ([], ["REGDNS_CACERT": authority, "REGDNS_CERT": client.certificate, "REGDNS_KEY": client.key]),
            (["--cert", both], ["SSL_CERT_FILE": authority]),
        ] {
            for command in [["add", "web", "10.0.0.7:80"], ["list"], ["status"], ["delete", "web"]] {
                let result = try await RegdnsProcess.run(
                    command + ["--server", url] + flags, environment: environment)
                #expect(result.status == 0, "\(command) \(flags) \(result)")
            }
        }
        let server = try await secured.authority.issue("other", names: "DNS:other")
        for (flags, status, words) in [
            (trust, 3, "; pass a client certificate with --cert and --key"),
            (trust + ["--cert", client.certificate], 2, "--cert (without --key) \(client.certificate): does not"),
            (trust + ["--key", client.key], 2, "--key \(client.key): the private key has no certificate"),
            (trust + ["--cert", client.certificate, "--key", server.key], 2, "--key \(server.key): does not match"),
            (["--cacert", "/none.pem"], 2, "--cacert /none.pem: does not exist; specify a readable PEM file"),
            (["--cacert", client.key], 2, "--cacert \(client.key): does not contain a valid certificate; expected"),
        ] {
            let outcome = try await RegdnsProcess.run(["list", "--server", url] + flags)
            #expect(outcome.status == status)
            #expect(outcome.errors.contains(words), "\(outcome.errors)")
        }
        try await secured.end()
    }

    @Test("Client commands trust the system's CAs by default")
    func systemCAs() async throws {
        let secured = try await TLSServerFixture()
        let url = secured.server.http
        let trusting = ["SSL_CERT_FILE": secured.authority.certificate]
        let added = try await RegdnsProcess.run(["add", "web", "10.0.0.7:80", "--server", url], environment: trusting)
        #expect(added.status == 0, "\(added.errors)")
        let list = try await RegdnsProcess.run(["list", "--server", url], environment: trusting)
        #expect(list.output.contains("web"))
        let stranger = try await RegdnsProcess.run(["list", "--server", url])
        #expect(stranger.status == 3)
        #expect(stranger.errors.contains("its certificate is not trusted"), "\(stranger.errors)")
        try await secured.end()
    }

    @Test("Certificates are reloaded without closing connections, and invalid ones are ignored")
    func renewal() async throws {
        let secured = try await TLSServerFixture()
        let watcher = try await ChildProcess(
            "/usr/bin/curl",
            ["-sSN", "--http2", "--cacert", secured.authority.certificate, "\(secured.server.http)/api/v1/events"],
            environment: [:])
        #expect(try await secured.subject().contains("first"))

        let second = try await secured.authority.issue("second", names: "DNS:localhost,IP:127.0.0.1")
        _ = try secured.folder.write("server.pem", try TLSServerFixture.text(second.certificate))
        secured.server.process.signal(SIGHUP)
        let line = try await secured.server.process.error(containing: "keeping the current certificates")
        #expect(line.contains("--tls-key \(secured.key): does not match the certificate"), "\(line)")
        #expect(try await secured.subject().contains("first"))
        let status = try await secured.curl("\(secured.server.http)/api/v1/status")
        #expect(status.output.contains("does not match the certificate"))

        // No SIGHUP is sent, so the server must detect this change itself.
        _ = try secured.folder.write("server.key", try TLSServerFixture.text(second.key))
        _ = try await secured.server.process.error(containing: "reloaded TLS certificates for the listeners")
        #expect(try await secured.subject().contains("second"))
        let registration = #"{"service_name":"late","endpoint":{"type":"tcp","value":"10.0.0.7:80"}}"#
        _ = try await secured.curl(
            "-H", "Content-Type: application/json", "-d", registration, "\(secured.server.http)/api/v1/instances")
        _ = try await watcher.output.line(containing: "late", within: .seconds(20))
        try await secured.end()
        #expect(try await watcher.end().status == 0)
    }

    @Test("Certificate expiry is a metric, and a degradation from two weeks before")
    func ends() async throws {
        let secured = try await TLSServerFixture(days: 10)
        let metrics = try await secured.curl("\(secured.server.http)/metrics").output
        let end = metrics.firstMatch(of: /\nregdns_tls_certificate_end_timestamp_seconds (\d+)/).flatMap { Int($0.1) }
        let left = Double(end ?? 0) - Date().timeIntervalSince1970
        #expect((9.9 * 86_400...10.1 * 86_400).contains(left))
        let status = try await secured.curl("\(secured.server.http)/api/v1/status").output
        #expect(status.contains("--tls-cert \(secured.certificate) expires at 20"), "\(status)")
        try await secured.end()
    }

    @Test("The server handles 64 concurrent clients", arguments: ["--http1.1", "--http2"])
    func many(flag: String) async throws {
        let secured = try await TLSServerFixture()
        for url in ["\(secured.server.http)/healthz", "\(secured.server.etcd)/version"] {
            let result = try await secured.curl(
                flag, "--parallel", "--parallel-max", "64", "--parallel-immediate", "-w", "\n%{http_code}\n",
                "\(url)?[1-640]")
            #expect(result.output.split(separator: "\n").filter { $0 == "200" }.count == 640, "\(result.errors)")
        }
        try await secured.end()
    }

    @Test("openssl negotiates ALPN and TLS 1.2, and TLS 1.1 is rejected")
    func openssl() async throws {
        let secured = try await TLSServerFixture()
        let address = secured.server.http.replacing("https://", with: "")
        func connect(_ arguments: String...) async throws -> String {
            let result = try await TLSServerFixture.run(
                "/usr/bin/openssl",
                ["s_client", "-connect", address, "-CAfile", secured.authority.certificate] + arguments)
            return result.output + result.errors
        }
        #expect(try await connect("-alpn", "h2,http/1.1").contains("ALPN protocol: h2"))
        #expect(try await connect("-alpn", "http/1.1").contains("ALPN protocol: http/1.1"))
        #expect(try await connect().contains("No ALPN negotiated"))
        #expect(try await connect("-tls1_2").contains("Verify return code: 0 (ok)"))
        #expect(try await connect("-tls1_1", "-cipher", "ALL:@SECLEVEL=0").contains("no peer certificate available"))
        try await secured.end()
    }

    @Test(
        "Incomplete or invalid TLS settings are rejected",
        arguments: [
            (["--tls-cert"], "the certificate has no private key; add --tls-key"),
            (["--tls-key"], "the private key has no certificate; add --tls-cert"),
            (["--tls-client-ca"], "TLS requires a server certificate; add --tls-cert and --tls-key"),
            (["--tls-cert", "--tls-key"], "does not contain a valid certificate"),
        ])
    func settings(flags: [String], expected: String) async throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("file.pem", "nothing")
        for command in ["check-config", "serve"] {
            let result = try await RegdnsProcess.run([command] + flags.flatMap { [$0, file] })
            #expect(result.status == 2)
            #expect(result.errors.contains(expected), "\(result.errors)")
        }
    }
}
