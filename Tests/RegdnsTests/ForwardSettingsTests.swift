import DNSClient
import DNSWire
import Testing

@testable import DNSForwarder
@testable import Settings
@testable import regdns

@Suite("Forwarding settings")
struct ForwardSettingsTests {
    private static func configuration(
        _ flags: [String: [String]] = [:], environment: [String: String] = [:], file: String? = nil
    ) throws -> ForwardingConfiguration {
        let file = try file.map { try SettingsFile(path: "regdns.yaml", bytes: Array($0.utf8), table: .server) }
        return try ForwardingConfiguration(SettingValues(.server, flags: flags, environment: environment, file: file))
    }

    private static func zones(_ configuration: ForwardingConfiguration) -> [String] {
        configuration.zones.map { "\($0) \($1.map(\.description).joined(separator: " "))" }.sorted()
    }

    @Test("Flags, the variable and both file forms give the same forward zones")
    func sources() throws {
        let values = ["lan=10.0.0.1,10.0.0.2:5353", "Corp.Example.=tls://10.1.0.1#ns.corp.example", "~LAN=10.0.0.1"]
        let mapping = """
            forward-zone:
              lan: [10.0.0.1, 10.0.0.2:5353]
              corp.example: tls://10.1.0.1#ns.corp.example
            """
        for configuration in [
            try Self.configuration(["forward-zone": values]),
            try Self.configuration(environment: ["REGDNS_FORWARD_ZONE": values.joined(separator: ",")]),
            try Self.configuration(file: "forward-zone: \(values)"), try Self.configuration(file: mapping),
        ] {
            #expect(
                Self.zones(configuration) == [
                    "corp.example. tls://10.1.0.1:853#ns.corp.example", "lan. 10.0.0.1:53 10.0.0.2:5353",
                ])
        }
    }

    @Test(
        "A network stands for the reverse zones that cover it exactly",
        arguments: [
            ("192.168.1.0/24", ["1.168.192.in-addr.arpa."]), ("10.0.0.0/8", ["10.in-addr.arpa."]),
            ("10.0.2.0/23", ["2.0.10.in-addr.arpa.", "3.0.10.in-addr.arpa."]), ("0.0.0.0/0", ["in-addr.arpa."]),
            ("10.0.0.1/32", ["1.0.0.10.in-addr.arpa."]), ("fc00::/7", ["c.f.ip6.arpa.", "d.f.ip6.arpa."]),
            ("2001:db8::/32", ["8.b.d.0.1.0.0.2.ip6.arpa."]),
            ("0/25.2.0.192.in-addr.arpa", ["0/25.2.0.192.in-addr.arpa."]),
        ])
    func networks(network: String, zones: [String]) throws {
        let configuration = try Self.configuration(["forward-zone": ["\(network)=10.0.0.1"]])
        #expect(configuration.zones.keys.map(\.description).sorted() == zones)
    }

    @Test(
        "The error for an invalid value shows what to use instead",
        arguments: [
            ("forward", "/lan/10.0.0.1", "use --forward-zone lan=10.0.0.1"),
            ("forward", "/a/.b/::1#5353", "use --forward-zone a=[::1]:5353 --forward-zone b=[::1]:5353"),
            ("forward", "server=/lan/10.0.0.1@eth0", "use --forward-zone lan=10.0.0.1"),
            ("forward", "10.0.0.1#5353", "use --forward 10.0.0.1:5353"),
            ("forward", "/#/10.0.0.1", "use --forward 10.0.0.1"), ("forward", "/lan/", "add lan to --domain"),
            ("forward", "lan=10.0.0.1", "use --forward-zone lan=10.0.0.1"),
            ("forward", "9.9.9.9#dns.quad9.net", "use tls://9.9.9.9:853#dns.quad9.net"),
            ("forward", "192.0.2.9@853#dns.test", "use --forward tls://192.0.2.9#dns.test"),
            ("forward", "tls://192.0.2.9@8853#dns.test", "use --forward tls://192.0.2.9:8853#dns.test"),
            ("forward", "2001:db8::9@853", "use --forward tls://[2001:db8::9]:853"),
            ("forward", "192.0.2.9@5353", "use --forward 192.0.2.9:5353"),
            ("forward", "192.0.2.9#853", "use --forward tls://192.0.2.9"),
            ("forward-zone", "lan=192.0.2.9@853#dns.test", "use --forward-zone lan=tls://192.0.2.9#dns.test"),
            ("forward-zone", "~.=10.0.0.1", "use --forward"),
            ("forward-zone", "lan:53=10.0.0.1", "use only the domain"),
            ("forward", "tls://dns.quad9.net", "use tls://ADDRESS"),
            ("forward", "quic://9.9.9.9", "unsupported scheme"),
            ("forward", "nowhere", "is not a DNS server"),
            ("forward-zone", "/lan/10.0.0.1#5353", "use --forward-zone lan=10.0.0.1:5353"),
            ("forward-zone", "lan=10.0.0.1#5353", "use --forward-zone lan=10.0.0.1:5353"),
            ("forward-zone", "lan", "use DOMAIN=ADDRESS"), ("forward-zone", "10.0.0.1", "has no domain"),
            ("forward-zone", "lan=router", "is not an IP address"), ("forward-zone", ".=10.0.0.1", "use --forward"),
            ("forward-zone", "*.lan=10.0.0.1", "is a wildcard"),
            ("forward-zone", "10.0.0.0/33=10.0.0.1", "is not a valid network"),
            ("forward-zone", "SkyDNS.local=10.0.0.1", "skydns.local is a domain that this server serves itself"),
            ("forward-ca", "/nonexistent/ca.pem", "--forward-ca /nonexistent/ca.pem"),
        ])
    func errors(flag: String, value: String, expected: String) {
        let error = #expect(throws: UserError.self) { try Self.configuration([flag: [value]]) }
        #expect(error?.line.contains(expected) == true, "\(error?.line ?? "")")
    }

    @Test(
        "A forward zone that was meant as a network causes a warning",
        arguments: [
            ("192.168.1", "192.168.1.0/24"), ("10.", "10.0.0.0/8"), ("10.0.0.300", "192.168.1.0/24"),
            ("10.1.2.0", "10.1.2.0/24"), ("fd00::", "fd00::/64"), ("10.in-addr", "append .arpa"),
            ("10.in-addr.arpa", nil), ("10.1.2.0/24", nil), ("10.1.2.3", nil), ("1.lan", nil), ("dn42", nil),
        ] as [(String, String?)])
    func zoneThatCannotMatch(zone: String, remedy: String?) throws {
        let warnings = try Self.configuration(["forward-zone": ["\(zone)=192.0.2.9"]]).warnings
        #expect(warnings.map { $0.hasSuffix(remedy ?? "") } == (remedy == nil ? [] : [true]), "\(warnings)")
    }

    @Test("A plaintext upstream on port 853 causes a warning")
    func plaintextOnTLSPort() throws {
        let warnings = try Self.configuration(["forward": ["192.0.2.9:853"]]).warnings
        #expect(warnings.count == 1 && warnings.allSatisfy { $0.hasSuffix("use tls://192.0.2.9:853") })
    }

    @Test("An HTTPS upstream with a host name causes a warning")
    func hostName() throws {
        #expect(try Self.configuration(["forward": ["https://dns.example/dns-query"]]).warnings.count == 1)
        #expect(try Self.configuration(["forward": ["https://192.0.2.1/dns-query#dns.example"]]).warnings.isEmpty)
    }
}
