import DNSWire
import NIOCore
import RegdnsTestKit
import Synchronization
import Testing

@testable import DNSClient
@testable import DNSForwarder
@testable import DNSServer

/// Compares the LRU cache with a simple list model.
@Suite struct AnswerCacheTests {
    private static func key(_ number: Int) -> QuestionKey {
        QuestionKey(question: [1, UInt8(number), 0, 0, 1, 0, 1], dnssecOK: false, checkingDisabled: false)
    }

    @Test func behavesLikeAListInOrderOfUse() {
        var random = SeededRandom.fromEnvironment()
        var capacity = 8
        let maxBytes = 400
        var cache = LRUAnswerCache<Int>(capacity: capacity, maxBytes: maxBytes)
        // Newest first.
        var model: [(key: Int, value: Int, size: Int)] = []
        var evictions = 0
        for step in 0..<20_000 {
            let key = random.below(14)
            if step.isMultiple(of: 500) {
                capacity = random.below(10)
                cache.setCapacity(capacity)
                while model.count > capacity {
                    model.removeLast()
                    evictions += 1
                }
            }
            switch random.below(4) {
            case 0:
                cache.remove(Self.key(key))
                model.removeAll { $0.key == key }
            case 1:
                let expected = model.firstIndex { $0.key == key }
                #expect(cache.value(for: Self.key(key)) == expected.map { model[$0].value })
                if let expected { model.insert(model.remove(at: expected), at: 0) }
            default:
                let size = 1 + random.below(60)
                cache.insert(step, size: size, for: Self.key(key))
                model.removeAll { $0.key == key }
                guard capacity > 0, size <= maxBytes / 8 else { break }
                while model.count >= capacity || model.reduce(size, { $0 + $1.size }) > maxBytes {
                    model.removeLast()
                    evictions += 1
                }
                model.insert((key, step, size), at: 0)
            }
            #expect(cache.keysByUse == model.map { Self.key($0.key) }, "seed \(random.seed)")
            #expect(cache.totalBytes == model.reduce(0) { $0 + $1.size })
        }
        #expect(cache.count == model.count)
        #expect(cache.evictions == evictions)
    }

    @Test func keyFoldsTheNameOnly() throws {
        func key(
            _ name: String, _ type: UInt16, dnssecOK: Bool = false, checkingDisabled: Bool = false
        ) throws -> QuestionKey {
            let wire = try DomainName(name).wire
            return QuestionKey(
                question: wire + [UInt8(type >> 8), UInt8(type & 0xff), 0, 1], dnssecOK: dnssecOK,
                checkingDisabled: checkingDisabled)
        }
        #expect(try key("WWW.example", 1) == key("www.EXAMPLE", 1))
        // 0x41 and 0x61 are equal in a name but not in a type.
        #expect(try key("www.example", 0x41) != key("www.example", 0x61))
        #expect(try key("www.example", 1) != key("www.example", 1, dnssecOK: true))
        #expect(try key("www.example", 1, dnssecOK: true) != key("www.example", 1, checkingDisabled: true))
        #expect(try key("[.example", 1) != key("{.example", 1))
    }
}

/// The order in which upstreams are tried.
@Suite struct UpstreamOrderTests {
    /// Returns a route to servers on the ports 1, 2 and so on.
    private static func route(count: Int, _ policy: ForwardPolicy) throws -> UpstreamRoute {
        let servers = try (0..<count).map {
            UpstreamServer(.plain(try SocketAddress(ipAddress: "192.0.2.1", port: $0 + 1)))
        }
        return UpstreamRoute(zone: nil, servers: servers, cacheSource: [], policy: policy)
    }

    private static func ports(_ route: UpstreamRoute, now: Int64 = 0, random: ForwarderRandom = .system) -> [Int] {
        route.nextOrder(now: now, random: random).servers.compactMap { $0.address.socketAddress?.port }
    }

    @Test func sequentialIsTheOrderGiven() throws {
        let route = try Self.route(count: 3, .sequential)
        for _ in 0..<3 { #expect(Self.ports(route) == [1, 2, 3]) }
    }

    @Test func rotateStartsAtTheNextServer() throws {
        let route = try Self.route(count: 3, .rotate)
        #expect((0..<4).map { _ in Self.ports(route) } == [[1, 2, 3], [2, 3, 1], [3, 1, 2], [1, 2, 3]])
    }

    @Test func randomComesFromTheGenerator() throws {
        let route = try Self.route(count: 4, .random)
        func seeded() -> ForwarderRandom {
            let generator = Mutex(SeededRandom(seed: 4711))
            return ForwarderRandom { generator.withLock { $0.next() } }
        }
        #expect(Self.ports(route, random: seeded()) == Self.ports(route, random: seeded()))
        let seen = Set((0..<500).map { _ in Self.ports(route) })
        #expect(seen.allSatisfy { $0.sorted() == [1, 2, 3, 4] })
        #expect(seen.count == 24)
    }

    @Test(arguments: ForwardPolicy.allCases) func silentOnesComeLast(_ policy: ForwardPolicy) throws {
        let route = try Self.route(count: 3, policy)
        let (start, later) = (NIODeadline.uptimeNanoseconds(1000), NIODeadline.uptimeNanoseconds(2000))
        route.servers[0].recordNoResponse(.timeout, since: start, now: 1000)
        #expect(Self.ports(route, now: 3_600_000).last == 1, "the upstream is tried last until it responds")
        route.servers[1].recordNoResponse(.timeout, since: start, now: 2000)
        route.servers[1].recordResponse(sentAt: start, receivedAt: later, failure: nil, now: 2000)
        // The server has responded since this attempt started.
        route.servers[1].recordNoResponse(.timeout, since: start, now: 2000)
        #expect(route.servers.map(\.standing.health) == [.unresponsive, .healthy, .healthy])
        #expect(Set(Self.ports(route, now: 2000)) == [1, 2, 3], "every server is still tried")
    }

    @Test(arguments: [(ForwardPolicy.fastest, Set([2, 3])), (.random, Set([1, 2, 3])), (.sequential, Set([1]))])
    func onlyFastestPrefersFastServers(_ policy: ForwardPolicy, _ first: Set<Int>) throws {
        let route = try Self.route(count: 3, policy)
        let start = NIODeadline.uptimeNanoseconds(1000)
        for (server, latency) in zip(route.servers, [700, 20, 24] as [Int64]) {
            server.recordResponse(sentAt: start, receivedAt: start + .milliseconds(latency), failure: nil, now: 0)
        }
        let probed = [0, 19_999, 20_000].map { route.nextOrder(now: $0, random: .system).probed != nil }
        #expect(probed == [policy == .fastest, false, policy == .fastest])
        #expect(Set((0..<200).compactMap { _ in Self.ports(route).first }) == first)
    }

    @Test func noServersGiveAnEmptyOrder() throws {
        #expect(Self.ports(try Self.route(count: 0, .rotate)) == [])
    }
}

/// Excluding this server's own addresses from its upstreams.
@Suite struct ForwardToSelfTests {
    private static func address(_ text: String) throws -> SocketAddress {
        let colon = try #require(text.lastIndex(of: ":"))
        let host = text[..<colon].filter { $0 != "[" && $0 != "]" }
        return try SocketAddress(ipAddress: host, port: Int(text[text.index(after: colon)...]) ?? 0)
    }

    @Test(arguments: [
        ("127.0.0.1:53", "127.0.0.1:53", false), ("127.0.0.1:54", "127.0.0.1:53", true),
        ("127.0.0.53:53", "127.0.0.1:53", true), ("0.0.0.0:53", "127.0.0.1:53", false),
        ("10.0.0.5:53", "0.0.0.0:53", false), ("10.0.0.6:53", "0.0.0.0:53", true), ("10.0.0.5:54", "0.0.0.0:53", true),
        ("127.0.0.53:53", "0.0.0.0:53", false), ("0.0.0.0:53", "0.0.0.0:53", false), ("[::1]:53", "0.0.0.0:53", true),
        ("[2001:db8::5]:53", "[::]:53", false), ("[2001:db8::6]:53", "[::]:53", true), ("[::1]:53", "[::]:53", false),
        ("10.0.0.5:53", "[::]:53", false), ("127.0.0.1:53", "[::]:53", false), ("10.0.0.6:53", "[::]:53", true),
        ("[::ffff:10.0.0.5]:53", "0.0.0.0:53", false), ("[::ffff:127.0.0.1]:53", "127.0.0.1:53", false),
        ("[2001:db8::5]:53", "[2001:db8:0::5]:53", false), ("[::]:53", "[::1]:53", false),
    ])
    func ownAddressesAreExcluded(_ upstream: String, _ listener: String, _ isRetained: Bool) throws {
        let local = try ["10.0.0.5:0", "127.0.0.1:0", "[2001:db8::5]:0", "[::1]:0"].map(Self.address)
        let upstream = try Self.address(upstream)
        let retained = Forwarder.excluding([upstream], listeners: [try Self.address(listener)], localAddresses: local)
        #expect(retained == (isRetained ? [upstream] : []))
    }

    @Test func addressesOfThisMachineAreFound() throws {
        let loopback = try Self.address("127.0.0.1:53")
        let others = try ["192.0.2.1:53", "127.0.0.1:54"].map(Self.address)
        let remaining = Forwarder.excluding([loopback] + others, listeners: [try Self.address("0.0.0.0:53")])
        #expect(remaining == others)
        for device in try System.enumerateDevices() {
            guard var own = device.address else { continue }
            own.port = 53
            #expect(Forwarder.excluding([own], listeners: [try Self.address("[::]:53")]) == [])
        }
    }

    @Test func withoutListenersNothingIsExcluded() throws {
        let upstream = try Self.address("127.0.0.1:53")
        #expect(Forwarder.excluding([upstream], listeners: []) == [upstream])
    }
}

/// Reading resolv.conf.
@Suite struct ResolvConfTests {
    @Test func ordinaryFile() throws {
        let text = """
            # made by NetworkManager
            ; old comment
            domain example.org
            search example.org example.net
            options ndots:2 edns0 trust-ad
            nameserver 192.0.2.1
            \tnameserver\t2001:db8::1   # comment
            nameserver 192.0.2.1
            nameserver [2001:db8::3]:5353
            """
        let conf = ResolvConf.parse(text)
        let expected = [
            ("192.0.2.1", 53), ("2001:db8::1", 53), ("2001:db8::3", 5353),
        ]
        #expect(conf.nameservers == (try expected.map { try SocketAddress(ipAddress: $0.0, port: $0.1) }))
        #expect(conf.ignored == [])
    }

    @Test(arguments: [
        ("nameserver", "nameserver without an address"), ("nameserver ns.example", "'ns.example' is not an IP address"),
        ("nameserver 300.0.0.1", "'300.0.0.1' is not an IP address"),
        ("nameservers 1.1.1.1", "unknown keyword 'nameservers'"),
        ("nameserver [192.0.2.1]:0", "invalid port in '[192.0.2.1]:0'"),
        ("nameserver [192.0.2.1]:65536", "invalid port in '[192.0.2.1]:65536'"),
        ("nameserver [192.0.2.1]53", "invalid port in '[192.0.2.1]53'"),
        ("nameserver 192.0.2.1%eth0", "'192.0.2.1%eth0' has a scope but is not an IPv6 address"),
        ("nameserver fe80::1%nosuchif0", "unknown interface 'nosuchif0' in 'fe80::1%nosuchif0'"),
        ("nameserver fe80::1%", "unknown interface '' in 'fe80::1%'"),
    ])
    func badLineIsReportedAndIgnored(_ line: String, _ reason: String) {
        let conf = ResolvConf.parse("\n\(line)\nnameserver 192.0.2.9\n")
        #expect(conf.ignored == [ResolvConf.IgnoredLine(line: 2, reason: reason)])
        #expect(conf.nameservers.map(\.ipAddress) == ["192.0.2.9"])
    }

    @Test func scopeIsPreserved() throws {
        let conf = ResolvConf.parse("nameserver fe80::1%lo\nnameserver [fe80::1%lo]:5353\nnameserver fe80::1\n")
        #expect(conf.ignored == [])
        #expect(conf.nameservers.map(\.ipAddress) == ["fe80::1", "fe80::1", "fe80::1"])
        #expect(conf.nameservers.map(\.port) == [53, 5353, 53])
        #expect(conf.nameservers[0] != conf.nameservers[2])
    }

    @Test func hugeFileIsBounded() {
        let lines = (0..<1000).map { "nameserver 10.0.\($0 / 250).\($0 % 250)\nnonsense" }
        let conf = ResolvConf.parse(lines.joined(separator: "\n"))
        #expect(conf.nameservers.count == ResolvConf.maxNameservers)
        #expect(conf.ignored.count == 16)
        #expect(ResolvConf.parse("").nameservers.isEmpty)
    }
}

/// Arbitrary bytes from an upstream must never cause a trap.
@Suite struct ForwardFuzzTests {
    @Test func mutatedAnswersNeverTrap() throws {
        var random = SeededRandom.fromEnvironment()
        let request = try ClientQuery("www.example.org").with { $0.edns = EDNS(dnssecOK: true) }.request
        let query = UpstreamQuery(request, id: 7, edns: .plain)
        let sent = try Message(reading: query.bytes)
        let good = sent.reply(
            [
                record("www.example.org", .cname, "a.example.net."), record("a.example.net", .a, "192.0.2.1"),
                record("a.example.net", .rrsig, "A 13 3 300 20300101000000 20200101000000 1 example.net. AAAA"),
            ], authorities: [soa("example.net"), record("a.example.net", .nsec, "z.example.net. A")])
        var answers = 0
        for _ in 0..<20_000 {
            var packet = random.below(10) == 0 ? random.bytes(random.below(81)) : good
            for _ in 0..<random.below(5) where !packet.isEmpty {
                packet[random.below(packet.count)] = UInt8(random.below(256))
            }
            if random.below(5) == 0 { packet = Array(packet.prefix(random.below(packet.count + 1))) }
            let reply = query.validate(packet, for: request, ttlLimits: .init(upper: 3600), preservesAA: true)
            guard case .answer(let answer) = reply else { continue }
            answers += 1
            let returned = try? Message(reading: answer.message(for: request, age: .seconds(5)))
            #expect(returned?.questions == [request.question], "seed \(random.seed): \(packet)")
        }
        #expect(answers > 1000)
    }
}
