import DNSClient
import DNSConnections
import NIOCore
import NIOPosix
import Settings
import Testing

@Suite("Limits of upstream connections", .timeLimit(.minutes(1)))
struct ConnectionLimitTests {
    @Test(
        "A query waits while every connection has its maximum of queries in flight",
        arguments: [(.tcp, 256), (.tls, 256), (.http2, 100), (.http1, 1)] as [(ScriptedServer.Transport, Int)])
    func queriesInFlight(transport: ScriptedServer.Transport, perConnection: Int) async throws {
        let (requests, continuation) = AsyncStream.makeStream(of: ScriptedServer.Request.self)
        let server = try await ScriptedServer(transport) { continuation.yield($0) }
        let address = try server.address()
        let pool = try await UpstreamConnections.trustingTestCA { $0.maxConnections = 1 }
        var arrivals = requests.makeAsyncIterator()
        let queries = (0..<perConnection).map { number in Task { await pool.failure("n\(number).test", at: address) } }
        var held: [ScriptedServer.Request] = []
        while held.count < perConnection, let request = await arrivals.next() { held.append(request) }

        // This query is never sent, so the next one to arrive is the one after it.
        #expect(await pool.failure("expired.test", at: address, within: .milliseconds(200)) != nil)
        let waiting = Task { await pool.failure("waiting.test", at: address) }
        for request in held { request.respond() }
        let next = await arrivals.next()
        #expect(next?.name == "waiting.test.")
        next?.respond()
        for query in queries + [waiting] { #expect(await query.value == nil) }
        #expect(pool.statistics.connectionAttempts == 1)
        pool.shutDown()
        try await server.stop()
    }

    @Test("The connect timeout includes the TLS handshake, and fails every waiting query")
    func connectTimeout() async throws {
        let silent = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(host: "127.0.0.1", port: 0).get()
        let address = try UpstreamAddress(parsing: "tls://127.0.0.1:\(silent.localAddress?.port ?? 0)")
        let pool = try await UpstreamConnections.trustingTestCA { $0.connectTimeout = .milliseconds(100) }
        // The queries' own deadline is beyond the time limit of the test.
        let queries = (0..<3).map { _ in Task { await pool.failure(at: address, within: .hours(1)) } }
        for query in queries { #expect(await query.value != nil) }
        #expect(pool.statistics.openConnections == 0)
        pool.shutDown()
        try await silent.close()
    }

    @Test("An encrypted connection has its own idle timeout")
    func encryptedIdleTimeout() async throws {
        let (channels, continuation) = AsyncStream.makeStream(of: (any Channel).self)
        let server = try await ScriptedServer(.tls) { request in
            continuation.yield(request.channel)
            request.respond()
        }
        let pool = try await UpstreamConnections.trustingTestCA {
            ($0.idleTimeout, $0.encryptedIdleTimeout) = (.hours(1), .milliseconds(100))
        }
        try await pool.query("a.test", at: server.address())
        try await channels.first { _ in true }?.closeFuture.get()
        #expect(pool.statistics.connectionAttempts == 1)
        try await server.stop()
    }
}
