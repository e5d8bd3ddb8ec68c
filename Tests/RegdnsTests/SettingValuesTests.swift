import APISupport
import DNSClient
import DNSWire
import EtcdStore
import FeatureAPI
import Logging
import RegdnsTestKit
import RegistryService
import ServerRuntime
import Settings
import Testing

@testable import DNSForwarder
@testable import DNSServer
@testable import regdns

@Suite("Settings from flags, environment, file and defaults")
struct SettingValuesTests {
    private func resolve(
        flags: [String: [String]] = [:], environment: [String: String] = [:], file: String? = nil
    ) throws -> SettingValues {
        let file = try file.map { try SettingsFile(path: "/etc/regdns.yaml", bytes: Array($0.utf8), table: .server) }
        return try SettingValues(.server, flags: flags, environment: environment, file: file)
    }

    private func failure(
        flags: [String: [String]] = [:], environment: [String: String] = [:], file: String? = nil
    ) -> String? {
        do {
            _ = try ServeSettings(
                resolve(flags: flags, environment: environment, file: file), hostName: "host")
            return nil
        } catch {
            return "\(error)"
        }
    }

    @Test("Every documented flag is in the settings table exactly once")
    func table() {
        let promised = """
            dns dns-threads dns-xdp dns-tls http etcd gossip advertise node join join-dns join-dir gossip-key
            history-size
            gossip-key-file passphrase-file domain zones data-dir store store-address store-ca store-cert store-key
            store-user store-password-file lease-default lease-min lease-max ttl min-ttl priority hostmaster local ndots
            dns-https dns-https-plain dns-tls-cert dns-tls-key http-dns-query dns-client-connections
            kubernetes-dns kubernetes-dns-server kubernetes-dns-ttl
            hosts blocklist allowlist plain-names hosts-ttl
            subtree-answers flatten-aliases ptr-names tsig-key-file update-policy
            transfer notify transfer-refresh transfer-id transfer-max-rrset
            path-prefix round-robin stubzones forward forward-policy allow-recursion cache-size cache-min-ttl
            forward-zone forward-ca cache-prefetch forward-concurrency cache-max-negative-ttl
            cache-max-ttl serve-stale dnssec-key dnssec-denial rate-limit namespace-domain namespace-clients
            namespace-capacity namespace-rate auth jwt-secret-file jwt-key-file jwt-audience jwt-issuer
            operator-token-file users-file rate-limit-slip rate-limit-exempt amplification-limit cookie-secret nsid
            locality locality-network trusted-resolvers
            tls-cert tls-key tls-ca tls-ca-key tls-name tls-client-ca require-https cors allowed-hosts
            catalog-docker catalog-docker-ca catalog-docker-cert catalog-docker-key
            catalog-docker-ip catalog-docker-internal catalog-docker-explicit
            catalog-docker-use-ip-from-label catalog-docker-tags catalog-docker-ttl catalog-docker-ttl-refresh
            catalog-docker-resync catalog-docker-cleanup catalog-docker-deregister catalog-docker-hostname
            catalog-docker-host-address catalog-kubernetes catalog-kubernetes-token-file catalog-kubernetes-ca
            catalog-kubernetes-namespace catalog-kubernetes-tags catalog-kubernetes-annotations
            catalog-kubernetes-dns-ttl catalog-docker-dns-ttl store-sentinel-user store-sentinel-password-file
            catalog-files catalog-ssdp
            catalog-eureka catalog-eureka-ca catalog-eureka-cert catalog-eureka-key catalog-eureka-interval
            catalog-consul catalog-consul-ca catalog-consul-cert catalog-consul-key catalog-consul-token-file
            catalog-ssdp-urns catalog-ssdp-search sync gossip-profile gossip-dialect consul-domain consul-datacenter
            consul-only-passing
            consul-config-dir consul-node-meta traffic-stats webhook webhook-file
            site export peer-site peer-site-token-file peer-site-ca peer-site-cert peer-site-key peer-site-max-stale
            trusted-proxies insecure log-level log-format lame-duck cluster-name min-peers allow-skew preservation
            gossip-epoch etcd-advertise etcd-compare join-timeout cluster-size udp-size udp-size-local
            query-log query-log-file zone metrics dnstap check-targets check-concurrency memory-limit
            traces traces-ca traces-cert traces-key traces-service traces-sample
            """.split { $0 == " " || $0 == "\n" }.map(String.init)
        #expect(SettingTable.server.all.map(\.name).sorted() == promised.sorted())
    }

    @Test("Every default is valid for its setting")
    func defaults() {
        for spec in SettingTable.server.all {
            if let text = spec.defaultText { #expect(spec.accepts(text), "\(spec.name)") }
        }
    }

    @Test("Precedence is flag, REGDNS_ variable, compatibility variable, file, default")
    func precedence() throws {
        let file = "lease:\n  min: 5s\n"
        let dropIn = ["A8_MIN_TTL": "4s"]
        let own = ["A8_MIN_TTL": "4s", "REGDNS_LEASE_MIN": "3s"]
        let steps: [(SettingValues, String, SettingOrigin)] = [
            (try resolve(), "10s", .byDefault),
            (try resolve(file: file), "5s", .file(path: "/etc/regdns.yaml", line: 2)),
            (try resolve(environment: dropIn, file: file), "4s", .variable("A8_MIN_TTL")),
            (try resolve(environment: own, file: file), "3s", .variable("REGDNS_LEASE_MIN")),
            (try resolve(flags: ["lease-min": ["1s", "2s"]], environment: own, file: file), "2s", .flag),
        ]
        for (values, text, origin) in steps {
            #expect(values.entry("lease-min")?.text == text)
            #expect(values.entry("lease-min")?.origin == origin)
        }
    }

    @Test("An empty variable counts as absent")
    func emptyVariable() throws {
        #expect(try resolve(environment: ["REGDNS_TTL": ""]).value(DNSSettings.ttl) == 3_600)
    }

    @Test("Lists can be repeated flags, comma-separated values or YAML lists")
    func lists() throws {
        let expected = ["10.0.0.0/8", "fd00::/8"]
        let ways = [
            try resolve(flags: ["allow-recursion": ["10.0.0.0/8", "fd00::/8"]]),
            try resolve(flags: ["allow-recursion": ["10.0.0.0/8, fd00::/8"]]),
            try resolve(environment: ["REGDNS_ALLOW_RECURSION": "10.0.0.0/8,fd00::/8"]),
            try resolve(file: "allow-recursion: [10.0.0.0/8, \"fd00::/8\"]"),
            try resolve(file: "allow:\n  recursion:\n    - 10.0.0.0/8\n    - fd00::/8\n"),
        ]
        for values in ways { #expect(values.list(ForwardSettings.allowRecursion).map(\.description) == expected) }
    }

    @Test(
        "File keys are flag names, either flat or nested at any dash",
        arguments: [
            "cache-min-ttl: 5s", "cache:\n  min-ttl: 5s", "cache:\n  min:\n    ttl: 5s", "cache-min:\n  ttl: 5s",
            "# comment\n---\ncache-min-ttl: '5s'\n",
        ])
    func nesting(text: String) throws {
        #expect(try resolve(file: text).value(ForwardSettings.cacheMinTTL) == .seconds(5))
    }

    @Test("An empty file and keys without a value set nothing", arguments: ["", "# nothing\n", "ttl:\n", "ttl: ~\n"])
    func emptyFile(text: String) throws {
        #expect(try resolve(file: text).entry("ttl")?.origin == .byDefault)
    }

    @Test("Variables of the replaced programs are applied")
    func dropIns() throws {
        let values = try resolve(environment: [
            "A8_API_PORT": "9000", "A8_DEFAULT_TTL": "20s", "A8_MAX_TTL": "1m", "A8_LOG_LEVEL": "fatal",
            "A8_LOG_FORMAT": "logstash", "A8_AUTH_MODE": "none", "A8_STORE": "inmem", "A8_NAMESPACE_CAPACITY": "5",
            "A8_REQUIRE_HTTPS": "false", "SKYDNS_ADDR": "127.0.0.1:53", "SKYDNS_DOMAIN": "Cluster.Local.",
            "SKYDNS_NAMESERVERS": "8.8.8.8:53,8.8.4.4:53", "SKYDNS_NDOTS": "0", "SKYDNS_PATH_PREFIX": "dns",
            "REGDNS_INSECURE": "true",
        ])
        let settings = try ServeSettings(values, hostName: "host")
        #expect(settings.http.endpoints.map(\.description) == ["0.0.0.0:9000"])
        #expect(settings.registry.leaseDefault == .seconds(20))
        #expect(settings.registry.maxLease == .seconds(60))
        #expect("\(settings.runtime.logLevel)" == "critical")
        #expect(settings.runtime.logFormat == .logstash)
        #expect(settings.registry.namespaceCapacity == 5)
        #expect(settings.dns.listen.map(\.description) == ["127.0.0.1:53"])
        #expect("\(settings.dns.domain)" == "cluster.local.")
        #expect(settings.dns.pathPrefix == "dns")
        #expect(settings.dns.ndots == 2)
        guard case .servers(let servers) = settings.forwarding.target else {
            Issue.record("no servers")
            return
        }
        #expect(servers.map(\.description) == ["8.8.8.8:53", "8.8.4.4:53"])
    }

    @Test(
        "Errors name the setting, the value and what was expected",
        arguments: [
            (
                ["ttl": ["abc"]],
                "regdns: --ttl: 'abc' is not a number of seconds; use whole seconds, such as 3600 or 1h"
            ),
            (
                ["dns": ["127.0.0.1"]],
                "regdns: --dns: '127.0.0.1' is not a listen address; "
                    + "use IP:PORT such as 127.0.0.1:5354 or [::]:53, or off"
            ),
            (
                ["dns": ["off", "127.0.0.1:1"]],
                "regdns: --dns: 'off' cannot be combined with other values; "
                    + "remove either 'off' or the other values"
            ),
            (
                ["lease-min": ["20m"]],
                "regdns: --lease-min: 20m is longer than the maximum lease, 10m; "
                    + "lower --lease-min or raise --lease-max"
            ),
            (
                ["lease-default": ["0s"]],
                "regdns: --lease-default: a lease of 0s would expire immediately; use a longer duration, such as 30s"
            ),
            (
                ["domain": ["a..b"]],
                "regdns: --domain: 'a..b' is not a domain name: empty label at byte 2; use a name such as skydns.local"
            ),
            (
                ["http": ["0.0.0.0:80"]],
                "regdns: --http 0.0.0.0:80: with --auth none, anyone on the network could change registrations; "
                    + "use --auth jwt, listen on 127.0.0.1, or add --insecure to allow this"
            ),
            (
                ["catalog-kubernetes": ["https://"]],
                "regdns: --catalog-kubernetes https://: 'https://' is not a valid server URL; "
                    + "use a URL such as https://10.96.0.1:443"
            ),
            (
                ["catalog-docker": ["/run/docker.sock"]],
                "regdns: --catalog-docker: '/run/docker.sock' is not a valid Docker engine address; "
                    + "use unix:///var/run/docker.sock or tcp://HOST:PORT"
            ),
            (
                ["catalog-docker": ["unix:///d"], "catalog-docker-ca": ["/ca.pem"]],
                "regdns: --catalog-docker-ca /ca.pem: the connection to unix:///d does not use TLS; "
                    + "use a tcp://HOST:PORT address, or remove this setting"
            ),
            (
                ["catalog-docker": ["unix:///d"], "catalog-docker-ip": ["here"]],
                "regdns: --catalog-docker-ip: 'here' is not an IP address; use an address such as 10.0.0.1"
            ),
            (
                ["catalog-docker": ["unix:///d"], "catalog-docker-ttl": ["30"], "catalog-docker-ttl-refresh": ["30"]],
                "regdns: --catalog-docker-ttl-refresh: leases would expire before they are renewed; "
                    + "use a value below --catalog-docker-ttl (30 seconds)"
            ),
            (
                ["catalog-docker": ["unix:///d"], "catalog-docker-resync": ["0"]],
                "regdns: --catalog-docker-resync: must not be 0; use 1 second or more"
            ),
            (
                ["catalog-docker": ["unix:///d"], "catalog-docker-tags": ["{{.Name"]],
                "regdns: --catalog-docker-tags: the template has an unclosed {{; "
                    + "use comma-separated tags with placeholders such as {{.Config.Hostname}}"
            ),
            (
                ["store": ["redis"]],
                "regdns: --store redis: the address of Redis is missing; add --store-address redis://10.0.0.1:6379"
            ),
            (
                ["auth": ["none", "jwt"]],
                "regdns: --auth jwt: no key is configured to verify tokens; "
                    + "add --jwt-secret-file or --jwt-key-file"
            ),
            (
                ["auth": ["magic"]], "regdns: --auth: 'magic' is not a valid choice; use none, trusted or jwt"
            ),
            (
                ["auth": ["jwt"], "jwt-secret-file": ["/nonexistent"]],
                "regdns: --jwt-secret-file /nonexistent: does not exist; "
                    + "specify a file that contains only the secret; create one with 'regdns keygen token'"
            ),
            (
                ["auth": ["jwt"], "jwt-key-file": ["/etc/hostname"]],
                "regdns: --jwt-key-file /etc/hostname: contains no public key; expected a PEM file with "
                    + "BEGIN PUBLIC KEY, or a JWKS file with RSA, EC or Ed25519 keys"
            ),
            (
                ["auth": ["trusted"], "operator-token-file": ["/dev/null"]],
                "regdns: --operator-token-file /dev/null: is a device, not a regular file; "
                    + "specify a file that contains only the secret; create one with 'regdns keygen token'"
            ),
            (
                ["catalog-eureka": ["http://user:secret@h:99999/eureka"]],
                "regdns: --catalog-eureka: contains an invalid server URL; "
                    + "use a URL such as http://eureka.example:8761/eureka"
            ),
            (
                ["catalog-consul": ["http://h"], "catalog-consul-ca": ["/etc/hostname"]],
                "regdns: --catalog-consul-ca /etc/hostname: the connection to http://h:80 does not use TLS; "
                    + "use https:// URLs, or remove this setting"
            ),
            (
                ["catalog-consul": ["http://h"], "catalog-consul-token-file": ["/etc/passwd"]],
                "regdns: --catalog-consul-token-file /etc/passwd: contains spaces or non-ASCII characters; "
                    + "use a file that contains only the token"
            ),
            (
                ["store": ["etcd"]],
                "regdns: --store etcd: the address of the etcd cluster is missing; add "
                    + "--store-address http://10.0.0.1:2379,http://10.0.0.2:2379"
            ),
            (
                ["store": ["etcd"], "store-address": ["redis://h:6379"]],
                "regdns: --store-address: an etcd URL must start with http:// or https://; use "
                    + "--store-address http://10.0.0.1:2379,http://10.0.0.2:2379"
            ),
            (
                ["store": ["etcd"], "store-address": ["http://h:1,http://h:99999"]],
                "regdns: --store-address: contains an invalid etcd URL; use "
                    + "--store-address http://10.0.0.1:2379,http://10.0.0.2:2379, and put the user name in --store-user"
            ),
            (
                ["store": ["etcd"], "store-address": ["h"], "store-user": ["root"]],
                "regdns: --store-user root: the user has no password; add --store-password-file"
            ),
            (
                ["store": ["etcd"], "store-address": ["h"], "store-password-file": ["/nonexistent"]],
                "regdns: --store-password-file: the password has no user name; add --store-user"
            ),
            (
                [
                    "store": ["etcd"], "store-address": ["h"], "store-user": ["root"],
                    "store-password-file": ["/nonexistent"],
                ],
                "regdns: --store-password-file /nonexistent: does not exist; "
                    + "specify a file that contains only the password"
            ),
            (
                ["store": ["etcd"], "store-address": ["https://h"], "store-cert": ["/c.pem"]],
                "regdns: --store-cert /c.pem: the certificate has no private key; add --store-key"
            ),
            (
                ["store": ["etcd"], "store-address": ["https://h"], "store-key": ["/c.key"]],
                "regdns: --store-key /c.key: the private key has no certificate; add --store-cert"
            ),
            (
                ["store": ["etcd"], "store-address": ["https://h"], "store-ca": ["/nonexistent"]],
                "regdns: --store-ca /nonexistent: does not exist; specify a readable PEM file"
            ),
            (
                ["store": ["etcd"], "store-address": ["https://h"], "store-ca": ["/"]],
                "regdns: --store-ca /: is a directory; specify a readable PEM file"
            ),
            (
                ["store": ["etcd"], "store-address": ["https://h"], "store-ca": ["/etc/hostname"]],
                "regdns: --store-ca /etc/hostname: does not contain a valid certificate; "
                    + "expected -----BEGIN CERTIFICATE----- (PEM)"
            ),
            (
                ["store": ["etcd"], "store-address": ["http://h,http://i"], "store-ca": ["/etc/hostname"]],
                "regdns: --store-ca /etc/hostname: no store address uses https://, so TLS is off; "
                    + "use https:// in --store-address, or remove this setting"
            ),
            (
                ["path-prefix": ["/"]],
                "regdns: --path-prefix: '/' is not a valid key prefix; use 1 to 255 bytes, such as skydns"
            ),
            (
                ["consul-datacenter": ["a.b"]],
                "regdns: --consul-datacenter: 'a.b' is not a valid DNS label; use letters, digits and "
                    + "hyphens, such as dc1"
            ),
            (
                ["consul-domain": ["skydns.local"]],
                "regdns: --consul-domain: skydns.local. is already a domain of the namespace default; "
                    + "use a separate domain, such as consul"
            ),
            (["node": ["a b"]], "regdns: --node: 'a b' is not a valid node name; use 1 to 255 bytes without spaces"),
        ])
    func errors(flags: [String: [String]], expected: String) {
        #expect(failure(flags: flags) == expected)
    }

    @Test(
        "Settings with a value that disables them are accepted",
        arguments: [
            ["gossip": ["off"]], ["store": ["memory"]], ["auth": ["none"]], ["require-https": ["no"]],
            ["catalog-docker": ["off"]], ["consul-domain": ["off"]], ["catalog-docker-internal": ["false"]],
            ["catalog-docker-ip": ["off"], "catalog-docker-cleanup": ["false"]],
        ])
    func harmless(flags: [String: [String]]) {
        #expect(failure(flags: flags) == nil)
    }

    @Test("--dnssec-denial nsec3 without a key causes a warning")
    func dnssec() throws {
        let values = try resolve(flags: ["dnssec-denial": ["nsec3"]])
        let settings = try ServeSettings(values, hostName: "host")
        #expect(settings.warnings == ["--dnssec-denial has no effect without --dnssec-key"])
    }

    @Test("--insecure allows a non-loopback HTTP listener")
    func insecure() {
        #expect(failure(flags: ["http": ["0.0.0.0:80"], "insecure": ["true"]]) == nil)
        #expect(failure(flags: ["http": ["off"], "etcd": ["off"]]) == nil)
    }

    @Test(
        "Errors in a file name the path and line",
        arguments: [
            ("lese-min: 1s", "/etc/regdns.yaml:1: lese-min: is not a known setting; did you mean 'lease-min'?"),
            ("lease:\n  mim: 1s", "/etc/regdns.yaml:2: lease.mim: is not a known setting; did you mean 'lease-min'?"),
            ("leese:\n  min: 1s", "/etc/regdns.yaml:1: leese: is not a known setting;"),
            (
                "lease: 30s",
                "/etc/regdns.yaml:1: lease: is not a known setting; "
                    + "did you mean lease-default or lease-min or lease-max?"
            ),
            ("dns-xpd: eth0", "/etc/regdns.yaml:1: dns-xpd: is not a known setting; did you mean 'dns-xdp'?"),
            ("lease-max: 5s", "/etc/regdns.yaml:1: lease-max: 5s is shorter than the minimum lease, 10s;"),
            ("\nttl: soon", "/etc/regdns.yaml:2: ttl: 'soon' is not a number of seconds"),
            ("ttl: 1\nttl: 2", "/etc/regdns.yaml:"),
            ("lease-min: 1s\nlease:\n  min: 2s", "/etc/regdns.yaml:3: lease.min: is set twice"),
            ("- a", "/etc/regdns.yaml:1: the file is not a YAML mapping"),
            ("ttl: [1", "/etc/regdns.yaml:"),
            ("dns: [[a]]", "/etc/regdns.yaml:1: dns: contains a nested list"),
            ("ttl: {a: 1}", "/etc/regdns.yaml:1: ttl: does not take a mapping"),
        ])
    func fileErrors(text: String, expected: String) throws {
        let message = try #require(failure(file: text))
        #expect(message.hasPrefix("regdns: " + expected), "\(message)")
        #expect(!message.contains("\n"))
    }

    @Test("Errors in the environment name the variable")
    func variableErrors() throws {
        let message = try #require(failure(environment: ["SKYDNS_ADDR": "nowhere"]))
        #expect(message.hasPrefix("regdns: SKYDNS_ADDR: 'nowhere' is not a listen address"))
        let etcd = try #require(failure(environment: ["REGDNS_STORE": "etcd", "ETCD_MACHINES": "ftp://10.0.0.1:2379"]))
        #expect(etcd.hasPrefix("regdns: ETCD_MACHINES: an etcd URL must start with http:// or https://"))
    }

    @Test("Store addresses have a default scheme and port, and cause a warning with the memory store")
    func store() throws {
        let machines = ["ETCD_MACHINES": "http://10.0.0.1:4001,10.0.0.2,[::1]:2380"]
        let settings = try ServeSettings(resolve(flags: ["store": ["etcd"]], environment: machines), hostName: "host")
        guard let cluster = settings.etcdCluster else {
            Issue.record("\(settings.plan.store)")
            return
        }
        #expect(cluster.endpoints.map { "\($0)" } == ["10.0.0.1:4001", "10.0.0.2:2379", "[::1]:2380"])
        #expect(!cluster.endpoints.contains(where: \.isSecure) && cluster.tls == nil)
        let memory = try ServeSettings(resolve(environment: machines), hostName: "host")
        #expect(memory.plan.store.rawValue == "memory")
        #expect(
            memory.warnings == [
                "ETCD_MACHINES has no effect: the store is memory; it applies only to --store etcd or redis"
            ])
        let idle = try ServeSettings(resolve(flags: ["store-ca": ["/nonexistent"]]), hostName: "host")
        #expect(
            idle.warnings == ["--store-ca has no effect: the store is memory; it applies only to --store etcd or redis"]
        )
    }

    @Test("TLS is chosen per store address, and certificates enable it for addresses without a scheme")
    func storeTLS() async throws {
        let authority = try await TestCA()
        let identity = try await authority.issue("client", names: "DNS:client")
        let addresses = ["http://a,HTTPS://b:1,c"]
        for (files, expected) in [
            ([:], [false, true, false]), (["store-ca": [authority.certificate]], [false, true, true]),
            (["store-cert": [identity.certificate], "store-key": [identity.key]], [false, true, true]),
        ] {
            var flags = ["store": ["etcd"], "store-address": addresses]
            flags.merge(files) { $1 }
            let settings = try ServeSettings(resolve(flags: flags), hostName: "host")
            guard let cluster = settings.etcdCluster else {
                Issue.record("\(settings.plan.store)")
                return
            }
            #expect(cluster.endpoints.map(\.isSecure) == expected)
            #expect(cluster.tls != nil)
        }
        let stranger = try await authority.issue("stranger", names: "DNS:stranger")
        let flags = [
            "store": ["etcd"], "store-address": ["https://h"], "store-cert": [identity.certificate],
            "store-key": [stranger.key],
        ]
        #expect(
            failure(flags: flags)
                == "regdns: --store-key \(stranger.key): does not match the certificate; "
                + "expected the certificate's private key")
    }

    @Test("Unknown variables are reported with the closest known name")
    func unknownVariables() throws {
        let values = try resolve(environment: ["REGDNS_DOMIAN": "x", "REGDNS_SERVER": "http://h"])
        #expect(values.unknownVariables.map(\.name) == ["REGDNS_DOMIAN"])
        #expect(values.unknownVariables.first?.nearest == "REGDNS_DOMAIN")
    }

    @Test("Secrets never appear in reports or errors")
    func secrets() throws {
        let spec = try #require(SettingTable.server.byName["gossip-key"])
        let row = SettingReport.row(spec, entry: .init(text: "c2VjcmV0", origin: .flag), node: "n")
        #expect(row.text == "(hidden)")
        let message = try #require(failure(flags: ["store": ["etcd"], "store-address": ["http://user:hunter2@h"]]))
        #expect(!message.contains("hunter2"))
    }
}
