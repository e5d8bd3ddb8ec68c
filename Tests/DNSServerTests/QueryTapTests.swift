import DNSWire
import Logging
import NIOCore
import RegistryStore
import Testing

@testable import DNSForwarder
@testable import DNSServer
@testable import Telemetry

/// The query log, dnstap and latency histograms.
@Suite struct QueryTapTests {
    private static let endpoints = MessageEndpoints(
        client: IPAddress(octets: [10, 0, 0, 1]), clientPort: 4242,
        server: IPAddress(octets: [0xfd, 0] + [UInt8](repeating: 0, count: 13) + [1]), serverPort: 53)
    private static let metadata = QueryMetadata(
        endpoints: endpoints, isTCP: false, queryTime: 1_700_000_000_000_000_005, answeredAt: 1_700_000_000_002_000_000)

    private static func query(_ name: String) throws -> [UInt8] {
        [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0] + (try DomainName(name).wire) + [0, 33, 0, 1]
    }

    private static func take(_ tap: QueryTap) -> [TappedQuery] {
        var queries: [TappedQuery] = []
        tap.take { queries.append($0) }
        return queries
    }

    @Test("Sampling takes one query every 100 ms, and 'all' takes every query")
    func choices() throws {
        for (choice, count) in [(QueryTap.Selection.sampled, 10), (.all, 1000)] {
            let tap = QueryTap(choice)
            let rings = [tap.makeRing(), tap.makeRing()]
            let query = try Self.query("web.skydns.local")
            for now in 0..<1000 { rings[now % 2].record(Self.metadata, query, [1], now: Int64(now)) }
            #expect(Self.take(tap).count == count)
        }
    }

    @Test("A full ring drops and counts entries, and has room again after it is read")
    func bound() throws {
        let tap = QueryTap(.all, of: .messages)
        let ring = tap.makeRing()
        let query = try Self.query("web.skydns.local")
        // The record size does not divide the ring size, so one record wraps around.
        let answers = (0..<3000).map { [UInt8](repeating: UInt8($0 % 251), count: 1001) }
        var retained = 0
        for turn in 1...3 {
            for answer in answers { ring.record(Self.metadata, query, answer, now: 0) }
            let queries = Self.take(tap)
            #expect(
                queries.count < answers.count && retained + queries.count + tap.droppedCount == turn * answers.count
            )
            #expect(zip(queries, answers).allSatisfy { $0.query.elementsEqual(query) && $0.answer.elementsEqual($1) })
            retained += queries.count
        }
        #expect(retained > 3 * 1500)
        #expect(Self.take(tap).isEmpty)
    }

    @Test("A concurrent writer and reader corrupt nothing and account for every entry")
    func changesPerLock() async throws {
        let tap = QueryTap(.all, of: .messages)
        let ring = tap.makeRing()
        let count = 50_000
        async let writer: Void = Task.detached {
            for number in 0..<count {
                let bytes = [UInt8](repeating: UInt8(number % 256), count: 20 + number % 300)
                ring.record(Self.metadata, bytes, bytes, now: 0)
            }
        }.value
        var seen = 0
        while seen + tap.droppedCount < count {
            tap.take { tapped in
                if Set(tapped.query).count != 1 || tapped.query != tapped.answer {
                    Issue.record("an entry mixes bytes of different queries")
                }
                seen += 1
            }
            await Task.yield()
        }
        await writer
        #expect(seen + tap.droppedCount == count && seen > 0)
    }

    @Test("A log entry has the question and a summary of the response")
    func entry() throws {
        let tap = QueryTap(.all)
        let ring = tap.makeRing()
        let answer: [UInt8] = [0, 1, 0x87, 3, 0, 1, 1, 2, 0, 0, 0, 0, 9]
        ring.record(
            Self.metadata, try Self.query("web.skydns.local") + [UInt8](repeating: 0, count: 60_000), answer, now: 0)
        ring.record(Self.metadata, [1, 2, 3], answer, now: 0)
        // The query log ignores unanswered and upstream queries.
        ring.record(Self.metadata, [1, 2, 3], [], now: 0)
        var forwarded = Self.metadata
        forwarded.isForwarded = true
        ring.record(forwarded, [1, 2, 3], answer, now: 0)
        let queries = Self.take(tap)
        #expect(queries.count == 2)
        let entry = try #require(queries.first)
        #expect(entry.question.map { "\($0.name) \($0.type.name)" } == "web.skydns.local. SRV")
        #expect(entry.rcode == .nxDomain && entry.isTruncated && entry.answers == 258 && entry.octets == 13)
        #expect("\(entry.client)" == "10.0.0.1" && entry.time == 1_700_000_000_002 && entry.query.count <= 271)
        #expect(queries.last?.question == nil)
    }

    @Test("Frames are encoded according to the dnstap schema")
    func frames() throws {
        let tap = QueryTap(.all, of: .messages)
        let ring = tap.makeRing()
        ring.record(Self.metadata, [1, 2], [3], now: 0)
        var bytes: [UInt8] = []
        tap.take { DnstapFrames(identity: "n", version: "v").append($0, to: &bytes) }
        let endpoints: [UInt8] =
            [0x10, 1, 0x18, 1, 0x22, 4, 10, 0, 0, 1, 0x2a, 16] + Self.endpoints.server.octets + [
                0x30, 0x92, 0x21, 0x38, 53,
            ]
        let queryTime: [UInt8] = [0x40, 0x80, 0xe2, 0xcf, 0xaa, 6, 0x4d, 5, 0, 0, 0]
        let query = [8, 5] + endpoints + queryTime + [0x52, 2, 1, 2]
        let answer =
            [8, 6] + endpoints + queryTime + [0x60, 0x80, 0xe2, 0xcf, 0xaa, 6, 0x6d, 0x80, 0x84, 0x1e, 0, 0x72, 1, 3]
        let expected = [query, answer].flatMap { message in
            let whole = [0x0a, 1, 0x6e, 0x12, 1, 0x76, 0x72, UInt8(message.count)] + message + [0x78, 1]
            return [0, 0, 0, UInt8(whole.count)] + whole
        }
        #expect(bytes == expected)
    }

    @Test("An ACCEPT frame must name dnstap or no content type")
    func replies() throws {
        var replies = FrameStreamReplies()
        let accept = DnstapFrames.control(.accept)
        #expect(try replies.take(accept.prefix(5)).isEmpty)
        #expect(try replies.take(accept.dropFirst(5) + DnstapFrames.control(.finish)) == [.accept, .finish])
        #expect(try replies.take([0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 1]) == [.accept])
        let other: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 13, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 1, 120]
        for wrong in [
            other, Array("HTTP/1.1 400".utf8), [0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 9], [0, 0, 0, 0, 0, 0, 0, 0],
        ] {
            var replies = FrameStreamReplies()
            #expect(throws: FrameStreamReplies.Malformed.self) { try replies.take(wrong) }
        }
    }

    @Test("Latencies are counted in the right buckets")
    func latency() {
        let histogram = LatencyHistogram()
        histogram.add(.microseconds(10), answers: 3)
        histogram.add(.milliseconds(2), answers: 1)
        histogram.add(.seconds(60), answers: 2)
        var counts = LatencyCounts()
        histogram.add(to: &counts)
        histogram.add(to: &counts)
        #expect(counts.answers.count == LatencyCounts.bounds.count + 1)
        #expect(counts.answers.first == 6 && counts.answers.last == 4 && counts.answers.reduce(0, +) == 12)
        #expect(abs(counts.seconds - 2 * (120.002 + 0.00003)) < 1e-9)
    }

    @Test("UDP queries are tapped and timed")
    func server() async throws {
        let harness = try ViewHarness()
        try harness.put("/skydns/local/skydns/web/a", #"{"host":"192.0.2.1"}"#)
        let tap = QueryTap(.all)
        var configuration = DNSServerConfiguration(
            listen: [try SocketAddress(ipAddress: "127.0.0.1", port: 0)], threads: 1,
            view: harness.view.configuration, allowRecursion: [], version: "test")
        configuration.taps = [tap.makeRing]
        let service = DNSServerService(
            configuration: configuration, registry: harness.registry, clock: .system, forwarder: forwarder(to: []),
            stubs: nil, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let address = try #require(try await service.bind().first)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await service.run() }
            let client = forwarder(to: [address]) { $0.cacheSize = 0 }
            try await client.expectAddress(ClientQuery("web.skydns.local"))
            await eventually("the latency is recorded", { service.latency.local.answers.reduce(0, +) > 0 })
            group.cancelAll()
        }
        let entry = try #require(Self.take(tap).first)
        #expect(entry.question.map { "\($0.name) \($0.type.name)" } == "web.skydns.local. A")
        #expect(entry.rcode == .noError && entry.answers == 1 && "\(entry.client)" == "127.0.0.1" && !entry.isTCP)
        #expect(Int(entry.metadata.endpoints.serverPort) == address.port && entry.metadata.endpoints.clientPort != 0)
    }
}
