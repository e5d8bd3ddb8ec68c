import ClusterNode
import EtcdStore
import FeatureAPI
import Foundation
import RegdnsTestKit
import RegistryService
import Testing

@testable import Settings
@testable import regdns

@Suite("Variables of the programs that regdns replaces")
struct DropInVariableTests {
    private func values(_ environment: [String: String], _ flags: [String: [String]] = [:]) throws -> SettingValues {
        try SettingValues(.server, flags: flags, environment: environment)
    }

    // MARK: Coverage

    /// Rows of the variable table in docs/reference/configuration.md: the variable names and their description.
    private func rows() throws -> [(variables: [String], text: String)] {
        let page = TestFiles.tests.deletingLastPathComponent().appending(path: "docs/reference/configuration.md")
        let lines = try String(contentsOf: page, encoding: .utf8).split(separator: "\n")
        return lines.compactMap { line in
            let cells = line.split(separator: "|").map(String.init)
            let names = cells.first?.matches(of: #/`((?:A8|SKYDNS|ETCD|PROMETHEUS|P2P|OTEL)_[A-Z0-9_]+)`/#) ?? []
            return names.isEmpty || cells.count != 2 ? nil : (names.map { String($0.output.1) }, cells[1])
        }
    }

    @Test("The manual's table lists each variable once, with its effect")
    func manual() throws {
        let rows = try rows()
        var used: [(variable: String, setting: String)] = []
        for spec in SettingTable.server.all {
            for variable in spec.variables { used.append((variable.name, spec.name)) }
        }
        let idle = UnsupportedVariable.all.map(\.name)
        let known = Set(used.map(\.variable)).union(idle).sorted()
        #expect(rows.flatMap(\.variables).sorted() == known)
        #expect(Set(used.map(\.variable)).isDisjoint(with: idle))
        for (variable, setting) in used {
            let text = rows.first { $0.variables.contains(variable) }?.text ?? ""
            #expect(text.contains("`--\(setting)"), "\(variable): \(text)")
        }
        for variable in idle {
            let text = rows.first { $0.variables.contains(variable) }?.text ?? ""
            #expect(text.contains("warning"), "\(variable): \(text)")
        }
    }

    @Test("Every variable that Amalgam8 and SkyDNS read is recognised")
    func all() {
        let amalgam8 = """
            LOG_LEVEL LOG_FORMAT AUTH_MODE JWT_SECRET REQUIRE_HTTPS API_PORT REPLICATION_PORT REPLICATION SYNC_TIMEOUT
            CLUSTER_DIR CLUSTER_SIZE DEFAULT_TTL MIN_TTL MAX_TTL NAMESPACE_CAPACITY K8S_URL K8S_TOKEN EUREKA_URL
            FS_CATALOG STORE STORE_ADDRESS STORE_PASSWORD
            """.split { $0 == " " || $0 == "\n" }.map { "A8_\($0)" }
        let skydns = """
            SKYDNS_ADDR SKYDNS_DOMAIN SKYDNS_SYSTEMD SKYDNS_NAMESERVERS SKYDNS_NDOTS SKYDNS_PATH_PREFIX ETCD_MACHINES
            ETCD_TLSKEY ETCD_TLSPEM ETCD_CACERT ETCD_USERNAME ETCD_PASSWORD PROMETHEUS_PORT PROMETHEUS_PATH
            PROMETHEUS_NAMESPACE PROMETHEUS_SUBSYSTEM
            """.split { $0 == " " || $0 == "\n" }.map(String.init)
        let known = Set(SettingTable.server.all.flatMap(\.variables).map(\.name)).union(
            UnsupportedVariable.all.map(\.name))
        let unknown = (amalgam8 + skydns).filter { !known.contains($0) }
        #expect(unknown.isEmpty)
    }

    // MARK: Effects

    @Test(
        "Cluster and store variables map to settings",
        arguments: [
            (["A8_REPLICATION": "true"], ["gossip": "0.0.0.0:6100", "join-dir": "/tmp/sd-cluster"]),
            (["A8_REPLICATION": "1", "TMPDIR": "/var/tmp"], ["join-dir": "/var/tmp/sd-cluster"]),
            (
                ["A8_REPLICATION": "true", "A8_REPLICATION_PORT": "7000", "A8_CLUSTER_DIR": "/shared"],
                ["gossip": "0.0.0.0:7000", "join-dir": "/shared"]
            ),
            (["A8_REPLICATION": "true", "A8_REPLICATION_PORT": "many"], ["gossip": "0.0.0.0:6100"]),
            (["A8_REPLICATION": "true", "REGDNS_GOSSIP": "off"], ["gossip": "off"]),
            (["A8_REPLICATION": "false", "A8_REPLICATION_PORT": "7000"], ["gossip": "off"]),
            (["A8_REPLICATION": "maybe"], ["gossip": "off"]),
            (["A8_SYNC_TIMEOUT": "1m30s", "A8_CLUSTER_SIZE": "3"], ["join-timeout": "1m30s", "cluster-size": "3"]),
            (["A8_SYNC_TIMEOUT": "5x", "A8_CLUSTER_SIZE": "-1"], ["join-timeout": "10s", "cluster-size": "0"]),
            (
                ["ETCD_CACERT": "/ca", "ETCD_TLSPEM": "/pem", "ETCD_TLSKEY": "/key"],
                ["store-ca": "/ca", "store-cert": "/pem", "store-key": "/key"]
            ),
            (
                ["ETCD_USERNAME": "root", "ETCD_PASSWORD": "secret"],
                ["store-user": "root", "store-password-file": "$ETCD_PASSWORD"]
            ),
            (["A8_STORE_PASSWORD": "secret"], ["store-password-file": "$A8_STORE_PASSWORD"]),
        ] as [([String: String], [String: String])])
    func fill(environment: [String: String], expected: [String: String]) throws {
        let values = try values(environment)
        for (name, text) in expected { #expect(values.entry(name)?.text == text, "\(name)") }
        // None of these values prevents startup.
        _ = try ServeSettings(values, hostName: "host")
    }

    @Test(
        "Variables without effect cause a warning",
        arguments: [
            (["A8_JWT_SECRET": "s"], "A8_JWT_SECRET has no effect: --auth is not jwt"),
            (["A8_JWT_SECRET": "s", "A8_AUTH_MODE": "jwt,trusted"], nil),
            (["A8_JWT_SECRET": "s", "A8_AUTH_MODE": "trusted,jwt"], "A8_AUTH_MODE: trusted accepts every token"),
            (["A8_K8S_TOKEN": "s"], "A8_K8S_TOKEN has no effect: --catalog-kubernetes is not set"),
            (["SKYDNS_SYSTEMD": "true"], "SKYDNS_SYSTEMD has no effect: systemd passed no sockets"),
            (["SKYDNS_SYSTEMD": "false"], nil),
            (["PROMETHEUS_PORT": "9154"], "PROMETHEUS_PORT has no effect: metrics"),
            (["PROMETHEUS_PORT": "tcp://10.0.0.1:9090"], nil),
            (["PROMETHEUS_PATH": "/m"], "PROMETHEUS_PATH has no effect: metrics"),
            (["PROMETHEUS_NAMESPACE": "n"], "PROMETHEUS_NAMESPACE has no effect: metrics"),
            (["PROMETHEUS_SUBSYSTEM": "n"], "PROMETHEUS_SUBSYSTEM has no effect: metrics"),
            (["A8_SYNC_TIMEOUT": "30x"], "A8_SYNC_TIMEOUT has no effect: '30x' is not a duration"),
            (["A8_CLUSTER_SIZE": "3"], "A8_CLUSTER_SIZE has no effect: clustering is off without --gossip"),
            (["A8_STORE_PASSWORD": "s"], "A8_STORE_PASSWORD has no effect: the store is memory"),
            (["ETCD_CACERT": "/nonexistent"], "ETCD_CACERT has no effect: the store is memory"),
            (
                ["A8_REPLICATION": "true"],
                "A8_REPLICATION: without a gossip key, anyone who can reach port 6100 can join"
            ),
            (["A8_REPLICATION": "true", "REGDNS_GOSSIP_KEY": GossipSettingsTests.key], nil),
            (["A8_API_PORT": "8002"], "A8_API_PORT 0.0.0.0:8002 has no authentication"),
        ] as [([String: String], String?)])
    func warnings(environment: [String: String], expected: String?) throws {
        let warnings = try ServeSettings(values(environment), hostName: "host").warnings
        #expect(warnings.count == (expected == nil ? 0 : 1), "\(warnings)")
        if let expected { #expect(warnings.first?.hasPrefix(expected) == true, "\(warnings)") }
    }

    @Test(
        "Incomplete etcd store variables cause a warning and do not prevent startup",
        arguments: [
            (["ETCD_USERNAME": "root", "ETCD_PASSWORD": "secret"], "http://h", "root:secret", nil),
            (["ETCD_USERNAME": "root", "A8_STORE_PASSWORD": "secret"], "http://h", "root:secret", nil),
            (["ETCD_USERNAME": "root"], "http://h", nil, "ETCD_USERNAME has no effect: the user has no password"),
            (["ETCD_PASSWORD": "secret"], "http://h", nil, "ETCD_PASSWORD has no effect: the password has no user"),
            (
                ["ETCD_CACERT": "/nonexistent"], "http://h", nil,
                "ETCD_CACERT has no effect: no store address uses https"
            ),
            (["ETCD_CACERT": "/nonexistent"], "h:2379", nil, "ETCD_CACERT has no effect: no store address uses https"),
            (
                ["ETCD_TLSPEM": "/nonexistent"], "https://h", nil,
                "ETCD_TLSPEM has no effect: the certificate has no private key"
            ),
            (["ETCD_TLSKEY": "/nonexistent"], "https://h", nil, "ETCD_TLSKEY has no effect: the private key"),
            (
                ["A8_REPLICATION": "true", "A8_CLUSTER_DIR": "/shared"], "http://h", nil,
                "A8_REPLICATION has no effect: the store is etcd, so the nodes already share their data"
            ),
        ] as [([String: String], String, String?, String?)])
    func cluster(environment: [String: String], address: String, login: String?, warning: String?) throws {
        let values = try values(environment, ["store": ["etcd"], "store-address": [address]])
        let settings = try ServeSettings(values, hostName: "host")
        guard let cluster = settings.etcdCluster else {
            Issue.record("\(settings.plan.store)")
            return
        }
        #expect(cluster.credentials.map { "\($0.user):\($0.password)" } == login)
        #expect(settings.gossip == nil)
        #expect(settings.warnings.count == (warning == nil ? 0 : 1), "\(settings.warnings)")
        if let warning { #expect(settings.warnings.first?.hasPrefix(warning) == true, "\(settings.warnings)") }
    }

    @Test("SkyDNS's certificate variables are used for an etcd store with TLS")
    func certificates() async throws {
        let authority = try await TestCA()
        let client = try await authority.issue("client", names: "DNS:client")
        let environment = [
            "ETCD_CACERT": authority.certificate, "ETCD_TLSPEM": client.certificate, "ETCD_TLSKEY": client.key,
            "ETCD_MACHINES": "https://10.0.0.1:2379",
        ]
        let settings = try ServeSettings(values(environment, ["store": ["etcd"]]), hostName: "host")
        guard let cluster = settings.etcdCluster else {
            Issue.record("\(settings.plan.store)")
            return
        }
        #expect(cluster.tls != nil && settings.warnings.isEmpty, "\(settings.warnings)")
    }

    // MARK: Amalgam8 replication

    @Test(
        "Nodes configured only by Amalgam8's variables form a cluster and report a missing member",
        .timeLimit(.minutes(2)))
    func replication() async throws {
        let folder = try TemporaryFolder()
        let ports = try await FreePorts.take(2)
        var servers: [RunningServer] = []
        for (number, port) in ports.enumerated() {
            servers.append(
                try await RunningServer(
                    ["--node", "n\(number)"],
                    environment: [
                        "A8_REPLICATION": "true", "A8_REPLICATION_PORT": "\(port)", "A8_CLUSTER_SIZE": "3",
                        "A8_CLUSTER_DIR": folder.path + "/members", "A8_SYNC_TIMEOUT": "2s",
                    ]))
        }
        _ = try await eventually("both are members") { () -> Bool? in
            let members = try await servers[0].run("members", "--output", "json").output
            return members.contains("\"n0\"") && members.contains("\"n1\"") ? true : nil
        }
        let added = try await servers[0].run("add", "web", "10.0.0.7:8000", "--lease", "60s")
        #expect(added.status == 0, "\(added.errors)")
        _ = try await eventually("the registration at the other node") { () -> Bool? in
            try await servers[1].run("lookup", "web.skydns.local").output == "10.0.0.7\n" ? true : nil
        }
        let line = try await servers[0].process.error(containing: "fewer members than --cluster-size")
        #expect(line.contains("cluster_size=3"), "\(line)")
        for server in servers { server.process.signal(SIGTERM) }
        for server in servers { #expect(try await server.process.end().status == 0) }
    }

    @Test("A member shortfall is reported only when the count changes")
    func size() {
        var watch = ClusterSizeMonitor(wanted: 3)
        let steps: [(present: Int, event: ClusterSizeMonitor.Event?)] = [
            (3, nil), (2, .missing(present: 2)), (2, nil), (1, .missing(present: 1)), (2, .missing(present: 2)),
            (3, .whole), (4, nil), (2, .missing(present: 2)),
        ]
        for step in steps { #expect(watch.check(step.present) == step.event) }
        var any = ClusterSizeMonitor(wanted: 0)
        #expect(any.check(1) == nil)
    }
}
