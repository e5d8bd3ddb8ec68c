import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSTransfer

/// The TTLs of leased registrations in a zone snapshot. The server's default is 300 s.
@Suite struct TransferTTLTests {
    private static let key = "/skydns/local/skydns/web/a"

    private func ttls(_ snapshotter: ZoneSnapshotter, at name: String = "web") throws -> Set<UInt32> {
        let owner = try DomainName("\(name).skydns.local")
        return Set(try snapshotter.snapshot().records.filter { $0.owner == owner }.map(\.ttl))
    }

    @Test(arguments: [(0, 30, 30), (0, 900, 300), (10, 30, 10), (60, 30, 30), (600, 900, 600)])
    func aLeaseLimitsTheTTLByItsLength(own: Int, lease: Int64, expected: UInt32) throws {
        let server = try ViewHarness { $0.ttl = 300 }
        try server.put(Self.key, #"{"host":"10.0.0.1","ttl":\#(own)}"#, leaseSeconds: lease)
        server.advance(seconds: 25)
        let snapshotter = try server.makeSnapshotter()
        #expect(try [ttls(snapshotter), ttls(snapshotter, at: "a.web")] == [[expected], [expected]])
    }

    @Test func aNewLengthChangesTheZoneButARenewalDoesNot() throws {
        let server = try ViewHarness { $0.ttl = 300 }
        let snapshotter = try server.makeSnapshotter()
        for length: Int64 in [60, 20, 90] {
            try server.register("web", "a", host: .ipv4(1), leaseSeconds: length)
            #expect(try ttls(snapshotter) == [UInt32(length)])
            server.advance(seconds: 10)
            try server.registry.renew(namespace: .default, id: "a")
            #expect(snapshotter.refreshNow()?.changed == [])
        }
    }

    /// The shorter lease has more time left, so a response would follow the other one.
    @Test func aFlattenedAliasIsLimitedByBothLeases() throws {
        let server = try ViewHarness { ($0.ttl, $0.flattensAliases) = (300, true) }
        try server.put("/skydns/local/skydns/db/a", #"{"host":"10.0.0.1"}"#, leaseSeconds: 100)
        server.advance(seconds: 90)
        try server.put(Self.key, #"{"host":"db.skydns.local"}"#, leaseSeconds: 40)
        let snapshotter = try server.makeSnapshotter()
        #expect(try ttls(snapshotter) == [40])
        try server.put("/skydns/local/skydns/db/a", #"{"host":"10.0.0.1"}"#, leaseSeconds: 15)
        #expect(try ttls(snapshotter).min() == 15)
    }
}
