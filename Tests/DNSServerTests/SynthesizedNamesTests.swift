import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import DNSServer
@testable import DNSZones
@testable import HTTPAdmin

/// Caching of responses for synthesized names.
@Suite struct SynthesizedNamesTests {
    private static func server(responseBytes: Int = AnswerMemory.defaultLimit) throws -> ViewHarness {
        let consul = try OwnerName("consul")
        let server = try ViewHarness(responseBytes: responseBytes) {
            let directory = FixedConsulDirectory(instances: ["alone": .init(addressNode: "far")])
            let domain = ConsulDomain(name: consul, datacenter: "dc1", directory: directory)
            $0.serve(domain)
        }
        for number in 1...3 {
            try server.register("web", "i\(number)", host: .ipv4(0x0A00_0000 + UInt32(number)), tags: ["blue"])
        }
        return server
    }

    private static let names = [
        "_web._tcp.skydns.local", "_WEB._tcp.skydns.local", "i1._web._tcp.skydns.local", "_web._udp.skydns.local",
        "_services._dns-sd._udp.skydns.local", "*.*.skydns.local", "any.*.skydns.local", "i1.*.skydns.local",
        "*.web.skydns.local", "any.skydns.local", "web.service.consul", "blue.web.service.dc1.consul",
        "_web._tcp.consul", "nothing._tcp.skydns.local", "none.service.consul",
    ]
    private static let types: [RRType] = [.a, .aaaa, .srv, .txt, .mx, .ptr, .any]

    @Test(
        "A synthesized response is cached until its service changes",
        arguments: [
            ("_web._tcp.skydns.local", RRType.srv), ("_web._tcp.skydns.local", .a), ("*.*.skydns.local", .a),
            ("i1._web._tcp.skydns.local", .srv), ("any.*.skydns.local", .srv), ("*.web.skydns.local", .txt),
            ("web.service.consul", .a), ("web.service.consul", .srv), ("blue.web.service.dc1.consul", .srv),
            ("_services._dns-sd._udp.skydns.local", .ptr), ("_web._tcp.skydns.local", .any),
        ])
    func keeps(name: String, type: RRType) throws {
        let server = try Self.server()
        func composed() throws -> (answers: [String], count: UInt64) {
            let before = server.engine.value.counters.composed
            let answer = try server.sendQuery(name, type, tcp: true)
            #expect(answer.rcode == .noError)
            return (answer.texts, server.engine.value.counters.composed - before)
        }
        let first = try composed()
        #expect(first.count == 1)
        for _ in 0..<3 { #expect(try composed() == (first.answers, 0)) }
        #expect(server.view.answerMemory.bytes == server.view.countedAnswerBytes)
        try server.delete("/skydns/local/skydns/none")
        #expect(try composed().count == 0, "nothing has changed")
        try server.register("web", "i4", host: .ipv4(0x0A00_0004), tags: ["blue"])
        #expect(try composed().count == 1)
    }

    @Test("A response that depends on a Consul node is not cached")
    func nodes() throws {
        let server = try Self.server()
        try server.register("lone", "alone", host: .ipv4(0x0A00_0909))
        for _ in 0..<2 { _ = try server.sendQuery("lone.service.consul", .srv) }
        #expect(server.engine.value.counters.composed == 2)
    }

    @Test("Cached responses match freshly composed ones after random changes")
    func agree() throws {
        for round in 0..<4 * SeededRandom.effort {
            var random = SeededRandom(test: "synthesized names round \(round)")
            let server = try Self.server(responseBytes: random.oneIn(2) ? 8_000 : AnswerMemory.defaultLimit)
            for _ in 0..<400 {
                let id = "i\(random.below(5))"
                let service = ["web", "api", "none"][random.below(3)]
                switch random.below(8) {
                case 0: try server.register(service, id, host: .ipv4(UInt32(random.below(9))), leaseSeconds: 5)
                case 1:
                    let key = server.registry.layout.primaryKey(service: service, id: id)
                    _ = try server.registry.apply([.delete(namespace: .default, key: key)])
                case 2: try server.put("/skydns/local/skydns/web/x/\(id)", #"{"host":"10.9.0.1","text":"\#(id)"}"#)
                case 3: server.advance(seconds: Int64(random.below(3)))
                default: break
                }
                let name = Self.names[random.below(Self.names.count)]
                let type = Self.types[random.below(Self.types.count)]
                let folded = try DomainName(name).folded.wire
                let notes = AnswerNotes(
                    folded, domains: server.view.domains, derivedNames: server.view.names.derivedNames, tenant: 0)
                let retained = try server.sendQuery(name, type, tcp: true)
                let recomposed = try server.sendQuery(name, type, tcp: true, notes: notes)
                #expect(
                    retained.texts == recomposed.texts && retained.rcode == recomposed.rcode,
                    "\(name) \(type), seed \(random.seed)"
                )
            }
            #expect(server.view.answerMemory.bytes == server.view.countedAnswerBytes, "seed \(random.seed)")
        }
    }

    @Test("A wildcard response in a file zone reflects new registrations")
    func inAFile() throws {
        let server = try Self.server()
        let text = "$ORIGIN z.test.\n@ 60 SOA ns h 1 1 1 1 30\nx.any 60 A 192.0.2.2\n"
        server.view.setZones([server.view.prepare(try ZoneFileParser.parse(Array(text.utf8), file: "z.test.zone"))])
        #expect(try server.sendQuery("any.z.test", .a).answers.isEmpty)
        try server.put("/skydns/test/z/web", #"{"host":"10.0.0.1"}"#)
        #expect(try server.sendQuery("any.z.test", .a).texts == ["any.z.test. A 10.0.0.1"])
    }

    @Test("Instances that share an address can be selected by tag or ID")
    func sharedAddress() throws {
        let server = try Self.server()
        for name in ["x", "y"] { try server.register("both", name, host: .ipv4(0x0A00_0007), tags: ["t\(name)"]) }
        for name in [
            "tx.both.service.consul", "ty.both.service.consul", "x._both._tcp.skydns.local",
            "y._both._tcp.skydns.local", "both.service.consul",
        ] {
            for type in [RRType.a, .srv] {
                #expect(try server.sendQuery(name, type).answers.count == 1, "\(name) \(type)")
            }
        }
        #expect(try server.sendQuery("_both._tcp.skydns.local", .ptr).answers.count == 2)
    }

    @Test("Synthesized responses have their own limit and leave room for others")
    func bound() throws {
        let (responseBytes, names) = (40_000, 300)
        let server = try Self.server(responseBytes: responseBytes)
        #expect(try server.sendQuery("web.skydns.local", .a).answers.count == 3)
        let others = server.view.answerMemory.bytes
        let tags = (0..<names).map { "t\($0)" }
        for (number, start) in stride(from: 0, to: names, by: 64).enumerated() {
            let own = Array(tags[start..<min(start + 64, names)])
            try server.register("tagged", "i\(number)", host: .ipv4(UInt32(number) + 1), tags: own)
        }
        for number in 0..<names {
            #expect(try server.sendQuery("t\(number).tagged.service.consul", .a).answers.count == 1)
            #expect(server.view.answerMemory.bytes <= others + responseBytes / 2)
        }
        #expect(server.view.answerMemory.bytes == server.view.countedAnswerBytes)
        #expect(server.view.answerMemory.dropped > 0)
    }
}
