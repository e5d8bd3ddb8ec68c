import Glibc
import Logging
import NIOCore
import NIOPosix
import ServiceLifecycle
import Synchronization
import Testing

@testable import APISupport
@testable import HTTPServer

/// Tests the listener over real sockets on ephemeral ports.
struct ListenerTests {
    private struct Running {
        let port: Int
        let counters: HTTPCounters
    }

    /// Runs a server while `body` runs, then shuts it down gracefully.
    private func withServer(
        limits: HTTPLimits = HTTPLimits(), add: (inout RouteTable<APISupport.Operation>) -> Void = { _ in },
        hangReport: HangReport = HangReport(), on loops: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton,
        _ body: (Running) async throws -> Void
    ) async throws {
        let counters = HTTPCounters()
        let listener = try await HTTPListener.bind(
            [ListenAddress(host: "127.0.0.1", port: 0)], responder: TestRouter.make(counters: counters, add: add),
            limits: limits, counters: counters, hangReport: hangReport, eventLoopGroup: loops)
        let group = ServiceGroup(services: [listener], logger: Self.logger)
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask { try await group.run() }
            try await body(Running(port: listener.addresses[0].port, counters: counters))
            await group.triggerGracefulShutdown()
            try await tasks.waitForAll()
        }
        #expect(counters.open.connections == 0)
    }

    /// A one-shot signal. `over` waits until `fire` is called or the task is cancelled.
    private final class Wait: Sendable {
        private let (ends, end) = AsyncStream<Void>.makeStream()
        func over() async { for await _ in ends {} }
        func fire() { end.finish() }
    }

    static let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private static func get(_ path: String, _ more: String = "") -> String {
        "GET \(path) HTTP/1.1\r\nHost: h\r\n\(more)\r\n"
    }

    private static func count(_ text: String, _ part: String) -> Int { text.ranges(of: part).count }

    @Test func answersInOrderOnOneConnection() async throws {
        try await withServer { server in
            let text = try await RawClient.exchange(
                port: server.port,
                [
                    Self.get("/open") + Self.get("/none")
                        + "POST /echo/x HTTP/1.1\r\nHost: h\r\nContent-Type: application/json\r\n"
                        + "Content-Length: 2\r\n\r\n{}", Self.get("/open", "Connection: close\r\n"),
                ])
            let statuses = text.matches(of: /HTTP\/1\.1 ([0-9]+)/).map { String($0.1) }
            #expect(statuses == ["200", "404", "201", "200"])
            #expect(Self.count(text, "Server: test\r\n") == 4)
            #expect(text.lowercased().contains("connection: close"))
        }
    }

    @Test func longAnswersComeWhole() async throws {
        try await withServer { server in
            let text = try await RawClient.exchange(port: server.port, [Self.get("/long", "Connection: close\r\n")])
            #expect(text.contains("Content-Length: 300000\r\n"))
            #expect(text.hasSuffix(String(repeating: "x", count: 300_000)))
        }
    }

    /// The response is larger than the socket buffers and is the connection's last, so closing early would truncate it.
    @Test(arguments: ["HTTP/1.0\r\n\r\n", "HTTP/1.1\r\nHost: h\r\n\r\n"])
    func longAnswersComeWholeToClientsThatHaveClosedTheirSide(end: String) async throws {
        let long = [UInt8](repeating: UInt8(ascii: "x"), count: 16 << 20)
        let huge = Operation("Huge", access: .open) { _ in HTTPResponse(status: .ok, body: .bytes(long)) }
        try await withServer(add: { $0.add(.get, "/huge", huge) }) { server in
            let text = try await RawClient.exchange(
                port: server.port, ["GET /huge \(end)"], halfClose: true, receiveBuffer: 8192)
            let head = try #require(text.firstRange(of: "\r\n\r\n"))
            #expect(text.utf8.distance(from: head.upperBound, to: text.endIndex) == long.count)
        }
    }

    @Test(arguments: ["GET", "HEAD"])
    func hangReportIsSentWhenTheHandlerHangs(method: String) async throws {
        let end = Wait()
        let hanging = Operation("Hanging", access: .open) { _ in
            await end.over()
            return HTTPResponse(status: .ok)
        }
        let isHanging = Atomic<Bool>(false)
        var limits = HTTPLimits()
        limits.hangCheckDelay = .milliseconds(10)
        let report = HangReport(paths: ["/health"]) {
            // The first check reports a healthy server, and later ones report a hang.
            guard isHanging.exchange(true, ordering: .relaxed) else { return nil }
            return HTTPResponse(status: .serviceUnavailable, body: .bytes(Array("hangs".utf8)))
        }
        try await withServer(
            limits: limits,
            add: { routes in
                for method in [.get, .head] as [RequestMethod] { routes.add(method, "/health", hanging) }
            },
            hangReport: report
        ) { server in
            defer { end.fire() }
            let text = try await RawClient.exchange(
                port: server.port, ["\(method) /health?verbose HTTP/1.1\r\nHost: h\r\n\r\n"])
            #expect(text.hasPrefix("HTTP/1.1 503 "))
            #expect(text.hasSuffix(method == "GET" ? "\r\n\r\nhangs" : "\r\n\r\n"))
        }
    }

    @Test func longAnswersAreBounded() async throws {
        var limits = HTTPLimits()
        limits.heldBytes = 299_999
        try await withServer(limits: limits) { server in
            let text = try await RawClient.exchange(port: server.port, [Self.get("/long", "Connection: close\r\n")])
            #expect(text.hasPrefix("HTTP/1.1 503"))
            #expect(server.counters.total(.answerRefused) == 1)
        }
    }

    @Test func http10ClosesUnlessKeepAlive() async throws {
        try await withServer { server in
            let closed = try await RawClient.exchange(port: server.port, ["GET /open HTTP/1.0\r\n\r\n"])
            #expect(closed.hasPrefix("HTTP/1.0 200"))
            let retained = try await RawClient.exchange(
                port: server.port,
                ["GET /open HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET /open HTTP/1.0\r\n\r\n"])
            #expect(Self.count(retained, "HTTP/1.0 200") == 2)
        }
    }

    @Test func chunkedBodiesAndContinue() async throws {
        try await withServer { server in
            let chunked = try await RawClient.exchange(
                port: server.port,
                [
                    "POST /echo/x HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n"
                        + "3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n"
                ])
            #expect(chunked.hasSuffix("\r\n\r\nabcde"))
            let expecting = try await RawClient.exchange(
                port: server.port,
                [
                    "POST /echo/x HTTP/1.1\r\nHost: h\r\nContent-Type: application/json\r\nContent-Length: 2\r\n"
                        + "Expect: 100-continue\r\nConnection: close\r\n\r\n{}"
                ])
            #expect(expecting.hasPrefix("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201"))
            // A rejection based on the head is sent instead of 100 Continue.
            let refused = try await RawClient.exchange(
                port: server.port,
                [
                    "POST /none HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\n"
                ])
            #expect(refused.hasPrefix("HTTP/1.1 404"))
        }
    }

    @Test func bodiesAboveTheLimit() async throws {
        var limits = HTTPLimits()
        limits.bodyBytes = 1000
        try await withServer(limits: limits) { server in
            let declared = try await RawClient.exchange(
                port: server.port, ["POST /echo/x HTTP/1.1\r\nHost: h\r\nContent-Length: 1001\r\n\r\n{"])
            #expect(declared.hasPrefix("HTTP/1.1 413"))
            #expect(declared.hasSuffix("\r\n\r\nbodyTooLong(limit: 1000)"))
            let chunk = "1f4\r\n" + String(repeating: "x", count: 500) + "\r\n"
            let chunked = try await RawClient.exchange(
                port: server.port,
                [
                    "POST /echo/x HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
                        + chunk + chunk + "1\r\nx\r\n0\r\n\r\n"
                ])
            #expect(chunked.hasPrefix("HTTP/1.1 413"))
            #expect(server.counters.total(.bodyTooLarge) == 2)
        }
    }

    /// A request that is rejected before routing. It has a name because its text is too long to display.
    struct Malformed: CustomTestStringConvertible {
        let testDescription: String
        let text: String
        let status: String

        init(_ name: String, _ text: String, _ status: String = "400") {
            testDescription = name
            self.text = text
            self.status = status
        }
    }

    @Test(arguments: [
        Malformed("no request line", "GARBAGE\r\n\r\n"),
        Malformed("unknown version", "GET / HTTP/9.9\r\n\r\n"),
        Malformed("blank before the colon", "GET /open HTTP/1.1\r\nA : b\r\n\r\n"),
        Malformed("negative length", "POST /echo/x HTTP/1.1\r\nContent-Length: -1\r\n\r\n"),
        Malformed("giant length", "POST /echo/x HTTP/1.1\r\nContent-Length: 99999999999999999999\r\n\r\n"),
        Malformed(
            "length and chunks",
            "POST /echo/x HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
        Malformed("no host", "GET /open HTTP/1.1\r\n\r\n"),
        Malformed("two hosts", "GET /open HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n"),
        Malformed("bad chunk", "POST /echo/x HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"),
        Malformed("long field", "GET /open HTTP/1.1\r\nX: \(String(repeating: "a", count: 40_000))\r\n\r\n", "431"),
        Malformed("long target", "GET /\(String(repeating: "a", count: 40_000)) HTTP/1.1\r\n\r\n", "431"),
        Malformed("many fields", "GET /open HTTP/1.1\r\n\(String(repeating: "X: a\r\n", count: 200))\r\n", "431"),
    ])
    func malformedRequests(request: Malformed) async throws {
        try await withServer { server in
            let text = try await RawClient.exchange(port: server.port, [request.text])
            #expect(text.hasPrefix("HTTP/1.1 \(request.status)"))
            #expect(Self.count(text, "HTTP/1.1 ") == 1)
            // The next client is still served.
            let next = try await RawClient.exchange(port: server.port, [Self.get("/open", "Connection: close\r\n")])
            #expect(next.hasPrefix("HTTP/1.1 200"))
        }
    }

    @Test func offeredProtocolsAreNotTaken() async throws {
        try await withServer { server in
            let text = try await RawClient.exchange(
                port: server.port, [Self.get("/open", "Connection: Upgrade\r\nUpgrade: h2c\r\n")])
            #expect(text.hasPrefix("HTTP/1.1 200"))
            #expect(text.lowercased().contains("connection: close"))
        }
    }

    @Test func headAnswersHaveNoBody() async throws {
        let long = Operation("Head", access: .open) { _ in TestRouter.long }
        try await withServer(add: { $0.add(.head, "/long", long) }) { server in
            let text = try await RawClient.exchange(
                port: server.port, ["HEAD /long HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"])
            #expect(text.contains("Content-Length: 300000\r\n"))
            #expect(text.hasSuffix("\r\n\r\n"))
        }
    }

    @Test func slowClientsTimeOut() async throws {
        // One short timeout per server, so that the others cannot end a valid request on a slow machine.
        var (slowHead, slowBody, idleClient) = (HTTPLimits(), HTTPLimits(), HTTPLimits())
        slowHead.headTimeout = .milliseconds(30)
        slowBody.bodyTimeout = .milliseconds(30)
        idleClient.idleTimeout = .milliseconds(30)
        try await withServer(limits: slowHead) { server in
            let silent = try await RawClient.exchange(port: server.port, [])
            let partial = try await RawClient.exchange(port: server.port, ["GET / HTTP/1.1\r\nX: "])
            #expect(silent == "" && partial == "")
            #expect(server.counters.total(.headTimeout) == 2)
        }
        try await withServer(limits: idleClient) { server in
            let idle = try await RawClient.exchange(port: server.port, [Self.get("/open")])
            #expect(idle.hasPrefix("HTTP/1.1 200"))
            #expect(server.counters.total(.idleTimeout) == 1)
        }
        try await withServer(limits: slowBody) { server in
            let body = try await RawClient.exchange(
                port: server.port, ["POST /echo/x HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n"])
            #expect(body.hasPrefix("HTTP/1.1 408"))
            #expect(server.counters.total(.bodyTimeout) == 1)
        }
    }

    @Test(.timeLimit(.minutes(1)))
    func clientsThatDoNotReadTimeOut() async throws {
        var limits = HTTPLimits()
        limits.writeTimeout = .milliseconds(30)
        // Larger than the kernel's socket buffers.
        let huge = Operation("Huge", access: .open) { _ in
            HTTPResponse(status: .ok, body: .bytes([UInt8](repeating: 0, count: 32 << 20)))
        }
        try await withServer(limits: limits, add: { $0.add(.get, "/huge", huge) }) { server in
            let client = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .channelOption(.autoRead, value: false)
                .connect(host: "127.0.0.1", port: server.port).get()
            try await client.writeAndFlush(ByteBuffer(string: Self.get("/huge")))
            while server.counters.total(.writeTimeout) == 0 { await Task.yield() }
            try? await client.close()
        }
    }

    @Test func connectionsAreBounded() async throws {
        var limits = HTTPLimits()
        limits.connections = 0
        try await withServer(limits: limits) { server in
            let text = try await RawClient.exchange(port: server.port, [Self.get("/open")])
            #expect(text.hasPrefix("HTTP/1.1 503"))
            #expect(server.counters.total(.refused) == 1)
        }
    }

    @Test func streamsEndWithTheirClientAndWithTheServer() async throws {
        let (finished, continuation) = AsyncStream<Void>.makeStream()
        let stream = Operation("Stream", access: .open) { _ in
            HTTPResponse(
                status: .ok, headers: [.contentType: "text/event-stream"],
                body: .stream { send in
                    defer { continuation.yield() }
                    try await send(Array("first\n".utf8))
                    await Wait().over()
                })
        }
        try await withServer(add: { $0.add(.get, "/stream", stream) }) { server in
            let text = try await RawClient.exchange(
                port: server.port, [Self.get("/stream")], isComplete: { $0.contains("first") })
            #expect(text.contains("6\r\nfirst\n\r\n"))
            _ = await finished.first { _ in true }
            let old = try await RawClient.exchange(
                port: server.port, ["GET /stream HTTP/1.0\r\n\r\n"], isComplete: { $0.contains("first") })
            #expect(old.hasSuffix("\r\n\r\nfirst\n"))
            _ = await finished.first { _ in true }
            // A third stream is open shortly before the server shuts down.
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    let text = try await RawClient.exchange(
                        port: server.port, [Self.get("/stream")], isComplete: { $0.contains("first") })
                    #expect(text.contains("first"))
                }
                try await group.waitForAll()
            }
        }
    }

    @Test func longPollsEndWithTheirClient() async throws {
        let (finished, continuation) = AsyncStream<Void>.makeStream()
        let poll = Operation("Poll", access: .open, dialect: nil) { invocation in
            .longPoll {
                if invocation.call.path == "/wait" {
                    await Wait().over()
                    continuation.yield()
                }
                return .success(HTTPResponse(status: .ok, body: .bytes(Array("door".utf8))))
            }
        }
        try await withServer(
            add: { routes in for path in ["/wait", "/quick"] { routes.add(.get, path, poll) } },
            { server in
                // A half-close cancels a long poll, but a quick response still arrives.
                let waited = try await RawClient.exchange(port: server.port, [Self.get("/wait")], halfClose: true)
                _ = await finished.first { _ in true }
                #expect(waited.hasSuffix("door"))
                let quick = try await RawClient.exchange(port: server.port, [Self.get("/quick")], halfClose: true)
                #expect(quick.hasSuffix("door"))
            })
    }

    @Test func requestInFlightFinishesBeforeTheServerStops() async throws {
        let (begun, beginning) = AsyncStream<Void>.makeStream()
        let slow = Operation("Slow", access: .open) { _ in
            beginning.yield()
            // Wait until shutdown begins.
            try? await gracefulShutdown()
            return HTTPResponse(status: .ok, body: .bytes(Array("done".utf8)))
        }
        try await withThrowingTaskGroup(of: String.self) { group in
            try await withServer(add: { $0.add(.get, "/slow", slow) }) { server in
                let port = server.port
                group.addTask { try await RawClient.exchange(port: port, [Self.get("/slow")]) }
                _ = await begun.first { _ in true }
            }
            let text = try await group.next() ?? ""
            #expect(text.hasSuffix("done"))
        }
    }

    @Test("After an event loop stall, a request that arrived in time does not time out")
    func lateServer() async throws {
        var limits = HTTPLimits()
        limits.headTimeout = .seconds(1)
        let loops = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        try await withServer(limits: limits, on: loops) { server in
            let client = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .connect(host: "127.0.0.1", port: server.port).get()
            while server.counters.open.connections == 0 { await Task.yield() }
            loops.next().execute { usleep(1_300_000) }
            try await client.writeAndFlush(ByteBuffer(string: Self.get("/open", "Connection: close\r\n")))
            try await client.closeFuture.get()
            #expect(server.counters.total(.headTimeout) == 0)
            #expect(server.counters.snapshot.requests.map(\.key.status) == [200])
        }
        try await loops.shutdownGracefully()
    }

    private static func bind(_ addresses: [ListenAddress]) async throws -> HTTPListener {
        try await HTTPListener.bind(addresses, responder: TestRouter.make(), counters: HTTPCounters())
    }

    @Test func busyPortIsExplained() async throws {
        try await withServer { server in
            let busy = ListenAddress(host: "127.0.0.1", port: server.port)
            let error = await #expect(throws: ListenError.self) {
                _ = try await Self.bind([ListenAddress(host: "127.0.0.1", port: 0), busy])
            }
            #expect(error?.description == "\(busy): cannot listen: address already in use")
        }
    }

    @Test func unknownHostIsExplained() async throws {
        let error = await #expect(throws: ListenError.self) {
            _ = try await Self.bind([ListenAddress(host: "no.such.host.invalid", port: 0)])
        }
        #expect(error?.reason == "the host name does not resolve")
    }

    @Test func severalAddressesKeepTheirOrder() async throws {
        let listener = try await Self.bind(
            [ListenAddress(host: "127.0.0.1", port: 0), ListenAddress(host: "::1", port: 0)])
        #expect(listener.addresses.map(\.host) == ["127.0.0.1", "::1"])
        #expect(listener.addresses.allSatisfy { $0.port > 0 })
        #expect(listener.addresses.last?.description.hasPrefix("[::1]:") == true)
        await listener.close()
    }
}
