import DNSClient
import DNSWire
import NIOCore
import RegistryStore
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Names that are answered locally instead of being forwarded.
@Suite struct ForwardNameTests {
    private static let nothing: ScriptedUpstream.Script = { [$0.message.reply(authorities: [soa(".")])] }

    @Test(arguments: [
        ("db", RRType.a, RCODE.nxDomain, 0), ("DB", .aaaa, .nxDomain, 0), ("com", .a, .nxDomain, 0),
        ("local", .a, .noError, 0), ("Local", .aaaa, .noError, 0), ("db", .mx, .noError, 1), ("com", .ds, .noError, 1),
        ("local", .ns, .noError, 1), (".", .dnskey, .noError, 1), (".", .a, .noError, 1),
        ("db.example", .a, .noError, 1),
    ])
    func singleLabelAddressQueriesAreNotForwarded(_ name: String, _ type: RRType, _ rcode: RCODE, _ queryCount: Int)
        async throws
    {
        try await ScriptedUpstream.run(script: Self.nothing) { upstream in
            try await ResolverHarness.run(forwarder(to: [upstream.address])) { resolver in
                let answer = try await resolver.sendQuery(ClientQuery(name, type))
                #expect(answer.rcode == rcode)
                #expect(answer.answers == [])
                #expect(answer.flags.contains(.recursionAvailable) && !answer.flags.contains(.authoritative))
                #expect(upstream.count == queryCount)
            }
        }
    }

    @Test func ndotsIsConfigurable() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address()]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address]) { $0.ndots = 3 }
            #expect(await forwarder.forward(try ClientQuery("v4.example").request) == .failure(.nxDomain, nil))
            #expect(upstream.count == 0)
            try await forwarder.expectAddress(ClientQuery("v4.ext.example"))
        }
    }

    @Test(arguments: [1, 2], [RRType.a, .srv])
    func shortHostsAreResolvedButNotForClientQueries(hosts: Int, type: RRType) async throws {
        try await ScriptedUpstream.run {
            [$0.message.questions.first?.type == .a ? $0.message.address() : $0.message.reply(authorities: [soa(".")])]
        } _: { upstream in
            try await ResolverHarness.run(forwarder(to: [upstream.address])) { resolver in
                for number in 1...hosts {
                    try resolver.server.put("/skydns/local/skydns/web/x\(number)", #"{"host":"shop\#(number)"}"#)
                }
                let answer = try await resolver.sendQuery(ClientQuery("web.skydns.local", type))
                #expect((answer.answers + answer.additionals).contains { $0.type == .a })
                // The host's response is cached now.
                #expect(try await resolver.sendQuery(ClientQuery("shop1")).rcode == .nxDomain)
            }
        }
    }

    @Test(arguments: [RCODE.nxDomain, .servFail])
    func aShortHostThatTheUpstreamDoesNotKnowIsLeftToTheClient(rcode: RCODE) async throws {
        try await ScriptedUpstream.run {
            [$0.message.reply(authorities: [soa(".")], rcode: rcode)]
        } _: { upstream in
            try await ResolverHarness.run(forwarder(to: [upstream.address])) { resolver in
                try resolver.server.put("/skydns/local/skydns/web", #"{"host":"shop"}"#)
                let answer = try await resolver.sendQuery(ClientQuery("web.skydns.local"))
                #expect(answer.rcode == .noError && answer.answers.map(\.type) == [.cname] && upstream.count > 0)
            }
        }
    }

    private static let reverse6 = "1." + String(repeating: "0.", count: 31) + "ip6.arpa."

    @Test(arguments: [
        ("localhost", RRType.a, ["localhost. A 127.0.0.1"]), ("LocalHost", .aaaa, ["localhost. AAAA ::1"]),
        ("a.b.localhost", .a, ["a.b.localhost. A 127.0.0.1"]), ("localhost", .mx, []), ("a.localhost", .txt, []),
        ("1.0.0.127.in-addr.arpa", .ptr, ["1.0.0.127.in-addr.arpa. PTR localhost."]),
        (reverse6, .ptr, ["\(reverse6) PTR localhost."]),
    ])
    func localhostIsThisMachine(_ name: String, _ type: RRType, _ records: [String]) throws {
        for forwards in [true, false] {
            let answer = try ViewHarness { $0.forwards = forwards }.sendQuery(name, type)
            #expect(answer.rcode == .noError)
            #expect(answer.texts.map { $0.lowercased() } == records.map { $0.lowercased() })
        }
    }

    @Test func localhostIsThisMachineWhateverIsRegistered() throws {
        let server = try ViewHarness()
        try server.put("/skydns/localhost/web", #"{"host":"10.0.0.1"}"#)
        for name in ["localhost", "web.localhost", "a.web.localhost"] {
            #expect(try server.sendQuery(name, .a).texts == ["\(name). A 127.0.0.1"])
        }
        let domain = try ViewHarness(domain: "svc.localhost")
        try domain.put("/skydns/localhost/svc/web", #"{"host":"10.0.0.1"}"#)
        #expect(try domain.sendQuery("web.svc.localhost", .a).texts == ["web.svc.localhost. A 10.0.0.1"])
    }

    @Test func registrationsOverrideTheLoopbackReverseName() throws {
        let server = try ViewHarness()
        try server.register("redis", "r1", host: .ipv4(0x7f00_0001))
        let texts = try server.sendQuery("1.0.0.127.in-addr.arpa", .ptr).texts
        #expect(texts == ["1.0.0.127.in-addr.arpa. PTR r1.redis.skydns.local."])
    }

    /// The expected RCODE when all upstreams are public, or nil if the query is forwarded.
    @Test(arguments: [
        ("7.1.168.192.in-addr.arpa", RRType.ptr, RCODE?.some(.nxDomain)),
        ("lb._dns-sd._udp.0.0.0.10.in-addr.arpa", .ptr, .nxDomain),
        ("10.in-addr.arpa", .soa, .nxDomain), ("16.172.in-addr.arpa", .ns, .nxDomain),
        ("d.f.ip6.arpa", .ptr, .nxDomain),
        ("printer.home.arpa", .a, .nxDomain), ("64.100.in-addr.arpa", .ptr, .nxDomain),
        ("2.0.0.127.in-addr.arpa", .ptr, .nxDomain), ("0.0.127.in-addr.arpa", .ptr, .noError),
        (String(repeating: "0.", count: 32) + "ip6.arpa", .ptr, .nxDomain),
        ("_dns.resolver.arpa", .svcb, .noError), ("a.onion", .a, .nxDomain), ("x.onion", .ds, .nxDomain),
        ("10.in-addr.arpa", .ds, nil), ("172.in-addr.arpa", .ns, nil), ("9.2.0.192.in-addr.arpa", .ptr, nil),
        ("63.100.in-addr.arpa", .ptr, nil), ("in-addr.arpa", .soa, nil), ("onion", .ds, nil), ("home.arpa", .ds, nil),
        ("1.0.0.2.ip6.arpa", .ptr, nil), ("10.example.org", .ptr, nil),
    ])
    func siteLocalNamesAreNotForwardedToPublicServers(_ name: String, _ type: RRType, _ rcode: RCODE?) throws {
        let elsewhere = try SocketAddress(ipAddress: "192.0.2.53", port: 53)
        // `cachedAnswer` sends no packets.
        switch forwarder(to: [elsewhere]).cachedAnswer(try ClientQuery(name, type).request) {
        case .failure(let actual, _): #expect(actual == rcode)
        case .message: Issue.record("got a response although no query was sent")
        case nil: #expect(rcode == nil)
        }
    }

    @Test(arguments: ["10.0.0.53", "127.0.0.53", "169.254.169.253", "fd00::53", "fe80::1"])
    func siteLocalNamesAreForwardedToPrivateServers(_ address: String) throws {
        let site = try SocketAddress(ipAddress: address, port: 53)
        let elsewhere = try ["192.0.2.53", "2001:db8::53"].map { try SocketAddress(ipAddress: $0, port: 53) }
        let forwarder = forwarder(to: elsewhere + [site])
        for (name, servers) in [("7.1.168.192.in-addr.arpa", [site]), ("7.2.0.192.in-addr.arpa", elsewhere + [site])] {
            let request = try ClientQuery(name, .ptr).request
            #expect(forwarder.cachedAnswer(request) == nil)
            // Admitting a query to a separate state sends no packets.
            let configuration = ForwarderConfiguration(upstreams: elsewhere + [site], policy: .sequential)
            var state = Forwarder.State(configuration, ForwardCache(ndots: 2), random: .system)
            let flight = state.admit(request, in: nil, waiter: { _ in }, now: 0).flight
            #expect(flight?.order.servers.map(\.address) == servers.map { .plain($0) })
        }
    }

    @Test func withoutRecursionThereIsOnlyTheCache() async throws {
        try await ScriptedUpstream.run {
            [$0.message.address()]
        } _: { upstream in
            try await ResolverHarness.run(forwarder(to: [upstream.address])) { resolver in
                let plain = ClientQuery("www.example.org")
                let local = plain.with { $0.flags = [] }
                let first = try await resolver.sendQuery(local)
                #expect(first.rcode == .refused)
                #expect(upstream.count == 0)
                #expect(try await resolver.sendQuery(plain).addresses == ["192.0.2.1"])
                #expect(try await resolver.sendQuery(local).addresses == ["192.0.2.1"])
                #expect(try await resolver.sendQuery(local, from: [192, 0, 2, 9]).rcode == .refused)
                #expect(upstream.count == 1)
            }
        }
    }
}
