import DNSWire
import RegistryStore
import Testing

@testable import HealthChecks

/// The policy alone, so that no packet goes to any of these addresses.
@Suite("Target policy")
struct TargetPolicyTests {
    private func target(_ host: String?, own: String = "10.0.0.1", isLocal: Bool = false) -> ProbeTarget {
        var check = HealthCheck(id: "tcp", kind: .tcp)
        check.host = host
        return ProbeTarget(
            check: check, instanceHost: ServiceHost(text: own), instancePort: 80, hasLocalRegistrant: isLocal)
    }

    private func policy(_ networks: String...) -> TargetPolicy {
        TargetPolicy(allowedNetworks: networks.compactMap(IPNetwork.parse))
    }

    @Test("Only a loopback network allows loopback for remote clients")
    func wideNetworks() {
        for host in ["127.0.0.1", "::1", "0.0.0.0"] {
            #expect(policy("0.0.0.0/0", "::/0").refusalWithoutResolving(target(host)) == .loopback)
        }
        #expect(policy("127.0.0.0/8").refusalWithoutResolving(target("127.0.0.1")) == nil)
        #expect(policy("::1/128").refusalWithoutResolving(target("::1")) == nil)
    }

    @Test("A remote client sees response bodies only from the allowed networks")
    func bodies() {
        let address = ServiceHost(text: "10.0.0.1")
        #expect(!policy().revealsBody(from: address, for: target(nil)))
        #expect(!policy("10.1.0.0/16").revealsBody(from: address, for: target(nil)))
        #expect(policy("10.0.0.0/8").revealsBody(from: address, for: target(nil)))
        #expect(policy().revealsBody(from: address, for: target(nil, isLocal: true)))
    }

    @Test(
        "Link-local and metadata addresses are excluded, whatever else allows them",
        arguments: [
            "169.254.169.254", "169.254.0.1", "100.100.100.200", "168.63.129.16", "192.0.0.192", "224.0.0.1",
            "255.255.255.255", "fe80::1", "febf::1", "ff02::1", "fd00:ec2::254", "fd20:ce::254", "fd00:c1::a9fe:a9fe",
            "::ffff:169.254.169.254", "::169.254.169.254", "::ffff:0:a9fe:a9fe", "64:ff9b::169.254.169.254",
            "64:ff9b::100.100.100.200", "64:ff9b::127.0.0.1", "64:ff9b:1::a9fe:a9fe", "64:ff9b:1:a9fe:a9:fe00::",
            "64:ff9b:1:a9:fe:a9fe::", "64:ff9b:1:0:a9:fea9:fe00:0", "2002:a9fe:a9fe::1", "2001:0:1:2:3:4:5601:5601",
        ])
    func excluded(_ address: String) {
        let (policy, target) = (policy("0.0.0.0/0", "::/0"), target(nil, own: address, isLocal: true))
        #expect(policy.refusal(of: ServiceHost(text: address), for: target) == .excluded)
        #expect(throws: RegistryError.self) { try policy.validate(target) }
    }

    @Test(arguments: ["169.253.0.1", "100.100.100.201", "fd00::1", "2001:db8::a9fe:a9fe", "64:ff9b::10.0.0.1", "::1"])
    func notExcluded(_ address: String) { #expect(!ExcludedAddresses.contains(ServiceHost(text: address))) }

    @Test(
        "Loopback needs a local registrant or an allowed network",
        arguments: ["127.0.0.1", "127.9.9.9", "0.0.0.0", "::1", "::", "::ffff:127.0.0.1", "LocalHost.", "a.localhost"])
    func loopback(_ host: String) throws {
        #expect(target(host).needsLocalRegistrant)
        #expect(policy().refusalWithoutResolving(target(nil, own: host)) == .loopback)
        try policy().validate(target(host, isLocal: true))
        try policy("127.0.0.0/8", "0.0.0.0/32", "::1/128", "::/128").validate(target(host))
    }

    @Test("Another address needs an allowed network, even for a local registrant")
    func foreign() throws {
        try policy().validate(target(nil))
        try policy().validate(target("10.0.0.1"))
        try policy("10.0.0.0/30").validate(target("10.0.0.2"))
        for policy in [policy(), policy("10.0.1.0/24"), policy("::/0")] {
            #expect(policy.refusalWithoutResolving(target("10.0.0.2", isLocal: true)) == .foreign)
        }
        var onNode = target("10.0.0.2")
        onNode.otherOwnHosts = [ServiceHost(text: "10.0.0.2")]
        try policy().validate(onNode)
    }

    @Test("Only a local client may register a check of the machine's other addresses")
    func machine() throws {
        let policy = TargetPolicy(machineAddresses: .listed([ServiceHost(text: "10.0.0.2")]))
        try policy.validate(target("10.0.0.2", isLocal: true))
        try policy.validate(target(nil, own: "10.0.0.2"))
        #expect(throws: RegistryError.self) { try policy.validate(target("10.0.0.2")) }
        #expect(throws: RegistryError.self) { try policy.validate(target("10.0.0.3", isLocal: true)) }
        #expect(policy.needsThisMachine(target("10.0.0.2")) && !policy.needsThisMachine(target(nil, own: "10.0.0.2")))
    }

    @Test("A name is judged by its addresses")
    func names() throws {
        func refusal(_ address: String, _ target: ProbeTarget) -> TargetPolicy.Refusal? {
            policy().refusal(of: ServiceHost(text: address), for: target)
        }
        let (own, other) = (target("WEB.test.", own: "web.test"), target("web.test"))
        try policy().validate(own)
        try policy().validate(other)
        #expect(!own.needsLocalRegistrant)
        #expect(refusal("10.0.0.2", own) == nil && refusal("127.0.0.1", own) == .loopback)
        #expect(refusal("10.0.0.1", other) == nil && refusal("10.0.0.2", other) == .foreign)
        #expect(policy().refusalWithoutResolving(target("db.test", own: "web.test")) == .foreign)
    }

    @Test("An active check needs a host and a port")
    func incomplete() throws {
        var withoutPort = target(nil)
        withoutPort.instancePort = 0
        #expect(throws: RegistryError.self) { try policy().validate(withoutPort) }
        #expect(throws: RegistryError.self) { try policy().validate(target(nil, own: "")) }
        withoutPort.check.kind = .ttl
        try policy().validate(withoutPort)
    }
}
