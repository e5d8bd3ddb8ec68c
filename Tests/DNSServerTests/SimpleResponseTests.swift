import DNSWire
import RegdnsTestKit
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Compares the shortcut for simple responses with the general parser.
@Suite struct SimpleResponseTests {
    private static let name = "www.example.org"
    private static let alias = record(name, .cname, ttl: 50, "a.cdn.example.net.")
    private static let ttlLimits = ForwardedAnswer.TTLLimits(lower: 5, upper: 3600, negative: 45)

    private static let samples: [(type: RRType, reply: @Sendable (Message) -> [UInt8])] = [
        (.a, { $0.address() }),
        (.aaaa, { $0.reply([record(name, .aaaa, ttl: 1, "2001:db8::1"), record(name, .aaaa, "2001:db8::2")]) }),
        (.ptr, { $0.reply([record(name, .ptr, "host.example.org.")], edns: nil) }),
        (
            .a,
            {
                $0.reply(
                    [alias, record("a.cdn.example.net", .a, ttl: 86400, "192.0.2.1")],
                    authorities: [record("example.net", .ns, "ns.example.net.")],
                    additionals: [record("ns.example.net", .a, "192.0.2.53")])
            }
        ),
        (.a, { $0.reply(authorities: [soa("example.org")], rcode: .nxDomain) }),
        (.mx, { $0.reply([alias], authorities: [soa("example.net", ttl: 10)]) }),
        (.txt, { $0.reply(authorities: [soa(".")]) }),
    ]

    @Test(arguments: samples.indices) func agreesWithTheGeneralParser(_ number: Int) throws {
        var random = SeededRandom.fromEnvironment()
        let query = ClientQuery(Self.name, Self.samples[number].type)
        let request = try query.request
        let original = Self.samples[number].reply(try Message(reading: try query.bytes))
        #expect(SimpleResponse(original, for: request) != nil)
        for round in 0..<1500 {
            var packet = original
            for _ in 0..<min(round, 1 + random.below(2)) {
                // Small values are the interesting ones: counts, lengths, types and pointer targets.
                packet[random.below(packet.count)] = UInt8(random.below(random.below(2) == 0 ? 64 : 256))
            }
            if round % 10 == 9 { packet.removeLast(random.below(packet.count - 12)) }
            guard packet.uint16(at: 4) == 1, request.key.matchesQuestion(of: packet),
                let simple = SimpleResponse(packet, for: request)
            else { continue }
            let answer = ForwardedAnswer(simple, ttlLimits: Self.ttlLimits, preservesAA: true)
            let actual = try Message(reading: answer.message(for: request, age: .seconds(0)))
            // The shortcut does not validate the records that it drops.
            guard let message = try? Message(reading: packet) else { continue }
            let relevant = RelevantRecords(message, question: request.question, dnssecOK: false)
            let general = try #require(
                ForwardedAnswer(
                    message, relevant: relevant, question: request.question, ttlLimits: Self.ttlLimits,
                    preservesAA: true))
            let expected = try Message(reading: general.message(for: request, age: .seconds(0)))
            #expect(Self.summary(actual) == Self.summary(expected), "seed \(random.seed): \(packet)")
            #expect(answer.lifetime == general.lifetime, "seed \(random.seed): \(packet)")
        }
    }

    /// The flags and records as text. Compression may change the letter case of a name.
    private static func summary(_ message: Message) -> [String] {
        ["\(message.flags.rawValue) \(message.answers.count)"]
            + (message.answers + message.authorities).map {
                "\($0.owner) \($0.ttl) \($0.type) \(RecordText.format(type: $0.type, rdata: $0.rdata))".lowercased()
            }
    }

    @Test func recordsOfOtherNamesAndProofsNeedTheGeneralParser() throws {
        let query = ClientQuery(Self.name).with { $0.edns = EDNS(dnssecOK: true) }
        let sent = try Message(reading: try query.bytes)
        let replies = [
            sent.reply([record(Self.name, .a, "192.0.2.1"), record("example.org", .a, "192.0.2.2")]),
            sent.reply([Self.alias], authorities: [soa("example.org")]),
            sent.reply(authorities: [soa("example.org"), record(Self.name, .nsec, "z.example.org. TXT")]),
            sent.reply([record(Self.name, .a, "192.0.2.1")], rcode: .badVers),
        ]
        for reply in replies { #expect(SimpleResponse(reply, for: try query.request) == nil) }
    }
}
