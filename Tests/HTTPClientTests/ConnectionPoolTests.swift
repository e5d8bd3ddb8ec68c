import NIOCore
import NIOEmbedded
import NIOHTTP1
import Testing

@testable import HTTPClient

@Suite("Connection pool", .timeLimit(.minutes(1)))
struct ConnectionPoolTests {
    private static let reply = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
    private static let answer: [RawServer.Step] = [.request, .send(reply)]

    private func count(_ text: String) -> Int { text.ranges(of: "\r\n\r\n").count }

    @Test("Sequential requests share a connection, but non-idempotent ones get a new one")
    func shared() async throws {
        let two = Self.answer + Self.answer + [.clientCloses]
        try await RawServer.run([two, Self.answer + [.clientCloses]]) { server in
            let agent = HTTPAgent(server.origin)
            for method in [HTTPMethod.GET, .PUT, .POST] {
                _ = try await agent.send(HTTPRequest(method, "/", body: method == .GET ? nil : [0x61]))
                try await agent.settle(pooled: method == .POST ? 2 : 1)
            }
            #expect(server.heard.map(count) == [2, 1])
            #expect(server.heard[0].hasSuffix("Content-Length: 1\r\n\r\na"))
            #expect(agent.counts == HTTPAgent.Counts(requests: 3, connections: 2, reuses: 1))
        }
    }

    @Test("An idle connection that the server closes is removed from the pool")
    func closedWhileWaiting() async throws {
        try await RawServer.run([Self.answer, Self.answer]) { server in
            let agent = HTTPAgent(server.origin)
            for _ in 0..<2 {
                _ = try await agent.send(HTTPRequest(.GET, "/"))
                try await agent.settle(pooled: 0)
            }
            #expect(agent.counts.repeats == 0 && agent.counts.failures == 0)
        }
    }

    @Test("A request that fails on a pooled connection is retried exactly once on a new one")
    func closedUnderRequest() async throws {
        try await RawServer.run([Self.answer + [.request], Self.answer + [.request], [.request]]) { server in
            let agent = HTTPAgent(server.origin)
            for _ in 0..<2 {
                _ = try await agent.send(HTTPRequest(.GET, "/"))
                try await agent.settle(pooled: 1)
            }
            #expect(agent.counts.repeats == 1 && server.heard.map(count) == [2, 1])
            await #expect(throws: HTTPRequestError.self) { try await agent.send(HTTPRequest(.GET, "/")) }
            #expect(agent.counts.repeats == 2 && server.heard.map(count) == [2, 2, 1])
        }
    }

    @Test("Unsolicited bytes close the connection")
    func unsolicitedBytes() async throws {
        let more: [RawServer.Step] = [.request, .send(Self.reply + Self.reply), .clientCloses]
        try await RawServer.run([more, more]) { server in
            let agent = HTTPAgent(server.origin)
            for _ in 0..<2 {
                #expect(try await agent.send(HTTPRequest(.GET, "/")).body == Array("ok".utf8))
                try await agent.settle(pooled: 0)
            }
            #expect(server.heard.count == 2)
        }
    }

    @Test("Idle connections are closed after their timeout, beyond the pool limit and when the client is released")
    func bounds() async throws {
        let one = Self.answer + [.clientCloses]
        try await RawServer.run([one, one, one]) { server in
            let brief = HTTPAgent(server.origin, settings: .init(idleTimeout: .milliseconds(20)))
            _ = try await brief.send(HTTPRequest(.GET, "/"))
            try await brief.settle(pooled: 0)
            let single = HTTPAgent(server.origin, settings: .init(maxIdleConnections: 1))
            for _ in 0..<2 { _ = try await single.send(HTTPRequest(.POST, "/")) }
            try await single.settle(pooled: 1)
            #expect(server.heard.count == 3)
        }
    }

    /// Counts the channel's `read` calls.
    private final class ReadCounter: ChannelOutboundHandler {
        typealias OutboundIn = Any
        var reads = 0

        func read(context: ChannelHandlerContext) {
            reads += 1
            context.read()
        }
    }

    @Test("The socket is read only while a caller is waiting")
    func backpressure() throws {
        let channel = EmbeddedChannel()
        let counter = ReadCounter()
        let handler = ExchangeHandler(channel.eventLoop, isSecure: false)
        try channel.pipeline.syncOperations.addHandlers([counter, handler])
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        let request = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/")
        handler.begin(request, nil, HTTPTimeouts(), until: nil, pool: nil)
        let before = counter.reads
        let head = handler.next()
        #expect(counter.reads == before + 1)
        let part = HTTPClientResponsePart.head(HTTPResponseHead(version: .http1_1, status: .ok))
        try channel.writeInbound(part)
        #expect(try head.wait() == part)
        for number in 0..<3 as Range<UInt8> {
            try channel.writeInbound(HTTPClientResponsePart.body(ByteBuffer(bytes: [number])))
        }
        #expect(counter.reads == before + 1, "three pieces wait")
        for number in 0..<3 as Range<UInt8> { #expect(try handler.next().wait() == .body(ByteBuffer(bytes: [number]))) }
        #expect(counter.reads == before + 1)
        let last = handler.next()
        #expect(counter.reads == before + 2)
        try channel.writeInbound(HTTPClientResponsePart.end(nil))
        #expect(try last.wait() == .end(nil))
        _ = try channel.finish(acceptAlreadyClosed: true)
    }
}
