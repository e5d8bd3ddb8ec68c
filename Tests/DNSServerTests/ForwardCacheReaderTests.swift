import DNSWire
import NIOCore
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Worker threads serving responses directly from the forwarder's cache.
@Suite struct ForwardCacheReaderTests {
    /// One worker's engine, connected to a forwarder.
    private struct DNSThread {
        let engine: EngineBox
        let clock: VirtualClock

        init(
            _ forwarder: Forwarder, _ clock: VirtualClock, clients: [IPNetwork] = IPNetwork.privateUse,
            _ change: (inout ViewConfiguration) -> Void = { _ in }
        ) throws {
            let harness = try ViewHarness { configuration in
                configuration.forwards = true
                configuration.roundRobin = false
                change(&configuration)
            }
            forwarder.sharedCache.clients = clients
            let engine = AnswerEngine(
                view: harness.view, deadlines: harness.registry.deadlines, stubs: nil,
                forwardCache: forwarder.sharedCache,
                udpSizes: UDPSizes(), version: "test")
            guard let engine else { throw ViewHarness.HarnessError.noReader }
            self.engine = EngineBox(engine)
            self.clock = clock
        }

        /// Returns nil if the query is deferred.
        func answer(_ query: ClientQuery) throws -> [UInt8]? {
            engine.value.enter(now: clock.now, unixSeconds: 0)
            defer { engine.value.leave() }
            let client = IPAddress(octets: [127, 0, 0, 1])
            let outcome = engine.answer(try query.bytes, transport: .udp, client: client)
            return outcome.bytes.isEmpty ? nil : outcome.bytes
        }
    }

    private static let plain = ClientQuery("www.example.org").with { $0.limit = 512 }
    private static let modern = ClientQuery("www.example.org").with { $0.edns = EDNS(payloadSize: 1232) }

    private static let queries = [
        plain, modern, plain.with { $0.name = "wWw.eXample.ORG" }, plain.with { $0.flags = [] },
        plain.with { $0.flags = .checkingDisabled }, modern.with { $0.id = 7 },
        modern.with { $0.edns = EDNS(payloadSize: 1232, dnssecOK: true) },
    ]

    /// Named upstream responses.
    private static let replies: [(name: String, reply: @Sendable (Message) -> [UInt8])] = [
        ("an address", { $0.address(ttl: 100) }),
        (
            "addresses behind an alias",
            { query in
                query.reply(
                    [record("www.example.org", .cname, ttl: 50, "a.example.net.")]
                        + (1...3).map { record("a.example.net", .a, ttl: 60, "192.0.2.\($0)") })
            }
        ),
        ("no such name", { $0.reply(authorities: [soa("example.org")], rcode: .nxDomain) }),
        ("no such records", { $0.reply(authorities: [soa("example.org")]) }),
    ]

    @Test("A worker's response is byte-identical to the forwarder's", arguments: replies.indices)
    func sameAnswers(_ number: Int) async throws {
        let reply = Self.replies[number].reply
        try await ScriptedUpstream.run {
            [reply($0.message)]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock)
            let thread = try DNSThread(forwarder, clock)
            for query in Self.queries {
                _ = try await forwarder.sendQuery(query)
                clock.advance(milliseconds: 1700)
                let answer = try #require(try thread.answer(query))
                let expected = forwarder.cachedAnswer(try query.request)
                #expect(.message(answer) == expected, "\(Self.replies[number].name): \(query)")
            }
            #expect(thread.engine.value.counters.answered == 0)
        }
    }

    @Test("Queries that the cache cannot or may not answer directly are deferred")
    func others() async throws {
        try await ScriptedUpstream.run { saw in
            let count = saw.message.name == "many.example.org." ? 40 : 1
            return [saw.message.reply((1...count).map { record(saw.message.name, .a, ttl: 100, "192.0.2.\($0)") })]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock) { $0.ndots = 1 }
            let thread = try DNSThread(forwarder, clock)
            #expect(try thread.answer(Self.plain) == nil, "the response is not cached yet")
            let many = Self.modern.with { $0.name = "many.example.org" }
            let short = Self.modern.with { $0.name = "host" }
            for query in [Self.plain, many, short] { try await forwarder.expectFirstAddress(query) }
            for query in [Self.plain, many, short] { #expect(try thread.answer(query) != nil) }
            #expect(try thread.answer(many.with { $0.edns = nil }) == nil, "the response is too large without EDNS")
            forwarder.sharedCache.ndots.store(2, ordering: .relaxed)
            #expect(try thread.answer(short) == nil, "single-label host names are not forwarded")
            forwarder.sharedCache.clients = []
            #expect(try thread.answer(Self.plain) == nil, "the client is not allowed to use recursion")
            forwarder.sharedCache.clients = IPNetwork.privateUse
            #expect(
                try DNSThread(forwarder, clock) { $0.forwards = false }.answer(Self.plain) != nil,
                "the query is refused")
            clock.advance(milliseconds: 99_999)
            #expect(try thread.answer(Self.plain) != nil)
            clock.advance(milliseconds: 1)
            #expect(try thread.answer(Self.plain) == nil, "the cached response has expired")
        }
    }

    @Test("Entries that workers use survive eviction, and evicted entries are no longer served")
    func bounds() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address()]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock) { $0.cacheSize = 2 }
            let thread = try DNSThread(forwarder, clock)
            let (a, b, c) = (ClientQuery("a.example"), ClientQuery("b.example"), ClientQuery("c.example"))
            for query in [a, b] { try await forwarder.expectAddress(query) }
            #expect(try thread.answer(a) != nil)
            try await forwarder.expectAddress(c)
            #expect(try thread.answer(a) != nil)
            #expect(try thread.answer(b) == nil)
            #expect(try thread.answer(c) != nil)
            #expect(forwarder.counters.cacheEntries == 2)
            #expect(forwarder.counters.cacheHits == 3)
            #expect(forwarder.counters.queries == 6)
        }
    }

    @Test("A name that only workers have served is prefetched")
    func prefetching() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address(ttl: 100)]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock) { $0.prefetches = true }
            let thread = try DNSThread(forwarder, clock)
            try await forwarder.expectAddress(Self.plain)
            clock.advance(milliseconds: 89_999)
            #expect(try thread.answer(Self.plain) != nil)
            clock.advance(milliseconds: 1)
            #expect(try thread.answer(Self.plain) == nil, "the query goes to the forwarder")
            try await forwarder.expectTTLs(Self.plain, [10])
            await eventually("the prefetch has finished") { forwarder.counters.inFlight == 0 }
            #expect(try Message(reading: try #require(try thread.answer(Self.plain))).ttls == [100])
        }
    }

    @Test("Cached addresses are rotated")
    func turns() async throws {
        try await ScriptedUpstream.run { saw in
            [saw.message.reply((1...3).map { record(saw.message.name, .a, "192.0.2.\($0)") })]
        } _: { upstream in
            let clock = VirtualClock()
            let forwarder = forwarder(to: [upstream.address], clock: clock)
            let thread = try DNSThread(forwarder, clock) { $0.roundRobin = true }
            _ = try await forwarder.sendQuery(Self.plain)
            var first: Set<String> = []
            for _ in 0..<200 {
                let addresses = try Message(reading: try #require(try thread.answer(Self.plain))).addresses
                #expect(Set(addresses) == ["192.0.2.1", "192.0.2.2", "192.0.2.3"])
                first.insert(addresses[0])
            }
            #expect(first.count == 3)
        }
    }
}

extension Forwarder {
    /// Forwards a query and expects the first address to be 192.0.2.1.
    fileprivate func expectFirstAddress(_ query: ClientQuery) async throws {
        #expect(try await sendQuery(query).addresses.first == "192.0.2.1")
    }
}
