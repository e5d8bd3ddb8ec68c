import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

/// Reverse names of registrations inside a reverse zone that a file provides.
@Suite struct ReverseZoneTests {
    private func targets(_ server: ViewHarness, _ name: String, client: [UInt8] = [192, 0, 2, 1]) throws -> [String] {
        try server.sendQuery(name + ".10.in-addr.arpa", .ptr, client: client).answers
            .map { "\($0.type.name) \(RecordText.format(type: $0.type, rdata: $0.rdata))" }.sorted()
    }

    @Test func instancesFillTheGapsOfTheFile() throws {
        let server = try ViewHarness()
        try server.serveZone("10.in-addr.arpa", "1.0.0 PTR gw.test.", "*.0.0 PTR any.test.")
        #expect(try targets(server, "1.0.0") == ["PTR gw.test."])
        for number in [1, 7] { try server.add("web", number) }
        #expect(try targets(server, "1.0.0") == ["PTR gw.test."])
        #expect(try targets(server, "7.0.0") == ["PTR i7.web.skydns.local."])
        #expect(try server.sendQuery("7.0.0.10.in-addr.arpa", .any).answers.map(\.type) == [.ptr])
        for number in [1, 7] { try server.remove("web", number) }
        #expect(try targets(server, "1.0.0") == ["PTR gw.test."])
        #expect(try targets(server, "7.0.0") == ["PTR any.test."])
    }

    @Test func namesAtAndAboveAnAddressExist() throws {
        let server = try ViewHarness()
        try server.serveZone("10.in-addr.arpa")
        try server.add("web", 7)
        for (name, rcode) in [
            ("7.0.0", RCODE.noError), ("0.0", .noError), ("0", .noError), ("8.0.0", .nxDomain), ("1.0", .nxDomain),
            ("x.0", .nxDomain), ("1.7.0.0", .nxDomain),
        ] {
            let response = try server.sendQuery(name + ".10.in-addr.arpa", .a)
            #expect(response.rcode == rcode && response.answers.isEmpty, "\(name)")
        }
    }

    @Test func ipv6AddressesAreServed() throws {
        let server = try ViewHarness()
        let apex = "8.b.d.0.1.0.0.2.ip6.arpa"
        try server.serveZone(apex)
        try server.register("web", "a", host: .ipv6(0x2001_0db8_0000_0000, 5))
        let response = try server.sendQuery("5." + String(repeating: "0.", count: 23) + apex, .ptr)
        #expect(response.answers.count == 1 && response.flags.contains(.authoritative))
        #expect(try server.sendQuery("0." + apex, .ptr).rcode == .noError)
        #expect(try server.sendQuery("1." + apex, .ptr).rcode == .nxDomain)
    }

    @Test func aReverseKeyIsAPointerAndNotAnAlias() throws {
        let server = try ViewHarness()
        try server.serveZone("10.in-addr.arpa", "9.0.0 CNAME 8.0.0")
        try server.put("/skydns/arpa/in-addr/10/0/0/8", #"{"host":"db.test"}"#)
        try server.add("web", 9)
        #expect(try targets(server, "8.0.0") == ["PTR db.test."])
        #expect(try targets(server, "0.0") == [])
        #expect(try server.sendQuery("8.0.0.10.in-addr.arpa", .cname).answers.isEmpty)
        #expect(try targets(server, "9.0.0") == ["CNAME 8.0.0.10.in-addr.arpa.", "PTR db.test."])
    }

    @Test func clientRestrictionsApply() throws {
        let network = try #require(IPNetwork(octets: [172, 16, 0, 0], prefixLength: 12))
        let server = try ViewHarness { $0.tenant.clients = [network] }
        try server.serveZone("10.in-addr.arpa", "1.0.0 PTR gw.test.")
        for number in [1, 7] { try server.add("web", number) }
        for _ in 0..<2 {
            #expect(try targets(server, "1.0.0") == ["PTR gw.test."])
            #expect(try targets(server, "7.0.0") == [])
            #expect(try targets(server, "7.0.0", client: [172, 16, 0, 1]) == ["PTR i7.web.skydns.local."])
        }
        #expect(try server.sendQuery("7.0.0.10.in-addr.arpa", .a).rcode == .nxDomain)
    }
}
