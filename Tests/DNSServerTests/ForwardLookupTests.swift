import DNSClient
import DNSWire
import NIOCore
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Internal lookups of external aliases and targets.
@Suite struct ForwardLookupTests {
    private static func run(
        _ script: @escaping ScriptedUpstream.Script, _ body: (Forwarder, ScriptedUpstream) async throws -> Void
    ) async throws {
        try await ScriptedUpstream.run(script: script) { upstream in
            try await body(forwarder(to: [upstream.address]), upstream)
        }
    }

    @Test func recordsComeWithTheirCNAMEsAndShortTTLs() async throws {
        let chain = [
            record("www.example.org", .cname, ttl: 900, "host.example.net."),
            record("host.example.net", .a, ttl: 20, "192.0.2.1"), record("host.example.net", .a, ttl: 900, "192.0.2.2"),
        ]
        try await Self.run({ [$0.message.reply(chain)] }) { forwarder, upstream in
            let found = try await forwarder.lookup("www.example.org")
            #expect(found.records.map(\.rdata) == chain.map(\.rdata))
            #expect(found.records.map(\.ttl) == [60, 20, 60])
            #expect(try await forwarder.lookup("www.example.org").records.count == 3)
            #expect(upstream.count == 1)
            #expect(upstream.seen[0].message.edns?.dnssecOK == false)
        }
    }

    @Test func cacheIsSharedWithClientQueries() async throws {
        try await Self.run({ [$0.message.address()] }) { forwarder, upstream in
            _ = try await forwarder.sendQuery(ClientQuery("WWW.example.org"))
            #expect(try await forwarder.lookup("www.EXAMPLE.org").records.map(\.rdata) == [[192, 0, 2, 1]])
            #expect(upstream.count == 1)
        }
    }

    @Test func cnameIsReturnedAloneIfItsTargetLacksTheType() async throws {
        let alias = record("www.example.org", .cname, ttl: 30, "host.example.net.")
        try await Self.run({ [$0.message.reply([alias], authorities: [soa("example.net")])] }) { forwarder, _ in
            let found = try await forwarder.lookup("www.example.org", .aaaa)
            #expect(found.rcode == .noError && found.records.map(\.rdata) == [alias.rdata])
        }
    }

    @Test(arguments: [RCODE.noError, .nxDomain, .servFail])
    func negativeResultsAreReported(_ rcode: RCODE) async throws {
        try await Self.run({ [$0.message.reply(authorities: [soa("example.org")], rcode: rcode)] }) {
            forwarder, _ in
            let found = try await forwarder.lookup("www.example.org")
            #expect(found.rcode == rcode && found.records.isEmpty)
        }
    }

    @Test func chainThatEndsNowhereIsNXDOMAIN() async throws {
        let alias = record("www.example.org", .cname, "gone.example.net.")
        try await Self.run({ [$0.message.reply([alias], authorities: [soa("example.net")], rcode: .nxDomain)] }) {
            forwarder, _ in
            let found = try await forwarder.lookup("www.example.org")
            #expect(found.rcode == .nxDomain)
        }
    }

    @Test func truncatedLookupIsRetriedOverTCP() async throws {
        let script: ScriptedUpstream.Script = { saw in
            [saw.transport == .tcp ? saw.message.address() : saw.message.reply(flags: [.response, .truncated])]
        }
        try await Self.run(script) { forwarder, upstream in
            let found = try await forwarder.lookup("big.example.org")
            #expect(found.records.map(\.rdata) == [[192, 0, 2, 1]])
        }
    }
}

extension Forwarder {
    /// Resolves a name as `DeferredAnswers` does for the target of an alias.
    func lookup(_ name: String, _ type: RRType = .a) async throws -> ExternalAnswer {
        let (outcome, server) = await trace(ForwardRequest(lookup: try DomainName(name), type: type), to: nil)
        return ExternalAnswer(outcome, server: server, maxTTL: ExternalAnswer.maxTargetTTL)
    }
}
