import EtcdAPI
import Foundation
import Memberlist
import NIOCore
import RegdnsTestKit
import Replication
import Settings
import Testing

@testable import ClusterNode
@testable import DNSServer
@testable import regdns

@Suite("Cluster settings")
struct GossipSettingsTests {
    static let key = "HfE3cCvQSkCxyvJ/0d0z3JtNHqKAqdYTLsOLJzf3m1s="
    static let other = "cg8StVXbQJ0gPvMd9o7yrg=="

    private func settings(
        _ flags: [String: [String]], environment: [String: String] = [:]
    ) throws -> ServeSettings {
        try ServeSettings(try SettingValues(.server, flags: flags, environment: environment), hostName: "host")
    }

    private func choice(_ flags: [String: [String]], environment: [String: String] = [:]) throws -> ClusterConfiguration
    {
        let all = flags.merging(["gossip": ["127.0.0.1:7946"]]) { own, _ in own }
        return try #require(try settings(all, environment: environment).gossip)
    }

    private func failure(_ flags: [String: [String]], environment: [String: String] = [:]) -> String? {
        do {
            _ = try settings(flags, environment: environment)
            return nil
        } catch {
            return "\(error)"
        }
    }

    @Test("Listeners keep the zone of a link-local address, and gossip rejects it")
    func addressZones() throws {
        let listener = try #require(try settings(["dns": ["[fe80::1%lo]:53"]]).dns.listen.first)
        #expect("\(listener)" == "[fe80::1%lo]:53")
        #expect(listener.socketAddress == (try SocketAddress(ipAddress: "fe80::1%1", port: 53)))
        #expect(failure(["dns": ["[fe80::1%missing0]:53"]])?.contains("missing0") == true)
        #expect(failure(["gossip": ["[fe80::1%lo]:7946"]])?.contains("interface zone") == true)
        let unscoped = UserError.listener("--dns", "[fe80::1]:53", "bind: Invalid argument")
        #expect("\(unscoped)".contains("needs its interface"))
    }

    @Test("Gossip is off by default and uses memberlist's defaults when enabled")
    func defaults() throws {
        #expect(try settings([:]).gossip == nil)
        #expect(try settings(["gossip": ["off"]]).gossip == nil)
        let choice = try choice([:])
        #expect("\(choice.bind)" == "127.0.0.1:7946")
        #expect(choice.advertise == nil && choice.timing == .lan && choice.dialect == .plain && choice.keys.isEmpty)
        #expect(choice.seeds.isEmpty && choice.names.isEmpty && choice.directory == nil && choice.minPeers == 0)
        #expect(!choice.allowsSkew && !choice.preservation)
    }

    @Test("--etcd-compare is safe unless it is set to local")
    func etcdCompare() throws {
        #expect(try !settings([:]).etcd.comparesLocally)
        #expect(try settings(["etcd-compare": ["local"]]).etcd.comparesLocally)
        #expect(failure(["etcd-compare": ["global"]])?.contains("local") == true)
    }

    @Test("Every cluster setting is applied")
    func all() async throws {
        let choice = try choice([
            "gossip": ["[::1]:7000"], "advertise": ["10.0.0.1:0"], "join": ["n1.example,10.0.0.2:7001", "[fd00::1]:9"],
            "join-dns": ["regdns.example:7002"], "join-dir": ["/nonexistent/members"], "gossip-profile": ["fast"],
            "gossip-dialect": ["serf"], "gossip-key": ["\(Self.key),\(Self.other)"], "min-peers": ["2"],
            "allow-skew": ["true"], "preservation": ["on"], "gossip-epoch": ["3"],
        ])
        #expect("\(choice.bind)" == "[0:0:0:0:0:0:0:1]:7000")
        #expect(choice.advertise.map { "\($0)" } == "10.0.0.1:0")
        #expect(
            choice.seeds == [
                .host("n1.example", port: 7_946), try Seed("10.0.0.2:7001"), try Seed("[fd00::1]:9"),
            ])
        #expect(choice.names == [.host("regdns.example", port: 7_002)])
        #expect(choice.directory == "/nonexistent/members")
        #expect(choice.timing == .fast && choice.dialect == .serf && choice.minPeers == 2)
        #expect(choice.allowsSkew && choice.preservation)
        let chain = try await choice.keys.chain()
        #expect(chain.sources == [.key(try GossipKey(base64: Self.key)), .key(try GossipKey(base64: Self.other))])
        #expect(chain.epoch == 3)
    }

    @Test("Keys are ordered as flag, key file (Serf format or one per line), then passphrase")
    func keyOrder() async throws {
        let folder = try TemporaryFolder()
        let passphrase = try folder.write("passphrase", "correct horse\nbattery\n")
        let (key, other) = (try GossipKey(base64: Self.key), try GossipKey(base64: Self.other))
        for text in ["[\"\(Self.other)\"]", "# ours\n\(Self.other)  # first\n"] {
            let file = try folder.write("keys", text)
            let chain = try await choice(["gossip-key": [Self.key], "gossip-key-file": [file]]).keys.chain()
            #expect(chain.sources == [.key(key), .key(other)])
        }
        // Key derivation takes seconds in a debug build.
        let chain = try await choice(["gossip-key": [Self.key], "passphrase-file": [passphrase]]).keys.chain()
        let derived = try PassphraseKey(passphrase: Array("correct horse".utf8), cluster: "regdns")
        #expect(chain.sources == [.key(key), .passphrase(derived)])
        let empty = try folder.write("empty", "\nsecond line\n")
        #expect(
            failure(["gossip": ["127.0.0.1:1"], "passphrase-file": [empty]])?.hasPrefix(
                "regdns: --passphrase-file \(empty): has an empty first line") == true)
    }

    @Test("P2P_PSK sets the passphrase unless a passphrase file is set, and the cluster name is passed along")
    func passphraseVariable() throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("passphrase", "of the file")
        for (flags, environment, expected, cluster) in [
            ([:], [:], "of the variable", "regdns"),
            (["cluster-name": ["east"]], [:], "of the variable", "east"),
            (["passphrase-file": [file]], [:], "of the file", "regdns"),
            ([:], ["REGDNS_PASSPHRASE_FILE": file], "of the file", "regdns"),
        ] as [([String: [String]], [String: String], String, String)] {
            let environment = environment.merging(["P2P_PSK": "of the variable"]) { own, _ in own }
            let keys = try choice(flags, environment: environment).keys
            #expect(keys.passphrase == expected && keys.clusterName == cluster)
        }
    }

    @Test(
        "Invalid settings are rejected with an error that names the flag",
        arguments: [
            (["join": ["10.0.0.1"]], "--join: clustering is off without --gossip; add --gossip"),
            (["gossip": ["off"], "gossip-key": [key]], "--gossip-key: clustering is off without --gossip"),
            (["allow-skew": ["true"]], "--allow-skew: clustering is off without --gossip"),
            (["gossip": ["10.0.0.1"]], "--gossip: '10.0.0.1' is not a listen address; use IP:PORT"),
            (
                ["gossip": ["127.0.0.1:1"], "store": ["etcd"], "store-address": ["h"]],
                "--gossip 127.0.0.1:1: the store is etcd, so the nodes already share their data; remove either"
            ),
            (
                ["gossip": ["192.0.2.1:1"]],
                "--gossip 192.0.2.1:1: without a gossip key, anyone who can reach the public address "
                    + "192.0.2.1:1 could join; add --gossip-key or --passphrase-file"
            ),
            (
                ["gossip": ["127.0.0.1:1"], "advertise": ["192.0.2.1:1"]],
                "--gossip 127.0.0.1:1: without a gossip key, anyone who can reach the public address"
            ),
            (
                ["gossip": ["127.0.0.1:1"], "advertise": ["0.0.0.0:1"]],
                "--advertise 0.0.0.0:1: other nodes cannot connect to a wildcard address"
            ),
            (["gossip": ["127.0.0.1:1"], "join": ["a b"]], "--join: 'a b' is not a member address; separate"),
            (["gossip": ["127.0.0.1:1"], "join": ["h:0"]], "--join: 'h:0' is not a member address"),
            (["gossip": ["127.0.0.1:1"], "join-dns": ["h:99999"]], "--join-dns: 'h:99999' is not a member address"),
            (
                ["gossip": ["127.0.0.1:1"], "join-dir": ["/etc/hostname"]],
                "--join-dir /etc/hostname: is not a directory"
            ),
            (
                ["gossip": ["127.0.0.1:1"], "gossip-key": ["\(key),c2hvcnQ="]],
                "--gossip-key: gossip key 2 is 5 bytes long, expected 16, 24 or 32 bytes in base64; "
                    + "create a key with 'regdns keygen gossip'"
            ),
            (["gossip": ["127.0.0.1:1"], "gossip-key": ["%%"]], "--gossip-key: gossip key 1 is not valid base64"),
            (
                ["gossip": ["127.0.0.1:1"], "gossip-key-file": ["/nonexistent"]],
                "--gossip-key-file /nonexistent: does not exist"
            ),
            (
                ["gossip": ["127.0.0.1:1"], "gossip-key-file": ["/etc/hostname"]],
                "--gossip-key-file /etc/hostname: "
            ),
            (
                ["gossip": ["127.0.0.1:1"], "passphrase-file": ["/nonexistent"]],
                "--passphrase-file /nonexistent: does not exist; specify a file whose first line"
            ),
            (
                ["gossip": ["127.0.0.1:1"], "passphrase-file": ["$P2P_PSK"]],
                "--passphrase-file $P2P_PSK: the variable is not set"
            ),
            (
                ["gossip": ["127.0.0.1:1"], "gossip-profile": ["slow"]],
                "--gossip-profile: 'slow' is not a valid choice"
            ),
            (["gossip": ["127.0.0.1:1"], "min-peers": ["-1"]], "--min-peers: '-1' is not a valid number"),
            (["gossip": ["127.0.0.1:1"], "cluster-name": [""]], "--cluster-name: '' is not a valid cluster name"),
        ] as [([String: [String]], String)])
    func errors(flags: [String: [String]], expected: String) {
        let failure = failure(flags)
        #expect(failure?.hasPrefix("regdns: " + expected) == true, "\(failure ?? "no failure")")
        #expect(failure?.contains(Self.key) == false && failure?.contains("; ") == true)
    }

    @Test("A public gossip address requires a key or --insecure")
    func exposure() {
        for more in [["gossip-key": [Self.key]], ["insecure": ["true"]]] {
            #expect(failure(["gossip": ["192.0.2.1:1"]].merging(more) { own, _ in own }) == nil)
        }
    }

    @Test("Other programs' cluster variables cause only a warning when gossip is off")
    func foreignVariables() throws {
        let settings = try settings([:], environment: ["P2P_PSK": "secret", "A8_CLUSTER_DIR": "/tmp/sd-cluster"])
        #expect(
            settings.warnings.sorted() == [
                "A8_CLUSTER_DIR has no effect: clustering is off without --gossip",
                "P2P_PSK has no effect: clustering is off without --gossip",
            ])
        let own = failure([:], environment: ["REGDNS_JOIN": "10.0.0.1"])
        #expect(own?.hasPrefix("regdns: REGDNS_JOIN: clustering is off without --gossip") == true)
        let choice = try choice([:], environment: ["A8_CLUSTER_DIR": "/nonexistent/sd-cluster"])
        #expect(choice.directory == "/nonexistent/sd-cluster")
    }

    @Test("check-config shows fingerprints instead of keys")
    func checkConfig() async throws {
        let fingerprint = try GossipKey(base64: Self.key).fingerprint
        let result = try await RegdnsProcess.run(
            ["check-config", "--gossip", "127.0.0.1:7946", "--gossip-key", Self.key, "--output", "table"],
            environment: ["P2P_PSK": "open sesame"])
        #expect(result.status == 0, "\(result.errors)")
        #expect(result.output.contains("(hidden) (fingerprint \(fingerprint))"), "\(result.output)")
        #expect(!result.output.contains(Self.key) && !result.output.contains("sesame"))
        let derived = try PassphraseKey(passphrase: Array("open sesame".utf8), cluster: "regdns").key(epoch: 0)
        #expect(result.output.contains("$P2P_PSK (fingerprint \(derived.fingerprint))"), "\(result.output)")
        #expect(result.output.contains("environment P2P_PSK"))
    }

    @Test("Fingerprints have a fixed length and differ between keys")
    func fingerprints() throws {
        #expect(try GossipKey(base64: Self.key).fingerprint.count == 16)
        #expect(try GossipKey(base64: Self.key).fingerprint != GossipKey(base64: Self.other).fingerprint)
    }

    @Test("keygen gossip generates a new valid key each time")
    func keygenGossip() async throws {
        let keys = [
            try await RegdnsProcess.run(["keygen", "gossip"]).output.trimmingCharacters(in: .newlines),
            try await RegdnsProcess.run(["keygen", "gossip"]).output.trimmingCharacters(in: .newlines),
        ]
        #expect(keys[0] != keys[1])
        for key in keys { #expect(try GossipKey(base64: key).bytes.count == 32) }
    }

    @Test("keygen token generates a URL-safe token")
    func keygenToken() async throws {
        let token = try await RegdnsProcess.run(["keygen", "token"]).output
        #expect(token.wholeMatch(of: #/[A-Za-z0-9_-]{43}\n/#) != nil, "\(token)")
    }

    @Test("Member metadata round-trips, and foreign metadata is rejected")
    func tags() throws {
        var tags = GossipTags(origin: 0xabc, version: "0.1.0", adminPort: 8_080)
        tags.capabilities.isReady = true
        tags.take(KeyChain(keys: [try GossipKey(base64: Self.key)]))
        let meta = tags.meta
        #expect(meta.first == 0xff && meta.count < 128)
        let read = try #require(MemberTags.decode(meta))
        #expect(read["role"] == "regdns" && read["rd"] == "1-1" && read["o"] == "abc" && read["a"] == "8080")
        #expect(read["v"] == "0.1.0" && read["r"] == "1" && read["e"] == nil && read["k"]?.count == 8)
        var many = tags
        many.keys = (0..<KeyRing.maxKeys).map { "\(10_000_000 + $0)" }
        for number in 0..<100 { many.sources[GossipTags.short(source: "\(number)")] = number % 2 == 0 }
        #expect(many.meta.count <= CoreSettings.maxMetaBytes)
        for broken in [[], [0xff], [0xff, 0x81], [0xff, 0x81, 0xa1, 0x61, 0x01], Array("text".utf8), meta + [0]] {
            #expect(MemberTags.decode(broken as [UInt8]) == nil)
        }
    }

    @Test(
        "Rewriting a key file preserves its format and comments",
        arguments: [
            ("K1\n", "K2\nK1\n"), ("K1", "K2\nK1\n"),
            ("# all\n\n  K1   # first\n# end\r\n", "# all\n# end\nK2\n  K1   # first\n"),
            (#"["K1"]"#, "[\n  \"K2\",\n  \"K1\"\n]\n"), (" \n[ \"K3\",\n\"K1\" ]", "[\n  \"K2\",\n  \"K1\"\n]\n"),
        ])
    func keyText(old: String, new: String) throws {
        func filled(_ text: String) -> String {
            text.replacing("K1", with: Self.key).replacing("K2", with: Self.other).replacing(
                "K3", with: "AAAAAAAAAAAAAAAAAAAAAA==")
        }
        let keys = try [Self.other, Self.key].map { try GossipKey(base64: $0) }
        let text = GossipKeyText.write(keys, in: filled(old))
        #expect(text == filled(new))
        #expect(try GossipKey.list(file: Data(text.utf8)) == keys)
    }

    @Test("A key file is replaced through its link with the same permissions, unless it has unexpected keys")
    func keyFile() throws {
        let folder = try TemporaryFolder()
        let path = try folder.write("real", Self.key)
        try FileManager.default.setAttributes([.posixPermissions: 0o440], ofItemAtPath: path)
        let link = folder.path + "/link"
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: path)
        let file = GossipKeyFile(settingLocation: "--gossip-key-file \(link)", path: link)
        let keys = try [Self.other, Self.key].map { try GossipKey(base64: $0) }
        try file.write(keys, known: [keys[1]])
        #expect(try file.read().keys == keys)
        #expect(try FileManager.default.destinationOfSymbolicLink(atPath: link) == path)
        #expect(try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int == 0o440)
        #expect(throws: UserError.self) { try file.write([keys[0]], known: [keys[1]]) }
        // Writing keys that the file already has succeeds, as when several nodes share one file.
        try file.write(keys, known: [keys[1]])
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() == ["link", "real"])
    }

    @Test("A node takes its preferred revision marker, else any free one, and shares one if none is free")
    func mark() {
        var random = SeededRandom(seed: 1)
        #expect(RevisionMarker.preferred(of: "n1") == RevisionMarker.preferred(of: "n1"))
        #expect(Set((0..<5_000).map { RevisionMarker.preferred(of: "n\($0)") }) == Set(RevisionMarker.all))
        #expect(RevisionMarker.leastUsed(7, live: [6, 8], random: &random) == 7)
        var seen: Set<UInt8> = []
        for _ in 0..<200 { seen.insert(RevisionMarker.leastUsed(7, live: [7], dead: [8], random: &random)) }
        #expect(seen.isDisjoint(with: [7, 8, 0]) && seen.count > 50)
        let (all, allBut9) = (Array(RevisionMarker.all), RevisionMarker.all.filter { $0 != 9 })
        #expect(RevisionMarker.leastUsed(7, live: allBut9, random: &random) == 9)
        #expect(RevisionMarker.leastUsed(7, live: allBut9, dead: [9, 9], random: &random) == 9)
        #expect(RevisionMarker.leastUsed(7, live: all, random: &random) == 7)
        #expect(RevisionMarker.leastUsed(7, live: all + allBut9, random: &random) == 9)
    }
}
