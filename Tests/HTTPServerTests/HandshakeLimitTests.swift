import Basics
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import HTTPServer

/// Limits on connections before the TLS handshake completes. In the fake TLS, byte 22 starts the handshake, byte 23
/// completes it, and X fails it.
struct HandshakeLimitTests {
    private struct Agreement {}
    private struct Failure: Error {}

    private final class FakeTLS: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private var isOpen = false

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            var bytes = unwrapInboundIn(data)
            while !isOpen, let byte = bytes.readInteger(as: UInt8.self) {
                if byte == UInt8(ascii: "X") { return context.fireErrorCaught(Failure()) }
                isOpen = byte == 23
                if isOpen { context.fireUserInboundEventTriggered(Agreement()) }
            }
            if bytes.readableBytes > 0 { context.fireChannelRead(NIOAny(bytes)) }
        }
    }

    private final class Port {
        let loop = EmbeddedEventLoop()
        let counters = HTTPCounters()
        let failures = Counter()
        private var setup: ConnectionSetup?

        final class Counter: Sendable {
            let count = Mutex(0)
        }

        init(handshakes: Int = 10) throws {
            var limits = HTTPLimits()
            limits.handshakes = handshakes
            let failures = failures
            setup = ConnectionSetup(
                responder: ConnectionTests.PlainResponder(), limits: limits, counters: counters,
                budget: MemoryBudget(limit: 1000),
                hangReport: HangReport(), connections: ConnectionSet(limit: 100),
                tls: TLSHooks(
                    secure: { try $0.pipeline.syncOperations.addHandler(FakeTLS(), position: .first) },
                    isHandshakeComplete: { $0 is Agreement },
                    whenFailed: { _, _ in failures.count.withLock { $0 += 1 } }),
                http2: nil, submit: { _ = $0.run() })
        }

        func connect() throws -> EmbeddedChannel {
            let channel = EmbeddedChannel(loop: loop)
            try setup?.configure(channel)
            if channel.isActive || counters.total(.handshakeRefused) == 0 {
                try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
            }
            return channel
        }

        var handshakes: Int { counters.snapshot.handshakes }
    }

    private static func send(_ text: String, to channel: EmbeddedChannel) throws -> String {
        try channel.writeInbound(ByteBuffer(string: text))
        var answer = ""
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) { answer += String(buffer: bytes) }
        return answer
    }

    private static let request = "GET /version HTTP/1.1\r\nHost: x\r\n\r\n"

    @Test("After a handshake in one or several reads, the connection serves requests")
    func pieces() throws {
        let port = try Port()
        let channel = try port.connect()
        #expect(port.handshakes == 1)
        #expect(try Self.send("\u{16}", to: channel).isEmpty)
        #expect(port.handshakes == 1)
        #expect(try Self.send("\u{17}", to: channel).isEmpty)
        #expect(port.handshakes == 0)
        #expect(port.counters.total(.tls) == 1)
        #expect(try Self.send(Self.request, to: channel).hasPrefix("HTTP/1.1 200 OK\r\n"))
        let whole = try port.connect()
        #expect(try Self.send("\u{16}\u{17}" + Self.request, to: whole).hasPrefix("HTTP/1.1 200 OK\r\n"))
    }

    @Test(
        "A silent client or an unfinished handshake times out and is counted",
        arguments: ["", "\u{16}", "\u{16}\u{16}"])
    func deadline(start: String) throws {
        let port = try Port()
        let channel = try port.connect()
        if !start.isEmpty { _ = try Self.send(start, to: channel) }
        port.loop.advanceTime(by: .milliseconds(9_999))
        #expect(channel.isActive)
        port.loop.advanceTime(by: .milliseconds(1))
        #expect(!channel.isActive)
        #expect(port.counters.total(.handshakeTimeout) == 1)
        #expect(port.handshakes == 0)
    }

    @Test func failuresAreCountedAndReported() throws {
        let port = try Port()
        let channel = try port.connect()
        // One failure can produce several errors.
        for text in ["\u{16}X", "X"] { _ = try? Self.send(text, to: channel) }
        #expect(port.counters.total(.handshakeFailed) == 1)
        #expect(port.failures.count.withLock { $0 } == 1)
        #expect(port.handshakes == 0)
    }

    @Test("A reset before any data counts as a port probe, not a failed handshake")
    func probes() throws {
        let port = try Port()
        try port.connect().pipeline.fireErrorCaught(Failure())
        #expect(port.counters.total(.handshakeFailed) == 0)
        #expect(port.failures.count.withLock { $0 } == 0)
    }

    @Test func concurrentHandshakesAreLimited() throws {
        let port = try Port(handshakes: 2)
        let (first, second) = (try port.connect(), try port.connect())
        _ = try port.connect()
        #expect(port.counters.total(.handshakeRefused) == 1)
        #expect(port.handshakes == 2)
        _ = try Self.send("\u{16}\u{17}", to: first)
        #expect(port.handshakes == 1)
        try second.close().wait()
        port.loop.run()
        #expect(port.handshakes == 0)
    }

    @Test(arguments: [request, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "nonsense\r\n\r\n"])
    func withoutTLS(start: String) throws {
        let port = try Port()
        let answer = try Self.send(start, to: try port.connect())
        #expect(answer.hasPrefix("HTTP/1.1 400 Bad Request\r\n"))
        #expect(answer.contains("Connection: close\r\n"))
        #expect(answer.hasSuffix("use an https:// URL\n"))
        #expect(port.counters.total(.withoutTLS) == 1)
        #expect(port.handshakes == 0)
    }
}
