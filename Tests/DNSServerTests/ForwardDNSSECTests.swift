import DNSClient
import DNSWire
import Settings
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// The AD bit of forwarded responses, and the route of DS queries.
@Suite struct ForwardDNSSECTests {
    private static let plain = ClientQuery("www.example.org")

    private static func answer(_ type: RRType, _ data: String) throws -> ForwardedAnswer {
        let request = try plain.with { $0.type = type }.request
        let query = UpstreamQuery(request, id: 7, edns: .plain)
        let packet = try Message(reading: query.bytes).reply(
            [record(plain.name, type, data)], flags: [.response, .recursionAvailable, .authenticData])
        let reply = query.validate(packet, for: request, ttlLimits: .init(), preservesAA: false)
        guard case .answer(let answer)? = reply else { throw WireError.truncated(offset: 0) }
        return answer
    }

    @Test(arguments: [(RRType.a, "192.0.2.1"), (.txt, "text")])
    func adIsSetForFreshResponsesIfTheQueryHasADOrDO(type: RRType, data: String) throws {
        let answer = try Self.answer(type, data)
        func hasAD(_ age: ForwardedAnswer.Age, _ change: (inout ClientQuery) -> Void) throws -> Bool {
            let request = try Self.plain.with { $0.type = type }.with(change).request
            return try Message(reading: answer.message(for: request, age: age)).flags.contains(.authenticData)
        }
        #expect(try !hasAD(.seconds(1)) { $0.edns = EDNS() })
        #expect(try hasAD(.seconds(1)) { $0.flags.insert(.authenticData) })
        #expect(try hasAD(.seconds(1)) { $0.edns = EDNS(dnssecOK: true) })
        #expect(try !hasAD(.stale(ttl: 30)) { $0.edns = EDNS(dnssecOK: true) })
    }

    @Test func serversWithoutEDNSDoNotGetTheADBit() throws {
        let query = UpstreamQuery(try Self.plain.request, id: 7, edns: .none)
        #expect(try Message(reading: query.bytes).flags == .recursionDesired)
    }

    @Test(arguments: [(true, true, true), (true, false, false), (false, true, false)])
    func dsOfAForwardZoneComesFromTheParent(dnssecOK: Bool, hasUpstreams: Bool, usesParent: Bool) throws {
        let upstreams = Upstreams(
            servers: hasUpstreams ? [try .init(parsing: "192.0.2.1")] : [],
            zones: [try OwnerName("example.org"): [try .init(parsing: "192.0.2.2")]], policy: .sequential)
        let routes = RouteTable(upstreams)
        let query = ClientQuery("example.org", .ds).with { $0.edns = EDNS(dnssecOK: dnssecOK) }
        #expect((routes.route(for: try query.request.key).zone == nil) == usesParent)
        #expect(routes.route(for: try query.with { $0.type = .dnskey }.request.key).zone != nil)
    }
}
