import DNSClient
import NIOCore
import Synchronization
import Testing

@testable import DNSConnections

@Suite("Servers that answer one query at a time", .timeLimit(.minutes(1)))
struct QueueingTests {
    private static func time(_ milliseconds: Int64) -> NIODeadline {
        .uptimeNanoseconds(0) + .milliseconds(60_000 + milliseconds)
    }

    @Test(arguments: [(50, 150), (300, 650), (3_000, 1_000)] as [(Int64, Int64)])
    func overdueAgeFollowsTheLatency(latency: Int64, age: Int64) {
        var detector = QueueDetector(limits: UpstreamConnections.Limits())
        detector.record(latencyWithoutQueue: .milliseconds(latency))
        #expect(detector.overdueAge == .milliseconds(age))
    }

    @Test(arguments: [(false, 2), (true, 16)])
    func onlyASuccessfulProbeSpreadsQueries(reorders: Bool, needed: Int) {
        var detector = QueueDetector(limits: UpstreamConnections.Limits())
        if reorders { detector.recordReordering() }
        let ages = Array(repeating: TimeAmount.seconds(1), count: needed)
        let checks: [(Int, Int64)] = [(needed - 1, 0), (needed, 0), (needed, 249), (needed, 250)]
        let probes = checks.map { detector.startProbe(ages: Array(ages.prefix($0)), now: Self.time($1)) }
        #expect(probes == [false, true, false, true])
        detector.finishProbe(latency: .milliseconds(476), ages: ages, now: Self.time(1_000))
        #expect(!detector.spreadsQueries(now: Self.time(1_000)))
        detector.finishProbe(latency: .milliseconds(475), ages: ages, now: Self.time(1_000))
        #expect(detector.spreadsQueries(now: Self.time(60_999)) && !detector.spreadsQueries(now: Self.time(61_000)))
    }

    enum FurtherConnections: CaseIterable {
        case served, closed, ignored
    }

    @Test(arguments: [ScriptedServer.Transport.tcp, .tls], FurtherConnections.allCases)
    func queriesDoNotWaitBehindASlowOne(_ transport: ScriptedServer.Transport, further: FurtherConnections) async throws
    {
        let (requests, continuation) = AsyncStream.makeStream(of: ScriptedServer.Request.self)
        let server = try await ScriptedServer(transport) {
            if $0.connection == 1, $0.name != "first.test." {
                continuation.yield($0)
            } else if $0.connection <= 2 || further == .served {
                $0.respond()
            } else if further == .closed {
                $0.closeConnection()
            }
        }
        let address = try server.address()
        let pool = try await UpstreamConnections.trustingTestCA {
            $0.queueDelay = .milliseconds(10)
            if further == .ignored { $0.silenceTimeout = .seconds(2) }
        }
        try await pool.query("first.test", at: address)
        let slow = Task { await pool.failure("slow.test", at: address) }
        let held = await requests.first { _ in true }
        for _ in 0..<2 {
            let queries = (0..<12).map { number in Task { await pool.failure("n\(number).test", at: address) } }
            for query in queries { #expect(await query.value == nil) }
        }
        held?.respond()
        #expect(await slow.value == nil)
        pool.shutDown()
        try await server.stop()
    }

    @Test func queuedQueriesCompleteIfOtherConnectionsFail() async throws {
        let held = Mutex<[ScriptedServer.Request]>([])
        let server = try await ScriptedServer(.tcp) { request in
            if request.name == "first.test." { return request.respond() }
            if request.connection == 1 { return held.withLock { $0.append(request) } }
            request.closeConnection()
            for original in held.withLock({ $0 }) { original.respond() }
        }
        let address = try server.address()
        let pool = try await UpstreamConnections.trustingTestCA { $0.queueDelay = .milliseconds(10) }
        try await pool.query("first.test", at: address)
        let queries = (0..<2).map { number in Task { await pool.failure("n\(number).test", at: address) } }
        for query in queries { #expect(await query.value == nil) }
        #expect(pool.statistics.copies == 1)
        pool.shutDown()
        try await server.stop()
    }
}
