import Basics
import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSUpdate

@Suite("Dynamic records in the view")
struct DynamicRecordTests {
    @Test(arguments: [
        "A 10.1.0.1", "AAAA 2001:db8::1", #"TXT "a" "b""#, "SRV 1 2 3 out.test.", "PTR out.test.", "DHCID AAEBAg==",
        "CNAME out.test.",
    ])
    func everyTypeIsServedAndCached(data: String) throws {
        let server = try ViewHarness()
        let record = try DynamicRecord(line: "pc " + data)
        try server.addRecords("pc " + data)
        #expect(try server.answerData("PC", record.type) == [data])
        let composed = server.engine.value.counters.composed
        #expect(try server.sendQuery("pc.skydns.local", record.type).answers.map(\.ttl) == [60])
        #expect(server.engine.value.counters.composed == composed)
        #expect(try server.answerData("pc", .any) == [data])
        try server.removeRecords("pc " + data)
        #expect(try server.answerData("pc", record.type) == nil)
    }

    @Test func recordsResolveOnlyAtTheirExactName() throws {
        let server = try ViewHarness()
        try server.add("web", 1)
        try server.addRecords("pc.a.lan A 10.1.0.1", "x.web A 10.1.0.2", #"_acme-challenge.i1.web TXT "t""#)
        for name in ["a.lan", "lan", "*.a.lan", "any.lan", "pc.*.lan"] {
            #expect(try server.answerData(name, .a) == [])
        }
        for name in ["x.pc.a.lan", "b.lan"] { #expect(try server.answerData(name, .a) == nil) }
        for name in ["web", "*.web", "any.web", "i1.web", "*.i1.web", "*.*", "skydns.local."] {
            #expect(try server.answerData(name, .a) == ["A 10.0.0.1"], "\(name)")
            #expect(try server.answerData(name, .txt) == [], "\(name)")
        }
        try server.remove("web", 1)
        #expect(try server.answerData("_acme-challenge.i1.web", .txt) == [#"TXT "t""#])
        #expect(try server.answerData("i1.web", .a) == [])
    }

    @Test func recordsAreMergedWithFilesAndRegistrations() throws {
        let server = try ViewHarness()
        try server.serveZone("skydns.local", "web A 10.2.0.1", "file A 10.2.0.2", "_sip._udp SRV 1 1 1 out.test.")
        for number in [1, 2] { try server.add("web", number) }
        try server.addRecords("web A 10.0.0.1", "web A 10.1.0.1", "file A 10.2.0.2", "file A 10.1.0.2", ttl: 30)
        #expect(try server.answerData("web", .a) == ["A 10.0.0.1", "A 10.0.0.2", "A 10.1.0.1", "A 10.2.0.1"])
        #expect(try server.sendQuery("file.skydns.local", .a).answers.map(\.ttl) == [30, 30])
        try server.addRecords("_web._tcp SRV 0 0 8 file", "_sip._udp SRV 2 2 2 out.test.")
        #expect(try server.answerData("_web._tcp", .srv)?.count == 3)
        #expect(try server.sendQuery("_web._tcp.skydns.local", .srv).additionals.count == 4)
        #expect(try server.answerData("_sip._udp", .srv) == ["SRV 1 1 1 out.test.", "SRV 2 2 2 out.test."])
    }

    @Test func aCNAMENeverHidesOtherDataAndNeverCoexistsWithIt() throws {
        let server = try ViewHarness()
        try server.serveZone("skydns.local", "file A 10.2.0.1", "alias CNAME file")
        try server.add("web", 1)
        try server.put("/skydns/local/skydns/key", #"{"host":"file.skydns.local"}"#)
        try server.addRecords("web CNAME file", "file CNAME web", #"alias TXT "t""#, #"key TXT "t""#)
        #expect(try server.answerData("web", .a) == ["A 10.0.0.1"])
        #expect(try server.answerData("file", .cname) == [])
        #expect(try server.answerData("alias", .txt) == ["CNAME file"])
        #expect(try server.answerData("key", .a) == ["A 10.2.0.1"])
        try server.remove("web", 1)
        #expect(try server.answerData("web", .a) == ["A 10.2.0.1", "CNAME file"])
    }

    @Test(arguments: [false, true])
    func concurrentUpdatesHaveOneValidResult(isReversed: Bool) throws {
        let server = try ViewHarness()
        let records = try [
            DynamicRecord(line: "two CNAME z.test.", updatedAt: 1),
            DynamicRecord(line: "two CNAME a.test.", updatedAt: 2),
            DynamicRecord(line: "two CNAME b.test.", updatedAt: 2), DynamicRecord(line: "mixed CNAME a.test."),
            DynamicRecord(line: "mixed A 10.1.0.1", ttl: 5), DynamicRecord(line: "mixed A 10.1.0.2", ttl: 9),
        ]
        for record in isReversed ? records.reversed() : records {
            try server.registry.apply([record.put(in: .default)])
        }
        #expect(try server.answerData("two", .cname) == ["CNAME b.test."])
        #expect(try server.sendQuery("mixed.skydns.local", .a).answers.map(\.ttl) == [5, 5])
        #expect(try server.answerData("mixed", .cname) == [])
    }

    @Test func aliasesAndTargetsAreFollowedAcrossOrigins() throws {
        let server = try ViewHarness()
        try server.serveZone("lan.test", "www CNAME alias.skydns.local.")
        try server.addRecords("alias CNAME pc.lan.test.", "pc.lan.test. A 10.1.0.1", "loop CNAME loop")
        try server.register("web", "i1", host: .name("pc.lan.test"))
        #expect(try server.answerData("www.lan.test.", .a) == ["A 10.1.0.1", "CNAME alias", "CNAME pc.lan.test."])
        #expect(try server.sendQuery("web.skydns.local", .srv).additionals.map(\.rdata) == [[10, 1, 0, 1]])
        #expect(try server.answerData("loop", .a) == ["CNAME loop"])
        try server.removeRecords("pc.lan.test. A 10.1.0.1")
        #expect(try server.answerData("www.lan.test.", .a) == nil)
        #expect(try server.sendQuery("web.skydns.local", .srv).additionals.isEmpty)
    }

    @Test func dynamicNamesEndFileWildcardsAndAreOccludedByDelegations() throws {
        let server = try ViewHarness()
        try server.serveZone("lan.test", "* A 10.2.0.1", "sub NS ns.out.test.")
        try server.addRecords("pc.a.lan.test. A 10.1.0.1", "pc.sub.lan.test. A 10.1.0.2")
        #expect(try server.answerData("b.lan.test.", .a) == ["A 10.2.0.1"])
        #expect(try server.answerData("a.lan.test.", .a) == [])
        #expect(try server.answerData("x.a.lan.test.", .a) == nil)
        #expect(try server.answerData("pc.sub.lan.test.", .a) == [])
        server.view.setZones([])
        #expect(try server.sendQuery("pc.a.lan.test", .a).rcode == .refused)
    }

    @Test(arguments: [false, true])
    func reverseNamesResolveWithAndWithoutAZone(hasZone: Bool) throws {
        let (server, name) = (try ViewHarness(), "7.0.0.10.in-addr.arpa.")
        if hasZone { try server.serveZone("10.in-addr.arpa") }
        try server.addRecords(name + " PTR pc", name + " DHCID AAEBAg==")
        #expect(try server.answerData(name, .ptr) == ["PTR pc"])
        let composed = server.engine.value.counters.composed
        #expect(try server.sendQuery(name, .ptr).flags.contains(.authoritative))
        #expect(server.engine.value.counters.composed == composed)
        #expect(try server.answerData(name, .dhcid) == ["DHCID AAEBAg=="])
        #expect(try server.sendQuery("0.10.in-addr.arpa", .ptr).rcode == (hasZone ? .noError : .refused))
        try server.add("web", 7)
        #expect(try server.answerData(name, .ptr) == ["PTR pc"])
    }

    @Test func recordsBelongToTheTenantOfTheirName() throws {
        let (blue, friend) = (Namespace("blue"), [UInt8]([10, 9, 0, 1]))
        var tenant = Tenant(blue, domain: try OwnerName("blue.test"))
        tenant.clients = [try #require(IPNetwork.parse("10.9.0.0/16"))]
        let server = try ViewHarness { $0.otherTenants = [tenant] }
        try server.addRecords("pc.blue.test. A 10.1.0.1", "pc A 10.1.0.1", in: blue)
        try server.addRecords(
            "pc.blue.test. A 10.1.0.2", "c CNAME pc.blue.test.", "1.0.1.10.in-addr.arpa. PTR pc.blue.test.")
        #expect(try server.answerData("pc.blue.test.", .a, client: friend) == ["A 10.1.0.1"])
        #expect(try server.answerData("pc", .a) == nil)
        #expect(try server.answerData("c", .a, client: friend) == ["CNAME pc.blue.test."])
        #expect(try server.answerData("1.0.1.10.in-addr.arpa.", .ptr, client: friend) == ["PTR pc.blue.test."])
        for name in ["pc.blue.test", "1.0.1.10.in-addr.arpa"] {
            #expect(try server.sendQuery(name, .ptr).rcode == .refused)
        }
    }

    @Test func aChangeInvalidatesOnlyItsOwnName() throws {
        let server = try ViewHarness()
        try server.add("web", 1)
        try server.addRecords("a.web A 10.1.0.1", "b.web A 10.1.0.2")
        func composed() throws -> Int {
            let before = server.engine.value.counters.composed
            for name in ["web", "i1.web", "a.web", "b.web"] { _ = try server.answerData(name, .a) }
            return Int(server.engine.value.counters.composed - before)
        }
        #expect(try composed() == 4)
        try server.addRecords("a.web A 10.1.0.3", "c.b.web A 10.1.0.3")
        #expect(try composed() == 1)
        try server.addRecords("a.web A 10.1.0.3", at: 5)
        #expect(try composed() == 0)
    }

    @Test func cachedResponsesAreEvictedAndLongBatchesAreApplied() throws {
        let server = try ViewHarness(responseBytes: 2_000)
        let records = try (0..<120).map { try DynamicRecord(line: "pc\($0) A 10.1.0.1") }
        try server.registry.apply(records.map { $0.put(in: .default) })
        for record in records { _ = try server.sendQuery(record.owner.description, .a) }
        #expect(server.view.answerMemory.dropped > 0 && server.view.dynamicRecordCount == 120)
        try server.registry.apply(records.map { $0.delete(in: .default) })
        #expect(server.view.dynamicRecordCount == 0 && server.view.answerMemory.bytes == 0)
        #expect(server.view.invariantViolations() == [])
    }

    @Test func contentsOmitDynamicRecordsAndWildcards() throws {
        let server = try ViewHarness()
        try server.serveZone("lan.test", "* A 10.2.0.1", "sub NS ns.out.test.", "www CNAME Web.skydns.local.")
        try server.add("web", 1)
        try server.addRecords(#"web TXT "t""#)
        func contents(_ name: String) throws -> NameContents {
            try #require(server.view.contents(at: OwnerName(name), deadlines: server.registry.deadlines))
        }
        #expect(try Set(contents("web.skydns.local").otherRRsets.keys) == [.a, .srv])
        #expect(try contents("www.lan.test").otherRRsets == [.cname: [OwnerName("web.skydns.local").wire]])
        #expect(try contents("1.0.0.10.in-addr.arpa").otherRRsets.isEmpty)
        #expect(try contents("x.lan.test").otherRRsets.isEmpty && contents("x.lan.test").servesDynamicRecords)
        for name in ["x.sub.lan.test", "out.test", "x.localhost"] { #expect(try !contents(name).servesDynamicRecords) }
    }

    /// Tree nodes, derived names and placeholders take over each other's names. A twin without records is the model.
    @Test func randomChangesMatchAModel() throws {
        let (server, twin) = (try ViewHarness(), try ViewHarness())
        let names = ["web", "i1.web", "x.i1.web", "a-b", "i2.a-b", "x.y.a-b", "y.a-b"]
        var records: Set<String> = []
        var random = SplitMix64(seed: 30)
        for step in 0..<200 {
            let name = names[Int(random.next() % 7)]
            let (service, number) = (["web", "WEB", "a-b", "a b"][Int(random.next() % 4)], Int(random.next() % 2) + 1)
            switch random.next() % 6 {
            case 0, 1:
                records.insert(name)
                try server.addRecords(name + " A 10.1.0.1")
            case 2:
                records.remove(name)
                try server.removeRecords(name + " A 10.1.0.1")
            case 3: for harness in [server, twin] { try harness.add(service, number) }
            default:
                for harness in [server, twin] {
                    for service in ["web", "WEB", "a-b", "a b"] { try harness.remove(service, number) }
                }
            }
            for name in names {
                var expected = try twin.answerData(name, .a)
                if records.contains(where: { $0 == name || $0.hasSuffix("." + name) }) { expected = expected ?? [] }
                if records.contains(name) { expected?.append("A 10.1.0.1") }
                try #require(try server.answerData(name, .a) == expected, "\(name) after step \(step)")
            }
            try #require(server.view.invariantViolations() == [])
        }
        #expect(server.view.countedAnswerBytes == server.view.answerMemory.bytes)
    }
}
