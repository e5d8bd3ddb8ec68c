import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSTransfer

/// Explicit records override the names of tags and the PTR records of instances, whichever came first.
@Suite struct PrecedenceTests {
    enum Origin: CaseIterable { case zoneFile, update }

    /// Adds a record and the instance `i2` of `exporter` with the tag `db`, and caches responses in between.
    private func makeServer(_ record: String, from origin: Origin, isFirst: Bool) throws -> ViewHarness {
        let server = try ViewHarness()
        let steps: [() throws -> Void] = [
            { try origin == .update ? server.addRecords(record) : server.serveZone("skydns.local", record) },
            { try server.add("exporter", 2, tags: ["db"]) },
        ]
        try server.add("pg", 1)
        for step in isFirst ? steps : steps.reversed() {
            try step()
            for type in [RRType.a, .srv] { _ = try server.answerData(String(record.prefix { $0 != " " }), type) }
        }
        return server
    }

    @Test(arguments: Origin.allCases, [true, false])
    func anAddressOverridesEveryNameOfATag(origin: Origin, isFirst: Bool) throws {
        for name in ["db", "exporter.db", "i2.exporter.db"] {
            let server = try makeServer("\(name) AAAA fd00::9", from: origin, isFirst: isFirst)
            #expect(try server.answerData(name, .aaaa) == ["AAAA fd00::9"])
            #expect(try server.answerData(name, .a) == [])
            #expect(try server.answerData(name, .srv) == ["SRV 10 100 80 i2.exporter.db"])
            #expect(try server.numbers("exporter") == [2])
            let texts = try server.makeSnapshotter().snapshot().texts(at: name + ".skydns.local")
            #expect(texts.map { $0.prefix { $0 != " " } } == ["AAAA", "SRV"])
        }
    }

    @Test(arguments: Origin.allCases, [true, false])
    func anAliasOverridesAllTypes(origin: Origin, isFirst: Bool) throws {
        let server = try makeServer("db CNAME pg", from: origin, isFirst: isFirst)
        #expect(try server.answerData("db", .a) == ["A 10.0.0.1", "CNAME pg"])
        #expect(try server.answerData("db", .srv) == ["CNAME pg", "SRV 10 100 80 i1.pg"])
        #expect(try server.answerData("db", .cname) == ["CNAME pg"])
        #expect(try server.numbers("exporter.db") == [2])
        #expect(try server.makeSnapshotter().snapshot().texts(at: "db.skydns.local") == ["CNAME pg.skydns.local."])
    }

    @Test(arguments: Origin.allCases, [true, false])
    func otherTypesOverrideOnlyThemselves(origin: Origin, isFirst: Bool) throws {
        var server = try makeServer("db SRV 1 1 5432 pg", from: origin, isFirst: isFirst)
        #expect(try server.answerData("db", .srv) == ["SRV 1 1 5432 pg"])
        #expect(try server.numbers("db") == [2])
        let texts = try server.makeSnapshotter().snapshot().texts(at: "db.skydns.local")
        #expect(texts == ["A 10.0.0.2", "SRV 1 1 5432 pg.skydns.local."])
        server = try makeServer("_exporter._tcp.db SRV 1 1 5432 pg", from: origin, isFirst: isFirst)
        #expect(try server.answerData("_exporter._tcp.db", .srv) == ["SRV 1 1 5432 pg"])
    }

    @Test func aTagReturnsWhenTheRecordIsDeleted() throws {
        let server = try makeServer("db A 10.0.0.9", from: .update, isFirst: true)
        let entry = try #require(server.registry.entry(namespace: .default, id: "i2"))
        #expect(try server.numbers("db") == [9])
        try server.addRecords("exporter.db A 10.0.0.9")
        #expect(!ServedNames(server.view).of(entry).contains("exporter.db.skydns.local"))
        try server.removeRecords("db A 10.0.0.9", "exporter.db A 10.0.0.9")
        #expect(try server.numbers("db") == [2])
        #expect(ServedNames(server.view).of(entry).contains("exporter.db.skydns.local"))
    }

    @Test func servicesAndKeysAreStillMergedWithRecords() throws {
        let server = try makeServer("db A 10.0.0.9", from: .zoneFile, isFirst: true)
        try server.put("/skydns/local/skydns/db/east/pg/x1", #"{"host":"10.0.0.3"}"#)
        #expect(try server.numbers("db") == [3, 9])
        try server.add("db", 4)
        #expect(try server.numbers("db") == [3, 4, 9])
    }

    @Test(arguments: [true, false])
    func anExplicitPointerOverridesInstances(hasZone: Bool) throws {
        let server = try ViewHarness()
        if hasZone { try server.serveZone("10.in-addr.arpa") }
        for number in 1...3 { try server.add("web", number) }
        try server.addRecords(
            "1.0.0.10.in-addr.arpa. PTR a.test.", "3.0.0.10.in-addr.arpa. CNAME 1.0.0.10.in-addr.arpa.")
        try server.put("/skydns/arpa/in-addr/10/0/0/2", #"{"host":"b.test"}"#)
        #expect(try server.answerData("1.0.0.10.in-addr.arpa.", .ptr) == ["PTR a.test."])
        #expect(try server.answerData("2.0.0.10.in-addr.arpa.", .ptr) == ["PTR b.test."])
        #expect(
            try server.answerData("3.0.0.10.in-addr.arpa.", .ptr) == ["CNAME 1.0.0.10.in-addr.arpa.", "PTR a.test."])
        if hasZone {
            let snapshot = try server.makeSnapshotter().snapshot(of: "10.in-addr.arpa")
            let texts = (1...3).flatMap { snapshot.texts(at: "\($0).0.0.10.in-addr.arpa") }
            #expect(
                texts.filter { !$0.hasPrefix("SRV") } == ["PTR a.test.", "PTR b.test.", "CNAME 1.0.0.10.in-addr.arpa."])
        }
        try server.removeRecords("1.0.0.10.in-addr.arpa. PTR a.test.")
        #expect(try server.answerData("1.0.0.10.in-addr.arpa.", .ptr) == ["PTR i1.web"])
    }

    @Test(arguments: [true, false], [["api", "db", "web"], ["web", "api", "db"]])
    func pointersHaveOneOrder(hasZone: Bool, services: [String]) throws {
        let server = try ViewHarness()
        if hasZone { try server.serveZone("10.in-addr.arpa") }
        for service in services { try server.register(service, service + "1", host: .ipv4(0x0A00_0001)) }
        for type in Array(repeating: [RRType.ptr, .any], count: 8).joined() {
            let answers = try server.sendQuery("1.0.0.10.in-addr.arpa", type).answers
            #expect(answers.map { RecordText.format(type: .ptr, rdata: $0.rdata).prefix(2) } == ["ap", "db", "we"])
        }
    }

    @Test func pointersCanBeTurnedOff() throws {
        let server = try ViewHarness { $0.ptrNames = .off }
        try server.add("web", 1)
        #expect(try server.sendQuery("1.0.0.10.in-addr.arpa", .ptr).rcode == .refused)
        try server.serveZone("10.in-addr.arpa", "2.0.0 PTR b.test.")
        #expect(try server.answerData("1.0.0.10.in-addr.arpa.", .ptr) == nil)
        #expect(try server.answerData("2.0.0.10.in-addr.arpa.", .ptr) == ["PTR b.test."])
        #expect(try server.makeSnapshotter().snapshot(of: "10.in-addr.arpa").texts(at: "1.0.0.10.in-addr.arpa") == [])
    }
}
