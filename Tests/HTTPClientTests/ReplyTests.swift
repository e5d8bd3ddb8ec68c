import NIOCore
import NIOHTTP1
import Testing

@testable import HTTPClient

@Suite("HTTP response parsing", .timeLimit(.minutes(1)))
struct ReplyTests {
    struct Good: Sendable, CustomTestStringConvertible {
        let name: String
        let text: String
        var status = 200
        var body = "hello"
        var method = HTTPMethod.GET
        /// Whether the connection can be used again.
        var stays = true
        var testDescription: String { name }
    }

    static let good = [
        Good(name: "a length", text: "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello"),
        Good(
            name: "chunks, with an extension and a trailer",
            text: "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nhe\r\n3\r\nllo\r\n0\r\nX: y\r\n\r\n"),
        Good(name: "until the end", text: "HTTP/1.1 200 OK\r\n\r\nhello", stays: false),
        Good(
            name: "informational replies before it",
            text: "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n"
                + "HTTP/1.1 404 Not Found\r\nContent-Length: 5\r\n\r\nhello", status: 404),
        Good(name: "no body", text: "HTTP/1.1 204 No Content\r\n\r\n", status: 204, body: ""),
        Good(name: "HTTP/1.0", text: "HTTP/1.0 200 OK\r\nContent-Length: 5\r\n\r\nhello", stays: false),
        Good(
            name: "the length of a body that HEAD does not get", text: "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n",
            body: "", method: .HEAD),
        Good(
            name: "the wish to close", text: "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 5\r\n\r\nhello",
            stays: false),
    ]

    @Test("Valid responses are parsed, whether sent at once or byte by byte", arguments: good, [false, true])
    func whole(reply: Good, slowly: Bool) async throws {
        let last: RawServer.Step = reply.stays ? .clientCloses : .end
        let steps: [RawServer.Step] = [.request, slowly ? .sendSlowly(reply.text) : .send(reply.text), last]
        try await RawServer.run([steps]) { server in
            let agent = HTTPAgent(server.origin)
            let got = try await agent.send(HTTPRequest(reply.method, "/a?b"))
            #expect(got.status == reply.status && String(decoding: got.body, as: UTF8.self) == reply.body)
            #expect(
                server.heard == ["\(reply.method.rawValue) /a?b HTTP/1.1\r\nHost: \(server.origin.authority)\r\n\r\n"])
            try await agent.settle(pooled: reply.stays ? 1 : 0)
        }
    }

    @Test("A server that closes immediately is always reported as having closed the connection")
    func closed() async throws {
        try await RawServer.run([]) { server in
            let agent = HTTPAgent(server.origin)
            try await withThrowingTaskGroup { group in
                for _ in 0..<500 {
                    group.addTask {
                        let failure = await #expect(throws: HTTPRequestError.self) {
                            _ = try await agent.send(HTTPRequest(.GET, "/"))
                        }
                        #expect(failure?.why.hasPrefix("closed the connection") == true, "\(failure as Any)")
                    }
                }
                try await group.waitForAll()
            }
        }
    }

    struct Bad: Sendable, CustomTestStringConvertible {
        let name: String
        let text: String
        let why: String
        var testDescription: String { name }
    }

    private static let cut = "closed the connection before the response was complete"
    static let bad = [
        Bad(name: "nothing", text: "", why: cut),
        Bad(name: "half a head", text: "HTTP/1.1 200 OK\r\nConte", why: cut),
        Bad(name: "less than its length", text: "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nabc", why: cut),
        Bad(name: "half a chunk", text: "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n9\r\nabc", why: cut),
        Bad(
            name: "a chunk longer than its size",
            text: "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nabcdef\r\n0\r\n\r\n",
            why: "does not speak HTTP"),
        Bad(
            name: "two lengths", text: "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nhello",
            why: "does not speak HTTP"),
        Bad(name: "another protocol", text: "SSH-2.0-OpenSSH_9.2\r\n", why: "does not speak HTTP"),
        Bad(
            name: "an unrequested protocol upgrade",
            text: "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n",
            why: "does not speak HTTP"),
        Bad(
            name: "a head without end",
            text: "HTTP/1.1 200 OK\r\n"
                + String(repeating: "A: \(String(repeating: "b", count: 1_000))\r\n", count: 200),
            why: "sent too many response headers"),
        Bad(
            name: "more than is taken", text: "HTTP/1.1 200 OK\r\n\r\n" + String(repeating: "x", count: 1_001),
            why: "sent a response of more than 1000 bytes"),
    ]

    @Test("Malformed responses are reported and not retried", arguments: bad)
    func broken(reply: Bad) async throws {
        try await RawServer.run([[.request, .send(reply.text), .end, .clientCloses]]) { server in
            let agent = HTTPAgent(server.origin, settings: .init(maxBodyBytes: 1_000))
            let error = await #expect(throws: HTTPRequestError.self) {
                try await agent.send(HTTPRequest(.GET, "/secret?token=1"))
            }
            #expect(error?.why == reply.why)
            #expect(error?.description == "\(server.origin) \(reply.why) (GET /secret)")
            #expect(server.heard.count == 1 && agent.counts.failures == 1 && agent.idleConnections == 0)
        }
    }

    struct Slow: Sendable, CustomTestStringConvertible {
        let name: String
        let text: String
        let timeouts: HTTPTimeouts
        let why: String
        var testDescription: String { name }
    }

    private static let short = Duration.milliseconds(50)
    static let slow = [
        Slow(
            name: "no answer", text: "", timeouts: HTTPTimeouts(head: short), why: "did not respond within \(short)"),
        Slow(
            name: "half a head", text: "HTTP/1.1 200 OK\r\nConte", timeouts: HTTPTimeouts(head: short),
            why: "did not respond within \(short)"),
        Slow(
            name: "silence in the body", text: "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nabc",
            timeouts: HTTPTimeouts(read: short), why: "sent nothing for \(short) in the middle of the response"),
        Slow(
            name: "time for all of it", text: "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nabc",
            timeouts: HTTPTimeouts(total: short), why: "did not respond within \(short)"),
    ]

    @Test("A request to a stalled server times out", arguments: slow)
    func stalled(reply: Slow) async throws {
        try await RawServer.run([[.request, .send(reply.text), .clientCloses]]) { server in
            var request = HTTPRequest(.GET, "/")
            request.timeouts = reply.timeouts
            let error = await #expect(throws: HTTPRequestError.self) {
                try await HTTPAgent(server.origin).send(request)
            }
            #expect(error?.why == reply.why && error?.kind == .time(limit: Self.short))
        }
    }

    @Test("A response body is streamed as it arrives")
    func pieces() async throws {
        let head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
        try await RawServer.run([[.request, .send(head + "3\r\none\r\n"), .request, .clientCloses]]) { server in
            let agent = HTTPAgent(server.origin)
            let first = try await agent.stream(HTTPRequest(.GET, "/events")) { head, body in
                #expect(head.status == .ok)
                return try await body.next().map { String(buffer: $0) }
            }
            #expect(first == "one")
            // The response was abandoned, so its connection is not pooled.
            #expect(agent.idleConnections == 0)
        }
    }

    @Test("Lines are reassembled across chunks, up to the length limit")
    func lines() async throws {
        let head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
        let chunks = ["on", "e\n\ntw", "o\nthree"].map { String($0.utf8.count, radix: 16) + "\r\n\($0)\r\n" }.joined()
        for (max, expected) in [(100, ["one", "", "two"]), (4, ["one", "", "two"])] {
            try await RawServer.run([[.request, .send(head + chunks + "0\r\n\r\n"), .clientCloses]]) { server in
                var lines: [String] = []
                func read() async throws {
                    let agent = HTTPAgent(server.origin, settings: HTTPAgent.Settings(maxIdleConnections: 0))
                    try await agent.stream(HTTPRequest(.GET, "/events")) { _, body in
                        try await body.forEachLine(max: max) { lines.append(String(decoding: $0, as: UTF8.self)) }
                    }
                }
                if max == 100 {
                    try await read()
                } else {
                    await #expect(throws: HTTPRequestError.self) { try await read() }
                }
                #expect(lines == expected)
            }
        }
    }

    @Test("Cancelling a request closes its connection", arguments: [true, false])
    func cancelled(hasHead: Bool) async throws {
        let text = hasHead ? "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nabc" : "HTTP/1.1"
        let (sent, send) = AsyncStream<Void>.makeStream()
        let (closed, close) = AsyncStream<Void>.makeStream()
        let steps: [RawServer.Step] = [
            .request, .send(text), .notify { send.finish() }, .clientCloses, .notify { close.finish() },
        ]
        try await RawServer.run([steps]) { server in
            let agent = HTTPAgent(server.origin)
            let task = Task { try await agent.send(HTTPRequest(.GET, "/")) }
            for await _ in sent {}
            task.cancel()
            let error = await #expect(throws: HTTPRequestError.self) { try await task.value }
            #expect(error?.kind == .cancelled)
            for await _ in closed {}
        }
    }
}

extension HTTPAgent {
    /// Waits until the pool has this many idle connections, which are returned to it asynchronously.
    func settle(pooled count: Int) async throws {
        while idleConnections != count {
            try Task.checkCancellation()
            await Task.yield()
        }
    }
}
