import DNSClient
import DNSWire
import NIOCore
import RegdnsTestKit
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Forward zones, route changes, flushing and the statistics of upstreams.
@Suite struct ForwardRouteTests {
    private static let (first, second) = (["192.0.2.1"], ["192.0.2.2"])

    /// Runs `body` with a forwarder to the first of two servers, which answer with `first` and `second`.
    private static func withServers(
        _ body: (Forwarder, _ first: ScriptedUpstream, _ second: ScriptedUpstream) async throws -> Void
    ) async throws {
        try await ScriptedUpstream.run {
            [$0.message.address()]
        } _: { first in
            try await ScriptedUpstream.run {
                [$0.message.address("192.0.2.2")]
            } _: { second in
                try await body(forwarder(to: [first.address]), first, second)
            }
        }
    }

    @Test func closestZoneWinsAndOverridesTheNameRules() async throws {
        try await Self.withServers { forwarder, first, second in
            let zones = ["corp", "onion", "127.in-addr.arpa"].map { ($0, second) } + [("public.corp", first)]
            try forwarder.route(default: [first], zones)
            for name in ["corp", "a.Corp", "xpublic.corp", "a.onion", "9.0.0.127.in-addr.arpa"] {
                #expect(try await forwarder.addresses(of: name) == Self.second, "\(name)")
            }
            for name in ["a.public.corp", "a.xcorp", "corp.example"] {
                #expect(try await forwarder.addresses(of: name) == Self.first, "\(name)")
            }
            #expect(await forwarder.forward(try ClientQuery("host").request) == .failure(.nxDomain, nil))
            #expect(try await forwarder.lookup("b.corp").records.map(\.rdata) == [[192, 0, 2, 2]])
            let expected = ForwardRoute(zone: try OwnerName("corp"), servers: [.plain(second.address)])
            #expect(forwarder.route(for: try OwnerName("a.corp")) == expected)
            #expect(await forwarder.trace(try ClientQuery("a.corp").request, to: nil).server == expected.servers[0])
            #expect(second.count == 6, "the last query came from the cache")
        }
    }

    @Test func zoneForTheRootDoesNotLeakSpecialNames() async throws {
        try await Self.withServers { forwarder, first, second in
            try forwarder.route(default: [first], [(".", second)])
            #expect(try await forwarder.addresses(of: "a.example") == Self.second)
            #expect(await forwarder.forward(try ClientQuery("a.onion").request) == .failure(.nxDomain, .blocked))
        }
    }

    @Test func changingARouteDropsOnlyItsResponses() async throws {
        try await Self.withServers { forwarder, first, second in
            for name in ["a.corp", "a.example"] { #expect(try await forwarder.addresses(of: name) == Self.first) }
            try forwarder.route(default: [first], [("corp", second)])
            #expect(forwarder.counters.cacheEntries == 1)
            #expect(try await forwarder.addresses(of: "a.corp") == Self.second)
            // The network goes down, and another one comes up.
            try forwarder.route(default: [], [("corp", second)])
            #expect(forwarder.counters.cacheEntries == 2)
            try forwarder.route(default: [second], [("corp", second)])
            #expect(forwarder.counters.cacheEntries == 1)
            #expect(try await forwarder.addresses(of: "a.example") == Self.second)
        }
    }

    @Test func responseFromAReplacedServerIsNotCached() async throws {
        try await Self.withServers { forwarder, first, second in
            first.hold()
            async let early = forwarder.addresses(of: "a.example")
            await eventually("the query has arrived") { first.count == 1 }
            try forwarder.route(default: [second], [])
            first.open()
            let addresses = try await early
            #expect(addresses == Self.first)
            #expect(try await forwarder.addresses(of: "a.example") == Self.second)
        }
    }

    @Test func flushRemovesANameAndEverythingBelowIt() async throws {
        try await Self.withServers { forwarder, first, _ in
            for name in ["a.example", "x.A.example", "xa.example"] { _ = try await forwarder.addresses(of: name) }
            #expect(forwarder.flush(name: try OwnerName("a.example")) == 2)
            #expect(forwarder.cachedAnswer(try ClientQuery("a.example").request) == nil)
            #expect(forwarder.flush() == 1)
            #expect(forwarder.counters.cacheEntries == 0)
        }
    }

    @Test func excludedServerIsSkippedAndStatisticsSurviveChanges() async throws {
        try await Self.withServers { forwarder, first, second in
            _ = try await forwarder.addresses(of: "a.example")
            try forwarder.route(default: [first, second], [("corp", second)])
            forwarder.exclude([.plain(first.address)])
            #expect(try await forwarder.addresses(of: "b.example") == Self.second)
            let statistics = forwarder.upstreamStatistics
            #expect(statistics.map(\.health) == [.looping, .healthy])
            #expect(statistics.map(\.zones) == [[], [try OwnerName("corp")]])
            #expect(statistics.allSatisfy { $0.queries == 1 && $0.latencyCount == 1 && $0.errors.isEmpty })
            #expect(statistics.allSatisfy { $0.smoothedLatency == $0.latencySum })
            forwarder.exclude([])
            #expect(try await forwarder.addresses(of: "c.example") == Self.first)
        }
    }
}

extension Forwarder {
    fileprivate func route(default servers: [ScriptedUpstream], _ zones: [(String, ScriptedUpstream)]) throws {
        var next = upstreams
        next.servers = servers.map { .plain($0.address) }
        next.zones = [:]
        for (apex, server) in zones { next.zones[try OwnerName(apex)] = [.plain(server.address)] }
        use(next)
    }

    fileprivate func addresses(of name: String) async throws -> [String] {
        try await sendQuery(ClientQuery(name)).addresses
    }
}
