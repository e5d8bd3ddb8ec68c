import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSZones

/// Zones whose files cannot be read.
@Suite struct UnknownZoneTests {
    private static func zone(_ apex: String, _ server: ViewHarness) throws -> ServedZone {
        let text = "\(apex). 60 SOA ns h 1 1 1 1 30\nwww.\(apex). 60 A 192.0.2.1\n"
        return server.view.prepare(try ZoneFileParser.parse(Array(text.utf8), file: "test.zone"))
    }

    /// Neither the fast path nor the slow path returns a denial, and other zones are unaffected.
    @Test func itsNamesAreServFail() throws {
        let server = try ViewHarness()
        let good = try Self.zone("good.test", server)
        server.view.setZones([good, server.view.prepareUnknown(try OwnerName("bad.test"))])
        for name in ["bad.test", "www.bad.test", "a.b.bad.test", "*.bad.test", "_http._tcp.bad.test"] {
            for type in [RRType.a, .soa, .ns, .txt] {
                let answer = try server.sendQuery(name, type, edns: 1232)
                #expect(answer.rcode == .servFail, "\(name) \(type.name)")
                #expect(answer.options.suffix(2) == [0, 24], "\(name) \(type.name)")
            }
        }
        #expect(try server.sendQuery("www.good.test", .a).texts == ["www.good.test. A 192.0.2.1"])
        #expect(try server.sendQuery("none.good.test", .a).rcode == .nxDomain)
        // The file is fixed, and then replaced by an unreadable zone again.
        server.view.setZones([good, try Self.zone("bad.test", server)])
        #expect(try server.sendQuery("www.bad.test", .a).texts == ["www.bad.test. A 192.0.2.1"])
        #expect(try server.sendQuery("none.bad.test", .a).rcode == .nxDomain)
        #expect(try server.sendQuery("bad.test", .soa).rcode == .noError)
        server.view.setZones([good, server.view.prepareUnknown(try OwnerName("bad.test"))])
        #expect(try server.sendQuery("www.bad.test", .a).rcode == .servFail)
        #expect(server.view.invariantViolations() == [])
    }

    /// An unreadable file for a registry domain does not hide its registrations.
    @Test func registrationsAreAnswered() throws {
        let server = try ViewHarness()
        try server.register("web", "i1", host: .ipv4(0x0A00_0001))
        server.view.setZones([server.view.prepareUnknown(try OwnerName("skydns.local"))])
        for _ in 0..<2 {
            #expect(try server.sendQuery("web.skydns.local", .a).texts == ["web.skydns.local. A 10.0.0.1"])
            #expect(try server.sendQuery("web.skydns.local", .aaaa).rcode == .noError)
            #expect(try server.sendQuery("skydns.local", .a).texts == ["skydns.local. A 10.0.0.1"])
            #expect(try server.sendQuery("skydns.local", .soa).rcode == .servFail)
            #expect(try server.sendQuery("www.skydns.local", .a).rcode == .servFail)
        }
        server.view.setZones([])
        #expect(try server.sendQuery("www.skydns.local", .a).rcode == .nxDomain)
        #expect(try server.sendQuery("skydns.local", .soa).rcode == .noError)
    }
}
