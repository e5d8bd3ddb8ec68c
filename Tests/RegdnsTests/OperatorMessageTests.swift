import DNSWire
import FeatureAPI
import Foundation
import Logging
import RegdnsTestKit
import RegistryStore
import Settings
import Testing

@testable import ClientCommands
@testable import CommandSupport
@testable import RegistryService
@testable import ServerRuntime
@testable import regdns

@Suite("Messages for operators")
struct OperatorMessageTests {
    // MARK: After `add`

    private static let now = Date(timeIntervalSince1970: 1_700_000_000)

    private func notes(
        endpoint: String = "10.0.0.8:80", text: Bool = false, out: Bool = false, sendsHeartbeats: Bool = false,
        requested: Int64? = nil, lease: Int64? = 30, names: [String] = [], dnsReason: String? = nil
    ) -> [String] {
        RegistrationNotes(
            service: "web", id: "one", endpoint: endpoint, names: names, dnsReason: dnsReason, hasText: text,
            isOutOfService: out, sendsHeartbeats: sendsHeartbeats,
            requestedSeconds: requested, leaseSeconds: lease
        ).lines(now: Self.now)
    }

    @Test("Suggested commands repeat --namespace")
    func namespaceInSuggestions() {
        let notes = RegistrationNotes(
            service: "web", id: "one", endpoint: "10.0.0.1:80", leaseSeconds: nil, namespace: "shop")
        #expect(notes.lines().last?.hasSuffix("remove it with 'regdns delete web/one --namespace shop'") == true)
    }

    @Test("The notice says when an instance expires and how to keep it")
    func life() {
        let remedy = "); use --keep to renew it, or --lease never to make it permanent"
        let end = "regdns: web/one: expires at 2023-11-14T22:13:50Z without a heartbeat (the lease is 30s"
        #expect(notes() == [end + remedy])
        #expect(notes(requested: 30) == [end + remedy])
        #expect(notes(requested: 3_600) == [end + ", not the requested 1h" + remedy])
        let stays = "regdns: web/one: does not expire"
        #expect(notes(lease: nil) == [stays + "; remove it with 'regdns delete web/one'"])
        #expect(notes(out: true).first?.hasPrefix(stays + " while it is out of service;") == true)
        #expect(notes(sendsHeartbeats: true).first?.contains("while this command runs") == true)
    }

    @Test("The notice includes the server's DNS name or its reason for not resolving")
    func saidByTheServer() {
        #expect(
            notes(dnsReason: "its namespace has no domain").first
                == "regdns: web/one: does not resolve in DNS: its namespace has no domain; it is still listed by the "
                + "HTTP API")
        #expect(
            notes(names: ["web-api.skydns.local"]).first
                == "regdns: web/one: resolves as web-api.skydns.local; run 'regdns get web' to see all its names")
    }

    @Test(
        "An endpoint that cannot resolve is reported with the reason",
        arguments: [
            ("10.0.0.8:abc", #""abc" is not a valid port"#), ("10.0.0.8:", #""" is not a valid port"#),
            (":8000", "no host"),
            ("10.0.0.8:65536", #""65536" is not a valid port"#), ("10.0.0.8:-1", #""-1" is not a valid port"#),
            ("10.0.0.300:80", "neither an IPv4 address nor a host name"), ("10.0.0:80", "neither an IPv4 address"),
            ("[fd00::1:80", #""[" without "]""#), ("[10.0.0.1]:80", "not a valid IPv6 address"), ("http://", "no host"),
            ("a b:80", "letters, digits"), ("http://10.0.0.8:x/y", #""x" is not a valid port"#),
        ])
    func silentEndpoints(endpoint: String, reason: String) throws {
        let lines = notes(endpoint: endpoint)
        #expect(lines.count == 2)
        let line = try #require(lines.first)
        #expect(line.hasPrefix("regdns: web/one: does not resolve in DNS"), "\(line)")
        #expect(line.contains("'\(endpoint)'") && line.contains(reason) && line.contains("; "), "\(line)")
        #expect(notes(endpoint: endpoint, text: true).first?.contains("has only a TXT record") == true)
    }

    @Test(
        "A valid endpoint causes no DNS notice",
        arguments: ["10.0.0.8", "10.0.0.8:80", "[fd00::1]:80", "fd00::1", "db.example:5432", "https://db.example/x"])
    func answeredEndpoints(endpoint: String) {
        #expect(notes(endpoint: endpoint).count == 1)
    }

    // MARK: At startup

    @Test(
        "A failure to bind a listener includes specific advice",
        arguments: [
            ("bind: Permission denied", "CAP_NET_BIND_SERVICE"), ("permission denied", "CAP_NET_BIND_SERVICE"),
            ("bind: Operation not permitted", "CAP_NET_BIND_SERVICE"),
            ("address already in use", "stop the process"), ("bind: Address already in use", "stop the process"),
            ("bind: Cannot assign requested address", "an address of this machine"),
            ("this machine has no such address", "an address of this machine"),
        ])
    func listeners(why: String, remedy: String) {
        let line = UserError.listener("--dns", "127.0.0.1:53", why).description
        #expect(line.hasPrefix("regdns: --dns 127.0.0.1:53: \(why); "))
        #expect(line.contains(remedy) && line.contains("with --dns"), "\(line)")
        #expect(line.contains("CAP_NET") == remedy.contains("CAP_NET"), "\(line)")
    }

    @Test(
        "Exposed listeners cause a warning that names their flag and address",
        arguments: [
            (["etcd": ["0.0.0.0:2379"]], ["--etcd 0.0.0.0:2379"]), (["etcd": ["[::]:2379"]], ["--etcd [::]:2379"]),
            (["etcd": ["127.0.0.1:1", "10.0.0.1:2"]], ["--etcd 10.0.0.1:2"]),
            (
                ["etcd": ["0.0.0.0:1"], "http": ["0.0.0.0:2"], "insecure": ["true"]],
                ["--http 0.0.0.0:2", "--etcd 0.0.0.0:1"]
            ),
            ([:], []), (["etcd": ["127.0.0.2:1", "[::1]:1", "localhost:1"]], []), (["etcd": ["off"]], []),
        ] as [([String: [String]], [String])])
    func openListenerWarnings(flags: [String: [String]], listeners: [String]) throws {
        let settings = try ServeSettings(SettingValues(.server, flags: flags, environment: [:]), hostName: "host")
        #expect(settings.warnings.count == listeners.count)
        for (warning, listener) in zip(settings.warnings, listeners) {
            #expect(warning.hasPrefix(listener + " has no authentication"), "\(warning)")
        }
    }

    // MARK: Help

    @Test("The default build has every setting, and the table of optional ones matches their features")
    func optionalSettings() throws {
        #expect(SettingTable.server.all.allSatisfy { $0.missingTrait == nil })
        let modules: Set<Substring> = [
            "AccessControl", "BackupAPI", "ClusterNode", "DNSForwarder", "DNSZones", "EtcdAPI", "HTTPAdmin",
            "History", "Persistence",
        ]
        let optional = Features.all.filter { !modules.contains(String(reflecting: $0).prefix { $0 != "." }) }
        let declared = optional.flatMap { $0.settings.values.joined().map(\.name) }
        #expect(Set(declared).symmetricDifference(AbsentSettings.names.flatMap(\.value)) == [])
    }

    @Test("The help shows defaults")
    func defaults() throws {
        func help(_ name: String) -> String { SettingTable.server.byName[name]?.fullHelp ?? "" }
        #expect(
            help("data-dir")
                == "Directory in which to persist the registry and its history across restarts. (default: memory only)")
        #expect(help("insecure").hasSuffix("on public addresses. (default: false)"))
    }

    // MARK: Lease expiry

    @Test(
        "A few expired instances are logged individually, and many are logged as one line", arguments: [1, 5, 6, 2_000])
    func ends(count: Int) throws {
        let clock = VirtualClock()
        let registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "a", origin: 1,
            clock: clock.registryClock)
        let ends = LeaseExpiryLogger()
        registry.addObserver(ends)
        func put(_ key: String, _ value: String, _ lease: LeaseRequest) -> Intent {
            .put(namespace: .default, key: Array(key.utf8), value: .bytes(Array(value.utf8)), lease: lease)
        }
        let service = #"{"host":"10.0.0.1","port":80}"#
        try registry.apply(
            (0..<count).map { put("/skydns/local/skydns/web/\($0)", service, .own(milliseconds: 10_000)) } + [
                put("/skydns/local/skydns/db/deleted", service, .own(milliseconds: 10_000)),
                put("/skydns/local/skydns/db/stays", service, .permanent),
                put("/locks/a", "1", .own(milliseconds: 10_000)),
            ])
        try registry.apply([.delete(namespace: .default, key: Array("/skydns/local/skydns/db/deleted".utf8))])

        let text = OutputBuffer()
        let logger = Logger(label: "store") {
            ServerLogHandler(module: $0, LogConfiguration(format: .text, level: .info), write: { text.add(Data($0)) })
        }
        ends.log(logger)
        #expect(text.text == "")
        clock.advance(milliseconds: 11_000)
        while registry.expireDue() != nil {}
        ends.log(logger)
        ends.log(logger)
        let lines = text.text.split(separator: "\n")
        if count <= LeaseExpiryLogger.maxLines {
            #expect(lines.count == count)
            #expect(lines.allSatisfy { $0.contains("endpoint=10.0.0.1:80") && $0.contains("service=web") })
        } else {
            #expect(lines.count == 1)
            #expect(lines.first?.contains("count=\(count) ") == true, "\(text.text)")
        }
        #expect(lines.allSatisfy { $0.contains(" info ") && $0.contains("not renewed") })
    }
}
