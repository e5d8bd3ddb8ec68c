import DNSWire
import Foundation
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSZones
@testable import HTTPAdmin

/// Compares the fast path (`Resolver.plainAnswer`) with the general path, which explanations use.
@Suite struct PlainAnswerTests {
    /// Returns an instance's JSON value. `more` supplies extra fields.
    private static func value(_ number: Int, _ more: (Int) -> String) -> String {
        #"{"host":"10.0.\#(number >> 8).\#(number & 255)","port":\#(8000 + number)\#(more(number))}"#
    }

    static let plain: @Sendable (Int) -> String = { _ in "" }
    static let weighed: @Sendable (Int) -> String = { #","weight":\#($0 % 7 * 10),"ttl":\#($0 % 3 * 100)"# }
    static let preferred: @Sendable (Int) -> String = { #","priority":\#($0 % 2 * 5)"# }
    static let grouped: @Sendable (Int) -> String = {
        $0 == 0 ? "" : #","group":"g"\#($0 % 2 == 0 ? "" : #","text":"t""#)"#
    }

    @Test(
        "The fast path and the general path give the same response",
        arguments: [
            (1, "web", plain), (2, "web", plain), (3, "web", weighed), (50, "web", weighed), (50, "web", preferred),
            (9, "web", grouped), (7, "Web_1", weighed), (400, "web", plain), (1000, "web", weighed),
            (1001, "web", plain),
        ])
    func same(count: Int, service: String, more: @Sendable (Int) -> String) throws {
        let harness = try ViewHarness()
        for number in 0..<count {
            try harness.put(
                "/skydns/local/skydns/\(service)/i\(number)", Self.value(number, more),
                leaseSeconds: number % 4 == 0 ? 100 : nil)
        }
        let name = service == "web" ? "web" : "web-1"
        for queryName in ["\(name).skydns.local", "i0.\(name).skydns.local", "skydns.local"] {
            for type in [RRType.a, .srv, .aaaa] {
                let notes = AnswerNotes(
                    try DomainName(queryName).folded.wire, domains: harness.view.domains,
                    derivedNames: harness.view.names.derivedNames, tenant: 0)
                // The order matters, because the general path caches its response.
                let short = try harness.sendQuery(queryName, type, edns: 4096, tcp: true)
                let long = try harness.sendQuery(queryName, type, edns: 4096, tcp: true, notes: notes)
                // Above 1,000 members, each response may be a different sample.
                guard count <= 1000 else {
                    #expect(short.answers.count == long.answers.count)
                    continue
                }
                #expect(short.rcode == long.rcode && short.flags == long.flags && short.octets == long.octets)
                #expect(Self.texts(short.answers) == Self.texts(long.answers))
                #expect(Self.texts(short.additionals) == Self.texts(long.additionals))
            }
        }
    }

    private static func texts(_ records: [ResourceRecord]) -> [String] {
        records.map { "\($0.ttl) \(ViewHarness.text($0))" }.sorted()
    }

    @Test("An address shared by two registrations appears once")
    func shared() throws {
        let harness = try ViewHarness()
        for name in ["a", "b"] {
            try harness.put("/skydns/local/skydns/web/\(name)", #"{"host":"10.0.0.1","port":80}"#)
        }
        #expect(try harness.sendQuery("web.skydns.local", .a).answers.count == 1)
        try harness.put("/skydns/local/skydns/web/b", #"{"host":"10.0.0.2","port":80}"#)
        #expect(try harness.sendQuery("web.skydns.local", .a).answers.count == 2)
    }

    @Test(
        "Updating a sole registration recomposes its response only if it is no longer plain",
        arguments: [
            (#"{"host":"10.0.0.2","port":80}"#, nil, true), (#"{"host":"10.0.0.1","port":81}"#, nil, true),
            (#"{"host":"10.0.0.1","port":80,"ttl":9,"priority":3,"weight":5}"#, nil, true),
            (#"{"host":"10.0.0.3","port":80}"#, 50, true), (#"{"host":"10.0.0.1","port":80}"#, 50, true),
            (#"{"host":"10.0.0.2","port":80,"text":"t"}"#, nil, false),
            (#"{"host":"2001:db8::1","port":80}"#, nil, false), (#"{"host":"other.example","port":80}"#, nil, false),
        ] as [(String, Int64?, Bool)])
    func renewed(value: String, leaseSeconds: Int64?, isPlain: Bool) throws {
        let harness = try ViewHarness()
        let (key, name) = ("/skydns/local/skydns/web/a", "a.web.skydns.local")
        try harness.put(key, #"{"host":"10.0.0.1","port":80}"#)
        _ = try harness.sendQuery(name, .a)
        let before = harness.engine.value.counters.composed
        try harness.put(key, value, leaseSeconds: leaseSeconds)
        let fresh = try ViewHarness()
        try fresh.put(key, value, leaseSeconds: leaseSeconds)
        // An external host cannot be resolved here.
        for type in value.contains("other") ? [.srv] : [RRType.a, .srv, .a] {
            let (answer, expected) = (
                try? harness.sendQuery(name, type, edns: 1232), try? fresh.sendQuery(name, type, edns: 1232)
            )
            #expect(answer?.octets == expected?.octets)
            #expect(Self.texts(answer?.answers ?? []) == Self.texts(expected?.answers ?? []))
            #expect(Self.texts(answer?.additionals ?? []) == Self.texts(expected?.additionals ?? []))
        }
        #expect((harness.engine.value.counters.composed == before) == isPlain)
        harness.view.reclaim()
        #expect(
            harness.view.answerMemory.bytes == harness.view.countedAnswerBytes
                && harness.view.invariantViolations().isEmpty)
    }

    @Test("An updated registration's response uses the current settings and zone files")
    func renewedLater() throws {
        let harness = try ViewHarness()
        let (key, name) = ("/skydns/local/skydns/web/a", "a.web.skydns.local")
        try harness.put(key, #"{"host":"10.0.0.1","port":80}"#)
        #expect(try harness.sendQuery(name, .a).answers.map(\.ttl) == [3600])
        var configuration = harness.view.configuration
        configuration.ttl = 77
        harness.view.use(configuration)
        try harness.put(key, #"{"host":"10.0.0.2","port":80}"#)
        #expect(try harness.sendQuery(name, .a).answers.map(\.ttl) == [77])
        let file = """
            $ORIGIN skydns.local.
            @ 60 SOA ns root 1 1 1 1 1
            @ 60 NS ns
            a.web 60 TXT beside
            """
        harness.view.setZones([harness.view.prepare(try ZoneFileParser.parse(Array(file.utf8), file: "test.zone"))])
        try harness.put(key, #"{"host":"10.0.0.3","port":80}"#)
        #expect(try harness.sendQuery(name, .a).texts == ["a.web.skydns.local. A 10.0.0.3"])
        #expect(try harness.sendQuery(name, .txt).answers.count == 1)
    }

    /// Exercises the cached member lists in `MemberCache`.
    @Test("Responses contain exactly the current members after any change")
    func changes() throws {
        var random = SeededRandom(test: "PlainAnswerTests.changes")
        let steps = ProcessInfo.processInfo.environment["REGDNS_VIEW_STEPS"].flatMap { Int($0) } ?? 100_000
        let harness = try ViewHarness()
        /// The expected address of each instance by service. Addresses are never reused.
        var members: [String: [Int: Int]] = ["a": [:], "b.a": [:], "c": [:]]
        var address = 0
        for step in 0..<max(100, steps / 500) {
            for _ in 0..<random.below(12) {
                let service = ["a", "b.a", "c"][random.below(3)]
                let instance = random.below(40)
                let key = "/skydns/local/skydns/\(service == "b.a" ? "a/b" : service)/i\(instance)"
                if random.oneIn(3) {
                    try harness.delete(key)
                    members[service]?[instance] = nil
                } else {
                    address += 1
                    try harness.put(
                        key, #"{"host":"10.\#(address >> 16).\#(address >> 8 & 255).\#(address & 255)","port":80}"#)
                    members[service]?[instance] = address
                }
            }
            for (name, services) in [("a", ["a", "b.a"]), ("b.a", ["b.a"]), ("c", ["c"])] {
                let expected = services.flatMap { members[$0, default: [:]].values }.sorted()
                for queryName in [name, "any.\(name)", "*.\(name)"] {
                    let answer = try harness.sendQuery("\(queryName).skydns.local", .a, tcp: true)
                    try #require(Self.addresses(answer.answers) == expected, "seed \(random.seed), step \(step)")
                    let services = try harness.sendQuery("\(queryName).skydns.local", .srv, tcp: true)
                    try #require(services.answers.count == expected.count, "seed \(random.seed), step \(step)")
                    try #require(Self.addresses(services.additionals) == expected, "seed \(random.seed), step \(step)")
                }
            }
        }
    }

    /// Returns the last three bytes of each address as a number, sorted.
    private static func addresses(_ records: [ResourceRecord]) -> [Int] {
        records.map { $0.rdata.suffix(3).reduce(0) { $0 << 8 | Int($1) } }.sorted()
    }

    @Test("A wildcard response is cached until something below its base changes", arguments: ["any", "*", "ANY"])
    func wildcard(label: String) throws {
        let harness = try ViewHarness()
        for number in 0..<3 {
            try harness.put("/skydns/local/skydns/web/i\(number)", #"{"host":"10.0.0.\#(number)","port":80}"#)
        }
        /// Sends a query and returns the number of responses composed so far.
        func composed(_ type: RRType = .a, answers: Int) throws -> UInt64 {
            #expect(try harness.sendQuery("\(label).web.skydns.local", type).answers.count == answers)
            return harness.engine.value.counters.composed
        }
        let first = try composed(answers: 3)
        #expect(try composed(answers: 3) == first)
        try harness.put("/skydns/local/skydns/other", #"{"host":"10.0.1.1"}"#)
        #expect(try composed(answers: 3) == first, "nothing below has changed")
        try harness.put("/skydns/local/skydns/web/deep/i4", #"{"host":"10.0.0.4","port":80}"#)
        #expect(try composed(answers: 4) == first + 1)
        try harness.delete("/skydns/local/skydns/web/i0")
        #expect(try composed(answers: 3) == first + 2)
        #expect(try composed(.srv, answers: 3) == first + 3)
        #expect(try composed(.srv, answers: 3) == first + 3)
        // Add a registration that is not plain.
        try harness.put("/skydns/local/skydns/web/i5", #"{"host":"10.0.0.5","text":"t"}"#)
        #expect(try composed(answers: 4) == first + 4)
        #expect(try composed(answers: 4) == first + 4)
        // The pseudo-types don't expose the cached wildcard response.
        for type in [RRType.tkey, .tsig, .mailb, .maila] {
            #expect(try harness.sendQuery("web.skydns.local", type).answers.isEmpty)
        }
        for number in 1...5 { try harness.delete("/skydns/local/skydns/web/i\(number)") }
        try harness.delete("/skydns/local/skydns/web/deep/i4")
        #expect(try harness.sendQuery("\(label).web.skydns.local", .a).rcode == .nxDomain)
        #expect(harness.view.invariantViolations() == [])
    }

    @Test(
        "Status, expiry, tag and configuration changes update all responses for a service",
        arguments: ["web", "any.web", "*.web"])
    func otherChanges(name: String) throws {
        let harness = try ViewHarness()
        for number in 0..<10 {
            try harness.register(
                "web", "i\(number)", host: .ipv4(UInt32(0x0A00_0000 + number)), leaseSeconds: number == 0 ? 10 : 1000)
        }
        func answers(_ name: String) throws -> [ResourceRecord] {
            let services = try harness.sendQuery("\(name).skydns.local", .srv, tcp: true).answers
            let addresses = try harness.sendQuery("\(name).skydns.local", .a, tcp: true).answers
            #expect(services.count == addresses.count)
            return addresses
        }
        #expect(try answers(name).count == 10)
        try harness.register("web", "i1", host: .ipv4(0x0A00_0001), status: "OUT_OF_SERVICE", leaseSeconds: 1000)
        #expect(try answers(name).count == 9)
        harness.advance(seconds: 11)
        #expect(try answers(name).count == 8)
        try harness.register("web", "i2", host: .ipv4(0x0A00_0002), tags: ["blue"], leaseSeconds: 1000)
        #expect(try answers("\(name).blue").count == 1 && answers(name).count == 8)
        try harness.register("web", "i2", host: .ipv4(0x0A00_0002), leaseSeconds: 1000)
        #expect(try answers("\(name).blue").isEmpty && answers(name).count == 8)
        // Without a lease or its own TTL, a record gets the configured TTL.
        try harness.put("/skydns/local/skydns/web/i3", #"{"host":"10.0.0.3"}"#)
        #expect(try answers(name).allSatisfy { $0.ttl > 60 })
        var configuration = harness.view.configuration
        configuration.ttl = 60
        harness.view.use(configuration)
        #expect(try answers(name).allSatisfy { $0.ttl == 60 })
    }
}
