import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

/// The DO bit as part of the response cache key.
@Suite struct ResponseVariantTests {
    private static func server(hasDNSSECVariant: Bool) throws -> ViewHarness {
        let server = try ViewHarness { $0.hasDNSSECVariant = hasDNSSECVariant }
        try server.register("web", "i1", host: .ipv4(0x0A00_0001))
        return server
    }

    /// Sends an A query and returns the number of answers, and whether the response had to be composed.
    private static func query(
        _ server: ViewHarness, _ name: String, dnssecOK: Bool
    ) throws -> (answers: Int, isComposed: Bool) {
        let query = try ClientQuery(name).with { $0.edns = EDNS(dnssecOK: dnssecOK) }.octets
        let engine = server.engine
        engine.value.enter(now: server.time.milliseconds, unixSeconds: 0)
        defer { engine.value.leave() }
        let before = engine.value.counters.composed
        let response = engine.answer(query, transport: .udp, client: ClientAddress(octets: [192, 0, 2, 1])).bytes
        return (try ViewHarness.parse(response).answers.count, engine.value.counters.composed > before)
    }

    @Test("By default, queries with and without the DO bit share a cached response")
    func shared() throws {
        let server = try Self.server(hasDNSSECVariant: false)
        #expect(try Self.query(server, "web.skydns.local", dnssecOK: true) == (1, true))
        #expect(try Self.query(server, "web.skydns.local", dnssecOK: false) == (1, false))
    }

    @Test(
        "Each variant is cached separately, and a change invalidates both",
        arguments: ["web.skydns.local", "*.web.skydns.local"], [true, false])
    func separate(name: String, startsWithDO: Bool) throws {
        let server = try Self.server(hasDNSSECVariant: true)
        let order = [startsWithDO, !startsWithDO]
        for dnssecOK in order { #expect(try Self.query(server, name, dnssecOK: dnssecOK) == (1, true)) }
        for dnssecOK in order { #expect(try Self.query(server, name, dnssecOK: dnssecOK) == (1, false)) }
        try server.register("web", "i2", host: .ipv4(0x0A00_0002))
        for dnssecOK in order { #expect(try Self.query(server, name, dnssecOK: dnssecOK) == (2, true)) }
    }
}
