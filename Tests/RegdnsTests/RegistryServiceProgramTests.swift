import APISupport
import ClusterNode
import Glibc
import HTTPClient
import NIOHTTP1
import RegdnsTestKit
import Replication
import Settings
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("registry-service emulation")
struct RegistryServiceProgramTests {
    private typealias ParsedArguments = RegistryServiceProgram.ParsedArguments

    /// Builds an expected result.
    ///
    /// - Parameters:
    ///   - overrides: The overriding variables, in addition to the cleared `P2P_BOOTSTRAPS`.
    ///   - defaults: The default variables, in addition to the metrics address.
    private static func parsed(
        _ overrides: [String: String] = [:], _ defaults: [String: String] = ["REGDNS_GOSSIP": "0.0.0.0:7946"],
        warning: String? = nil
    ) -> ParsedArguments {
        ParsedArguments(
            overrides: overrides.merging(["P2P_BOOTSTRAPS": ""]) { $1 },
            defaults: defaults.merging(["REGDNS_METRICS": "0.0.0.0:9102"]) { $1 }, warning: warning)
    }

    @Test(
        "Flags map to server settings",
        arguments: [
            (["-bootstrap", "/ip4/10.0.0.1/tcp/7946"], parsed(["REGDNS_JOIN": "10.0.0.1:7946"])),
            (
                ["--bootstrap=/ip6/fd00::1/tcp/1/p2p/QmPeer", "-bootstrap", "/dns4/node.example/tcp/2", "-psk", "a b"],
                parsed(["REGDNS_JOIN": "[fd00::1]:1,node.example:2", "P2P_PSK": "a b"])
            ),
            (
                ["-new-etcd-cluster"],
                parsed([:], ["REGDNS_GOSSIP": "0.0.0.0:7946", "REGDNS_JOIN_TIMEOUT": "0s"])
            ),
            (["-local", "-bootstrap", "/ip4/10.0.0.1/tcp/7946"], parsed([:], [:])),
            (["-local", "-etcd-ip", "10.0.0.9"], parsed(["REGDNS_ETCD": "10.0.0.9:2379"], [:])),
            (["-local", "-etcd-client-port=4001"], parsed(["REGDNS_ETCD": "127.0.0.1:4001"], [:])),
            (["-local", "-etcd-ip", "::1"], parsed(["REGDNS_ETCD": "[::1]:2379"], [:])),
            (["-local", "-prom-listen-addr", ":9000"], parsed(["REGDNS_METRICS": "0.0.0.0:9000"], [:])),
            (["-local", "-prom-listen-addr", "localhost:9"], parsed(["REGDNS_METRICS": "127.0.0.1:9"], [:])),
            (
                ["-local", "-keyfile", "~/.key", "-ephemeral"],
                parsed(
                    [:], [:],
                    warning: "-keyfile, -ephemeral have no effect: regdns needs neither a libp2p identity "
                        + "nor a separate etcd")
            ),
        ] as [([String], RegistryServiceProgram.ParsedArguments)])
    func reading(_ arguments: [String], _ parsed: RegistryServiceProgram.ParsedArguments) throws {
        #expect(try RegistryServiceProgram.read(arguments) == parsed)
    }

    @Test(
        "Invalid command lines are rejected with an error that names the flag",
        arguments: [
            ([], "-bootstrap: is required unless P2P_BOOTSTRAPS is set"),
            (["-bootstrap", "10.0.0.1:7946"], "-bootstrap: '10.0.0.1:7946' is not a valid node address"),
            (["-bootstrap", "/ip4/10.0.0.1/udp/7946"], "is not a valid node address"),
            (["-bootstrap", "/ip4/10.0.0.1/tcp/70000"], "is not a valid node address"),
            (["-bootstrap", "/ip4/node.example/tcp/7946"], "is not a valid node address"),
            (["-local", "-etcd-client-port", "many"], "-etcd-client-port: '127.0.0.1:many' is not a valid listen"),
            (["-local", "-prom-listen-addr", "9102"], "-prom-listen-addr: '9102' is not a valid listen address"),
            (["-local=perhaps"], "-local: 'perhaps' is not true or false"),
            (["-local", "serve"], "'serve' is not a flag of registry-service"),
            (["-locale"], "'-locale' is not a flag of registry-service"),
        ] as [([String], String)])
    func refusals(_ arguments: [String], _ words: String) throws {
        let error = #expect(throws: UserError.self) { try RegistryServiceProgram.read(arguments) }
        #expect(error?.description.contains(words) == true, "\(error?.description ?? "")")
    }

    @Test("The server accepts the generated variables")
    func variables() throws {
        let parsed = try RegistryServiceProgram.read([
            "-new-etcd-cluster", "-bootstrap", "/ip4/10.0.0.1/tcp/7946", "-psk", "sesame", "-etcd-client-port", "1",
        ])
        let values = try SettingValues(
            .server, flags: [:], environment: parsed.defaults.merging(parsed.overrides) { $1 })
        let settings = try ServeSettings(values, hostName: "host")
        #expect(settings.gossip?.keys.passphrase == "sesame")
        #expect(settings.gossip?.seeds == [try Seed("10.0.0.1:7946")])
        #expect(settings.http.metricsEndpoints.map(\.port) == [9102])
        #expect(settings.warnings.isEmpty, "\(settings.warnings)")
    }

    @Test("The server starts with a separate metrics-only port")
    func serving() async throws {
        let own = ["REGDNS_DNS": "127.0.0.1:0", "REGDNS_HTTP": "127.0.0.1:0", "REGDNS_FORWARD": "off"]
        let process = try await RegdnsProcess(
            [
                "registry-service", "-local", "-etcd-client-port", "0", "-prom-listen-addr", "127.0.0.1:0", "-bits",
                "2048",
            ], environment: own)
        let fields = RunningServer.fields(try await process.line(beginning: "regdns ready "))
        #expect(fields["gossip"] == "off" && fields["etcd"]?.hasPrefix("127.0.0.1:") == true)
        let warning = try await process.error(containing: "-bits")
        #expect(warning.hasPrefix("regdns: -bits has no effect: "))
        let metrics = ServerClient(server: try ServerURL(try #require(fields["metrics"])), token: nil)
        let page = try await metrics.send(.GET, "/metrics")
        #expect(page.status == 200)
        #expect(String(decoding: page.body, as: UTF8.self).contains("regdns_"))
        #expect(try await metrics.send(.HEAD, "/metrics").status == 200)
        for path in ["/", "/api/v1/services", "/v2/keys", "/healthz"] {
            #expect(try await metrics.send(.GET, path).status == 404, "\(path)")
        }
        process.signal(SIGTERM)
        #expect(try await process.end().status == 0)
    }

    @Test("Nodes that share a passphrase form a cluster")
    func cluster() async throws {
        let own = [
            "REGDNS_DNS": "127.0.0.1:0", "REGDNS_HTTP": "127.0.0.1:0", "REGDNS_ETCD": "off", "REGDNS_FORWARD": "off",
            "REGDNS_GOSSIP": "127.0.0.1:0", "REGDNS_METRICS": "off", "P2P_PSK": "sesame",
        ]
        let first = try await RegdnsProcess(
            ["registry-service", "-new-etcd-cluster"], environment: own.merging(["REGDNS_NODE": "a"]) { $1 })
        let port = try #require(
            RunningServer.fields(try await first.line(beginning: "regdns ready "))["gossip"]?.split(separator: ":").last
        )
        let variables = ["REGDNS_NODE": "b", "P2P_BOOTSTRAPS": " /ip4/127.0.0.1/tcp/\(port) "]
        let second = try await RegdnsProcess(["registry-service"], environment: own.merging(variables) { $1 })
        let http = try #require(RunningServer.fields(try await second.line(beginning: "regdns ready "))["http"])
        let members = try await RegdnsProcess.run(["members", "--server", http, "--output", "json"])
        #expect(members.output.contains("\"a\"") && members.output.contains("\"b\""), "\(members.output)")
    }
}
