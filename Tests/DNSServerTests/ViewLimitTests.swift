import DNSWire
import Dispatch
import RegistryStore
import Synchronization
import Testing

@testable import DNSHosts
@testable import DNSServer
@testable import DNSTransfer

@Suite("Limits of hosts files, signed responses, snapshots and slow queries", .timeLimit(.minutes(1)))
struct ViewLimitTests {
    private static let web = "web.skydns.local"

    @Test("The names of a hosts file beyond the limit are skipped and reported")
    func hostsNames() {
        var parser = HostsParser(path: "hosts", maxNames: 2)
        parser.parse(Array("10.0.0.1 a b c\n10.0.0.2 a d\n".utf8))
        let file = parser.finish()
        #expect(file.index.nameCount == 2 && file.invalidCount == 2)
        #expect(file.warnings.map { $0.contains("at most 2 names in a file") } == [true, true])
    }

    @Test("A response has at most 64 addresses from all hosts files together")
    func hostsAddresses() throws {
        func file(_ numbers: ClosedRange<Int>) -> String { numbers.map { "10.0.0.\($0) many.test\n" }.joined() }
        let server = try ViewHarness()
        server.serveHosts(file(1...40), file(41...80))
        #expect(Set(try server.sendQuery("many.test", .a, tcp: true).answers.map(\.rdata)).count == 64)
    }

    @Test("A signed RRset has a TTL of at most one day", arguments: [86_400, 86_401, 1_000_000] as [UInt32])
    func signedTTL(ttl: UInt32) throws {
        let harness = try SigningHarness(signing: ["example.org"], files: ["example.org": "a \(ttl) A 192.0.2.1"])
        #expect(try harness.query("a.example.org", .a).message.answers.map(\.ttl) == [86_400, 86_400])
        #expect(try harness.query("a.example.org", .a, flags: 0).message.answers.map(\.ttl) == [ttl])
    }

    @Test("A signed response with more than 32 additional RRsets omits them all", arguments: [32, 33])
    func signedAdditionals(count: Int) throws {
        let harness = try SigningHarness()
        for number in 1...count { try harness.server.add("web", number) }
        let message = try harness.query(Self.web, .srv, tcp: true).message
        #expect(message.answers.count { $0.type == .srv } == count)
        #expect(message.additionals.count { $0.type == .a } == (count > 32 ? 0 : count))
    }

    /// Selections with 30 SRV records and their signed addresses reach the size limit first.
    @Test(
        "A policy has a limited number of signed selections, which are drawn again within 5 seconds",
        arguments: [(RRType.a, 3, 33...64), (.srv, 30, 2...20)] as [(RRType, Int, ClosedRange<Int>)])
    func signedSelections(type: RRType, maxAnswers: Int, expected: ClosedRange<Int>) throws {
        let harness = try SigningHarness()
        for number in 1...100 { try harness.server.add("web", number, weight: number) }
        try harness.server.setPolicy("web", #"{"weighted":true,"max_answers":\#(maxAnswers)}"#)
        func selections() throws -> Set<Set<[UInt8]>> {
            let responses = try (0..<3 * expected.upperBound).map { _ in try harness.query(Self.web, type, tcp: true) }
            #expect(responses.count(where: \.isComposed) == 1)
            return Set(responses.map { Set($0.message.answers.map(\.rdata)) })
        }
        let first = try selections()
        #expect(expected.contains(first.count))
        harness.server.advance(seconds: 5)
        #expect(try !selections().isSubset(of: first))
    }

    @Test("Snapshots are rebuilt from the registry after too many changes")
    func snapshotQueue() throws {
        let server = try ViewHarness()
        let reference = try server.makeSnapshotter()
        var builder = SnapshotBuilder(
            view: server.view, registry: server.registry, stubs: nil, clock: server.time.clock, maxQueuedChanges: 2
        ) {}
        try server.add("web", 1)
        _ = builder.refresh(maxRRsetSize: 100)
        for number in 2...9 { try server.add("web", number) }
        try server.remove("web", 1)
        let update = builder.refresh(maxRRsetSize: 100)
        let snapshot = try #require(update?.zones[try OwnerName("skydns.local")])
        #expect(snapshot.texts(at: Self.web).filter { $0.hasPrefix("A ") } == (2...9).map { "A 10.0.0.\($0)" })
        #expect(snapshot.hasSameContent(as: try reference.snapshot()))
    }

    @Test("At most 4,096 slow queries of high priority wait")
    func highPriorityQueue() async throws {
        let queue = try ViewHarness().slowQueries()
        let gate = DispatchSemaphore(value: 0)
        let rejected = Atomic(0)
        queue.submit(.high) { _ in gate.wait() }
        await eventually("the first job runs") { queue.counts.waiting == 0 }
        for _ in 0...4_096 { queue.submit(.high) { if $0 == nil { rejected.add(1, ordering: .relaxed) } } }
        #expect(queue.counts.waiting == 4_096 && queue.counts.rejected == 1)
        gate.signal()
        await eventually("all jobs have run") { queue.counts.waiting == 0 }
        let count = rejected.load(ordering: .relaxed)
        #expect(count == 1)
    }
}
