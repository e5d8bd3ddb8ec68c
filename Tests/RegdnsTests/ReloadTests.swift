import ClusterNode
import DNSClient
import DNSWire
import Foundation
import Glibc
import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import RegdnsTestKit
import Settings
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("Reloading settings on SIGHUP", .timeLimit(.minutes(2)))
struct ReloadTests {
    /// A server with a configuration file that the test rewrites.
    private struct Server {
        let folder: TemporaryFolder
        let process: RegdnsProcess
        let addresses: [String: String]

        init(_ file: String, _ flags: [String] = []) async throws {
            folder = try TemporaryFolder()
            let path = try folder.write("regdns.yaml", file)
            process = try await RegdnsProcess(
                [
                    "serve", "--config", path, "--dns", "127.0.0.1:0", "--http", "127.0.0.1:0", "--etcd", "off",
                ] + flags)
            addresses = RunningServer.fields(try await process.line(beginning: "regdns ready "))
        }

        func change(_ file: String) throws {
            _ = try folder.write("regdns.yaml", file)
            process.signal(SIGHUP)
        }

        func sendRequest(_ name: String, _ type: RRType) async throws -> Message {
            let address = try #require(SocketEndpoint.parse(addresses["dns"] ?? "")?.socketAddress)
            return try await NameServer(address).query(Question(name: try DomainName(name), type: type)).message
        }

        func client() throws -> ServerClient {
            ServerClient(server: try ServerURL("http://" + (addresses["http"] ?? "")), token: nil)
        }
    }

    /// A non-default value for every reloadable setting, so that some component must apply each one.
    private static func others(_ folder: String) -> [String: String] {
        [
            "trusted-proxies": "10.0.0.0/8", "zones": folder, "zone": "one.test=\(folder)/one", "ttl": "61",
            "min-ttl": "31", "priority": "7", "hostmaster": "me@skydns.local", "ndots": "3", "round-robin": "false",
            "forward": "127.0.0.1:1", "forward-policy": "rotate", "allow-recursion": "10.0.0.0/8", "cache-size": "10",
            "cache-min-ttl": "1s", "cache-max-ttl": "2h", "serve-stale": "1h", "lease-default": "20s",
            "cache-max-negative-ttl": "30s",
            "lease-min": "5s", "lease-max": "1h", "namespace-capacity": "5", "namespace-rate": "100",
            "namespace-clients": "[team=127.0.0.0/8, team=10.0.0.0/8]", "log-level": "debug", "log-format": "json",
            "query-log": "all", "query-log-file": "\(folder)/queries", "lame-duck": "10ms", "cluster-size": "1",
            "consul-node-meta": "rack:r1", "consul-config-dir": "\(folder)",
            "rate-limit": "1000", "rate-limit-slip": "1", "rate-limit-exempt": "10.0.0.0/8", "amplification-limit": "9",
            "cookie-secret": "e5e973e5a6b2a43f48e7dc849e37bfcf", "nsid": "ns1",
            "locality-network": "10.0.0.0/8=eu/a", "trusted-resolvers": "10.0.0.0/8",
            "dns-tls-cert": "\(folder)/cert", "dns-tls-key": "\(folder)/key", "http-dns-query": "false",
            "dns-client-connections": "8", "export": "web",
            "hosts": "\(folder)/hosts", "hosts-ttl": "5", "subtree-answers": "false", "ptr-names": "service",
            "plain-names": "exact",
            "blocklist": "\(folder)/hosts", "allowlist": "\(folder)/hosts",
            "flatten-aliases": "true",
            "forward-zone": "lan=127.0.0.1:1", "forward-ca": "/etc/ssl/certs/ca-certificates.crt",
            "cache-prefetch": "false", "tsig-key-file": "\(folder)/tsig", "update-policy": "dhcp=skydns.local",
            "transfer": "dhcp", "notify": "the DNS address of the server", "transfer-refresh": "30", "transfer-id": "7",
            "transfer-max-rrset": "200",
            "dnssec-key": "\(folder)/Kskydns", "dnssec-denial": "nsec3",
            "kubernetes-dns-server": "http://127.0.0.1:1", "kubernetes-dns-ttl": "30",
            "allow-skew": "true", "preservation": "on", "jwt-secret-file": "\(folder)/tsig",
            "webhook": "http://127.0.0.1:1/a", "webhook-file": "\(folder)/webhooks",
        ]
    }

    @Test("Every reloadable setting is applied on reload and listed in the manual", arguments: [false, true])
    func all(inCluster: Bool) async throws {
        let names = SettingTable.server.all.filter(\.isReloadable).map(\.name).sorted()
        #expect(names == Self.others("").keys.sorted())
        let page = try String(
            contentsOf: TestFiles.tests.deletingLastPathComponent().appending(path: "docs/reference/configuration.md"),
            encoding: .utf8
        )
        let section = page.split(separator: "\n## ").first { $0.hasPrefix("Change without a restart") } ?? ""
        let named = section.split(separator: "All others").first?.matches(of: /`--([a-z-]+)`/).map { String($0.1) }
        #expect(named?.sorted() == names)

        let guarded = "namespace-clients: team=127.0.0.0/8\nforward: off\n"
        let server = try await Server(
            guarded, ["--namespace-domain", "team=team.test"] + (inCluster ? ["--gossip", "127.0.0.1:0"] : []))
        _ = try server.folder.write("one", "$ORIGIN one.test.\n$TTL 5\n@ SOA ns me 1 2 3 4 5\n@ NS ns\n")
        _ = try await RegdnsProcess.run(["keygen", "dnssec", "--out", server.folder.path + "/Kskydns"])
        _ = try server.folder.write("tsig", "key dhcp { algorithm hmac-sha256; secret c2VjcmV0; };")
        _ = try server.folder.write("webhooks", "http://127.0.0.1:1/b")
        var others = Self.others(server.folder.path)
        others["notify"] = server.addresses["dns"]
        // Cluster settings are rejected without gossip.
        if !inCluster { for spec in ClusterSettings.all { others[spec.name] = nil } }
        try server.change(others.map { "\($0): \($1)\n" }.sorted().joined())
        for name in others.keys { _ = try await server.process.error(containing: #""setting":"\#(name)""#) }
        let log = server.process.errors
        #expect(!log.contains("requires a restart") && !log.contains("keeping the current settings"), "\(log)")
    }

    @Test("Reloaded settings affect the next query and the next request")
    func effects() async throws {
        let server = try await Server("forward: off\n")
        let client = try server.client()
        func register(_ id: String) async throws -> JSONValue {
            let body = #"{"service_name":"web","endpoint":{"type":"tcp","value":"10.0.0.1:80"},"instance_id":"\#(id)"}"#
            return try JSONValue.parse(try await client.send(.POST, "/api/v1/instances", json: Array(body.utf8)).body)
        }
        #expect(try await register("a").member("ttl")?.int64Value == 30)
        let before = try await server.sendRequest("skydns.local", .soa)
        #expect(before.answers.first?.ttl == 3600)
        #expect(try await server.sendRequest("web.skydns.local", .srv).answers.count == 1)

        _ = try server.folder.write("one", "$ORIGIN one.test.\n$TTL 5\n@ SOA ns me 1 2 3 4 5\n@ NS ns\n")
        try server.change(
            """
            forward: off
            ttl: 77
            priority: 4
            lease-default: 20s
            namespace-capacity: 1
            zone: one.test=\(server.folder.path)/one
            """)
        _ = try await server.process.error(containing: "setting=zone ")
        #expect(try await server.sendRequest("skydns.local", .soa).answers.first?.ttl == 77)
        #expect(try await server.sendRequest("web.skydns.local", .srv).answers.first?.rdata.prefix(2) == [0, 4])
        #expect(try await register("a").member("ttl")?.int64Value == 20)
        #expect(try await register("b").member("Error") != nil, "the limit allows only one instance")
        _ = try await eventually("the zone is served") { () -> Bool? in
            try await server.sendRequest("one.test", .soa).rcode == .noError ? true : nil
        }

        // Settings removed from the file return to their defaults.
        try server.change("forward: off\n")
        _ = try await server.process.error(containing: "setting=zone source=default")
        #expect(try await server.sendRequest("skydns.local", .soa).answers.first?.ttl == 3600)
        _ = try await eventually("the zone is gone") { () -> Bool? in
            try await server.sendRequest("one.test", .soa).rcode == .refused ? true : nil
        }
    }

    @Test("An invalid file changes nothing and logs the reason")
    func broken() async throws {
        let server = try await Server("forward: off\nttl: 50\n")
        let cases = [
            ("ttl: 60\nlease-min: never\n", "regdns.yaml:2: lease-min: 'never' is not a duration"),
            ("ttl: 60\nlease-min: 1h\n", "1h is longer than the maximum lease"),
            ("ttl: 60\nzones: /nonexistent/zones\n", "/nonexistent/zones"),
            ("ttl: 60\nforward: /etc\n", "--forward /etc"),
            ("ttl: [60\n", "is not valid YAML"),
            ("ttl: 60\nttll: 5\n", "did you mean 'ttl'?"),
        ]
        for (file, expected) in cases {
            try server.change(file)
            let line = try await eventually("the log contains: \(expected)") { () -> Substring? in
                server.process.errors.split(separator: "\n").first {
                    $0.contains(expected) && $0.hasSuffix("keeping the current settings")
                }
            }
            #expect(line.contains(" error "))
        }
        #expect(try await server.sendRequest("skydns.local", .soa).answers.first?.ttl == 50)
        let status = try await RegdnsProcess.run(["status", "--server", "http://" + (server.addresses["http"] ?? "")])
        #expect(status.output.contains("the previous settings remain in effect"))
    }

    @Test("Settings that need a restart are reported, and the others are applied")
    func restart() async throws {
        let server = try await Server("forward: off\n", ["--ttl", "70", "--namespace-domain", "team=team.test"])
        try server.change(
            "forward: off\ndomain: other.test\nttl: 60\nmin-ttl: 20\nnamespace-clients: team=10.0.0.0/8\n")
        let domain = try await server.process.error(containing: "setting=domain ")
        #expect(
            domain.contains("warning") && domain.contains("requires a restart") && domain.contains("now=other.test"))
        #expect(try await server.process.error(containing: "setting=namespace-clients ").contains("requires a restart"))
        #expect(try await server.process.error(containing: "setting=min-ttl ").contains("notice"))
        // The flag still overrides the file, so no change is logged.
        #expect(try await server.sendRequest("skydns.local", .soa).answers.first?.ttl == 70)
        #expect(!server.process.errors.contains("setting=ttl "))
        let status = try await RegdnsProcess.run(["status", "--server", "http://" + (server.addresses["http"] ?? "")])
        #expect(status.output.contains("needs_restart"))
    }
}
