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

    @Test(
        arguments: [
            // Usual latency, whether responses were reordered, the backlog and its age, and whether it is a queue.
            (50, false, 2, 150, true), (50, false, 2, 149, false), (50, false, 1, 900, false),
            (300, false, 200, 400, false),
            (50, true, 15, 900, false), (50, true, 16, 150, true), (3_000, false, 2, 1_000, true),
        ] as [(Int64, Bool, Int, Int64, Bool)])
    func detection(latency: Int64, reorders: Bool, backlog: Int, age: Int64, isQueue: Bool) {
        var detector = QueueDetector(limits: UpstreamConnections.Limits())
        detector.record(latencyWithoutQueue: .milliseconds(latency))
        if reorders { detector.recordReordering() }
        let result = detector.detectQueue(
            sendTimes: Array(repeating: Self.time(-age), count: backlog), now: Self.time(0))
        #expect(result == isQueue && detector.spreadsQueries(now: Self.time(999)) == isQueue)
        #expect(!detector.spreadsQueries(now: Self.time(1_000)))
    }

    @Test(arguments: [ScriptedServer.Transport.tcp, .tls])
    func queriesDoNotWaitBehindASlowOne(_ transport: ScriptedServer.Transport) async throws {
        let (requests, continuation) = AsyncStream.makeStream(of: ScriptedServer.Request.self)
        let server = try await ScriptedServer(transport) {
            if $0.connection > 1 || $0.name == "first.test." { $0.respond() } else { continuation.yield($0) }
        }
        let address = try server.address()
        let pool = try await UpstreamConnections.trustingTestCA { $0.queueDelay = .milliseconds(10) }
        try await pool.query("first.test", at: address)
        let slow = Task { await pool.failure("slow.test", at: address) }
        let held = await requests.first { _ in true }
        let queries = (0..<40).map { number in Task { await pool.failure("n\(number).test", at: address) } }
        for query in queries { #expect(await query.value == nil) }
        #expect((1...40).contains(pool.statistics.copies))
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
            // The third connection has the copy's last attempt.
            if request.connection == 3 { for original in held.withLock({ $0 }) { original.respond() } }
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
