import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSZones

/// Responses of a node that has not synced with a peer since it started.
@Suite struct UnconfirmedNodeTests {
    @Test func negativeResponsesFollowTheState() throws {
        let server = try ViewHarness()
        let zone = "corp.test. 60 SOA ns h 1 1 1 1 30\n"
        server.view.setZones([server.view.prepare(try ZoneFileParser.parse(Array(zone.utf8), file: "test.zone"))])
        try server.register("web", "i1", host: .ipv4(1))
        /// Returns the negative TTLs, or nil for SERVFAIL. The second of each pair of responses is cached.
        func ttls() throws -> [UInt32?] {
            let queries: [(String, RRType)] = [
                ("db.skydns.local", .a), ("web.skydns.local", .aaaa), ("none.corp.test", .a),
            ]
            return try queries.map { name, type in
                let (first, second) = (try server.sendQuery(name, type), try server.sendQuery(name, type))
                #expect(first.authorities.first?.ttl == second.authorities.first?.ttl)
                return second.rcode == .servFail ? nil : second.authorities.first?.ttl ?? 0
            }
        }
        let usual = try ttls()
        #expect(usual.allSatisfy { $0 ?? 0 > 5 })
        server.set(.unconfirmed, to: true)
        #expect(try ttls() == [nil, 5, 5])
        server.set(.soleSurvivor, to: true)
        server.set(.unconfirmed, to: false)
        #expect(try ttls() == [5, 5, 5])
        server.set(.soleSurvivor, to: false)
        #expect(try ttls() == usual)
    }
}
