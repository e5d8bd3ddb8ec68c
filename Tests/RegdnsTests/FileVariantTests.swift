import APISupport
import EtcdAPI
import Foundation
import RegdnsTestKit
import Settings
import Testing

@testable import ClusterNode
@testable import DNSForwarder
@testable import DNSServer
@testable import Discovery
@testable import Telemetry
@testable import regdns

@Suite("Configuration and secret files as users write them")
struct FileVariantTests {
    private func settings(_ yaml: String, _ environment: [String: String] = [:]) throws -> ServeSettings {
        let file = try SettingsFile(path: "f", bytes: Array(yaml.utf8), table: .server)
        return try ServeSettings(
            SettingValues(.server, flags: [:], environment: environment, file: file), hostName: "host")
    }

    private func write(_ bytes: [UInt8], _ name: String, in folder: TemporaryFolder) throws -> String {
        let path = folder.path + "/" + name
        try Data(bytes).write(to: URL(filePath: path))
        return path
    }

    /// The text as Linux editors, Notepad, PowerShell and old Macs save it.
    private func encodings(_ text: String) -> [[UInt8]] {
        let windows = "\u{feff}" + text.replacing("\n", with: "\r\n")
        let wide: [UInt8] = windows.utf16.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] }
        return [Array(text.utf8), Array(windows.utf8), wide, Array(text.replacing("\n", with: "\r").utf8)]
    }

    @Test("false and no turn a feature off", arguments: ["false", "False", "no", "OFF"])
    func off(word: String) throws {
        let names = ["dnstap", "consul-domain", "forward", "etcd", "query-log", "traces", "gossip", "catalog-files"]
        let settings = try settings(names.map { "\($0): \(word)\n" }.joined())
        #expect(
            settings.telemetry.dnstap == .off && settings.forwarding.target == .off && settings.etcd.endpoints.isEmpty)
        #expect(
            settings.consulDomain == nil && settings.telemetry.queryLog == nil && !settings.hasSources
        )
        #expect(settings.traces == nil && settings.gossip == nil)
    }

    @Test(
        "Mistakes are errors that name the cause",
        arguments: [
            ("dnstap: true", "'true' is a boolean; use unix:PATH"),
            ("traces: yes", "'yes' is a boolean; use URL"),
            ("data-dir: false", "'false' is a boolean, not a path"),
            ("query-log-file: off", "'off' is a boolean, not a path"),
            ("data-dir: ~/regdns", "does not expand ~"),
            ("data-dir: [a, b]", "takes one value, not a list"),
            ("data-dir: “/srv”", "starts with a curly quote"),
            ("local: false", "is a boolean, not a domain name"),
            ("domain: a.test b.test", "it contains a space"),
            ("domain: a.test;b.test", "it contains ';'"),
            ("forward: 127.0.0.2 127.0.0.3", "separate values with commas"),
            ("namespace-domain: a=a.test b=b.test", "separate values with commas"),
            ("dns: [::1]:53", "put IPv6 addresses in quotes"),
            ("dns:\n  - [::1]:53\n", "put IPv6 addresses in quotes"),
            ("node: a\nttl:\u{a0}5\nlocal: b\n", "non-breaking space"),
            ("cors: *", "start with * or { in quotes"),
            ("lease:\n\tmin: 5s", "indent with spaces"),
        ])
    func mistakes(yaml: String, expected: String) {
        let error = #expect(throws: UserError.self) { try settings(yaml) }
        #expect(error?.line.contains(expected) == true, "\(String(describing: error))")
    }

    @Test("A value in Latin-1 is an error")
    func latin1() {
        let error = #expect(throws: UserError.self) {
            try SettingsFile(path: "f", bytes: Array("node: a".utf8) + [0xe4], table: .server)
        }
        #expect(error?.summary == "f:1: node: is not valid UTF-8")
    }

    @Test("NAME=VALUE lists may be mappings")
    func mappings() throws {
        let yaml = "zone:\n  a.test: /a\n  b.test: /b\nnamespace-clients:\n  - team: [10.0.0.0/8, 'fd00::/8']\n"
        let values = try SettingsFile(path: "f", bytes: Array(yaml.utf8), table: .server).values
        #expect(values["zone"]?.text == "a.test=/a,b.test=/b")
        #expect(values["namespace-clients"]?.text == "team=10.0.0.0/8,team=fd00::/8")
    }

    @Test("A line ending after a value is not part of it")
    func lineEndings() throws {
        let settings = try settings("node: |\n  n1\n", ["REGDNS_DOMAIN": "a.test\r"])
        #expect(settings.node == "n1" && "\(settings.dns.domain)" == "a.test.")
    }

    @Test("Secrets, gossip keys, passphrases and certificates load in every encoding")
    func secrets() async throws {
        let folder = try TemporaryFolder()
        let authority = try await TestCA()
        let identity = try await authority.issue("server", names: "DNS:server")
        let texts = [
            "jwt-secret-file": "secret \n", "gossip-key-file": "# keys\n\(GossipSettingsTests.key)\n",
            "passphrase-file": "correct horse\n", "users-file": "# no users yet\n",
            "tls-cert": try String(contentsOfFile: identity.certificate, encoding: .utf8),
            "tls-key": try String(contentsOfFile: identity.key, encoding: .utf8),
        ]
        for index in encodings("").indices {
            var yaml = "auth: jwt\ngossip: 127.0.0.1:0\n"
            for (name, text) in texts { yaml += "\(name): \(try write(encodings(text)[index], name, in: folder))\n" }
            let settings = try settings(yaml)
            #expect(try SecretFile(location: "", path: folder.path + "/jwt-secret-file").read() == Array("secret".utf8))
            #expect(settings.gossip?.keys.fromFile.count == 1 && settings.gossip?.keys.passphrase == "correct horse")
            #expect(settings.http.tls != nil)
            let hasMark = encodings("a")[index].first != UInt8(ascii: "a")
            #expect(settings.warnings.map { $0.contains("before 0.2.0 derive another key") } == (hasMark ? [true] : []))
        }
    }

    @Test("A space after the passphrase is preserved, with a warning")
    func passphrase() throws {
        let folder = try TemporaryFolder()
        let settings = try settings("gossip: 127.0.0.1:0\npassphrase-file: \(try folder.write("p", "horse \n"))")
        #expect(settings.gossip?.keys.passphrase == "horse ")
        #expect(settings.warnings.contains { $0.contains("starts or ends with a space") })
    }

    @Test("check-config reads the URN list and the resolv.conf file")
    func checkConfig() async throws {
        let folder = try TemporaryFolder()
        let urns = try folder.write("urns.json", "{,}")
        let broken = try await RegdnsProcess.run(
            ["check-config", "--forward", "off", "--catalog-ssdp", "lo", "--catalog-ssdp-urns", urns])
        #expect(broken.status == 2 && broken.errors.contains(urns), "\(broken.errors)")

        let resolver = try write(encodings("nameserver 127.0.0.2\nnameserver nowhere\n")[2], "resolv.conf", in: folder)
        let warned = try await RegdnsProcess.run(
            ["check-config", "--forward", resolver, "--dnstap", folder.path + "/missing/tap"])
        #expect(warned.status == 0 && warned.errors.contains("\(resolver):2: line is ignored"), "\(warned.errors)")
        #expect(warned.errors.contains("its directory does not exist") && !warned.errors.contains("no name servers"))
    }

    @Test("-h fits on one screen and names only real flags", arguments: ["serve", "check-config"])
    func shortHelp(command: String) async throws {
        let help = try await RegdnsProcess.run([command, "-h"]).output
        let lines = help.split(separator: "\n", omittingEmptySubsequences: false)
        #expect(lines.count <= 25 && lines.allSatisfy { $0.count <= 80 }, "\(help)")
        let known = SettingTable.server.all.map(\.name) + ["config", "help", "output", "template"]
        for flag in help.matches(of: /--([a-z-]+)/) { #expect(known.contains(String(flag.1))) }
    }
}
