import DNSClient
import DNSConnections
import DNSWire
import NIOCore
import NIOHTTP1
import Synchronization
import Testing

struct UpstreamConnectionsTests {
    /// Sends `count` queries concurrently, all with the same ID, and checks that each gets its own response.
    private func sendConcurrently(_ count: Int, to address: UpstreamAddress, _ pool: UpstreamConnections) async throws {
        try await withThrowingTaskGroup { group in
            for index in 0..<count {
                group.addTask {
                    let response = try await pool.query("n\(index).test", at: address)
                    #expect(response.id == 7 && response.answers.first?.owner.description == "n\(index).test.")
                }
            }
            try await group.waitForAll()
        }
    }

    @Test(arguments: ScriptedServer.Transport.allCases)
    func connectionIsReusedAndEncryptedQueriesArePadded(_ transport: ScriptedServer.Transport) async throws {
        let server = try await ScriptedServer(transport) { request in
            request.respond(request.bytes.count == (transport == .tcp ? 35 : 128) ? nil : [])
        }
        let pool = try await UpstreamConnections.trustingTestCA()
        for _ in 0..<3 { #expect(try await pool.query("a.test", at: server.address()).id == 7) }
        #expect(pool.statistics.connectionAttempts == 1)
        pool.shutDown()
        #expect(await pool.failure(at: try server.address()) == .cancelled)
        #expect(pool.statistics.openConnections == 0)
    }

    @Test(arguments: [ScriptedServer.Transport.tcp, .tls, .http2])
    func responsesMayArriveInAnyOrder(_ transport: ScriptedServer.Transport) async throws {
        let held = Mutex<[ScriptedServer.Request]>([])
        let server = try await ScriptedServer(transport) { request in
            held.withLock { held in
                held.append(request)
                if held.count == 20 { for request in held.reversed() { request.respond() } }
            }
        }
        let pool = try await UpstreamConnections.trustingTestCA()
        try await sendConcurrently(20, to: server.address(), pool)
        #expect(pool.statistics.connectionAttempts == 1)
        try await server.stop()
    }

    @Test(arguments: [ScriptedServer.Transport.tcp, .http1, .http2])
    func burstStaysWithinTheConnectionLimit(_ transport: ScriptedServer.Transport) async throws {
        let server = try await ScriptedServer(transport) { $0.respond() }
        let pool = try await UpstreamConnections.trustingTestCA { $0.maxConnections = 2 }
        let count = transport == .http1 ? 10 : transport == .http2 ? 110 : 270
        try await sendConcurrently(count, to: server.address(), pool)
        #expect(pool.statistics.connectionAttempts <= 2)
        try await server.stop()
    }

    @Test func responseForAnotherQuestionIsIgnored() async throws {
        let server = try await ScriptedServer(.tcp) { request in
            var other = request.response
            other[13] = UInt8(ascii: "b")
            for message in [other, [0], request.bytes, request.response] { request.respond(message) }
        }
        let response = try await UpstreamConnections.trustingTestCA().query("a.test", at: server.address())
        #expect(response.answers.first?.owner.description == "a.test.")
        try await server.stop()
    }

    @Test(arguments: ScriptedServer.Transport.allCases)
    func queryIsRetriedWhenAReusedConnectionCloses(_ transport: ScriptedServer.Transport) async throws {
        let server = try await ScriptedServer(transport) { request in
            let closes = request.name == "never.test." || request.name == "b.test." && request.connection == 1
            if closes { request.closeConnection() } else { request.respond() }
        }
        let pool = try await UpstreamConnections.trustingTestCA()
        for name in ["a.test", "b.test"] { try await pool.query(name, at: server.address()) }
        #expect(pool.statistics.retries == 1)
        #expect(await pool.failure("never.test", at: try server.address()) == .closed)
        #expect(pool.statistics.connectionAttempts == 3)
        try await server.stop()
    }

    @Test func serverWithoutPipeliningGetsOneQueryPerConnection() async throws {
        let served = Mutex<Set<Int>>([])
        let server = try await ScriptedServer(.tcp) { request in
            guard served.withLock({ $0.insert(request.connection).inserted }) else { return request.closeConnection() }
            request.respond()
        }
        try await sendConcurrently(20, to: server.address(), .trustingTestCA())
        try await server.stop()
    }

    @Test(arguments: ScriptedServer.Transport.allCases)
    func silentConnectionIsReplaced(_ transport: ScriptedServer.Transport) async throws {
        let server = try await ScriptedServer(transport) { if $0.name == "a.test." { $0.respond() } }
        let pool = try await UpstreamConnections.trustingTestCA()
        try await pool.query("a.test", at: server.address())
        #expect(await pool.failure("b.test", at: try server.address(), within: .milliseconds(300)) == .timeout)
        try await pool.query("a.test", at: server.address())
        #expect(pool.statistics.connectionAttempts == 2 && pool.statistics.openConnections == 1)
        try await server.stop()
    }

    @Test(arguments: ScriptedServer.Transport.allCases)
    func retryAvoidsAConnectionThatHasGoneSilent(_ transport: ScriptedServer.Transport) async throws {
        let (losses, continuation) = AsyncStream.makeStream(of: Void.self)
        let server = try await ScriptedServer(transport) {
            if $0.name == "lost.test." { continuation.yield() } else { $0.respond() }
        }
        let address = try server.address()
        let pool = try await UpstreamConnections.trustingTestCA { $0.silenceTimeout = .nanoseconds(1) }
        try await pool.query("a.test", at: address)
        let lost = Task { await pool.failure("lost.test", at: address) }
        await losses.first { true }
        #expect(pool.statistics.connectionAttempts == 1)
        try await pool.query("retry.test", at: address)
        #expect(pool.statistics.connectionAttempts == 2 && pool.statistics.openConnections == 2)
        pool.shutDown()
        #expect(await lost.value == .cancelled)
        try await server.stop()
    }

    @Test func idleConnectionCloses() async throws {
        let (channels, continuation) = AsyncStream.makeStream(of: (any Channel).self)
        let server = try await ScriptedServer(.tcp) { request in
            continuation.yield(request.channel)
            request.respond()
        }
        let pool = try await UpstreamConnections.trustingTestCA { $0.idleTimeout = .milliseconds(100) }
        try await pool.query("a.test", at: server.address())
        try await channels.first { _ in true }?.closeFuture.get()
        #expect(pool.statistics.openConnections == 0)
        try await server.stop()
    }

    @Test func fullQueueRejectsAndCancellationCompletes() async throws {
        let (arrivals, continuation) = AsyncStream.makeStream(of: Void.self)
        let server = try await ScriptedServer(.http1) { _ in continuation.yield() }
        let address = try server.address()
        let pool = try await UpstreamConnections.trustingTestCA { ($0.maxConnections, $0.maxWaitingQueries) = (1, 1) }
        let first = Task { await pool.failure(at: address) }
        await arrivals.first { true }
        await withTaskGroup { group in
            for _ in 0..<2 { group.addTask { await pool.failure(at: address) } }
            #expect(await group.next() == .rejected)
            group.cancelAll()
            #expect(await group.next() == .cancelled)
        }
        first.cancel()
        #expect(await first.value == .cancelled)
        #expect(pool.statistics.rejectedQueries == 1)
        pool.shutDown()
        try await server.stop()
    }

    @Test(arguments: [ScriptedServer.Transport.tls, .http2])
    func certificateIsVerified(_ transport: ScriptedServer.Transport) async throws {
        let server = try await ScriptedServer(transport) { $0.respond() }
        let pool = try await UpstreamConnections.trustingTestCA()
        #expect(await pool.failure(at: try server.address(fragment: "#dns.test")) == nil)
        #expect(await pool.failure(at: try server.address(fragment: "#other.test")) == .certificate)
        // The open connection must not outlive the CA that it was verified with.
        pool.replaceTrust(.system)
        #expect(await pool.failure(at: try server.address(fragment: "#dns.test")) == .certificate)
        try await server.stop()
    }

    // MARK: HTTPS

    @Test(arguments: [ScriptedServer.Transport.http1, .http2])
    func requestFollowsRFC8484AndAgeReducesTheTTL(_ transport: ScriptedServer.Transport) async throws {
        let server = try await ScriptedServer(transport) { request in
            let isValid =
                request.head?.method == .POST && request.head?.uri == "/dns-query"
                && request.bytes.starts(with: [0, 0])
                && request.head?.headers["content-type"] == ["application/dns-message"]
                && request.head?.headers.first(name: "host")?.hasPrefix("localhost:") == true
            request.respond(status: isValid ? .ok : .badRequest, headers: ["age": String(request.name.dropLast())])
        }
        let pool = try await UpstreamConnections.trustingTestCA()
        for (age, ttl) in [("25", 35), ("99999999999", 0), ("soon", 60)] as [(String, UInt32)] {
            let response = try await pool.query(age, at: server.address(host: "localhost"))
            #expect(response.answers.first?.ttl == ttl && response.edns == EDNS())
        }
        try await server.stop()
    }

    @Test(arguments: [ScriptedServer.Transport.http1, .http2])
    func invalidHTTPResponsesAreErrors(_ transport: ScriptedServer.Transport) async throws {
        let server = try await ScriptedServer(transport) { request in
            switch request.name {
            case "status.": request.respond(status: .serviceUnavailable)
            case "type.": request.respond(headers: ["content-type": "text/html"])
            case "empty.": request.respond([])
            case "long.": request.respond(request.response + [UInt8](repeating: 0, count: 70_000))
            default: request.respond()
            }
        }
        let (pool, address) = (try await UpstreamConnections.trustingTestCA(), try server.address())
        #expect(await pool.failure("status", at: address) == .httpStatus)
        for name in ["type", "empty", "long"] { #expect(await pool.failure(name, at: address) == .invalidResponse) }
        #expect(await pool.failure(at: address) == nil)
        try await server.stop()
    }

    @Test func queryThatGoAwayExcludesIsRetried() async throws {
        let server = try await ScriptedServer(.http2) { request in
            guard request.connection == 1 else { return request.respond() }
            let goAway = ByteBuffer(bytes: [0, 0, 8, 7] + [UInt8](repeating: 0, count: 13))
            request.channel.writeAndFlush(goAway, promise: nil)
        }
        let pool = try await UpstreamConnections.trustingTestCA()
        try await pool.query("a.test", at: server.address())
        #expect(pool.statistics.connectionAttempts == 2)
        try await server.stop()
    }
}
