import DNSWire
import NIOCore
import RegistryStore
import Testing

@testable import DNSHosts
@testable import DNSServer
@testable import DNSTransfer

@Suite struct ZoneSnapshotTests {
    @Test func heartbeatsAndMetadataChangeNothing() throws {
        let server = try ViewHarness { $0.ttl = 20 }
        let snapshotter = try server.makeSnapshotter()
        try server.register("web", "a", host: .ipv4(0x0A00_0001))
        let first = try snapshotter.snapshot()
        #expect(first.records.allSatisfy { $0.ttl == 20 })
        server.advance(seconds: 10)
        try server.register("web", "a", host: .ipv4(0x0A00_0001), type: "http", leaseSeconds: 60)
        #expect(snapshotter.refreshNow()?.changed == [])
        server.advance(seconds: 100)
        #expect(snapshotter.refreshNow()?.changed == [try OwnerName("skydns.local")])
        #expect(
            try snapshotter.snapshot().texts == [
                "ns.dns.skydns.local. A 192.0.2.53", "skydns.local. NS ns.dns.skydns.local.",
            ])
        #expect(first.texts(at: "a.web.skydns.local") == ["A 10.0.0.1", "SRV 10 100 80 a.web.skydns.local."])
    }

    /// The larger set exceeds one tree read, and takes several seconds in a debug build.
    @Test(arguments: ZoneSnapshotPropertyTests.steps > 1_000 ? [150, 4_200] : [150])
    func largeSetsAreTheSameSubsetOnEveryNode(count: Int) throws {
        let snapshots = try [false, true].map { isReversed in
            let server = try ViewHarness()
            let intents = (1...count).map { server.instanceIntent("web", $0) }
            try server.apply(isReversed ? intents.reversed() : intents)
            return try server.makeSnapshotter().snapshot()
        }
        #expect(snapshots[0].hasSameContent(as: snapshots[1]))
        // A and SRV for each instance, the service and the apex, and the name server's two records.
        #expect(snapshots[0].recordCount == 2 * count + 4 * 100 + 2)
    }

    @Test func equalRecordsFromDifferentSourcesAreTheSameContent() throws {
        let snapshots = try [("10.0.0.1", "10.0.0.2"), ("10.0.0.2", "10.0.0.1")].map { inFile, inRegistry in
            let server = try ViewHarness()
            server.view.setZones([try server.makeZone("corp.test", ["www A \(inFile)"])])
            // The apex has the addresses of all keys.
            for (key, host) in ["www": inRegistry, "a": "10.0.0.1", "b": "10.0.0.2"] {
                try server.put("/skydns/test/corp/" + key, #"{"host":"\#(host)"}"#)
            }
            return try server.makeSnapshotter().snapshot(of: "corp.test")
        }
        #expect(snapshots[0].texts(at: "www.corp.test").count { $0.hasPrefix("A ") } == 2)
        #expect(Set(snapshots[0].records) == Set(snapshots[1].records))
        #expect(snapshots[0].hasSameContent(as: snapshots[1]))
    }

    @Test func aChangeReplacesFewChunks() throws {
        let server = try ViewHarness()
        try server.apply((0..<800).map { server.instanceIntent("s\($0 / 4)", $0) })
        let snapshotter = try server.makeSnapshotter(maxRRsetSize: 10)
        let before = try snapshotter.snapshot()
        try server.set("s100", 400, port: 81)
        let after = try snapshotter.snapshot()
        #expect(after.table.chunks.count { new in !before.table.chunks.contains { $0 === new } } <= 3)
        #expect(after.difference(from: before)?.count == 4 && after.difference(from: before, limit: 3) == nil)
    }

    @Test func aNameIsEitherAnAliasOrHasData() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/host", #"{"host":"10.0.0.1"}"#)
        try server.put("/skydns/local/skydns/db", #"{"host":"db.example.org","port":5432}"#)
        try server.put("/skydns/local/skydns/mail", #"{"host":"host.skydns.local","mail":true}"#)
        try server.put("/skydns/local/skydns/_tcp/_sip", #"{"host":"sip.example.org","port":5060}"#)
        try server.put("/skydns/local/skydns/*", #"{"host":"10.0.0.2"}"#)
        let snapshot = try server.makeSnapshotter().snapshot()
        #expect(snapshot.texts(at: "db.skydns.local") == ["CNAME db.example.org."])
        #expect(snapshot.texts(at: "mail.skydns.local").prefix(2) == ["A 10.0.0.1", "MX 10 host.skydns.local."])
        #expect(snapshot.texts(at: "_sip._tcp.skydns.local") == ["SRV 10 100 5060 sip.example.org."])
        #expect(snapshot.texts(at: "*.skydns.local") == [])
    }

    @Test func occludedDataIsOmitted() throws {
        let server = try ViewHarness()
        let lines = [
            "@ NS ns", "sub NS ns.sub", "sub TXT no", "ns.sub A 192.0.2.2", "x.sub A 192.0.2.3", "d DNAME example.org.",
            "x.d A 192.0.2.4", "x.child A 192.0.2.5", "listed TXT yes", "listed AAAA 2001:db8::1",
        ]
        server.view.setZones([try server.makeZone("corp.test", lines), try server.makeZone("child.corp.test", [])])
        server.view.setHosts(HostsTable(files: [HostsFile(text: "10.0.0.9 listed.corp.test").index], ttl: 7))
        try server.put("/skydns/test/corp/sub/key", #"{"host":"10.0.0.1"}"#)
        let texts = try server.makeSnapshotter().snapshot(of: "corp.test").texts
        #expect(
            texts.filter { !$0.hasPrefix("corp.test.") } == [
                "child.corp.test. NS ns.dns.child.corp.test.", "d.corp.test. DNAME example.org.",
                "listed.corp.test. A 10.0.0.9", "listed.corp.test. TXT \"yes\"",
                "ns.dns.child.corp.test. A 192.0.2.53", "ns.sub.corp.test. A 192.0.2.2",
                "sub.corp.test. NS ns.sub.corp.test.",
            ])
    }

    @Test func reverseZonesOmitRestrictedTenants() throws {
        var blue = Tenant(Namespace("blue"), domain: try OwnerName("blue.test"))
        blue.clients = [try #require(IPNetwork.parse("192.0.2.0/24"))]
        let server = try ViewHarness { $0.otherTenants = [blue] }
        server.view.setZones([try server.makeZone("10.in-addr.arpa", ["@ NS ns.test."])])
        try server.set("web", 1)
        try server.set("web", 2, in: blue.namespace)
        let snapshotter = try server.makeSnapshotter()
        #expect(
            try snapshotter.snapshot(of: "10.in-addr.arpa").texts == [
                "1.0.0.10.in-addr.arpa. PTR i1.web.skydns.local.", "10.in-addr.arpa. NS ns.test.",
            ])
        #expect(snapshotter.allows(IPAddress(octets: [192, 0, 2, 1]), toQuery: blue.domain))
        #expect(!snapshotter.allows(IPAddress(octets: [203, 0, 113, 1]), toQuery: blue.domain))
    }

    @Test func incompleteZonesHaveNoSnapshot() throws {
        let server = try ViewHarness.withConsulNames()
        let snapshotter = try server.makeSnapshotter()
        let (domain, broken) = (try OwnerName("skydns.local"), try OwnerName("broken.test"))
        server.view.setHasContent(false)
        #expect(snapshotter.refreshNow() == nil)
        server.view.setHasContent(true)
        server.set(.unreadSource, to: true)
        server.view.setZones([server.view.prepareUnknown(broken)])
        #expect(snapshotter.refreshNow()?.unavailable == [domain, broken])
        server.set(.unreadSource, to: false)
        #expect(snapshotter.refreshNow().map { Array($0.zones.keys) } == [domain])
    }

    @Test func noSnapshotIsTakenWhileTheExternalStoreIsUnreachable() throws {
        let server = try ViewHarness()
        let snapshotter = try server.makeSnapshotter()
        server.registry.deadlines.maxAnswerSeconds = 5
        #expect(snapshotter.refreshNow() == nil)
        server.registry.deadlines.maxAnswerSeconds = .max
        #expect(snapshotter.refreshNow() != nil)
    }

    @Test func reverseZonesWaitForSources() throws {
        let server = try ViewHarness()
        let snapshotter = try server.makeSnapshotter()
        let reverse = try OwnerName("10.in-addr.arpa")
        server.view.setZones([try server.makeZone("10.in-addr.arpa", ["@ NS ns.test."])])
        server.set(.unreadSource, to: true)
        #expect(snapshotter.refreshNow()?.unavailable.contains(reverse) == true)
        server.set(.unreadSource, to: false)
        #expect(snapshotter.refreshNow()?.zones[reverse] != nil)
    }

    @Test func aFullQueueReportsTheLoss() throws {
        let server = try ViewHarness()
        let queue = ChangeQueue(limit: 2) {}
        server.registry.addObserver(queue)
        for number in 1...3 { try server.set("web", number) }
        #expect(queue.take()?.count == 3)
        for number in 4...7 { try server.set("web", number) }
        #expect(queue.take() == nil)
    }

    @Test func everySOAHasTheOverridingSerial() throws {
        let server = try ViewHarness()
        let snapshotter = try server.makeSnapshotter()
        try server.serveZone("corp.test", "@ NS ns", "www A 10.0.0.1", "alias CNAME missing")
        func serials() throws -> Set<String> {
            let queries = [("", RRType.soa), ("missing.", .a), ("www.", .txt), ("alias.", .a)]
            let responses = try queries.map { try server.sendQuery($0.0 + "corp.test", $0.1) }
            let records = responses.flatMap { $0.answers + $0.authorities }.filter { $0.type == .soa }
            #expect(records.count == queries.count)
            return Set(records.map { ViewHarness.text($0).split(separator: " ").suffix(5).joined(separator: " ") })
        }
        #expect(try serials() == ["1 1 1 1 30"])
        for serial: UInt32 in [5, 6] {
            snapshotter.setSOAOverrides([try OwnerName("corp.test"): SOAOverride(serial: serial, refresh: 9)])
            #expect(try serials() == ["\(serial) 9 1 1 30"])
        }
        snapshotter.stop()
        #expect(try serials() == ["1 1 1 1 30"])
    }
}

@Suite struct DefaultNameServerTests {
    private func listen(_ server: ViewHarness, _ address: String, interfaces: [String] = []) throws {
        server.view.setServerAddresses(
            listening: [try SocketAddress(ipAddress: address, port: 53)],
            interfaces: try interfaces.map { try SocketAddress(ipAddress: $0, port: 0) })
    }

    @Test func zonesWithoutNSRecordsNameThisServer() throws {
        let server = try ViewHarness.withConsulNames()
        try listen(server, "::", interfaces: ["127.0.0.1", "fe80::1", "192.0.2.53", "2001:db8::53"])
        try server.serveZone("corp.test")
        for (zone, name) in [("consul", "ns.consul."), ("corp.test", "ns.dns.corp.test.")] {
            let response = try server.sendQuery(zone, .ns)
            #expect(response.texts == ["\(zone). NS \(name)"] && response.additionals.count == 2)
            #expect(try server.sendQuery(name, .a).texts == ["\(name) A 192.0.2.53"])
            #expect(try server.sendQuery(name, .aaaa).texts == ["\(name) AAAA 2001:db8::53"])
        }
    }

    @Test func theTargetOfAnNSRecordIsNeverAnAlias() throws {
        let server = try ViewHarness()
        let snapshotter = try server.makeSnapshotter()
        try server.put("/skydns/local/skydns/dns/ns/a", #"{"host":"ns1.example.org"}"#)
        #expect(try server.sendQuery("skydns.local", .ns).texts == ["skydns.local. NS ns1.example.org."])
        #expect(try snapshotter.snapshot().texts(at: "skydns.local").contains("NS ns1.example.org."))
    }

    @Test func theFirstDomainHasOneOnlyForTransfers() throws {
        let server = try ViewHarness()
        try listen(server, "0.0.0.0")
        #expect(try server.sendQuery("skydns.local", .ns).answers.isEmpty)
        #expect(try server.sendQuery("ns.dns.skydns.local", .a).rcode == .nxDomain)
        let snapshotter = try server.makeSnapshotter()
        #expect(try server.sendQuery("skydns.local", .ns).texts == ["skydns.local. NS ns.dns.skydns.local."])
        try server.put("/skydns/local/skydns/dns/ns/a", #"{"host":"10.0.0.53"}"#)
        #expect(try server.sendQuery("skydns.local", .ns).texts == ["skydns.local. NS a.ns.dns.skydns.local."])
        #expect(try server.sendQuery("ns.dns.skydns.local", .a).texts == ["ns.dns.skydns.local. A 10.0.0.53"])
        try server.delete("/skydns/local/skydns/dns/ns/a")
        #expect(try server.sendQuery("ns.dns.skydns.local", .a).texts == ["ns.dns.skydns.local. A 192.0.2.53"])
        snapshotter.stop()
        #expect(try server.sendQuery("skydns.local", .ns).answers.isEmpty)
    }
}
