import DNSServer
import DNSWire
import Testing

@testable import Kubernetes

/// The records of each kind of service, and the scopes that changes invalidate.
struct ClusterRecordsTests {
    private typealias Fixture = ClusterFixture

    private func records() throws -> ClusterRecords {
        let ports = #""ports":[{"name":"http","port":80,"protocol":"TCP"},{"port":53,"protocol":"UDP"}]"#
        let tolerant = #""annotations":{"service.alpha.kubernetes.io/tolerate-unready-endpoints":"true"},"#
        let services = try [
            Fixture.service("web", #""clusterIP":"10.96.0.1","clusterIPs":["10.96.0.1","fd00::1"],\#(ports)"#),
            Fixture.service("db", #""clusterIP":"None""#), Fixture.service("down", #""clusterIP":"None""#),
            Fixture.service("early", #""clusterIPs":["None"],"publishNotReadyAddresses":true"#),
            Fixture.service("old", #""clusterIP":"None""#, metadata: tolerant),
            Fixture.service("mail", #""type":"ExternalName","externalName":"mail.example.com""#),
            Fixture.service("numeric", #""type":"ExternalName","externalName":"192.0.2.1""#),
        ]
        let slices = try [
            Fixture.slice("web-1", of: "web", Fixture.endpoint("10.1.0.1")),
            Fixture.slice(
                "db-4", of: "db", Fixture.endpoint("10.1.0.1", "db-0"), Fixture.endpoint("10.1.0.2"),
                Fixture.endpoint("10.1.0.3", "db-2", isReady: false)),
            Fixture.slice("db-6", of: "db", Fixture.endpoint("fd01::1", "db-0"), Fixture.endpoint("fd01::")),
            Fixture.slice("down-1", of: "down", Fixture.endpoint("10.1.0.4", isReady: false)),
            Fixture.slice("early-1", of: "early", Fixture.endpoint("10.1.0.5", isReady: false)),
            Fixture.slice("old-1", of: "old", Fixture.endpoint("10.96.0.1", isReady: false)),
            Fixture.slice("orphan-1", of: "orphan", Fixture.endpoint("10.1.0.6"), Fixture.endpoint("example.com")),
        ]
        let records = ClusterRecords(domain: try OwnerName("cluster.local"))
        _ = records.update { index in
            index.setNamespaces(["empty"])
            for slice in slices { index.setSlice(slice, named: slice.name) }
            for service in services { index.setService(service, named: service.name) }
        }
        records.markLoaded()
        return records
    }

    private static let cases: [(String, RRType, String)] = [
        ("dns-version", .txt, "1.1.0"), ("dns-version", .a, ""), ("svc", .a, ""), ("empty.svc", .a, ""),
        ("web.shop.svc", .a, "10.96.0.1"), ("web.shop.svc", .aaaa, "fd00::1"), ("web.shop.svc", .txt, ""),
        ("_http._tcp.web.shop.svc", .srv, "100 80 web 10.96.0.1+fd00::1"), ("_tcp.web.shop.svc", .srv, ""),
        ("web.shop.svc", .srv, "50 53 web 10.96.0.1+fd00::1, 50 80 web 10.96.0.1+fd00::1"),
        ("_._udp.web.shop.svc", .srv, "missing _udp.web.shop.svc"), ("10-1-0-1.web.shop.svc", .a, "10.1.0.1"),
        ("a._ftp._tcp.web.shop.svc", .srv, "missing _ftp._tcp.web.shop.svc"),
        ("db.shop.svc", .a, "10.1.0.1, 10.1.0.2"), ("db-0.db.shop.svc", .aaaa, "fd01::1"),
        ("fd01--0.db.shop.svc", .aaaa, "fd01::"), ("10-1-0-2.db.shop.svc", .aaaa, ""),
        (
            "_sql._tcp.db.shop.svc", .srv,
            "33 5432 10-1-0-2.db 10.1.0.2, 33 5432 db-0.db 10.1.0.1+fd01::1, 33 5432 fd01--0.db fd01::"
        ),
        ("db-2.db.shop.svc", .a, "missing db-2.db.shop.svc"), ("*.db.shop.svc", .a, "missing *.db.shop.svc"),
        ("down.shop.svc", .a, "missing down.shop.svc"), ("early.shop.svc", .a, "10.1.0.5"),
        ("old.shop.svc", .a, "10.96.0.1"), ("orphan.shop.svc", .a, "missing orphan.shop.svc"),
        ("mail.shop.svc", .mx, "alias mail.example.com."), ("a.mail.shop.svc", .a, "missing a.mail.shop.svc"),
        ("numeric.shop.svc", .a, "missing numeric.shop.svc"), ("example.com", .a, "missing com"),
        ("example.com.svc", .a, "missing com.svc"), ("example.com.shop.svc", .a, "missing com.shop.svc"),
        ("1-2-3-4.empty.pod", .a, "1.2.3.4"), ("fd00--7.shop.pod", .aaaa, "fd00::7"), ("1-2-3-4.shop.pod", .aaaa, ""),
        ("1-2-3-256.shop.pod", .a, "missing 1-2-3-256.shop.pod"), ("1-2-3-4.other.pod", .a, "missing other.pod"),
    ]

    @Test("Names resolve as the specification says")
    func names() throws {
        let records = try records()
        for (name, type, expected) in Self.cases { #expect(records.text(name, type) == expected, "\(name) \(type)") }
    }

    @Test("Cluster IPs and published endpoints have PTR records")
    func pointers() throws {
        let records = try records()
        let found = ["10.96.0.1", "fd00::1", "10.1.0.1", "10.1.0.3", "10.1.0.5", "10.1.0.6"].map(records.pointerNames)
        #expect(found == [["web"], ["web"], ["db-0.db"], nil, ["10-1-0-5.early"], nil])
    }

    @Test("Random changes invalidate every response that they alter, and leave nothing behind")
    func invalidation() throws {
        let records = ClusterRecords(domain: try OwnerName("cluster.local"))
        records.markLoaded()
        let addresses = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
        let names = [
            "shop.svc", "a.shop.svc", "b.shop.svc", "h.a.shop.svc", "_sql._tcp.b.shop.svc", "1-1-1-1.shop.pod",
        ]
        func snapshot() -> [(text: String, scope: ChangeScope?)] {
            names.map { (records.text($0), records.find($0.split(separator: ".").map(String.init), type: .a).scope) }
                + addresses.map {
                    ("\(records.pointerNames($0) ?? [])", IPAddress(text: $0).map(ChangeScope.init))
                }
        }
        let specs = [#""clusterIP":"None""#, #""clusterIP":"10.0.0.1""#, #""type":"ExternalName","externalName":"x""#]
        var state: UInt64 = 1
        func random(_ count: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % count
        }
        for _ in 0..<500 {
            let (before, owner, choice) = (snapshot(), ["a", "b"][random(2)], random(5))
            let service = try Fixture.service(owner, specs[random(3)])
            let endpoint = Fixture.endpoint(addresses[random(3)], ["h", ""][random(2)], isReady: random(4) > 0)
            let slice = try Fixture.slice("s\(random(3))", of: owner, endpoint)
            let namespaces: Set<String>? = [nil, [], ["shop"]][random(3)]
            func change(_ index: inout ClusterIndex) {
                switch choice {
                case 0, 1: index.setService(choice == 0 ? service : nil, named: service.name)
                case 2, 3: index.setSlice(choice == 2 ? slice : nil, named: slice.name)
                default: index.setNamespaces(namespaces)
                }
            }
            let scopes = records.update(change)
            // A denial of the service stays true when its namespace disappears too.
            for (old, new) in zip(before, snapshot()) where old.text != new.text && new.text != "missing shop.svc" {
                #expect(old.scope.map(scopes.contains) == true, "\(old.text) became \(new.text)")
            }
            #expect(records.update(change).isEmpty)
        }
        _ = records.update { index in
            for name in index.serviceNames { index.setService(nil, named: name) }
            for name in index.sliceNames { index.setSlice(nil, named: name) }
        }
        #expect(records.read { $0.isEmpty && $0.endpointCount == 0 })
    }
}
