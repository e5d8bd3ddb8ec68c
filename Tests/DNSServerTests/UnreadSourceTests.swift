import DNSWire
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import DNSServer
@testable import DNSZones

/// Responses while a source of the default namespace has not been loaded.
@Suite struct UnreadSourceTests {
    @Test func onlyMissingNamesOfTheDefaultNamespaceAreServFail() throws {
        let consul = try OwnerName("consul")
        let tenant = Tenant(Namespace("team"), domain: try OwnerName("team.test"))
        let server = try ViewHarness {
            $0.otherTenants = [tenant]
            $0.serve(ConsulDomain(name: consul, datacenter: "dc1", directory: FixedConsulDirectory()))
        }
        let zone = "corp.test. 60 SOA ns h 1 1 1 1 30\nshop.corp.test. 60 CNAME cart.shop.skydns.local.\n"
        server.view.setZones([server.view.prepare(try ZoneFileParser.parse(Array(zone.utf8), file: "test.zone"))])
        try server.register("web", "i1", host: .ipv4(1))
        let missing = [
            "cart.shop.skydns.local", "_cart._tcp.skydns.local", "*.shop.skydns.local", "cart.service.consul",
        ]

        server.set(.unreadSource, to: true)
        for name in missing { #expect(try server.sendQuery(name, .a).rcode == .servFail, "\(name)") }
        for name in ["none.team.test", "none.corp.test"] { #expect(try server.sendQuery(name, .a).rcode == .nxDomain) }
        #expect(try server.sendQuery("web.skydns.local", .a).answers.count == 1)
        #expect(try server.sendQuery("web.skydns.local", .aaaa).rcode == .noError)
        #expect(try server.sendQuery("shop.corp.test", .a).rcode == .servFail)

        server.set(.unreadSource, to: false)
        server.advance(seconds: 1)
        for name in missing + ["shop.corp.test"] {
            #expect(try server.sendQuery(name, .a).rcode == .nxDomain, "\(name)")
        }
    }
}
