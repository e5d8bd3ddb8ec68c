import DNSWire
import RegistryStore
import Synchronization
import Testing

@testable import DNSHosts
@testable import DNSServer

/// Signed responses with records: their signatures, caching and selection.
@Suite struct SignedResponseTests {
    private static let web = "web.skydns.local"

    private static func harness(instances: Int, policy: String? = nil) throws -> SigningHarness {
        let harness = try SigningHarness()
        for number in 1...instances {
            try harness.server.register("web", "i\(number)", host: .ipv4(0x0A00_0000 + UInt32(number)))
        }
        if let policy { try harness.server.setPolicy("web", policy) }
        return harness
    }

    @Test("Rotation and leases change a cached response, but not its signature", arguments: [1, 3])
    func cached(instances: Int) throws {
        let harness = try Self.harness(instances: instances)
        #expect(try harness.query(Self.web, .a).signingPriority == .high)
        harness.server.advance(seconds: 10)
        var firstRecords: Set<[UInt8]> = []
        for _ in 0..<60 {
            let response = try harness.query("wEb.SkyDNS.local", .a)
            #expect(!response.isComposed && response.message.flags.contains(.authenticData))
            #expect(try SigningHarness.verified(response.message.answers) == ["\(Self.web) A by skydns.local"])
            #expect(response.message.answers[0].ttl == 20)
            firstRecords.insert(response.message.answers[0].rdata)
        }
        #expect(firstRecords.count == instances && harness.signer.signatureCount == 1)
    }

    @Test(
        "Each variant is cached separately, and a change invalidates both", arguments: [web, "*.\(web)", "i1.\(web)"])
    func variants(name: String) throws {
        let harness = try Self.harness(instances: 1)
        for address: UInt8 in [1, 2] {
            try harness.server.register("web", "i1", host: .ipv4(0x0A00_0000 + UInt32(address)))
            for round in 0..<2 {
                let (signed, plain) = (try harness.query(name, .a), try harness.query(name, .a, flags: 0))
                #expect(signed.message.answers.map(\.type) == [.a, .rrsig] && plain.message.answers.count == 1)
                #expect(
                    signed.message.answers[0].rdata.last == address && plain.message.answers[0].rdata.last == address)
                #expect(round == 0 || !signed.isComposed && !plain.isComposed)
            }
        }
    }

    @Test("Without signed zones, queries with and without the DO bit share a cached response")
    func switchingOffAndOn() throws {
        let harness = try Self.harness(instances: 2)
        #expect(try harness.query(Self.web, .a).message.answers.count == 3)
        try harness.signer.reload([])
        #expect(try harness.query(Self.web, .a).message.answers.count == 2)
        #expect(try !harness.query(Self.web, .a, flags: 0).isComposed)
        try harness.signer.reload(["skydns.local"])
        #expect(try harness.query(Self.web, .a).signingPriority == .high)
        #expect(try harness.query(Self.web, .a, flags: 0).message.answers.count == 2)
    }

    @Test("A cached response expires when its signatures are due, and a signing failure is not cached")
    func refresh() throws {
        let harness = try Self.harness(instances: 1)
        let now = harness.server.time.clock.unixMilliseconds() / 1000
        harness.signer.state.withLock { $0.refreshAtSeconds = now + 5 }
        _ = try harness.query(Self.web, .a)
        harness.server.advance(seconds: 6)
        harness.signer.state.withLock { ($0.cache, $0.fails, $0.refreshAtSeconds) = ([:], true, now + 99) }
        #expect(try harness.query(Self.web, .a).message.rcode == .servFail)
        harness.signer.state.withLock { $0.fails = false }
        #expect(try harness.query(Self.web, .a).message.answers.count == 2)
    }

    @Test("Duplicates are merged, and a set has one TTL")
    func duplicates() throws {
        let harness = try SigningHarness()
        try harness.server.put("/skydns/local/skydns/m/a", #"{"host":"mx.example.org","mail":true,"ttl":50}"#)
        try harness.server.put("/skydns/local/skydns/m/b", #"{"host":"MX.example.org","mail":true,"ttl":70}"#)
        try harness.server.put("/skydns/local/skydns/m/c", #"{"host":"10.0.0.1","mail":true,"ttl":90}"#)
        let message = try harness.query("m.skydns.local", .mx).message
        #expect(try SigningHarness.verified(message.answers) == ["m.skydns.local MX by skydns.local"])
        #expect(message.answers.map(\.ttl) == [50, 50, 50])
        #expect(try SigningHarness.verified(message.additionals) == ["c.m.skydns.local A by skydns.local"])
    }

    @Test("A response loses its additional section first, and then all records")
    func truncation() throws {
        let small = try Self.harness(instances: 12)
        let udp = try small.query(Self.web, .srv).message
        #expect(udp.answers.count == 13 && udp.additionals.isEmpty && !udp.flags.contains(.truncated))
        #expect(try SigningHarness.verified(small.query(Self.web, .srv, tcp: true).message.additionals).count == 12)
        let truncated = try Self.harness(instances: 40).query(Self.web, .srv).message
        #expect(truncated.answers.isEmpty && truncated.flags.contains(.truncated))
    }

    @Test("A set that exceeds a message is signed as a sample")
    func sample() throws {
        let harness = try SigningHarness()
        for number in 0..<70 {
            let text = "\(number)" + String(repeating: "x", count: 1000)
            try harness.server.put("/skydns/local/skydns/t/k\(number)", #"{"host":"10.0.0.1","text":"\#(text)"}"#)
        }
        let message = try harness.query("t.skydns.local", .txt, tcp: true).message
        let canonicalSize = message.answers.dropLast().reduce(0) { $0 + $1.owner.wire.count + 10 + $1.rdata.count }
        #expect(canonicalSize <= 58_000)
        #expect(try SigningHarness.verified(message.answers) == ["t.skydns.local TXT by skydns.local"])
        #expect((40..<70).contains(message.answers.count) && !message.flags.contains(.truncated))
    }

    @Test("Each selection of a policy has its own signature", arguments: [RRType.a, .srv])
    func maxAnswers(type: RRType) throws {
        let harness = try Self.harness(instances: 5, policy: #"{"max_answers":2}"#)
        _ = try harness.query(Self.web, type)
        var seen: Set<[UInt8]> = []
        for _ in 0..<80 {
            let response = try harness.query(Self.web, type)
            #expect(!response.isComposed && response.message.answers.count == 3)
            #expect(
                try SigningHarness.verified(response.message.answers) == ["\(Self.web) \(type.name) by skydns.local"])
            #expect(try SigningHarness.verified(response.message.additionals).count == (type == .srv ? 2 : 0))
            seen.insert(response.message.answers[0].rdata)
        }
        #expect(seen.count == 5)
    }

    @Test("A response that is not cached has one selection, which is signed last")
    func uncachedSelection() throws {
        let harness = try SigningHarness(files: ["example.org": "*.apps CNAME \(Self.web)."])
        for number in 1...8 { try harness.server.register("web", "i\(number)", host: .ipv4(UInt32(number))) }
        try harness.server.setPolicy("web", #"{"max_answers":2}"#)
        let response = try harness.query("x.apps.example.org", .a)
        #expect(response.signingPriority == .low && harness.signer.signatureCount == 1)
        #expect(response.message.answers.map(\.type) == [.cname, .a, .a, .rrsig])
        #expect(try SigningHarness.verified(response.message.answers).last == "\(Self.web) A by skydns.local")
    }

    @Test("Selections that are drawn in advance follow the weights")
    func weights() {
        let plan = SelectionPlan(weights: [3, 1], isWeighted: true, limit: 1, additionals: [0..<0, 0..<0])
        let (selections, isExact) = plan.draw(atMost: 64)
        #expect((47...49).contains(selections.count { $0 == [0] }) && selections.count == 64 && !isExact)
    }

    @Test("Records from another server are not signed, even if they have one of our names")
    func external() throws {
        let harness = try SigningHarness()
        var configuration = harness.server.view.configuration
        configuration.forwards = true
        configuration.forwarding = ForwardingRules(zones: [], isLimitedToZones: false, clients: IPNetwork.privateUse)
        harness.server.view.use(configuration)
        try harness.server.put("/skydns/local/skydns/x/a", #"{"host":"www.example.org"}"#)
        let target = try DomainName("www.example.org").wire
        func address(_ owner: [UInt8]) -> ExternalAnswer.Record {
            .init(owner: owner, type: .a, ttl: 9, rdata: [1, 2, 3, 4])
        }
        var answer = ExternalAnswer(
            rcode: .noError, records: [address(target), address(try DomainName(Self.web).wire)])
        let question = ExternalQuestion(name: target, type: .a)
        let chain = try harness.query("x.skydns.local", .a, externals: [question: answer]).message
        #expect(
            try SigningHarness.verified(chain.answers)
                == ["x.skydns.local CNAME by skydns.local", "www.example.org A", "\(Self.web) A"])
        #expect(!chain.flags.contains(.authenticData))

        try harness.server.put("/skydns/local/skydns/x/b", #"{"host":"10.0.0.1"}"#)
        answer.records.removeLast()
        let flattened = try harness.query("x.skydns.local", .a, externals: [question: answer]).message.answers
        #expect(try SigningHarness.verified(flattened) == ["x.skydns.local A by skydns.local"] && flattened.count == 3)

        try harness.server.put("/skydns/local/skydns/x/b", #"{"host":"www.example.org","port":80}"#)
        let failed = try harness.query("x.skydns.local", .a, externals: [question: .init(rcode: .servFail)]).message
        #expect(failed.rcode == .servFail && !failed.flags.contains(.authenticData))
    }

    @Test("A name from a hosts file is signed inside a signed zone")
    func hosts() throws {
        let harness = try Self.harness(instances: 1)
        harness.server.view.setHosts(HostsTable(files: [HostsFile(text: "10.9.9.9 \(Self.web)").index], ttl: 7))
        let answers = try harness.query(Self.web, .a).message.answers
        #expect(try SigningHarness.verified(answers) == ["\(Self.web) A by skydns.local"] && answers[0].ttl == 7)
        #expect(try SigningHarness.verified(harness.query(Self.web, .srv).message.authorities).count == 2)
    }

    @Test("The apex has its keys, also without the DO bit")
    func keys() throws {
        let harness = try Self.harness(instances: 1)
        #expect(try harness.query("skydns.local", .dnskey, flags: 0).message.answers.map(\.ttl) == [7200, 7200])
        let signed = try harness.query("skydns.local", .cds).message.answers
        #expect(try SigningHarness.verified(signed) == ["skydns.local CDS by skydns.local"])
    }
}
