import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSZones
@testable import HTTPAdmin

/// The response cache: one block for single-instance names, and an overall memory limit.
@Suite struct AnswerMemoryTests {
    /// Returns a response in wire format. Passing `notes` forces the general composing path.
    private static func wireResponse(
        _ server: ViewHarness, _ name: String, _ type: RRType, edns: Int?, tcp: Bool, notes: AnswerNotes? = nil
    ) throws -> [UInt8] {
        var query: [UInt8] = [0x12, 0x34, 1, 0x10, 0, 1, 0, 0, 0, 0, 0, edns == nil ? 0 : 1]
        query += try DomainName(name).wire + [0, UInt8(type.rawValue), 0, 1]
        if let edns { query += [0, 0, 41, UInt8(edns >> 8), UInt8(edns & 255), 0, 0, 0x80, 0, 0, 0] }
        server.engine.value.enter(now: server.time.milliseconds, unixSeconds: 0)
        defer { server.engine.value.leave() }
        let client = IPAddress(octets: [192, 0, 2, 1])
        let outcome =
            notes.map { server.engine.explain(query, externals: [:], notes: $0) }
            ?? server.engine.answer(query, transport: tcp ? .tcp : .udp, client: client)
        return outcome.bytes
    }

    private struct Query: Hashable {
        var name: String
        var type: RRType
        var edns: Int?
    }

    /// Extra JSON fields for the stored values, with their lease durations.
    private static let values: [(more: String, seconds: Int64?)] = [
        ("", 30), (#","port":80,"weight":3,"priority":7"#, nil), (#","port":65535,"ttl":5"#, 30),
        (#","port":1,"weight":49,"ttl":500"#, 30), (#","weight":-1"#, nil),
    ]

    @Test(
        "A sole registration's response is byte-identical to the one composed from records", arguments: [false, true])
    func sole(isOver: Bool) throws {
        let server = try ViewHarness()
        var queries: [Query] = []
        for (number, value) in Self.values.enumerated() {
            for length in [1, 8, 15, 16, 17, 40, 63] {
                // The longest names exceed 200 bytes, so some responses don't fit in 512.
                let labels = Array(repeating: String(repeating: "x", count: length), count: length > 40 ? 3 : 1)
                let path = labels.joined(separator: "/")
                try server.put(
                    "/skydns/local/skydns/s\(number)/\(path)", #"{"host":"10.1.2.\#(number)"\#(value.more)}"#,
                    leaseSeconds: value.seconds)
                let name = labels.joined(separator: ".") + ".S\(number).skydns.local"
                for type in [RRType.a, .srv] {
                    for edns in [nil, 512, 1232] { queries.append(.init(name: name, type: type, edns: edns)) }
                }
            }
        }
        if isOver {
            server.time.advance(40_000)
            server.registry.preserve(
                server.registry.dueLeases(limit: 100).map(\.id), ownedBy: server.registry.node)
        } else {
            server.time.advance(7_000)
        }
        let found = try queries.map { try Self.wireResponse(server, $0.name, $0.type, edns: $0.edns, tcp: false) }
        #expect(server.view.answerMemory.bytes == server.view.countedAnswerBytes)
        for (query, response) in zip(queries, found) {
            // This caches a record-based response, which takes precedence from now on.
            let folded = try DomainName(query.name).folded.wire
            let notes = AnswerNotes(
                folded, domains: server.view.domains, derivedNames: server.view.names.derivedNames, tenant: 0)
            _ = try Self.wireResponse(server, query.name, query.type, edns: query.edns, tcp: true, notes: notes)
            let records = try Self.wireResponse(server, query.name, query.type, edns: query.edns, tcp: false)
            #expect(response == records, "\(query)")
        }
    }

    @Test("A and SRV share one block, which is replaced when the registration changes")
    func both() throws {
        let server = try ViewHarness()
        try server.register("web", "a", host: .ipv4(0x0A00_0001), port: 80)
        for _ in 0..<2 {
            #expect(try server.sendQuery("a.web.skydns.local", .a).answers.map(\.rdata) == [[10, 0, 0, 1]])
            #expect(try server.sendQuery("a.web.skydns.local", .srv).answers.count == 1)
        }
        #expect(server.engine.value.counters.composed == 1)
        #expect(server.view.answerMemory.bytes == 48)
        for type in [RRType.txt, .aaaa, .mx] {
            #expect(try server.sendQuery("a.web.skydns.local", type).answers.isEmpty)
        }
        try server.register("web", "a", host: .ipv4(0x0A00_0002), port: 80)
        #expect(server.view.answerMemory.bytes == 48)
        #expect(try server.sendQuery("a.web.skydns.local", .a).answers.map(\.rdata) == [[10, 0, 0, 2]])
        try server.register("web", "a", host: .ipv6(1, 2), port: 80)
        #expect(server.view.answerMemory.bytes == 0)
    }

    @Test("Responses are evicted at the memory limit and recomposed on demand")
    func bound() throws {
        let most = 4_000
        let server = try ViewHarness(responseBytes: most)
        let names = 600
        for number in 0..<names { try server.register("web", "i\(number)", host: .ipv4(UInt32(number) + 1)) }
        let lines = (0..<names).map { "n\($0) 60 A 192.0.2.\($0 % 250)\n" }.joined()
        let zone = try ZoneFileParser.parse(
            Array(("$ORIGIN example.test.\n@ 60 SOA ns h 1 1 1 1 30\n" + lines).utf8), file: "example.test.zone")
        server.view.setZones([server.view.prepare(zone)])
        for round in 0..<3 {
            for number in 0..<names {
                let own = try server.sendQuery("i\(number).web.skydns.local", .a)
                #expect(own.answers.map(\.rdata) == [[0, 0, UInt8((number + 1) >> 8), UInt8((number + 1) & 255)]])
                let other = try server.sendQuery("n\(number).example.test", .a)
                #expect(other.answers.map(\.rdata) == [[192, 0, 2, UInt8(number % 250)]])
                #expect(server.view.answerMemory.bytes <= most)
            }
            #expect(server.view.answerMemory.bytes == server.view.countedAnswerBytes)
            #expect(server.view.answerMemory.bytes > most / 2, "more than half of the memory limit is used")
            #expect(server.view.answerMemory.dropped > names * round)
        }
        // A response larger than the whole limit is served but not cached.
        #expect(try server.sendQuery("web.skydns.local", .a, tcp: true).answers.count == names)
        // Removing a zone frees its responses.
        server.view.setZones([])
        #expect(server.view.answerMemory.bytes == server.view.countedAnswerBytes)
    }
}
