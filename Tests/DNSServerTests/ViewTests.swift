import DNSWire
import RegistryStore
import Testing

@testable import DNSServer

/// In-process tests of registration responses, for what black-box tests cannot control: time, sizes and collisions.
@Suite struct ViewTests {
    @Test func registrationHasTheNamesOfTheInterface() throws {
        let server = try ViewHarness()
        try server.register("redis", "r1", host: .ipv4(0x0A00_0001), port: 6379, tags: ["v1"])
        for name in ["redis", "redis.v1", "r1.redis", "r1.redis.v1", "_redis._tcp", "_redis._tcp.v1", "v1"] {
            let answer = try server.sendQuery("\(name).skydns.local", .a)
            #expect(answer.texts == ["\(name).skydns.local. A 10.0.0.1"], "\(name)")
            #expect(answer.flags.contains(.authoritative))
        }
        let service = try server.sendQuery("redis.v1.skydns.local", .srv)
        #expect(service.texts == ["redis.v1.skydns.local. SRV 10 100 6379 r1.redis.v1.skydns.local."])
        #expect(service.additionals.map(ViewHarness.text) == ["r1.redis.v1.skydns.local. A 10.0.0.1"])
        let reverse = try server.sendQuery("1.0.0.10.in-addr.arpa", .ptr)
        #expect(reverse.texts == ["1.0.0.10.in-addr.arpa. PTR r1.redis.skydns.local."])
        #expect(try server.sendQuery("_redis._udp.skydns.local", .srv).rcode == .nxDomain)
        #expect(
            try server.sendQuery("_services._dns-sd._udp.skydns.local", .ptr).texts
                == ["_services._dns-sd._udp.skydns.local. PTR _redis._tcp.skydns.local."])
        #expect(
            try server.sendQuery("_redis._tcp.skydns.local", .ptr).texts
                == ["_redis._tcp.skydns.local. PTR r1._redis._tcp.skydns.local."])
        #expect(try server.sendQuery("r1._redis._tcp.skydns.local", .srv).answers.count == 1)
        #expect(try server.sendQuery("r1._redis._tcp.skydns.local", .txt).answers.count == 1)
    }

    @Test func emptyNonTerminalsAndMissingTypesAreNoData() throws {
        let server = try ViewHarness()
        try server.register("redis", "r1", host: .ipv4(1), tags: ["v1"])
        for (name, type) in [
            ("redis.skydns.local", RRType.aaaa), ("redis.skydns.local", .mx), ("_tcp.skydns.local", .a),
            ("skydns.local", .mx), ("r1.redis.skydns.local", .https),
        ] {
            let answer = try server.sendQuery(name, type)
            #expect(answer.rcode == .noError, "\(name)")
            #expect(answer.answers.isEmpty)
            #expect(answer.authorities.map(\.type) == [.soa])
        }
        let missing = try server.sendQuery("nothing.skydns.local", .a)
        #expect(missing.rcode == .nxDomain)
        #expect(missing.authorities.map { $0.owner.description } == ["skydns.local."])
        #expect(missing.authorities.first?.ttl == 60)
    }

    @Test func onlyUpIsAnswered() throws {
        let server = try ViewHarness()
        try server.register("web", "a", host: .ipv4(1), status: "UP")
        try server.register("web", "b", host: .ipv4(2), status: "OUT_OF_SERVICE")
        #expect(try server.sendQuery("web.skydns.local", .a).answers.count == 1)
        try server.register("web", "a", host: .ipv4(1), status: "STARTING")
        #expect(try server.sendQuery("web.skydns.local", .a).rcode == .nxDomain)
    }

    @Test func textAloneHasNoShareOfTheWeights() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/web/a", #"{"host":"10.0.0.1"}"#)
        try server.put("/skydns/local/skydns/web/b", #"{"host":"10.0.0.2","weight":300}"#)
        try server.put("/skydns/local/skydns/web/t", #"{"text":"about it"}"#)
        #expect(
            try server.sendQuery("web.skydns.local", .srv).texts == [
                "web.skydns.local. SRV 10 25 0 a.web.skydns.local.",
                "web.skydns.local. SRV 10 75 0 b.web.skydns.local.",
            ])
        #expect(try server.sendQuery("web.skydns.local", .txt).texts == [#"web.skydns.local. TXT "about it""#])
    }

    /// Stored weights outside the range of the SRV field.
    @Test(arguments: [
        ([-100], [0]), ([-1, 0], [0, 100]), ([-5, -7], [0, 0]), ([Int.min], [0]), ([Int.max, Int.max - 1], [50, 50]),
    ])
    func oddWeights(_ weights: [Int], _ shares: [Int]) throws {
        let server = try ViewHarness()
        for (index, weight) in weights.enumerated() {
            try server.put("/skydns/local/skydns/web/n\(index)", #"{"host":"10.0.0.1","weight":\#(weight)}"#)
        }
        #expect(
            try server.sendQuery("web.skydns.local", .srv).texts
                == shares.enumerated().map { "web.skydns.local. SRV 10 \($1) 0 n\($0).web.skydns.local." })
    }

    @Test func theRemainingLeaseLimitsTheTTL() throws {
        let server = try ViewHarness()
        try server.register("web", "a", host: .ipv4(1), leaseSeconds: 30)
        #expect(try server.sendQuery("web.skydns.local", .a).answers.first?.ttl == 30)
        server.advance(seconds: 12)
        #expect(try server.sendQuery("web.skydns.local", .a).answers.first?.ttl == 18)
        try server.registry.renew(namespace: .default, id: "a")
        // A renewal does not recompose the response, but its TTL reflects the new lease.
        #expect(try server.sendQuery("web.skydns.local", .a).answers.first?.ttl == 30)
        server.advance(seconds: 31)
        #expect(try server.sendQuery("web.skydns.local", .a).rcode == .nxDomain)
    }

    @Test("Duplicate records use the shorter TTL in either order", arguments: [false, true])
    func theShorterOfEqualRecords(isLongFirst: Bool) throws {
        let server = try ViewHarness()
        for (port, ttl) in isLongFirst ? [(81, 3000), (80, 30)] : [(80, 30), (81, 3000)] {
            try server.put("/skydns/local/skydns/web/p\(port)", #"{"host":"10.0.0.1","port":\#(port),"ttl":\#(ttl)}"#)
        }
        #expect(try server.sendQuery("web.skydns.local", .a).answers.map(\.ttl) == [30])
    }

    @Test func aLeaseOfAnExternalStoreBoundsTheTTLAsFarAsItIsKnown() throws {
        let server = try ViewHarness(isMirror: true)
        let lease = LeaseID(9)
        let value = MirroredValue(
            key: Array("/skydns/local/skydns/web/a".utf8), value: Array(#"{"host":"10.0.0.1"}"#.utf8), lease: lease,
            createRevision: 2, modRevision: 2, putCount: 1)
        server.registry.mirror([.put(value)], revision: 2, restarts: true)
        func ttl() throws -> UInt32? { try server.sendQuery("web.skydns.local", .a).answers.first?.ttl }
        let known = try ttl()
        #expect(known == 1, "the lease is unknown, and may be the shortest")
        server.registry.setMirroredLease(lease, lengthMilliseconds: 200_000, remainingMilliseconds: 150_000)
        #expect(try ttl() == 150)
        server.advance(seconds: 151)
        #expect(try ttl() == 100, "a lease renewed remotely counts as half its duration")
        server.registry.deadlines.maxAnswerSeconds = 30
        #expect(try ttl() == 30, "the TTL is capped during a store outage")
        server.registry.deadlines.maxAnswerSeconds = .max
        #expect(try ttl() == 100)
    }

    @Test func aNewConfigurationInvalidatesCachedResponses() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/web/a", #"{"host":"10.0.0.1"}"#)
        var configuration = server.view.configuration
        for (ttl, minTTL) in [(UInt32(77), UInt32(7)), (3600, 60)] {
            configuration.ttl = ttl
            configuration.minTTL = minTTL
            server.view.use(configuration)
            for _ in 0..<2 {
                #expect(try server.sendQuery("web.skydns.local", .a).answers.first?.ttl == ttl)
                #expect(try server.sendQuery("none.skydns.local", .a).authorities.first?.ttl == minTTL)
                #expect(try server.sendQuery("skydns.local", .soa).answers.first?.ttl == ttl)
            }
        }
    }

    @Test func anEqualPutRenewsWithoutComposingAgain() throws {
        let server = try ViewHarness()
        let key = "/skydns/local/skydns/web/a"
        try server.put(key, #"{"host":"10.0.0.1"}"#, leaseSeconds: 60)
        _ = try server.sendQuery("web.skydns.local", .a)
        let composed = server.engine.value.counters.composed
        server.time.advance(30_000)
        try server.put(key, #"{"host":"10.0.0.1"}"#, leaseSeconds: 60)
        #expect(try server.sendQuery("web.skydns.local", .a).answers.first?.ttl == 60)
        #expect(server.engine.value.counters.composed == composed)
    }

    @Test(arguments: [512, 1232]) func largeSetsAreTruncatedToWholeRecords(size: Int) throws {
        let server = try ViewHarness()
        for number in 0..<200 { try server.register("big", "i\(number)", host: .ipv4(UInt32(number) + 1)) }
        let answer = try server.sendQuery("big.skydns.local", .a, edns: size)
        #expect(answer.flags.contains(.truncated))
        #expect(answer.octets <= size)
        #expect(answer.answers.count > size / 20)
        #expect(answer.hasOPT)
        let whole = try server.sendQuery("big.skydns.local", .a, tcp: true)
        #expect(!whole.flags.contains(.truncated))
        #expect(whole.answers.count == 200)
    }

    @Test func additionalsAreDroppedFirstWithoutTC() throws {
        let server = try ViewHarness()
        for number in 0..<8 { try server.register("some", "service-number-\(number)", host: .ipv4(UInt32(number) + 1)) }
        let answer = try server.sendQuery("some.skydns.local", .srv)
        #expect(!answer.flags.contains(.truncated))
        #expect(answer.answers.count == 8)
        #expect(answer.additionals.isEmpty)
    }

    @Test func aVeryLargeSetIsAnsweredFromRotatingSamples() throws {
        let server = try ViewHarness()
        for number in 0..<9000 { try server.register("huge", "i\(number)", host: .ipv4(UInt32(number) + 1)) }
        var seen = Set<[UInt8]>()
        for _ in 0..<12 {
            let answer = try server.sendQuery("huge.skydns.local", .a, tcp: true)
            #expect(answer.flags.contains(.truncated), "an incomplete answer has the TC flag")
            #expect(answer.octets <= 65_535)
            seen.formUnion(answer.answers.map(\.rdata))
            server.time.advance(60)
        }
        #expect(seen.count == 9000)
    }

    @Test func roundRobinStartsAtEveryRecord() throws {
        let server = try ViewHarness()
        for number in 0..<4 { try server.register("rr", "i\(number)", host: .ipv4(UInt32(number) + 1)) }
        var first = Set<[UInt8]>()
        for _ in 0..<200 { first.insert(try server.sendQuery("rr.skydns.local", .a).answers[0].rdata) }
        #expect(first.count == 4)
    }

    @Test func nothingIsDeniedBeforeTheRegistryIsFilled() throws {
        let server = try ViewHarness()
        server.view.setHasContent(false)
        for (name, type) in [("web.skydns.local", RRType.a), ("skydns.local", .soa), ("*.skydns.local", .srv)] {
            let answer = try server.sendQuery(name, type, edns: 1232)
            #expect(answer.rcode == .servFail, "\(name)")
            #expect(answer.answers.isEmpty && answer.authorities.isEmpty)
        }
        server.view.setHasContent(true)
        #expect(try server.sendQuery("web.skydns.local", .a).rcode == .nxDomain)
        #expect(try server.sendQuery("skydns.local", .soa).rcode == .noError)
    }

    @Test func aPossiblyOutdatedRegistryGivesServFail() throws {
        let server = try ViewHarness()
        try server.register("web", "i", host: .ipv4(1))
        #expect(try server.sendQuery("web.skydns.local", .a).answers.count == 1)
        server.view.markCurrent(until: .min)
        for (name, type) in [("web.skydns.local", RRType.a), ("none.skydns.local", .a), ("*.skydns.local", .srv)] {
            let answer = try server.sendQuery(name, type, edns: 1232)
            #expect(answer.rcode == .servFail, "\(name)")
            #expect(answer.answers.isEmpty && answer.authorities.isEmpty)
        }
        server.view.markCurrent(until: .max)
        #expect(try server.sendQuery("web.skydns.local", .a).answers.count == 1)
        #expect(try server.sendQuery("none.skydns.local", .a).rcode == .nxDomain)
    }

    @Test func hostileChainsDoNotMultiplyTheWork() throws {
        let server = try ViewHarness()
        for level in 0..<8 {
            for number in 0..<40 {
                try server.put(
                    "/skydns/local/skydns/l\(level)/n\(number)",
                    #"{"host":"l\#(level + 1).skydns.local","port":\#(number)}"#)
            }
        }
        try server.put("/skydns/local/skydns/l8/end", #"{"host":"10.0.0.1"}"#)
        let answer = try server.sendQuery("l0.skydns.local", .a)
        #expect(answer.rcode == .noError)
        #expect(server.engine.value.counters.queries == 1)
    }
}
