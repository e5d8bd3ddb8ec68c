import DNSWire
import RegistryStore
import Testing

@testable import DNSHosts
@testable import DNSServer

extension ViewHarness {
    /// Serves one hosts file for each text, and allows recursion for the default client.
    func serveHosts(_ texts: String...) {
        engine.value.forwardedAnswers.clients = [IPNetwork.parse("192.0.2.0/24")].compactMap(\.self)
        view.setHosts(texts.isEmpty ? nil : HostsTable(files: texts.map { HostsFile(text: $0).index }, ttl: 7))
    }
}

@Suite struct HostsAnswerTests {
    private let stranger: [UInt8] = [203, 0, 113, 1]

    @Test func overridesOnlyTheListedNames() throws {
        let server = try ViewHarness()
        server.serveHosts("10.0.0.1 nas.test nas\n2001:db8::1 nas.test\n0.0.0.0 ads.test")
        let response = try server.sendQuery("NAS.test", .a, edns: 1_232)
        #expect(response.numbers == [1] && response.answers.first?.ttl == 7 && response.hasOPT)
        #expect(try server.sendQuery("nas.test", .aaaa).texts == ["nas.test. AAAA 2001:db8::1"])
        #expect(try server.sendQuery("nas", .any).texts == ["nas. A 10.0.0.1"])
        #expect(try server.sendQuery("1.0.0.10.in-addr.arpa", .ptr).texts == ["1.0.0.10.in-addr.arpa. PTR nas.test."])
        for type in [RRType.aaaa, .https, .cname, .txt] {
            let blocked = try server.sendQuery("ads.test", type)
            #expect(blocked.rcode == .noError && blocked.answers.isEmpty && blocked.flags.contains(.authoritative))
        }
        #expect(server.composedCount == 0)
        for name in ["www.nas.test", "test"] { #expect(try server.sendQuery(name, .a).rcode == .refused) }
    }

    @Test(arguments: ["127.0.0.1", "127.0.0.2", "::1"], [16, 17])
    func loopbackAddressesOfOneFileDoNotOverrideEachOther(shared: String, siteCount: Int) throws {
        let server = try ViewHarness()
        let sites = (1...siteCount).map { "\(shared) site\($0).test\n" }.joined()
        let own = sites + "127.0.0.1 site1.test\n127.0.0.2 site1.test\n::1 site1.test"
        server.serveHosts("0.0.0.0 site1.test", own)
        #expect(
            try server.sendQuery("site1.test", .a).texts.sorted() == [1, 2].map { "site1.test. A 127.0.0.\($0)" })
        #expect(try server.sendQuery("site1.test", .aaaa).texts == ["site1.test. AAAA ::1"])
    }

    @Test func anOwnLoopbackAddressOverridesAnotherFilesBlockingOne() throws {
        let server = try ViewHarness()
        server.serveHosts((1...17).map { "127.0.0.1 ads\($0).test\n" }.joined(), "127.0.0.2 ads1.test")
        #expect(try server.sendQuery("ads1.test", .a).texts == ["ads1.test. A 127.0.0.2"])
    }

    @Test func aReloadReplacesCachedResponses() throws {
        let server = try ViewHarness()
        try server.add("web", 1)
        for _ in 0..<2 { #expect(try server.numbers("web") == [1] && server.numbers("i1.web") == [1]) }
        server.serveHosts("10.0.0.9 web.skydns.local i1.web.skydns.local")
        try server.add("web", 1, weight: 5)
        #expect(try server.numbers("web") == [9] && server.numbers("i1.web") == [9])
        let service = try server.sendQuery("web.skydns.local", .srv)
        #expect(service.answers.isEmpty && service.authorities.map(\.type) == [.soa])
        server.serveHosts()
        #expect(try server.numbers("web") == [1])
    }

    @Test func aZoneKeepsItsApexAndTheNamesAboveListedOnes() throws {
        let server = try ViewHarness()
        try server.serveZone("10.in-addr.arpa")
        server.serveHosts("10.0.0.1 skydns.local a.b.skydns.local")
        #expect(try server.sendQuery("skydns.local", .soa).answers.map(\.type) == [.soa])
        #expect(try server.numbers("b") == [] && server.numbers("c.b") == nil)
        #expect(try server.sendQuery("0.10.in-addr.arpa", .ns).rcode == .noError)
        #expect(try server.sendQuery("1.10.in-addr.arpa", .ns).rcode == .nxDomain)
    }

    @Test func combinesFilesRotatesAndTruncates() throws {
        let server = try ViewHarness()
        let many = (1...40).map { "10.0.0.\($0) many.test\n" }.joined()
        server.serveHosts("0.0.0.0 a.test\n10.0.0.1 b.test", "10.0.0.2 a.test b.test\n10.0.0.1 b.test\n" + many)
        #expect(try server.sendQuery("a.test", .a).numbers == [2])
        #expect(Set(try (0..<64).map { _ in try server.sendQuery("b.test", .a).numbers }) == [[1, 2], [2, 1]])
        let response = try server.sendQuery("many.test", .a)
        #expect(response.isTruncated && response.octets <= 512)
        #expect(try server.sendQuery("many.test", .a, tcp: true).numbers.sorted() == Array(1...40))
    }

    @Test func externalNamesRequireRecursion() throws {
        let server = try ViewHarness { $0.forwarding.clients = [IPNetwork.parse("192.0.2.0/24")].compactMap(\.self) }
        server.serveHosts("10.0.0.1 nas.test nas.skydns.local")
        #expect(try server.sendQuery("nas.skydns.local", .a, client: stranger).numbers == [1])
        for (name, type) in [("nas.test", RRType.a), ("nas.test", .any), ("1.0.0.10.in-addr.arpa", .ptr)] {
            #expect(try server.sendQuery(name, type, client: stranger).rcode == .refused)
        }
    }

    @Test func restrictedDomainsStayHidden() throws {
        let server = try ViewHarness { $0.tenant.clients = [IPNetwork.parse("192.0.2.1")].compactMap(\.self) }
        server.serveHosts("10.0.0.1 nas.skydns.local")
        for (name, type) in [("nas.skydns.local", RRType.a), ("1.0.0.10.in-addr.arpa", .ptr)] {
            #expect(try server.sendQuery(name, type).answers.count == 1)
            #expect(try server.sendQuery(name, type, client: [192, 0, 2, 2]).rcode == .refused)
        }
    }

    @Test func aPointerAvoidsAServiceNameThatIsOverridden() throws {
        let server = try ViewHarness { $0.ptrNames = .service }
        try server.add("nas", 1)
        server.serveHosts("10.0.0.9 nas.skydns.local")
        #expect(try server.pointerTargets(1) == ["i1.nas.skydns.local."])
    }
}
