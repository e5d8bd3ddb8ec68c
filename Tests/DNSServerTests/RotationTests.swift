import DNSWire
import RegistryStore
import Testing

@testable import DNSForwarder
@testable import DNSServer
@testable import DNSZones

/// Round robin: a client that uses only the first record, or gets truncated responses, eventually sees every instance.
@Suite struct RotationTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let name: String
        let type: RRType
        /// The minimum number of records of the type. `aliases` is the number of CNAMEs before them.
        var records = 5
        var aliases = 0

        var testDescription: String { "\(name) \(type.name)" }
    }

    static let cases = [
        Case(name: "web.skydns.local", type: .a),
        Case(name: "web.skydns.local", type: .srv),
        Case(name: "web.skydns.local", type: .txt),
        Case(name: "web.skydns.local", type: .mx),
        Case(name: "six.skydns.local", type: .aaaa),
        Case(name: "hosts.skydns.local", type: .srv),
        Case(name: "app.skydns.local", type: .a, aliases: 1),
        Case(name: "far.skydns.local", type: .a, aliases: 2),
        Case(name: "*.web.skydns.local", type: .srv),
        Case(name: "*.web.skydns.local", type: .a),
        Case(name: "api.skydns.local", type: .srv),
        Case(name: "blue.skydns.local", type: .a),
        Case(name: "_api._tcp.skydns.local", type: .srv),
        Case(name: "_api._tcp.skydns.local", type: .ptr),
        Case(name: "www.example.test", type: .a),
        Case(name: "www.example.test", type: .txt),
        Case(name: "example.test", type: .ns, records: 3),
        Case(name: "alias.example.test", type: .a, aliases: 1),
        Case(name: "into.example.test", type: .a, aliases: 1),
    ]

    private static let zone = """
        $ORIGIN example.test.
        $TTL 60
        @ IN SOA ns1 hostmaster 5 3600 600 86400 120
        @ NS ns1
        @ NS ns2
        @ NS a-longer-name.for.ns3
        alias CNAME www
        into CNAME web.skydns.local.
        """

    private func server(roundRobin: Bool = true) throws -> ViewHarness {
        let server = try ViewHarness { $0.roundRobin = roundRobin }
        var zone = Self.zone
        for number in 1...5 {
            // Use records of different lengths, so that rotation changes their offsets.
            let label = String(repeating: "n", count: number * 3)
            let text = String(repeating: "text", count: number)
            try server.put(
                "/skydns/local/skydns/web/\(label)",
                #"{"host":"10.1.0.\#(number)","port":80,"mail":true,"text":"\#(text)"}"#)
            try server.put("/skydns/local/skydns/six/\(label)", #"{"host":"2001:db8::\#(number)"}"#)
            try server.put(
                "/skydns/local/skydns/hosts/\(label)", #"{"host":"\#(label).example.org","port":\#(number)}"#)
            try server.register("api", label, host: .ipv4(0x0A00_0001), port: number, tags: ["blue"])
            try server.register("more", "m\(label)", host: .ipv4(0x0A02_0000 + UInt32(number)), tags: ["blue"])
            zone += "\nwww A 192.0.2.\(number)\nwww TXT \(text)"
        }
        try server.put("/skydns/local/skydns/app", #"{"host":"web.skydns.local"}"#)
        try server.put("/skydns/local/skydns/far", #"{"host":"app.skydns.local"}"#)
        server.view.setZones([server.view.prepare(try ZoneFileParser.parse(Array(zone.utf8), file: "test.zone"))])
        return server
    }

    @Test("Every record eventually comes first, and the set stays the same", arguments: cases)
    func everyRecordComesFirst(_ wanted: Case) throws {
        let server = try server()
        let all = try server.sendQuery(wanted.name, wanted.type, edns: 1232)
        let records = Set(all.answers.filter { $0.type == wanted.type }.map(ViewHarness.text))
        #expect(records.count >= wanted.records)
        var first = Set<String>()
        for _ in 0..<200 {
            let answer = try server.sendQuery(wanted.name, wanted.type, edns: 1232)
            #expect(answer.texts == all.texts)
            #expect(answer.additionals.map(ViewHarness.text).sorted() == all.additionals.map(ViewHarness.text).sorted())
            let aliases = answer.answers.prefix { $0.type == .cname }
            #expect(aliases.count == wanted.aliases)
            #expect(aliases.map(ViewHarness.text) == all.answers.prefix(wanted.aliases).map(ViewHarness.text))
            first.insert(ViewHarness.text(try #require(answer.answers.dropFirst(aliases.count).first)))
        }
        #expect(first == records)
    }

    @Test("A target's additional addresses are rotated")
    func addressesOfATarget() throws {
        let server = try server()
        try server.put("/skydns/local/skydns/front/one", #"{"host":"web.skydns.local","port":80}"#)
        var first = Set<[UInt8]>()
        for _ in 0..<200 {
            let answer = try server.sendQuery("front.skydns.local", .srv, edns: 1232)
            #expect(answer.answers.count == 1)
            #expect(Set(answer.additionals.map(\.rdata)).count == 5)
            #expect(answer.additionals.allSatisfy { "\($0.owner)" == "web.skydns.local." })
            first.insert(try #require(answer.additionals.first?.rdata))
        }
        #expect(first.count == 5)
    }

    @Test("Without round robin the order is fixed", arguments: cases)
    func withoutRoundRobin(_ wanted: Case) throws {
        let server = try server(roundRobin: false)
        let all = try server.sendQuery(wanted.name, wanted.type, edns: 1232)
        for _ in 0..<20 {
            let answer = try server.sendQuery(wanted.name, wanted.type, edns: 1232)
            #expect(answer.answers.map(\.rdata) == all.answers.map(\.rdata))
        }
    }

    @Test(
        "Truncated responses eventually show every member",
        arguments: [
            ("many.skydns.local", RRType.a, 512), ("many.skydns.local", .srv, 512), ("many.skydns.local", .srv, 1232),
            ("many.skydns.local", .txt, 512), ("many.skydns.local", .txt, 1232), ("many.skydns.local", .mx, 512),
            ("alias.skydns.local", .a, 512), ("*.many.skydns.local", .srv, 512),
        ])
    func cutAnswers(name: String, type: RRType, size: Int) throws {
        let server = try ViewHarness()
        for number in 0..<90 {
            let text = String(repeating: "x", count: 1 + number % 60)
            try server.put(
                "/skydns/local/skydns/many/i\(number)",
                #"{"host":"10.0.0.\#(number)","port":80,"mail":true,"text":"\#(number)\#(text)"}"#)
        }
        try server.put("/skydns/local/skydns/alias", #"{"host":"many.skydns.local"}"#)
        var seen = Set<[UInt8]>()
        for _ in 0..<400 {
            let answer = try server.sendQuery(name, type, edns: size)
            #expect(answer.flags.contains(.truncated))
            #expect(answer.octets <= size && answer.octets > size - 140, "as many as fit")
            #expect(name != "alias.skydns.local" || answer.answers.first?.type == .cname)
            seen.formUnion(answer.answers.filter { $0.type == type }.map(\.rdata))
        }
        #expect(seen.count == 90)
    }

    @Test("A set too large for any message eventually shows every member")
    func moreThanAMessage() throws {
        let server = try ViewHarness()
        let text = String(repeating: "x", count: 200)
        for number in 0..<600 {
            try server.put("/skydns/local/skydns/long/i\(number)", #"{"host":"10.0.0.1","text":"\#(number)\#(text)"}"#)
        }
        var seen = Set<[UInt8]>()
        for _ in 0..<100 {
            let answer = try server.sendQuery("long.skydns.local", .txt, tcp: true)
            #expect(answer.flags.contains(.truncated) && answer.octets <= 65_535)
            seen.formUnion(answer.answers.map(\.rdata))
            server.time.advance(1000)
        }
        #expect(seen.count == 600)
    }

    @Test("A large set that fits is returned complete and without TC")
    func largeSet() throws {
        let server = try ViewHarness()
        for number in 0..<1500 { try server.register("large", "i\(number)", host: .ipv4(UInt32(number) + 1)) }
        for _ in 0..<5 {
            let answer = try server.sendQuery("large.skydns.local", .a, tcp: true)
            #expect(answer.answers.count == 1500 && !answer.flags.contains(.truncated))
            server.time.advance(60)
        }
    }

    @Test("Compression pointers stay valid in long responses")
    func longResponses() throws {
        let server = try ViewHarness()
        for number in 0..<700 {
            try server.put(
                "/skydns/local/skydns/wide/i\(number)", #"{"host":"10.0.\#(number / 250).\#(number % 250)"}"#)
        }
        for _ in 0..<20 {
            let answer = try server.sendQuery("wide.skydns.local", .srv, tcp: true)
            #expect(answer.answers.count == 700 && answer.additionals.count == 700)
            #expect(Set(answer.additionals.map { "\($0.owner)" }).count == 700)
        }
    }

    @Test("Forwarded addresses are rotated, including cached ones")
    func forwardedAddresses() async throws {
        let all = (1...5).map { "192.0.2.\($0)" }
        try await ScriptedUpstream.run { saw in
            let alias = record("www.example.org", .cname, "web.example.org")
            return [saw.message.reply([alias] + all.map { record("web.example.org", .a, $0) })]
        } _: { upstream in
            let forwarder = forwarder(to: [upstream.address])
            var request = try ClientQuery("www.example.org").request
            request.rotatesAddresses = true
            var first = Set<String>()
            for _ in 0..<200 {
                let answer = try await forwarder.forward(request).message()
                #expect(answer.answers.first?.type == .cname)
                #expect(answer.addresses.sorted() == all)
                first.insert(answer.addresses.first ?? "")
            }
            #expect(first.count == 5 && upstream.count == 1)
        }
    }

    // MARK: Sizes

    @Test(
        "A response is limited by the client's advertised size and by the limit for its network",
        arguments: [
            ([192, 0, 2, 1], 4096, 1232), ([192, 0, 2, 1], 900, 900), ([127, 0, 0, 1], 4096, 3000),
            ([10, 9, 8, 7], 65_535, 3000), ([10, 9, 8, 7], 2000, 2000), ([11, 0, 0, 1], 2000, 1232),
            ([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 10, 0, 0, 1], 2000, 2000),
            ([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1], 2000, 2000),
            ([0x20, 1, 0x0D, 0xB8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1], 2000, 1232), ([], 2000, 1232),
        ] as [([UInt8], Int, Int)])
    func sizes(client: [UInt8], offered: Int, limit: Int) throws {
        let networks = [([127, 0, 0, 0], 8), ([10, 0, 0, 0], 8), ([UInt8](repeating: 0, count: 15) + [1], 128)]
            .compactMap { IPNetwork(octets: $0.0, prefixLength: $0.1) }
        let server = try ViewHarness(udpSizes: UDPSizes(near: 3000, nearNetworks: networks))
        for number in 0..<250 {
            try server.put("/skydns/local/skydns/many/i\(number)", #"{"host":"10.0.0.\#(number)"}"#)
        }
        let answer = try server.sendQuery("many.skydns.local", .a, edns: offered, client: client)
        #expect(answer.octets <= limit && answer.octets > limit - 16)
    }
}
