import Foundation
import RegdnsTestKit
import RegistryStore
import Settings
import Testing

@testable import DNSServer
@testable import regdns

@Suite("SkyDNS's settings in an etcd cluster", .timeLimit(.minutes(2)))
struct StoredSettingsTests {
    private static let key = "/skydns/config"

    @Test(
        "Each JSON field maps to a setting or is reported as a problem",
        arguments: [
            (#"{"domain":"cluster.local","ttl":30,"min_ttl":5}"#, "domain=cluster.local min-ttl=5 ttl=30", 0),
            (#"{"nameservers":["8.8.8.8:53","8.8.4.4:53"]}"#, "forward=8.8.8.8:53,8.8.4.4:53", 0),
            (#"{"nameservers":["8.8.8.8:53"],"no_rec":true}"#, "forward=off", 0),
            (#"{"nameservers":[],"no_rec":false,"ns_rotate":true}"#, "", 0),
            (
                #"{"Priority":7,"ndot":3,"hostmaster":"a@b.c","local":"x.y","round_robin":false,"ns_rotate":false}"#,
                "forward-policy=sequential hostmaster=a@b.c local=x.y ndots=3 priority=7 round-robin=false", 0
            ),
            // As in SkyDNS these mean the default.
            (#"{"domain":"","ttl":0,"min_ttl":0,"priority":0,"ndot":-1,"local":null}"#, "", 0),
            (#"{"dns_addr":"127.0.0.1:53","systemd":true,"scache":10}"#, "", 3),
            (#"{"dnssec":"/k/Kx. 013 01234"}"#, "dnssec-key=/k/Kx.+013+01234", 0),
            (#"{"systemd":false,"dnssec":""}"#, "", 0),
            (#"{"ttl":"soon","domain":5,"min_ttl":9}"#, "min-ttl=9", 2),
            ("{", "", 1), ("[]", "", 1), ("", "", 1),
        ])
    func members(json: String, expected: String, problems: Int) {
        let stored = StoredSettings(key: Self.key, json: Array(json.utf8))
        let texts = stored.texts.map { name, text in "\(name)=\(text)" }.sorted()
        #expect(texts.joined(separator: " ") == expected)
        #expect(stored.problems.count == problems, "\(stored.problems)")
        #expect(stored.problems.allSatisfy { $0.hasPrefix(Self.key) })
    }

    private func overruled(_ json: String, _ flags: [String: [String]]) throws -> ServeSettings {
        let values = try SettingValues(.server, flags: flags, environment: [:])
        let own = try ServeSettings(values, hostName: "host")
        return ServeSettings.overruled(
            values, own, by: StoredSettings(key: Self.key, json: Array(json.utf8))
        ).settings
    }

    @Test("Stored settings override flags with a warning, and invalid ones are ignored")
    func precedence() throws {
        let won = try overruled(#"{"domain":"cluster.local","ttl":30}"#, ["domain": ["own.local"]])
        #expect("\(won.dns.domain)" == "cluster.local." && won.dns.ttl == 30)
        #expect(won.warnings == ["--domain has no effect: /skydns/config in the store overrides it with cluster.local"])
        let value = try overruled(#"{"ttl":99999999999,"min_ttl":5}"#, [:])
        #expect(value.dns.ttl == 3_600 && value.dns.minTTL == 5)
        #expect(value.warnings.count == 1 && value.warnings[0].hasPrefix("/skydns/config in the store: ttl has no"))
        for json in [#"{"domain":"a..b","ttl":30}"#, #"{"domain":".","ttl":30}"#] {
            let left = try overruled(json, ["domain": ["own.local"]])
            #expect("\(left.dns.domain)" == "own.local." && left.dns.ttl == 3_600)
            #expect(left.warnings.count == 1, "\(left.warnings)")
        }
    }

    // MARK: With a real etcd

    /// Starts an etcd member that stores the settings.
    private func member(_ json: String, in folder: TemporaryFolder) async throws -> EtcdProcess {
        let ports = try await FreePorts.take(2)
        let member = EtcdProcess("m", in: URL(filePath: folder.path), clientPort: ports[0], peerPort: ports[1])
        try await member.start()
        _ = try await eventually("the cluster takes writes") { () -> Bool? in
            let result = try await ChildProcess(
                "/usr/bin/etcdctl", ["--endpoints", member.clientURL, "put", Self.key, json],
                environment: ["PATH": "/usr/bin:/bin", "ETCDCTL_API": "3"]
            ).end()
            return result.status == 0 ? true : nil
        }
        return member
    }

    @Test("A node serves the stored domain, and check-config shows its origin")
    func wholeServer() async throws {
        let folder = try TemporaryFolder()
        let settings = #"{"domain":"cluster.test","ttl":77,"nameservers":["127.0.0.1:5399"]}"#
        let member = try await member(settings, in: folder)
        let store = ["--store", "etcd", "--store-address", member.clientURL]
        let shown = try await RegdnsProcess.run(["check-config", "--output", "table"] + store)
        #expect(shown.status == 0, "\(shown.errors)")
        for row in [#/domain +cluster\.test +store \/skydns\/config/#, #/forward +127\.0\.0\.1:5399 +store/#] {
            #expect(shown.output.contains(row), "\(shown.output)")
        }
        let server = try await RunningServer(store + ["--domain", "own.test"])
        _ = try await server.process.error(
            containing: "--domain has no effect: /skydns/config in the store overrides it with")
        let added = try await server.run("add", "web", "10.0.0.7:8000", "--lease", "60s")
        #expect(added.status == 0, "\(added.errors)")
        #expect(try await server.run("lookup", "web.cluster.test").output == "10.0.0.7\n")
        server.process.signal(SIGTERM)
        #expect(try await server.process.end().status == 0)
        try await member.kill()
    }

    @Test("A node that could not read the settings at startup warns when they appear")
    func late() async throws {
        let folder = try TemporaryFolder()
        let member = try await member(#"{"domain":"cluster.test"}"#, in: folder)
        try await member.kill()
        let process = try await RegdnsProcess([
            "serve", "--dns", "127.0.0.1:0", "--http", "127.0.0.1:0", "--etcd", "off", "--forward", "off",
            "--store", "etcd", "--store-address", member.clientURL,
        ])
        _ = try await process.error(containing: "cannot sync with the etcd cluster")
        try await member.start()
        let line = try await process.error(containing: "were unavailable at startup")
        #expect(line.contains(Self.key), "\(line)")
        #expect(try await process.line(beginning: "regdns ready ").contains("domain=skydns.local"))
        process.signal(SIGTERM)
        #expect(try await process.end().status == 0)
        try await member.kill()
    }
}
