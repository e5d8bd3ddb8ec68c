import Foundation
import RegdnsTestKit
import Settings
import Testing

@testable import regdns

@Suite("Command line, end to end")
struct CommandLineTests {
    @Test("Help and version exit with status 0")
    func help() async throws {
        for arguments in [[], ["--help"], ["help"], ["serve", "--help"], ["add", "--help"], ["--version"]] {
            let result = try await RegdnsProcess.run(arguments)
            #expect(result.status == 0, "\(arguments)")
            #expect(result.output.contains("regdns"), "\(arguments)")
            #expect(result.errors == "", "\(arguments)")
        }
        let help = try await RegdnsProcess.run(["serve", "--help"]).output
        for spec in SettingTable.server.all { #expect(help.contains("--\(spec.name)"), "\(spec.name)") }
        let overview = try await RegdnsProcess.run(["--help"]).output
        for command in [
            "serve", "check-config", "add", "get", "list", "delete", "watch", "lookup", "members", "status", "keygen",
            "export", "import", "run", "drain", "undrain", "policy", "cache",
        ] {
            #expect(overview.contains("  \(command) "), "\(command)")
        }
    }

    @Test("An empty command line is reported as a missing /proc")
    func noCommandLine() throws {
        #expect(try Main.arguments(["/usr/local/bin/regdns"]) == [])
        #expect(try Main.arguments(["regdns", "list", "--help"]) == ["list", "--help"])
        let error = #expect(throws: UserError.self) { try Main.arguments([]) }
        #expect(error?.status == .usage)
        #expect(error?.description.hasPrefix("regdns: /proc: is not mounted, ") == true)
    }

    @Test(
        "A usage error exits with status 2 and one line that names the cause",
        arguments: [
            (["serve", "--dnx", "1"], "regdns: command line: Unknown option '--dnx'"),
            (["serve", "--dns", "nowhere"], "regdns: --dns: 'nowhere' is not a listen address"),
            (["serve", "--ttl"], "regdns: command line: Missing value"),
            (
                ["serve", "--config", "/nonexistent/regdns.yaml"],
                "regdns: --config /nonexistent/regdns.yaml: does not exist"
            ),
            (
                ["serve", "--join", "127.0.0.1:7946"],
                "regdns: --join: clustering is off without --gossip; add --gossip IP:PORT"
            ),
            (
                ["serve", "--http", "0.0.0.0:0"],
                "regdns: --http 0.0.0.0:0: with --auth none, anyone on the network could"
            ),
            (["serve", "--zones", "/nonexistent/zones"], "regdns: --zones /nonexistent/zones: "),
            (["serve", "extra"], "regdns: command line: Unexpected argument 'extra'"),
            (
                ["chek-config"],
                "regdns: command line: 'chek-config' is not a regdns command; did you mean 'check-config'?"
            ),
            (["keygen"], "regdns: command line: Missing expected argument '<gossip|token|user|dnssec|tsig>'"),
            (["keygen", "dnssec", "a..b"], "regdns: NAME: 'a..b' is not a domain name"),
            (["members", "--anything"], "regdns: command line: Unknown option '--anything'"),
            (
                ["keys", "rotat"],
                "regdns: command line: Unexpected argument 'rotat'; did you mean 'rotate'? see 'regdns keys --help'"
            ),
            (
                ["list", "--outpt", "json"],
                "regdns: command line: Unknown option '--outpt'; did you mean '--output'? see 'regdns list --help'"
            ),
            (["lookup", "a..b"], "regdns: NAME: 'a..b' is not a domain name"),
            (["lookup", "a", "NOTYPE"], "regdns: TYPE: 'NOTYPE' is not a valid record type"),
            (["lookup", "a", "--tls", "--https"], "regdns: --tls: cannot be combined with --https"),
            (["add", "web"], "regdns: command line: Missing expected argument '<ENDPOINT>'"),
            (
                ["add", "web", "10.0.0.1", "--lease", "soon"],
                "regdns: --lease: 'soon' is not a valid lease"
            ),
            (["add", "web", "10.0.0.1", "--metadata", "{"], "regdns: --metadata: '{' is not valid JSON"),
            (
                ["get", "web", "--server", "gopher://127.0.0.1"],
                "regdns: --server: 'gopher://127.0.0.1' has an unsupported scheme (expected http or https)"
            ),
            (["list", "--output", "xml"], "regdns: command line: "),
            (["status", "--token", "a", "--namespace", "b"], "regdns: --namespace: 'regdns status' is not limited"),
            (["list", "--token", "a", "--namespace", " b"], "regdns: --namespace: ' b' is not a valid namespace"),
            (["list", "--token", "a", "--token-file", "b"], "regdns: --token-file: cannot be combined with --token"),
        ])
    func usage(arguments: [String], expected: String) async throws {
        let result = try await RegdnsProcess.run(arguments)
        #expect(result.status == 2)
        #expect(result.output == "")
        #expect(result.errors.hasPrefix(expected), "\(result.errors)")
        #expect(result.errors.split(separator: "\n").count == 1 && result.errors.contains("; "), "\(result.errors)")
    }

    @Test("An unreachable server exits with status 3")
    func unreachable() async throws {
        for arguments in [["list", "--server", "http://127.0.0.1:1"], ["lookup", "a", "--dns", "127.0.0.1:1"]] {
            let result = try await RegdnsProcess.run(arguments)
            #expect(result.status == 3, "\(result.errors)")
            #expect(result.errors.split(separator: "\n").count == 1)
        }
    }

    @Test("check-config prints each effective value and its origin")
    func checkConfig() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("regdns.yaml", "lease:\n  min: 5s\n")
        let result = try await RegdnsProcess.run(
            ["check-config", "--config", file, "--ttl", "60", "--output", "table"],
            environment: ["REGDNS_MIN_TTL": "7", "REGDNS_DOMIAN": "x"])
        #expect(result.status == 0)
        let rows = result.output.split(separator: "\n").map { $0.split(separator: " ").map(String.init) }
        #expect(rows.contains(["ttl", "60", "flag"]))
        #expect(rows.contains(["min-ttl", "7", "environment", "REGDNS_MIN_TTL"]))
        #expect(rows.contains(["lease-min", "5s", "\(file):2"]))
        #expect(rows.contains(["lease-max", "10m", "default"]))
        #expect(result.errors.contains("REGDNS_DOMIAN is not a regdns variable; did you mean REGDNS_DOMAIN?"))
    }

    @Test("check-config rejects invalid zone files and the settings that serve rejects")
    func checkConfigRefuses() async throws {
        let folder = try TemporaryFolder()
        _ = try folder.write(
            "broken.zone", "$ORIGIN example.test.\n@ 60 IN SOA ns1 host 1 2 3 4 5\nwww 60 IN A 1.2.3\n")
        let checked = try await RegdnsProcess.run(["check-config", "--zones", folder.path])
        #expect(checked.status == 2)
        #expect(checked.errors.contains("broken.zone:3"), "\(checked.errors)")
        let broken = try folder.write("ca.pem", "-----BEGIN CERTIFICATE-----\nno\n-----END CERTIFICATE-----\n")
        for command in ["check-config", "serve"] {
            let result = try await RegdnsProcess.run(
                [command, "--store", "etcd", "--store-address", "https://127.0.0.1:1", "--store-ca", broken])
            #expect(result.status == 2)
            #expect(
                result.errors.hasPrefix("regdns: --store-ca \(broken): does not contain a valid certificate"),
                "\(result.errors)")
        }
    }
}
